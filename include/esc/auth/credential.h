// What a server keeps of a password: enough to recognise it, not enough to log in with (RFC 5802, 3).
//
// Pure. Threading: none of its own. derive() takes milliseconds: never on a data core.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/base/units.h"

namespace esc::auth {

// Kafka's numbers of the mechanisms (KIP-554).
enum class Hash : std::int8_t { sha_256 = 1, sha_512 = 2 };

// "SCRAM-SHA-256", "SCRAM-SHA-512".
[[nodiscard]] std::string_view mechanism_name(Hash hash);

// Clients refuse fewer iterations, and more cost a login too much.
inline constexpr std::int32_t kIterationsMin = 4096;
inline constexpr std::int32_t kIterationsMax = 16384;
// Of the salts that we make: those of unknown users look the same.
inline constexpr std::size_t kSaltBytes = 16;
// No longer name can log in.
inline constexpr std::size_t kNameBytesMax = 255;

// Why no user may have this name, however he logs in. Empty: one may.
[[nodiscard]] std::string user_name_problem(std::string_view name);

struct Credential {
  Hash hash{};
  std::int32_t iterations = 0;
  // Bytes.
  std::string salt;
  std::string stored_key;
  std::string server_key;
  bool operator==(const Credential&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.hash, self.iterations, self.salt, self.stored_key, self.server_key);
  }
};

// A password that another one has replaced, and that counts until then. Both have the same salt: a server
// tells it before it hears which of them the client has.
struct FormerCredential {
  Credential credential{};
  WallMs ends_ms = 0;
  bool operator==(const FormerCredential&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.credential, self.ends_ms); }
};

// Hi() of RFC 5802: the slow part, which a client may do itself. Passwords are bytes as they were typed:
// Kafka does no SASLprep.
[[nodiscard]] std::string salted_password(Hash hash, std::string_view password, std::string_view salt,
                                          std::int32_t iterations);
// Returns a 32-byte MAC of the text. It is one iteration of PBKDF2 with SHA-256, which is an HMAC. Nodes of
// different releases compare results, so the construction must not change.
[[nodiscard]] std::string keyed_hash(std::string_view key, std::string_view text);
// Compares in constant time.
[[nodiscard]] bool same_secret(std::string_view a, std::string_view b);
// As Kafka's tools send it: the password salted by them.
[[nodiscard]] Credential credential_of(Hash hash, std::string_view salted, std::string_view salt,
                                       std::int32_t iterations);
[[nodiscard]] inline Credential derive(Hash hash, std::string_view password, std::string_view salt,
                                       std::int32_t iterations) {
  return credential_of(hash, salted_password(hash, password, salt, iterations), salt, iterations);
}
// The password is the credential's. As slow as derive().
[[nodiscard]] bool is_password_of(const Credential& credential, std::string_view password);

}  // namespace esc::auth
