// Tests that incremental fetch sessions give a client the same state as full Fetch requests.
#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "allocation_counter.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/delete_records.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/end_txn.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/record_batch.h"
#include "with_authorization.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Key = std::pair<std::string, std::int32_t>;

// As a client sees a partition.
struct Seen {
  ErrorCode code = ErrorCode::none;
  std::int64_t high_watermark = -1;
  std::int64_t log_start = -1;
  std::int64_t last_stable = -1;
  bool operator==(const Seen&) const = default;
};

struct Part {
  Seen seen;
  std::vector<std::byte> records;
};

struct SessionResponse {
  ErrorCode code = ErrorCode::none;
  std::int32_t session = 0;
  std::map<Key, Part> parts;
};

// One Fetch, made of what a test says.
struct SessionRequest {
  std::int32_t session = 0;
  std::int32_t epoch = -1;
  std::map<Key, std::int64_t> offsets{};
  std::vector<Key> forgotten{};
  std::int32_t bytes_max = 1 << 20;
  std::int32_t bytes_min = 0;
  std::int32_t wait_ms = 0;
  std::int16_t version = 12;
  std::int32_t partition_bytes_max = 1 << 20;
  bool committed = false;
};

void send(World& world, const SessionRequest& ask, std::size_t connection = 0) {
  std::map<std::string_view, std::vector<wire::FetchRequest::Partition>> parts;
  for (const auto& [key, offset] : ask.offsets) {
    parts[key.first].push_back(
        {.partition = key.second, .fetch_offset = offset, .partition_max_bytes = ask.partition_bytes_max});
  }
  std::vector<wire::FetchRequest::Topic> topics;
  for (const auto& [name, partitions] : parts) {
    auto& topic = topics.emplace_back();
    topic.topic = name;
    topic.partitions = partitions;
    if (const TopicView* view = world.broker->context().cluster().find(name))
      topic.topic_id.bytes = view->topic->id;
  }
  std::vector<wire::FetchRequest::ForgottenTopic> forgotten;
  for (const Key& key : ask.forgotten)
    forgotten.push_back({.topic = key.first, .partitions = std::span(&key.second, 1)});
  wire::FetchRequest request;
  request.session_id = ask.session;
  request.session_epoch = ask.epoch;
  request.isolation_level = ask.committed ? 1 : 0;
  request.max_bytes = ask.bytes_max;
  request.min_bytes = ask.bytes_min;
  request.max_wait_ms = ask.wait_ms;
  request.topics = topics;
  request.forgotten_topics_data = forgotten;
  world.ask(request, ask.version, connection);
}

SessionResponse receive(World& world, std::int16_t version = 12) {
  EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
  const auto response = world.answer<wire::FetchResponse>(version);
  SessionResponse answer{.code = response.error_code, .session = response.session_id};
  std::string last;
  for (const auto& topic : response.responses) {
    std::string name(topic.topic);
    if (version >= 13) {
      const TopicView* view = world.broker->context().cluster().find(TopicId(topic.topic_id.bytes));
      if (view != nullptr) name = view->topic->name;
    }
    EXPECT_NE(name, last) << "a topic is named once";
    last = name;
    for (const auto& partition : topic.partitions) {
      Part part{{partition.error_code, partition.high_watermark, partition.log_start_offset,
                 partition.last_stable_offset},
                {}};
      part.records.assign(partition.records.bytes.begin(), partition.records.bytes.end());
      EXPECT_TRUE(answer.parts.emplace(Key(name, partition.partition_index), std::move(part)).second);
    }
  }
  world.requests.clear();
  return answer;
}

SessionResponse fetch(World& world, const SessionRequest& ask) {
  send(world, ask);
  return receive(world, ask.version);
}

void produce(World& world, const Key& key, std::size_t bytes = 100) {
  std::vector<std::byte> buffer(bytes + 1024);
  wire::BatchBuilder builder(buffer);
  const std::vector<std::byte> value(bytes, std::byte{'v'});
  ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, ByteView(value)));
  world.ask_produce(builder.finish(), {key.first}, key.second);
  ASSERT_EQ(world.produced().error_code, ErrorCode::none);
  world.requests.clear();
}

