#include "esc/client/access.h"

#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>
#include <utility>

#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "esc/client/small_file.h"
#include "properties.h"
#include "token_source.h"

namespace esc::client {

namespace {

// The settings of a file, and which of them were read.
class Settings {
 public:
  explicit Settings(std::string_view text) : all_(parse_properties(text)) {}

  // Returns null if the key is missing.
  const std::string* find(std::string_view key) {
    const auto found = all_.find(key);
    if (found == all_.end()) return nullptr;
    used_.insert(found->first);
    return &found->second;
  }
  [[nodiscard]] std::vector<std::string> unused() const {
    std::vector<std::string> keys;
    for (const auto& [key, value] : all_) {
      if (!used_.contains(key)) keys.push_back(key);
    }
    return keys;
  }

 private:
  Properties all_;
  std::set<std::string_view> used_;
};

// Returns null if the key is missing or its value is empty.
const std::string* value_of(Settings& properties, std::string_view key) {
  const std::string* const value = properties.find(key);
  return value == nullptr || value->empty() ? nullptr : value;
}

// Returns the value of the first key that is set, or `otherwise`.
std::string first_of(Settings& properties, std::initializer_list<std::string_view> keys,
                     const std::string& otherwise = {}) {
  for (const std::string_view key : keys) {
    if (const std::string* const value = value_of(properties, key)) return *value;
  }
  return otherwise;
}

// Returns true if the value is enclosed in straight or curly quotes.
bool is_quoted(std::string_view value) {
  const auto encloses = [&](std::string_view open, std::string_view close) {
    return value.size() > open.size() && value.starts_with(open) && value.ends_with(close);
  };
  return encloses("\"", "\"") || encloses("'", "'") || encloses("\u201c", "\u201d") ||
         encloses("\u2018", "\u2019");
}

// Returns the advice for a value that is not one of `choices`.
std::string choose(std::string_view value, std::string_view choices) {
  return is_quoted(value) ? ": remove the quotes, which are part of a value in this format"
                          : ": use " + std::string(choices);
}

// Reports unused settings. A malformed line may be a password, so only plausible key names are shown.
void note_unused(const Settings& settings, std::vector<std::string>& notes) {
  constexpr std::string_view kOfNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._";
  std::string names;
  std::size_t others = 0;
  for (const std::string& key : settings.unused()) {
    if (key == "bootstrap.servers" || key == "metadata.broker.list") {
      notes.push_back(key + " is not used: pass the addresses with --bootstrap");
    } else if (key.contains('.') && key.find_first_not_of(kOfNames) == std::string::npos) {
      names += (names.empty() ? "" : ", ") + key;
    } else {
      ++others;
    }
  }
  if (!names.empty()) notes.push_back("these settings are not used: " + names);
  if (others == 0) return;
  notes.push_back(std::to_string(others) +
                  " line(s) are not used, because they are not Kafka properties such as "
                  "security.protocol=SSL; JAAS files and environment files have a different format");
}

std::string upper(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::toupper(c); });
  return text;
}

std::unexpected<Error> reject(std::string message) {
  return fail(Errc::invalid_argument, std::move(message));
}

// Consumes a word or quoted string of sasl.jaas.config, as Java does. Returns an empty string at the end of
// the text, at '=' and at ';'.
std::string take_word(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n\f"), text.size()));
  std::string word;
  if (text.empty()) return word;
  const char quote = text.front();
  if (quote != '"' && quote != '\'') {
    const std::size_t end = std::min(text.find_first_of(" \t\r\n\f=;\"'"), text.size());
    word = text.substr(0, end);
    text.remove_prefix(end);
    return word;
  }
  text.remove_prefix(1);
  while (!text.empty() && text.front() != quote) {
    char c = text.front();
    text.remove_prefix(1);
    if (c == '\\' && !text.empty()) {
      constexpr std::string_view kNames = "abfnrtv";
      constexpr std::string_view kMeant = "\a\b\f\n\r\t\v";
      const std::size_t at = kNames.find(text.front());
      c = at == std::string_view::npos ? text.front() : kMeant[at];
      text.remove_prefix(1);
    }
    word.push_back(c);
  }
  if (!text.empty()) text.remove_prefix(1);
  return word;
}

bool take_sign(std::string_view& text, char sign) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n\f"), text.size()));
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(1);
  return true;
}

