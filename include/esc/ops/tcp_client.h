// An outgoing TCP connection, with or without TLS, on an Asio event loop. Code that uses this class does not
// need to include the Asio headers.
//
// Threading: use the object only on the thread that runs the event loop. A callback never runs before the
// function that received it has returned. It may run after the TcpClient has been destroyed.
//
// Errors: operations fail with Errc::timeout or Errc::closed, and the message begins with the address.
// connect() fails with Errc::invalid_argument if the address is malformed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/ops/node_key.h"

namespace boost::asio {
class io_context;
}

namespace esc::ops {

class TcpClient {
 public:
  // Gets the number of bytes that were transferred, which is 0 for connect() and start_tls().
  using Done = std::function<void(Result<std::size_t>)>;

  // `address` is HOST:PORT or [IPV6]:PORT.
  TcpClient(boost::asio::io_context& context, std::string address);
  ~TcpClient();
  TcpClient(const TcpClient&) = delete;
  TcpClient& operator=(const TcpClient&) = delete;

  // The timeout begins after the name lookup, which runs on another thread.
  void connect(Nanos timeout, Done done);
  // Starts TLS after connect(). Errc::not_found means that the server supports TLS but does not have the key.
  void start_tls(NodeKey key, Nanos timeout, Done done);
  // Sets one deadline for all the reads and writes that follow.
  void expire_after(Nanos timeout);
  void read_some(ByteSpan buffer, Done done);
  void write_some(ByteView bytes, Done done);
  // Reads the bytes that have already arrived, without waiting or decrypting. Returns 0 if there are none.
  [[nodiscard]] std::size_t read_available(ByteSpan buffer) const;
  // Returns true if the connection is open and has no unread data.
  [[nodiscard]] bool idle() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace esc::ops
