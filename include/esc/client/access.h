// How a program gets in: what a properties file of Kafka's Java tools says (--command-config), so that one
// file serves them and ours. A file of librdkafka and kcat does, too.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/auth/credential.h"
#include "esc/base/result.h"

namespace esc::client {

class TokenSource;

struct SaslCredentials {
  std::optional<auth::Hash> hash;  // nothing: PLAIN
  std::string user;
  std::string password;
  std::shared_ptr<TokenSource> tokens{};  // selects OAUTHBEARER, which uses no other field
};

// A file in any format that the module pki reads, or inline PEM, which takes precedence.
struct StoreSource {
  std::string path{};
  std::string pem{};
  [[nodiscard]] bool empty() const { return path.empty() && pem.empty(); }
};

// The files are read whenever a server requests a certificate.
struct ClientCertificate {
  StoreSource chain{};
  StoreSource key{};
  std::string store_password{};
  std::string key_password{};
};

struct Access {
  bool tls = false;
  std::string ca_file{};
  std::string certificates{};  // PEM; both empty: those that the machine trusts
  std::string ca_password{};
  std::optional<ClientCertificate> client_certificate{};
  bool checks_host = true;  // the certificate has to name the host that was dialled
  std::optional<SaslCredentials> login{};
  std::vector<std::string> notes{};  // on settings of the file that are unused or probably wrong
};

// An error names the key, and what is understood there.
[[nodiscard]] Result<Access> parse_access(std::string_view saved);

struct AccessFile {
  Access access;
  bool is_exposed = false;  // it holds a password, and others than its owner may read it
};
[[nodiscard]] Result<AccessFile> read_access(const std::string& path);
// What the user has to know about the file, one line each.
[[nodiscard]] std::vector<std::string> warnings_of(const AccessFile& file, const std::string& path);

// How all connections of a program get in that has one --command-config for them: as a Speaker names it.
// Nobody changes it while there is a connection.
[[nodiscard]] Access& program_access();
// Takes it from the file; an empty path names none. Returns its warnings_of().
[[nodiscard]] Result<std::vector<std::string>> use_command_config(const std::string& path);

}  // namespace esc::client
