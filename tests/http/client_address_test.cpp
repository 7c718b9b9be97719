#include "../../src/http/auth/client_address.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "../../src/http/services.h"

namespace esc::http {
namespace {

constexpr WallMs kSignedAt = 1'800'000'000'000;

// Returns the address, or the status of the error.
std::string address_with(const std::string& value, std::string_view user = "ann", WallMs now = kSignedAt) {
  const ops::HttpRequest given{
      .method = "GET",
      .target = "/",
      .fields = {{std::string(kClientField), value}, {"X-Forwarded-For", "10.9.9.9"}},
      .body = {},
      .peer = "::ffff:10.0.0.1"};
  const auto host = ClientAddresses("key").of(given, user, now);
  return host ? *host : std::to_string(host.error().status);
}

TEST(ClientAddress, is_the_canonical_address_of_the_peer) {
  EXPECT_EQ(address_with(""), "10.0.0.1");
  EXPECT_EQ(peer_host({.method = {}, .target = {}, .fields = {}, .body = {}, .peer = "fe80::1%eth0"}),
            "fe80::1");
}

TEST(ClientAddress, only_a_node_can_name_another_one) {
  const std::string value = ClientAddresses("key").sign("ann", "10.0.0.2", kSignedAt);
  EXPECT_EQ(address_with(value), "10.0.0.2");
  EXPECT_EQ(address_with(value + "1"), "403");
  EXPECT_EQ(address_with(value, "bob"), "403");
  EXPECT_EQ(address_with(value, "ann", kSignedAt + ClientAddresses::kLifeMs), "403");
  EXPECT_EQ(address_with(ClientAddresses("other").sign("ann", "10.0.0.2", kSignedAt)), "403");
  EXPECT_EQ(address_with("10.0.0.2"), "403");
  EXPECT_EQ(address_with("10.0.0.2", ""), "10.0.0.1");
  EXPECT_EQ(address_with(ClientAddresses("key").sign("", "::2", kSignedAt), ""), "::2");
}

TEST(ClientAddress, many_addresses_evict_caches_but_no_request_in_progress) {
  boost::asio::io_context context;
  const SiteOptions options{};
  SharedServices shared_services(context, options);
  ServicesByUser all(shared_services);
  const auto busy = *all.of({.user = "ann"}, "10.0.0.1");
  const std::weak_ptr<Services> idle = *all.of({.user = "ann"}, "10.0.0.2");
  for (std::size_t i = 0; i < ServicesByUser::kCallersKept; ++i) {
    const auto other = all.of({.user = "ann"}, fmt::format("fd00::{:x}", i));
    ASSERT_TRUE(other);
    EXPECT_EQ(&(*other)->consumers, &busy->consumers);
  }
  EXPECT_TRUE(idle.expired());
  EXPECT_EQ(*all.of({.user = "ann"}, "10.0.0.1"), busy);
}

TEST(ServicesByUser, only_active_users_count_towards_the_limit) {
  boost::asio::io_context context;
  const SiteOptions options{};
  SharedServices shared_services(context, options);
  ServicesByUser all(shared_services);
  std::vector<std::shared_ptr<Services>> active(ServicesByUser::kUsersMax);
  for (std::size_t i = 0; i < active.size(); ++i) {
    ASSERT_TRUE(all.of({.user = fmt::format("idle-{}", i)}, "::1"));
    active[i] = all.of({.user = fmt::format("active-{}", i)}, "::1").value();
  }
  EXPECT_EQ(all.of({.user = "active-0"}, "::1").value(), active[0]);
  EXPECT_FALSE(all.of({.user = "another"}, "::1"));
  active.pop_back();
  active.push_back(all.of({.user = "another"}, "::1").value());
  EXPECT_TRUE(all.of({}, "")) << "the login page";
}

}  // namespace
}  // namespace esc::http
