#include "esc/async_client/feed.h"

#include <algorithm>

#include "esc/auth/acl.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

constexpr std::int32_t kFetchWaitMs = 2'000;
constexpr Nanos kFullPause = 50 * kMillisecond;
constexpr Nanos kErrorPause = 100 * kMillisecond;
constexpr Nanos kLookAround = 10 * kSecond;  // the interval between checks for new partitions

}  // namespace

Feed::Feed(Kafka& kafka, std::map<PartitionRef, std::int64_t> positions, Options options)
    : kafka_(kafka),
      options_(std::move(options)),
      fetched_(std::move(positions)),
      given_(fetched_),
      arrived_(kafka.context()),
      stale_(kafka.context()) {
  steering_.run(steer());
}

Task<void> Feed::steer() {
  std::map<std::string, Spots> now;
  while (!fetched_.empty()) {
    auto found = co_await leaders();
    if (!found) {
      co_await kafka_.pause(kErrorPause);
      continue;
    }
    if (*found != now || fetchers_.count() < now.size()) {
      now = std::move(*found);
      fetchers_.clear();
      for (const auto& [address, spots] : now) fetchers_.run(fetch(address, spots));
    }
    co_await stale_.wait(now.empty() ? kErrorPause : kLookAround);
  }
  arrived_.ring();
}

void Feed::grow(const wire::MetadataResponse::Topic& topic) {
  if (topic.name != options_.growing_topic) return;
  for (const auto& partition : topic.partitions) {
    const PartitionRef spot{options_.growing_topic, partition.partition_index};
    if (fetched_.try_emplace(spot, 0).second) given_.try_emplace(spot, 0);
  }
}

// Groups the partitions by leader address. Skips those without a leader, and drops those that were deleted.
Task<Outcome<std::map<std::string, Feed::Spots>>> Feed::leaders() {
  std::set<std::string> names;
  for (const auto& [spot, offset] : fetched_) names.insert(spot.topic);
  const std::vector<std::string> topics(names.begin(), names.end());
  const auto metadata = co_await kafka_.metadata(&topics);
  if (!metadata) co_return std::unexpected(metadata.error());
  std::map<std::string, Spots> leaders;
  for (const auto& topic : metadata->message.topics) {
    const std::string name(topic.name.value_or(""));
    if (topic.error_code == ErrorCode::topic_authorization_failed) denied_topics_.insert(name);
    if (topic.error_code == ErrorCode::unknown_topic_or_partition) {
      denied_topics_.erase(name);
      std::erase_if(fetched_, [&name](const auto& entry) { return entry.first.topic == name; });
    }
    grow(topic);
    for (const auto& partition : topic.partitions) {
      const PartitionRef spot{name, partition.partition_index};
      const std::string address = client::address_in(metadata->message, partition.leader_id);
      if (!address.empty() && fetched_.contains(spot)) leaders[address].push_back(spot);
    }
  }
  co_return std::move(leaders);
}

Task<void> Feed::fetch(std::string address, Spots spots) {
  while (true) {
    while (held_bytes_ >= options_.held_bytes_max) co_await kafka_.pause(kFullPause);
    const std::chrono::nanoseconds rest = rests_until_ - std::chrono::steady_clock::now();
    if (rest.count() > 0) {
      co_await kafka_.pause(rest.count());
      continue;
    }
    const auto led = co_await fetch_once(address, spots);
    if (!led || !*led) break;
    // A small response has room only for the first partitions, so rotate them for fairness.
    if (spots.front().topic == spots.back().topic) std::ranges::rotate(spots, spots.begin() + 1);
  }
  co_await kafka_.pause(kErrorPause);  // allow time for an election
  stale_.ring();
}

