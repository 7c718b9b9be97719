// The listener with TLS: the same pages, and clients that end in every way.
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/time.h>

#include <array>
#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client.h"
#include "esc/ops/http_site.h"
#include "tls/certificate.h"

namespace esc::ops::test {
namespace {

constexpr std::size_t kLongPageBytes = std::size_t{4} * 1024 * 1024;

// OpenSSL's own client. Nothing waits longer than half a minute.
class TlsClient {
 public:
  explicit TlsClient(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    (void)std::signal(SIGPIPE, SIG_IGN);
    const timeval time_limit{.tv_sec = 30, .tv_usec = 0};
    (void)::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &time_limit, sizeof time_limit);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    SSL_set_fd(session_.get(), fd_);
    EXPECT_EQ(SSL_connect(session_.get()), 1);
  }
  ~TlsClient() { ::close(fd_); }
  TlsClient(const TlsClient&) = delete;
  TlsClient& operator=(const TlsClient&) = delete;

  void ask(const std::string& path) {
    const std::string text = "GET " + path + " HTTP/1.1\r\nHost: node\r\n\r\n";
    EXPECT_EQ(SSL_write(session_.get(), text.data(), static_cast<int>(text.size())),
              static_cast<int>(text.size()));
  }
  // The next `bytes`, or what came before the end.
  std::string take(std::size_t bytes) {
    std::string text(bytes, '\0');
    std::size_t filled = 0;
    while (filled < bytes) {
      last_ = SSL_read(session_.get(), text.data() + filled, static_cast<int>(bytes - filled));
      if (last_ <= 0) break;
      filled += static_cast<std::size_t>(last_);
    }
    text.resize(filled);
    return text;
  }
  // One whole answer with a length, and nothing behind it.
  std::string take_response() {
    std::string head;
    while (!head.ends_with("\r\n\r\n")) {
      const std::string next = take(1);
      if (next.empty()) return head;
      head += next;
    }
    const std::size_t at = head.find("Content-Length: ");
    return at == std::string::npos ? head : head + take(std::stoul(head.substr(at + 16)));
  }
  // The server has said that nothing is missing.
  [[nodiscard]] bool ended_in_order() const {
    return SSL_get_error(session_.get(), last_) == SSL_ERROR_ZERO_RETURN;
  }
  void wait_for_bytes() const {
    pollfd wait{.fd = fd_, .events = POLLIN, .revents = 0};
    EXPECT_EQ(::poll(&wait, 1, 30'000), 1);
  }
  [[nodiscard]] std::string name_of_server() const {
    X509* const certificate = SSL_get1_peer_certificate(session_.get());
    char name[64] = "";
    X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
    X509_free(certificate);
    return name;
  }

 private:
  struct Free {
    void operator()(SSL* session) const { SSL_free(session); }
    void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  };
  int fd_;
  int last_ = 0;
  std::unique_ptr<SSL_CTX, Free> context_{SSL_CTX_new(TLS_client_method())};
  std::unique_ptr<SSL, Free> session_{SSL_new(context_.get())};
};

// /stream ends after one message. For other paths, the site records whether the client read the response.
class Teller final : public HttpSite {
 public:
  void begin(boost::asio::io_context&) override {}
  std::optional<HttpResponse> reject(const HttpRequest&) override { return std::nullopt; }
  bool streams(const HttpRequest&) override { return false; }
  bool guards(std::string_view path) override { return path == "/guarded"; }
  void serve(std::shared_ptr<HttpExchange> exchange) override {
    if (exchange->request().target == "/guarded")
      return exchange->respond({.content_type = "text/plain", .body = "by the site\n"});
    if (exchange->request().target == "/stream") {
      return exchange->begin({.content_type = "text/event-stream", .body = {}},
                             [exchange](bool) { exchange->send("data: 1\n\n", [exchange](bool) {}); });
    }
    exchange->deliver({.content_type = "text/plain", .body = "events"}, [this, exchange](bool) {
      exchange->confirm([this, exchange](bool is_taken) { taken.at(asked_++).set_value(is_taken); });
    });
  }
  std::array<std::promise<bool>, 2> taken;  // of the first, of the second

 private:
  std::size_t asked_ = 0;
};

class HttpsTest : public ::testing::Test {
 protected:
  void serve(HttpLimits limits = {}) {
    use_certificate("first");
    std::vector<HttpPage> pages;
    pages.push_back({.path = "/hello", .meaning = "says hello", .make = []() -> HttpResponse {
                       return {.content_type = "text/plain", .body = "hello\n"};
                     }});
    pages.push_back({.path = "/long", .meaning = "is long", .make = []() -> HttpResponse {
                       return {.content_type = "text/plain", .body = std::string(kLongPageBytes, 'x')};
                     }});
    pages.push_back({.path = "/guarded", .meaning = "is not for all", .make = []() -> HttpResponse {
                       return {.content_type = "text/plain", .body = "by the page\n"};
                     }});
    auto started =
        HttpServer::start({.host = "127.0.0.1", .port = 0, .credentials = &credentials, .limits = limits},
                          std::move(pages), site);
    ASSERT_TRUE(started) << started.error().message;
    server = std::move(*started);
  }
  void use_certificate(const std::string& name) {
    const tls::test::Pem pem = tls::test::make_certificate(name);
    ASSERT_TRUE(credentials.use(pem.certificate, pem.key));
  }

  tls::Credentials credentials;
  std::shared_ptr<Teller> site = std::make_shared<Teller>();
  std::unique_ptr<HttpServer> server;
};

TEST_F(HttpsTest, answers_one_request_after_the_other_of_any_length) {
  serve();
  TlsClient client(server->port());
  for (int i = 0; i < 3; ++i) {
    client.ask("/hello");
    EXPECT_TRUE(client.take_response().ends_with("\r\n\r\nhello\n"));
    client.ask("/long");
    EXPECT_GT(client.take_response().size(), kLongPageBytes);
  }
}

TEST_F(HttpsTest, lets_the_site_answer_for_a_page_that_it_guards) {
  serve();
  TlsClient client(server->port());
  client.ask("/guarded");
  EXPECT_TRUE(client.take_response().ends_with("\r\n\r\nby the site\n"));
}

TEST_F(HttpsTest, tells_who_speaks_plainly_what_to_do) {
  serve();
  Client plain(server->port());
  const Response response = plain.get("/hello");
  EXPECT_EQ(response.status, 400);
  EXPECT_NE(response.body.find("https://"), std::string::npos) << response.body;
  EXPECT_TRUE(plain.closed_within(30'000));
}

TEST_F(HttpsTest, closes_connections_that_do_not_finish_the_handshake_in_time) {
  serve({.request_timeout = 200 * kMillisecond});
  Client silent(server->port());
  Client half(server->port());
  half.send(std::string_view("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11));
  EXPECT_TRUE(silent.closed_within(30'000));
  EXPECT_TRUE(half.closed_within(30'000));
}

TEST_F(HttpsTest, shows_a_renewed_certificate_to_new_clients) {
  serve();
  TlsClient old(server->port());
  EXPECT_EQ(old.name_of_server(), "first");
  use_certificate("second");
  EXPECT_EQ(TlsClient(server->port()).name_of_server(), "second");
  old.ask("/hello");
  EXPECT_TRUE(old.take_response().ends_with("hello\n"));
}

TEST_F(HttpsTest, a_stream_that_is_over_ends_with_the_word_that_nothing_is_missing) {
  serve();
  TlsClient client(server->port());
  client.ask("/stream");
  EXPECT_TRUE(client.take(1'000'000).ends_with("data: 1\n\n"));
  EXPECT_TRUE(client.ended_in_order());
}

TEST_F(HttpsTest, knows_whether_a_client_has_taken_its_answer) {
  serve();
  {
    TlsClient reads(server->port());
    reads.ask("/events");
    EXPECT_TRUE(reads.take_response().ends_with("events"));
  }
  EXPECT_TRUE(site->taken[0].get_future().get());
  {
    TlsClient leaves(server->port());
    leaves.ask("/events");
    leaves.wait_for_bytes();
  }
  EXPECT_FALSE(site->taken[1].get_future().get());
}

}  // namespace
}  // namespace esc::ops::test
