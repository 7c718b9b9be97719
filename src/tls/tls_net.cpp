#include "esc/tls/tls_net.h"

#include "connection.h"

namespace esc::tls {
namespace {

// TLS connections use slot numbers from this value up, which the inner Net never reaches.
constexpr std::uint32_t kOwnSlots = 1u << 31;

}  // namespace

TlsNet::TlsNet(io::Net& inner, io::Clock& clock, obs::LogSource log, TlsNetOptions options)
    : inner_(inner),
      clock_(clock),
      log_(log),
      options_(std::move(options)),
      buffers_(std::make_unique<Buffers>()) {}

TlsNet::~TlsNet() = default;

Connection& TlsNet::next_free() {
  if (free_.empty()) {
    const auto slot = kOwnSlots | static_cast<std::uint32_t>(connections_.size());
    connections_.push_back(std::make_unique<Connection>(*this, slot));
    free_.push_back(connections_.back().get());
  }
  return *free_.back();
}

std::expected<io::ConnectionId, Errc> TlsNet::adopt(io::AcceptedSocket socket,
                                                    io::ConnectionHandler& handler) {
  const std::uint32_t listener = socket.listener.value();
  if (listener >= options_.listeners.size() || options_.listeners[listener].credentials == nullptr)
    return inner_.adopt(socket, handler);
  const auto id = next_free().open(socket, options_.listeners[listener], handler);
  if (id) free_.pop_back();
  return id;
}

std::expected<io::ConnectionId, Errc> TlsNet::connect(const std::string& host, std::uint16_t port,
                                                      io::ConnectionHandler& handler) {
  return inner_.connect(host, port, handler);
}

Connection* TlsNet::find(io::ConnectionId id) const {
  if (id.slot < kOwnSlots || (id.slot ^ kOwnSlots) >= connections_.size()) return nullptr;
  Connection& connection = *connections_[id.slot ^ kOwnSlots];
  return connection.is(id) ? &connection : nullptr;
}

// Returns the inner Net's id. A stale TLS id is passed through, and the inner Net also treats it as stale.
io::ConnectionId TlsNet::inner_of(io::ConnectionId id) const {
  const Connection* const connection = find(id);
  return connection == nullptr ? id : connection->inner();
}

void TlsNet::send(io::ConnectionId id, std::span<const struct iovec> pieces) {
  if (Connection* const connection = find(id)) return connection->send(pieces);
  inner_.send(id, pieces);
}

void TlsNet::close(io::ConnectionId id) {
  if (Connection* const connection = find(id)) return connection->close();
  inner_.close(id);
}

std::optional<io::DetachedConnection> TlsNet::try_detach(io::ConnectionId id) {
  if (Connection* const connection = find(id)) return connection->try_detach();
  return inner_.try_detach(id);
}

std::expected<io::ConnectionId, Errc> TlsNet::reattach(io::DetachedConnection detached,
                                                       io::ConnectionHandler& handler) {
  if (detached.layer == nullptr) return inner_.reattach(std::move(detached), handler);
  const auto id = next_free().reattach(std::move(detached), handler);
  if (id) free_.pop_back();
  return id;
}

void TlsNet::reset_on_close(io::ConnectionId id) {
  if (Connection* const connection = find(id)) return connection->reset_on_close();
  inner_.reset_on_close(id);
}

std::string TlsNet::peer_subject(io::ConnectionId id) {
  const Connection* const connection = find(id);
  return connection == nullptr ? std::string() : connection->peer_subject();
}

std::string TlsNet::peer_alternative_names(io::ConnectionId id) {
  const Connection* const connection = find(id);
  return connection == nullptr ? std::string() : connection->peer_alternative_names();
}

std::vector<io::Net::CertificateEnd> TlsNet::certificate_ends() {
  std::vector<CertificateEnd> ends;
  ends.reserve(options_.reported.size());
  for (const ReportedCertificate& each : options_.reported)
    ends.push_back({.listener = each.listener, .end = each.credentials->ends()});
  return ends;
}

void TlsNet::release(io::ReceiveLoan loan) {
  buffers_->release(loan);
  inner_.release(loan);
}

}  // namespace esc::tls