// Returns false if a partition has an error, usually because its leader has changed.
Task<Outcome<bool>> Feed::fetch_once(const std::string& address, const Spots& spots) {
  std::vector<wire::FetchRequest::Partition> partitions;
  for (const PartitionRef& spot : spots) {
    partitions.push_back({.partition = spot.partition,
                          .fetch_offset = fetched_[spot],
                          .partition_max_bytes = options_.fetch_bytes});
  }
  std::vector<wire::FetchRequest::Topic> topics;  // `spots` is grouped by topic
  for (std::size_t begin = 0, end = 0; begin < spots.size(); begin = end) {
    while (end < spots.size() && spots[end].topic == spots[begin].topic) ++end;
    topics.push_back({.topic = spots[begin].topic, .partitions = {&partitions[begin], end - begin}});
  }
  wire::FetchRequest request;
  request.max_wait_ms = kFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = options_.fetch_bytes;
  request.isolation_level = static_cast<std::int8_t>(options_.isolation);
  request.topics = topics;
  auto lease = co_await kafka_.connect(address);
  if (!lease) co_return std::unexpected(lease.error());
  const int rests = rests_;
  const Nanos time_limit = Kafka::kTimeout + kFetchWaitMs * kMillisecond;
  const auto reply = co_await (*lease)->call<wire::FetchResponse>(request, time_limit, kFetchByName);
  if (!reply) co_return reject(503, reply.error().message);
  if (rests != rests_) co_return true;  // rest() has moved the positions, so the response is stale
  bool led = reply->message.error_code == ErrorCode::none;
  for (const auto& topic : reply->message.responses) {
    for (const auto& partition : topic.partitions) {
      const bool restarts = partition.error_code == ErrorCode::offset_out_of_range;
      led = led && (restarts || partition.error_code == ErrorCode::none);
      take({std::string(topic.topic), partition.partition_index}, partition);
    }
  }
  if (!held_.empty()) arrived_.ring();
  co_return led;
}

void Feed::take(const PartitionRef& spot, const wire::FetchResponse::Partition& partition) {
  const auto position = fetched_.find(spot);
  if (position == fetched_.end()) return;
  const std::int64_t end = client::readable_end(partition, options_.isolation);
  if (partition.error_code == ErrorCode::offset_out_of_range) {
    const bool lost = position->second < partition.log_start_offset;  // deleted by retention
    position->second =
        lost || !options_.restart_at_end ? std::max<std::int64_t>(partition.log_start_offset, 0) : end;
  }
  if (partition.error_code == ErrorCode::topic_authorization_failed)
    denied_topics_.insert(spot.topic);
  else
    denied_topics_.erase(spot.topic);
  if (partition.error_code != ErrorCode::none) return;
  ReadResult answer{.records = {}, .next = position->second};
  // An unreadable batch is skipped, so that it does not block the feed.
  (void)take_records(partition, options_.isolation, spot, position->second, SIZE_MAX, answer);
  position->second = answer.next;
  ends_[spot] = std::max(answer.next, end);
  for (ReadRecord& record : answer.records) {
    held_bytes_ += record.size();
    held_.push_back(std::move(record));
  }
}

std::int64_t Feed::rest(std::chrono::steady_clock::time_point until, std::int64_t leave) {
  std::int64_t events = 0;
  for (auto& [spot, position] : fetched_) {
    const auto end = ends_.find(spot);
    if (end == ends_.end()) continue;
    std::int64_t& given = given_[spot];
    const std::int64_t next = std::max(given, end->second - leave);
    events += next - given;
    given = position = next;
  }
  held_.clear();
  held_bytes_ = 0;
  rests_until_ = until;
  ++rests_;
  return events;
}

bool Feed::past(const std::map<PartitionRef, std::int64_t>& ends) const {
  const auto is_past = [this](const auto& end) {
    const auto position = fetched_.find(end.first);
    return position == fetched_.end() || position->second >= end.second;
  };
  return held_.empty() && std::ranges::all_of(ends, is_past);
}

Task<bool> Feed::may_read_held() {
  std::set<std::string> names;
  for (const ReadRecord& record : held_) names.insert(record.topic);
  if (names.empty()) co_return true;
  const std::vector<std::string> topics(names.begin(), names.end());
  const auto metadata = co_await kafka_.metadata(&topics);
  const auto is_readable = [](const wire::MetadataResponse::Topic& topic) {
    const auto operations = static_cast<std::uint32_t>(topic.topic_authorized_operations);
    return (operations & auth::bit(auth::Operation::read)) != 0;
  };
  co_return metadata.has_value() && std::ranges::all_of(metadata->message.topics, is_readable);
}

Task<std::vector<ReadRecord>> Feed::next(Nanos at_most, std::size_t bytes_max) {
  if (held_.empty() && !ended()) co_await arrived_.wait(at_most);
  std::vector<ReadRecord> records;
  std::size_t bytes = 0;
  while (!held_.empty() && (records.empty() || bytes + held_.front().size() <= bytes_max)) {
    ReadRecord& record = held_.front();
    const std::size_t size = record.size();
    bytes += size;
    held_bytes_ -= size;
    given_[{record.topic, record.partition}] = record.offset + 1;
    records.push_back(std::move(record));
    held_.pop_front();
  }
  if (held_.empty()) {
    for (const auto& [spot, position] : fetched_) given_[spot] = position;
  }
  co_return std::move(records);
}

}  // namespace esc::async_client
