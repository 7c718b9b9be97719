// Tests that a client over its quota is throttled, and that its requests are not read during the throttle
// time.
#include <array>
#include <vector>

#include "../../src/broker/requests/connection.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using AlterQuotas = wire::AlterClientQuotasRequest;
using Describe = wire::DescribeClientQuotasRequest;
using Entity = std::vector<AlterQuotas::Entity>;
using wire::ErrorCode;

const Entity kAnyUser = {{.entity_type = "user"}};
const Entity kAnonymous = {{.entity_type = "user", .entity_name = "ANONYMOUS"}};
const Entity kAnyClient = {{.entity_type = "client-id"}};
const Entity kAnyAddress = {{.entity_type = "ip"}};

constexpr std::size_t kQuotaValueBytes = 5'000;
constexpr double kSlow = 1'000;  // bytes a second
constexpr double kFast = 1e9;

// --- the meter ------------------------------------------------------------------------------------------

TEST(QuotaMeter, who_keeps_to_the_rate_never_waits) {
  QuotaMeter meter(kSecond);
  for (Nanos now = 0; now < 60 * kSecond; now += 500 * kMillisecond) {
    meter.use(QuotaMeter::price(500, 1'000), now);
    ASSERT_EQ(meter.debt(now), 0) << now;
  }
}

TEST(QuotaMeter, what_is_over_the_rate_has_to_be_waited_for) {
  const Nanos now = 100 * kSecond;
  QuotaMeter meter(kSecond);
  EXPECT_TRUE(meter.is_fresh(now));
  meter.use(QuotaMeter::price(3'000, 1'000), now);
  EXPECT_EQ(meter.debt(now), 2 * kSecond) << "a second's worth was free after the pause";
  EXPECT_EQ(meter.debt(now + kSecond), kSecond);
  EXPECT_EQ(meter.debt(now + 2 * kSecond), 0);
  EXPECT_FALSE(meter.is_fresh(now + 2 * kSecond));
  EXPECT_TRUE(meter.is_fresh(now + 3 * kSecond));
}

TEST(QuotaMeter, debt_does_not_overflow) {
  QuotaMeter meter(kSecond);
  for (int i = 0; i < 10; ++i) meter.use(QuotaMeter::price(1e18, 1e-3), kSecond);
  EXPECT_EQ(meter.debt(kSecond), QuotaMeter::kDebtMax);
}

// --- a core ---------------------------------------------------------------------------------------------

struct WithQuotas : testing::Test {
  static BrokerOptions options() {
    BrokerOptions options;
    options.connection_idle = 2 * kSecond;
    return options;
  }
  void SetUp() override {
    world.lead_with_topic("orders", 1);
    world.finalize();
    ASSERT_TRUE(
        world.turn_until([&] { return world.broker->context().cluster().level() == kFeatureLevelMax; }));
  }

  ErrorCode alter(const Entity& entity, std::string_view key, double value, bool remove = false) {
    const std::array ops = {AlterQuotas::Op{.key = key, .value = value, .remove = remove}};
    const std::array entries = {AlterQuotas::Entry{.entity = entity, .ops = ops}};
    AlterQuotas request;
    request.entries = entries;
    const auto answer = world.call<wire::AlterClientQuotasResponse>(request, 1);
    EXPECT_EQ(answer.entries[0].entity.size(), entity.size());
    for (std::size_t i = 0; i < entity.size(); ++i)
      EXPECT_EQ(answer.entries[0].entity[i].entity_name, entity[i].entity_name);
    return answer.entries[0].error_code;
  }
  void set(const Entity& entity, std::string_view key, double value) {
    ASSERT_EQ(alter(entity, key, value), ErrorCode::none);
  }

  void connect() {
    world.broker->adopt({});
    world.net.collected = static_cast<std::uint32_t>(world.net.connections() - 1);
  }
  // Charges the quota as another core would.
  void use_elsewhere(catalog::QuotaKind kind, Nanos price, double rate) {
    const catalog::QuotaEntity user{.named = catalog::QuotaEntity::kUser, .user = "ANONYMOUS"};
    quotas().add({{.of = {.kind = kind, .who = user}, .price = price, .rate = rate}});
  }
  void send_record(std::size_t bytes = kQuotaValueBytes, std::int16_t acks = -1) {
    std::vector<std::byte> buffer(bytes + 1024);
    wire::BatchBuilder builder(buffer);
    const std::vector<std::byte> value(bytes, std::byte{'.'});
    EXPECT_TRUE(builder.append(world.clock.wall_ms(), {}, ByteView(value)));
    const std::array partitions = {
        wire::ProduceRequest::Partition{.records = wire::NullableBytes(builder.finish())}};
    const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
    wire::ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 1000;
    request.topic_data = topics;
    world.ask(request, 9, world.net.collected);
  }
  // Writes a record. Returns how long the client shall wait.
  std::int32_t produce() {
    send_record();
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    const auto answer = world.answer<wire::ProduceResponse>(9);
    EXPECT_EQ(answer.responses[0].partition_responses[0].error_code, ErrorCode::none);
    return answer.throttle_time_ms;
  }
  wire::FetchResponse fetch(std::uint32_t connection) {
    const std::array partitions = {wire::FetchRequest::Partition{.partition_max_bytes = 1 << 20}};
    const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = partitions}};
    wire::FetchRequest request;
    request.max_bytes = 1 << 20;
    request.topics = topics;
    world.net.collected = connection;
    world.ask(request, 12, connection);
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<wire::FetchResponse>(12);
  }
  [[nodiscard]] Quotas& quotas() { return world.broker->quotas(); }

  World world{1, options()};
};

