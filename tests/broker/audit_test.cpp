// What the audit says of clients: who did what, from where, whatever else is logged.
#include "esc/broker/audit.h"

#include "../../src/broker/admin/admin_audit.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/record_batch.h"
#include "world.h"
#include "written_log.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

struct Auditing : ::testing::Test {
  Written written;
  sim::SimClock clock;
  obs::Registry registry;
  obs::Counter& dropped = registry.scope().counter("dropped", "Lines.");
  obs::Counter& missing = registry.scope().counter("missing", "Lines.");
  Audit audit{written.logger.source("core0"), clock, dropped, missing};
  const ClientIdentity ann{.principal = "User:ann", .address = "192.0.2.1:4711", .host = "192.0.2.1"};

  void SetUp() override { audit.configure(true, false); }
  void pass(Nanos time) {
    clock.run_until(clock.now() + time);
    audit.do_work(clock.now());
  }
};

TEST_F(Auditing, counts_what_is_repeated_within_ten_seconds) {
  for (int i = 0; i < 7; ++i) audit.note(ann, {.act = "login", .detail = "PLAIN"});
  audit.note(ann, {.act = "login", .result = "refused", .detail = "PLAIN"});
  EXPECT_EQ(written.count("audit act=login result=done principal=User:ann host=192.0.2.1"), 1u)
      << written.text();
  EXPECT_EQ(written.count("result=refused"), 1u);
  pass(9 * kSecond);
  EXPECT_EQ(written.count("audit"), 2u);
  pass(2 * kSecond);
  EXPECT_EQ(written.count("times=6"), 1u) << written.text();
  EXPECT_EQ(written.count("audit"), 3u);
  audit.note(ann, {.act = "login", .detail = "PLAIN"});
  EXPECT_EQ(written.count("audit"), 4u) << "that begins anew";
}

TEST_F(Auditing, who_is_refused_a_thousand_times_hides_nobody) {
  for (int i = 0; i < 2000; ++i)
    audit.note(ann, {.act = "login", .result = "refused", .name = std::to_string(i)});
  EXPECT_GT(dropped.value(), 0u);
  EXPECT_EQ(written.count("audit") + dropped.value(), 2000u);
  audit.note(ann, {.act = "delete_topic", .name = "orders"});
  EXPECT_EQ(written.count("name=orders"), 1u);
}

TEST_F(Auditing, costs_no_line_where_it_is_off) {
  Audit off(written.logger.source("core0"), clock, dropped, missing);
  off.note(ann, {.act = "login"});
  EXPECT_EQ(written.text(), "");
}

TEST_F(Auditing, starts_at_once_and_ends_after_fifteen_seconds) {
  audit.configure(false, true);
  EXPECT_TRUE(audit.has_topic());
  audit.configure(false, false);
  pass(14 * kSecond);
  audit.configure(false, false);  // another change of the catalog does not restart the delay
  EXPECT_TRUE(audit.has_topic());
  pass(kSecond);
  EXPECT_FALSE(audit.on());
}

TEST(Audit, records_the_change_that_turns_it_off) {
  Written written;
  BrokerOptions options;
  options.listener_rules = {{.is_private = true, .of_administrators = true}};
  World world(1, options, 8 * kMiB, written.logger.source("core0"));
  world.lead_with_topic("unaudited", 1);
  world.finalize();
  using Alter = wire::IncrementalAlterConfigsRequest;
  for (const std::string_view value : {"true", "false"}) {
    const Alter::Resource::Config config{.name = "audit.log", .value = value};
    const Alter::Resource resource{.resource_type = 4, .resource_name = "", .configs = {&config, 1}};
    const auto answer =
        world.call<wire::IncrementalAlterConfigsResponse>(Alter{.resources = {&resource, 1}}, 1);
    ASSERT_EQ(answer.responses[0].error_code, ErrorCode::none);
  }
  EXPECT_EQ(written.count("audit.log=false"), 1u) << written.text();
  world.turn_for(14 * kSecond);
  ASSERT_EQ(world.create_topic("audited", -1), ErrorCode::none);
  world.turn_for(2 * kSecond);
  ASSERT_EQ(world.create_topic("late", -1), ErrorCode::none);
  EXPECT_EQ(written.count("act=create_topic"), 1u) << written.text();
  EXPECT_FALSE(world.broker->context().audit().on());
}

