// A connection between a client and a server: TCP, or TLS over it. Beast's operations run over either.
#pragma once

#include <boost/beast/core/role.hpp>
#include <functional>
#include <memory>
#include <utility>

#include "tcp_stream.h"

struct ssl_ctx_st;

namespace esc::ops {

class ClientStream : public ErasedStream<ClientStream> {
 public:
  using EndHandler = std::move_only_function<void(const StreamError&)>;

  explicit ClientStream(boost::asio::ip::tcp::socket socket) : tcp_(std::move(socket)) {}
  explicit ClientStream(boost::asio::io_context& context) : tcp_(context) {}
  ClientStream(ClientStream&&) = default;
  ClientStream& operator=(ClientStream&&) = delete;
  ~ClientStream();

  [[nodiscard]] executor_type get_executor() noexcept { return tcp().get_executor(); }
  // Bytes that are read from this stream are not decrypted.
  [[nodiscard]] TcpStream& tcp() noexcept;
  // Beast's stream has the deadlines and the socket.
  [[nodiscard]] boost::beast::tcp_stream& next_layer() noexcept { return tcp().next_layer(); }

  // Starts TLS as the client.
  void encrypt_as_client(ssl_ctx_st* context, StreamHandler done);
  // Starts TLS as the server. `received` has the first bytes of the handshake and must stay valid until
  // `done` runs.
  void encrypt(ssl_ctx_st* context, boost::asio::const_buffer received, StreamHandler done);
  // Sends TLS's close_notify if that is possible without waiting. Nothing can be sent after it.
  void send_close_notify();
  // Ends the connection of a WebSocket.
  void tear_down(boost::beast::role_type role, EndHandler done);

  void read(boost::asio::mutable_buffer buffer, StreamHandler handler);
  void write(const WriteBuffers& buffers, StreamHandler handler);

 private:
  struct Tls;
  void make_tls(ssl_ctx_st* context);
  [[nodiscard]] StreamHandler keeping_tls(StreamHandler handler) const;

  TcpStream tcp_;
  std::shared_ptr<Tls> tls_;  // owns the connection once TLS has started
};

// Beast calls this function to end the connection of a WebSocket.
template <class Handler>
void async_teardown(boost::beast::role_type role, ClientStream& stream, Handler&& handler) {
  stream.tear_down(role, std::forward<Handler>(handler));
}

}  // namespace esc::ops