// Returns the options of sasl.jaas.config, which has the form: MODULE required name="value" ...;
Result<Properties> jaas_options(Settings& properties, bool for_tokens) {
  Properties options;
  const std::string* const written = value_of(properties, "sasl.jaas.config");
  if (written == nullptr) return options;
  std::string_view text = *written;
  const std::string example = for_tokens
                                  ? "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule "
                                    "required clientId=\"ID\" clientSecret=\"SECRET\";"
                                  : "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                    "username=\"NAME\" password=\"PASSWORD\";";
  const std::string module = take_word(text);
  const bool fits = for_tokens ? module.ends_with("OAuthBearerLoginModule")
                               : module.ends_with("ScramLoginModule") || module.ends_with("PlainLoginModule");
  if (!fits) return reject("sasl.jaas.config names the login module " + shown(module) + ": use " + example);
  (void)take_word(text);  // "required"
  while (!take_sign(text, ';')) {
    const std::string key = take_word(text);
    if (key.empty() || !take_sign(text, '='))
      return reject("sasl.jaas.config is malformed or lacks the final semicolon: use " + example);
    options[key] = take_word(text);
  }
  if (options["tokenauth"] == "true")
    return reject(
        "sasl.jaas.config requests a delegation token, which is not supported: set a user name and a "
        "password");
  return options;
}

// Restores the lines of PEM text that a properties file has joined. Returns nothing for other text.
std::string in_lines(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN ";
  constexpr std::string_view kDashes = "-----";
  constexpr std::size_t kLineBytes = 64;
  if (pem.contains("\nDEK-Info:")) return std::string(pem);  // an encrypted key whose header lines are intact
  std::string text;
  while (pem.contains(kBegin)) {
    pem.remove_prefix(pem.find(kBegin) + kBegin.size());
    const std::string label = std::string(pem.substr(0, pem.find(kDashes))).append(kDashes);
    const std::size_t end = pem.find("-----END " + label, label.size());
    if (end == std::string_view::npos) break;
    text.append(kBegin).append(label);
    std::size_t count = 0;
    for (const char c : pem.substr(label.size(), end - label.size())) {
      if (std::isspace(static_cast<unsigned char>(c)) != 0) continue;
      if (count++ % kLineBytes == 0) text.push_back('\n');
      text.push_back(c);
    }
    text.append("\n-----END ").append(label).append("\n");
    pem.remove_prefix(end);
  }
  return text;
}

// Inline PEM takes precedence over a file.
Result<StoreSource> store_of(Settings& properties, std::initializer_list<std::string_view> inline_keys,
                             std::initializer_list<std::string_view> file_keys, const std::string& label) {
  for (const std::string_view key : inline_keys) {
    const std::string* const value = value_of(properties, key);
    if (value == nullptr) continue;
    if (std::string pem = in_lines(*value); !pem.empty()) return StoreSource{.pem = std::move(pem)};
    return reject(std::string(key) + " has no PEM text from -----BEGIN " + label + "----- to -----END " +
                  label + "-----: end each line but the last with a backslash");
  }
  return StoreSource{.path = first_of(properties, file_keys)};
}

Result<Properties> sasl_extensions(Settings& properties, const Properties& jaas) {
  constexpr std::string_view kPrefix = "extension_";
  Properties extensions;
  for (const auto& [key, value] : jaas) {
    if (key.starts_with(kPrefix)) extensions[key.substr(kPrefix.size())] = value;
  }
  std::istringstream list(first_of(properties, {"sasl.oauthbearer.extensions"}));
  for (std::string pair; std::getline(list >> std::ws, pair, ',');) {
    const std::size_t equals = pair.find('=');
    extensions[pair.substr(0, equals)] = equals == std::string::npos ? "" : pair.substr(equals + 1);
  }
  for (const auto& [name, value] : extensions) {
    const bool letters = std::ranges::all_of(name, [](unsigned char c) { return std::isalpha(c) != 0; });
    if (name.empty() || !letters || name == "auth" || value.empty() || !is_text(value))
      return reject("the SASL extension " + shown(name) +
                    " is invalid: use NAME=VALUE, where NAME consists of letters and is not auth");
  }
  return extensions;
}

