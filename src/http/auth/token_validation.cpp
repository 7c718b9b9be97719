#include "token_validation.h"

#include <utility>

namespace esc::http {

Task<Outcome<auth::Token>> validate_token(Kafka& nodes, oauth::Issuer& issuer, std::string_view text,
                                          const TokenCheck& check) {
  auto keys = issuer.keys();
  Result<auth::Token> token = check();
  const auto has_unknown_key = [&token] { return !token && token.error().code == Errc::not_found; };
  bool issuer_lacks_key = false;
  for (Nanos waited = 0; waited < kIssuerWait && has_unknown_key(); waited += kIssuerPoll) {
    if (issuer_lacks_key && waited >= kIssuerWait / 2) break;
    co_await nodes.pause(kIssuerPoll);
    issuer.report_unknown_key(text);
    issuer_lacks_key = issuer.lacks_key(text);  // before keys(), because the key can arrive between the calls
    const auto before = std::exchange(keys, issuer.keys());
    if (keys != before) token = check();
  }
  if (token) co_return std::move(*token);
  if (has_unknown_key() && !issuer_lacks_key) co_return issuer_unavailable();
  co_return reject(401, 40101, token.error().message);
}

std::unexpected<ApiError> issuer_unavailable() {
  return reject(503, 50302,
                "the node cannot get the issuer's keys or endpoints. Try again, or find the cause under "
                "issuer_keys_missing in the server log");
}

}  // namespace esc::http
