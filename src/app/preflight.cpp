#include "preflight.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <tuple>

#include "capacity.h"
#include "data_directory.h"
#include "esc/base/wall_clock.h"
#include "esc/io/posix_files.h"
#include "esc/oauth/issuers.h"
#include "listener_certificates.h"
#include "listening.h"

namespace esc::app {
namespace {

constexpr WallMs kCertificateRiskDays = 7;

bool add_failure(std::vector<Finding>& findings, std::string_view subject, const Status& status) {
  if (status) return false;
  findings.push_back({.grade = Grade::failure,
                      .subject = std::string(subject),
                      .event = "",
                      .says = status.error().message});
  return true;
}

// Loads the files with the same code as a real start, but discards log output and metrics.
void check_files(const Config& config, std::vector<Finding>& findings) {
  io::PosixFiles files;
  obs::Logger logger({.level = obs::LogLevel::error});
  obs::Registry registry;
  add_failure(findings, "TLS",
              ListenerCertificates(config, files, logger.source("main"), registry.scope()).read());
  add_failure(
      findings, "OAuth",
      oauth::Issuers(config.oauth.all(), config.data_dir, files, logger.source("main"), registry.scope())
          .open());
}

void check_addresses(const Config& config, bool has_data, std::vector<Finding>& findings) {
  if (add_failure(findings, "own name", check_own_names(config, has_data))) {
    findings.back().event = kWaitsForName;
    findings.back().fix =
        "correct the name or its DNS record; behind NAT, set kafka.listen and peer.listen to 0.0.0.0:PORT";
  } else if (!add_failure(findings, "node.id", check_own_machine(config)) && !config.data_dir.empty()) {
    add_failure(findings, "ports", check_ports(config, DataDirectory::is_in_use(config)));
  }
}

// Switches to another user's file system credentials for the lifetime of the object. Requires root.
class FileIdentity {
 public:
  explicit FileIdentity(const passwd& user)
      : groups_(static_cast<std::size_t>(std::max(::getgroups(0, nullptr), 0))) {
    std::ignore = ::getgroups(static_cast<int>(groups_.size()), groups_.data());
    std::ignore = ::initgroups(user.pw_name, user.pw_gid);
    ::setfsgid(user.pw_gid);
    ::setfsuid(user.pw_uid);
  }
  ~FileIdentity() {
    ::setfsuid(::geteuid());
    ::setfsgid(::getegid());
    std::ignore = ::setgroups(groups_.size(), groups_.data());
  }
  FileIdentity(const FileIdentity&) = delete;
  FileIdentity& operator=(const FileIdentity&) = delete;

 private:
  std::vector<gid_t> groups_;
};

}  // namespace

std::vector<Finding> check_start(const Config& config, const topo::Topology& topology,
                                 const topo::Plan& plan) {
  std::vector<Finding> findings =
      host::evaluate_machine(requirements_of(config, plan),
                             host::read_machine(config.data_dir, config.wal_dir, topology.memory_bytes_max));
  const bool has_directories =
      !config.data_dir.empty() && std::ranges::none_of(findings, [](const Finding& each) {
        return each.grade == Grade::failure && each.subject.ends_with("_dir");
      });
  bool has_data = false;
  if (has_directories && !add_failure(findings, "data_dir", DataDirectory::check(config)))
    has_data = ::access(identity_path(config.data_dir).c_str(), F_OK) == 0;
  check_addresses(config, has_data, findings);
  check_files(config, findings);
  return findings;
}

std::vector<Finding> check_certificate_expiry(const Config& config) {
  io::PosixFiles files;
  obs::Registry registry;
  ListenerCertificates certificates(config, files, obs::LogSource(), registry.scope());
  std::vector<Finding> findings;
  if (!certificates.read()) return findings;
  const WallMs time = wall_ms();
  for (const CertificateFiles* each : certificates.in_use()) {
    const WallMs days = each->days_left(time);
    const Status valid = each->check(time);
    Finding finding{.subject = "certificate", .event = "", .says = each->config().certificate_file};
    finding.says += valid ? fmt::format(" expires in {} day{}", days, days == 1 ? "" : "s")
                          : ": " + valid.error().message;
    if (!valid || days < kCertificateWarnDays) {
      finding.grade = !valid || days < kCertificateRiskDays ? Grade::risk : Grade::advice;
      finding.fix = "replace the certificate and its key; no restart is needed";
    }
    findings.push_back(std::move(finding));
  }
  return findings;
}

void check_access_of_owner(const Config& config, std::vector<Finding>& findings) {
  struct stat directory{};
  if (::geteuid() != 0 || ::stat(config.data_dir.c_str(), &directory) != 0 || directory.st_uid == 0) return;
  const passwd* const owner = ::getpwuid(directory.st_uid);
  if (owner == nullptr) return;
  const std::string user = owner->pw_name;
  const FileIdentity identity(*owner);
  std::set<std::tuple<std::string, std::string, int>> needs = {
      {"wal_dir", config.wal_dir, W_OK},
      {"cluster.secret_file", config.cluster.secret_file, R_OK},
      {"cluster.previous_secret_file", config.cluster.previous_secret_file, R_OK}};
  for (const oauth::IssuerConfig& issuer : config.oauth.all()) {
    needs.insert({{issuer.key("jwks_file"), issuer.jwks_file, R_OK},
                  {issuer.key("ca_file"), issuer.ca_file, R_OK},
                  {issuer.key("proxy_credentials_file"), issuer.proxy_credentials_file, R_OK},
                  {issuer.key("client_secret_file"), issuer.client_secret_file, R_OK}});
  }
  for (const NamedListener& listener : tls_listeners(config)) {
    const TlsFiles files = tls_files(config.tls, listener);
    needs.insert({{files.identity_prefix + "certificate_file", files.certificate_file, R_OK},
                  {files.identity_prefix + "key_file", files.key_file, R_OK},
                  {files.identity_prefix + "key_password_file", files.key_password_file, R_OK},
                  {files.client_ca_prefix + "client_ca_file", files.client_ca_file, R_OK},
                  {files.client_ca_prefix + "client_ca_password_file", files.client_ca_password_file, R_OK}});
  }
  for (const auto& [key, path, mode] : needs) {
    if (::faccessat(AT_FDCWD, path.c_str(), mode, AT_EACCESS) == 0 || errno != EACCES) continue;
    findings.push_back(
        {.grade = Grade::failure,
         .subject = "file access",
         .event = "",
         .says = fmt::format("the user {} owns data_dir, but cannot {} {} ({})", user,
                             mode == W_OK ? "write" : "read", path, key),
         .fix = "give that user access to the path and its parent directories with chown or chmod"});
  }
}

}  // namespace esc::app
