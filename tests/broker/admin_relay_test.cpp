// Admin calls between two nodes: who asks, who answers, and what becomes of those whose answer is lost. Links
// and leaders are the test's.
#include "../../src/broker/admin/admin_relay.h"

#include <gtest/gtest.h>

#include "../../src/controller/forwarded_batches.h"
#include "esc/base/prng.h"
#include "esc/controller/admin_codec.h"
#include "esc/controller/catalog_lease.h"
#include "esc/peer/services.h"
#include "peer/rpc_world.h"

namespace esc::broker {
namespace {

using wire::ErrorCode;
using Operation = catalog::ConfigChange::Operation;

using Sent = peer::test::RpcNode::Sent;

// A node that records everything that its relay sends, applies and replies.
struct RelayNode : peer::test::RpcNode {
  RelayNode()
      : relay(rpc,
              {.links_to = [this](NodeId) { return LinkSet{.group_link = linked, .node_link = node_link}; },
               .apply_change = [this](AdminCall& call) { here.push_back(&call); },
               .reply = [this](AdminCall& call) { replied.push_back(&call); }}) {}

  // Decodes a message as if node 1 had sent it.
  controller::AdminBatch* accept(std::uint64_t tag, ByteView payload) {
    return forwarded.accept({.address = {.node = NodeId(1)}, .service = {peer::kServiceAdmin, tag}}, payload);
  }

  AdminRelay::View& turn(Nanos later = kMillisecond) {
    view.now += later;
    advance(later);
    relay.do_work(view);
    return view;
  }

  bool linked = true;
  bool node_link = false;
  bool allowed = true;
  AdminRelay::View view{.now = kSecond, .leader = NodeId(2)};
  std::vector<AdminCall*> here;
  std::vector<AdminCall*> replied;
  AdminRelay relay;
  controller::ForwardedBatches forwarded{rpc};
};

catalog::CatalogRequest retention(std::string topic, std::string value = "60000") {
  return {catalog::ConfigureTopic{.topic = std::move(topic),
                                  .wanted = {{{Operation::set, "retention.ms", std::move(value)},
                                              {Operation::append, "cleanup.policy", "compact"}}}}};
}

catalog::CatalogRequest creation(std::string topic) {
  return {catalog::CreateTopic{
      .topic = std::move(topic), .partitions = 7, .settings = {{"retention.bytes", "1000"}}}};
}

// Outlives every relay that has it.
AdminCall* call_of(std::vector<catalog::CatalogRequest> admin_requests) {
  static std::vector<std::unique_ptr<AdminCall>> kept;
  kept.push_back(std::make_unique<AdminCall>());
  kept.back()->admin_requests = std::move(admin_requests);
  return kept.back().get();
}

// A client asks for these at the node, which has had its first turn with them.
AdminCall* ask(RelayNode& node, std::vector<catalog::CatalogRequest> admin_requests) {
  AdminCall* const call = call_of(std::move(admin_requests));
  call->still_allowed = [&node] { return node.allowed; };
  node.relay.take(*call, node.view.now);
  node.turn();
  return call;
}

// Makes `leader` apply the last requests of `asker` with the result `code`, and delivers the response.
void apply_change(RelayNode& asker, RelayNode& leader, ErrorCode code, Index index) {
  ASSERT_FALSE(asker.sent.empty());
  const Sent asked = asker.sent.back();
  ASSERT_EQ(asked.service.kind, peer::kServiceAdmin);
  auto* const call = leader.accept(asked.service.tag, asked.payload);
  ASSERT_NE(call, nullptr);
  for (catalog::CatalogRequest& admin_request : call->admin_requests) {
    admin_request.reject(code, code != ErrorCode::none ? "for a reason" : "");
  }
  call->last_index = index;
  call->complete();
  leader.turn();
  ASSERT_FALSE(leader.sent.empty());
  const Sent answer = leader.sent.back();
  EXPECT_EQ(answer.to.node, NodeId(1));
  ASSERT_EQ(answer.service.kind, peer::kServiceAdminDone);
  asker.rpc.on_response({asked.to, answer.service}, answer.payload);
}

TEST(AdminRelay, a_call_arrives_at_the_leader_with_all_its_orders) {
  RelayNode node;
  AdminCall* const call = call_of({retention("orders"), creation("new")});
  call->validate_only = true;
  node.relay.take(*call, node.view.now);
  node.turn();
  ASSERT_EQ(node.sent.size(), 1u);
  EXPECT_EQ(node.sent[0].to.node, NodeId(2));
  RelayNode leader;
  auto* const got = leader.accept(5, node.sent[0].payload);
  ASSERT_NE(got, nullptr);
  EXPECT_TRUE(got->validate_only);
  ASSERT_EQ(got->admin_requests.size(), 2u);
  EXPECT_EQ(got->admin_requests[0].asked, call->admin_requests[0].asked);
  EXPECT_EQ(got->admin_requests[1].asked, call->admin_requests[1].asked);
}

TEST(AdminRelay, who_has_lost_the_right_while_nobody_led_is_refused) {
  RelayNode node;
  node.view.leader = NodeId(0);
  AdminCall* const call = ask(node, {creation("new")});
  EXPECT_TRUE(node.replied.empty());
  node.allowed = false;
  node.view.leader = NodeId(2);
  node.turn();
  node.turn();
  EXPECT_TRUE(node.sent.empty());
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::not_controller);
}

TEST(AdminRelay, the_answer_leaves_when_this_node_knows_the_change) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call = ask(node, {retention("orders")});
  apply_change(node, leader, ErrorCode::none, Index(9));
  node.turn();
  EXPECT_TRUE(node.replied.empty());
  node.view.known = Index(9);
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::none);
  EXPECT_EQ(node.sent.size(), 1u) << "asked once";
}

