#include "http_session.h"

#include <fmt/format.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/detect_ssl.hpp>
#include <boost/beast/http/read.hpp>
#include <chrono>
#include <ctime>
#include <string_view>
#include <utility>

#include "esc/obs/http_usage.h"
#include "esc/tls/credentials.h"
#include "web_socket.h"

namespace esc::ops {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;

constexpr std::string_view kText = "text/plain; charset=utf-8";
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

std::string http_date() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  ::gmtime_r(&now, &utc);
  std::array<char, 40> text{};
  const std::size_t length = std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &utc);
  return {text.data(), length};
}

// Reduces "http://host/metrics?x=y" to "/metrics?x=y" (RFC 9112, 3.2.2).
std::string_view local_part(std::string_view target) {
  if (!target.starts_with("http://") && !target.starts_with("https://")) return target;
  const std::size_t slash = target.find('/', target.find("//") + 2);
  return slash == std::string_view::npos ? std::string_view("/") : target.substr(slash);
}

std::string_view path_of(std::string_view target) {
  target = local_part(target);
  return target.substr(0, target.find_first_of("?#"));
}

std::string_view view_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

bool may_have_body(unsigned status) {
  return status != 204 && status != 304;
}

// The status line and the headers. A response without a length ends with its connection.
std::string head_of(const HttpResponse& answer, unsigned version, bool keep_alive,
                    std::optional<std::size_t> length) {
  http::response<http::string_body> response(static_cast<http::status>(answer.status), version);
  response.set(http::field::date, http_date());
  if (!answer.content_type.empty()) response.set(http::field::content_type, answer.content_type);
  response.set(http::field::cache_control, "no-store");
  response.set("X-Content-Type-Options", "nosniff");
  for (const HttpField& field : answer.fields) {
    if (field.name != "Set-Cookie") response.erase(field.name);  // each cookie needs a header of its own
    response.insert(field.name, field.value);
  }
  if (keep_alive != (version == 11))
    response.set(http::field::connection, keep_alive ? "keep-alive" : "close");
  if (length) response.set(http::field::content_length, std::to_string(*length));
  std::string text =
      fmt::format("HTTP/1.{} {} {}\r\n", version % 10, answer.status, view_of(response.reason()));
  for (const auto& field : response)
    text.append(view_of(field.name_string())).append(": ").append(view_of(field.value())).append("\r\n");
  text.append("\r\n");
  return text;
}

}  // namespace

std::string_view HttpRequest::field(std::string_view name) const {
  const auto same = [name](const HttpField& field) {
    return boost::beast::iequals({field.name.data(), field.name.size()}, {name.data(), name.size()});
  };
  const auto found = std::ranges::find_if(fields, same);
  return found == fields.end() ? std::string_view() : found->value;
}

void HttpShared::set_connections(std::uint32_t count) {
  connections = count;
  if (usage != nullptr) usage->measure(obs::HttpUsage::Limit::connections, count, limits.connections_max);
}

HttpSession::HttpSession(HttpShared& shared, tcp::socket socket)
    : shared_(shared), stream_(std::move(socket)), buffer_(std::size_t{2} * shared.limits.header_bytes_max) {
  shared_.set_connections(shared_.connections + 1);
}

HttpSession::~HttpSession() {
  shared_.set_connections(shared_.connections - 1);
  if (endless_ && !gone_) stream_.send_close_notify();
}

void HttpSession::start() {
  ErrorCode error;
  const tcp::endpoint peer = stream_.next_layer().socket().remote_endpoint(error);
  if (error) return;  // the client has disconnected
  peer_ = peer.address().to_string();
  if (shared_.credentials == nullptr) return read();
  greet();
}

// Detects from the first bytes whether the client uses TLS.
void HttpSession::greet() {
  expire_after(std::chrono::nanoseconds(shared_.limits.request_timeout));
  boost::beast::async_detect_ssl(stream_.tcp(), buffer_,
                                 [self = shared_from_this()](const ErrorCode& error, bool speaks_tls) {
                                   if (!error) self->on_greeting(speaks_tls);
                                 });
}

