// The send path of NetEngine. Each connection has one gather list, which is submitted in windows of several
// pieces.
//
// A zero-copy send has two completions (io_uring_prep_sendmsg_zc(3)). The first carries the result. If it has
// IORING_CQE_F_MORE, a notification follows when the kernel stops reading the memory. The next window does
// not wait for that notification, but on_sent and on_closed wait for all of them.
#include <linux/tcp.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <utility>

#include "esc/base/assert.h"
#include "esc/base/units.h"
#include "esc/obs/metrics.h"
#include "net_engine.h"
#include "tag.h"

namespace esc::io {

namespace {

constexpr std::uint64_t kSendMax = kGiB;  // below the kernel's 2 GiB cap; larger pieces are continued
// With MSG_WAITALL, the kernel continues a partial send by itself.
constexpr int kSendFlags = MSG_NOSIGNAL | MSG_WAITALL;
constexpr int kQuietSendFlags = MSG_NOSIGNAL | MSG_DONTWAIT;
constexpr std::uint64_t kQuietBytesMax = 16 * kKiB;  // the default initial size of a TCP send buffer
// These constants were added in Linux 6.2 and are missing from liburing 2.3.
constexpr std::uint16_t kReportUsage = 1u << 3;  // IORING_SEND_ZC_REPORT_USAGE
constexpr std::uint32_t kCopied = 1u << 31;      // IORING_NOTIF_USAGE_ZC_COPIED

// Returns true if the socket, the kernel or the pinned memory limit prevents zero copy. A normal send may
// still succeed.
bool rejects_zero_copy(int result) {
  return result == -EOPNOTSUPP || result == -EINVAL || result == -ENOMEM || result == -ENOBUFS;
}

std::uint64_t total_bytes(std::span<const iovec> pieces) {
  std::uint64_t bytes = 0;
  for (const iovec& piece : pieces) bytes += piece.iov_len;
  return bytes;
}

// Returns the socket's TCP_INFO, or zeros if it is unavailable.
tcp_info tcp_info_of(int fd) {
  tcp_info info{};
  socklen_t bytes = sizeof info;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) != 0) return {};
  return info;
}

}  // namespace

void NetEngine::send(ConnectionId id, std::span<const iovec> pieces) {
  Connection* const connection = table_.find(id);
  if (connection == nullptr || connection->closing) return;  // on_closed follows or has been called
  ESC_ASSERT_MSG(!connection->sending, "one send at a time per connection");
  ESC_ASSERT_MSG(!connection->detaching, "a send on a connection that is being detached");
  connection->sending = true;
  const bool large = pieces.size() > GatherBlock::kPieces || total_bytes(pieces) > kQuietBytesMax;
  connection->may_be_quiet = !large && !connection->sent_large && !connection->slow_reader;
  connection->sent_large = large;
  load_pieces(*connection, pieces);
  if (connection->connected) prepare_send(*connection);  // otherwise complete_connect() sends
}

// Copies the iovec array into the slot if it is short, and into pooled blocks otherwise.
void NetEngine::load_pieces(Connection& connection, std::span<const iovec> pieces) {
  ESC_ASSERT(connection.blocks == nullptr);
  if (pieces.size() <= Connection::kInlinePieces) {
    std::ranges::copy(pieces, connection.inline_pieces.begin());
    connection.pieces = connection.inline_pieces.data();
    connection.pieces_left = static_cast<std::uint32_t>(pieces.size());
    return;
  }
  GatherBlock** link = &connection.blocks;
  while (!pieces.empty()) {
    GatherBlock& block = gather_.take();
    block.count = static_cast<std::uint32_t>(std::min<std::size_t>(pieces.size(), GatherBlock::kPieces));
    std::ranges::copy(pieces.first(block.count), block.pieces.begin());
    pieces = pieces.subspan(block.count);
    *link = &block;
    link = &block.next;
  }
  connection.pieces = connection.blocks->pieces.data();
  connection.pieces_left = connection.blocks->count;
}

