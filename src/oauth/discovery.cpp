#include "esc/oauth/discovery.h"

#include <algorithm>

#include "esc/base/text.h"
#include "esc/json/json_view.h"
#include "esc/ops/https_get.h"

namespace esc::oauth {
namespace {

constexpr std::size_t kIssuerBytesShown = 200;

}  // namespace

std::string discovery_url(std::string_view issuer) {
  if (issuer.ends_with('/')) issuer.remove_suffix(1);
  return std::string(issuer) + "/.well-known/openid-configuration";
}

Result<Endpoints> parse_discovery(std::string_view text, const IssuerConfig& config) {
  const auto document = json::JsonView::parse(text);
  const auto issuer = document ? document->string("issuer") : std::nullopt;
  if (!issuer)
    return fail(Errc::invalid_argument, discovery_url(config.issuer) + " is not a discovery document");
  if (*issuer != config.issuer) {
    return fail(Errc::invalid_argument, "the discovery document names the issuer " +
                                            shown(cut(*issuer, kIssuerBytesShown)) +
                                            "; the setting must match it exactly");
  }
  std::string invalid;
  const auto endpoint = [&](std::string_view name) {
    std::string url = document->string(name).value_or("");
    if (!ops::is_https_url(url)) invalid = name;
    return url;
  };
  Endpoints endpoints{.keys = endpoint("jwks_uri")};
  if (config.offers_login()) {
    endpoints.authorization = endpoint("authorization_endpoint");
    endpoints.token = endpoint("token_endpoint");
    if (document->member("userinfo_endpoint")) endpoints.user_info = endpoint("userinfo_endpoint");
    const auto methods = document->member("token_endpoint_auth_methods_supported");
    const auto is_basic = [](const json::JsonView& each) { return each.string() == "client_secret_basic"; };
    endpoints.secret_in_body = methods && std::ranges::none_of(methods->items(), is_basic);
  }
  if (!invalid.empty())
    return fail(Errc::invalid_argument, "the discovery document has no https URL in " + invalid);
  return endpoints;
}

}  // namespace esc::oauth
