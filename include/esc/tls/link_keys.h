// By what two nodes encrypt: a key that both make of the cluster's secret. No certificates: who does not know
// the secret cannot finish a handshake, on either side. TLS 1.3 with X25519 beside the key, so that whoever
// records a link, and learns the secret later, reads nothing.
//
// Threading: context() on one core. Its sessions go on anywhere: all that they read here stays as it is.
// Memory: some 50 KiB for each context, made when it is first asked for.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

struct ssl_ctx_st;

namespace esc::tls {

// RFC 8446, 2.2: an external pre-shared key.
struct LinkKey {
  std::array<std::byte, 32> key{};
  std::array<std::byte, 32> identity{};  // says which secret is meant, and not the secret
};

// Each use has its own key, so a connection that is diverted to a port of the other kind fails.
enum class KeyUse : std::uint8_t {
  peer_links,
  internal_clients,  // a node's connections to the Kafka and HTTP ports of the nodes
};

class LinkKeys {
 public:
  // `previous`: of the secret of before, known to some nodes still; empty: none.
  LinkKeys(std::string_view secret, std::string_view previous, KeyUse use = KeyUse::peer_links);
  ~LinkKeys();
  LinkKeys(const LinkKeys&) = delete;  // contexts know where it is
  LinkKeys& operator=(const LinkKeys&) = delete;

  // Servers know both keys, clients show one: that of the previous secret on demand.
  [[nodiscard]] ssl_ctx_st* context(bool previous = false);
  // Lets a server's context accept both keys beside its certificate. This object must outlive the context.
  void accept_in(ssl_ctx_st* server) const;
  // Makes a client's context offer one key and trust no certificate. This object must outlive the context.
  [[nodiscard]] bool offer_in(ssl_ctx_st* client, bool previous) const;
  [[nodiscard]] bool has_previous() const { return offers_.size() > 1; }
  // Null: of a secret that is not this cluster's.
  [[nodiscard]] const LinkKey* find(std::string_view identity) const;

  // What a client shows, with whom to ask for what a server accepts.
  struct Offer {
    const LinkKeys* known = nullptr;
    LinkKey shown;
  };

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };
  std::vector<Offer> offers_;  // does not grow: contexts point to them
  std::array<std::unique_ptr<ssl_ctx_st, Free>, 2> contexts_;
};

// Offers the preferred key exchange group and P-256, or only P-256 if OpenSSL lacks the former, as in FIPS
// mode.
[[nodiscard]] bool set_link_groups(ssl_ctx_st* context, std::string_view preferred);

}  // namespace esc::tls
