// A revoked right ends: at a node that hears of no leader, and before the change is answered. See also
// revocation_model_test.cpp.
#include "esc/controller/catalog_lease.h"

#include "esc/catalog/node_settings.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

constexpr std::uint32_t kClient = 0;
constexpr std::uint32_t kOwnSocket = 1;  // the node's own

// --- the lease ------------------------------------------------------------------------------------------

TEST(CatalogLease, counts_from_the_question_once_the_catalog_is_known) {
  controller::CatalogLease lease;
  ASSERT_TRUE(lease.is_due(kSecond));
  lease.asked(kSecond);
  EXPECT_FALSE(lease.is_due(kSecond));
  lease.granted(kSecond, Index(7));
  EXPECT_FALSE(lease.extend(Index(6)));
  EXPECT_TRUE(lease.extend(Index(7)));
  EXPECT_EQ(lease.until(), 6 * kSecond);
}

TEST(CatalogLease, does_not_end_earlier_by_an_older_answer) {
  controller::CatalogLease lease;
  lease.asked(kSecond);
  lease.asked(2 * kSecond);
  lease.granted(2 * kSecond, Index(1));
  EXPECT_TRUE(lease.extend(Index(1)));
  lease.granted(kSecond, Index(1));
  EXPECT_FALSE(lease.extend(Index(1)));
  EXPECT_EQ(lease.until(), 7 * kSecond);
}

TEST(CatalogLease, a_lagging_node_uses_the_newest_grant_whose_index_it_has_applied) {
  controller::CatalogLease lease;
  for (std::int64_t second = 1; second <= 20; ++second)
    lease.granted(second * kSecond, Index(static_cast<std::uint64_t>(second)));
  EXPECT_FALSE(lease.extend(Index(15))) << "these grants have expired";
  EXPECT_TRUE(lease.extend(Index(17)));
  EXPECT_EQ(lease.until(), 17 * kSecond + controller::CatalogLease::kLasts);
}

TEST(GivenLeases, are_over_soon_after_the_last_question_or_the_change) {
  controller::GivenLeases leases;
  leases.begin_term(10 * kSecond);
  const NodeId node(2);
  EXPECT_FALSE(leases.are_over(node, 12 * kSecond, 15 * kSecond)) << "the leader before may have given one";
  EXPECT_TRUE(leases.are_over(node, 12 * kSecond, 16 * kSecond));
  leases.asked_by(node, 20 * kSecond);
  EXPECT_TRUE(leases.are_over(node, 14 * kSecond, 20 * kSecond)) << "a newer one has the change";
  EXPECT_FALSE(leases.are_over(node, 21 * kSecond, 25 * kSecond));
  EXPECT_TRUE(leases.are_over(node, 30 * kSecond, 30 * kSecond)) << "it is silent: nobody waits for it";
}

// --- a node that nobody leads -----------------------------------------------------------------------------

struct CutOff : testing::Test {
  static BrokerOptions with_socket() {
    BrokerOptions options;
    options.listener_rules = {{}, {.is_private = true, .of_administrators = true}};
    options.more_listeners.resize(1);
    return options;
  }
  void SetUp() override {
    world.broker->context().cluster().set_level(kFeatureLevelMax);
    world.broker->adopt({.listener = ListenerId{1}});
  }
  void set(catalog::Settings settings) {
    world.apply_metadata(
        catalog::command::SetSettings{catalog::settings_of_all_nodes(), std::move(settings)});
  }
  // Sends a request that requires an administrator or a matching ACL.
  void ask(std::uint32_t connection) {
    world.net.collected = connection;
    world.ask(wire::DescribeUsersRequest{}, 0, connection);
    world.turn_for(10 * kMillisecond);
  }
  ErrorCode outcome() { return world.answer<wire::DescribeUsersResponse>(0).error_code; }

  World world{3, with_socket()};
};

TEST_F(CutOff, serves_by_its_rules_for_as_long_as_it_has_a_lease) {
  set({{"kafka.rights", "on"}});
  world.broker->context().set_lease_until(world.clock.now() + kSecond);
  ask(kClient);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(outcome(), ErrorCode::cluster_authorization_failed);
  world.turn_for(kSecond);
  ask(kClient);
  EXPECT_FALSE(world.answered());
  EXPECT_TRUE(world.net.closed.empty()) << "the leader may be found in a moment";
  world.turn_for(3 * kSecond);
  EXPECT_FALSE(world.answered());
  EXPECT_TRUE(world.net.closed.contains(kClient)) << "the client asks another node";
}

