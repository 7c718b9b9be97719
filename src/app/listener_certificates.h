// The certificates of all listeners with TLS. Listeners with the same files share one CertificateFiles.
//
// Threading: the main thread. Other threads use the credentials, which live as long as this object.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "certificate_files.h"

namespace esc::app {

class ListenerCertificates {
 public:
  ListenerCertificates(const Config& config, io::Files& files, obs::LogSource log, obs::Scope& metrics,
                       const std::shared_ptr<const tls::LinkKeys>& node_keys = nullptr);

  // See CertificateFiles.
  [[nodiscard]] Status read();
  void watch(Nanos now, WallMs time);

  // Takes a NamedListener::name. Returns null if that listener has no TLS.
  [[nodiscard]] const tls::Credentials* credentials_of(std::string_view listener) const;
  // Returns each certificate once. The list is empty if no listener has TLS.
  [[nodiscard]] const std::vector<const CertificateFiles*>& in_use() const { return in_use_; }

 private:
  std::vector<std::unique_ptr<CertificateFiles>> files_;
  std::vector<const CertificateFiles*> in_use_;
  std::map<std::string, const tls::Credentials*, std::less<>> by_listener_;
};

}  // namespace esc::app