TEST(AdminRelay, a_refusal_of_the_leader_is_the_answer) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call = ask(node, {retention("orders", "soon")});
  apply_change(node, leader, ErrorCode::invalid_config, Index(0));
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::invalid_config);
  EXPECT_EQ(call->admin_requests[0].outcome.message, "for a reason");
}

TEST(AdminRelay, a_change_of_a_configuration_is_asked_of_the_next_leader_when_the_answer_is_lost) {
  RelayNode node;
  AdminCall* const call = ask(node, {retention("orders")});
  node.view.leader = NodeId(3);
  node.turn();
  ASSERT_EQ(node.sent.size(), 2u);
  EXPECT_EQ(node.sent[1].to.node, NodeId(3));
  // The first answer comes late: it is nobody's any more.
  RelayNode leader;
  std::swap(node.sent[0], node.sent[1]);
  apply_change(node, leader, ErrorCode::unknown_topic_or_partition, Index(0));
  node.turn();
  EXPECT_TRUE(node.replied.empty());
  std::swap(node.sent[0], node.sent[1]);
  apply_change(node, leader, ErrorCode::none, Index(0));
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::none);
}

TEST(AdminRelay, a_creation_whose_answer_is_lost_is_not_made_twice) {
  RelayNode node;
  AdminCall* const call = ask(node, {creation("new")});
  node.linked = false;
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(node.sent.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
}

TEST(AdminRelay, a_call_is_lost_with_the_node_link_but_not_when_that_link_comes_up) {
  RelayNode node;
  ask(node, {creation("first")});
  node.node_link = true;
  AdminCall* const second = ask(node, {creation("second")});
  EXPECT_TRUE(node.replied.empty());
  node.node_link = false;
  node.turn();
  EXPECT_EQ(node.replied, std::vector{second});
  EXPECT_EQ(second->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
}

TEST(AdminRelay, what_a_leader_has_not_done_when_it_loses_its_office_is_asked_of_the_next) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call = ask(node, {creation("new")});
  node.view.leader = NodeId(3);
  node.turn();
  EXPECT_EQ(node.sent.size(), 1u) << "the first one still answers";
  EXPECT_TRUE(node.replied.empty());
  apply_change(node, leader, ErrorCode::not_controller, Index(0));
  node.turn(AdminRelay::kAskAgainAfter);
  ASSERT_EQ(node.sent.size(), 2u);
  EXPECT_EQ(node.sent[1].to.node, NodeId(3));
  apply_change(node, leader, ErrorCode::none, Index(0));
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::none);
}

TEST(AdminRelay, a_leader_that_has_worked_for_long_leaves_the_time_to_find_the_next) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call = ask(node, {creation("new")});
  node.turn(5 * kSecond);
  apply_change(node, leader, ErrorCode::not_controller, Index(0));
  node.turn(AdminRelay::kAskAgainAfter);
  EXPECT_TRUE(node.replied.empty());
  ASSERT_EQ(node.sent.size(), 2u);
  // But one that only refuses is not asked for ever.
  for (int i = 0; i < 200 && node.replied.empty(); ++i) {
    apply_change(node, leader, ErrorCode::not_controller, Index(0));
    node.turn(AdminRelay::kAskAgainAfter);
  }
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::not_controller);
}