// Appends a batch of about 170 bytes without a request, so that a fetch can wait on the connection meanwhile.
void append_directly(World& world, const Key& key) {
  std::vector<std::byte> buffer(1024);
  wire::BatchBuilder builder(buffer);
  ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, as_bytes(std::string(100, 'v'))));
  const auto* home = ClusterView::partition(world.broker->context().cluster().find(key.first), key.second);
  ASSERT_NE(home, nullptr);
  replica::RaftGroup& group = *world.groups[home->group.value()];
  ASSERT_TRUE(group.append_batch(*group.find(home->id), builder.finish()));
}

std::ptrdiff_t watched_partitions(const World& world) {
  std::ptrdiff_t count = 0;
  for (const auto& group : world.groups)
    count += std::ranges::count_if(group->partitions(), &replica::Partition::has_waiters);
  return count;
}

class FetchSessionTest : public testing::Test {
 protected:
  static constexpr std::int32_t kPartitions = 4;
  void SetUp() override { ASSERT_NO_FATAL_FAILURE(world.lead_with_topic("orders", kPartitions)); }
  static std::map<Key, std::int64_t> all(std::int64_t offset = 0) {
    std::map<Key, std::int64_t> offsets;
    for (std::int32_t i = 0; i < kPartitions; ++i) offsets[{"orders", i}] = offset;
    return offsets;
  }
  // Begins a session with all partitions.
  std::int32_t begin(std::int16_t version = 12) {
    const SessionResponse answer = fetch(world, {.epoch = 0, .offsets = all(), .version = version});
    EXPECT_EQ(answer.code, ErrorCode::none);
    EXPECT_EQ(answer.parts.size(), std::size_t{kPartitions});
    EXPECT_GT(answer.session, 0);
    return answer.session;
  }
  World world{1};
};

TEST_F(FetchSessionTest, names_only_what_changes) {
  const std::int32_t session = begin();
  SessionResponse answer = fetch(world, {.session = session, .epoch = 1});
  EXPECT_EQ(answer.code, ErrorCode::none);
  EXPECT_EQ(answer.session, session);
  EXPECT_TRUE(answer.parts.empty());
  produce(world, {"orders", 2});
  answer = fetch(world, {.session = session, .epoch = 2});
  ASSERT_EQ(answer.parts.size(), 1u);
  EXPECT_EQ(answer.parts.begin()->first, Key("orders", 2));
  EXPECT_FALSE(answer.parts.begin()->second.records.empty());
  // The client has not moved on: the records are new to it still.
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 3}).parts.size(), 1u);
  answer = fetch(world, {.session = session, .epoch = 4, .offsets = {{{"orders", 2}, 1}}});
  EXPECT_TRUE(answer.parts.empty());
}

TEST_F(FetchSessionTest, topics_may_be_named_by_their_ids) {
  const std::int32_t session = begin(13);
  produce(world, {"orders", 1});
  const SessionResponse answer = fetch(world, {.session = session, .epoch = 1, .version = 13});
  ASSERT_EQ(answer.parts.size(), 1u);
  EXPECT_EQ(answer.parts.begin()->first, Key("orders", 1));
  const SessionResponse mixed = fetch(world, {.session = session, .epoch = 2, .version = 12});
  EXPECT_EQ(mixed.code, ErrorCode::fetch_session_topic_id_error);
}

TEST_F(FetchSessionTest, forgotten_partitions_are_told_of_again_when_they_come_back) {
  const std::int32_t session = begin();
  produce(world, {"orders", 0});
  produce(world, {"orders", 1});
  SessionResponse answer =
      fetch(world, {.session = session, .epoch = 1, .forgotten = {{"orders", 0}, {"orders", 3}}});
  ASSERT_EQ(answer.parts.size(), 1u);
  EXPECT_EQ(answer.parts.begin()->first, Key("orders", 1));
  answer = fetch(world, {.session = session,
                         .epoch = 2,
                         .offsets = {{{"orders", 0}, 0}, {{"orders", 1}, 1}, {{"orders", 3}, 0}}});
  ASSERT_EQ(answer.parts.size(), 2u);
  EXPECT_FALSE((answer.parts[{"orders", 0}].records.empty()));
  EXPECT_TRUE((answer.parts[{"orders", 3}].records.empty()));
}

