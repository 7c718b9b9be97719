#include "config_oauth.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "config_table.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "esc/ops/https_get.h"

namespace esc::app {
namespace {

using oauth::IssuerConfig;

constexpr std::string_view kOauthSection = "oauth.";
constexpr std::size_t kIssuersMax = 32;
constexpr std::size_t kIssuerNameBytesMax = 40;

// An entry of oauth.issuers has the same keys as the section. It is read and printed through a Config whose
// section holds that entry.
std::span<const ConfigKey> entry_keys() {
  static const ConfigKeys keys = {
      ConfigKey(ESC_KEY(oauth.issuer), kText,
                "Issuer whose tokens authenticate clients, exactly as their iss claim names it. Listeners "
                "and HTTP accept tokens only with TLS or on loopback."),
      ConfigKey(ESC_KEY(oauth.audience), kText,
                "Value that the aud claim of an access token must contain. If empty, the issuer serves only "
                "single sign-on."),
      ConfigKey(ESC_KEY(oauth.jwks_file), kText,
                "File with the issuer's public keys (JWKS). The node reads it every hour, and when a token "
                "has an unknown key."),
      ConfigKey(ESC_KEY(oauth.jwks_url), kText,
                "HTTPS URL of these keys, instead of the file. If both are empty, the node finds the URL by "
                "OpenID Connect discovery."),
      ConfigKey(ESC_KEY(oauth.claim), kText,
                "Claim that contains the name of the user. Dots select a nested claim."),
      ConfigKey(ESC_KEY(oauth.groups_claim), kText,
                "Claim that lists the groups of the user, such as groups or realm_access.roles. ACLs name "
                "them as Group:NAME. Without it, tokens give no groups."),
      ConfigKey(ESC_KEY(oauth.prefix), kText,
                "Text that the node puts before the names of this issuer's users and groups, so that they "
                "differ from those of other issuers."),
      ConfigKey(ESC_KEY(oauth.ca_file), kText,
                "File with the CAs of the issuer's TLS certificate: PEM, DER or PKCS#7. If empty, the node "
                "uses the system's CAs."),
      ConfigKey(ESC_KEY(oauth.proxy), kText,
                "Forward proxy for requests to the issuer: http://HOST:PORT. The node ignores the proxy "
                "variables of its environment."),
      ConfigKey(ESC_KEY(oauth.proxy_credentials_file), kText,
                "File whose first line is USER:PASSWORD for that proxy."),
      ConfigKey(ESC_KEY(oauth.client_id), kText,
                "Client id of the console at the issuer. This key enables single sign-on."),
      ConfigKey(
          ESC_KEY(oauth.client_secret_file), kText,
          "File whose first line is the console's client secret. If empty, the console is a public client."),
      ConfigKey(ESC_KEY(oauth.scopes), kText,
                "Scopes that single sign-on requests, separated by spaces. They must include openid."),
      ConfigKey(ESC_KEY(oauth.name), kText,
                "Name of the issuer on the console's login button. The redirect URI is the console's address "
                "followed by /login/ and this name in lower case."),
  };
  return keys;
}

Config config_with(const IssuerConfig& issuer) {
  Config config;
  static_cast<IssuerConfig&>(config.oauth) = issuer;
  return config;
}

std::string print_issuers(const Config& config) {
  const Config defaults = config_with({.name = {}});
  std::vector<std::string> entries;
  for (const IssuerConfig& issuer : config.oauth.issuers) {
    const Config entry = config_with(issuer);
    std::vector<std::string> settings;
    for (const ConfigKey& key : entry_keys()) {
      if (key.field.text(entry) == key.field.text(defaults)) continue;
      settings.push_back(
          fmt::format("{} = {}", key.name.substr(kOauthSection.size()), print_key(entry, key)));
    }
    entries.push_back(fmt::format("{{ {} }}", fmt::join(settings, ", ")));
  }
  return fmt::format("[{}]", fmt::join(entries, ", "));
}

Status set_issuers(Config& config, std::string_view value) {
  return parse_issuers(value).transform([&](const auto& issuers) { config.oauth.issuers = issuers; });
}

bool is_issuer_name(const std::string& name) {
  return !name.empty() && name.size() <= kIssuerNameBytesMax &&
         lower_case(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string::npos;
}

bool is_proxy_url(std::string_view url) {
  constexpr std::string_view kHttp = "http://";
  if (url.ends_with('/')) url.remove_suffix(1);
  return url.starts_with(kHttp) && parse_host_port(url.substr(kHttp.size())).has_value();
}

void check_issuer(const IssuerConfig& issuer, Problems& problems) {
  const auto add = [&](const std::string& setting, const std::string& text) {
    problems.push_back(issuer.key(setting) + " " + text);
  };
  if (!is_issuer_name(issuer.name)) add("name", "must be 1 to 40 letters, digits, hyphens or underscores");
  if (issuer.issuer.empty() || (issuer.audience.empty() && !issuer.offers_login())) {
    add("issuer", "and " + issuer.key("audience") +
                      " are both needed, so that tokens for other services are rejected; single sign-on "
                      "alone needs issuer and client_id");
  } else if (issuer.needs_discovery() && !ops::is_https_url(issuer.issuer)) {
    add("issuer", issuer.offers_login()
                      ? "must be an https URL for single sign-on"
                      : "must be an https URL for discovery; otherwise set jwks_file or jwks_url");
  }
  if (!issuer.jwks_file.empty() && !issuer.jwks_url.empty())
    add("jwks_file", "and jwks_url are both set: remove one of them");
  if (!issuer.jwks_url.empty() && !ops::is_https_url(issuer.jwks_url))
    add("jwks_url",
        "= " + toml_quoted(issuer.jwks_url) + ": the URL must have the form https://HOST[:PORT]/PATH");
  if (issuer.claim.empty())
    add("claim", "is empty: set it to the claim that contains the user name, or remove the key");
  if (issuer.prefix.size() > kIssuerNameBytesMax || !is_text(issuer.prefix))
    add("prefix", "must be at most 40 bytes of UTF-8 without control characters");
  if (!issuer.proxy.empty() && !is_proxy_url(issuer.proxy))
    add("proxy", "must have the form http://HOST:PORT; put a user and password into proxy_credentials_file");
  if (!issuer.proxy_credentials_file.empty() && issuer.proxy.empty())
    add("proxy_credentials_file", "is set without proxy: set both");
  if (!issuer.client_secret_file.empty() && !issuer.offers_login())
    add("client_secret_file", "is set without client_id: set both");
  if (!fmt::format(" {} ", issuer.scopes).contains(" openid "))
    add("scopes", "must include openid; separate the scopes with spaces");
}

}  // namespace

std::vector<oauth::IssuerConfig> OauthConfig::all() const {
  std::vector<IssuerConfig> configs = issuers;
  const IssuerConfig& own = *this;
  // Released versions accept a section that sets only the claim.
  if (own != IssuerConfig{.claim = claim}) configs.insert(configs.begin(), own);
  return configs;
}

ConfigKeys issuer_keys() {
  ConfigKeys keys(entry_keys().begin(), entry_keys().end());
  keys.push_back(ConfigKey("oauth.issuers", {.text = print_issuers, .set_text = set_issuers},
                           {.kind = Kind::issuer_list},
                           "More issuers, up to 32 in all. Each entry needs a name, takes the keys above, "
                           "and inherits none of their values."));
  return keys;
}

Status set_issuer_key(IssuerConfig& issuer, std::string_view name, const RawValue& value) {
  const std::string path = fmt::format("{}{}", kOauthSection, name);
  const auto key = std::ranges::find(entry_keys(), path, &ConfigKey::name);
  if (key == entry_keys().end())
    return fail(Errc::invalid_argument, "unknown key; escd.toml(5) lists the keys of an issuer");
  Config entry = config_with(issuer);
  Status status = set_key(entry, *key, value);
  issuer = static_cast<const IssuerConfig&>(entry.oauth);
  return status;
}

void check_oauth(const OauthConfig& config, Problems& problems) {
  const std::vector<IssuerConfig> all = config.all();
  if (all.size() > kIssuersMax)
    return problems.push_back("oauth.issuers: a node can have 32 issuers at most; remove some");
  std::set<std::string> names;
  std::set<std::string> identifiers;
  for (const IssuerConfig& issuer : all) {
    check_issuer(issuer, problems);
    if (!names.insert(lower_case(issuer.name)).second)
      problems.push_back(issuer.key("name") + " is used twice: give each issuer its own name");
    if (!identifiers.insert(issuer.issuer).second)
      problems.push_back(issuer.key("issuer") + " is used twice: list each issuer once");
  }
}

}  // namespace esc::app