// A handshake takes this thread 0.1 ms with a P-256 key, 0.8 ms with RSA.
void HttpSession::on_greeting(bool speaks_tls) {
  if (!speaks_tls) return reject(400, "this port requires TLS: use a URL that begins with https://");
  stream_.encrypt(shared_.credentials->context(), buffer_.data(),
                  [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                    self->buffer_.clear();  // bytes from before the handshake must not be parsed as a request
                    if (!error) self->read();
                  });
}

void HttpSession::read() {
  parser_.emplace();
  parser_->header_limit(shared_.limits.header_bytes_max);
  parser_->body_limit(shared_.limits.body_bytes_max);
  expire_after(std::chrono::nanoseconds(shared_.limits.request_timeout));
  read_header();
}

// Every read of a request goes through this function, so that Beast's operation is compiled once.
void HttpSession::parse_some(StreamHandler done) {
  http::async_read_some(stream_, buffer_, *parser_, std::move(done));
}

void HttpSession::read_header() {
  parse_some([self = shared_from_this()](const ErrorCode& error, std::size_t) {
    if (!error && !self->parser_->is_header_done()) return self->read_header();
    self->on_header(error);
  });
}

void HttpSession::on_header(const ErrorCode& error) {
  if (!error) return on_request();
  if (error == http::error::header_limit || error == http::error::buffer_overflow) {
    return reject(
        431, fmt::format("the request headers must not exceed {} bytes", shared_.limits.header_bytes_max));
  }
  if (error == http::error::body_limit)
    return reject(413,
                  fmt::format("the request body must not exceed {} bytes", shared_.limits.body_bytes_max));
  const bool ended = error == http::error::end_of_stream || error == http::error::partial_message;
  const bool nonsense = error.category() == http::make_error_code(http::error::bad_target).category();
  // Any other error is a disconnect or a timeout, which gets no response.
  if (nonsense && !ended) reject(400, fmt::format("malformed HTTP request: {}", error.message()));
}

void HttpSession::on_request() {
  const auto& request = parser_->get();
  const ResponseForm manner{.version = request.version(),
                            .head = request.method() == http::verb::head,
                            // The next request cannot be parsed after an unread body.
                            .keep_alive = request.keep_alive() && parser_->is_done()};
  if (request.version() == 11 && request.count(http::field::host) != 1)
    return reject(400, "an HTTP/1.1 request must have exactly one Host header");
  const std::string_view path = path_of(view_of(request.target()));
  const auto page = std::ranges::find(shared_.pages, path, &HttpPage::path);
  const bool is_guarded = shared_.site != nullptr && shared_.site->guards(path);
  if (page != shared_.pages.end() && !is_guarded) return serve_page(*page, manner);
  if (shared_.site == nullptr) return write(not_found(), manner);
  take_head();
  if (auto rejection = shared_.site->reject(request_))
    return write(rejection->status == 404 && rejection->body.empty() ? not_found() : std::move(*rejection),
                 manner);
  manner_ = manner;
  if (parser_->chunked() && shared_.site->streams(request_)) return serve_body();
  read_body();
}

void HttpSession::serve_page(const HttpPage& page, ResponseForm manner) {
  if (parser_->get().method() != http::verb::get && !manner.head) {
    return write({.status = 405,
                  .content_type = std::string(kText),
                  .body = "Only GET and HEAD are allowed.\n",
                  .fields = {{"Allow", "GET, HEAD"}}},
                 manner);
  }
  write(page.make(), manner);
}

void HttpSession::take_head() {
  const auto& request = parser_->get();
  request_ = {.method = std::string(view_of(request.method_string())),
              .target = std::string(local_part(view_of(request.target()))),
              .peer = peer_};
  for (const auto& field : request)
    request_.fields.push_back(
        {std::string(view_of(field.name_string())), std::string(view_of(field.value()))});
}

// Sends "100 Continue" if the client waits for it before it sends the body.
void HttpSession::invite(std::function<void()> then) {
  const bool waits = boost::beast::iequals(parser_->get()[http::field::expect], "100-continue");
  if (!waits) return then();
  write_all(kContinue, {},
            [self = shared_from_this(), then = std::move(then)](const ErrorCode& error, std::size_t) {
              if (!error) then();
            });
}

void HttpSession::read_body() {
  expire_after(std::chrono::nanoseconds(shared_.limits.request_timeout));
  if (parser_->is_done()) return on_body({});
  parser_->eager(true);
  invite([self = shared_from_this()] { self->read_rest_of_body(); });
}

