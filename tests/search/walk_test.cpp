// How a partition is walked through: in both directions, and read ahead where very much is searched.
#include "esc/search/walk.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <list>
#include <mutex>
#include <numeric>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/messages.h"
#include "client/server.h"
#include "esc/client/reply.h"
#include "esc/wire/record_batch.h"

namespace esc::search {
namespace {

using client::test::answer_to;
using client::test::Bytes;
using wire::ApiKey;

constexpr std::int64_t kEvents = 3'000;
constexpr int kEventsOfBatch = 10;
constexpr std::size_t kAnswerMax = 48 * 1024;

// A broker that has one partition of the topic "orders", over sockets.
class Shelf {
 public:
  Shelf() {
    for (std::int64_t offset = 0; offset < kEvents; offset += kEventsOfBatch) add_batch(offset);
    port_.listen();
    thread_ = std::thread([this] { accept(); });
  }
  ~Shelf() {
    ::shutdown(port_.fd(), SHUT_RDWR);
    thread_.join();
    for (auto& [fd, thread] : connections_) {
      ::shutdown(fd, SHUT_RDWR);
      thread.join();
      ::close(fd);
    }
  }
  Shelf(const Shelf&) = delete;
  Shelf& operator=(const Shelf&) = delete;

  [[nodiscard]] const std::string& address() const { return port_.address(); }
  // Where reads have begun, in their order.
  [[nodiscard]] std::vector<std::int64_t> reads() {
    const std::scoped_lock lock(mutex_);
    return reads_;
  }

 private:
  void add_batch(std::int64_t begin) {
    Bytes buffer(16 * 1024);
    wire::BatchBuilder builder(buffer, {.base_offset = begin});
    for (std::int64_t offset = begin; offset < begin + kEventsOfBatch; ++offset) {
      const std::string value = "event " + std::to_string(offset) + ";" + std::string(200, '.');
      EXPECT_TRUE(builder.append(1'000 + offset, {}, as_bytes(value)));
    }
    const ByteView batch = builder.finish();
    batches_.emplace_back(batch.begin(), batch.end());
  }

  void accept() {
    for (int fd = 0; (fd = ::accept(port_.fd(), nullptr, nullptr)) >= 0;)
      connections_.emplace_back(fd, std::thread([this, fd] { serve(fd); }));
  }

  void serve(int fd) {
    Bytes answer;
    do {
      answer = answer_next(fd);
    } while (::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL) > 0);
    ::shutdown(fd, SHUT_RDWR);
  }

  // Empty: the client has gone.
  Bytes answer_next(int fd) {
    std::array<std::byte, 4> prefix{};
    if (::recv(fd, prefix.data(), prefix.size(), MSG_WAITALL) != 4) return {};
    Bytes frame(load_be<std::uint32_t>(prefix.data()));
    (void)::recv(fd, frame.data(), frame.size(), MSG_WAITALL);
    const auto request = wire::parse_request(frame);
    if (!request) return {};
    if (request->api->key == ApiKey::api_versions) return answer_to(request->correlation_id, versions());
    if (request->api->key == ApiKey::metadata) return describe(*request);
    const client::Reply<wire::FetchRequest> asked(request->body, request->version);
    return read(*request, asked->topics[0].partitions[0]);
  }

  static wire::ApiVersionsResponse versions() {
    static constexpr wire::ApiVersionsResponse::ApiVersion kOffered[] = {
        {.api_key = static_cast<std::int16_t>(ApiKey::fetch), .min_version = 4, .max_version = 11},
        {.api_key = static_cast<std::int16_t>(ApiKey::metadata), .min_version = 2, .max_version = 5}};
    wire::ApiVersionsResponse response;
    response.api_keys = kOffered;
    return response;
  }

  Bytes describe(const wire::Request& request) const {
    const std::size_t colon = address().find(':');
    const std::string host = address().substr(0, colon);
    const wire::MetadataResponse::Broker broker{
        .node_id = 1, .host = host, .port = std::stoi(address().substr(colon + 1))};
    const wire::MetadataResponse::Partition partition{.partition_index = 0, .leader_id = 1};
    const wire::MetadataResponse::Topic topic{.name = "orders", .partitions = {&partition, 1}};
    wire::MetadataResponse response;
    response.brokers = {&broker, 1};
    response.topics = {&topic, 1};
    return answer_to(request.correlation_id, response, request.version);
  }

  Bytes read(const wire::Request& request, const wire::FetchRequest::Partition& asked) {
    const std::scoped_lock lock(mutex_);
    reads_.push_back(asked.fetch_offset);
    const std::size_t bytes_max = std::min(static_cast<std::size_t>(asked.partition_max_bytes), kAnswerMax);
    Bytes found;
    for (auto i = static_cast<std::size_t>(asked.fetch_offset / kEventsOfBatch);
         i < batches_.size() && (found.empty() || found.size() + batches_[i].size() <= bytes_max); ++i)
      found.insert(found.end(), batches_[i].begin(), batches_[i].end());
    wire::FetchResponse::Partition partition{.high_watermark = kEvents, .log_start_offset = 0};
    partition.records.bytes = found;
    const wire::FetchResponse::Topic topic{.topic = "orders", .partitions = {&partition, 1}};
    wire::FetchResponse response;
    response.responses = {&topic, 1};
    return answer_to(request.correlation_id, response, request.version);
  }

  std::vector<Bytes> batches_;
  std::mutex mutex_;  // of what follows
  std::vector<std::int64_t> reads_;
  client::test::Port port_;
  std::list<std::pair<int, std::thread>> connections_;  // of the thread that accepts
  std::thread thread_;
};

struct WalkTest : testing::Test {
  // As many events as there are, or up to `most`.
  Task<void> gather(Walk& walk, std::size_t most, std::vector<std::int64_t>& offsets) {
    while (offsets.size() < most) {
      writes.record(1);
      const auto next = co_await walk.next(Walk::Clock::time_point::max());
      if (!next) ADD_FAILURE() << next.error().message;
      if (!next || !*next) co_return;
      offsets.push_back((*next)->offset);
    }
  }

