// Tags, resends and timeouts of calls between nodes.
#include "esc/peer/rpc.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "esc/base/prng.h"
#include "rpc_world.h"

namespace esc::peer::test {
namespace {

constexpr RpcMethod kEcho{.kind = 100, .timeout = kSecond, .resend_after = 100 * kMillisecond};
constexpr RpcAddress kLeaderOfThree{.group = RaftGroupId(3)};

std::vector<std::byte> request_of(std::string_view text) {
  return {as_bytes(text).begin(), as_bytes(text).end()};
}

struct RpcCalls : testing::Test, RpcNode {
  Rpc::Done record() {
    return [this](std::optional<RpcResponse> response) {
      results.push_back(!response ? "failed"
                                  : std::to_string(response->from.value()) + ":" +
                                        std::string(as_text(response->payload)));
    };
  }
  Rpc::Tag call_leader() { return rpc.call(kLeaderOfThree, kEcho, request_of("ping"), record()); }
  void elect(NodeId node) {
    known_leader = node;
    rpc.on_leader_changed(kLeaderOfThree.group);
    advance(0);
  }

  using Results = std::vector<std::string>;
  Results results;
};

TEST_F(RpcCalls, the_first_response_ends_the_call) {
  call_leader();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].to.group, RaftGroupId(3));
  EXPECT_EQ(as_text(sent[0].payload), "ping");
  respond_to(sent[0], as_bytes("first"));
  respond_to(sent[0], as_bytes("second"));
  advance(2 * kEcho.timeout);
  EXPECT_EQ(results, Results{"2:first"});
  EXPECT_EQ(sent.size(), 1u);
}

TEST_F(RpcCalls, a_lost_request_is_resent_with_the_same_tag_until_the_timeout) {
  call_leader();
  advance(kEcho.timeout - 1);
  ASSERT_EQ(sent.size(), 10u);
  EXPECT_EQ(sent.back().service, sent.front().service);
  EXPECT_EQ(as_text(sent.back().payload), "ping");
  EXPECT_TRUE(results.empty());
  advance(1);
  respond_to(sent[0], as_bytes("late"));
  EXPECT_EQ(results, Results{"failed"});
}

TEST_F(RpcCalls, a_new_leader_gets_the_request_immediately) {
  known_leader = NodeId(0);
  call_leader();
  rpc.call({RaftGroupId(3), NodeId(7)}, kEcho, {}, record());
  rpc.call({.group = RaftGroupId(4)}, kEcho, {}, record());
  ASSERT_EQ(sent.size(), 1u) << "only the call to a given node needs no leader";
  elect(NodeId(2));
  elect(NodeId(5));
  ASSERT_EQ(sent.size(), 3u);
  EXPECT_EQ(sent[1].to.node, NodeId(2));
  EXPECT_EQ(sent[2].to.node, NodeId(5));
  respond_to(sent[1], as_bytes("still valid"));
  EXPECT_EQ(results, Results{"2:still valid"});
}

TEST_F(RpcCalls, a_request_that_the_link_rejects_is_retried_soon) {
  rejects = true;
  call_leader();
  rejects = false;
  advance(Rpc::kUnsentRetry);
  EXPECT_EQ(sent.size(), 1u);
}

TEST_F(RpcCalls, the_fallback_chooses_the_node_while_the_leader_is_unknown) {
  known_leader = NodeId(0);
  rpc.call(kLeaderOfThree, kEcho, {}, record(), [](std::uint32_t sends) { return NodeId(10 + sends); });
  advance(kEcho.resend_after);
  elect(NodeId(2));
  ASSERT_EQ(sent.size(), 3u);
  EXPECT_EQ(sent[0].to.node, NodeId(10));
  EXPECT_EQ(sent[1].to.node, NodeId(11));
  EXPECT_EQ(sent[2].to.node, NodeId(2));
}

