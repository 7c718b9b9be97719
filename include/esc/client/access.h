// The TLS and SASL settings of a client, read from a properties file (--command-config). The files of Kafka's
// Java tools, librdkafka and kcat are all accepted.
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
  std::optional<auth::Hash> hash;  // the SCRAM hash function, or nullopt for PLAIN
  std::string user;
  std::string password;
  // If this is set, the client uses OAUTHBEARER and ignores the other fields.
  std::shared_ptr<TokenSource> tokens{};
};

// The source of a key store or trust store. `path` names a file in any format that the pki module reads, and
// `pem` holds inline PEM text. If both are set, `pem` is used.
struct StoreSource {
  std::string path{};
  std::string pem{};
  [[nodiscard]] bool empty() const { return path.empty() && pem.empty(); }
};

// A client certificate for mTLS. The files are read each time a server requests a certificate.
struct ClientCertificate {
  StoreSource chain{};
  StoreSource key{};
  std::string store_password{};
  std::string key_password{};
};

struct Access {
  bool tls = false;
  std::string ca_file{};
  std::string certificates{};  // trusted CAs as PEM; if this and ca_file are empty, the system's CAs apply
  std::string ca_password{};
  std::optional<ClientCertificate> client_certificate{};
  bool checks_host = true;  // enables host name verification
  std::optional<SaslCredentials> login{};
  std::vector<std::string> notes{};  // warnings about unused or probably wrong settings
  std::string bootstrap{};           // HOST:PORT[,...] from bootstrap.servers, with BootstrapServers::use
};

// Selects whether the caller uses a file's bootstrap.servers. If it does not, the setting causes a warning.
enum class BootstrapServers : bool { ignore, use };

// Parses the content of a properties file. An error names the key and its accepted values.
[[nodiscard]] Result<Access> parse_access(std::string_view saved,
                                          BootstrapServers servers = BootstrapServers::ignore);

struct AccessFile {
  Access access;
  bool is_exposed = false;  // the file contains a password and is readable by other users
};
[[nodiscard]] Result<AccessFile> read_access(const std::string& path,
                                             BootstrapServers servers = BootstrapServers::ignore);
// Returns the warnings to print about the file, one line each.
[[nodiscard]] std::vector<std::string> warnings_of(const AccessFile& file, const std::string& path);

// Returns the process-wide settings, for use as ClientProgram::access. They must not change while a
// connection is open.
[[nodiscard]] Access& program_access();
// Loads the file into program_access() and returns its warnings. An empty path means that there is no file.
[[nodiscard]] Result<std::vector<std::string>> use_command_config(
    const std::string& path, BootstrapServers servers = BootstrapServers::ignore);

}  // namespace esc::client