TEST(Audit, has_each_change_with_who_wanted_it_and_what_became_of_it) {
  Written written;
  BrokerOptions options;
  options.audit = true;
  World world(1, options, 8 * kMiB, written.logger.source("core0"));
  world.lead_with_topic("orders", 2);
  EXPECT_EQ(world.create_topic("orders", -1), wire::ErrorCode::topic_already_exists);
  const std::string text = written.text();
  EXPECT_EQ(written.count("act=create_topic result=done principal=User:ANONYMOUS host=192.0.2.0 name=orders "
                          "detail=\"partitions 2\""),
            1u)
      << text;
  EXPECT_EQ(written.count("act=create_topic result=TOPIC_ALREADY_EXISTS"), 1u) << text;
}

TEST(Audit, names_the_operation_and_resource_type_of_an_acl) {
  Written written;
  BrokerOptions options;
  options.audit = true;
  World world(1, options, 8 * kMiB, written.logger.source("core0"));
  const auth::Acl acl{auth::ResourceType::topic, auth::PatternType::literal, "t", "User:ann", "*",
                      auth::Operation::read,     auth::Permission::allow};
  const std::array admin_requests = {catalog::CatalogRequest{.asked = catalog::ChangeAcls{.added = {acl}}}};
  audit_admin_requests(world.broker->context(), {.principal = "User:root"}, admin_requests);
  EXPECT_EQ(written.count("allow User:ann at * operation Read resource Topic"), 1u) << written.text();
}

TEST(Audit, says_for_whom_quotas_have_changed) {
  Written written;
  BrokerOptions options;
  options.audit = true;
  World world(1, options, 8 * kMiB, written.logger.source("core0"));
  const catalog::ChangeQuota change{
      .entity = {.named = catalog::QuotaEntity::kUser | catalog::QuotaEntity::kClient, .user = "ann"},
      .changes = {{.key = "consumer_byte_rate", .removed = true},
                  {.key = "producer_byte_rate", .value = 5e6}}};
  const std::array admin_requests = {catalog::CatalogRequest{.asked = change}};
  audit_admin_requests(world.broker->context(), {.principal = "User:root"}, admin_requests);
  EXPECT_EQ(written.count("name=\"user ann client-id *\" detail=\"consumer_byte_rate removed "
                          "producer_byte_rate=5000000\""),
            1u)
      << written.text();
}

// --- the topic --------------------------------------------------------------------------------------------

// What a consumer finds there.
std::string read_audit(World& world) {
  const std::array partitions = {wire::FetchRequest::Partition{.partition_max_bytes = 1 << 20}};
  const std::array topics = {wire::FetchRequest::Topic{.topic = kAuditTopic, .partitions = partitions}};
  wire::FetchRequest request;
  request.max_bytes = 1 << 20;
  request.topics = topics;
  const auto answer = world.call<wire::FetchResponse>(request, 12);
  std::string text;
  wire::BatchIterator batches(answer.responses[0].partitions[0].records.bytes);
  while (const auto batch = batches.next()) {
    wire::RecordIterator records(batch->payload(), batch->record_count());
    while (const auto record = records.next()) text.append(as_text(*record->value)).append("\n");
  }
  return text;
}

struct AuditInTopic : ::testing::Test {
  static BrokerOptions with_topic() {
    BrokerOptions options;
    options.audit = options.audit_topic = true;
    return options;
  }
  void SetUp() override { world.lead_with_topic("orders", 1); }

  // Returns the audit partition as its Raft group stores it.
  [[nodiscard]] const replica::Partition* stored() const {
    const auto* const partition =
        ClusterView::partition(world.broker->context().cluster().find(kAuditTopic), 0);
    return partition == nullptr ? nullptr : world.groups[partition->group.value()]->find(partition->id);
  }
  [[nodiscard]] bool has(std::int64_t events) const {
    return stored() != nullptr && stored()->high_watermark() == Offset(events);
  }

