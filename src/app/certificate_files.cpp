#include "certificate_files.h"

#include <tuple>
#include <utility>

#include "esc/base/bytes.h"
#include "esc/base/saved_text.h"

namespace esc::app {
namespace {

constexpr std::uint64_t kPemBytesMax = kMiB;
constexpr Nanos kLookEvery = 10 * kSecond;
constexpr Nanos kWarnEvery = 24 * 3600 * kSecond;
constexpr WallMs kDay = 24 * 3600 * 1000;
constexpr WallMs kWarnDays = 60;

}  // namespace

CertificateFiles::CertificateFiles(const TlsConfig& config, io::Files& files, obs::LogSource log,
                                   obs::Gauge& end)
    : config_(config), files_(files), log_(log), end_(end) {}

Result<CertificateFiles::Pair> CertificateFiles::load() {
  Pair pair;
  for (const auto& [path, key, text] :
       {std::tuple(&config_.certificate_file, "tls.certificate_file", &pair.certificate),
        std::tuple(&config_.key_file, "tls.key_file", &pair.key),
        std::tuple(&config_.client_ca_file, "tls.client_ca_file", &pair.client_cas)}) {
    if (path->empty()) continue;  // only the CAs of clients may be missing
    const auto bytes = io::read_whole_file(files_, *path, kPemBytesMax);
    if (!bytes) return fail(bytes.error().code, std::string(key) + ": " + bytes.error().message);
    auto decoded = decode_saved_text(as_text(*bytes));
    if (!decoded) return fail(Errc::invalid_argument, std::string(key) + ": " + decoded.error());
    *text = std::move(*decoded);
  }
  return pair;
}

Status CertificateFiles::use(const Pair& pair) {
  const Status status = credentials_.use(pair.certificate, pair.key, pair.client_cas);
  if (status) {
    end_.set(credentials_.ends() / 1000);
    return {};
  }
  const std::string cas =
      config_.client_ca_file.empty() ? "" : "\", tls.client_ca_file = \"" + config_.client_ca_file;
  return fail(status.error().code, "tls.certificate_file = \"" + config_.certificate_file +
                                       "\", tls.key_file = \"" + config_.key_file + cas +
                                       "\": " + status.error().message);
}

Status CertificateFiles::read() {
  auto pair = load();
  if (!pair) return std::unexpected(pair.error());
  used_ = std::move(*pair);
  return use(used_);
}

void CertificateFiles::watch(Nanos now, WallMs time) {
  if (now < next_look_) return;
  next_look_ = now + kLookEvery;
  look_for_new();
  warn_of_end(now, time);
}

void CertificateFiles::warn_of_end(Nanos now, WallMs time) {
  const WallMs days = (credentials_.ends() - time) / kDay;
  if (days >= kWarnDays || now < next_warning_) return;
  next_warning_ = now + kWarnEvery;
  log_.warn("certificate_ends", {{"file", std::string_view(config_.certificate_file)},
                                 {"days_left", days},
                                 {"fix", "put a new certificate and its key there; no restart is needed"}});
}

void CertificateFiles::look_for_new() {
  auto pair = load();
  if (pair && *pair == used_) return;
  const Status status = pair ? use(*pair) : Status(std::unexpected(pair.error()));
  if (status) {
    used_ = std::move(*pair);
    problem_.clear();
    next_warning_ = 0;
    return log_.info("certificate_changed", {{"file", std::string_view(config_.certificate_file)}});
  }
  // Two files do not change at once.
  if (problem_ != status.error().message) {
    problem_ = status.error().message;
    is_told_ = false;
    return;
  }
  if (std::exchange(is_told_, true)) return;
  log_.warn("certificate_refused",
            {{"cause", std::string_view(problem_)},
             {"fix", "put a certificate and its own key there; clients are shown the one before meanwhile"}});
}

}  // namespace esc::app
