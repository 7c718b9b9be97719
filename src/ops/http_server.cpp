#include "esc/ops/http_server.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <exception>
#include <string_view>
#include <thread>
#include <utility>

#include "esc/io/listen.h"
#include "esc/obs/http_usage.h"
#include "esc/ops/http_site.h"
#include "esc/ops/timer.h"
#include "http_session.h"

namespace esc::ops {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

constexpr std::uint32_t kBacklog = 512;
constexpr Nanos kAcceptPause = 100 * kMillisecond;  // when descriptors have run out
constexpr std::string_view kTooManyConnections =
    "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\n"
    "Content-Type: application/json\r\nContent-Length: 51\r\n\r\n"
    R"({"error_code":503,"message":"too many connections"})";

}  // namespace

class HttpServer::Impl {
 public:
  Impl(HttpOptions options, std::vector<HttpPage> pages, std::shared_ptr<HttpSite> site)
      : options_(std::move(options)),
        site_(std::move(site)),
        shared_{.limits = options_.limits,
                .pages = std::move(pages),
                .site = site_.get(),
                .credentials = options_.credentials,
                .usage = options_.usage} {}
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
    site_.reset();  // before the context that it uses
  }

  [[nodiscard]] Status start() {
    // Asio would open the socket without close-on-exec, and a node may restart itself with exec.
    const auto listener = io::open_listening_socket(options_.host, options_.port, kBacklog);
    if (!listener) return std::unexpected(listener.error());
    ErrorCode error;
    acceptor_.assign(listener->family == AF_INET6 ? tcp::v6() : tcp::v4(), listener->fd, error);
    if (error) {
      ::close(listener->fd);
      return fail(errc_from_errno(error.value()), "cannot wait for connections: " + error.message());
    }
    port_ = listener->port;
    if (site_ != nullptr) site_->begin(context_);
    accept();
    thread_ = std::thread([this] { run(); });
    return {};
  }

  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  void run() {
    if (options_.prepare_thread) options_.prepare_thread();
    while (!context_.stopped()) {
      try {
        context_.run();
      } catch (const std::exception&) {
        // A handler ran out of memory. Its connection is closed, and the other connections continue.
      }
    }
  }

  void accept() {
    acceptor_.async_accept([this](const ErrorCode& error, tcp::socket socket) {
      if (error) return pause();
      accept();
      admit(std::move(socket));
    });
  }

  void pause() {
    retry_.wait(kAcceptPause, [this](bool) { accept(); });
  }

  void admit(tcp::socket socket) {
    const int fd = socket.native_handle();
    (void)::fcntl(fd, F_SETFD, FD_CLOEXEC);
    if (shared_.connections >= options_.limits.connections_max) {
      if (ErrorCode gone; options_.usage != nullptr) {
        options_.usage->reject(obs::HttpUsage::Limit::connections,
                               "host " + socket.remote_endpoint(gone).address().to_string());
      }
      if (options_.credentials != nullptr) return;  // a TLS client cannot read a plaintext response
      // This is best effort. The response normally fits into the new connection's empty send buffer.
      (void)::send(fd, kTooManyConnections.data(), kTooManyConnections.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
      return;
    }
    ErrorCode ignored;
    socket.set_option(tcp::no_delay(true), ignored);
    std::make_shared<HttpSession>(shared_, std::move(socket))->start();
  }

  const HttpOptions options_;
  std::shared_ptr<HttpSite> site_;
  HttpShared shared_;  // outlives the sessions, whose handlers the context owns
  asio::io_context context_{1};
  tcp::acceptor acceptor_{context_};
  Timer retry_{context_};
  std::uint16_t port_ = 0;
  std::thread thread_;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

Result<std::unique_ptr<HttpServer>> HttpServer::start(HttpOptions options, std::vector<HttpPage> pages,
                                                      std::shared_ptr<HttpSite> site) {
  auto impl = std::make_unique<Impl>(std::move(options), std::move(pages), std::move(site));
  if (Status status = impl->start(); !status) return std::unexpected(std::move(status.error()));
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

std::uint16_t HttpServer::port() const {
  return impl_->port();
}

}  // namespace esc::ops
