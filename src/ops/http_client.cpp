#include "esc/ops/http_client.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <optional>
#include <span>
#include <utility>

#include "curl_request.h"
#include "esc/ops/timer.h"

namespace esc::ops {
namespace {

// While this option is on, close(2) resets the connection. So does the end of the process.
void set_reset_on_close(int socket, bool on) {
  const linger option{.l_onoff = on ? 1 : 0, .l_linger = 0};
  (void)::setsockopt(socket, SOL_SOCKET, SO_LINGER, &option, sizeof option);
}

}  // namespace

// Drives one request through libcurl's multi interface. libcurl's sockets are in an epoll set, and the event
// loop waits for that set, so Asio never owns a descriptor that libcurl closes. The callbacks from libcurl do
// not allocate, because an exception must not pass through C code.
class HttpClient::Transfer : public std::enable_shared_from_this<Transfer> {
 public:
  explicit Transfer(boost::asio::io_context& context) : sockets_(context), timer_(context) {}
  ~Transfer() {
    release_curl();
    if (socket_ >= 0) ::close(socket_);
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  void start(const HttpClientOptions& options, HttpRequest request, Done done) {
    done_ = std::move(done);
    connect_timeout_ = std::min(options.connect_timeout, options.total_timeout);
    total_timeout_ = options.total_timeout;
    request_.emplace(options, std::move(request));
    request_->set(CURLOPT_OPENSOCKETFUNCTION, &on_open);
    request_->set(CURLOPT_OPENSOCKETDATA, this);
    request_->set(CURLOPT_PREREQFUNCTION, &on_connected);
    request_->set(CURLOPT_PREREQDATA, this);
    request_->set(CURLOPT_CLOSESOCKETFUNCTION, &on_close);
    request_->set(CURLOPT_CLOSESOCKETDATA, this);
    if (request_->setup_result() != CURLE_OK) {
      result_ = request_->setup_result();
    } else if (!add_to_multi()) {
      result_ = CURLE_FAILED_INIT;
    }
    step_after(0);
  }

  [[nodiscard]] bool connected() const { return connected_; }

  void close() {
    if (socket_ < 0) return;
    set_reset_on_close(socket_, false);
    ::close(std::exchange(socket_, -1));
  }

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] bool add_to_multi() {
    const int set = ::epoll_create1(EPOLL_CLOEXEC);
    if (set < 0) return false;
    boost::system::error_code error;
    sockets_.assign(set, error);
    if (error) {
      ::close(set);
      return false;
    }
    multi_ = curl_multi_init();
    return multi_ != nullptr && curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &on_watch) == CURLM_OK &&
           curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this) == CURLM_OK &&
           curl_multi_add_handle(multi_, request_->handle()) == CURLM_OK;
  }

  // After this call libcurl has given up all its sockets.
  void release_curl() {
    if (multi_ != nullptr) (void)curl_multi_remove_handle(multi_, request_->handle());
    request_.reset();
    if (multi_ != nullptr) (void)curl_multi_cleanup(std::exchange(multi_, nullptr));
    boost::system::error_code ignored;
    sockets_.close(ignored);
  }

  void step() {
    if (!request_) return;
    if (!result_) run_curl();
    if (!result_ && time_left() <= 0) result_ = CURLE_OPERATION_TIMEDOUT;
    if (!result_) return wait();
    Result<HttpResponse> response = request_->take_response(*result_);
    release_curl();
    timer_.cancel();
    if (!response && socket_ >= 0) ::close(std::exchange(socket_, -1));
    std::exchange(done_, nullptr)(std::move(response));
  }

  // Lets libcurl handle its ready sockets and its expired timers.
  void run_curl() {
    const auto act_on = [this](curl_socket_t socket) {
      int running = 0;
      if (!result_ && curl_multi_socket_action(multi_, socket, 0, &running) != CURLM_OK)
        result_ = CURLE_OUT_OF_MEMORY;
    };
    std::array<epoll_event, 4> events{};
    const int ready = ::epoll_wait(sockets_.native_handle(), events.data(), int{events.size()}, 0);
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(ready, 0))))
      act_on(event.data.fd);
    act_on(CURL_SOCKET_TIMEOUT);
    int queued = 0;
    const CURLMsg* const message = curl_multi_info_read(multi_, &queued);
    if (message != nullptr && message->msg == CURLMSG_DONE) result_ = message->data.result;
  }

  [[nodiscard]] Nanos time_left() const {
    const Nanos elapsed = began_ ? std::chrono::nanoseconds(Clock::now() - *began_).count() : 0;
    return (connected_ ? total_timeout_ : connect_timeout_) - elapsed;
  }

  void wait() {
    long curl_ms = -1;
    (void)curl_multi_timeout(multi_, &curl_ms);
    step_after(curl_ms < 0 ? time_left() : std::min(time_left(), curl_ms * kMillisecond));
    if (std::exchange(watching_, true)) return;
    sockets_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                        [weak = weak_from_this()](const boost::system::error_code&) {
                          const auto self = weak.lock();
                          if (self == nullptr) return;
                          self->watching_ = false;
                          self->step();
                        });
  }

  void step_after(Nanos time) {
    timer_.wait(time, [weak = weak_from_this()](bool expired) {
      if (const auto self = weak.lock(); self != nullptr && expired) self->step();
    });
  }

  static int on_watch(CURL*, curl_socket_t socket, int what, void* self, void*) noexcept {
    const int set = static_cast<Transfer*>(self)->sockets_.native_handle();
    (void)::epoll_ctl(set, EPOLL_CTL_DEL, socket, nullptr);
    if (what == CURL_POLL_REMOVE) return 0;
    epoll_event event{.events = 0, .data = {.fd = socket}};
    if ((what & CURL_POLL_IN) != 0) event.events |= EPOLLIN;
    if ((what & CURL_POLL_OUT) != 0) event.events |= EPOLLOUT;
    return ::epoll_ctl(set, EPOLL_CTL_ADD, socket, &event);
  }

  // libcurl's own sockets would stay open when the node restarts itself with exec.
  static curl_socket_t on_open(void* self, curlsocktype, curl_sockaddr* address) noexcept {
    auto& transfer = *static_cast<Transfer*>(self);
    if (!transfer.began_) transfer.began_ = Clock::now();
    const int socket = ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    if (socket >= 0) set_reset_on_close(socket, true);
    return socket;
  }

  static int on_connected(void* self, char*, char*, int, int) noexcept {
    static_cast<Transfer*>(self)->connected_ = true;
    return CURL_PREREQFUNC_OK;
  }

  // Keeps the socket of the request. libcurl closes those of failed attempts before on_connected().
  static int on_close(void* self, curl_socket_t socket) noexcept {
    auto& transfer = *static_cast<Transfer*>(self);
    if (!transfer.connected_ || transfer.socket_ >= 0) return ::close(socket) == 0 ? 0 : 1;
    transfer.socket_ = socket;
    return 0;
  }

  boost::asio::posix::stream_descriptor sockets_;  // the epoll set
  Timer timer_;
  std::optional<CurlRequest> request_;  // empty before and after the transfer
  CURLM* multi_ = nullptr;
  Done done_;
  Nanos connect_timeout_ = 0;
  Nanos total_timeout_ = 0;
  std::optional<Clock::time_point> began_;  // when the name lookup ended
  std::optional<CURLcode> result_;
  int socket_ = -1;  // the connection, after libcurl has given it up
  bool connected_ = false;
  bool watching_ = false;  // a wait for sockets_ is pending
};

HttpClient::HttpClient(boost::asio::io_context& context) : transfer_(std::make_shared<Transfer>(context)) {}
HttpClient::~HttpClient() = default;

void HttpClient::send(const HttpClientOptions& options, HttpRequest request, Done done) {
  transfer_->start(options, std::move(request), std::move(done));
}

bool HttpClient::connected() const {
  return transfer_->connected();
}

void HttpClient::close() {
  transfer_->close();
}

}  // namespace esc::ops