TEST_F(WithQuotas, a_producer_over_its_rate_waits_and_is_not_idle_then) {
  EXPECT_EQ(produce(), 0);
  set(kAnyUser, "producer_byte_rate", kSlow);
  const std::int32_t wait_ms = produce();
  EXPECT_GT(wait_ms, 3'900);
  EXPECT_LT(wait_ms, 4'500);
  EXPECT_TRUE(world.net.paused);
  world.turn_for((wait_ms - 10) * kMillisecond);
  EXPECT_TRUE(world.net.paused);
  world.turn_for(20 * kMillisecond);
  EXPECT_FALSE(world.net.paused);
  EXPECT_TRUE(world.net.closed.empty()) << "it has waited for longer than idle clients may";
  world.turn_for(2 * kSecond);
  EXPECT_TRUE(world.net.closed.contains(0)) << "now it is idle";
}

TEST_F(WithQuotas, who_has_a_quota_of_his_own_is_not_held_to_that_of_all) {
  set(kAnyUser, "producer_byte_rate", kSlow);
  set(kAnonymous, "producer_byte_rate", kFast);
  EXPECT_EQ(produce(), 0);
  set(kAnyClient, "producer_byte_rate", kSlow);
  EXPECT_EQ(produce(), 0) << "users come before client ids";
  ASSERT_EQ(alter(kAnonymous, "producer_byte_rate", 0, true), ErrorCode::none);
  EXPECT_GT(produce(), 0);
}

TEST_F(WithQuotas, a_user_and_his_client_come_first) {
  const Entity both = {{.entity_type = "client-id"}, {.entity_type = "user", .entity_name = "ANONYMOUS"}};
  set(kAnonymous, "producer_byte_rate", kSlow);
  set(both, "producer_byte_rate", kFast);
  EXPECT_EQ(produce(), 0);
  set(kAnonymous, "consumer_byte_rate", kSlow);
  EXPECT_GT(fetch(0).throttle_time_ms, 0) << "each kind of quota is looked for by itself";
}

TEST_F(WithQuotas, a_consumer_over_its_rate_gets_records_and_its_neighbour_waits_for_them) {
  for (int i = 0; i < 5; ++i) produce();
  set(kAnyUser, "consumer_byte_rate", kSlow);
  const auto first = fetch(0);
  EXPECT_GT(first.throttle_time_ms, 3'900);
  ASSERT_EQ(first.responses.size(), 1u);
  const std::size_t bytes = first.responses[0].partitions[0].records.size();
  EXPECT_GT(bytes, kQuotaValueBytes);
  EXPECT_LT(bytes, 2 * kQuotaValueBytes) << "a second's worth, or one batch";
  world.broker->adopt({});
  const auto second = fetch(1);
  EXPECT_TRUE(second.responses.empty()) << "it has the same user";
  EXPECT_GT(second.throttle_time_ms, 3'000);
  world.turn_for(second.throttle_time_ms * kMillisecond + 10 * kMillisecond);
  EXPECT_EQ(fetch(1).responses.size(), 1u);
}

TEST_F(WithQuotas, what_is_used_on_another_core_counts_here) {
  set(kAnyUser, "producer_byte_rate", 1e6);
  EXPECT_EQ(produce(), 0);
  use_elsewhere(catalog::QuotaKind::produced_bytes, 5 * kSecond, 1e6);
  EXPECT_GT(produce(), 3'000);
}

TEST_F(WithQuotas, a_producer_waits_for_the_whole_debt_until_the_quota_is_raised) {
  set(kAnyUser, "producer_byte_rate", 50);
  EXPECT_GT(produce(), 99'000);
  EXPECT_TRUE(world.net.paused);
  set(kAnyUser, "producer_byte_rate", 50'000);
  world.turn();
  EXPECT_FALSE(world.net.paused);
  EXPECT_LT(produce(), 250);
}

TEST_F(WithQuotas, consumers_get_nothing_until_a_long_debt_is_paid) {
  produce();
  set(kAnyUser, "consumer_byte_rate", kSlow);
  use_elsewhere(catalog::QuotaKind::fetched_bytes, 100 * kSecond, kSlow);
  world.turn_for(2 * kSecond);
  connect();
  const auto response = fetch(1);
  EXPECT_TRUE(response.responses.empty());
  EXPECT_EQ(response.throttle_time_ms, 30'000);
}

TEST_F(WithQuotas, request_time_holds_new_and_many_connections) {
  set(kAnyUser, "request_percentage", 10);
  use_elsewhere(catalog::QuotaKind::request_time, 33 * kSecond, 10);
  connect();
  world.ask(wire::ApiVersionsRequest{}, 1, 1);
  world.turn_for(1500 * kMillisecond);
  EXPECT_FALSE(world.answered());
  world.turn_for(kSecond);
  ASSERT_TRUE(world.answered());
  EXPECT_GT(world.answer<wire::ApiVersionsResponse>(1).throttle_time_ms, 1'500);
}

TEST_F(WithQuotas, a_producer_gains_nothing_by_reconnecting) {
  set(kAnyUser, "producer_byte_rate", 10'000);
  const Nanos begin = world.clock.now();
  for (int i = 0; i < 9; ++i) {
    connect();
    produce();
  }
  EXPECT_GE(world.clock.now() - begin, 3 * kSecond) << "only the burst and the last request are unpaid";
}

TEST_F(WithQuotas, produce_requests_are_rejected_while_the_backlog_is_too_long) {
  set(kAnyUser, "producer_byte_rate", kSlow);
  use_elsewhere(catalog::QuotaKind::produced_bytes, 20 * Quotas::kBacklogMax, kSlow);
  for (const std::size_t bytes : {kQuotaValueBytes, std::size_t{1'100'000}}) {  // whole and streamed
    connect();
    send_record(bytes);
  }
  world.turn_for(4 * kSecond);
  EXPECT_FALSE(world.net.closed.contains(1) || world.net.closed.contains(2));
  world.turn_for(1100 * kMillisecond);
  EXPECT_TRUE(world.net.closed.contains(1) && world.net.closed.contains(2));
  EXPECT_FALSE(world.answered());
  connect();
  send_record(kQuotaValueBytes, 0);
  world.turn_for(100 * kMillisecond);
  EXPECT_EQ(fetch(3).responses[0].partitions[0].high_watermark, 1) << "a client with acks=0 would not retry";
}

TEST_F(WithQuotas, old_clients_cannot_create_topics_while_the_backlog_is_too_long) {
  set(kAnyUser, "controller_mutation_rate", 1);
  use_elsewhere(catalog::QuotaKind::mutations, 2 * Quotas::kBacklogMax, 1);
  const std::array topics = {
      wire::CreateTopicsRequest::Topic{.name = "more", .num_partitions = 1, .replication_factor = -1}};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  EXPECT_EQ(world.call<wire::CreateTopicsResponse>(request, 5).topics[0].error_code,
            ErrorCode::throttling_quota_exceeded);
}

TEST_F(WithQuotas, who_takes_too_much_time_waits_for_a_second_at_most) {
  set(kAnyUser, "request_percentage", 10);
  const auto ask = [&] { return world.call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{}, 1); };
  EXPECT_EQ(ask().throttle_time_ms, 0);
  const auto& client = static_cast<const Connection&>(world.net.handler(0));
  quotas().use(&client, catalog::QuotaKind::request_time, 100);  // a core for a second
  EXPECT_EQ(ask().throttle_time_ms, 1'000);
}

TEST_F(WithQuotas, partitions_over_the_quota_are_refused_where_clients_understand_that) {
  set(kAnyUser, "controller_mutation_rate", 1);
  EXPECT_EQ(world.create_topic("many", -1, 15), ErrorCode::none)
      << "ten at once are free, others are paid for";
  EXPECT_EQ(world.create_topic("more", -1, 1), ErrorCode::throttling_quota_exceeded);
  EXPECT_EQ(world.broker->context().cluster().find("more"), nullptr);
  const std::array topics = {
      wire::CreateTopicsRequest::Topic{.name = "more", .num_partitions = 1, .replication_factor = -1}};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  const auto old_client = world.call<wire::CreateTopicsResponse>(request, 5);
  EXPECT_EQ(old_client.topics[0].error_code, ErrorCode::none);
  EXPECT_GT(old_client.throttle_time_ms, 0);
}

TEST_F(WithQuotas, an_address_that_connects_too_often_is_turned_away_a_while_later) {
  set(kAnyAddress, "connection_creation_rate", 1);
  const std::string next = "192.0.2." + std::to_string(world.net.connections());
  for (int i = 0; i < 11; ++i) EXPECT_EQ(quotas().reject_connection(next), 0) << i;
  EXPECT_GT(quotas().reject_connection(next), 0);
  EXPECT_EQ(quotas().reject_connection("192.0.2.200"), 0) << "others come in";
  const auto slot = static_cast<std::uint32_t>(world.net.connections());
  world.broker->adopt({});
  world.turn_for(500 * kMillisecond);
  EXPECT_FALSE(world.net.closed.contains(slot));
  world.turn_for(600 * kMillisecond);
  EXPECT_TRUE(world.net.closed.contains(slot));
  EXPECT_EQ(world.broker->context().metrics().connections_throttled.value(), 1u);
}

// --- the APIs -------------------------------------------------------------------------------------------

TEST_F(WithQuotas, only_what_makes_sense_is_taken) {
  const Entity nobody{};
  const Entity twice = {{.entity_type = "user"}, {.entity_type = "user", .entity_name = "a"}};
  const Entity user_and_address = {{.entity_type = "user"}, {.entity_type = "ip"}};
  const Entity unnamed = {{.entity_type = "user", .entity_name = ""}};
  const Entity no_address = {{.entity_type = "ip", .entity_name = "here"}};
  const Entity unknown = {{.entity_type = "group"}};
  for (const Entity& entity : {nobody, twice, user_and_address, unnamed, unknown})
    EXPECT_EQ(alter(entity, "producer_byte_rate", 1), ErrorCode::invalid_request);
  EXPECT_EQ(alter(no_address, "connection_creation_rate", 1), ErrorCode::invalid_request);
  EXPECT_EQ(alter(kAnyAddress, "producer_byte_rate", 1), ErrorCode::invalid_request);
  EXPECT_EQ(alter(kAnyUser, "connection_creation_rate", 1), ErrorCode::invalid_request);
  EXPECT_EQ(alter(kAnyUser, "producer_rate", 1), ErrorCode::invalid_request);
  EXPECT_EQ(alter(kAnyUser, "producer_byte_rate", 0), ErrorCode::invalid_request);
  EXPECT_EQ(alter(kAnyUser, "producer_byte_rate", 1.5), ErrorCode::invalid_request);
  EXPECT_EQ(alter(kAnyUser, "request_percentage", 1.5), ErrorCode::none);
}

TEST_F(WithQuotas, filters_find_names_defaults_and_all) {
  const Entity client_of_user = {{.entity_type = "user", .entity_name = "a"},
                                 {.entity_type = "client-id", .entity_name = "c"}};
  for (const Entity& entity : {kAnyUser, kAnonymous, client_of_user}) set(entity, "producer_byte_rate", 5e8);
  const auto count = [&](std::vector<Describe::Component> components, bool strict = false) {
    Describe request;
    request.components = components;
    request.strict = strict;
    const auto answer = world.call<wire::DescribeClientQuotasResponse>(request, 1);
    EXPECT_EQ(answer.error_code, ErrorCode::none);
    return answer.entries ? answer.entries->size() : 0;
  };
  constexpr std::int8_t kName = 0;
  constexpr std::int8_t kDefault = 1;
  constexpr std::int8_t kAny = 2;
  EXPECT_EQ(count({}), 3u);
  EXPECT_EQ(count({{.entity_type = "user", .match_type = kAny}}), 3u);
  EXPECT_EQ(count({{.entity_type = "user", .match_type = kAny}}, true), 2u) << "not that with a client id";
  EXPECT_EQ(count({{.entity_type = "user", .match_type = kDefault}}), 1u);
  EXPECT_EQ(count({{.entity_type = "user", .match_type = kName, .match = "a"}}), 1u);
  EXPECT_EQ(count({{.entity_type = "client-id", .match_type = kAny}}), 1u);
  EXPECT_EQ(count({{.entity_type = "ip", .match_type = kAny}}), 0u);

  const std::array unknown = {Describe::Component{.entity_type = "group", .match_type = kAny}};
  Describe request;
  request.components = unknown;
  const auto rejected = world.call<wire::DescribeClientQuotasResponse>(request, 1);
  EXPECT_EQ(rejected.error_code, ErrorCode::unsupported_version);
  EXPECT_FALSE(rejected.entries.has_value());
}

}  // namespace
}  // namespace esc::broker::test
