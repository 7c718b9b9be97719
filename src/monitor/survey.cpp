#include "esc/monitor/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <set>
#include <utility>

#include "esc/async_client/groups.h"
#include "esc/async_client/sizes.h"
#include "esc/async_client/topic_directory.h"
#include "esc/async_client/transactions.h"
#include "esc/base/sorting.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"
#include "esc/json/json_view.h"
#include "esc/obs/short_histogram.h"
#include "esc/wire/api/describe_log_dirs.h"

namespace esc::monitor {

namespace {

constexpr Nanos kNodesEvery = 10 * kSecond;
constexpr Nanos kListsEvery = 10 * kSecond;  // the minimum; grows with the number of items
constexpr Nanos kEachPartition = 6 * kMillisecond;
constexpr Nanos kEachGroup = 50 * kMillisecond;
constexpr std::chrono::minutes kOthersEvery{1};
constexpr Nanos kBreath = 5 * kMillisecond;
constexpr std::size_t kGroupsKept = 200;         // the history keeps those with the largest lag
constexpr std::size_t kTopicsKept = 250;         // the history keeps the largest
constexpr std::chrono::minutes kGrowthEvery{1};  // lookups by time read from the disk
constexpr std::int64_t kSameElectionMs = 5'000;
constexpr std::int64_t kSameLossMs = 15'000;  // each node polls only every ten seconds
constexpr double kUnknownState = std::numeric_limits<double>::quiet_NaN();

// Returns nullopt if the value is not a number, for example null.
std::optional<double> number_of(std::string_view json) {
  double number = 0;
  const auto [end, error] = std::from_chars(json.data(), json.data() + json.size(), number);
  return error == std::errc() && end == json.data() + json.size() ? std::optional(number) : std::nullopt;
}

// Returns the `count` entries with the largest `size`, in descending order.
template <class Facts, class Size>
std::vector<const std::pair<const std::string, Facts>*> largest(const std::map<std::string, Facts>& all,
                                                                std::size_t count, Size size) {
  std::vector<const std::pair<const std::string, Facts>*> rows;
  for (const auto& entry : all) rows.push_back(&entry);
  sort_by(rows, std::greater(), [&](const auto* row) { return size(row->second); });
  if (rows.size() > count) rows.resize(count);
  return rows;
}

// Returns the assigned partitions. The set is empty during a rebalance, or if the assignment is unknown.
std::set<async_client::PartitionRef> read_by_members(const async_client::DescribedGroup& group) {
  std::set<async_client::PartitionRef> read;
  if (group.state != "Stable") return read;
  for (const async_client::GroupMember& member : group.members) {
    for (const auto& [topic, partitions] : member.assignment) {
      for (const std::int32_t partition : partitions) read.insert({topic, partition});
    }
  }
  return read;
}

}  // namespace

double TopicFacts::bytes_per_day() const {
  return bytes < 0 || !growth || events <= 0 ? -1 : growth->bytes_per_day(bytes);
}

void ConsumerGroupFacts::take_lag(const wire::GroupLagResponse& lag,
                                  const async_client::DescribedGroup* group) {
  const auto before = std::exchange(topics, {});
  const std::set<async_client::PartitionRef> read =
      group == nullptr ? std::set<async_client::PartitionRef>() : read_by_members(*group);
  const auto is_unread = [&](const std::string& topic, std::int32_t partition) {
    if (group != nullptr) return !read.empty() && !read.contains({topic, partition});
    const auto known = before.find(topic);
    return known != before.end() && std::ranges::binary_search(known->second.unread, partition);
  };
  lag_events = 0;
  lag_ms = -1;
  for (const auto& one : lag.partitions) {
    const std::string name(one.topic);
    TopicLag& topic = topics[name];
    const std::int64_t events = std::max<std::int64_t>(one.lag_events, 0);
    lag_events += events;
    lag_ms = std::max(lag_ms, one.lag_ms);
    topic.lag_events += events;
    topic.lag_ms = std::max(topic.lag_ms, one.lag_ms);
    if (events == 0 || !is_unread(name, one.partition_index)) continue;
    topic.unread.push_back(one.partition_index);
    topic.unread_ms = std::max(topic.unread_ms, one.lag_ms);
  }
  for (auto& [name, topic] : topics) std::ranges::sort(topic.unread);
  // Discard the samples if they include topics that have been removed or are hidden from the user.
  const bool has_fewer =
      std::ranges::any_of(before, [&](const auto& entry) { return !topics.contains(entry.first); });
  if (!has_fewer) return;
  looks.clear();
  same_topics_since.reset();
}

void ConsumerGroupFacts::retain_topics(const std::set<std::string>& visible) {
  const auto is_hidden = [&](const auto& entry) { return !visible.contains(entry.first); };
  if (std::erase_if(topics, is_hidden) == 0) return;
  looks.clear();
  same_topics_since.reset();
  // ConsumerGroupDescribe denies the members and their assignments if one of their topics is hidden.
  members = -1;
  lag_events = 0;
  lag_ms = -1;
  for (auto& [name, topic] : topics) {
    topic.unread.clear();
    lag_events += topic.lag_events;
    lag_ms = std::max(lag_ms, topic.lag_ms);
  }
}

std::string Survey::of_node(std::int32_t node, std::string_view what) {
  return fmt::format("node {} {}", node, what);
}
std::string Survey::of_group(std::string_view group, std::string_view what) {
  return fmt::format("group {} {}", what, group);
}
std::string Survey::of_topic(std::string_view topic, std::string_view what) {
  return fmt::format("topic {} {}", what, topic);
}

Survey::Survey(Kafka& nodes, const LocalNode& options)
    : nodes_(nodes), history_(options.history), state_(nodes, options) {
  if (history_ == nullptr) return;
  running_.run(watch_nodes());
  running_.run(watch_groups());
  running_.run(watch_transactions());
  running_.run(watch_topics());
}

TopicFigures Survey::topic(const std::string& name, const Permissions& permissions) const {
  const auto found = topics_.find(name);
  if (found == topics_.end() || !permissions.describes(auth::ResourceType::topic, name)) return {};
  const TopicFacts& facts = found->second;
  TopicFigures figures{.events = facts.events, .events_per_second = facts.events_per_second};
  if (!permissions.sees_size_of(name)) return figures;
  figures.bytes = facts.bytes;
  figures.bytes_per_day = facts.bytes_per_day();
  figures.partition_bytes = &facts.partition_bytes;
  return figures;
}

std::optional<ConsumerGroupFacts> Survey::group(const std::string& name,
                                                const Permissions& permissions) const {
  const auto found = groups_.find(name);
  if (found == groups_.end() || !permissions.describes(auth::ResourceType::group, unescape_client_name(name)))
    return std::nullopt;
  ConsumerGroupFacts facts = found->second;
  std::set<std::string> visible;
  for (const auto& entry : facts.topics) {
    if (permissions.describes(auth::ResourceType::topic, entry.first)) visible.insert(entry.first);
  }
  facts.retain_topics(visible);
  return facts;
}

std::map<std::string, ConsumerGroupFacts> Survey::groups(const Permissions& permissions) const {
  std::map<std::string, ConsumerGroupFacts> visible;
  for (const auto& entry : groups_) {
    if (auto facts = group(entry.first, permissions)) visible.emplace(entry.first, std::move(*facts));
  }
  return visible;
}

std::vector<std::int32_t> Survey::nodes() const {
  std::vector<std::int32_t> nodes;
  for (const client::NodeReport& node : state_.words()) nodes.push_back(node.id);
  return nodes;
}

bool Survey::has_gaps() {
  if (history_ == nullptr || caught_up_ || state_.words().size() < 2) return false;
  const auto now = Clock::now();
  if (asked_others_ != Clock::time_point() && now < asked_others_ + kOthersEvery) return false;
  asked_others_ = now;
  return true;
}

void Survey::take_over(std::string_view text) {
  const auto told = json::JsonView::parse(text);
  const std::int64_t begin = told ? told->integer("begin").value_or(-1) : -1;
  if (begin < 0 || told->integer("step_ms") != ops::History::kMinuteMs) return;
  std::map<std::int64_t, Numbers> minutes;
  const auto add = [&](const json::JsonView& series, const auto& full_name) {
    for (const auto& [name, values] : series.members()) {
      std::int64_t minute = begin / ops::History::kMinuteMs;
      for (const json::JsonView& value : values.items()) {
        const auto number = number_of(value.text());
        if (number && !history_->has(minute)) minutes[minute].push_back({full_name(name), *number});
        ++minute;
      }
    }
  };
  if (const auto series = told->member("series")) add(*series, [](const std::string& name) { return name; });
  const auto nodes = told->member("nodes");
  for (const json::JsonView& node : nodes ? nodes->items() : std::vector<json::JsonView>()) {
    const auto id = node.integer("id");
    const auto series = node.member("series");
    if (!id || !series) continue;
    add(*series, [&](const std::string& name) { return of_node(static_cast<std::int32_t>(*id), name); });
  }
  const std::int64_t now = wall_ms() / ops::History::kMinuteMs;
  for (const auto& [minute, numbers] : minutes) {
    if (minute < now && minute > now - ops::History::kMinutes) history_->record(minute, numbers);
  }
  const auto marks = told->member("marks");
  for (const json::JsonView& mark : marks ? marks->items() : std::vector<json::JsonView>()) {
    const auto kind = mark.member("kind");
    const std::string word = kind ? kind->string().value_or("") : "";
    const auto number = [&](std::string_view name) {
      return static_cast<std::int32_t>(
          std::clamp<std::int64_t>(mark.integer(name).value_or(-1), -1, INT32_MAX));
    };
    note({.at = mark.integer("at").value_or(0),
          .kind = word == "election" ? kElection
                  : word == "back"   ? kBack
                                     : kLost,
          .node = number("node"),
          .before = number("before"),
          .group = number("group")});
  }
  caught_up_ = true;
}

Task<void> Survey::watch_nodes() {
  while (true) {
    (void)co_await state_.newest();
    const std::vector<State::RaftGroup> groups = state_.groups();
    if (!groups.empty()) {
      note_marks(groups);
      record(groups);
    }
    co_await nodes_.pause(kNodesEvery);
  }
}

// Leaders report the age of their election, so an election before this node's start is also recorded, once.
void Survey::note_marks(const std::vector<State::RaftGroup>& groups) {
  const WallMs now = wall_ms();
  for (const client::NodeReport& node : state_.words()) {
    const bool answers = node.status != nullptr;
    const auto before = responded_.find(node.id);
    if (before != responded_.end() && before->second != answers)
      note({.at = now, .kind = answers ? kBack : kLost, .node = node.id});
    responded_[node.id] = answers;
  }
  led_.resize(groups.size(), {-1, 0});
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const State::RaftGroup& group = groups[i];
    if (group.leader < 0 || group.elected_ms < 0 || led_[i].second == group.term) continue;
    const ops::History::Mark mark{.at = now - group.elected_ms,
                                  .kind = kElection,
                                  .node = group.leader,
                                  .before = led_[i].first,
                                  .group = static_cast<std::int32_t>(i)};
    led_[i] = {group.leader, group.term};
    if (group.elected_ms < ops::History::kMinutes * ops::History::kMinuteMs) note(mark);
  }
}

