// SCRAM credentials (RFC 5802, section 3). A stored credential lets the server verify a password, but is not
// sufficient to authenticate as the user.
//
// Threading: no shared state. derive() takes milliseconds, so never call it on a data core (an event loop
// thread that serves Kafka requests).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/base/units.h"

namespace esc::auth {

// The values are Kafka's SCRAM mechanism ids (KIP-554).
enum class Hash : std::int8_t { sha_256 = 1, sha_512 = 2 };

// Returns "SCRAM-SHA-256" or "SCRAM-SHA-512".
[[nodiscard]] std::string_view mechanism_name(Hash hash);

// The permitted range of the PBKDF2 iteration count. Clients reject a count below the minimum, and a count
// above the maximum would make authentication too slow.
inline constexpr std::int32_t kIterationsMin = 4096;
inline constexpr std::int32_t kIterationsMax = 16384;
// The size of generated salts. The fake salt that the server sends for an unknown user has the same size.
inline constexpr std::size_t kSaltBytes = 16;
// The maximum length of a user name.
inline constexpr std::size_t kNameBytesMax = 255;

// Returns the reason why the user name is invalid, or an empty string if it is valid. The check applies to
// all authentication mechanisms.
[[nodiscard]] std::string user_name_problem(std::string_view name);

struct Credential {
  Hash hash{};
  std::int32_t iterations = 0;
  // These three strings hold raw bytes.
  std::string salt;
  std::string stored_key;
  std::string server_key;
  bool operator==(const Credential&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.hash, self.iterations, self.salt, self.stored_key, self.server_key);
  }
};

// The credential of a replaced password, which stays valid until `ends_ms`. It has the same salt as the new
// one, because the server sends the salt before it knows which password the client uses.
struct FormerCredential {
  Credential credential{};
  WallMs ends_ms = 0;
  bool operator==(const FormerCredential&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.credential, self.ends_ms); }
};

// Computes the salted password with the function Hi() of RFC 5802. This is the slow part of derive(). A
// client may compute this value and send it instead of the password. As in Kafka, the password is not
// normalized with SASLprep.
[[nodiscard]] std::string salted_password(Hash hash, std::string_view password, std::string_view salt,
                                          std::int32_t iterations);
// Returns a 32-byte MAC of the text. It is one iteration of PBKDF2 with SHA-256, which is an HMAC. Nodes of
// different releases compare results, so the construction must not change.
[[nodiscard]] std::string keyed_hash(std::string_view key, std::string_view text);
// Compares in constant time.
[[nodiscard]] bool same_secret(std::string_view a, std::string_view b);
// Builds a credential from a password that is already salted, as Kafka's admin tools send it.
[[nodiscard]] Credential credential_of(Hash hash, std::string_view salted, std::string_view salt,
                                       std::int32_t iterations);
[[nodiscard]] inline Credential derive(Hash hash, std::string_view password, std::string_view salt,
                                       std::int32_t iterations) {
  return credential_of(hash, salted_password(hash, password, salt, iterations), salt, iterations);
}
// Returns true if the password matches the credential. It is as slow as derive().
[[nodiscard]] bool is_password_of(const Credential& credential, std::string_view password);

}  // namespace esc::auth
