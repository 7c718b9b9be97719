#include "esc/client/access.h"

#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <fstream>
#include <set>
#include <utility>

#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "properties.h"

namespace esc::client {

namespace {

constexpr std::size_t kFileBytesMax = 1024 * 1024;

// The settings of a file, and which of them were read.
class Settings {
 public:
  explicit Settings(std::string_view text) : all_(parse_properties(text)) {}

  // Null: the file does not have it.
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

// Null: the file does not have it, or nothing stands there.
const std::string* value_of(Settings& properties, std::string_view key) {
  const std::string* const value = properties.find(key);
  return value == nullptr || value->empty() ? nullptr : value;
}

// Straight or curly.
bool is_quoted(std::string_view value) {
  const auto encloses = [&](std::string_view open, std::string_view close) {
    return value.size() > open.size() && value.starts_with(open) && value.ends_with(close);
  };
  return encloses("\"", "\"") || encloses("'", "'") || encloses("\u201c", "\u201d") ||
         encloses("\u2018", "\u2019");
}

// What to do about a value that is none of `choices`.
std::string choose(std::string_view value, std::string_view choices) {
  return is_quoted(value) ? ": remove the quotes, which are part of a value in this format"
                          : ": write " + std::string(choices);
}

// A line that is no setting may be a password, so only names of settings are shown.
void note_unused(const Settings& settings, std::vector<std::string>& notes) {
  constexpr std::string_view kOfNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._";
  std::string names;
  std::size_t others = 0;
  for (const std::string& key : settings.unused()) {
    if (key == "bootstrap.servers" || key == "metadata.broker.list") {
      notes.push_back(key + " is not used: name the addresses with --bootstrap");
    } else if (key.contains('.') && key.find_first_not_of(kOfNames) == std::string::npos) {
      names += (names.empty() ? "" : ", ") + key;
    } else {
      ++others;
    }
  }
  if (!names.empty()) notes.push_back("these settings are not used: " + names);
  if (others == 0) return;
  notes.push_back(
      std::to_string(others) +
      " line(s) are not used, because they are no Kafka settings such as security.protocol=SSL; JAAS files "
      "and environment files have another format");
}

std::string upper(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::toupper(c); });
  return text;
}

std::unexpected<Error> refuse(std::string message) {
  return fail(Errc::invalid_argument, std::move(message));
}

// A word or a text in quotes of sasl.jaas.config, as Java reads it. Empty at the end, and before '=' and ';'.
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

// MODULE required username="..." password="...";
Status take_jaas(std::string_view text, Login& login) {
  constexpr std::string_view kExample =
      "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"NAME\" "
      "password=\"PASSWORD\";";
  const std::string module = take_word(text);
  if (!module.ends_with("ScramLoginModule") && !module.ends_with("PlainLoginModule"))
    return refuse("sasl.jaas.config names the login module " + shown(module) + ": write " +
                  std::string(kExample));
  (void)take_word(text);  // "required"
  while (!take_sign(text, ';')) {
    const std::string key = take_word(text);
    if (key.empty() || !take_sign(text, '='))
      return refuse("sasl.jaas.config cannot be read to its end, a semicolon: write " +
                    std::string(kExample));
    const std::string value = take_word(text);
    if (key == "tokenauth" && value == "true")
      return refuse("sasl.jaas.config asks for a login by delegation token: write a user and a password");
    if (key == "username") login.user = value;
    if (key == "password") login.password = value;
  }
  return {};
}

Result<Login> login_of(Settings& properties) {
  Login login;
  const std::string* mechanism = value_of(properties, "sasl.mechanism");
  if (mechanism == nullptr) mechanism = value_of(properties, "sasl.mechanisms");  // librdkafka's name
  const std::string name = mechanism == nullptr ? "" : upper(*mechanism);
  if (name == auth::mechanism_name(auth::Hash::sha_256)) {
    login.hash = auth::Hash::sha_256;
  } else if (name == auth::mechanism_name(auth::Hash::sha_512)) {
    login.hash = auth::Hash::sha_512;
  } else if (name != "PLAIN") {
    return refuse((name.empty() ? "sasl.mechanism is missing" : "sasl.mechanism is " + shown(name)) +
                  choose(name, "SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN"));
  }
  if (const std::string* jaas = value_of(properties, "sasl.jaas.config"); jaas != nullptr) {
    if (Status status = take_jaas(*jaas, login); !status) return std::unexpected(status.error());
  }
  if (const std::string* user = value_of(properties, "sasl.username"); user != nullptr) login.user = *user;
  if (const std::string* password = value_of(properties, "sasl.password"); password != nullptr)
    login.password = *password;
  if (login.user.empty() || login.password.empty())
    return refuse(
        "there is no user or no password to log in with: write both into sasl.jaas.config, or as "
        "sasl.username and sasl.password");
  if (value_of(properties, "config.providers") != nullptr && login.password.starts_with("${"))
    return refuse("config.providers are classes of Java: write the password itself");
  return login;
}

// Certificates in PEM, whose lines a file of properties has joined.
std::string in_lines(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  constexpr std::string_view kEnd = "-----END CERTIFICATE-----";
  constexpr std::size_t kLineBytes = 64;
  std::string text;
  while (true) {
    const std::size_t begin = pem.find(kBegin);
    const std::size_t end = pem.find(kEnd, begin);
    if (begin == std::string_view::npos || end == std::string_view::npos) return text;
    text.append(kBegin);
    std::size_t count = 0;
    for (const char c : pem.substr(begin + kBegin.size(), end - begin - kBegin.size())) {
      if (std::isspace(static_cast<unsigned char>(c)) != 0) continue;
      if (count++ % kLineBytes == 0) text.push_back('\n');
      text.push_back(c);
    }
    text.append("\n").append(kEnd).append("\n");
    pem.remove_prefix(end + kEnd.size());
  }
}

Status take_trust(Settings& properties, Access& access) {
  const auto copy = [&](std::string_view key, std::string& to) {
    if (const std::string* value = value_of(properties, key); value != nullptr) to = *value;
    return !to.empty();
  };
  if (const std::string* const algorithm = properties.find("ssl.endpoint.identification.algorithm")) {
    const std::string name = upper(*algorithm);
    if (!name.empty() && name != "NONE" && name != "HTTPS")
      return refuse("ssl.endpoint.identification.algorithm is " + shown(name) +
                    ": write https, or nothing to take a certificate for any host");
    access.checks_host = name == "HTTPS";
  }
  if (copy("ssl.ca.location", access.ca_file)) return {};
  const std::string* const type = value_of(properties, "ssl.truststore.type");
  const bool is_pem = type != nullptr && upper(*type) == "PEM";
  const bool has_store = value_of(properties, "ssl.truststore.certificates") != nullptr ||
                         value_of(properties, "ssl.truststore.location") != nullptr;
  if (has_store && !is_pem)
    return refuse(
        "without ssl.truststore.type=PEM, ssl.truststore.location means a store that only Java reads: add "
        "that "
        "line; if the store is JKS or PKCS#12, keytool -exportcert -rfc prints its certificate in PEM");
  if (copy("ssl.truststore.certificates", access.certificates)) {
    access.certificates = in_lines(access.certificates);
    if (access.certificates.empty())
      return refuse(
          "ssl.truststore.certificates has no certificate in PEM, from -----BEGIN CERTIFICATE----- to "
          "-----END CERTIFICATE-----");
  } else {
    (void)copy("ssl.truststore.location", access.ca_file);
  }
  return {};
}

}  // namespace

