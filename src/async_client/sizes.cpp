#include "esc/async_client/sizes.h"

#include <algorithm>
#include <functional>
#include <set>

#include "esc/base/wall_clock.h"
#include "esc/wire/api/list_offsets.h"

namespace esc::async_client {

namespace {

constexpr Nanos kResponseWithin = 2 * kSecond;

using Sizes = std::map<PartitionRef, Size>;
using Partitions = std::map<std::string, std::vector<std::int32_t>>;

using TakeFound = std::function<void(const PartitionRef&, const wire::ListOffsetsResponse::Partition&)>;

Task<void> ask_offsets(Kafka& kafka, std::string address, const Partitions& led, std::int64_t timestamp,
                       const TakeFound& take, Isolation isolation = Isolation::read_uncommitted) {
  std::vector<std::vector<wire::ListOffsetsRequest::Partition>> partitions;
  std::vector<wire::ListOffsetsRequest::Topic> topics;
  for (const auto& [topic, indexes] : led) {
    auto& wanted = partitions.emplace_back();
    for (const std::int32_t index : indexes)
      wanted.push_back({.partition_index = index, .timestamp = timestamp});
    topics.push_back({.name = topic, .partitions = wanted});
  }
  wire::ListOffsetsRequest request;
  request.isolation_level = static_cast<std::int8_t>(isolation);
  request.topics = topics;
  auto lease = co_await kafka.connect(std::move(address));
  if (!lease) co_return;
  const auto reply = co_await (*lease)->call<wire::ListOffsetsResponse>(request, kResponseWithin);
  if (!reply) co_return;
  for (const auto& topic : reply->message.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == wire::ErrorCode::none)
        take({std::string(topic.name), partition.partition_index}, partition);
    }
  }
}

// Sends ListOffsets for all partitions of a topic to their current leaders.
Task<Outcome<void>> ask_leaders(Kafka& kafka, const std::string& topic, std::int64_t timestamp,
                                const TakeFound& take, Isolation isolation = Isolation::read_uncommitted) {
  const auto metadata = co_await kafka.metadata_of(topic);
  if (!metadata) co_return std::unexpected(metadata.error());
  std::map<std::string, Partitions> by_leader;
  for (const auto& partition : metadata->message.topics[0].partitions) {
    const std::string address = client::address_in(metadata->message, partition.leader_id);
    if (!address.empty()) by_leader[address][topic].push_back(partition.partition_index);
  }
  for (const auto& [address, led] : by_leader)
    co_await ask_offsets(kafka, address, led, timestamp, take, isolation);
  co_return Outcome<void>();
}

using FoundByAge = std::map<PartitionRef, std::vector<client::GrowthEstimate::Found>>;

// Once a lookup returns a partition's first record, all older ages have the same result. Completes the
// results of such partitions and removes them from `led`.
void skip_older_ages(const Sizes& sizes, std::size_t ages_asked, FoundByAge& found, Partitions& led) {
  static_assert(std::ranges::is_sorted(client::GrowthEstimate::kAgesMs));
  for (auto& topic : led) {
    std::erase_if(topic.second, [&](std::int32_t index) {
      const auto size = sizes.find({topic.first, index});
      if (size == sizes.end()) return true;
      auto& results = found[size->first];
      if (results.size() != ages_asked || results.back().offset != size->second.first) return false;
      const auto first = results.back();
      results.resize(client::GrowthEstimate::kAgesMs.size(), first);
      return true;
    });
  }
  std::erase_if(led, [](const auto& topic) { return topic.second.empty(); });
}

}  // namespace

Task<Outcome<std::map<PartitionRef, std::int64_t>>> offsets_at(Kafka& kafka, const std::string& topic,
                                                               std::int64_t timestamp, Isolation isolation) {
  std::map<PartitionRef, std::int64_t> offsets;
  const TakeFound take = [&](const PartitionRef& spot, const auto& found) { offsets[spot] = found.offset; };
  const auto asked = co_await ask_leaders(kafka, topic, timestamp, take, isolation);
  if (!asked) co_return std::unexpected(asked.error());
  co_return std::move(offsets);
}