TEST_F(FetchSessionTest, ends_when_nothing_is_left_to_read) {
  const std::int32_t session = begin();
  SessionRequest ask{.session = session, .epoch = 1};
  for (const auto& [key, offset] : all()) ask.forgotten.push_back(key);
  const SessionResponse answer = fetch(world, ask);
  EXPECT_EQ(answer.code, ErrorCode::none);
  EXPECT_EQ(answer.session, 0);
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 2}).code, ErrorCode::fetch_session_id_not_found);
}

TEST_F(FetchSessionTest, errors_are_kafkas) {
  EXPECT_EQ(fetch(world, {.session = 77, .epoch = 3}).code, ErrorCode::fetch_session_id_not_found);
  const std::int32_t session = begin();
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 2}).code, ErrorCode::invalid_fetch_session_epoch);
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 1}).code, ErrorCode::none) << "it lives on";
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 1}).code, ErrorCode::invalid_fetch_session_epoch);
  const SessionResponse last = fetch(world, {.session = session, .epoch = -1, .offsets = all()});
  EXPECT_EQ(last.session, 0);
  EXPECT_EQ(last.parts.size(), std::size_t{kPartitions});
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 2}).code, ErrorCode::fetch_session_id_not_found);
}

TEST_F(FetchSessionTest, a_partition_with_an_error_is_told_of_until_it_is_well) {
  const std::int32_t session = begin();
  const Key late{"late", 0};
  SessionResponse answer = fetch(world, {.session = session, .epoch = 1, .offsets = {{late, 0}}});
  ASSERT_EQ(answer.parts.size(), 1u);
  EXPECT_EQ(answer.parts[late].seen.code, ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(fetch(world, {.session = session, .epoch = 2}).parts.size(), 1u);
  ASSERT_EQ(world.create_topic("late", -1), ErrorCode::none);
  answer = fetch(world, {.session = session, .epoch = 3});
  ASSERT_EQ(answer.parts.size(), 1u);
  EXPECT_EQ(answer.parts[late].seen, (Seen{ErrorCode::none, 0, 0, 0}));
  EXPECT_TRUE(fetch(world, {.session = session, .epoch = 4}).parts.empty());
}

TEST_F(FetchSessionTest, min_bytes_counts_over_all_partitions) {
  const std::int32_t session = begin();
  send(world, {.session = session, .epoch = 1, .bytes_min = 600, .wait_ms = 10'000});
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    EXPECT_FALSE(world.answered()) << "after " << i << " partitions";
    append_directly(world, {"orders", i});
    world.turn_for(100 * kMillisecond);
  }
  EXPECT_EQ(receive(world).parts.size(), std::size_t{kPartitions});
}

TEST_F(FetchSessionTest, everybody_has_a_turn_when_an_answer_is_full) {
  const std::int32_t session = begin();
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    for (int k = 0; k < 3; ++k) produce(world, {"orders", i}, 3'000);
  }
  // A greedy client that never gets to an end: only the first ones would ever be read.
  std::map<Key, int> served;
  for (std::int32_t epoch = 1; epoch <= 2 * kPartitions; ++epoch) {
    const SessionResponse answer =
        fetch(world, {.session = session, .epoch = epoch, .bytes_max = 5'000, .partition_bytes_max = 4'000});
    for (const auto& [key, part] : answer.parts) served[key] += part.records.empty() ? 0 : 1;
  }
  for (const auto& [key, offset] : all()) EXPECT_GE(served[key], 2) << key.second;
}

TEST_F(FetchSessionTest, a_pipelined_request_ends_the_one_before_it) {
  const std::int32_t session = begin();
  send(world, {.session = session, .epoch = 1, .bytes_min = 1, .wait_ms = 500});
  send(world, {.session = session, .epoch = 2, .forgotten = {{"orders", 0}}});
  EXPECT_EQ(receive(world).code, ErrorCode::invalid_fetch_session_epoch);
  EXPECT_EQ(receive(world).code, ErrorCode::none);
}

TEST_F(FetchSessionTest, ten_thousand_topics_are_named_once) {
  SessionRequest ask{.epoch = 0};
  for (std::uint32_t i = 0; i < 10'000; ++i) {
    const std::string name = "topic-" + std::to_string(i);
    world.apply_topic(name, {});
    ask.offsets[{name, 0}] = 0;
  }
  ask.forgotten = {{"topic-7", 0}};  // of no meaning when a session begins
  const SessionResponse first = fetch(world, ask);
  EXPECT_EQ(first.parts.size(), 10'000u);
  SessionRequest next{.session = first.session, .epoch = 1};
  for (std::uint32_t i = 0; i < 9'999; ++i) next.forgotten.push_back({"topic-" + std::to_string(i), 0});
  EXPECT_EQ(fetch(world, next).parts.size(), 1u) << "its partition does not exist";
  world.turn_for(kMillisecond);
  EXPECT_EQ(world.broker->request_manager().request_pool().used(), 0u);
  EXPECT_EQ(world.broker->request_manager().response_pool().used(), 0u);
}

// Beside what the network of this test takes, which any request costs.
TEST_F(FetchSessionTest, a_steady_fetch_allocates_nothing) {
  const std::int32_t session = begin();
  produce(world, {"orders", 1});
  const auto answered = [&](const auto& ask_it) {
    ask_it();  // so that buffers have their size
    const std::vector<std::byte> request = world.requests.back();
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    world.turn_for(kMillisecond);
    world.net.sent.clear();
    return request;
  };
  const std::vector<std::byte> plain = answered([&] { world.ask(wire::ApiVersionsRequest{}, 0); });
  const auto allocated = [&](ByteView request) {
    const std::uint64_t before = allocations;
    world.net.receive(request);
    EXPECT_TRUE(world.answered());
    const std::uint64_t after = allocations;
    world.turn_for(kMillisecond);
    world.net.sent.clear();
    return after - before;
  };
  // The same offset again, so that there are records to be told of; only the epoch changes.
  std::vector<std::byte> fetch =
      answered([&] { send(world, {.session = session, .epoch = 1, .offsets = {{{"orders", 1}, 0}}}); });
  const std::uint64_t usual = allocated(plain);
  for (std::uint8_t next = 2; next < 10; ++next) {
    std::array<std::byte, 8> wanted{};
    store_be(wanted.data(), session);
    store_be(wanted.data() + 4, std::int32_t{next});
    const auto session_at = std::ranges::search(fetch, std::span(wanted).first(4)).begin();
    ASSERT_NE(session_at, fetch.end());
    std::ranges::copy(wanted, session_at);
    EXPECT_LE(allocated(fetch), usual) << "epoch " << int{next};
  }
}

// --- watched partitions ---

// The parameter is the number of cores.
class FetchSessionWatch : public FetchSessionTest, public testing::WithParamInterface<std::uint32_t> {
 protected:
  void SetUp() override {
    FetchSessionTest::SetUp();
    world.set_cores(GetParam());
    session = begin();
  }
  // Sends the session's next request, which may wait for a minute.
  void poll(SessionRequest ask = {}) {
    ask.session = session;
    ask.epoch = ++epoch;
    ask.bytes_min = std::max(ask.bytes_min, 1);
    ask.wait_ms = 60'000;
    send(world, ask);
  }
  bool responds() {
    world.turn_for(100 * kMillisecond);
    return world.answered();
  }
  std::uint64_t inspections() { return world.broker->context().metrics().fetch_inspections.value(); }

  std::int32_t session = 0;
  std::int32_t epoch = 0;
};
INSTANTIATE_TEST_SUITE_P(Cores, FetchSessionWatch, testing::Values(1U, 2U));

TEST_P(FetchSessionWatch, a_fetch_inspects_only_changed_partitions) {
  world.set_cores(1);
  ASSERT_EQ(world.create_topic("wide", -1, 500), ErrorCode::none);
  world.set_cores(GetParam());
  SessionRequest more{.session = session, .epoch = ++epoch};
  for (std::int32_t i = 0; i < 500; ++i) more.offsets[{"wide", i}] = 0;
  ASSERT_EQ(fetch(world, more).parts.size(), 500u);
  const std::uint64_t before = inspections();
  EXPECT_TRUE(
      fetch(world, {.session = session, .epoch = ++epoch, .bytes_min = 1, .wait_ms = 5}).parts.empty());
  EXPECT_EQ(inspections(), before);
  SessionRequest next;
  for (std::int32_t i = 0; i < 10; ++i) {
    const Key key{"wide", 37 * i};
    const std::uint64_t start = inspections();
    if (i < 5) produce(world, key);
    poll(next);
    if (i >= 5) append_directly(world, key);
    ASSERT_TRUE(responds());
    EXPECT_FALSE(receive(world).parts.at(key).records.empty());
    EXPECT_LE(inspections() - start, 3u) << "the previous partition once, and this one twice";
    next.offsets = {{key, 1}};
  }
}

TEST_P(FetchSessionWatch, min_bytes_counts_each_batch_once) {
  append_directly(world, {"orders", 0});
  append_directly(world, {"orders", 1});
  world.turn_for(100 * kMillisecond);
  poll({.offsets = {{{"orders", 0}, 0}}, .bytes_min = 600});
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(responds());
    append_directly(world, {"orders", 1});
  }
  ASSERT_TRUE(responds());
  const SessionResponse response = receive(world);
  EXPECT_EQ(response.parts.at({"orders", 1}).records.size(),
            3 * response.parts.at({"orders", 0}).records.size());
}

TEST_P(FetchSessionWatch, a_forgotten_partition_does_not_end_the_wait) {
  produce(world, {"orders", 0});
  poll({.forgotten = {{"orders", 0}, {"orders", 1}}});
  append_directly(world, {"orders", 1});
  EXPECT_FALSE(responds());
  append_directly(world, {"orders", 2});
  ASSERT_TRUE(responds());
  EXPECT_EQ(receive(world).parts.size(), 1u);
}

TEST_P(FetchSessionWatch, a_response_has_all_batches_of_a_commit) {
  for (const std::int32_t partition : {0, 1}) {
    const Key key{"orders", partition};
    partition == 0 ? poll() : send(world, {.offsets = {{key, 0}}, .bytes_min = 1, .wait_ms = 60'000});
    EXPECT_FALSE(responds());
    for (int i = 0; i < 3; ++i) append_directly(world, key);
    EXPECT_GT(receive(world).parts.at(key).records.size(), 500u);
  }
}

TEST_P(FetchSessionWatch, a_deleted_partition_ends_the_wait) {
  poll();
  EXPECT_FALSE(responds());
  world.set_cores(1);
  world.apply_deletion("orders");
  world.set_cores(GetParam());
  ASSERT_TRUE(responds());
  EXPECT_EQ(receive(world).parts.at({"orders", 1}).seen.code, ErrorCode::unknown_topic_or_partition);
}

// Partition::notify() is called as by a leader that steps down and is elected again between two requests.
TEST_P(FetchSessionWatch, waiters_are_registered_again_after_a_leader_change) {
  for (const auto& group : world.groups)
    for (replica::Partition* partition : group->partitions()) partition->notify(0, Errc::not_leader);
  EXPECT_EQ(watched_partitions(world), 0);
  poll();
  EXPECT_FALSE(responds());
  append_directly(world, {"orders", 3});
  ASSERT_TRUE(responds());
  EXPECT_EQ(receive(world).parts.size(), 1u);
}

TEST_P(FetchSessionWatch, a_closed_connection_leaves_no_waiters) {
  EXPECT_EQ(watched_partitions(world), kPartitions);
  poll();
  poll();
  ASSERT_TRUE(responds());
  EXPECT_EQ(receive(world).code, ErrorCode::invalid_fetch_session_epoch);
  EXPECT_FALSE(responds());
  world.net.handler(0).on_closed(Errc::closed);
  world.turn_for(100 * kMillisecond);
  EXPECT_EQ(watched_partitions(world), 0);
  EXPECT_TRUE(world.broker->request_manager().quiet());
}

using FetchSessionAcls = WithRights;

TEST_F(FetchSessionAcls, a_revocation_is_reported_for_an_idle_partition) {
  switch_on();
  const Key key{"orders", 0};
  SessionRequest next{.epoch = 0, .offsets = {{key, 0}}};
  for (const bool allowed : {true, false, true}) {
    allowed ? allow_everything() : static_cast<void>(remove_all(Permission::allow));
    world.net.collected = kStranger;
    const SessionResponse response = fetch(world, next);
    EXPECT_EQ(response.parts.at(key).seen.code,
              allowed ? ErrorCode::none : ErrorCode::topic_authorization_failed);
    next = {.session = response.session, .epoch = next.epoch + 1};
  }
}

// --- room -----------------------------------------------------------------------------------------------

TEST(FetchSessionRoom, who_finds_none_fetches_without_a_session_until_others_are_silent_for_long) {
  BrokerOptions options;
  options.fetch_session_bytes = 4 * 1300;  // four sessions of eight partitions and a name
  World world(1, options);
  ASSERT_NO_FATAL_FAILURE(world.lead_with_topic("orders", 8));
  SessionRequest ask{.epoch = 0};
  for (std::int32_t i = 0; i < 8; ++i) ask.offsets[{"orders", i}] = 0;
  for (std::size_t i = 1; i <= 6; ++i) {
    world.broker->adopt({});
    send(world, ask, i);
    world.turn_for(10 * kMillisecond);
  }
  EXPECT_EQ(fetch(world, ask).session, 0) << "there is no room";
  EXPECT_EQ(fetch(world, ask).parts.size(), 8u) << "it is served all the same";
  world.turn_for(121 * kSecond);
  EXPECT_GT(fetch(world, ask).session, 0) << "the others were silent";
}

TEST(FetchSessionRoom, one_client_has_a_quarter_of_it) {
  BrokerOptions options;
  options.fetch_session_bytes = 4 * 2000;
  World world(1, options);
  ASSERT_NO_FATAL_FAILURE(world.lead_with_topic("orders", 1));
  SessionRequest ask{.epoch = 0};
  for (std::int32_t i = 0; i < 10; ++i) ask.offsets[{"orders", i}] = 0;
  const std::int32_t session = fetch(world, ask).session;
  EXPECT_GT(session, 0);
  SessionRequest more{.session = session, .epoch = 1};
  for (std::int32_t i = 10; i < 30; ++i) more.offsets[{"orders", i}] = 0;
  EXPECT_EQ(fetch(world, more).code, ErrorCode::fetch_session_id_not_found)
      << "the client starts a new session";
  ask.offsets.merge(more.offsets);
  const SessionResponse answer = fetch(world, ask);
  EXPECT_EQ(answer.session, 0);
  EXPECT_EQ(answer.parts.size(), 30u);
}

// --- the twin -------------------------------------------------------------------------------------------

// A client that only listens to what its session tells it, and one that asks for everything each time.
class Twins {
 public:
  explicit Twins(std::uint64_t seed) : prng_(seed) {}

  void run(int steps) {
    ASSERT_NO_FATAL_FAILURE(world_.lead_with_topic("t0", 3));
    for (int step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
      for (std::uint64_t changes = prng_.below(4); changes > 0; --changes) change();
      compare(step);
    }
    EXPECT_GT(quiet_, steps / 10) << "answers that left something out";
  }

 private:
  [[nodiscard]] Key any_key() {
    return {"t" + std::to_string(prng_.below(6)), static_cast<std::int32_t>(prng_.below(4))};
  }

  void change() {
    const Key key = any_key();
    const TopicView* view = world_.broker->context().cluster().find(key.first);
    switch (prng_.below(12)) {
      case 0:
        if (view == nullptr) {
          EXPECT_EQ(world_.create_topic(key.first, -1, 3), ErrorCode::none);
        } else {
          const std::array names = {std::string_view(key.first)};
          wire::DeleteTopicsRequest request;
          request.topic_names = names;
          world_.call<wire::DeleteTopicsResponse>(request, 5);
        }
        break;
      case 1: session_ = 0; break;  // as after an error
      case 2:
      case 3:
      case 4:
      case 5:
        if (view != nullptr && key.second < 3) produce(world_, key, 1 + prng_.below(300));
        break;
      case 6:
      case 7:
      case 8: wanted_.erase(key); break;
      default: wanted_[key] = static_cast<std::int64_t>(prng_.below(2));
    }
  }

  void compare(int step) {
    SessionRequest ask{.session = session_, .epoch = session_ == 0 ? 0 : epoch_};
    if (session_ == 0) {
      reported_.clear();
      ask.offsets = wanted_;
    } else {
      for (const auto& [key, offset] : wanted_) {
        const auto before = asked_.find(key);
        if (before == asked_.end() || before->second != offset) ask.offsets[key] = offset;
      }
      for (const auto& [key, offset] : asked_) {
        if (wanted_.contains(key)) continue;
        ask.forgotten.push_back(key);
        reported_.erase(key);
      }
    }
    asked_ = wanted_;
    const SessionResponse answer = fetch(world_, ask);
    const SessionResponse whole = fetch(world_, {.offsets = wanted_});
    ASSERT_EQ(answer.code, ErrorCode::none) << step;
    for (const auto& [key, part] : answer.parts) reported_[key] = part.seen;
    for (const auto& [key, part] : whole.parts) {
      EXPECT_EQ(reported_[key], part.seen) << step << ": " << key.first << "/" << key.second;
      const auto sent = answer.parts.find(key);
      EXPECT_EQ(sent == answer.parts.end() ? std::vector<std::byte>() : sent->second.records, part.records)
          << step << ": " << key.first << "/" << key.second;
    }
    EXPECT_EQ(reported_.size(), wanted_.size()) << step;
    quiet_ += answer.parts.size() < wanted_.size() ? 1 : 0;
    session_ = answer.session;
    epoch_ = ask.epoch + 1;
  }

  Prng prng_;
  World world_{1};
  std::map<Key, std::int64_t> wanted_;
  std::map<Key, std::int64_t> asked_;  // as the session knows it
  std::map<Key, Seen> reported_;
  std::int32_t session_ = 0;
  std::int32_t epoch_ = 0;
  int quiet_ = 0;
};

// Compares a long-lived session with full fetches. Unlike in Twins, the topic stays and the consumer
// advances, so most partitions are watched when they change.
class SteadySession {
 public:
  explicit SteadySession(std::uint64_t seed) : prng_(seed), committed_(seed % 4 < 2) {
    world_.lead_with_topic("orders", kCount);
    world_.finalize();
    const auto producer = world_.call<wire::InitProducerIdResponse>(
        wire::InitProducerIdRequest{.transactional_id = "id", .transaction_timeout_ms = 600'000}, 5);
    owner_ = {producer.producer_id, producer.producer_epoch};
    world_.set_cores(seed % 2 == 0 ? 1 : 2);
    for (std::int32_t i = 0; i < kCount; ++i) seek({"orders", i}, 0);
  }

  void step() {
    for (std::uint64_t changes = prng_.below(3); changes > 0; --changes) change();
    if (prng_.chance(1, 3)) {  // a small response, with a commit at any point of the request
      append_directly(world_, any_key());
      for (std::uint64_t turns = prng_.below(6); turns > 0; --turns) world_.turn();
      next_.bytes_max = static_cast<std::int32_t>(prng_.below(400));
      next_.bytes_min = static_cast<std::int32_t>(prng_.below(400));
      next_.wait_ms = static_cast<std::int32_t>(prng_.below(4));
      consume();
    }
    world_.turn_for(50 * kMillisecond);
    const SessionResponse whole = fetch(world_, {.offsets = offsets_, .committed = committed_});
    SessionResponse changed = consume();
    for (const auto& [key, part] : whole.parts) {
      EXPECT_EQ(reported_[key], part.seen) << key.second;
      EXPECT_EQ(changed.parts[key].records, part.records) << key.second;
    }
    EXPECT_EQ(changed.parts.size(), whole.parts.size());
  }

 private:
  static constexpr std::int32_t kCount = 8;

  Key any_key() { return {"orders", static_cast<std::int32_t>(prng_.below(kCount))}; }
  void seek(const Key& key, std::int64_t offset) {
    next_.offsets[key] = offsets_[key] = offset;
    std::erase(next_.forgotten, key);
  }

  void change() {
    const Key key = any_key();
    switch (prng_.below(8)) {
      case 0: return delete_records(key.second);
      case 1: return end_transaction();
      case 2:
      case 3: return produce_in_transaction(key.second);
      case 4:
        if (prng_.chance(1, 8)) committed_ = !committed_;
        if (offsets_.size() <= kCount / 2) return;
        offsets_.erase(key);
        next_.offsets.erase(key);
        return next_.forgotten.push_back(key);
      case 5: return seek(key, prng_.between(0, reported_[key].high_watermark + 1));
      default: return produce(world_, key);
    }
  }

  void delete_records(std::int32_t index) {
    const std::array partitions = {wire::DeleteRecordsRequest::Partition{index, -1}};
    const std::array topics = {wire::DeleteRecordsRequest::Topic{"orders", partitions}};
    const auto response =
        world_.call<wire::DeleteRecordsResponse>(wire::DeleteRecordsRequest{topics, 5000}, 2);
    EXPECT_EQ(response.topics[0].partitions[0].error_code, ErrorCode::none);
  }

  void produce_in_transaction(std::int32_t index) {
    std::vector<std::byte> buffer(1024);
    wire::BatchBuilder builder(buffer, {.producer_id = owner_.producer,
                                        .producer_epoch = owner_.epoch,
                                        .base_sequence = sequences_[index]++,
                                        .transactional = true});
    ASSERT_TRUE(builder.append(world_.clock.wall_ms(), {}, as_bytes("value")));
    const std::array partitions = {
        wire::ProduceRequest::Partition{.index = index, .records = ByteView(builder.finish())}};
    const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
    world_.ask(
        wire::ProduceRequest{.transactional_id = "id", .acks = -1, .timeout_ms = 5000, .topic_data = topics},
        12);
    EXPECT_EQ(world_.produced().error_code, ErrorCode::none);
  }

  void end_transaction() {
    if (std::exchange(sequences_, {}).empty()) return;
    const auto response = world_.call<wire::EndTxnResponse>(
        wire::EndTxnRequest{"id", owner_.producer, owner_.epoch, prng_.chance(1, 2)}, 5);
    EXPECT_EQ(response.error_code, ErrorCode::none);
    owner_ = {response.producer_id, response.producer_epoch};
  }

  SessionResponse consume() {
    next_.committed = committed_;
    SessionResponse response = fetch(world_, next_);
    EXPECT_GT(response.session, 0);
    next_ = {.session = response.session, .epoch = next_.epoch + 1};
    for (const auto& [key, part] : response.parts) {
      reported_[key] = part.seen;
      if (prng_.chance(1, 8)) continue;  // the consumer requests the same offset again
      if (part.seen.code == ErrorCode::offset_out_of_range) seek(key, part.seen.log_start);
      wire::BatchIterator batches(part.records);
      while (const auto batch = batches.next()) seek(key, batch->next_offset());
    }
    return response;
  }

  Prng prng_;
  bool committed_;
  World world_{1};
  txn::Owner owner_{};
  std::map<std::int32_t, std::int32_t> sequences_;  // by partition, for the open transaction
  std::map<Key, std::int64_t> offsets_;
  std::map<Key, Seen> reported_;
  SessionRequest next_{.epoch = 0};
};

TEST(FetchSessionTwin, watched_partitions_miss_no_change) {
  for (std::uint64_t seed = 0; seed < 4; ++seed) {
    SteadySession session(seed);
    for (int step = 0; step < 200; ++step) {
      session.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(FetchSessionTwin, a_session_tells_in_the_end_what_full_fetches_do) {
  for (const std::uint64_t seed : {1, 2, 3, 4, 5}) Twins(seed).run(200);
}

}  // namespace
}  // namespace esc::broker::test
