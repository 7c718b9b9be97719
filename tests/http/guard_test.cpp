#include "../../src/http/auth/guard.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace esc::http {
namespace {

constexpr const char* kOwn = "127.0.0.1:9644";

ops::HttpRequest request(std::vector<ops::HttpField> fields, std::string method = "GET") {
  return {.method = std::move(method), .target = "/", .fields = std::move(fields), .body = {}};
}

bool allows(const ops::HttpRequest& request, Effect effect = Effect::reads,
            const Access& access = {.read = true, .changes = true, .host_names = {"node1.example"}}) {
  return !access_error(access, request, effect);
}

TEST(Guard, programs_and_own_pages_may_ask) {
  EXPECT_TRUE(allows(request({{"Host", kOwn}})));
  EXPECT_TRUE(
      allows(request({{"host", kOwn}, {"origin", "http://127.0.0.1:9644"}}, "POST"), Effect::changes));
  EXPECT_TRUE(allows(request({{"Host", "console.example"}, {"Origin", "https://console.example"}}),
                     Effect::reads, {.read = true, .host_names = {"Console.Example"}}))
      << "behind a proxy that ends TLS";
  EXPECT_TRUE(
      allows(request({{"Host", kOwn}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Mode", "navigate"}})))
      << "a link on another page";
}

TEST(Guard, own_pages_may_ask_through_a_proxy_that_names_the_node_by_its_address) {
  const Access access{.read = true, .host_names = {"console.example"}};
  const auto asks = [&](const char* origin, ops::HttpField field) {
    return allows(request({{"Host", kOwn}, {"Origin", origin}, std::move(field)}), Effect::reads, access);
  };
  EXPECT_TRUE(asks("http://127.0.0.1:8080", {"Sec-Fetch-Site", "same-origin"}));
  EXPECT_TRUE(asks("https://console.example", {"Sec-Fetch-Site", "same-origin"}));
  EXPECT_TRUE(asks("http://console.example", {"X-Forwarded-Host", "console.example"}));
  EXPECT_FALSE(asks("http://127.0.0.1:8080", {"Sec-Fetch-Site", "same-site"}));
  EXPECT_FALSE(asks("http://console.example", {"X-Forwarded-Host", "other.example"}));
  EXPECT_FALSE(asks("http://evil.example", {"Sec-Fetch-Site", "same-origin"})) << "DNS rebinding";
}

TEST(Guard, pages_of_other_origins_may_not) {
  for (const char* origin : {"http://evil.example", "null", "http://127.0.0.1:3000", "http://localhost:9644",
                             "file://", "http://127.0.0.1:9644.evil.example"}) {
    EXPECT_FALSE(allows(request({{"Host", kOwn}, {"Origin", origin}}, "POST"), Effect::changes)) << origin;
    EXPECT_FALSE(allows(request({{"Host", kOwn}, {"Origin", origin}}))) << origin;
  }
  EXPECT_FALSE(
      allows(request({{"Host", kOwn}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Mode", "no-cors"}})));
  EXPECT_FALSE(
      allows(request({{"Host", kOwn}, {"Sec-Fetch-Site", "same-site"}, {"Sec-Fetch-Mode", "no-cors"}})));
  EXPECT_FALSE(allows(
      request({{"Host", kOwn}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Mode", "navigate"}}, "POST"),
      Effect::changes));
}

TEST(Guard, the_scheme_is_part_of_the_origin) {
  const auto accepts = [](bool tls, const std::string& scheme, const ops::HttpField& more = {}) {
    return !access_error({.read = true}, request({{"Host", kOwn}, {"Origin", scheme + "://" + kOwn}, more}),
                         Effect::reads, tls);
  };
  EXPECT_TRUE(accepts(true, "https"));
  EXPECT_FALSE(accepts(true, "http"));
  EXPECT_FALSE(accepts(false, "ftp"));
  EXPECT_TRUE(accepts(false, "https")) << "a proxy terminates TLS";
  EXPECT_TRUE(accepts(false, "https", {"X-Forwarded-Proto", "https"}));
  EXPECT_FALSE(accepts(false, "http", {"X-Forwarded-Proto", "https"}));
  EXPECT_TRUE(accepts(true, "http", {"X-Forwarded-Proto", "http"})) << "a proxy adds TLS";
  for (const char* site : {"cross-site", "same-site"}) {
    EXPECT_FALSE(accepts(false, "http", {"Sec-Fetch-Site", site}));
    EXPECT_FALSE(accepts(true, "https", {"Sec-Fetch-Site", site}));
  }
}

TEST(Guard, a_name_that_the_node_does_not_go_by_is_refused) {
  for (const char* host :
       {"127.0.0.1", "[::1]:9644", "10.1.2.3:80", "localhost:1234", "LOCALHOST", "node1.example:9644"})
    EXPECT_TRUE(allows(request({{"Host", host}}))) << host;
  for (const char* host :
       {"evil.example", "localhost.evil.example", "127.0.0.1.evil.example:9644", "node1", "node1.example."})
    EXPECT_FALSE(allows(request({{"Host", host}}))) << host;
}

TEST(Guard, what_is_closed_says_which_key_opens_it) {
  const auto reads = access_error({.read = false}, request({{"Host", "10.0.0.1"}}), Effect::reads);
  ASSERT_TRUE(reads);
  EXPECT_EQ(reads->status, 403u);
  EXPECT_NE(reads->message.find("http.allow_read"), std::string::npos);
  const auto changes = access_error({.read = true, .changes = false}, request({{"Host", "10.0.0.1"}}, "POST"),
                                    Effect::changes);
  ASSERT_TRUE(changes);
  EXPECT_NE(changes->message.find("http.allow_changes"), std::string::npos);
  EXPECT_TRUE(allows(request({{"Host", "10.0.0.1"}}), Effect::reads, {.read = true, .changes = false}));
}

unsigned status_of(const std::optional<ApiError>& failure) {
  return failure ? failure->status : 200;
}

TEST(Guard, where_a_login_is_needed_only_the_login_page_is_open) {
  const Access access{.read = true, .changes = true};
  const auto status = [&](Effect effect) {
    return status_of(missing_credentials_error(access, request({{"Host", kOwn}}), effect, Proof::none));
  };
  EXPECT_EQ(status(Effect::none), 200u);
  for (const Effect effect : {Effect::watches, Effect::reads, Effect::changes})
    EXPECT_EQ(status(effect), 401u);
}

TEST(Guard, a_cookie_changes_only_what_the_console_changes) {
  const Access access{.read = true, .changes = true};
  const auto status = [&](Effect effect, Proof proof, bool by_console) {
    ops::HttpRequest asked = request({}, "POST");
    if (by_console) asked.fields.push_back({std::string(kConsoleField), "1"});
    return status_of(missing_credentials_error(access, asked, effect, proof));
  };
  EXPECT_EQ(status(Effect::reads, Proof::cookie, false), 200u) << "WebSockets send no fields of their own";
  EXPECT_EQ(status(Effect::changes, Proof::cookie, false), 403u);
  EXPECT_EQ(status(Effect::changes, Proof::cookie, true), 200u);
  EXPECT_EQ(status(Effect::changes, Proof::field, false), 200u) << "programs need none";
  EXPECT_EQ(status(Effect::enters, Proof::none, false), 403u);
  EXPECT_EQ(status(Effect::enters, Proof::none, true), 200u);
}

TEST(Guard, takes_no_passwords_where_others_can_read_them) {
  const Access access{.read = true, .changes = true, .takes_passwords = false};
  for (const Effect effect : {Effect::enters, Effect::watches, Effect::reads, Effect::changes}) {
    const auto failure = missing_credentials_error(access, request({}), effect, Proof::field);
    ASSERT_TRUE(failure);
    EXPECT_NE(failure->message.find("admin.tls"), std::string::npos) << failure->message;
  }
  EXPECT_FALSE(missing_credentials_error(access, request({}), Effect::none, Proof::none))
      << "the page that says so";
}

TEST(Guard, metrics_are_open_on_every_address_by_any_name) {
  EXPECT_FALSE(access_error({.read = false}, request({{"Host", "metrics.example"}}), Effect::watches));
}

}  // namespace
}  // namespace esc::http
