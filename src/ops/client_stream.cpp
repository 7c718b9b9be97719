#include "client_stream.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/websocket/teardown.hpp>

namespace esc::ops {

struct ClientStream::Tls : boost::asio::ssl::stream<TcpStream> {
  using stream::stream;
};

ClientStream::~ClientStream() {
  if (tls_ != nullptr) next_layer().close();  // pending operations keep the TLS state alive
}

TcpStream& ClientStream::tcp() noexcept {
  return tls_ == nullptr ? tcp_ : tls_->next_layer();
}

// Asio's TLS operations refer to their stream until they end, which may be after the destructor.
StreamHandler ClientStream::keeping_tls(StreamHandler handler) const {
  return [tls = tls_, handler = std::move(handler)](const StreamError& error, std::size_t bytes) mutable {
    handler(error, bytes);
  };
}

void ClientStream::make_tls(ssl_ctx_st* context) {
  SSL_CTX_up_ref(context);  // Asio's context takes over one reference
  boost::asio::ssl::context shared(context);
  tls_ = std::make_shared<Tls>(std::move(tcp_), shared);
}

// The form of the handshake with a buffer has the same handler type on both sides.
void ClientStream::encrypt_as_client(ssl_ctx_st* context, StreamHandler done) {
  make_tls(context);
  tls_->async_handshake(Tls::client, boost::asio::const_buffer(), keeping_tls(std::move(done)));
}

void ClientStream::encrypt(ssl_ctx_st* context, boost::asio::const_buffer received, StreamHandler done) {
  make_tls(context);
  tls_->async_handshake(Tls::server, received, keeping_tls(std::move(done)));
}

void ClientStream::read(boost::asio::mutable_buffer buffer, StreamHandler handler) {
  if (tls_ == nullptr) return tcp_.read(buffer, std::move(handler));
  tls_->async_read_some(buffer, keeping_tls(std::move(handler)));
}

void ClientStream::write(const WriteBuffers& buffers, StreamHandler handler) {
  if (tls_ == nullptr) return tcp_.write(buffers, std::move(handler));
  tls_->async_write_some(buffers, keeping_tls(std::move(handler)));
}

void ClientStream::tear_down(boost::beast::role_type role, EndHandler done) {
  send_close_notify();
  boost::beast::websocket::async_teardown(role, next_layer().socket(), std::move(done));
}

// Asio's TLS shutdown is not used, because it waits for the peer's close_notify, which many clients never
// send.
void ClientStream::send_close_notify() {
  if (tls_ == nullptr || !next_layer().socket().is_open()) return;
  BIO* const word = BIO_new(BIO_s_mem());
  if (word == nullptr) return;
  SSL* const session = tls_->native_handle();
  SSL_set0_wbio(session, word);
  SSL_shutdown(session);
  ERR_clear_error();
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(word, &bytes);
  if (size <= 0) return;
  const int fd = next_layer().socket().native_handle();
  (void)::send(fd, bytes, static_cast<std::size_t>(size), MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace esc::ops
