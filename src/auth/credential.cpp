#include "esc/auth/credential.h"

#include "crypto.h"
#include "esc/auth/node_access.h"
#include "esc/base/text.h"

namespace esc::auth {
std::string user_name_problem(std::string_view name) {
  if (name.empty()) return "the user name is empty";
  if (name.size() > kNameBytesMax) return "a user name can have at most 255 bytes";
  if (!is_text(name)) return "a user name must be UTF-8 without control characters";
  if (name.starts_with(kNodeUserPrefix))
    return "user names that begin with " + std::string(kNodeUserPrefix) + " are reserved for nodes";
  // The ACLs of such a user would apply to all users or to all unauthenticated clients.
  if (name == "*" || name == kNobody)
    return "the user names * and ANONYMOUS are reserved for ACLs; choose another name";
  return {};
}

std::string_view mechanism_name(Hash hash) {
  switch (hash) {
    case Hash::sha_256: return "SCRAM-SHA-256";
    case Hash::sha_512: return "SCRAM-SHA-512";
  }
  return "unknown";
}

std::string salted_password(Hash hash, std::string_view password, std::string_view salt,
                            std::int32_t iterations) {
  return pbkdf2(hash, password, salt, iterations);
}

std::string keyed_hash(std::string_view key, std::string_view text) {
  return pbkdf2(Hash::sha_256, key, text, 1);
}

Credential credential_of(Hash hash, std::string_view salted, std::string_view salt, std::int32_t iterations) {
  return {.hash = hash,
          .iterations = iterations,
          .salt = std::string(salt),
          .stored_key = digest(hash, client_key(hash, salted)),
          .server_key = hmac(hash, salted, "Server Key")};
}

bool is_password_of(const Credential& credential, std::string_view password) {
  const Credential derived = derive(credential.hash, password, credential.salt, credential.iterations);
  return same_secret(derived.stored_key, credential.stored_key);
}

}  // namespace esc::auth
