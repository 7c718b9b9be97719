#include "esc/client/sasl_client.h"

#include <algorithm>
#include <utility>

#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "token_source.h"

namespace esc::client {
namespace {

constexpr std::int64_t kSessionLifetimeMsMax = 365LL * 24 * 3600 * 1000;  // fits into a Deadline

}  // namespace

SaslClient::SaslClient(const SaslCredentials& login, std::string bearer) : tokens_(login.tokens) {
  if (tokens_ != nullptr) {
    step_ = Step::token;
    mechanism_ = "OAUTHBEARER";
    message_ = std::move(bearer);
  } else if (login.hash) {
    start_scram(*login.hash, login.user, login.password, {}, {});
  } else {
    message_ = std::string(1, '\0') + login.user + '\0' + login.password;
  }
}

SaslClient::SaslClient(auth::Hash hash, std::string user, std::string password, std::string acts_for,
                       auth::NodeExtensions extensions) {
  start_scram(hash, std::move(user), std::move(password), std::move(acts_for), std::move(extensions));
}

void SaslClient::start_scram(auth::Hash hash, std::string user, std::string password, std::string acts_for,
                             auth::NodeExtensions extensions) {
  step_ = Step::scram_first;
  mechanism_ = auth::mechanism_name(hash);
  scram_.emplace(hash, std::move(user), std::move(password), in_hex(random_bytes(auth::kNonceBytes)),
                 std::move(acts_for), std::move(extensions));
  message_ = scram_->first();
}

Status SaslClient::check_offer(const wire::SaslHandshakeResponse& response) const {
  if (response.error_code == wire::ErrorCode::none) return {};
  std::string offered;
  for (const std::string_view each : response.mechanisms)
    offered.append(offered.empty() ? "" : ", ").append(each);
  return fail(Errc::invalid_argument,
              "the SASL mechanism " + std::string(mechanism_) +
                  " is not enabled; enabled mechanisms: " + (offered.empty() ? "none" : offered));
}

Status SaslClient::take(const wire::SaslAuthenticateResponse& response) {
  // A rejected token must not stay cached. The issuer may have replaced its key, for example.
  if (step_ == Step::token && (response.error_code != wire::ErrorCode::none || !response.auth_bytes.empty()))
    tokens_->refresh_by(Deadline::clock::now());
  if (step_ == Step::error_confirmation || response.error_code != wire::ErrorCode::none) {
    std::string why(response.error_message.value_or(""));
    if (!why.contains(token_rejection_)) why.append(why.empty() ? "" : " ").append(token_rejection_);
    if (why.empty()) why = wire::to_string(response.error_code);
    return fail(Errc::invalid_argument, std::move(why));
  }
  const std::string_view received = as_text(response.auth_bytes);
  if (step_ == Step::scram_first) {
    Result<std::string> proof = scram_->respond(received);
    if (!proof) return std::unexpected(std::move(proof.error()));
    message_ = std::move(*proof);
    step_ = Step::scram_final;
    return {};
  }
  if (step_ == Step::token && !received.empty()) {
    // A challenge is an error. The server sends its message once the client confirms it (RFC 7628, 3.2.3).
    token_rejection_ = received;
    message_ = "\1";
    step_ = Step::error_confirmation;
    return {};
  }
  if (step_ == Step::scram_final) {
    if (Status verified = scram_->verify(received); !verified) return verified;
  }
  complete(response.session_lifetime_ms);
  return {};
}

void SaslClient::complete(std::int64_t lifetime_ms) {
  step_ = Step::complete;
  if (lifetime_ms <= 0) return;
  session_lifetime_ = std::chrono::milliseconds(std::min(lifetime_ms, kSessionLifetimeMsMax));
  const Deadline now = Deadline::clock::now();
  renew_at_ = now + session_lifetime_ * 2 / 3;
  if (tokens_ != nullptr) tokens_->refresh_by(now + session_lifetime_ / 2);
}

Result<SaslClient> start_sasl(const SaslCredentials& login, Deadline deadline, const std::stop_token& stop) {
  if (login.tokens == nullptr) return SaslClient(login);
  Result<std::string> bearer = login.tokens->initial_response(deadline, stop);
  if (!bearer) return std::unexpected(std::move(bearer.error()));
  return SaslClient(login, std::move(*bearer));
}

}  // namespace esc::client
