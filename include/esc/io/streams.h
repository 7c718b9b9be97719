// The byte stream interface shared by client connections (net.h) and connections between nodes (transport.h).
// Received data arrives in borrowed buffers, and sends take scatter-gather lists.
//
// Threading: a stream belongs to one core, on which all calls and callbacks run. An AcceptedSocket is a plain
// value and may be passed to another core.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <span>
#include <string>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"

namespace esc::io {

struct ConnectionId {
  std::uint32_t slot = UINT32_MAX;
  std::uint32_t generation = 0;
  [[nodiscard]] bool valid() const { return slot != UINT32_MAX; }
  bool operator==(const ConnectionId&) const = default;
};

// A connection that no core serves yet. It has just been accepted, or a core has released it with
// Transport::detach().
struct AcceptedSocket {
  std::intptr_t handle = -1;  // a file descriptor for TCP; opaque for other transports
  ListenerId listener;        // the listener that accepted a client connection
};

// Identifies a borrowed receive buffer. Return it with release() exactly once, as soon as its bytes are no
// longer needed. A buffer has at most one loan at a time.
struct ReceiveLoan {
  std::uint32_t buffer = UINT32_MAX;
  [[nodiscard]] bool valid() const { return buffer != UINT32_MAX; }
};

// The callbacks of one connection. The handler must stay alive until on_closed() has returned.
class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  // Delivers received bytes in stream order. They stay valid until `loan` is released.
  virtual void on_received(ByteView bytes, ReceiveLoan loan) = 0;
  // Reports that the outstanding send is complete. The kernel has accepted every byte and no longer reads the
  // caller's memory. If the connection fails, on_closed() is called instead.
  virtual void on_sent() = 0;
  // Returns true if no work depends on the outstanding send. The loop asks before it sleeps, and may then
  // postpone on_sent() until it wakes for another reason. The bytes are sent immediately in either case.
  [[nodiscard]] virtual bool on_sent_may_wait() { return false; }
  // Reports that either side closed the connection or that it failed. It is called exactly once, after the
  // kernel has stopped using the memory of any outstanding send. `reason` is Errc::closed for an orderly
  // close by either side.
  virtual void on_closed(Errc reason) = 0;
  // Reports that a connection started by connect() is established.
  virtual void on_connected() {}
};

class AcceptHandler {
 public:
  virtual ~AcceptHandler() = default;
  virtual void on_accepted(AcceptedSocket socket) = 0;
};

class Streams {
 public:
  virtual ~Streams() = default;
  // Sends any number of pieces, in order. A connection allows one send at a time. The iovec array is copied,
  // but the bytes must stay valid and unchanged until on_sent() or on_closed().
  virtual void send(ConnectionId connection, std::span<const struct iovec> pieces) = 0;
  // Pause and resume receiving, to apply backpressure to the peer. Buffers that were already filled may still
  // be delivered after a pause.
  virtual void pause_receive(ConnectionId connection) = 0;
  virtual void resume_receive(ConnectionId connection) = 0;
  virtual void release(ReceiveLoan loan) = 0;
  // Closes the connection. The loop calls on_closed() later. A stale id is ignored.
  virtual void close(ConnectionId connection) = 0;
  // Returns the peer's IP address and port for display, or an empty string if the connection is closed. Makes
  // a system call.
  [[nodiscard]] virtual std::string peer_address(ConnectionId) { return {}; }
};

}  // namespace esc::io