TEST_F(CutOff, serves_as_ever_where_no_rights_count) {
  ask(kClient);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(outcome(), ErrorCode::none);
}

TEST_F(CutOff, serves_administrators_by_its_own_socket) {
  set({{"kafka.rights", "on"}});
  ask(kOwnSocket);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(outcome(), ErrorCode::none);
}

TEST_F(CutOff, may_prefer_service_to_revocation) {
  set({{"kafka.cut_off", "serve"}, {"kafka.rights", "on"}});
  ask(kClient);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(outcome(), ErrorCode::cluster_authorization_failed);
}

// --- the answer to a change -------------------------------------------------------------------------------

struct Revoking : testing::Test {
  static BrokerOptions with_socket() {
    BrokerOptions options;
    options.listener_rules = {{.is_private = true, .of_administrators = true}};
    return options;
  }
  void SetUp() override {
    world.lead();
    world.finalize();
    ASSERT_TRUE(
        world.turn_until([&] { return world.broker->context().cluster().level() == kFeatureLevelMax; }));
    create();
  }
  void create() {
    const wire::AlterUserRequest request{.name = "ann", .action = wire::AlterUserRequest::kCreate};
    EXPECT_EQ(world.call<wire::AlterUserResponse>(request, 0).error_code, ErrorCode::none);
  }
  void ask_to_delete() {
    world.ask(wire::AlterUserRequest{.name = "ann", .action = wire::AlterUserRequest::kDelete}, 0);
    world.turn_for(500 * kMillisecond);
  }

  World world{1, with_socket()};  // two other nodes are in the cluster, and silent
};

TEST_F(Revoking, is_answered_when_no_node_can_have_a_lease_from_before) {
  ask_to_delete();
  EXPECT_FALSE(world.answered());
  EXPECT_EQ(world.broker->context().cluster().catalog().find_user("ann"), nullptr) << "here it holds";
  world.turn_for(controller::CatalogLease::kOver);
  EXPECT_TRUE(world.answered());
  // Nobody has asked for a lease since: there is nothing to wait for.
  create();
  ask_to_delete();
  EXPECT_TRUE(world.answered());
}

TEST_F(Revoking, is_answered_at_once_when_every_node_knows_it) {
  ask_to_delete();
  EXPECT_FALSE(world.answered());
  for (const NodeId node : {NodeId(2), NodeId(3)})
    world.broker->on_service(RaftGroupId(0), node, {.kind = peer::kServiceCatalogKnown, .tag = 1'000'000},
                             {});
  world.turn_for(10 * kMillisecond);
  EXPECT_TRUE(world.answered());
}

TEST_F(Revoking, waits_for_the_lease_of_a_removed_node) {
  const wire::AlterNodesRequest removal{
      .action = wire::AlterNodesRequest::kRemove, .node_id = 3, .reduces_replicas = true};
  ASSERT_EQ(world.call<wire::AlterNodesResponse>(removal, 0).error_code, ErrorCode::none);
  ASSERT_TRUE(world.turn_until([&] { return world.broker->context().cluster().nodes().size() == 2; }));
  ask_to_delete();
  world.broker->on_service(RaftGroupId(0), NodeId(2), {.kind = peer::kServiceCatalogKnown, .tag = 1'000'000},
                           {});
  world.turn_for(10 * kMillisecond);
  EXPECT_FALSE(world.answered());
  world.turn_for(controller::CatalogLease::kOver);
  EXPECT_TRUE(world.answered());
}

TEST_F(Revoking, is_answered_no_earlier_to_who_asks_again) {
  ask_to_delete();
  EXPECT_FALSE(world.answered());
  world.broker->adopt({});
  world.net.collected = 1;
  world.ask(wire::AlterUserRequest{.name = "ann", .action = wire::AlterUserRequest::kDelete}, 0, 1);
  world.turn_for(500 * kMillisecond);
  EXPECT_FALSE(world.answered()) << "a node that is cut off may still know her";
  world.turn_for(controller::CatalogLease::kOver);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(world.answer<wire::AlterUserResponse>(0).error_code, ErrorCode::resource_not_found);
}

