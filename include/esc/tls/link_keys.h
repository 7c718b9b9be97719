// Pre-shared keys for TLS between nodes, derived from the cluster secret. No certificates are used, and
// neither side can complete a handshake without the secret. Connections use TLS 1.3 with an X25519 key
// exchange for forward secrecy.
//
// Threading: only one core may call context(). Sessions may run on any thread, because they read only
// immutable data from this object.
//
// Memory: each context is created on first use and takes about 50 KiB.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

struct ssl_ctx_st;

namespace esc::tls {

// An external pre-shared key (RFC 8446, section 2.2).
struct LinkKey {
  std::array<std::byte, 32> key{};
  std::array<std::byte, 32> identity{};  // identifies the secret without revealing it
};

// The kind of connection that a key protects. A different key is derived for each kind. The handshake
// therefore fails if, for example, a connection meant for a Kafka port is diverted to a peer port.
enum class KeyUse : std::uint8_t {
  peer_links,
  internal_clients,  // connections that a node opens as a client of a Kafka or HTTP port in its cluster
};

class LinkKeys {
 public:
  // Derives one key from each secret. `previous` is the old cluster secret while the secret is being rotated,
  // and is empty otherwise.
  LinkKeys(std::string_view secret, std::string_view previous, KeyUse use = KeyUse::peer_links);
  ~LinkKeys();
  LinkKeys(const LinkKeys&) = delete;  // the contexts point to this object
  LinkKeys& operator=(const LinkKeys&) = delete;

  // Returns an OpenSSL context for either side of a connection. A server session accepts the current key and
  // the old key. A client session offers the old key if `previous` is true, and the current key otherwise.
  [[nodiscard]] ssl_ctx_st* context(bool previous = false);
  // Configures a server's context to accept the current key and the old key as alternatives to certificates.
  // This object must outlive the context.
  void accept_in(ssl_ctx_st* server) const;
  // Configures a client's context to trust no certificate and to offer the current key, or the old key if
  // `previous` is true. Returns false if OpenSSL rejects the settings. This object must outlive the context.
  [[nodiscard]] bool offer_in(ssl_ctx_st* client, bool previous) const;
  [[nodiscard]] bool has_previous() const { return offers_.size() > 1; }
  // Returns the key with this PSK identity, or null if it is unknown.
  [[nodiscard]] const LinkKey* find(std::string_view identity) const;

  // Data for OpenSSL's PSK callbacks. A client offers `shown`, and a server looks up keys in `known`.
  struct Offer {
    const LinkKeys* known = nullptr;
    LinkKey shown;
  };

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };
  std::vector<Offer> offers_;  // never resized, because the contexts point to its elements
  std::array<std::unique_ptr<ssl_ctx_st, Free>, 2> contexts_;
};

// Enables two key exchange groups in the context, `preferred` and P-256. If OpenSSL does not support
// `preferred`, as can happen in FIPS mode, only P-256 is enabled. Returns false if P-256 is unavailable too.
[[nodiscard]] bool set_link_groups(ssl_ctx_st* context, std::string_view preferred);

}  // namespace esc::tls