void NetEngine::prepare_send(Connection& connection) {
  ESC_ASSERT(!connection.send_in_kernel);
  connection.send_in_kernel = true;
  ++stats_.send_ops;
  io_uring_sqe& sqe = requests_.next_sqe(make_tag(RequestKind::send, connection.slot, connection.generation));
  connection.zero_copy_in_kernel = wants_zero_copy(connection);
  if (connection.pieces_left <= 1 && !connection.zero_copy_in_kernel) {
    // An empty list becomes a zero-length send, so that it also completes through the loop.
    const iovec piece = connection.pieces_left == 1 ? connection.pieces[0] : iovec{};
    io_uring_prep_send(&sqe, connection.fd, piece.iov_base, std::min<std::uint64_t>(piece.iov_len, kSendMax),
                       kSendFlags);
    return;
  }
  connection.message = msghdr{};
  connection.message.msg_iov = connection.pieces;
  connection.message.msg_iovlen = connection.pieces_left;
  if (!connection.zero_copy_in_kernel) {
    io_uring_prep_sendmsg(&sqe, connection.fd, &connection.message, kSendFlags);
    return;
  }
  ++stats_.zero_copy_sends;
  if (options_.zero_copy_sends != nullptr) options_.zero_copy_sends->add();
  io_uring_prep_sendmsg_zc(&sqe, connection.fd, &connection.message, kSendFlags);
  sqe.ioprio = kReportUsage;
}

std::uint32_t NetEngine::make_sends_quiet() {
  std::uint32_t count = 0;
  for (const std::span<io_uring_sqe> part : requests_.prepared()) {
    for (io_uring_sqe& sqe : part) {
      if (tag_kind(sqe.user_data) != RequestKind::send) continue;
      Connection& connection = owner_of({.tag = sqe.user_data});
      if (!connection.may_be_quiet || connection.zero_copy_in_kernel || connection.closing ||
          !connection.handler->on_sent_may_wait())
        continue;
      sqe.msg_flags = kQuietSendFlags;
      connection.quiet = true;
      ++count;
    }
  }
  return count;
}

void NetEngine::allow_zero_copy(ConnectionId id) {
  Connection* const connection = table_.find(id);
  if (connection == nullptr || connection->closing || connection->link == nullptr) return;
  connection->zero_copy =
      options_.zero_copy_bytes_min > 0 && requests_.supports(IORING_OP_SENDMSG_ZC) &&
      tcp_info_of(connection->fd).tcpi_min_rtt * kMicrosecond <= options_.zero_copy_round_trip_max;
}

std::uint64_t NetEngine::acknowledged_bytes(ConnectionId id) {
  const Connection* const connection = table_.find(id);
  return connection == nullptr ? 0 : tcp_info_of(connection->fd).tcpi_bytes_acked;
}

Nanos NetEngine::input_age(ConnectionId id) {
  const Connection* const connection = table_.find(id);
  if (connection == nullptr) return 0;
  timespec tick{};  // the kernel measures the age in ticks
  ::clock_getres(CLOCK_MONOTONIC_COARSE, &tick);
  return Nanos{tcp_info_of(connection->fd).tcpi_last_data_recv} * kMillisecond - tick.tv_nsec;
}

std::uint64_t NetEngine::unsent_bytes(ConnectionId id) {
  const Connection* const connection = table_.find(id);
  return connection == nullptr ? 0 : tcp_info_of(connection->fd).tcpi_notsent_bytes;
}

bool NetEngine::wants_zero_copy(const Connection& connection) const {
  return connection.zero_copy &&
         total_bytes({connection.pieces, connection.pieces_left}) >= options_.zero_copy_bytes_min;
}

// Moves the window past `bytes` and past empty pieces.
void NetEngine::consume_sent(Connection& connection, std::uint64_t bytes) {
  while (connection.pieces_left > 0) {
    iovec& piece = connection.pieces[0];
    if (bytes < piece.iov_len) {
      piece.iov_base = static_cast<std::byte*>(piece.iov_base) + bytes;
      piece.iov_len -= bytes;
      return;
    }
    bytes -= piece.iov_len;
    ++connection.pieces;
    if (--connection.pieces_left > 0 || connection.blocks == nullptr) continue;
    GatherBlock& spent = *connection.blocks;
    connection.blocks = spent.next;
    gather_.put_back(spent);
    if (connection.blocks == nullptr) continue;
    connection.pieces = connection.blocks->pieces.data();
    connection.pieces_left = connection.blocks->count;
  }
  ESC_ASSERT_MSG(bytes == 0, "the kernel sent more than it was given");
}

