#include "esc/auth/node_access.h"

#include "crypto.h"
#include "esc/base/assert.h"
#include "esc/base/bytes.h"

namespace esc::auth {

NodeAccess node_access(std::string_view secret) {
  ESC_ASSERT_MSG(!secret.empty(), "an empty secret would let any client authenticate as a node");
  // The name appears on the wire and in server logs, so a slow hash protects the secret from guessing.
  const std::string key = salted_password(Hash::sha_256, secret, "escd node access", kIterationsMin);
  const std::string name = hmac(Hash::sha_256, key, "user");
  return {
      .user = std::string(kNodeUserPrefix) + std::to_string(load_be<std::uint32_t>(as_bytes(name).data())),
      .password = to_base64(hmac(Hash::sha_256, key, "password"))};
}

}  // namespace esc::auth