void Survey::note(const ops::History::Mark& mark) {
  const std::int64_t apart = mark.kind == kElection ? kSameElectionMs : kSameLossMs;
  const bool is_known = std::ranges::any_of(history_->marks(), [&](const ops::History::Mark& known) {
    return known.kind == mark.kind && known.group == mark.group && known.node == mark.node &&
           std::abs(known.at - mark.at) < apart;
  });
  if (!is_known) history_->mark(mark);
}

// The values of a minute cover the time from its first poll to the first poll of the next minute.
void Survey::record(const std::vector<State::RaftGroup>& groups) {
  const std::int64_t minute = wall_ms() / ops::History::kMinuteMs;
  const auto now = Clock::now();
  std::int64_t records = 0;
  for (const State::RaftGroup& group : groups) records += group.records;
  if (std::ranges::count(groups, -1, &State::RaftGroup::leader) > 0) records = -1;  // only leaders report it
  if (begin_.minute >= 0) {
    Numbers numbers;
    const double elapsed = std::chrono::duration<double>(now - begin_.at).count();
    if (records >= begin_.records && begin_.records >= 0 && elapsed > 0)
      numbers.push_back({"events_per_second", static_cast<double>(records - begin_.records) / elapsed});
    add_nodes(groups, numbers);
    add_groups(numbers);
    add_topics(numbers);
    history_->record(begin_.minute, numbers);
  }
  if (begin_.minute == minute) return;
  begin_ = {.minute = minute, .at = now, .records = records};
  for (const client::NodeReport& node : state_.words()) {
    if (node.status == nullptr) continue;
    const auto& waits = node.status->produce_waits;
    begin_.waits[node.id] = {waits.begin(), waits.end()};
  }
}

