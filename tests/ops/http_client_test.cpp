// HttpClient and https_get against servers on loopback.
#include "esc/ops/http_client.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/ops/https_get.h"
#include "esc/ops/timer.h"
#include "scripted_server.h"
#include "tls/certificate.h"

namespace esc::ops::test {
namespace {

using End = ScriptedServer::End;

constexpr Nanos kNever = 3600 * kSecond;

std::array<const tls::Credentials*, 2> with_and_without_tls() {
  return {&tls::test::credentials(), nullptr};
}

// Restores the environment and removes the files of the test.
class EnvironmentTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(directory.data()), nullptr); }
  void TearDown() override {
    for (const auto& [name, value] : before_) assign(name, value);
    std::filesystem::remove_all(directory);
  }
  // The environment is not thread-safe, so a test sets it before it starts a thread.
  void set_variable(const std::string& name, const std::optional<std::string>& value) {
    const char* const old = std::getenv(name.c_str());
    before_.try_emplace(name, old == nullptr ? std::nullopt : std::optional<std::string>(old));
    assign(name, value);
  }

  std::string directory = std::filesystem::temp_directory_path() / "esc-http-client-XXXXXX";

 private:
  static void assign(const std::string& name, const std::optional<std::string>& value) {
    EXPECT_EQ(value ? ::setenv(name.c_str(), value->c_str(), 1) : ::unsetenv(name.c_str()), 0);
  }
  std::map<std::string, std::optional<std::string>> before_;
};

class HttpClientTest : public EnvironmentTest {
 protected:
  void start(const std::string& address, HttpRequest request = {.method = "GET", .target = "/"}) {
    options.authority = address;
    response.reset();
    http = std::make_unique<HttpClient>(context);
    http->send(options, std::move(request), [this](Result<HttpResponse> got) { response = std::move(got); });
    EXPECT_FALSE(response) << "the callback ran within send()";
    context.restart();
  }
  Result<HttpResponse> fetch(const std::string& address,
                             HttpRequest request = {.method = "GET", .target = "/"}) {
    start(address, std::move(request));
    context.run();
    return response.value_or(fail(Errc::busy, "the callback did not run"));
  }
  // Errc::ok stands for a response.
  Errc result_of(ScriptedServer::Script script) {
    ScriptedServer server(std::move(script));
    const auto got = fetch(server.address());
    http.reset();
    return got ? Errc::ok : got.error().code;
  }
  // The bytes that the server receives, with "SERVER" in place of its address.
  std::string sent_for(HttpRequest request) {
    ScriptedServer server({.response = ok_response("")});
    EXPECT_TRUE(fetch(server.address(), std::move(request)));
    http.reset();
    std::string text = server.finish().request;
    const std::size_t at = text.find(server.address());
    return at == std::string::npos ? text : text.replace(at, server.address().size(), "SERVER");
  }

  boost::asio::io_context context;
  HttpClientOptions options{.security = HttpSecurity::plaintext,
                            .body_bytes_max = 1000,
                            .connect_timeout = kNever,
                            .total_timeout = kNever};
  std::unique_ptr<HttpClient> http;
  std::optional<Result<HttpResponse>> response;
};

