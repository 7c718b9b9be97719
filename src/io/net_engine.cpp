// Opens, receives from and closes connections. See net_send.cpp for sends and net_names.cpp for host names.
#include "net_engine.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "esc/base/assert.h"
#include "esc/io/listen.h"
#include "socket.h"
#include "tag.h"

namespace esc::io {

namespace {

constexpr std::uint16_t kClientBufferGroup = 0;
constexpr std::uint16_t kLinkBufferGroup = 1;
constexpr std::uint16_t kShortBufferGroup = 2;
constexpr std::uint32_t kLinkBuffersMin = 8;
constexpr std::uint32_t kShortBuffersOffered = 64;
constexpr Nanos kAcceptRetry = 100 * kMillisecond;

Errc close_reason_of(int error) {
  switch (error) {
    case ETIMEDOUT: return Errc::timeout;
    case ECANCELED: return Errc::closed;
    default: return Errc::io_error;  // callers do not distinguish reset, refused and unreachable
  }
}

// Linux reports an error of the pending connection as an error of accept (accept(2), "Error handling"). The
// next connection is not affected.
bool is_error_of_one_accept(int error) {
  switch (error) {
    case ECONNABORTED:
    case EINTR:
    case EPROTO:
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case EOPNOTSUPP:
    case ENETUNREACH: return true;
    default: return false;
  }
}

std::uint64_t tag_of(RequestKind kind, const Connection& connection) {
  return make_tag(kind, connection.slot, connection.generation);
}

}  // namespace

NetEngine::NetEngine(RequestQueue& requests, TimerHeap& timers, const LoopOptions& options, LoopStats& stats)
    : requests_(requests),
      timers_(timers),
      options_(options),
      stats_(stats),
      table_(options.connections_max, stats.slab_growths),
      clients_{.buffers{kClientBufferGroup, options.receive_buffers, options.receive_buffer_bytes}},
      short_buffers_(kShortBufferGroup, kShortReceiveBuffers, kShortReceiveBytes, kShortBuffersOffered),
      links_{.buffers{kLinkBufferGroup, std::max(options.receive_buffers / 2, kLinkBuffersMin),
                      options.receive_buffer_bytes}},
      gather_(stats.slab_growths),
      names_(options.worker_cpus) {
  name_timer_.context = this;
  name_timer_.fire = [](Timer& timer) { static_cast<NetEngine*>(timer.context)->advance_named(); };
}

NetEngine::~NetEngine() {
  timers_.disarm(name_timer_);
  for (const auto& listener : listeners_) {
    timers_.disarm(listener->retry);
    if (listener->fd >= 0) ::close(listener->fd);
  }
  table_.for_each_open([](Connection& connection) {
    if (connection.fd < 0) return;  // its host name is not resolved yet
    if (connection.notifications > 0) return abandon_unacknowledged(connection);
    ::shutdown(connection.fd, SHUT_RDWR);  // the ring may hold the socket a moment longer
    ::close(connection.fd);
  });
}

Status NetEngine::open() {
  if (Status status = clients_.buffers.open(requests_); !status) return status;
  if (Status status = short_buffers_.open(requests_); !status) return status;
  return links_.buffers.open(requests_);
}

// --- listening ---

Result<std::uint16_t> NetEngine::listen(const std::string& host, std::uint16_t port, ListenerId id,
                                        AcceptHandler& handler, bool for_links) {
  const auto sockets = open_listening_sockets(host, port, options_.listen_backlog);
  if (!sockets) return std::unexpected(sockets.error());
  for (const ListeningSocket& socket : *sockets) {
    auto listener = std::make_unique<Listener>();
    listener->engine = this;
    listener->index = static_cast<std::uint32_t>(listeners_.size());
    listener->fd = socket.fd;
    listener->id = id;
    listener->for_links = for_links;
    listener->handler = &handler;
    listener->retry.context = listener.get();
    listener->retry.fire = [](Timer& timer) {
      auto& self = *static_cast<Listener*>(timer.context);
      self.engine->arm_accept(self);
    };
    listeners_.push_back(std::move(listener));
    arm_accept(*listeners_.back());
  }
  return sockets->front().port;
}

void NetEngine::arm_accept(Listener& listener) {
  io_uring_prep_multishot_accept(&requests_.next_sqe(make_tag(RequestKind::accept, listener.index)),
                                 listener.fd, nullptr, nullptr, SOCK_CLOEXEC);
}

void NetEngine::stop_listening(bool for_links) {
  for (const auto& listener : listeners_) {
    if (listener->fd < 0 || listener->for_links != for_links) continue;
    timers_.disarm(listener->retry);
    cancel(make_tag(RequestKind::accept, listener->index), listener->fd);
    ::shutdown(listener->fd, SHUT_RDWR);  // close() is not enough while the ring holds the socket
    ::close(listener->fd);
    listener->fd = -1;
  }
}

void NetEngine::complete_accept(const Completion& completion) {
  ESC_ASSERT(tag_slot(completion.tag) < listeners_.size());
  Listener& listener = *listeners_[tag_slot(completion.tag)];
  const bool stopped = listener.fd < 0;
  if (completion.result >= 0) {
    if (stopped) {
      ::close(completion.result);
    } else {
      ++stats_.accepted;
      listener.handler->on_accepted({.handle = completion.result, .listener = listener.id});
    }
  } else if (!stopped) {
    ++stats_.accept_errors;
  }
  if ((completion.flags & IORING_CQE_F_MORE) != 0 || listener.fd < 0) return;
  if (completion.result >= 0 || is_error_of_one_accept(-completion.result)) return arm_accept(listener);
  // The process is out of descriptors or memory, so an immediate retry would fail too.
  timers_.arm(listener.retry, now_ + kAcceptRetry);
}

// --- opening ---

// Allocates a slot. If none is free, closes `fd` and returns null.
Connection* NetEngine::take_slot(int fd, ConnectionHandler& handler, Link link) {
  Connection* const connection = table_.take(handler, fd);
  if (connection == nullptr) {
    ++stats_.connections_rejected;
    if (fd >= 0) ::close(fd);
    return nullptr;
  }
  ++stats_.connections_opened;
  connection->link = link.handler;
  return connection;
}

std::expected<ConnectionId, Errc> NetEngine::adopt(AcceptedSocket socket, ConnectionHandler& handler,
                                                   Link link) {
  const int fd = static_cast<int>(socket.handle);
  ESC_ASSERT(fd >= 0);
  Connection* const connection = take_slot(fd, handler, link);
  if (connection == nullptr) return std::unexpected(Errc::busy);
  connection->connected = true;
  tune_stream(fd, liveness_of(link.silence_ms));
  arm_receive(*connection);
  return ConnectionId{.slot = connection->slot, .generation = connection->generation};
}

std::expected<ConnectionId, Errc> NetEngine::connect(const std::string& host, std::uint16_t port,
                                                     ConnectionHandler& handler, Link link) {
  const std::expected<SocketAddress, Errc> address = numeric_address(host, port);
  if (!address) return connect_by_name(host, port, handler, link);
  const auto fd = open_stream(*address, liveness_of(link.silence_ms));
  if (!fd) return std::unexpected(fd.error());
  Connection* const connection = take_slot(*fd, handler, link);
  if (connection == nullptr) return std::unexpected(Errc::busy);
  prepare_connect(*connection, *address);
  return ConnectionId{.slot = connection->slot, .generation = connection->generation};
}

void NetEngine::prepare_connect(Connection& connection, const SocketAddress& address) {
  ESC_ASSERT(address.bytes <= sizeof connection.address);
  std::memcpy(&connection.address, &address.storage, address.bytes);
  io_uring_prep_connect(&requests_.next_sqe(tag_of(RequestKind::connect, connection)), connection.fd,
                        reinterpret_cast<const sockaddr*>(&connection.address), address.bytes);
  connection.connect_in_kernel = true;
}

Connection& NetEngine::owner_of(const Completion& completion) {
  Connection& connection = table_.at(tag_slot(completion.tag));
  // A slot is not reused before the kernel is done with it.
  ESC_ASSERT(connection.open);
  ESC_ASSERT(connection.generation == tag_generation(completion.tag));
  return connection;
}

void NetEngine::complete_connect(const Completion& completion) {
  Connection& connection = owner_of(completion);
  ESC_ASSERT(connection.connect_in_kernel);
  connection.connect_in_kernel = false;
  if (connection.closing) return close_when_quiet(connection);
  NamedDial* const dial = find_named(connection);
  if (completion.result < 0) {
    if (dial != nullptr && dial->addresses_left > 0) return try_next_address(connection, *dial);
    return begin_close(connection, close_reason_of(-completion.result));
  }
  if (dial != nullptr) names_.keep(dial->host);
  connection.connected = true;
  if (!connection.paused) arm_receive(connection);
  if (connection.sending) prepare_send(connection);
  connection.handler->on_connected();
}

// --- receiving ---

void NetEngine::arm_receive(Connection& connection) {
  ESC_ASSERT(!connection.receive_in_kernel);
  ESC_ASSERT(!connection.closing);
  io_uring_sqe& sqe = requests_.next_sqe(tag_of(RequestKind::receive, connection));
  io_uring_prep_recv_multishot(&sqe, connection.fd, nullptr, 0, 0);
  sqe.flags |= IOSQE_BUFFER_SELECT;
  sqe.buf_group = intake_of(connection).buffers.group();
  connection.receive_in_kernel = true;
  connection.receives_short = false;
  ++stats_.receive_arms;
}

// Receives once into a small reserve buffer. Small requests are thus served even while other connections hold
// all regular buffers for a long time.
void NetEngine::arm_short_receive(Connection& connection) {
  io_uring_sqe& sqe = requests_.next_sqe(tag_of(RequestKind::receive, connection));
  io_uring_prep_recv(&sqe, connection.fd, nullptr, kShortReceiveBytes, 0);
  sqe.flags |= IOSQE_BUFFER_SELECT;
  sqe.buf_group = short_buffers_.group();
  connection.receive_in_kernel = connection.receives_short = true;
}

void NetEngine::arm_any_receive(Connection& connection) {
  if (connection.link != nullptr || clients_.buffers.available() > 0) return arm_receive(connection);
  arm_short_receive(connection);
}

// Returns the first loan index of the connection's pool. The order is client, reserve and peer buffers.
std::uint32_t NetEngine::first_loan(const Connection& connection) const {
  if (connection.link != nullptr) return options_.receive_buffers + kShortReceiveBuffers;
  return connection.receives_short ? options_.receive_buffers : 0;
}

void NetEngine::cancel(std::uint64_t tag, int fd) {
  io_uring_sqe& sqe = requests_.next_sqe(make_tag(RequestKind::ignored));
  io_uring_prep_cancel64(&sqe, tag, 0);
  sqe.fd = fd;  // for EpollQueue; io_uring ignores it
}

void NetEngine::cancel_receive(Connection& connection) {
  cancel(tag_of(RequestKind::receive, connection), connection.fd);
}

void NetEngine::complete_receive(const Completion& completion) {
  Connection& connection = owner_of(completion);
  ESC_ASSERT(connection.receive_in_kernel);
  const bool more = (completion.flags & IORING_CQE_F_MORE) != 0;
  if (!more) connection.receive_in_kernel = false;
  if ((completion.flags & IORING_CQE_F_BUFFER) != 0) {
    ReceiveBuffers& buffers = connection.receives_short ? short_buffers_ : intake_of(connection).buffers;
    const std::uint32_t buffer = ReceiveBuffers::buffer_of(completion);
    const std::uint32_t bytes = completion.result > 0 ? static_cast<std::uint32_t>(completion.result) : 0;
    const ByteView view = buffers.lend(buffer, bytes);
    if (bytes == 0 || connection.closing) {
      buffers.give_back(buffer);
    } else {
      ++stats_.receives;
      stats_.received_bytes += bytes;
      connection.handler->on_received(view, ReceiveLoan{first_loan(connection) + buffer});
    }
  }
  if (connection.closing) return close_when_quiet(connection);
  // EOF during a send is not an orderly close. It may hide a reset whose error the send consumed.
  if (completion.result == 0)
    return begin_close(connection, connection.sending ? Errc::io_error : Errc::closed);
  if (completion.result < 0 && completion.result != -ENOBUFS && completion.result != -ECANCELED) {
    return begin_close(connection, close_reason_of(-completion.result));
  }
  if (more) return;
  if (connection.detaching) return close_when_quiet(connection);
  if (completion.result == -ENOBUFS) ++stats_.receive_starved;
  if (connection.paused) return;
  // The multishot receive ended because buffers ran out, a resume followed a pause, or the completion queue
  // was full.
  if (completion.result != -ENOBUFS) return arm_any_receive(connection);
  if (connection.link != nullptr || connection.receives_short)
    return intake_of(connection).starved.push_back(connection);
  arm_short_receive(connection);
}

void NetEngine::pause_receive(ConnectionId id) {
  Connection* const connection = table_.find(id);
  if (connection == nullptr || connection->closing || connection->paused || connection->detaching) return;
  connection->paused = true;
  if (connection->linked()) connection->unlink();  // stop waiting for a buffer
  if (connection->receive_in_kernel) cancel_receive(*connection);
}

void NetEngine::resume_receive(ConnectionId id) {
  Connection* const connection = table_.find(id);
  // paused excludes detaching
  if (connection == nullptr || connection->closing || !connection->paused) return;
  connection->paused = false;
  // If the cancelled receive is still in the kernel, its completion arms the next one.
  if (connection->connected && !connection->receive_in_kernel) arm_receive(*connection);
}

void NetEngine::release(ReceiveLoan loan) {
  if (loan.buffer < options_.receive_buffers) return clients_.buffers.give_back(loan.buffer);
  const std::uint32_t behind = loan.buffer - options_.receive_buffers;
  if (behind < kShortReceiveBuffers) return short_buffers_.give_back(behind);
  links_.buffers.give_back(behind - kShortReceiveBuffers);
}

// --- closing ---

void NetEngine::close(ConnectionId id) {
  Connection* const connection = table_.find(id);
  if (connection != nullptr) begin_close(*connection, Errc::closed);
}

void NetEngine::reset_on_close(ConnectionId id) {
  const Connection* const connection = table_.find(id);
  if (connection == nullptr || connection->fd < 0) return;
  const linger reset{.l_onoff = 1, .l_linger = 0};
  (void)::setsockopt(connection->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
}

void NetEngine::detach(ConnectionId id) {
  Connection* const connection = table_.find(id);
  if (connection == nullptr || connection->closing || connection->detaching) return;
  ESC_ASSERT_MSG(connection->connected && !connection->sending && !connection->paused,
                 "only an idle connection can be detached");
  ESC_ASSERT(connection->link != nullptr);
  connection->detaching = true;
  if (connection->linked()) connection->unlink();  // stop waiting for a buffer
  if (connection->receive_in_kernel) cancel_receive(*connection);
  close_when_quiet(*connection);
}

std::optional<DetachedConnection> NetEngine::try_detach(ConnectionId id) {
  Connection* const connection = table_.find(id);
  if (connection == nullptr || !connection->connected || !connection->paused || connection->closing ||
      connection->sending || connection->kernel_busy())
    return std::nullopt;
  DetachedConnection detached;
  detached.socket.handle = connection->fd;
  drop_pieces(*connection);
  table_.put_back(*connection);
  ++stats_.connections_detached;
  return detached;
}

std::string NetEngine::peer_address(ConnectionId id) {
  const Connection* const connection = table_.find(id);
  return connection == nullptr ? std::string() : peer_of(connection->fd);
}

void NetEngine::begin_close(Connection& connection, Errc reason) {
  if (connection.closing) return;
  connection.closing = true;
  connection.close_reason = reason;
  if (connection.linked()) connection.unlink();  // from the buffer wait list or closed_
  if (connection.requests_in_kernel()) {
    io_uring_sqe& sqe = requests_.next_sqe(make_tag(RequestKind::ignored));
    io_uring_prep_cancel_fd(&sqe, connection.fd, IORING_ASYNC_CANCEL_ALL);
  }
  close_when_quiet(connection);
}

void NetEngine::close_when_quiet(Connection& connection) {
  ESC_ASSERT(connection.closing || connection.detaching);
  if (!connection.requests_in_kernel() && connection.notifications > 0) abandon_unacknowledged(connection);
  if (connection.kernel_busy() || connection.linked()) return;
  closed_.push_back(connection);
}

std::uint32_t NetEngine::run_deferred(Nanos now) {
  now_ = now;
  std::uint32_t closings = 0;
  // on_closed may close more connections. The bound defers those to the next call.
  for (const std::uint32_t bound = table_.open(); closings < bound && !closed_.empty(); ++closings) {
    finish(closed_.pop_front());
  }
  feed_starved();
  return closings;
}

// Restarts one waiting receive per free buffer. An idle connection may not use its buffer, but it leaves the
// wait list, so the next call serves the others.
void NetEngine::feed_starved() {
  for (Intake* const intake : {&clients_, &links_}) {
    for (std::uint32_t free = intake->buffers.available(); free > 0 && !intake->starved.empty(); --free)
      arm_receive(intake->starved.pop_front());
  }
  for (std::uint32_t free = short_buffers_.available(); free > 0 && !clients_.starved.empty(); --free)
    arm_short_receive(clients_.starved.pop_front());
}

// Frees the slot and calls on_closed or on_detached.
void NetEngine::finish(Connection& connection) {
  drop_pieces(connection);
  ConnectionHandler& handler = *connection.handler;
  TransportHandler* const link = connection.link;
  const Errc reason = connection.close_reason;
  const int fd = connection.fd;
  const bool closing = connection.closing;
  if (closing && fd >= 0) ::close(fd);
  table_.put_back(connection);
  ++(closing ? stats_.connections_closed : stats_.connections_detached);
  if (closing) {
    handler.on_closed(reason);
  } else {
    link->on_detached({.handle = fd});
  }
}

}  // namespace esc::io
