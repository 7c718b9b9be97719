#include "../../src/http/routes.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

namespace esc::http {
namespace {

TEST(Routes, find_names_whatever_is_in_them) {
  const Found found = find_route("GET", "/v3/clusters/c%201/consumer-groups/a%2Fb%22%3Cscript%3E/lags");
  ASSERT_NE(found.route, nullptr);
  EXPECT_EQ(found.parts, (std::vector<std::string>{"c 1", "a/b\"<script>"}));
  EXPECT_EQ(find_route("GET", "/topics/orders.v1/partitions/0/records").parts,
            (std::vector<std::string>{"orders.v1", "0"}));
}

TEST(Routes, may_end_with_a_slash) {
  EXPECT_EQ(find_route("GET", "/v3/clusters/").route, find_route("GET", "/v3/clusters").route);
  EXPECT_EQ(find_route("GET", "/topics/orders/").parts, std::vector<std::string>{"orders"});
}

TEST(Routes, know_a_path_with_another_method) {
  const Found found = find_route("PUT", "/v3/clusters/c/topics/t");
  EXPECT_EQ(found.route, nullptr);
  EXPECT_TRUE(found.path_known);
  EXPECT_NE(find_route("HEAD", "/v3/clusters").route, nullptr);
  EXPECT_EQ(find_route("HEAD", "/stream/state").route, nullptr) << "it would never end";
}

TEST(Routes, refuse_other_paths) {
  for (const char* path :
       {"", "*", "//", "/v3", "/v3/clusters//", "/topics//", "/topics//partitions", "/topics/%zz",
        "/topics/%4", "/assets/../secret", "/v3/clusters/c/topics/t/records:other"}) {
    EXPECT_FALSE(find_route("GET", path).path_known) << path;
  }
}

TEST(Routes, are_named_once_and_answer) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const Route& route : routes()) {
    EXPECT_TRUE(seen.emplace(route.method, route.path).second) << route.path;
    EXPECT_TRUE(route.handler != nullptr || route.stream != nullptr) << route.path;
    // Events may come one by one in a request that stays open.
    const bool both = route.handler != nullptr && route.stream != nullptr;
    EXPECT_EQ(both, route.path == "/v3/clusters/*/topics/*/records") << route.path;
    // What only reads may be asked for by POST, too, where its parameters can be very long.
    const bool acts = route.effect == Effect::changes || route.effect == Effect::enters;
    const Route* const by_address = find_route("GET", route.path).route;
    const bool is_long = route.method == "POST" && by_address != nullptr && by_address->path == route.path &&
                         by_address->handler == route.handler && by_address->stream == route.stream;
    EXPECT_TRUE(route.method == "GET" || acts || is_long) << route.path;
    EXPECT_EQ(route.effect == Effect::enters, route.path.starts_with("/api/session") && route.method != "GET")
        << route.path;
  }
}

TEST(Routes, read_queries_as_forms_write_them) {
  const auto query = query_of("/x?a=1&b=two+words&c=%26%3D&a=2&d&=e&f=%zz#g=1");
  EXPECT_EQ(query.at("a"), "2");
  EXPECT_EQ(query.at("b"), "two words");
  EXPECT_EQ(query.at("c"), "&=");
  EXPECT_EQ(query.at("d"), "");
  EXPECT_FALSE(query.contains("f"));
  EXPECT_FALSE(query.contains("g"));
  EXPECT_TRUE(query_of("/x").empty());
}

TEST(Routes, read_long_parameters_from_the_body_of_a_request_that_changes_nothing) {
  ops::HttpRequest request{.method = "POST",
                           .target = "/stream/search?topic=orders&limit=1",
                           .fields = {{"Content-Type", "application/x-www-form-urlencoded;charset=UTF-8"}},
                           .body = "behind=0%3A12%2C3:7&limit=20"};
  const auto parameters = parameters_of(request, Effect::reads);
  ASSERT_TRUE(parameters);
  EXPECT_EQ(*parameters, (std::map<std::string, std::string>{
                             {"topic", "orders"}, {"behind", "0:12,3:7"}, {"limit", "20"}}));
  EXPECT_EQ(parameters_of(request, Effect::changes)->size(), 2u) << "that body is the handler's";
  request.body = "text=" + std::string(100'000, 'a');
  EXPECT_EQ(parameters_of(request, Effect::reads).error().status, 413u) << "a stream would keep them";
  request.fields = {{"Content-Type", "application/json"}};
  EXPECT_EQ(parameters_of(request, Effect::reads).error().status, 415u) << "it would be passed over";
}

}  // namespace
}  // namespace esc::http