Result<SaslCredentials> token_credentials_of(Settings& properties) {
  auto options = jaas_options(properties, true);
  if (!options) return std::unexpected(options.error());
  Properties& jaas = *options;
  // The URL selects the method here.
  (void)properties.find("sasl.oauthbearer.method");
  (void)properties.find("sasl.login.callback.handler.class");
  TokenEndpoint endpoint{
      .url = first_of(properties, {"sasl.oauthbearer.token.endpoint.url"}),
      .client_id = first_of(properties,
                            {"sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id"},
                            jaas["clientId"]),
      .client_secret = first_of(
          properties, {"sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret"},
          jaas["clientSecret"]),
      .scope = first_of(properties, {"sasl.oauthbearer.scope"}, jaas["scope"]),
      .encodes_credentials = upper(first_of(properties, {"sasl.oauthbearer.header.urlencode"})) == "TRUE",
      .trust_store = {.path = first_of(properties, {"https.ca.location"}, jaas["ssl.truststore.location"]),
                      .pem = first_of(properties, {"https.ca.pem"}, jaas["ssl.truststore.certificates"])},
      .trust_store_password = jaas["ssl.truststore.password"]};
  // Text that is not PEM stays, so that it causes an error instead of selecting the system's CAs.
  if (std::string pem = in_lines(endpoint.trust_store.pem); !pem.empty())
    endpoint.trust_store.pem = std::move(pem);
  const bool by_http = endpoint.url.starts_with("https://") || endpoint.url.starts_with("http://");
  if (!by_http && !endpoint.url.starts_with("file:"))
    return reject("OAUTHBEARER needs a URL in sasl.oauthbearer.token.endpoint.url" +
                  choose(endpoint.url, "https://HOST/PATH, or file:/PATH for a token in a file"));
  if (by_http && (endpoint.client_id.empty() || endpoint.client_secret.empty()))
    return reject(
        "the token endpoint needs client credentials: set sasl.oauthbearer.client.id and "
        "sasl.oauthbearer.client.secret, or clientId and clientSecret in sasl.jaas.config");
  if (value_of(properties, "config.providers") != nullptr && endpoint.client_secret.starts_with("${"))
    return reject("config.providers is supported only by Java clients: put the client secret in the file");
  auto extensions = sasl_extensions(properties, jaas);
  if (!extensions) return std::unexpected(extensions.error());
  SaslCredentials login;
  login.tokens = std::make_shared<TokenSource>(std::move(endpoint), std::move(*extensions));
  return login;
}

Result<SaslCredentials> credentials_of(Settings& properties) {
  SaslCredentials login;
  const std::string* mechanism = value_of(properties, "sasl.mechanism");
  if (mechanism == nullptr) mechanism = value_of(properties, "sasl.mechanisms");  // librdkafka's name
  const std::string name = mechanism == nullptr ? "" : upper(*mechanism);
  if (name == "OAUTHBEARER") return token_credentials_of(properties);
  if (name == auth::mechanism_name(auth::Hash::sha_256)) {
    login.hash = auth::Hash::sha_256;
  } else if (name == auth::mechanism_name(auth::Hash::sha_512)) {
    login.hash = auth::Hash::sha_512;
  } else if (name != "PLAIN") {
    return reject((name.empty() ? "sasl.mechanism is missing" : "sasl.mechanism is " + shown(name)) +
                  choose(name, "SCRAM-SHA-512, SCRAM-SHA-256, PLAIN or OAUTHBEARER"));
  }
  auto jaas = jaas_options(properties, false);
  if (!jaas) return std::unexpected(jaas.error());
  login.user = first_of(properties, {"sasl.username"}, (*jaas)["username"]);
  login.password = first_of(properties, {"sasl.password"}, (*jaas)["password"]);
  if (login.user.empty() || login.password.empty())
    return reject(
        "the user name or the password is missing: set both in sasl.jaas.config, or set sasl.username and "
        "sasl.password");
  if (value_of(properties, "config.providers") != nullptr && login.password.starts_with("${"))
    return reject("config.providers is supported only by Java clients: put the password in the file");
  return login;
}

Status take_trust(Settings& properties, Access& access) {
  if (const std::string* const algorithm = properties.find("ssl.endpoint.identification.algorithm")) {
    const std::string name = upper(*algorithm);
    if (!name.empty() && name != "NONE" && name != "HTTPS")
      return reject("ssl.endpoint.identification.algorithm is " + shown(name) +
                    ": use https, or leave it empty to disable host name verification");
    access.checks_host = name == "HTTPS";
  }
  (void)properties.find("ssl.truststore.type");  // the format is detected from the content
  access.ca_password = first_of(properties, {"ssl.truststore.password"});
  access.ca_file = first_of(properties, {"ssl.ca.location"});
  if (!access.ca_file.empty()) return {};
  const auto store = store_of(properties, {"ssl.truststore.certificates", "ssl.ca.pem"},
                              {"ssl.truststore.location"}, "CERTIFICATE");
  if (!store) return std::unexpected(store.error());
  access.ca_file = store->path;
  access.certificates = store->pem;
  return {};
}

