#include "esc/ops/tcp_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/error.hpp>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

#include "client_stream.h"
#include "esc/base/host_port.h"
#include "esc/base/text.h"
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
  const auto target = split_host_port(impl_->address);
  if (!target) {
    auto failure =
        fail(Errc::invalid_argument, shown(impl_->address) + " is not a valid address (HOST:PORT)");
    boost::asio::post(impl_->stream.get_executor(),
                      [done = std::move(done), failure = std::move(failure)] { done(failure); });
    return;
  }
  StreamError is_name;
  const auto numeric = boost::asio::ip::make_address(target->host, is_name);
  if (!is_name) return impl_->connect({Impl::Tcp::endpoint(numeric, target->port)}, timeout, std::move(done));
  impl_->resolver.async_resolve(target->host, std::to_string(target->port),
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

std::size_t TcpClient::read_available(ByteSpan buffer) const {
  const int fd = impl_->stream.next_layer().socket().native_handle();
  const ssize_t bytes = ::recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
  return bytes < 0 ? 0 : static_cast<std::size_t>(bytes);
}

bool TcpClient::idle() const {
  char byte = 0;
  const int fd = impl_->stream.next_layer().socket().native_handle();
  return ::recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
}

}  // namespace esc::ops