Task<Outcome<std::int64_t>> newest_time(Kafka& kafka, const std::string& topic) {
  std::int64_t newest = -1;
  const TakeFound take = [&](const PartitionRef&, const auto& found) {
    newest = std::max(newest, found.timestamp);
  };
  const auto asked = co_await ask_leaders(kafka, topic, wire::kMaxTimestamp, take);
  if (!asked) co_return std::unexpected(asked.error());
  co_return newest;
}

Task<Outcome<std::map<PartitionRef, Size>>> sizes_of(Kafka& kafka, const std::vector<std::string>& topics) {
  const auto metadata = co_await kafka.metadata(&topics);
  if (!metadata) co_return std::unexpected(metadata.error());
  Sizes sizes;
  std::map<std::int32_t, Partitions> by_leader;
  for (const auto& topic : metadata->message.topics) {
    const std::string name(topic.name.value_or(""));
    for (const auto& partition : topic.partitions) {
      by_leader[partition.leader_id][name].push_back(partition.partition_index);
      sizes[{name, partition.partition_index}] = {};
    }
  }
  const TakeFound take_first = [&](const PartitionRef& spot, const auto& found) {
    sizes[spot].first = found.offset;
  };
  const TakeFound take_end = [&](const PartitionRef& spot, const auto& found) {
    sizes[spot].end = found.offset;
  };
  for (const auto& broker : metadata->message.brokers) {
    const std::string address = client::address_text(broker.host, broker.port);
    const auto led = by_leader.find(broker.node_id);
    if (led != by_leader.end()) {
      co_await ask_offsets(kafka, address, led->second, wire::kEarliestTimestamp, take_first);
      co_await ask_offsets(kafka, address, led->second, wire::kLatestTimestamp, take_end);
    }
  }
  co_return std::move(sizes);
}

Task<Outcome<std::map<std::string, TopicGrowth>>> growth_of(Kafka& kafka,
                                                            const std::map<PartitionRef, Size>& sizes) {
  using client::GrowthEstimate;
  std::vector<std::string> topics;
  for (const auto& [spot, size] : sizes) {
    if (topics.empty() || topics.back() != spot.topic) topics.push_back(spot.topic);
  }
  const auto metadata = co_await kafka.metadata(&topics);
  if (!metadata) co_return std::unexpected(metadata.error());
  std::map<std::string, Partitions> by_leader;
  for (const auto& topic : metadata->message.topics) {
    for (const auto& partition : topic.partitions) {
      const std::string address = client::address_in(metadata->message, partition.leader_id);
      if (!address.empty())
        by_leader[address][std::string(topic.name.value_or(""))].push_back(partition.partition_index);
    }
  }
  const std::int64_t now = wall_ms();
  FoundByAge found;
  const TakeFound take = [&](const PartitionRef& spot, const auto& one) {
    found[spot].push_back({one.offset, one.timestamp});
  };
  for (auto& [address, led] : by_leader) {
    for (std::size_t age = 0; age < GrowthEstimate::kAgesMs.size() && !led.empty(); ++age) {
      co_await ask_offsets(kafka, address, led, now - GrowthEstimate::kAgesMs[age], take);
      skip_older_ages(sizes, age + 1, found, led);
    }
  }
  std::map<std::string, TopicGrowth> estimates;
  std::set<std::string> incomplete;
  for (const auto& [spot, size] : sizes) {
    GrowthEstimate::Partition partition{.first = size.first, .end = size.end};
    if (size.first < 0 || size.end < 0 || found[spot].size() != partition.at_age.size()) {
      incomplete.insert(spot.topic);
      continue;
    }
    std::ranges::copy(found[spot], partition.at_age.begin());
    TopicGrowth& growth = estimates.try_emplace(spot.topic, TopicGrowth{GrowthEstimate(now)}).first->second;
    growth.estimate.add(partition);
    static_assert(GrowthEstimate::kAgesMs[2] == 3'600'000);
    if (size.end > size.first && partition.at_age[2].offset != size.first) growth.partial = false;
  }
  for (const std::string& topic : incomplete) estimates.erase(topic);
  co_return std::move(estimates);
}

}  // namespace esc::async_client