void Survey::add_nodes(const std::vector<State::RaftGroup>& groups, Numbers& numbers) const {
  double slowest = -1;
  for (const client::NodeReport& node : state_.words()) {
    if (node.status == nullptr) continue;
    const auto before = begin_.waits.find(node.id);
    const bool known = before != begin_.waits.end() && !before->second.empty();
    const std::int64_t p99 =
        known ? obs::percentile_between(before->second, node.status->produce_waits, 99) : -1;
    if (p99 >= 0) {
      const double p99_ms = static_cast<double>(p99) / kMillisecond;
      numbers.push_back({of_node(node.id, "p99_ms"), p99_ms});
      slowest = std::max(slowest, p99_ms);
    }
    if (node.status->disk_bytes > 0) {
      numbers.push_back({of_node(node.id, "disk_bytes"), static_cast<double>(node.status->disk_bytes)});
      numbers.push_back(
          {of_node(node.id, "disk_free_bytes"), static_cast<double>(node.status->disk_free_bytes)});
    }
    std::int64_t behind_ms = 0;
    for (const State::RaftGroup& group : groups) {
      const auto told = group.behind_ms.find(node.id);
      if (told != group.behind_ms.end()) behind_ms = std::max(behind_ms, told->second);
    }
    numbers.push_back({of_node(node.id, "behind_ms"), static_cast<double>(behind_ms)});
  }
  if (slowest >= 0) numbers.push_back({"p99_ms", slowest});
}