  Written written;
  World world{1, with_topic(), 8 * kMiB, written.logger.source("core0")};
};

TEST_F(AuditInTopic, each_line_of_the_log_is_an_event_too) {
  EXPECT_EQ(written.count("act=create_topic"), 1u);
  ASSERT_TRUE(world.turn_until([&] { return has(1); }));
  EXPECT_EQ(read_audit(world),
            R"({"node":1,"act":"create_topic","result":"done","principal":"User:ANONYMOUS",)"
            R"("host":"192.0.2.0","name":"orders","detail":"partitions 1","times":1})"
            "\n");
  for (const std::string name : {"a", "b", "c"}) ASSERT_EQ(world.create_topic(name, -1), ErrorCode::none);
  ASSERT_TRUE(world.turn_until([&] { return has(4); }));
  EXPECT_EQ(written.count("act="), 4u) << written.text();
  EXPECT_TRUE(world.turn_until([&] { return world.broker->context().audit().for_topic().empty(); }));
}

TEST_F(AuditInTopic, a_denial_names_the_operation) {
  world.finalize();
  world.broker->context().audit().note(
      {}, {.act = "Fetch", .result = "refused", .name = "orders", .detail = "topic", .operation = "Read"});
  ASSERT_TRUE(world.turn_until([&] { return has(2); }));
  EXPECT_TRUE(read_audit(world).contains(R"("detail":"topic","times":1,"operation":"Read"})"));
}

TEST_F(AuditInTopic, what_another_node_sends_twice_is_stored_once) {
  world.finalize();
  ASSERT_TRUE(world.turn_until([&] { return has(1); }));
  const auto& partition = *ClusterView::partition(world.broker->context().cluster().find(kAuditTopic), 0);
  std::vector<std::byte> room(1024);
  wire::BatchBuilder builder(room, {.producer_id = 4711, .producer_epoch = 0, .base_sequence = 0});
  ASSERT_TRUE(builder.append(1, {}, as_bytes("from node 2")));
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  writer.number(partition.id.value());
  writer.blob(builder.finish());
  for (std::uint64_t tag = 1; tag <= 3; ++tag) {
    world.broker->on_service(partition.group, NodeId(2), {.kind = peer::kServiceAudit, .tag = tag}, payload);
    world.turn_for(10 * kMillisecond);
  }
  EXPECT_TRUE(has(2));
  EXPECT_TRUE(read_audit(world).ends_with("from node 2\n"));
}

TEST(TopicNamedLikeTheAudits, belongs_to_clients_unless_the_audit_goes_there) {
  std::vector<std::byte> room(1024);
  wire::BatchBuilder builder(room);
  ASSERT_TRUE(builder.append(1, {}, as_bytes("an event")));
  const ByteView batch = builder.finish();
  for (const bool goes_there : {false, true}) {
    SCOPED_TRACE(goes_there);
    BrokerOptions options;
    options.audit_topic = goes_there;
    World world(1, options);
    world.lead_with_topic(kAuditTopic, 1);
    const auto produce = [&] {
      world.ask_produce(batch, {kAuditTopic});
      return world.produced().error_code;
    };
    EXPECT_EQ(produce(), goes_there ? ErrorCode::topic_authorization_failed : ErrorCode::none);
  }
}

TEST_F(Auditing, counts_what_the_topic_has_no_room_for) {
  Audit kept(written.logger.source("core0"), clock, dropped, missing);
  kept.configure(true, true);
  for (int i = 0; i < 12'000; ++i) {
    kept.note(ann, {.act = "create_topic", .name = std::to_string(i)});
    if (i % 500 != 0) continue;
    clock.run_until(clock.now() + 11 * kSecond);
    kept.do_work(clock.now());
  }
  EXPECT_GT(missing.value(), 0u);
  EXPECT_EQ(kept.for_topic().size() + missing.value(), written.count("audit "));
}

}  // namespace
}  // namespace esc::broker::test
