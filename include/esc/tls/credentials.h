// The certificate that a server shows its clients, the key that proves it, and the CAs whose certificates it
// takes from them.
//
// Threading: one thread calls use(); any thread may read the context meanwhile, and keep what it has read:
// sessions that began with an older certificate go on with it. Memory: some 100 KiB for each certificate that
// was used.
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
  // A client that has one of `node_keys` gets a session without any certificate.
  explicit Credentials(std::shared_ptr<const LinkKeys> node_keys = nullptr,
                       Version min_version = Version::tls_1_2);
  ~Credentials();
  Credentials(const Credentials&) = delete;
  Credentials& operator=(const Credentials&) = delete;

  // Without `client_cas`, no client certificate is accepted. An error leaves everything as it was.
  [[nodiscard]] Status use(const pki::Identity& identity, const pki::Certificates& client_cas);
  // The same from the contents of files that need no password.
  [[nodiscard]] Status use(std::string_view certificate, std::string_view key,
                           std::string_view client_cas = {});

  // When the certificate in use is valid no more.
  [[nodiscard]] WallMs ends() const { return ends_.load(std::memory_order_relaxed); }

  [[nodiscard]] Version min_version() const { return min_version_; }

  // Of the newest pair; null before the first one.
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