TEST(AdminRelay, an_old_leader_that_stands_still_is_not_waited_for_for_ever) {
  RelayNode node;
  AdminCall* const creates = ask(node, {creation("new")});
  AdminCall* const changes = ask(node, {retention("orders")});
  node.view.leader = NodeId(3);
  node.turn();
  ASSERT_EQ(node.sent.size(), 3u) << "what may be done twice is asked of the next one at once";
  EXPECT_EQ(node.sent[2].to.node, NodeId(3));
  EXPECT_FALSE(changes->admin_requests[0].settled);
  node.turn(AdminRelay::kFinalResponseTimeout);
  ASSERT_EQ(node.replied, std::vector<AdminCall*>{creates});
  EXPECT_EQ(creates->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
}

TEST(AdminRelay, an_old_leader_has_the_time_to_outwait_leases_when_it_has_locked_a_user) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call =
      ask(node, {{catalog::ChangeUser{.name = "mallory", .locked = catalog::FlagChange::yes}}});
  node.view.leader = NodeId(3);
  node.turn();
  node.turn(controller::CatalogLease::kOver);
  EXPECT_TRUE(node.replied.empty());
  apply_change(node, leader, ErrorCode::none, Index(0));
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::none);
}

TEST(AdminRelay, whoever_leads_no_longer_says_so_and_the_change_is_asked_again) {
  RelayNode node;
  RelayNode leader;
  ask(node, {retention("orders")});
  apply_change(node, leader, ErrorCode::not_controller, Index(0));
  node.turn(AdminRelay::kAskAgainAfter);
  ASSERT_EQ(node.sent.size(), 2u);
  apply_change(node, leader, ErrorCode::none, Index(0));
  node.turn();
  EXPECT_EQ(node.replied.size(), 1u);
}

TEST(AdminRelay, a_node_that_has_become_the_leader_carries_it_out_itself) {
  RelayNode node;
  ask(node, {retention("orders")});
  node.view.leader = NodeId(0);
  node.turn();
  EXPECT_TRUE(node.here.empty()) << "elected, but not ready";
  node.view.leading = true;
  node.turn();
  EXPECT_EQ(node.here.size(), 1u);
  EXPECT_TRUE(node.replied.empty());
}

TEST(AdminRelay, without_a_leader_the_client_is_told_after_a_while) {
  RelayNode node;
  node.view.leader = NodeId(0);
  AdminCall* const call = ask(node, {retention("orders")});
  EXPECT_TRUE(node.replied.empty());
  node.turn(controller::kLeaderTimeout);
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::not_controller);
}

TEST(AdminRelay, metadata_do_not_wait_long_for_a_topic_on_first_use) {
  RelayNode node;
  AdminCall* const call = call_of({creation("new")});
  call->automatic = true;
  node.relay.take(*call, node.view.now);
  node.turn();
  node.turn(controller::kLeaderTimeout);
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
}

TEST(AdminRelay, a_leader_that_does_not_answer_is_given_up) {
  RelayNode node;
  AdminCall* const call = ask(node, {retention("orders")});
  node.turn(AdminRelay::kResponseTimeout);
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
}

TEST(AdminRelay, a_node_that_stops_reports_a_forwarded_creation_as_timed_out) {
  RelayNode node;
  AdminCall* const call = ask(node, {creation("orders")});
  node.view.shutting_down = true;
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
}

TEST(AdminRelay, a_node_that_stops_keeps_nobody_waiting) {
  RelayNode node;
  AdminCall* const call = ask(node, {retention("orders")});
  node.view.shutting_down = true;
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::not_controller);
}

TEST(AdminRelay, what_was_refused_here_is_not_asked_of_the_leader) {
  RelayNode node;
  AdminCall* const call = call_of({retention("orders"), retention("other")});
  call->admin_requests[0].outcome.code = ErrorCode::invalid_request;
  node.relay.take(*call, node.view.now);
  node.turn();
  ASSERT_EQ(node.sent.size(), 1u);
  RelayNode leader;
  auto* const got = leader.accept(1, node.sent[0].payload);
  ASSERT_NE(got, nullptr);
  ASSERT_EQ(got->admin_requests.size(), 1u);
  EXPECT_EQ(got->admin_requests[0].asked, retention("other").asked);
}

