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

// Each use has its own key, so a connection that is diverted to a port of the other kind fails.
enum class KeyUse : std::uint8_t {
  peer_links,
  internal_clients,  // a node's connections to the Kafka and HTTP ports of the nodes
};

class LinkKeys {
 public:
  // `previous` is the old secret during a rotation, and empty otherwise.
  LinkKeys(std::string_view secret, std::string_view previous, KeyUse use = KeyUse::peer_links);
  ~LinkKeys();
  LinkKeys(const LinkKeys&) = delete;  // the contexts point to this object
  LinkKeys& operator=(const LinkKeys&) = delete;

  // Returns an OpenSSL context. As a server, it accepts both keys. As a client, it offers the current key, or
  // the old key if `previous` is true.
  [[nodiscard]] ssl_ctx_st* context(bool previous = false);
  // Makes a server context accept both keys as an alternative to certificates. This object must outlive the
  // context.
  void accept_in(ssl_ctx_st* server) const;
  // Makes a client's context offer one key and trust no certificate. This object must outlive the context.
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

// Offers the preferred key exchange group and P-256, or only P-256 if OpenSSL lacks the former, as in FIPS
// mode.
[[nodiscard]] bool set_link_groups(ssl_ctx_st* context, std::string_view preferred);

}  // namespace esc::tls
