#include "esc/ops/tcp_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/error.hpp>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

#include "client_stream.h"
#include "esc/tls/link_keys.h"

namespace esc::ops {

struct TcpClient::Impl : std::enable_shared_from_this<Impl> {
  using Tcp = boost::asio::ip::tcp;
  using Endpoints = std::vector<Tcp::endpoint>;

  Impl(boost::asio::io_context& context, std::string text)
      : address(std::move(text)), resolver(context), stream(context) {}

  void connect(const Endpoints& endpoints, Nanos timeout, Done done) {
    stream.next_layer().expires_after(std::chrono::nanoseconds(timeout));
    stream.next_layer().async_connect(endpoints, [self = shared_from_this(), done = std::move(done)](
                                                     const StreamError& error, const Tcp::endpoint&) {
      StreamError ignored;
      self->stream.next_layer().socket().set_option(Tcp::no_delay(true), ignored);
      done(self->result_of(error, 0));
    });
  }

  [[nodiscard]] Result<std::size_t> result_of(const StreamError& error, std::size_t bytes) const {
    if (!error) return bytes;
    if (error == boost::beast::error::timeout)
      return fail(Errc::timeout, address + " did not respond in time");
    if (error.category() == boost::asio::error::get_ssl_category() &&
        ERR_GET_REASON(static_cast<unsigned long>(error.value())) == SSL_R_CERTIFICATE_VERIFY_FAILED)
      return fail(Errc::not_found, address + " does not have this node's TLS key");
    return fail(Errc::closed, address + ": " + error.message());
  }

  [[nodiscard]] StreamHandler handler_for(Done done) {
    return [self = shared_from_this(), done = std::move(done)](const StreamError& error, std::size_t bytes) {
      done(self->result_of(error, bytes));
    };
  }

  const std::string address;
  Tcp::resolver resolver;
  ClientStream stream;
  bool closed = false;
};

TcpClient::TcpClient(boost::asio::io_context& context, std::string address)
    : impl_(std::make_shared<Impl>(context, std::move(address))) {}

TcpClient::~TcpClient() {
  impl_->closed = true;
  impl_->resolver.cancel();
  impl_->stream.next_layer().close();
}

void TcpClient::connect(Nanos timeout, Done done) {
  const std::size_t colon = impl_->address.rfind(':');
  std::string host = impl_->address.substr(0, colon);
  const std::string port = impl_->address.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  StreamError is_name;
  const auto numeric = boost::asio::ip::make_address(host, is_name);
  if (!is_name) {
    const Impl::Tcp::endpoint endpoint(numeric, static_cast<std::uint16_t>(std::stoul("0" + port)));
    return impl_->connect({endpoint}, timeout, std::move(done));
  }
  impl_->resolver.async_resolve(host, port,
                                [impl = impl_, timeout, done = std::move(done)](
                                    StreamError error, const Impl::Tcp::resolver::results_type& found) {
                                  if (impl->closed) error = boost::asio::error::operation_aborted;
                                  if (error) return done(impl->result_of(error, 0));
                                  Impl::Endpoints endpoints;
                                  for (const auto& entry : found) endpoints.push_back(entry.endpoint());
                                  impl->connect(endpoints, timeout, done);
                                });
}

void TcpClient::start_tls(NodeKey key, Nanos timeout, Done done) {
  expire_after(timeout);
  impl_->stream.encrypt_as_client(key.keys->context(key.previous), impl_->handler_for(std::move(done)));
}

void TcpClient::expire_after(Nanos timeout) {
  impl_->stream.next_layer().expires_after(std::chrono::nanoseconds(timeout));
}

void TcpClient::read_some(ByteSpan buffer, Done done) {
  impl_->stream.read({buffer.data(), buffer.size()}, impl_->handler_for(std::move(done)));
}

void TcpClient::write_some(ByteView bytes, Done done) {
  impl_->stream.async_write_some(boost::asio::const_buffer(bytes.data(), bytes.size()),
                                 impl_->handler_for(std::move(done)));
}

bool TcpClient::idle() const {
  char byte = 0;
  const int fd = impl_->stream.next_layer().socket().native_handle();
  return ::recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
}

}  // namespace esc::ops
