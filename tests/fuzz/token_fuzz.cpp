// Any bytes as a client's token, as the message that brings it, as what a token says, and as the keys of an
// issuer: nobody gets in.
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "auth/issuer.h"
#include "esc/auth/token.h"

namespace esc::auth {
namespace {

constexpr WallMs kNow = 1'800'000'000'000;

void require(bool condition) {
  if (!condition) std::abort();
}

const TokenKeys& issuer_keys() {
  static const TokenKeys keys = parse_token_keys(test::jwks_of(test::SigningKey("P-256").jwk() + "," +
                                                               test::SigningKey("ED25519").jwk()))
                                    .value();
  return keys;
}

void validate(std::string_view token, std::string_view user_info = {}) {
  const TokenRules rules{.issuer = "joe", .audience = "events", .groups_claim = "realm.groups"};
  require(!check_token(token, issuer_keys(), rules, kNow).has_value());
  const IdToken id{.text = std::string(token), .nonce = "n", .user_info = std::string(user_info)};
  require(!check_id_token(id, issuer_keys(), rules, kNow).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  validate(text);
  // The first line is the header, the second the claims, the rest the signature and the UserInfo response.
  const std::size_t first = text.find('\n');
  const std::size_t second = first == std::string_view::npos ? first : text.find('\n', first + 1);
  if (second != std::string_view::npos) {
    validate(test::to_base64url(text.substr(0, first)) + "." +
                 test::to_base64url(text.substr(first + 1, second - first - 1)) + "." +
                 test::to_base64url(text.substr(second + 1)),
             text.substr(second + 1));
  }
  if (const auto bearer = parse_bearer(text)) validate(bearer->token);
  if (const auto keys = parse_token_keys(text)) {
    for (const TokenKey& key : *keys) require(key.key != nullptr);
  }
  return 0;
}

}  // namespace esc::auth