TEST_F(Revoking, waits_for_rules_that_are_gone_already_too) {
  std::array<wire::AclFilter, 1> filters;
  filters[0].resource_type_filter = filters[0].pattern_type_filter = 1;  // any
  filters[0].operation = filters[0].permission_type = 1;
  world.ask(wire::DeleteAclsRequest{.filters = filters}, 3);
  world.turn_for(500 * kMillisecond);
  EXPECT_FALSE(world.answered()) << "the response to the removal may have been lost";
  world.turn_for(controller::CatalogLease::kOver);
  ASSERT_TRUE(world.answered());
  const auto result = world.answer<wire::DeleteAclsResponse>(3).filter_results[0];
  EXPECT_EQ(result.error_code, ErrorCode::none);
  EXPECT_TRUE(result.matching_acls.empty());
}

TEST_F(Revoking, keeps_nobody_else_waiting) {
  ask_to_delete();
  EXPECT_FALSE(world.answered());
  world.broker->adopt({});
  world.net.collected = 1;
  const std::array topics = {
      wire::CreateTopicsRequest::Topic{.name = "orders", .num_partitions = 1, .replication_factor = -1}};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  world.ask(request, 7, 1);
  world.turn_for(500 * kMillisecond);
  EXPECT_TRUE(world.answered());
  world.turn_for(controller::CatalogLease::kOver);  // the other one has his answer, too
}

// --- batches on their way ---------------------------------------------------------------------------------

struct BatchOnItsWay : testing::Test {
  void SetUp() override {
    world.lead_with_topic("orders", 2);
    world.finalize();
    ASSERT_TRUE(
        world.turn_until([&] { return world.broker->context().cluster().level() == kFeatureLevelMax; }));
    set({{"kafka.rights", "on"}});
    allow("User:ANONYMOUS", auth::Operation::write);
    ASSERT_TRUE(world.turn_until([&] { return world.broker->context().knows_authorization(); }));
    world.set_cores(2);
  }
  void set(catalog::Settings settings) {
    world.apply_metadata(
        catalog::command::SetSettings{catalog::settings_of_all_nodes(), std::move(settings)});
  }
  void allow(const std::string& principal, auth::Operation operation) {
    catalog::command::ChangeAcls change;
    change.added.push_back({.type = auth::ResourceType::topic,
                            .pattern = auth::PatternType::literal,
                            .resource = "*",
                            .principal = principal,
                            .host = "*",
                            .operation = operation,
                            .permission = auth::Permission::allow});
    world.apply_metadata(change);
  }
  // To a partition of the other core.
  void send_batch() {
    const auto& partitions = world.broker->context().cluster().find("orders")->topic->partitions;
    std::vector<std::byte> room(1024);
    wire::BatchBuilder builder(room);
    ASSERT_TRUE(builder.append(1, {}, as_bytes("event")));
    world.ask_produce(builder.finish(), {"orders"}, partitions[0].group == RaftGroupId(1) ? 0 : 1);
    ASSERT_FALSE(world.travelling.empty());
  }

  World world{1};
};

TEST_F(BatchOnItsWay, is_stored_whatever_others_may_do_now) {
  send_batch();
  allow("User:ann", auth::Operation::write);
  EXPECT_EQ(world.produced().error_code, ErrorCode::none);
  send_batch();
  catalog::User bob;
  bob.name = "bob";
  world.apply_metadata(catalog::command::SetUser{bob});
  EXPECT_EQ(world.produced().error_code, ErrorCode::none);
  send_batch();
  set({{"kafka.rights", "on"}, {"num.partitions", "3"}});
  EXPECT_EQ(world.produced().error_code, ErrorCode::none);
}

TEST_F(BatchOnItsWay, comes_again_when_the_rights_of_its_client_have_changed) {
  send_batch();
  allow("User:ANONYMOUS", auth::Operation::read);
  EXPECT_EQ(world.produced().error_code, ErrorCode::request_timed_out);
  send_batch();
  set({{"kafka.cut_off", "serve"}, {"kafka.rights", "on"}});
  EXPECT_EQ(world.produced().error_code, ErrorCode::request_timed_out);
}

}  // namespace
}  // namespace esc::broker::test