void Survey::add_groups(Numbers& numbers) const {
  std::int64_t events = 0;
  std::int64_t latest = 0;
  for (const auto& [name, group] : groups_) {
    events += group.lag_events;
    latest = std::max(latest, group.lag_ms);
  }
  numbers.push_back({"lag_events", static_cast<double>(events)});
  numbers.push_back({"lag_ms", static_cast<double>(latest)});
  for (const auto* row :
       largest(groups_, kGroupsKept, [](const ConsumerGroupFacts& one) { return one.lag_events; })) {
    const auto& [name, group] = *row;
    numbers.push_back({of_group(name, "lag_events"), static_cast<double>(group.lag_events)});
    numbers.push_back(
        {of_group(name, "lag_ms"), group.lag_ms < 0 ? kUnknownState : static_cast<double>(group.lag_ms)});
  }
}

void Survey::add_topics(Numbers& numbers) const {
  for (const auto* row : largest(topics_, kTopicsKept, [](const TopicFacts& one) { return one.bytes; })) {
    const auto& [name, topic] = *row;
    if (topic.events_per_second >= 0)
      numbers.push_back({of_topic(name, "events_per_second"), topic.events_per_second});
    if (topic.bytes >= 0) numbers.push_back({of_topic(name, "bytes"), static_cast<double>(topic.bytes)});
  }
}

Task<void> Survey::watch_groups() {
  while (true) {
    (void)co_await measure_groups();
    const auto work = static_cast<Nanos>(groups_.size()) * kEachGroup;
    co_await nodes_.pause(std::max(kListsEvery, work));
  }
}

// A consumer group keeps its previous values if its coordinator does not respond.
Task<Outcome<void>> Survey::measure_groups() {
  const auto listed = co_await async_client::list_groups(nodes_, nodes_);
  if (!listed) co_return std::unexpected(listed.error());
  std::set<std::string> names;
  for (const async_client::ListedGroup& group : *listed) names.insert(group.id);
  std::erase_if(groups_, [&](const auto& entry) { return !names.contains(entry.first); });
  for (const async_client::ListedGroup& group : *listed) {
    const auto lag = co_await async_client::lag_of(nodes_, group.id);
    if (!lag && lag.error().status != 404) co_return std::unexpected(lag.error());
    if (!lag) continue;
    const auto described = co_await async_client::describe_group(nodes_, group.id);
    ConsumerGroupFacts& facts = groups_[group.id];
    facts.state = group.state;
    if (described) facts.members = static_cast<int>(described->members.size());
    facts.take_lag(lag->message, described ? &*described : nullptr);
    const WallMs now = wall_ms();
    if (!facts.same_topics_since) facts.same_topics_since = now;
    facts.looks.push_back({now, facts.lag_events});
    while (facts.looks.front().at < now - kLooksMs || facts.looks.front().at > now) facts.looks.pop_front();
    co_await nodes_.pause(kBreath);
  }
  co_return Outcome<void>();
}

