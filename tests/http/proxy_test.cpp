#include "../../src/http/proxy.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace esc::http {
namespace {

constexpr const char* kPage = "https://events.example/console/#/topics/orders";

ops::HttpRequest proxied_request(std::vector<ops::HttpField> fields) {
  return {.method = "GET", .target = "/api/proxy", .fields = std::move(fields), .body = {}};
}

SiteOptions known_as(std::string name) {
  SiteOptions options;
  options.access.host_names = {std::move(name)};
  return options;
}

std::string names_of(const std::vector<Omission>& omissions) {
  std::string names;
  for (const Omission& one : omissions) names += std::string(one.what) + " ";
  return names;
}

TEST(Proxy, links_begin_with_what_the_client_calls_the_node) {
  struct Example {
    std::vector<ops::HttpField> fields;
    const char* address;
  };
  const Example examples[] = {
      {{{"Host", "node1:9644"}}, "http://node1:9644"},
      {{{"Host", "events.example"}, {"X-Forwarded-Proto", "https"}}, "https://events.example"},
      {{{"Host", "127.0.0.1:9644"}, {"X-Forwarded-Host", "events.example, inner.example"}},
       "http://events.example"},
      {{{"Host", "events.example"}, {"X-Forwarded-Prefix", "/console/"}}, "http://events.example/console"},
      {{{"Host", "events.example"}, {"X-Forwarded-Prefix", "no path"}}, "http://events.example"}};
  for (const auto& [fields, address] : examples)
    EXPECT_EQ(address_of(proxied_request(fields), false), address);
  EXPECT_EQ(address_of(proxied_request({{"Host", "node1:9644"}}), true), "https://node1:9644");
}

TEST(Proxy, leaves_nothing_out_when_it_passes_everything_on) {
  const auto passed = proxied_request(
      {{"Host", "events.example"}, {"X-Forwarded-Proto", "https"}, {"X-Forwarded-Prefix", "/console"}});
  EXPECT_EQ(names_of(missing_proxy_settings(known_as("events.example"), passed, {.address = kPage})), "");
  const auto direct = proxied_request({{"Host", "127.0.0.1:9644"}});
  EXPECT_EQ(names_of(missing_proxy_settings({}, direct, {.address = "http://127.0.0.1:9644/"})), "");
}

TEST(Proxy, is_told_which_line_it_lacks) {
  const auto bare = proxied_request({{"Host", "127.0.0.1:9644"}});
  const auto missing = missing_proxy_settings({}, bare, {.address = kPage, .has_websocket = false});
  EXPECT_EQ(names_of(missing), "host scheme path websocket name ");
  EXPECT_EQ(missing[2].lines[0].where, "nginx");
  EXPECT_EQ(missing[2].lines[0].text, "proxy_set_header X-Forwarded-Prefix /console;");
  EXPECT_EQ(missing[4].lines[0].text, R"(http.host_names = "events.example")");
  for (const Omission& one : missing) {
    EXPECT_FALSE(one.effect.empty()) << one.what;
    EXPECT_FALSE(one.lines.empty()) << one.what;
  }
}

}  // namespace
}  // namespace esc::http