void HttpSession::read_rest_of_body() {
  parse_some([self = shared_from_this()](const ErrorCode& error, std::size_t) {
    if (!error && !self->parser_->is_done()) return self->read_rest_of_body();
    self->on_body(error);
  });
}

// Streams the request body to the site, without a size limit.
void HttpSession::serve_body() {
  in_parts_ = true;
  parser_->body_limit(boost::none);
  part_within_ = shared_.limits.request_timeout;
  invite([this, self = shared_from_this()] { shared_.site->serve(self); });
}

// A part is what the parser has appended to the body since the last part, so it is no larger than buffer_.
void HttpSession::receive_part(Received received) {
  if (parser_->is_done() || gone_) return post([received = std::move(received)] { received(std::nullopt); });
  // After the first part, the longer timeout applies, so that the client can pause between records.
  expire_after(std::chrono::nanoseconds(std::exchange(part_within_, shared_.limits.silence_timeout)));
  parse_some([self = shared_from_this(), received = std::move(received)](const ErrorCode& error,
                                                                         std::size_t) mutable {
    self->gone_ = static_cast<bool>(error);
    if (error) return received(std::nullopt);
    std::string part = std::exchange(self->parser_->get().body(), {});
    if (part.empty()) return self->receive_part(std::move(received));
    received(std::move(part));
  });
}

void HttpSession::on_body(const ErrorCode& error) {
  if (error == http::error::body_limit)
    return reject(413,
                  fmt::format("the request body must not exceed {} bytes", shared_.limits.body_bytes_max));
  const bool nonsense = error.category() == http::make_error_code(http::error::bad_target).category();
  if (error && nonsense && error != http::error::partial_message)
    return reject(400, fmt::format("malformed HTTP request: {}", error.message()));
  if (error) return;
  manner_.keep_alive = parser_->get().keep_alive();
  request_.body = std::move(parser_->get().body());
  shared_.site->serve(shared_from_this());
}

void HttpSession::respond(HttpResponse answer) {
  if (std::exchange(in_parts_, false)) manner_.keep_alive = parser_->is_done() && parser_->get().keep_alive();
  write(std::move(answer), manner_);
}

HttpResponse HttpSession::not_found() const {
  std::string text = "Page not found. Available pages:\n";
  for (const HttpPage& page : shared_.pages) text += fmt::format("  {:<10} {}\n", page.path, page.meaning);
  if (shared_.site != nullptr) text += fmt::format("  {:<10} {}\n", "/", "the web console");
  return {.status = 404, .content_type = std::string(kText), .body = std::move(text)};
}

// Sends a JSON error, as API clients expect. `why` is not escaped, so it must not contain client input.
void HttpSession::reject(unsigned status, const std::string& why) {
  write({.status = status,
         .content_type = "application/json",
         .body = fmt::format(R"({{"error_code":{},"message":"{}"}})", status, why)},
        {});
}

// Every write goes through this function, so that Asio's operation is compiled once.
void HttpSession::write_all(std::string_view first, std::string_view second, StreamHandler done) {
  const std::array<asio::const_buffer, 2> buffers = {asio::const_buffer(first.data(), first.size()),
                                                     asio::const_buffer(second.data(), second.size())};
  asio::async_write(stream_, buffers, std::move(done));
}

// Runs `work` after the caller has returned, and keeps the session alive until then.
void HttpSession::post(std::function<void()> work) {
  asio::post(stream_.get_executor(), [self = shared_from_this(), work = std::move(work)] { work(); });
}

void HttpSession::write_response(HttpResponse answer, ResponseForm manner, StreamHandler done) {
  const bool has_body = may_have_body(answer.status);
  head_ = head_of(answer, manner.version, manner.keep_alive,
                  has_body ? std::optional(answer.body.size()) : std::nullopt);
  body_ = has_body && !manner.head ? std::move(answer.body) : std::string();
  held_ = std::move(answer.held);
  expire_after(std::chrono::nanoseconds(shared_.limits.response_timeout));
  auto release = [self = shared_from_this(), done = std::move(done)](const ErrorCode& error,
                                                                     std::size_t bytes) mutable {
    std::string().swap(self->body_);  // an assignment would keep the memory
    self->held_.reset();
    done(error, bytes);
  };
  write_all(head_, body_, std::move(release));
}

