// TlsNet over real sockets, with the handshake on a thread of its own.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "certificate.h"
#include "client.h"
#include "esc/io/kernel_loop.h"
#include "esc/tls/tls_net.h"

namespace esc::tls::test {
namespace {

constexpr ListenerId kTlsListener{0};

// Runs steps beside the core.
class Aside {
 public:
  explicit Aside(io::Loop& loop) : loop_(loop), thread_([this] { work(); }) {}
  ~Aside() {
    give(nullptr);
    thread_.join();
  }
  void give(Step* step) {
    const std::lock_guard lock(mutex_);
    given_.push_back(step);
    wake_.notify_one();
  }
  void take() {
    std::vector<Step*> steps;
    {
      const std::lock_guard lock(mutex_);
      steps.swap(done_);
    }
    for (Step* const step : steps) step->done();
  }

 private:
  void work() {
    while (true) {
      std::unique_lock lock(mutex_);
      wake_.wait(lock, [this] { return !given_.empty(); });
      Step* const step = given_.front();
      given_.erase(given_.begin());
      if (step == nullptr) return;
      lock.unlock();
      step->run();
      lock.lock();
      done_.push_back(step);
      loop_.wake();
    }
  }
  io::Loop& loop_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<Step*> given_;
  std::vector<Step*> done_;
  std::thread thread_;
};

// Says back what it hears.
struct Echo : io::ConnectionHandler, io::AcceptHandler {
  explicit Echo(io::Net& through) : net(through) {}
  void on_accepted(io::AcceptedSocket socket) override { id = *net.adopt(socket, *this); }
  void on_received(ByteView bytes, io::ReceiveLoan loan) override {
    waiting += as_text(bytes);
    net.release(loan);
    push();
  }
  void on_sent() override {
    sending.clear();
    push();
  }
  void on_closed(Errc) override { closed = true; }
  void push() {
    if (!sending.empty() || waiting.empty()) return;
    sending.swap(waiting);
    const struct iovec piece{sending.data(), sending.size()};
    net.send(id, {&piece, 1});
  }
  io::Net& net;
  io::ConnectionId id;
  std::string waiting;
  std::string sending;
  bool closed = false;
};

// A blocking client: what it has heard when it has said all.
std::string talk(std::uint16_t port, const std::string& text) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
  SSL* const ssl = SSL_new(context);
  SSL_set_fd(ssl, fd);
  EXPECT_EQ(SSL_connect(ssl), 1);
  std::string heard;
  for (std::size_t at = 0; at < text.size();) {
    const auto step = static_cast<int>(std::min<std::size_t>(100'000, text.size() - at));
    if (SSL_write(ssl, text.data() + at, step) != step) break;
    at += static_cast<std::size_t>(step);
    while (heard.size() < at) {
      std::string piece(100'000, '\0');
      const int count = SSL_read(ssl, piece.data(), static_cast<int>(piece.size()));
      if (count <= 0) return "cut";
      heard += piece.substr(0, static_cast<std::size_t>(count));
    }
  }
  SSL_shutdown(ssl);
  SSL_free(ssl);
  SSL_CTX_free(context);
  ::close(fd);
  return heard;
}

TEST(TlsOverSockets, a_client_is_served_while_another_thread_shakes_hands) {
  auto loop = io::KernelLoop::create({});
  ASSERT_TRUE(loop) << loop.error().message;
  Aside aside(**loop);
  TlsNet net(
      **loop, **loop, {},
      {.listeners = {{.credentials = &credentials()}}, .give_away = [&](Step& step) { aside.give(&step); }});
  Echo echo(net);
  const auto port = net.listen("127.0.0.1", 0, kTlsListener, echo);
  ASSERT_TRUE(port);
  const std::string text = pattern(3'000'000);
  std::string heard;
  std::atomic<bool> ended = false;
  std::thread client([&] {
    heard = talk(*port, text);
    ended = true;
  });
  while (!ended || !echo.closed) {
    aside.take();
    (*loop)->poll((*loop)->now() + 10 * kMillisecond);
  }
  client.join();
  EXPECT_EQ(heard, text);
}

}  // namespace
}  // namespace esc::tls::test