void NetEngine::drop_pieces(Connection& connection) {
  while (connection.blocks != nullptr) {
    GatherBlock& block = *connection.blocks;
    connection.blocks = block.next;
    gather_.put_back(block);
  }
  connection.pieces_left = 0;
  connection.sending = false;
}

void NetEngine::complete_send(const Completion& completion) {
  Connection& connection = owner_of(completion);
  if ((completion.flags & IORING_CQE_F_NOTIF) != 0)
    return complete_notification(connection, completion.result);
  ESC_ASSERT(connection.send_in_kernel);
  connection.send_in_kernel = false;
  connection.may_be_quiet = false;  // a remainder must wait for room in the socket buffer
  const bool quiet = std::exchange(connection.quiet, false);
  const bool buffer_full = quiet && completion.result == -EAGAIN;
  const bool zero_copy = std::exchange(connection.zero_copy_in_kernel, false);
  if ((completion.flags & IORING_CQE_F_MORE) != 0) ++connection.notifications;
  if (completion.result > 0) stats_.sent_bytes += static_cast<std::uint64_t>(completion.result);
  if (connection.closing) return close_when_quiet(connection);
  if (zero_copy && rejects_zero_copy(completion.result)) {
    connection.zero_copy = false;
    prepare_send(connection);
    return end_zero_copy(connection, false);
  }
  if (completion.result < 0 && !buffer_full) {
    return begin_close(connection, completion.result == -ETIMEDOUT ? Errc::timeout : Errc::io_error);
  }
  if (!buffer_full) consume_sent(connection, static_cast<std::uint64_t>(completion.result));
  if (connection.pieces_left > 0) {
    if (quiet) connection.slow_reader = true;
    return prepare_send(connection);
  }
  if (connection.notifications == 0) finish_send(connection);
}

void NetEngine::finish_send(Connection& connection) {
  connection.sending = false;
  ++stats_.sends;
  connection.handler->on_sent();
}

// Handles a zero-copy notification. `usage` shows whether the kernel copied (IORING_SEND_ZC_REPORT_USAGE).
void NetEngine::complete_notification(Connection& connection, std::int32_t usage) {
  ESC_ASSERT(connection.notifications > 0);
  --connection.notifications;
  if (connection.closing) return close_when_quiet(connection);
  if (connection.zero_copy && (static_cast<std::uint32_t>(usage) & kCopied) != 0) {
    connection.zero_copy = false;
    end_zero_copy(connection, true);
    if (connection.closing) return;  // the handler closed the connection
  }
  if (connection.notifications == 0 && !connection.send_in_kernel) finish_send(connection);
}

void NetEngine::end_zero_copy(Connection& connection, bool copied) {
  ++stats_.zero_copy_ended;
  if (options_.zero_copy_ended != nullptr) options_.zero_copy_ended->add();
  connection.link->on_zero_copy_ended(copied);
}

// Resets the connection so that the kernel stops reading zero-copy memory. An orderly close would keep
// sending until the peer acknowledged everything or timed out. connect(2) with AF_UNSPEC discards the send
// queue immediately, even if pending io_uring requests still hold the socket. The notifications follow.
void NetEngine::abandon_unacknowledged(Connection& connection) {
  if (connection.fd < 0) return;
  const sockaddr nobody{.sa_family = AF_UNSPEC, .sa_data = {}};
  const linger reset{.l_onoff = 1, .l_linger = 0};  // fallback if connect() fails with EBUSY
  (void)::setsockopt(connection.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  (void)::connect(connection.fd, &nobody, sizeof nobody);
  ::close(std::exchange(connection.fd, -1));
}

}  // namespace esc::io
