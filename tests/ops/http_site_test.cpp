// How the server passes request bodies to a site and frames the site's responses.
#include "esc/ops/http_site.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client.h"

namespace esc::ops::test {
namespace {

// Responds with the body of the request. It takes chunked bodies for /parts part by part.
class EchoSite final : public HttpSite {
 public:
  void begin(boost::asio::io_context&) override {}
  std::optional<HttpResponse> reject(const HttpRequest&) override { return std::nullopt; }
  bool streams(const HttpRequest& head) override { return head.target == "/parts"; }
  void serve(std::shared_ptr<HttpExchange> exchange) override {
    const HttpRequest& request = exchange->request();
    if (request.target == "/parts") return collect(exchange, "");
    exchange->respond({.status = request.target == "/empty" ? 204U : 200U, .body = request.body});
  }

 private:
  static void collect(const std::shared_ptr<HttpExchange>& exchange, std::string body) {
    exchange->receive([exchange, body = std::move(body)](const std::optional<std::string>& part) {
      if (part) return collect(exchange, body + *part);
      exchange->respond({.body = body});
    });
  }
};

class HttpSiteTest : public ::testing::Test {
 protected:
  static constexpr std::uint32_t kBodyBytesMax = 100'000;

  static std::string chunked(const std::string& target, int chunks) {
    std::string text = "POST " + target + " HTTP/1.1\r\nHost: n\r\nTransfer-Encoding: chunked\r\n\r\n";
    for (int i = 0; i < chunks; ++i) text += "c350\r\n" + std::string(kBodyBytesMax / 2, 'x') + "\r\n";
    return text + "0\r\n\r\n";
  }

  const std::unique_ptr<HttpServer> server =
      HttpServer::start({.host = "127.0.0.1", .limits = {.body_bytes_max = kBodyBytesMax}}, {},
                        std::make_shared<EchoSite>())
          .value();
  Client client{server->port()};
};

TEST_F(HttpSiteTest, passes_bodies_of_every_framing_on_one_connection) {
  const std::string body(kBodyBytesMax, 'x');
  client.send("POST / HTTP/1.1\r\nHost: n\r\nContent-Length: 100000\r\n\r\n" + body);
  EXPECT_TRUE(client.receive().body == body);
  EXPECT_TRUE(client.send(chunked("/parts", 4)).receive().body == body + body) << "parts have no limit";
  EXPECT_TRUE(client.send(chunked("/", 2)).receive().body == body);
  EXPECT_EQ(client.get("/").status, 200);
  EXPECT_EQ(client.send(chunked("/", 3)).receive().status, 413) << "the limit applies again";
}

// Python's http.client and Java's HttpURLConnection read no response after a failed write.
TEST_F(HttpSiteTest, lets_a_client_finish_sending_a_rejected_request) {
  const std::string large(32 * kMiB, 'x');  // more than the socket buffers hold
  const std::string sized = "Content-Length: " + std::to_string(large.size()) + "\r\n\r\n" + large;
  const std::pair<std::string, int> requests[] = {{"POST / HTTP/1.1\r\nHost: n\r\n" + sized, 413},
                                                  {chunked("/", 600), 413},
                                                  {"POST / HTTP/1.1\r\nHost: n\r\nHost\r\n" + sized, 400},
                                                  {"GET / HTTP/1.1\r\nHost: n\r\nCookie: " + large, 431}};
  for (const auto& [request, status] : requests) {
    Client sender(server->port());
    EXPECT_FALSE(sender.send(request).send_failed()) << status;
    EXPECT_EQ(sender.receive().status, status);
  }
}

TEST_F(HttpSiteTest, sends_100_continue_to_a_client_that_waits_for_it) {
  client.send("POST / HTTP/1.1\r\nHost: n\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_EQ(client.receive_head(), "HTTP/1.1 100 Continue\r\n");
  EXPECT_EQ(client.send("ab").receive().body, "ab");
}

TEST_F(HttpSiteTest, sends_neither_a_length_nor_a_body_with_204) {
  const std::string head =
      client.send("POST /empty HTTP/1.1\r\nHost: n\r\nContent-Length: 2\r\n\r\nab").receive_head();
  EXPECT_TRUE(head.starts_with("HTTP/1.1 204 No Content\r\n") && !head.contains("Content-Length")) << head;
  EXPECT_TRUE(client.get("/").head.starts_with("HTTP/1.1 200 OK\r\n"));
}

TEST_F(HttpSiteTest, sends_a_connection_header_where_the_default_of_the_version_does_not_apply) {
  EXPECT_FALSE(client.get("/").has("Connection:"));
  const Response old = client.send("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n").receive();
  EXPECT_TRUE(old.has("HTTP/1.0 200 OK\r\n") && old.has("Connection: keep-alive\r\n")) << old.head;
  const Response last = client.send("GET / HTTP/1.1\r\nHost: n\r\nConnection: close\r\n\r\n").receive();
  EXPECT_TRUE(last.has("Connection: close\r\n")) << last.head;
}

}  // namespace
}  // namespace esc::ops::test
