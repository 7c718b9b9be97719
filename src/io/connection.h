// The state of one connection slot, and the gather lists of its sends.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <array>
#include <cstdint>

#include "esc/base/intrusive_list.h"
#include "esc/io/transport.h"

namespace esc::io {

// One block of a long gather list. Each block is submitted as one kernel send.
struct GatherBlock {
  static constexpr std::uint32_t kPieces = 63;
  GatherBlock* next = nullptr;
  std::uint32_t count = 0;
  std::array<iovec, kPieces> pieces;
};
static_assert(sizeof(GatherBlock) == 1024);

struct Connection : ListNode<Connection> {
  static constexpr std::uint32_t kInlinePieces = 4;  // enough for a response header and a few batches

  ConnectionHandler* handler = nullptr;
  TransportHandler* link = nullptr;  // equals `handler` on a peer connection; null for clients
  int fd = -1;
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;
  std::uint32_t next_free = UINT32_MAX;

  bool open = false;  // the slot is in use
  bool connected = false;
  bool closing = false;    // on_closed is the only remaining callback
  bool detaching = false;  // the socket is handed over once its kernel requests complete
  bool paused = false;     // the owner has paused receiving
  bool connect_in_kernel = false;
  bool receive_in_kernel = false;
  bool receives_short = false;  // the receive is single-shot and uses a small reserve buffer
  bool send_in_kernel = false;
  bool sending = false;       // a send() is not complete
  bool may_be_quiet = false;  // the send is likely to fit in the socket buffer at once
  bool quiet = false;         // the submitted send is non-blocking; see make_sends_quiet()
  bool sent_large = false;    // the last send may have filled the socket buffer
  bool slow_reader = false;   // a quiet send did not fit in the socket buffer, so no later send is quiet
  bool zero_copy = false;     // zero copy is allowed and has not been turned off
  bool zero_copy_in_kernel = false;  // the submitted send uses zero copy
  std::uint32_t notifications = 0;   // zero-copy sends whose memory the kernel may still read
  Errc close_reason = Errc::closed;

  // The unsent part of the current send. `pieces` is the window being sent, and later blocks follow it.
  iovec* pieces = nullptr;
  std::uint32_t pieces_left = 0;
  GatherBlock* blocks = nullptr;  // the block `pieces` points into, if any, and its successors
  msghdr message{};
  std::array<iovec, kInlinePieces> inline_pieces{};

  // The destination of a connect request. The kernel reads it at submission.
  union {
    sockaddr_in v4;
    sockaddr_in6 v6;
  } address{};

  [[nodiscard]] bool requests_in_kernel() const {
    return connect_in_kernel || receive_in_kernel || send_in_kernel;
  }
  [[nodiscard]] bool kernel_busy() const { return requests_in_kernel() || notifications > 0; }
};
static_assert(sizeof(Connection) <= 256, "thousands of idle connections must stay cheap");

}  // namespace esc::io