  std::vector<std::int64_t> walk_through(WalkOptions options, std::size_t most = SIZE_MAX) {
    async_client::Connector connector(context, {.own_address = [this] { return shelf.address(); }});
    Kafka kafka(connector);
    const async_client::PartitionRef spot{.topic = "orders", .partition = 0};
    Walk walk(kafka, "orders", {{spot, 0}}, {{spot, kEvents}}, filter, std::move(options));
    std::vector<std::int64_t> offsets;
    Tasks tasks;
    tasks.run(gather(walk, most, offsets));
    context.restart();
    context.run();  // what was read ahead has come, too
    return offsets;
  }

  obs::Registry metrics;
  obs::Histogram& writes =
      metrics.scope().histogram("esc_log_write_seconds", "", obs::Unit::nanoseconds_as_seconds);
  Shelf shelf;
  boost::asio::io_context context;
  RecordFilter filter;
};

std::vector<std::int64_t> every_offset() {
  std::vector<std::int64_t> offsets(kEvents);
  std::iota(offsets.begin(), offsets.end(), 0);
  return offsets;
}

TEST_F(WalkTest, every_event_is_found_once_and_in_its_order_also_while_others_produce) {
  ScanThrottle alone(nullptr);
  ScanThrottle among_producers(&metrics);
  for (ScanThrottle* const scan_throttle : {&alone, &among_producers}) {
    ScanThrottle::Reader reader(*scan_throttle);
    std::vector<std::int64_t> offsets = every_offset();
    EXPECT_EQ(walk_through({.newest_first = false, .wanted = 200, .reader = &reader}), offsets);
    std::ranges::reverse(offsets);
    EXPECT_EQ(walk_through({.newest_first = true, .wanted = 200, .reader = &reader}), offsets);
  }
}

TEST_F(WalkTest, the_next_read_of_a_search_is_on_its_way_while_the_last_one_is_looked_at) {
  filter.text = TextPattern("event 5;");
  ScanThrottle scan_throttle(nullptr);
  ScanThrottle::Reader reader(scan_throttle);
  WalkOptions options{.newest_first = false, .wanted = 1, .reader = &reader};
  EXPECT_EQ(walk_through(options, 1), std::vector<std::int64_t>{5});
  const std::vector<std::int64_t> reads = shelf.reads();
  ASSERT_EQ(reads.size(), 2u) << "one ahead, and no more";
  EXPECT_EQ(reads[0], 0);
  EXPECT_GT(reads[1], 5);
  options.reader = nullptr;
  EXPECT_EQ(walk_through(options, 1), std::vector<std::int64_t>{5});
  EXPECT_EQ(shelf.reads().size(), 3u) << "a short walk reads what it needs";
}

TEST_F(WalkTest, what_was_read_ahead_is_not_read_again) {
  filter.text = TextPattern("in none of them");
  ScanThrottle scan_throttle(nullptr);
  ScanThrottle::Reader reader(scan_throttle);
  for (const bool newest_first : {false, true}) {
    const std::size_t before = shelf.reads().size();
    EXPECT_TRUE(walk_through({.newest_first = newest_first, .reader = &reader}).empty());
    std::vector<std::int64_t> reads = shelf.reads();
    reads.erase(reads.begin(), reads.begin() + static_cast<std::ptrdiff_t>(before));
    std::ranges::sort(reads);
    EXPECT_GT(reads.size(), 10u);
    EXPECT_EQ(std::ranges::adjacent_find(reads), reads.end());
  }
}

}  // namespace
}  // namespace esc::search