Result<Access> parse_access(std::string_view saved) {
  const auto text = decode_saved_text(saved);
  if (!text) return refuse(text.error());
  Settings properties(*text);
  const std::string* const written = value_of(properties, "security.protocol");
  const std::string protocol = written == nullptr ? "PLAINTEXT" : upper(*written);
  const bool logs_in = protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
  Access access;
  access.tls = protocol == "SSL" || protocol == "SASL_SSL";
  if (!logs_in && !access.tls && protocol != "PLAINTEXT")
    return refuse("security.protocol is " + shown(protocol) +
                  choose(protocol, "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"));
  if (written == nullptr && (value_of(properties, "sasl.jaas.config") != nullptr ||
                             value_of(properties, "sasl.username") != nullptr))
    return refuse("security.protocol is missing, so nobody would log in: write SASL_SSL or SASL_PLAINTEXT");
  if (access.tls) {
    if (Status status = take_trust(properties, access); !status) return std::unexpected(status.error());
  }
  if (logs_in) {
    auto login = login_of(properties);
    if (!login) return std::unexpected(login.error());
    if (is_quoted(login->user) || is_quoted(login->password))
      access.notes.emplace_back("the quotes around the user or the password are sent as part of it");
    access.login = std::move(*login);
  }
  note_unused(properties, access.notes);
  return access;
}

Result<AccessFile> read_access(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::unexpected(system_error("cannot read " + shown(path)));
  if (S_ISDIR(status.st_mode))
    return refuse(shown(path) + " is a directory: a file of properties is expected");
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::unexpected(system_error("cannot read " + shown(path)));
  std::string text(kFileBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.size() > kFileBytesMax) return refuse(shown(path) + " is longer than any file of properties");
  auto access = parse_access(text);
  if (!access) return fail(access.error().code, shown(path) + ": " + access.error().message);
  const bool is_exposed = access->login.has_value() && (status.st_mode & (S_IRGRP | S_IROTH)) != 0;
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
    warnings.push_back("others can read the password in " + shown(path) + ": chmod 600 keeps it from them");
  return warnings;
}

Result<std::vector<std::string>> use_command_config(const std::string& path) {
  if (path.empty()) return {};
  auto file = read_access(path);
  if (!file) return std::unexpected(std::move(file.error()));
  std::vector<std::string> warnings = warnings_of(*file, path);
  program_access() = std::move(file->access);
  return warnings;
}

}  // namespace esc::client