Status take_client_certificate(Settings& properties, Access& access) {
  const auto chain = store_of(properties, {"ssl.keystore.certificate.chain", "ssl.certificate.pem"},
                              {"ssl.certificate.location", "ssl.keystore.location"}, "CERTIFICATE");
  if (!chain) return std::unexpected(chain.error());
  const auto key = store_of(properties, {"ssl.keystore.key", "ssl.key.pem"},
                            {"ssl.key.location", "ssl.keystore.location"}, "PRIVATE KEY");
  if (!key) return std::unexpected(key.error());
  if (chain->empty() && key->empty()) return {};
  (void)properties.find("ssl.keystore.type");  // the format is detected from the content
  access.client_certificate =
      ClientCertificate{.chain = chain->empty() ? *key : *chain,
                        .key = key->empty() ? *chain : *key,
                        .store_password = first_of(properties, {"ssl.keystore.password"}),
                        .key_password = first_of(properties, {"ssl.key.password"})};
  return {};
}

// Kafka's clients allow spaces around an address, and a protocol such as SSL:// before it.
std::string bootstrap_servers_of(Settings& properties) {
  std::istringstream list(first_of(properties, {"bootstrap.servers", "metadata.broker.list"}));
  std::string addresses;
  for (std::string item; std::getline(list, item, ',');) {
    std::string_view address = strip_blanks(item);
    if (address.contains("://")) address.remove_prefix(address.find("://") + 3);
    if (address.empty()) continue;
    addresses.append(addresses.empty() ? "" : ",").append(address);
    if (!address.contains(':') || address.ends_with(']')) addresses += ":9092";  // as in librdkafka
  }
  return addresses;
}

bool holds_secret(const Access& access) {
  const auto& own = access.client_certificate;
  if (own && !(own->key.pem.empty() && own->store_password.empty() && own->key_password.empty())) return true;
  return access.login &&
         (access.login->tokens == nullptr || !access.login->tokens->endpoint().client_secret.empty());
}

}  // namespace

Result<Access> parse_access(std::string_view saved, BootstrapServers servers) {
  const auto text = decode_saved_text(saved);
  if (!text) return reject(text.error());
  Settings properties(*text);
  const std::string* const written = value_of(properties, "security.protocol");
  const std::string protocol = written == nullptr ? "PLAINTEXT" : upper(*written);
  const bool logs_in = protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
  Access access;
  access.tls = protocol == "SSL" || protocol == "SASL_SSL";
  if (!logs_in && !access.tls && protocol != "PLAINTEXT")
    return reject("security.protocol is " + shown(protocol) +
                  choose(protocol, "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"));
  if (written == nullptr && (value_of(properties, "sasl.jaas.config") != nullptr ||
                             value_of(properties, "sasl.username") != nullptr))
    return reject(
        "security.protocol is missing, so the SASL credentials would be ignored: use SASL_SSL or "
        "SASL_PLAINTEXT");
  if (access.tls) {
    if (Status status = take_trust(properties, access); !status) return std::unexpected(status.error());
    if (Status status = take_client_certificate(properties, access); !status)
      return std::unexpected(status.error());
  }
  if (logs_in) {
    auto login = credentials_of(properties);
    if (!login) return std::unexpected(login.error());
    if (is_quoted(login->user) || is_quoted(login->password))
      access.notes.emplace_back("the quotes around the user or the password are sent as part of it");
    access.login = std::move(*login);
  }
  if (servers == BootstrapServers::use) access.bootstrap = bootstrap_servers_of(properties);
  note_unused(properties, access.notes);
  return access;
}

Result<AccessFile> read_access(const std::string& path, BootstrapServers servers) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::unexpected(system_error("cannot read " + shown(path)));
  if (S_ISDIR(status.st_mode)) return reject(shown(path) + " is a directory, not a properties file");
  const auto text = read_small_file(path);
  if (!text) return std::unexpected(text.error());
  auto access = parse_access(*text, servers);
  if (!access) return fail(access.error().code, shown(path) + ": " + access.error().message);
  const bool is_exposed = holds_secret(*access) && (status.st_mode & (S_IRGRP | S_IROTH)) != 0;
  return AccessFile{.access = std::move(*access), .is_exposed = S_ISREG(status.st_mode) && is_exposed};
}

Access& program_access() {
  static Access access;
  return access;
}

std::vector<std::string> warnings_of(const AccessFile& file, const std::string& path) {
  std::vector<std::string> warnings;
  warnings.reserve(file.access.notes.size() + 1);
  for (const std::string& note : file.access.notes) warnings.push_back(shown(path) + ": " + note);
  if (file.is_exposed)
    warnings.push_back("other users can read the password in " + shown(path) +
                       ": restrict the file with chmod 600");
  return warnings;
}

Result<std::vector<std::string>> use_command_config(const std::string& path, BootstrapServers servers) {
  if (path.empty()) return {};
  auto file = read_access(path, servers);
  if (!file) return std::unexpected(std::move(file.error()));
  std::vector<std::string> warnings = warnings_of(*file, path);
  program_access() = std::move(file->access);
  return warnings;
}

}  // namespace esc::client