TEST(AdminRelay, more_orders_than_a_message_has_room_for_go_in_several) {
  RelayNode node;
  RelayNode leader;
  std::vector<catalog::CatalogRequest> admin_requests;
  for (std::size_t i = 0; i <= controller::kAdminRequestsMax; ++i)
    admin_requests.push_back(retention(std::to_string(i)));
  admin_requests.push_back(retention("large", std::string(2'000'000, '1')));
  AdminCall* const call = ask(node, std::move(admin_requests));
  apply_change(node, leader, ErrorCode::none, Index(1));
  node.turn();
  EXPECT_TRUE(node.replied.empty());
  apply_change(node, leader, ErrorCode::none, Index(2));
  node.view.known = Index(2);
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(node.sent.size(), 2u);
  EXPECT_EQ(call->admin_requests[controller::kAdminRequestsMax].outcome.code, ErrorCode::none);
  EXPECT_EQ(call->admin_requests.back().outcome.code, ErrorCode::not_controller);
}

TEST(AdminRelay, a_link_that_is_busy_is_tried_again) {
  RelayNode node;
  node.rejects = true;
  ask(node, {retention("orders")});
  EXPECT_TRUE(node.sent.empty());
  node.rejects = false;
  node.turn();
  EXPECT_EQ(node.sent.size(), 1u);
}

TEST(AdminRelay, a_late_response_does_not_reach_the_finished_call) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call = ask(node, {creation("new")});
  node.linked = false;
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  apply_change(node, leader, ErrorCode::none, Index(9));
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
  EXPECT_EQ(call->last_index, Index(0));
}

TEST(AdminRelay, a_leader_takes_a_limited_number_of_calls_of_others) {
  RelayNode node;
  ask(node, {retention("orders")});
  RelayNode leader;
  for (std::size_t i = 0; i < controller::ForwardedBatches::kBatchesMax; ++i)
    ASSERT_NE(leader.accept(i, node.sent[0].payload), nullptr);
  EXPECT_EQ(leader.accept(1, node.sent[0].payload), nullptr);
}

TEST(AdminRelay, a_message_that_is_cut_off_or_broken_is_no_call_and_no_answer) {
  RelayNode node;
  ask(node, {retention("orders"), creation("new")});
  const std::vector<std::byte> asked = node.sent[0].payload;
  RelayNode leader;
  auto* const got = leader.accept(node.sent[0].service.tag, asked);
  ASSERT_NE(got, nullptr);
  got->complete();
  leader.turn();
  const std::vector<std::byte> answer = leader.sent[0].payload;
  for (std::size_t bytes = 0; bytes < answer.size(); ++bytes) {
    node.respond_to(node.sent.back(), ByteView(answer).first(bytes));
    ask(node, {retention("orders"), creation("new")});
  }
  node.turn();
  EXPECT_TRUE(node.replied.empty());
  Prng prng(3);
  for (int i = 0; i < 2'000; ++i) {
    std::vector<std::byte> broken = asked;
    for (std::uint64_t k = 0; k <= prng.next() % 4; ++k)
      broken[prng.next() % broken.size()] = static_cast<std::byte>(prng.next());
    broken.resize(broken.size() - prng.next() % 3);
    RelayNode fresh;
    auto* const decoded = fresh.accept(1, broken);
    if (decoded == nullptr) continue;
    EXPECT_LE(decoded->admin_requests.size(), 2u);
    decoded->complete();
  }
}

TEST(AdminRelay, the_outcome_is_unknown_if_the_leaders_link_has_no_room_for_the_response) {
  RelayNode node;
  RelayNode leader;
  AdminCall* const call = ask(node, {creation("new")});
  auto* const batch = leader.accept(node.sent[0].service.tag, node.sent[0].payload);
  ASSERT_NE(batch, nullptr);
  leader.rejects = true;
  batch->complete();
  EXPECT_TRUE(leader.sent.empty());
  node.turn(AdminRelay::kResponseTimeout);
  node.turn();
  ASSERT_EQ(node.replied.size(), 1u);
  EXPECT_EQ(call->admin_requests[0].outcome.code, ErrorCode::request_timed_out);
  EXPECT_EQ(node.sent.size(), 1u) << "a creation must not be repeated";
}

}  // namespace
}  // namespace esc::broker
