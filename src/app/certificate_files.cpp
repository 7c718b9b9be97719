#include "certificate_files.h"

#include <algorithm>
#include <utility>

#include "esc/base/bytes.h"
#include "esc/base/saved_text.h"
#include "esc/base/wall_clock.h"

namespace esc::app {
namespace {

constexpr std::uint64_t kKeyStoreBytesMax = kMiB;
constexpr Nanos kCertificatePollInterval = 4 * kSecond;
constexpr Nanos kWarnEvery = 24 * 3600 * kSecond;
constexpr WallMs kDay = 24 * 3600 * 1000;

// Reads the files that configuration keys name, and keeps the first error.
struct TlsFileReader {
  std::string read(const std::string& key, const std::string& path) {
    if (path.empty() || !error.empty()) return {};
    const auto bytes = io::read_whole_file(files, path, kKeyStoreBytesMax);
    if (bytes) return std::string(as_text(*bytes));
    error = key + ": " + bytes.error().message;
    return {};
  }
  // The password is the first line, as for openssl and keytool.
  std::string read_password(const std::string& key, const std::string& path) {
    const auto text = decode_saved_text(read(key, path));
    if (text) return text->substr(0, text->find_first_of("\r\n"));
    error = key + ": " + text.error();
    return {};
  }

  io::Files& files;
  std::string error{};
};

std::unexpected<Error> tls_file_error(const std::string& keys, const Error& error) {
  return fail(error.code, keys + ": " + error.message);
}

Status check_replacement(const pki::Identity& current, const pki::Identity& next, WallMs time) {
  if (Status status = pki::check_validity(next.chain.front(), time); !status) return status;
  // A defect that the chain in use may share must not prevent a renewal.
  if (!pki::check_for_server(current, time)) return {};
  if (next.chain.size() == 1 && current.chain.size() > 1) {
    const pki::Certificate& issuer = current.chain[1];
    if (pki::is_issued_by(next.chain.front(), issuer) && !pki::is_issued_by(issuer, issuer))
      return fail(Errc::invalid_argument, "the intermediate certificate is missing: add it to the file");
  }
  return pki::check_for_server(next, time);
}

bool has_valid_certificate(const pki::Certificates& certificates, WallMs time) {
  return std::ranges::any_of(
      certificates, [time](const auto& each) { return pki::check_validity(each, time).has_value(); });
}

}  // namespace

CertificateFiles::CertificateFiles(TlsFiles config, io::Files& files, obs::LogSource log, obs::Gauge* end,
                                   std::shared_ptr<const tls::LinkKeys> node_keys, tls::Version min_version)
    : config_(std::move(config)),
      files_(files),
      log_(log),
      end_(end),
      credentials_(std::move(node_keys), min_version) {}

CertificateFiles::Content CertificateFiles::load_identity() {
  TlsFileReader reader{files_};
  const std::string& prefix = config_.identity_prefix;
  const std::string password_key = prefix + "key_password_file";
  const pki::KeyStore certificates{
      .name = config_.certificate_file,
      .bytes = reader.read(prefix + "certificate_file", config_.certificate_file),
      .password = reader.read_password(password_key, config_.key_password_file),
      .password_setting = password_key};
  pki::KeyStore key = certificates;
  if (!config_.key_file.empty()) {
    key.name = config_.key_file;
    key.bytes = reader.read(prefix + "key_file", config_.key_file);
  }
  return {.certificates = certificates, .key = std::move(key), .error = reader.error};
}

CertificateFiles::Content CertificateFiles::load_client_cas() {
  TlsFileReader reader{files_};
  const std::string password_key = config_.client_ca_prefix + "client_ca_password_file";
  pki::KeyStore certificates{
      .name = config_.client_ca_file,
      .bytes = reader.read(config_.client_ca_prefix + "client_ca_file", config_.client_ca_file),
      .password = reader.read_password(password_key, config_.client_ca_password_file),
      .password_setting = password_key};
  return {.certificates = std::move(certificates), .error = reader.error};
}

Status CertificateFiles::use_identity(const Content& content, WallMs time) {
  if (!content.error.empty()) return fail(Errc::invalid_argument, content.error);
  const std::string keys =
      config_.identity_prefix + "certificate_file, " + config_.identity_prefix + "key_file";
  auto identity = pki::read_identity(content.certificates, content.key, time);
  if (!identity) return tls_file_error(keys, identity.error());
  if (!identity_.chain.empty()) {
    if (const Status status = check_replacement(identity_, *identity, time); !status)
      return tls_file_error(keys, status.error());
  }
  if (const Status status = credentials_.use(*identity, client_cas_); !status)
    return tls_file_error(keys, status.error());
  identity_ = std::move(*identity);
  if (end_ != nullptr) end_->set(credentials_.ends() / 1000);
  next_warning_ = 0;
  return {};
}

Status CertificateFiles::use_client_cas(const Content& content, WallMs time) {
  if (!content.error.empty()) return fail(Errc::invalid_argument, content.error);
  if (client_cas_.empty() && decode_saved_text(content.certificates.bytes).value_or("binary").empty())
    return {};
  const std::string key = config_.client_ca_prefix + "client_ca_file";
  auto cas = pki::read_certificates(content.certificates);
  if (!cas) return tls_file_error(key, cas.error());
  if (has_valid_certificate(client_cas_, time) && !has_valid_certificate(*cas, time))
    return tls_file_error(key, pki::check_validity(cas->front(), time).error());
  if (const Status status = credentials_.use(identity_, *cas); !status)
    return tls_file_error(key, status.error());
  client_cas_ = std::move(*cas);
  return {};
}

Status CertificateFiles::read() {
  const WallMs time = wall_ms();
  identity_files_.used = load_identity();
  client_ca_files_.used = load_client_cas();
  if (Status status = use_identity(identity_files_.used, time); !status) return status;
  return use_client_cas(client_ca_files_.used, time);
}

bool CertificateFiles::Watched::poll(Content content) {
  if (content == seen) return seen != used;
  seen = std::move(content);
  reported = false;
  return false;
}

void CertificateFiles::watch(Nanos now, WallMs time) {
  if (now < next_poll_) return;
  next_poll_ = now + kCertificatePollInterval;
  if (client_ca_files_.poll(load_client_cas()))
    finish_reload(client_ca_files_, use_client_cas(client_ca_files_.seen, time));
  if (identity_files_.poll(load_identity()))
    finish_reload(identity_files_, use_identity(identity_files_.seen, time));
  warn_of_end(now, time);
}

void CertificateFiles::finish_reload(Watched& watched, const Status& status) {
  const std::string_view file = watched.seen.certificates.name;
  if (status) {
    watched.used = watched.seen;
    return log_.info("certificate_changed", {{"file", file}});
  }
  if (std::exchange(watched.reported, true)) return;
  log_.warn("certificate_refused",
            {{"cause", std::string_view(status.error().message)},
             {"file", file},
             {"fix", "correct the file; the node uses the previous content until then"}});
}

WallMs CertificateFiles::days_left(WallMs time) const {
  return (credentials_.ends() - time) / kDay;
}

void CertificateFiles::warn_of_end(Nanos now, WallMs time) {
  if (end_ == nullptr || now < next_warning_) return;
  const WallMs days = days_left(time);
  const Status valid = check(time);
  if (days >= kCertificateWarnDays && valid) return;
  next_warning_ = now + kWarnEvery;
  const std::string_view file = config_.certificate_file;
  const std::string_view fix = "replace the certificate and its key; no restart is needed";
  if (days < kCertificateWarnDays)
    log_.warn("certificate_ends", {{"file", file}, {"days_left", days}, {"fix", fix}});
  if (!valid)
    log_.warn("certificate_not_valid",
              {{"file", file}, {"cause", std::string_view(valid.error().message)}, {"fix", fix}});
}

}  // namespace esc::app