void HttpSession::write(HttpResponse answer, ResponseForm manner) {
  auto next = [this, keep_alive = manner.keep_alive](const ErrorCode& error, std::size_t) {
    if (error) return;
    request_ = {};
    if (keep_alive) return read();
    finish();
  };
  write_response(std::move(answer), manner, std::move(next));
}

// The server discards input until the client closes the connection. Closing with unread input would reset the
// connection (RFC 9112, 9.6), and many clients read no response after a failed write. A rejected request
// therefore gets as much time as an accepted one.
void HttpSession::finish() {
  ErrorCode ignored;
  stream_.send_close_notify();
  stream_.next_layer().socket().shutdown(tcp::socket::shutdown_send, ignored);
  expire_after(std::chrono::nanoseconds(shared_.limits.request_timeout));
  discard([](bool) {});
}

// Returns true if the client has already closed the connection.
bool HttpSession::left() {
  pollfd look{.fd = stream_.next_layer().socket().native_handle(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&look, 1, 0) != 0;
}

void HttpSession::deliver(HttpResponse answer, Sent written) {
  if (left()) return post([written = std::move(written)] { written(false); });
  write_response(std::move(answer), {.version = manner_.version, .head = false, .keep_alive = false},
                 [written = std::move(written)](const ErrorCode& error, std::size_t) { written(!error); });
}

// A client that closes with unread bytes sends RST, and one that has read everything sends FIN. The server
// therefore omits the TLS close_notify, which a client that knows the response length would leave unread.
void HttpSession::confirm(Sent taken) {
  ErrorCode ignored;
  stream_.next_layer().socket().shutdown(tcp::socket::shutdown_send, ignored);
  stream_.next_layer().expires_never();
  discard(std::move(taken));
}

void HttpSession::discard(Sent taken) {
  stream_.tcp().async_read_some(
      asio::buffer(discarded_),
      [self = shared_from_this(), taken = std::move(taken)](const ErrorCode& error, std::size_t) mutable {
        if (!error) return self->discard(std::move(taken));
        taken(error == asio::error::eof && self->arrived());
      });
}

// SIOCOUTQ counts an unacknowledged FIN as one byte.
bool HttpSession::arrived() {
  int unconfirmed = 0;
  const auto fd = stream_.next_layer().socket().native_handle();
  return ::ioctl(fd, SIOCOUTQ, &unconfirmed) == 0 && unconfirmed <= 1;
}

// The response has no length, so closing the connection ends it (RFC 9112, 6.3).
void HttpSession::begin(HttpResponse head, Sent begun) {
  stream_.next_layer().expires_never();
  endless_ = true;
  if (!in_parts_) watch();
  send(head_of(head, 11, false, std::nullopt), std::move(begun));
}

void HttpSession::watch() {
  stream_.tcp().async_read_some(asio::buffer(discarded_), [self = std::weak_ptr(shared_from_this())](
                                                              const ErrorCode& error, std::size_t) {
    const auto session = self.lock();
    if (session == nullptr) return;
    session->gone_ = static_cast<bool>(error);
    if (!error) session->watch();
  });
}

void HttpSession::open_socket(Sent opened) {
  socket_ = WebSocket::open(std::move(stream_), parser_->get(), shared_from_this(), std::move(opened));
}

void HttpSession::send(std::string part, Sent sent) {
  if (socket_ != nullptr) return socket_->send(std::move(part), shared_from_this(), std::move(sent));
  if (gone_) return post([sent = std::move(sent)] { sent(false); });
  body_ = std::move(part);
  expire_after(std::chrono::nanoseconds(shared_.limits.response_timeout));
  write_all(body_, {},
            [self = shared_from_this(), sent = std::move(sent)](const ErrorCode& error, std::size_t) {
              self->gone_ = self->gone_ || error;
              sent(!error);
            });
}

void HttpSession::close() {
  if (socket_ != nullptr) return socket_->close(shared_from_this());
  stream_.next_layer().close();
}

void HttpSession::receive(Received received) {
  if (in_parts_) return receive_part(std::move(received));
  socket_->receive(shared_from_this(), std::move(received));
}

}  // namespace esc::ops
