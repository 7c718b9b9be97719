// Reads one certificate, its key and the client CAs at the start, and reloads them when they change.
#pragma once

#include <string>

#include "esc/io/disk.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/pki/identity.h"
#include "esc/tls/credentials.h"
#include "listener_security.h"

namespace esc::app {

// The node warns of a certificate that expires in fewer days.
inline constexpr WallMs kCertificateWarnDays = 60;

class CertificateFiles {
 public:
  // `end` gets the certificate's expiry, in seconds since 1970. It is null if another object has the same
  // certificate and reports that.
  CertificateFiles(TlsFiles config, io::Files& files, obs::LogSource log, obs::Gauge* end,
                   std::shared_ptr<const tls::LinkKeys> node_keys = nullptr,
                   tls::Version min_version = tls::Version::tls_1_2);

  // Loads the files at startup. An expired certificate causes only a warning, because the other listeners and
  // replication still work.
  [[nodiscard]] Status read();
  // Compares contents every few seconds, which also detects a changed symbolic link. New content is used once
  // two polls have seen it. Content that would break clients is reported once and checked again at each poll.
  // The certificate and the client CAs reload independently.
  void watch(Nanos now, WallMs time);

  [[nodiscard]] const tls::Credentials& credentials() const { return credentials_; }
  [[nodiscard]] const TlsFiles& config() const { return config_; }
  [[nodiscard]] WallMs days_left(WallMs time) const;
  // Fails if clients would reject the certificate at that time.
  [[nodiscard]] Status check(WallMs time) const { return pki::check_for_server(identity_, time); }

 private:
  struct Content {
    pki::KeyStore certificates{};
    pki::KeyStore key{};  // empty for the client CAs
    std::string error{};  // why a file cannot be read
    bool operator==(const Content&) const = default;
  };
  struct Watched {
    Content used{};
    Content seen{};  // at the last poll
    bool reported = false;
    // Returns true if the content is not in use and has not changed since the last poll.
    [[nodiscard]] bool poll(Content content);
  };
  [[nodiscard]] Content load_identity();
  [[nodiscard]] Content load_client_cas();
  [[nodiscard]] Status use_identity(const Content& content, WallMs time);
  [[nodiscard]] Status use_client_cas(const Content& content, WallMs time);
  void finish_reload(Watched& watched, const Status& status);
  void warn_of_end(Nanos now, WallMs time);

  const TlsFiles config_;
  io::Files& files_;
  obs::LogSource log_;
  obs::Gauge* end_;
  tls::Credentials credentials_;
  pki::Identity identity_;
  pki::Certificates client_cas_;
  Watched identity_files_;
  Watched client_ca_files_;
  Nanos next_poll_ = 0;
  Nanos next_warning_ = 0;
};

}  // namespace esc::app
