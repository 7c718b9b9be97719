// Credentials holds a TLS server's certificate, its private key and the CAs that it trusts for client
// certificates. They can be replaced at run time.
//
// Threading: only one thread may call use(). Any thread may call context() concurrently and keep the result,
// so existing sessions continue with the old certificate.
//
// Memory: each loaded certificate retains about 100 KiB until destruction.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/pki/identity.h"
#include "esc/tls/link_keys.h"
#include "esc/tls/version.h"

struct ssl_ctx_st;

namespace esc::tls {

class Credentials {
 public:
  // `node_keys` holds the pre-shared keys of the cluster's nodes, and may be null. A client that offers one
  // of these keys completes the handshake without certificates.
  explicit Credentials(std::shared_ptr<const LinkKeys> node_keys = nullptr,
                       Version min_version = Version::tls_1_2);
  ~Credentials();
  Credentials(const Credentials&) = delete;
  Credentials& operator=(const Credentials&) = delete;

  // Installs the certificate and CAs for new sessions. If `client_cas` is empty, no client certificate is
  // accepted. On error, the previous credentials stay in use.
  [[nodiscard]] Status use(const pki::Identity& identity, const pki::Certificates& client_cas);
  // Parses the contents of the certificate, key and CA files and installs them like the overload above. The
  // key must not require a password.
  [[nodiscard]] Status use(std::string_view certificate, std::string_view key,
                           std::string_view client_cas = {});

  // Returns the expiry time of the current certificate.
  [[nodiscard]] WallMs ends() const { return ends_.load(std::memory_order_relaxed); }

  [[nodiscard]] Version min_version() const { return min_version_; }

  // Returns the OpenSSL context of the current certificate, or null before the first successful use().
  [[nodiscard]] ssl_ctx_st* context() const { return current_.load(std::memory_order_acquire); }

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };
  const std::shared_ptr<const LinkKeys> node_keys_;
  const Version min_version_;
  std::vector<std::unique_ptr<ssl_ctx_st, Free>> contexts_;
  std::atomic<ssl_ctx_st*> current_ = nullptr;
  std::atomic<WallMs> ends_ = 0;
};

}  // namespace esc::tls