TEST_F(HttpClientTest, sends_the_target_unchanged_and_adds_no_default_headers) {
  EXPECT_EQ(sent_for({.method = "GET", .target = "/a/../b//%2e%2F{1}\xc3\xa9?q=[x]#y"}),
            "GET /a/../b//%2e%2F{1}\xc3\xa9?q=[x]#y HTTP/1.1\r\nHost: SERVER\r\nConnection: close\r\n\r\n");
  EXPECT_EQ(sent_for({.method = "POST", .target = "/"}),
            "POST / HTTP/1.1\r\nHost: SERVER\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
}

TEST_F(HttpClientTest, copies_all_headers_except_those_about_the_connection_and_the_framing) {
  const std::string body("a\0b", 3);
  EXPECT_EQ(sent_for({.method = "GET",
                      .target = "/",
                      .fields = {{"host", "other"},
                                 {"accept", "a"},
                                 {"accept", "b"},
                                 {"X-Empty", ""},
                                 {"Content-Type", "c"},
                                 {"Cookie", "d=e"},
                                 {"CONNECTION", "keep-alive"},
                                 {"content-length", "99"},
                                 {"Transfer-Encoding", "chunked"},
                                 {"Expect", "100-continue"}},
                      .body = body}),
            "GET / HTTP/1.1\r\nHost: SERVER\r\naccept: a\r\naccept: b\r\nX-Empty:\r\nContent-Type: c\r\n"
            "Cookie: d=e\r\nConnection: close\r\nContent-Length: 3\r\n\r\n" +
                body);
}

TEST_F(HttpClientTest, transfers_large_bodies_in_both_directions_without_expect) {
  const std::string body(2 * kMiB, 'x');
  options.body_bytes_max = body.size();
  for (const tls::Credentials* credentials : with_and_without_tls()) {
    options.security = credentials == nullptr ? HttpSecurity::plaintext : HttpSecurity::unverified_tls;
    ScriptedServer server({.response = ok_response(body), .credentials = credentials});
    const auto got = fetch(server.address(), {.method = "PUT", .target = "/", .body = body});
    EXPECT_TRUE(got && got->body == body);
    http.reset();
    EXPECT_TRUE(server.finish().request == "PUT / HTTP/1.1\r\nHost: " + server.address() +
                                               "\r\nConnection: close\r\nContent-Length: 2097152\r\n\r\n" +
                                               body);
  }
}

TEST_F(HttpClientTest, trusts_only_a_server_that_has_the_node_key) {
  tls::LinkKeys keys("new secret", "old secret", tls::KeyUse::internal_clients);
  tls::Credentials credentials(
      std::make_shared<tls::LinkKeys>("old secret", "", tls::KeyUse::internal_clients));
  const tls::test::Pem pem = tls::test::make_certificate();
  ASSERT_TRUE(credentials.use(pem.certificate, pem.key));
  options.security = HttpSecurity::node_key;
  for (const bool previous : {false, true}) {
    options.node_key = {.keys = &keys, .previous = previous};
    ScriptedServer server({.response = ok_response(""), .credentials = &credentials});
    EXPECT_EQ(fetch(server.address()).has_value(), previous);
    http.reset();
    EXPECT_EQ(server.finish().request.empty(), !previous);
  }
}

TEST_F(HttpClientTest, expects_no_body_after_head) {
  ScriptedServer server({.response = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n"});
  const auto got = fetch(server.address(), {.method = "HEAD", .target = "/"});
  EXPECT_TRUE(got && got->status == 200 && got->body.empty());
  http.reset();
  EXPECT_TRUE(server.finish().request.starts_with("HEAD / HTTP/1.1\r\n"));
}

TEST_F(HttpClientTest, returns_a_redirect_and_an_encoded_body_as_they_are) {
  ScriptedServer other({.response = ok_response("")});
  ScriptedServer server({.response = "HTTP/1.1 302 Found\r\nLocation: http://" + other.address() +
                                     "/\r\nContent-Type: a/b; c=d\r\nContent-Encoding: gzip\r\n"
                                     "Content-Length: 3\r\n\r\nraw"});
  const HttpResponse got = fetch(server.address()).value_or(HttpResponse{});
  http.reset();
  EXPECT_EQ(got.status, 302U);
  EXPECT_EQ(got.content_type, "a/b; c=d");
  EXPECT_EQ(got.body, "raw");
  EXPECT_EQ(other.finish().end, End::no_connection);
}

TEST_F(HttpClientTest, ignores_proxy_variables_and_netrc) {
  const client::test::Port proxy;  // refuses connections
  for (const char* name : {"http_proxy", "all_proxy"}) set_variable(name, "http://" + proxy.address());
  for (const char* name : {"no_proxy", "NO_PROXY"}) set_variable(name, std::nullopt);
  set_variable("HOME", directory);
  std::ofstream(directory + "/.netrc") << "default login ann password secret\n";
  EXPECT_EQ(sent_for({.method = "GET", .target = "/"}),
            "GET / HTTP/1.1\r\nHost: SERVER\r\nConnection: close\r\n\r\n");
}

TEST_F(HttpClientTest, limits_the_size_of_the_body_and_of_the_header) {
  const std::string full(options.body_bytes_max, 'x');
  const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3e8\r\n" + full + "\r\n";
  EXPECT_EQ(result_of({.response = ok_response(full)}), Errc::ok);
  EXPECT_EQ(result_of({.response = chunked + "0\r\n\r\n"}), Errc::ok);
  EXPECT_EQ(result_of({.response = "HTTP/1.1 200 OK\r\nContent-Length: 1001\r\n\r\n"}), Errc::too_large);
  EXPECT_EQ(result_of({.response = chunked + "1\r\nx\r\n0\r\n\r\n"}), Errc::too_large);
  EXPECT_EQ(result_of({.response = "HTTP/1.1 200 OK\r\n\r\nx" + full, .half_close = true}), Errc::too_large);
  std::string header = "HTTP/1.1 200 OK\r\n";
  for (int i = 0; i < 9; ++i) header += "X-Long: " + full + "\r\n";
  EXPECT_EQ(result_of({.response = header + "Content-Length: 0\r\n\r\n"}), Errc::too_large);
}

TEST_F(HttpClientTest, fails_if_the_response_is_incomplete_or_not_http) {
  for (const char* text : {"", "hello\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nab",
                           "HTTP/1.1 200 OK\r\nContent-Le", "HTTP/1.1 200 OK\r\nContent-Type: a/b\r\n"})
    EXPECT_EQ(result_of({.response = text, .half_close = true}), Errc::closed) << text;
}

TEST_F(HttpClientTest, reports_whether_the_server_may_have_seen_the_request) {
  const client::test::Port closed;
  const auto rejected = fetch(closed.address());
  EXPECT_EQ(rejected ? "" : rejected.error().message, "Connection refused");
  EXPECT_FALSE(http->connected());
  const auto invalid = fetch("user@" + closed.address());
  EXPECT_TRUE(!invalid && invalid.error().code == Errc::invalid_argument);
  EXPECT_FALSE(http->connected());
  ScriptedServer server({.half_close = true});
  EXPECT_FALSE(fetch(server.address()));
  EXPECT_TRUE(http->connected());
}

TEST_F(HttpClientTest, times_out_in_the_handshake_and_in_the_response) {
  const client::test::Port silent;  // the kernel accepts the connection
  silent.listen();
  options.security = HttpSecurity::unverified_tls;
  options.connect_timeout = 20 * kMillisecond;
  const auto got = fetch(silent.address());
  EXPECT_TRUE(!got && got.error().code == Errc::timeout);
  EXPECT_FALSE(http->connected());
  options.security = HttpSecurity::plaintext;
  options.connect_timeout = kNever;
  options.total_timeout = 20 * kMillisecond;
  EXPECT_EQ(result_of({.response = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nab"}), Errc::timeout);
}

TEST_F(HttpClientTest, leaves_the_loop_free_while_it_waits_and_can_be_destroyed_meanwhile) {
  ScriptedServer server({});
  start(server.address());
  while (!http->connected()) context.run_one();
  Timer timer(context);
  timer.wait(kMillisecond, [this](bool) { http.reset(); });
  context.run();
  EXPECT_FALSE(response);
}

TEST_F(HttpClientTest, resets_the_connection_unless_it_is_closed) {
  for (const tls::Credentials* credentials : with_and_without_tls()) {
    options.security = credentials == nullptr ? HttpSecurity::plaintext : HttpSecurity::unverified_tls;
    for (const End expected : {End::fin, End::reset}) {
      ScriptedServer server({.response = ok_response("records"), .credentials = credentials});
      EXPECT_TRUE(fetch(server.address()));
      if (expected == End::fin) http->close();
      http.reset();
      EXPECT_EQ(server.finish().end, expected) << (credentials == nullptr ? "plaintext" : "TLS");
    }
  }
}

// Each test trusts only the files that it writes.
class HttpsGetTest : public EnvironmentTest {
 protected:
  void SetUp() override {
    EnvironmentTest::SetUp();
    set_variable("SSL_CERT_FILE", directory + "/ca.pem");
    set_variable("SSL_CERT_DIR", directory);
  }
  // Returns the certificate, which is its own CA.
  std::string certify(const std::string& name) {
    const tls::test::Pem pem = tls::test::make_certificate(name);
    EXPECT_TRUE(credentials.use(pem.certificate, pem.key));
    return pem.certificate;
  }
  void trust(const std::string& certificate) { std::ofstream(directory + "/ca.pem") << certificate; }
  // The document, or the error message.
  std::string get(const std::string& response = ok_response("keys")) {
    ScriptedServer server({.response = response, .credentials = &credentials});
    const auto document = https_get("https://" + server.address() + "/keys", 4, kNever);
    return document ? *document : document.error().message;
  }

  tls::Credentials credentials;
};

TEST_F(HttpsGetTest, sends_its_request_to_a_server_whose_ca_is_in_ssl_cert_file) {
  trust(certify("127.0.0.1"));
  ScriptedServer server({.response = ok_response("keys"), .credentials = &credentials});
  EXPECT_EQ(https_get("https://" + server.address() + "/a/../b?c", 4, kNever).value_or(""), "keys");
  const ScriptedServer::Seen seen = server.finish();
  EXPECT_EQ(seen.request, "GET /a/../b?c HTTP/1.1\r\nHost: " + server.address() +
                              "\r\nAccept: application/json, application/jwk-set+json, */*;q=0.1"
                              "\r\nUser-Agent: escd\r\nConnection: close\r\n\r\n");
  EXPECT_EQ(seen.end, End::fin);
}

TEST_F(HttpsGetTest, trusts_only_the_cas_of_its_route_and_still_checks_the_name) {
  const auto succeeds_with = [&](const std::string& ca) {
    ScriptedServer server({.response = ok_response("keys"), .credentials = &credentials});
    return https_get("https://" + server.address(), 4, kNever,
                     {.cas = pki::read_certificates({.bytes = ca}).value()})
        .has_value();
  };
  const std::string first = certify("127.0.0.1");
  EXPECT_TRUE(succeeds_with(first));
  trust(certify("127.0.0.1"));
  EXPECT_FALSE(succeeds_with(first));
  EXPECT_FALSE(succeeds_with(certify("other.example")));
}

TEST_F(HttpsGetTest, trusts_a_ca_in_ssl_cert_dir) {
  const std::string certificate = certify("127.0.0.1");
  const unsigned long hash = X509_subject_name_hash(SSL_CTX_get0_certificate(credentials.context()));
  std::ofstream(fmt::format("{}/{:08x}.0", directory, hash)) << certificate;
  EXPECT_EQ(get(), "keys");
}

TEST_F(HttpsGetTest, rejects_an_unknown_ca_and_a_certificate_for_another_name) {
  trust(certify("other.invalid"));
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "subject name", get());
  (void)certify("127.0.0.1");
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "self-signed", get());
}

TEST_F(HttpsGetTest, rejects_other_statuses_large_documents_and_slow_servers) {
  trust(certify("127.0.0.1"));
  EXPECT_TRUE(
      get("HTTP/1.1 301 Moved\r\nLocation: /new\r\nContent-Length: 0\r\n\r\n").ends_with("status 301"));
  EXPECT_TRUE(get(ok_response("keys!")).ends_with("/keys: the response is too large"));
  ScriptedServer silent({.credentials = &credentials});
  const auto late = https_get("https://" + silent.address(), 4, 20 * kMillisecond);
  EXPECT_TRUE(!late && late.error().code == Errc::timeout);
}

TEST_F(HttpsGetTest, runs_on_several_threads_at_once) {
  trust(certify("127.0.0.1"));
  std::vector<std::future<std::string>> documents(4);
  for (auto& document : documents) document = std::async(std::launch::async, [this] { return get(); });
  for (auto& document : documents) EXPECT_EQ(document.get(), "keys");
}

TEST(HttpsUrl, needs_https_a_host_and_a_valid_port) {
  for (const char* url : {"https://a", "https://a:1/b?c", "https://[::1]/", "https://[::1]:65535"})
    EXPECT_TRUE(is_https_url(url)) << url;
  for (const char* url :
       {"http://a/", "file:///a", "https://", "https://:1/", "https://[]/", "https://a:/", "https://a:0/",
        "https://a:65536/", "https://u@a/", "https://a/#b", "https://a/b c", "https://a/\r\n"})
    EXPECT_FALSE(is_https_url(url)) << url;
}

}  // namespace
}  // namespace esc::ops::test