Task<void> Survey::watch_transactions() {
  const async_client::TransactionQuery requested{.longer_than_ms = async_client::kLongTransactionMs};
  while (true) {
    co_await nodes_.pause(kListsEvery);
    const auto found = co_await async_client::open_transactions(nodes_, requested);
    has_long_transactions_ = !found.empty();
  }
}

Task<void> Survey::watch_topics() {
  while (true) {
    const auto partitions = co_await measure_topics();
    if (partitions) (void)co_await measure_bytes();
    co_await nodes_.pause(std::max(kListsEvery, partitions.value_or(0) * kEachPartition));
  }
}

Task<Outcome<std::int64_t>> Survey::measure_topics() {
  std::int64_t partitions = 0;
  std::set<std::string> known;
  async_client::TopicWalk walk(nodes_);
  while (true) {
    const auto part = co_await walk.next();
    if (!part) co_return std::unexpected(part.error());
    if (part->empty()) break;
    std::vector<std::string> names;
    for (const async_client::TopicRow& row : *part) {
      names.push_back(row.name);
      partitions += row.partitions;
    }
    const auto sizes = co_await async_client::sizes_of(nodes_, names);
    if (!sizes) co_return std::unexpected(sizes.error());
    const auto now = Clock::now();
    std::map<std::string, TopicFacts> asked;
    std::set<std::string> unknown;
    for (const auto& [spot, size] : *sizes) {
      if (size.first < 0 || size.end < 0) unknown.insert(spot.topic);
      asked[spot.topic].events += size.end - size.first;
      asked[spot.topic].end += size.end;
    }
    for (const auto& [name, newer] : asked) {
      known.insert(name);
      if (unknown.contains(name)) continue;
      TopicFacts& topic = topics_[name];
      const double elapsed = std::chrono::duration<double>(now - topic.at).count();
      if (topic.at != Clock::time_point() && newer.end >= topic.end && elapsed > 0)
        topic.events_per_second = static_cast<double>(newer.end - topic.end) / elapsed;
      topic.at = now;
      topic.events = newer.events;
      topic.end = newer.end;
    }
    co_await measure_growth(*sizes);
    co_await nodes_.pause(kBreath);
  }
  std::erase_if(topics_, [&](const auto& entry) { return !known.contains(entry.first); });
  co_return partitions;
}

// A topic keeps its estimate while a partition has no leader.
Task<void> Survey::measure_growth(std::map<async_client::PartitionRef, async_client::Size> sizes) {
  const auto now = Clock::now();
  std::erase_if(sizes, [&](const auto& entry) {
    const auto found = topics_.find(entry.first.topic);
    if (found == topics_.end()) return true;
    const TopicFacts& facts = found->second;
    return facts.events <= 0 || (facts.growth && now < facts.growth_at + kGrowthEvery);
  });
  if (sizes.empty()) co_return;
  const auto estimates = co_await async_client::growth_of(nodes_, sizes);
  if (!estimates) co_return;
  for (const auto& [name, estimate] : *estimates) {
    topics_[name].growth = estimate;
    topics_[name].growth_at = now;
  }
}

// One node's response is enough, because every node has a replica of every partition.
Task<Outcome<void>> Survey::measure_bytes() {
  const wire::DescribeLogDirsRequest request;
  const auto reply =
      co_await nodes_.ask<wire::DescribeLogDirsResponse>(async_client::Place::any_node(), request);
  if (!reply) co_return std::unexpected(reply.error());
  std::map<std::string, std::map<std::int32_t, std::int64_t>> bytes;
  for (const auto& directory : reply->message.results) {
    for (const auto& topic : directory.topics) {
      auto& partitions = bytes[std::string(topic.name)];
      for (const auto& partition : topic.partitions)
        partitions[partition.partition_index] += partition.partition_size;
    }
  }
  for (auto& [name, topic] : topics_) {
    const auto found = bytes.find(name);
    topic.bytes = -1;
    if (found == bytes.end()) continue;
    topic.partition_bytes = std::move(found->second);
    topic.bytes = 0;
    for (const auto& [partition, size] : topic.partition_bytes) topic.bytes += size;
  }
  co_return Outcome<void>();
}

}  // namespace esc::monitor
