#include "esc/tls/tls_transport.h"

#include <algorithm>
#include <utility>

#include "esc/tls/link_keys.h"
#include "link.h"

namespace esc::tls {
namespace {

// How long a fallback mode is cached. The time is short so that an upgraded peer soon gets TLS.
constexpr Nanos kFindingHolds = 10 * kSecond;

}  // namespace

// Marks accepted connections as new, so that the adopting Link detects TLS from their first byte.
class TlsTransport::Acceptor final : public io::AcceptHandler {
 public:
  explicit Acceptor(io::AcceptHandler& owner) : owner_(owner) {}
  void on_accepted(io::AcceptedSocket socket) override {
    auto handover = std::make_unique<Handover>();
    handover->inner = socket;
    handover->is_new = true;
    owner_.on_accepted(Handover::wrap(std::move(handover)));
  }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the socket's handle owns the Handover

 private:
  io::AcceptHandler& owner_;
};

TlsTransport::TlsTransport(io::Transport& inner, io::Clock& clock, obs::LogSource log,
                           const LinkSecurity& security, StepExecutor give_away)
    : inner_(inner),
      clock_(clock),
      log_(log),
      security_(security),
      keys_(std::make_unique<LinkKeys>(security.secret, security.previous_secret)),
      give_away_(std::move(give_away)),
      buffers_(std::make_unique<Buffers>()) {}

TlsTransport::~TlsTransport() = default;

Result<std::uint16_t> TlsTransport::listen(const std::string& host, std::uint16_t port,
                                           io::AcceptHandler& handler) {
  acceptors_.push_back(std::make_unique<Acceptor>(handler));
  return inner_.listen(host, port, *acceptors_.back());
}

void TlsTransport::abandon(io::AcceptedSocket socket) {
  const std::unique_ptr<Handover> handover = Handover::unwrap(socket);
}

std::expected<io::ConnectionId, Errc> TlsTransport::adopt(io::AcceptedSocket socket,
                                                          io::TransportHandler& handler,
                                                          std::uint32_t silence_ms) {
  const std::unique_ptr<Handover> handover = Handover::unwrap(socket);
  Link& link = next_link();
  const auto id = link.adopt(*handover, handler, silence_ms);
  if (id) free_.pop_back();
  return id;
}

std::expected<io::ConnectionId, Errc> TlsTransport::connect(const std::string& host, std::uint16_t port,
                                                            io::TransportHandler& handler,
                                                            std::uint32_t silence_ms) {
  Link& link = next_link();
  const auto id = link.dial(host, port, way_to(host, port), handler, silence_ms);
  if (id) free_.pop_back();
  return id;
}

void TlsTransport::change_policy(LinkPolicy policy) {
  if (std::exchange(security_.policy, policy) > policy) return;
  std::erase_if(findings_, [](const Finding& each) { return each.way == Way::plain; });
  for (const auto& link : links_) link->leave_if_plain();
}

// Returns a free Link. It stays on the free list until it has a connection.
Link& TlsTransport::next_link() {
  if (free_.empty()) {
    links_.push_back(std::make_unique<Link>(*this, static_cast<std::uint32_t>(links_.size())));
    free_.push_back(links_.back().get());
  }
  return *free_.back();
}

Link* TlsTransport::find(io::ConnectionId id) const {
  if (id.slot >= links_.size() || !links_[id.slot]->is(id)) return nullptr;
  return links_[id.slot].get();
}

void TlsTransport::detach(io::ConnectionId id) {
  if (Link* const link = find(id)) link->detach();
}

// Only plaintext connections use zero copy, because encryption already copies the data.
void TlsTransport::allow_zero_copy(io::ConnectionId id) {
  const Link* const link = find(id);
  if (link != nullptr && link->is_plain()) inner_.allow_zero_copy(link->inner());
}

bool TlsTransport::is_encrypted(io::ConnectionId id) {
  const Link* const link = find(id);
  return link != nullptr && link->is_open();
}

void TlsTransport::send(io::ConnectionId id, std::span<const struct iovec> pieces) {
  if (Link* const link = find(id)) link->send(pieces);
}

void TlsTransport::pause_receive(io::ConnectionId id) {
  if (const Link* const link = find(id)) inner_.pause_receive(link->inner());
}

void TlsTransport::resume_receive(io::ConnectionId id) {
  if (const Link* const link = find(id)) inner_.resume_receive(link->inner());
}

void TlsTransport::release(io::ReceiveLoan loan) {
  buffers_->release(loan);
  inner_.release(loan);
}

void TlsTransport::close(io::ConnectionId id) {
  if (Link* const link = find(id)) link->close();
}

std::string TlsTransport::peer_address(io::ConnectionId id) {
  const Link* const link = find(id);
  return link != nullptr ? inner_.peer_address(link->inner()) : std::string();
}

// --- fallback modes ---

TlsTransport::Way TlsTransport::way_to(const std::string& host, std::uint16_t port) {
  std::erase_if(findings_, [now = clock_.now()](const Finding& each) { return each.until <= now; });
  const auto found = std::ranges::find_if(
      findings_, [&](const Finding& each) { return each.host == host && each.port == port; });
  if (found != findings_.end()) return found->way;
  return security_.policy == LinkPolicy::off ? Way::plain : Way::by_secret;
}

void TlsTransport::remember(const std::string& host, std::uint16_t port, Way way) {
  forget(host, port);
  findings_.push_back({.host = host, .port = port, .way = way, .until = clock_.now() + kFindingHolds});
}

void TlsTransport::forget(const std::string& host, std::uint16_t port) {
  std::erase_if(findings_, [&](const Finding& each) { return each.host == host && each.port == port; });
}

void TlsTransport::complain(std::string_view cause, std::string_view detail, std::string_view peer,
                            std::string_view fix) {
  log_.log_limited(limiter_, obs::LogLevel::warn, "peer_tls_failed",
                   {{"address", peer}, {"cause", cause}, {"detail", detail}, {"fix", fix}});
}

}  // namespace esc::tls