TEST_F(RpcCalls, call_once_never_repeats_its_request) {
  rejects = true;
  EXPECT_FALSE(rpc.call_once(kLeaderOfThree, kEcho, {}, record()));
  rejects = false;
  EXPECT_TRUE(rpc.call_once(kLeaderOfThree, kEcho, {}, record()));
  elect(NodeId(5));
  advance(2 * kEcho.timeout);
  EXPECT_EQ(sent.size(), 1u);
  EXPECT_EQ(results, Results{"failed"});
}

TEST_F(RpcCalls, a_response_must_match_the_kind_and_the_raft_group) {
  call_leader();
  Sent other_kind = sent[0];
  other_kind.service.kind = 200;
  respond_to(other_kind, {});
  Sent other_group = sent[0];
  other_group.to.group = RaftGroupId(4);
  respond_to(other_group, {});
  EXPECT_TRUE(results.empty());
}

TEST_F(RpcCalls, a_response_to_an_earlier_process_matches_no_call) {
  RpcNode earlier(CoreId(0), 987'654'321);
  for (int i = 0; i < 100; ++i) {
    earlier.rpc.call(kLeaderOfThree, kEcho, {}, record());
    call_leader();
  }
  for (const Sent& request : earlier.sent) respond_to(request, {});
  EXPECT_TRUE(results.empty());
}

TEST_F(RpcCalls, a_tag_names_its_core_even_after_it_wraps) {
  RpcNode node(CoreId(200), UINT64_MAX);
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(Rpc::core_of(node.rpc.call(kLeaderOfThree, kEcho, {}, record())), CoreId(200));
}

TEST_F(RpcCalls, a_cancelled_call_is_silent) {
  const Rpc::Tag tag = call_leader();
  rpc.cancel(tag);
  rpc.cancel(tag);
  respond_to(sent[0], {});
  advance(2 * kEcho.timeout);
  EXPECT_EQ(sent.size(), 1u);
  EXPECT_TRUE(results.empty());
}

TEST_F(RpcCalls, shutdown_fails_all_calls_from_the_event_loop) {
  call_leader();
  rpc.shutdown();
  call_leader();
  EXPECT_FALSE(rpc.call_once(kLeaderOfThree, kEcho, {}, record()));
  EXPECT_TRUE(results.empty());
  advance(0);
  EXPECT_EQ(results, (Results{"failed", "failed"}));
  EXPECT_EQ(sent.size(), 1u);
  rpc.respond({{RaftGroupId(3), NodeId(4)}, {.kind = 100, .tag = 9}}, {});
  EXPECT_EQ(sent.back().service, (Service{.kind = 101, .tag = 9})) << "other nodes still get their responses";
}

// Callbacks start new calls, while the network loses, repeats and reorders the responses.
TEST_F(RpcCalls, each_call_ends_exactly_once_and_with_its_own_response) {
  constexpr int kCalls = 3'000;
  Prng prng(11);
  std::multiset<int> ended;
  int responded = 0;
  int started = 0;
  const std::function<void()> start = [&] {
    if (started == kCalls) return;
    const int number = started++;
    rpc.call(kLeaderOfThree, kEcho, request_of(std::to_string(number)), [&, number](auto response) {
      ended.insert(number);
      responded += response ? 1 : 0;
      EXPECT_TRUE(!response || as_text(response->payload) == std::to_string(number));
      start();
    });
  };
  for (int i = 0; i < 50; ++i) start();
  for (int step = 0; step < 100'000 && std::ssize(ended) < kCalls; ++step) {
    const std::size_t age = prng.next() % std::min<std::size_t>(sent.size(), 500);
    const Sent request = sent[sent.size() - 1 - age];
    respond_to(request, request.payload);
    if (prng.next() % 100 == 0) elect(NodeId(static_cast<std::uint32_t>(prng.next() % 4)));
    advance(5 * kMillisecond);
  }
  EXPECT_EQ(std::ssize(ended), kCalls);
  EXPECT_EQ(std::set(ended.begin(), ended.end()).size(), ended.size());
  EXPECT_GT(responded, 0);
  EXPECT_LT(responded, kCalls) << "some calls must time out";
}

}  // namespace
}  // namespace esc::peer::test
