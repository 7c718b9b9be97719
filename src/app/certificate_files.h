// Reads the node's certificate, its key and the client CAs at the start, and reloads them when they change.
#pragma once

#include <string>

#include "esc/app/config.h"
#include "esc/io/disk.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/pki/identity.h"
#include "esc/tls/credentials.h"

namespace esc::app {

class CertificateFiles {
 public:
  // `end`: when the certificate ends, in seconds since 1970.
  CertificateFiles(const TlsConfig& config, io::Files& files, obs::LogSource log, obs::Gauge& end,
                   std::shared_ptr<const tls::LinkKeys> node_keys = nullptr);

  // An expired certificate causes only a warning here, because the other listeners and replication work.
  [[nodiscard]] Status read();
  // Compares contents every few seconds, which also detects a changed symbolic link. New content is used once
  // two polls have seen it. Content that would break clients is reported once and checked again at each poll.
  // The certificate and the client CAs reload independently.
  void watch(Nanos now, WallMs time);

  [[nodiscard]] const tls::Credentials& credentials() const { return credentials_; }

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

  const TlsConfig config_;
  io::Files& files_;
  obs::LogSource log_;
  obs::Gauge& end_;
  tls::Credentials credentials_;
  pki::Identity identity_;
  pki::Certificates client_cas_;
  Watched identity_files_;
  Watched client_ca_files_;
  Nanos next_poll_ = 0;
  Nanos next_warning_ = 0;
};

}  // namespace esc::app
