#include "esc/oauth/issuers.h"

#include <algorithm>

namespace esc::oauth {
namespace {

obs::Gauge& read_time_gauge(obs::Scope& metrics, const obs::Labels& labels) {
  return metrics.gauge("esc_issuer_keys_read_seconds",
                       "When the node last read a token issuer's keys, in seconds since 1970; 0 if it has "
                       "not. The series without an issuer is for [oauth].",
                       labels);
}

}  // namespace

Issuers::Issuers(const std::vector<IssuerConfig>& configs, const std::string& data_dir, io::Files& files,
                 obs::LogSource log, obs::Scope& metrics) {
  obs::Gauge& unlabelled = read_time_gauge(metrics, {});
  for (const IssuerConfig& config : configs) {
    issuers_.emplace_back(
        config, data_dir, files, log,
        config.is_listed ? read_time_gauge(metrics, {{"issuer", config.name}}) : unlabelled);
  }
}

Status Issuers::open() {
  for (Issuer& issuer : issuers_)
    if (Status status = issuer.open(); !status) return status;
  return {};
}

Status Issuers::start(const std::function<void()>& prepare_thread) {
  if (Status status = open(); !status) return status;
  for (Issuer& issuer : issuers_) issuer.start(prepare_thread);
  return {};
}

// If no issuer matches, the rules of the first one reject the token and give the cause.
Issuer& Issuers::issuer_of(std::string_view token) {
  const std::string iss = issuers_.size() > 1 ? auth::unverified_issuer(token) : std::string();
  for (Issuer& issuer : issuers_)
    if (issuer.config().issuer == iss) return issuer;
  return issuers_.front();
}

Result<auth::Token> Issuers::validate(std::string_view token, WallMs time) {
  Issuer& issuer = issuer_of(token);
  return complete(issuer, token,
                  auth::check_token(token, *issuer.keys(), issuer.rules(issuer.config().audience), time));
}

bool Issuers::issuer_lacks_key(std::string_view token) {
  return issuer_of(token).lacks_key(token);
}

Result<auth::Token> Issuers::validate_id_token(Issuer& issuer, const auth::IdToken& token, WallMs time) {
  return complete(issuer, token.text,
                  auth::check_id_token(token, *issuer.keys(), issuer.rules(issuer.config().client_id), time));
}

Result<auth::Token> Issuers::complete(Issuer& issuer, std::string_view text, Result<auth::Token> token) {
  if (!token && token.error().code == Errc::not_found) issuer.report_unknown_key(text);
  if (!token) return token;
  for (const Issuer& other : issuers_) {
    const std::string& prefix = other.config().prefix;
    if (prefix.size() <= issuer.config().prefix.size()) continue;
    const auto is_reserved = [&prefix](const std::string& name) { return name.starts_with(prefix); };
    if (is_reserved(token->user) || std::ranges::any_of(token->groups, is_reserved))
      return fail(Errc::invalid_argument,
                  "a name in the token begins with another issuer's prefix, " + prefix);
  }
  return token;
}

}  // namespace esc::oauth
