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
#include "esc/base/node_record.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"
#include "esc/client/partition_sizes.h"
#include "esc/json/json_view.h"
#include "esc/wire/api/describe_log_dirs.h"

namespace esc::monitor {

namespace {

constexpr std::int64_t kTickMs = ops::RecentHistory::kTickMs;
constexpr Nanos kTransactionsEvery = 10 * kSecond;
constexpr Nanos kListsEvery = 5 * kSecond;  // the minimum; grows with the number of items
constexpr Nanos kEachPartition = 6 * kMillisecond;
constexpr Nanos kEachGroup = 50 * kMillisecond;
constexpr std::chrono::minutes kOthersEvery{1};
constexpr Nanos kBreath = 5 * kMillisecond;
// The numbers of consumer groups and topics that the history keeps for a day, and for an hour.
constexpr std::size_t kGroupsKept = 200;
constexpr std::size_t kTopicsKept = 250;
constexpr std::size_t kRecentGroupsKept = 300;
constexpr std::size_t kRecentTopicsKept = 400;
constexpr std::chrono::seconds kMuteReplicatedWithin{2};
constexpr std::chrono::minutes kGrowthEvery{1};  // lookups by time read from the disk
constexpr std::int64_t kSameElectionMs = 5'000;
constexpr std::int64_t kSameLossMs = 15'000;  // a node may poll only every ten seconds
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
  count = std::min(count, rows.size());
  const auto before = [&](const auto* a, const auto* b) {
    return size(a->second) != size(b->second) ? size(a->second) > size(b->second) : a->first < b->first;
  };
  std::partial_sort(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(count), rows.end(), before);
  rows.resize(count);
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

// Prefers the partition that was already blocked at the previous measurement, and otherwise the first one.
void note_blocked(TopicLag& topic, const wire::GroupLagResponse::Partition& one,
                  const std::optional<BlockedPartition>& before, WallMs now) {
  if (one.blocking_producer_id < 0) return;
  const std::int64_t offset = std::max(one.committed_offset, one.log_start_offset);
  if (before && before->partition == one.partition_index && before->offset == offset) topic.blocked = before;
  if (!topic.blocked) topic.blocked = {one.partition_index, offset, one.blocking_producer_id, now};
}

}  // namespace

double TopicFacts::bytes_per_day() const {
  return bytes < 0 || !growth || events <= 0 ? -1 : growth->estimate.bytes_per_day(bytes);
}

void ConsumerGroupFacts::take_lag(const wire::GroupLagResponse& lag,
                                  const async_client::DescribedGroup* group, WallMs now) {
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
    const auto earlier = before.find(name);
    note_blocked(topic, one, earlier == before.end() ? std::nullopt : earlier->second.blocked, now);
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
  TopicFigures figures{.events = facts.events,
                       .events_per_second = facts.events_per_second,
                       .abort_markers = facts.abort_markers};
  if (!permissions.sees_size_of(name)) return figures;
  figures.bytes = facts.bytes;
  figures.bytes_per_day = facts.bytes_per_day();
  figures.growth_partial = facts.growth && facts.growth->partial;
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

void Survey::note_muted(const std::string& name, bool muted) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return;
  found->second.muted = muted;
  muted_at_[name] = Clock::now();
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
    add(*series, [&](const std::string& name) { return node_series(static_cast<std::int32_t>(*id), name); });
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
          .kind = word == "election" ? kMarkElection
                  : word == "back"   ? kMarkBack
                                     : kMarkLost,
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
    load_.update(state_.words(), groups);
    if (!groups.empty()) note_marks(groups);
    record();
    co_await nodes_.pause((kTickMs - wall_ms() % kTickMs + 1) * kMillisecond);
  }
}

// Leaders report the age of their election, so an election before this node's start is also recorded, once.
void Survey::note_marks(const std::vector<State::RaftGroup>& groups) {
  const WallMs now = wall_ms();
  for (const client::NodeReport& node : state_.words()) {
    const bool answers = node.status != nullptr;
    const auto before = responded_.find(node.id);
    if (before != responded_.end() && before->second != answers)
      note({.at = now, .kind = answers ? kMarkBack : kMarkLost, .node = node.id});
    responded_[node.id] = answers;
  }
  led_.resize(groups.size(), {-1, 0});
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const State::RaftGroup& group = groups[i];
    if (group.leader < 0 || group.elected_ms < 0 || led_[i].second == group.term) continue;
    const ops::History::Mark mark{.at = now - group.elected_ms,
                                  .kind = kMarkElection,
                                  .node = group.leader,
                                  .before = led_[i].first,
                                  .group = static_cast<std::int32_t>(i)};
    led_[i] = {group.leader, group.term};
    if (group.elected_ms < ops::History::kMinutes * ops::History::kMinuteMs) note(mark);
  }
}

void Survey::note(const ops::History::Mark& mark) {
  const std::int64_t apart = mark.kind == kMarkElection ? kSameElectionMs : kSameLossMs;
  const bool is_known = std::ranges::any_of(history_->marks(), [&](const ops::History::Mark& known) {
    return known.kind == mark.kind && known.group == mark.group && known.node == mark.node &&
           std::abs(known.at - mark.at) < apart;
  });
  if (!is_known) history_->mark(mark);
}

// A poll at the start of a tick measures the previous tick. A late poll also covers the ticks that it missed.
void Survey::record() {
  const std::int64_t now = wall_ms() / kTickMs;
  const std::int64_t previous = std::exchange(tick_, now);
  if (previous < 0) return;
  std::vector<Measurement> measured;
  add_nodes(measured);
  add_groups(measured);
  add_topics(measured);
  for (std::int64_t tick = std::max(previous, now - ops::History::kTicksPerMinute); tick < now; ++tick)
    record_tick(*history_, tick, measured);
}

void Survey::add_nodes(std::vector<Measurement>& measured) const {
  for (const Series& series : kNodeSeries)
    measured.push_back({std::string(series.name), load_.cluster().of(series.name), series.over_time});
  for (const std::int32_t id : nodes()) {
    const Load of_node = load_.node(id);
    for (const Series& series : kNodeSeries)
      measured.push_back({node_series(id, series.name), of_node.of(series.name), series.over_time});
  }
}

// The history has room for the series of nine nodes. Consumer groups and topics, with two series each, give
// up equal shares for further nodes.
std::size_t Survey::displaced() const {
  constexpr std::size_t kNodesWithRoom = 9;
  return (std::clamp(nodes().size(), kNodesWithRoom, kClusterNodesMax) - kNodesWithRoom) *
         std::size(kNodeSeries) / 4;
}

void Survey::add_groups(std::vector<Measurement>& measured) const {
  if (!groups_measured_) return;
  std::int64_t records = 0;
  std::int64_t largest_ms = 0;
  for (const auto& [name, group] : groups_) {
    records += group.lag_events;
    largest_ms = std::max(largest_ms, group.lag_ms);
  }
  measured.push_back({"lag_events", static_cast<double>(records)});
  measured.push_back({"lag_ms", static_cast<double>(largest_ms)});
  std::size_t rank = 0;
  const std::size_t fewer = displaced();
  for (const auto* row : largest(groups_, kRecentGroupsKept - fewer,
                                 [](const ConsumerGroupFacts& one) { return one.lag_events; })) {
    const auto& [name, group] = *row;
    const bool for_a_day = rank++ < kGroupsKept - fewer;
    const double lag_ms = group.lag_ms < 0 ? kUnknownState : static_cast<double>(group.lag_ms);
    measured.push_back({group_series(name, "lag_events"), static_cast<double>(group.lag_events),
                        Aggregation::largest, for_a_day});
    measured.push_back({group_series(name, "lag_ms"), lag_ms, Aggregation::largest, for_a_day});
  }
}

// The day has the largest topics. The hour also has small topics that have received records recently.
void Survey::add_topics(std::vector<Measurement>& measured) const {
  std::set<std::string_view> added;
  const auto add = [&](const std::string& name, const TopicFacts& topic, bool for_a_day) {
    if (!added.insert(name).second) return;
    if (topic.events_per_second >= 0)
      measured.push_back(
          {topic_series(name, "events_per_second"), topic.events_per_second, Aggregation::mean, for_a_day});
    if (topic.bytes >= 0)
      measured.push_back(
          {topic_series(name, "bytes"), static_cast<double>(topic.bytes), Aggregation::largest, for_a_day});
  };
  for (const auto* row :
       largest(topics_, kTopicsKept - displaced(), [](const TopicFacts& one) { return one.bytes; }))
    add(row->first, row->second, true);
  const auto hour_ago = Clock::now() - std::chrono::hours(1);
  const auto activity = [&](const TopicFacts& one) { return std::pair(one.grew_at > hour_ago, one.bytes); };
  for (const auto* row : largest(topics_, kRecentTopicsKept, activity)) add(row->first, row->second, false);
}

Task<void> Survey::watch_groups() {
  while (true) {
    // A coordinator may report the old value of a mute for a moment.
    std::erase_if(muted_at_,
                  [](const auto& entry) { return entry.second + kMuteReplicatedWithin < Clock::now(); });
    const auto measured = co_await measure_groups();
    groups_measured_ = measured.has_value();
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
    if (!muted_at_.contains(group.id)) facts.muted = lag->message.muted;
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
    co_await nodes_.pause(kTransactionsEvery);
    const auto found = co_await async_client::open_transactions(nodes_, requested);
    has_long_transactions_ = !found.transactions.empty();
  }
}

Task<void> Survey::watch_topics() {
  while (true) {
    const auto partitions = co_await measure_topics();
    if (partitions) {
      (void)co_await measure_bytes();
      co_await count_abort_markers();
    }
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
      if (const auto old = topics_.find(name); old != topics_.end()) old->second.events_per_second = -1;
      if (unknown.contains(name)) continue;
      TopicFacts& topic = topics_[name];
      const double elapsed = std::chrono::duration<double>(now - topic.at).count();
      if (topic.at != Clock::time_point() && newer.end >= topic.end && elapsed > 0)
        topic.events_per_second = static_cast<double>(newer.end - topic.end) / elapsed;
      if (newer.end > topic.end) topic.grew_at = now;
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

// One node's response is enough while every node has a replica of every partition.
std::vector<async_client::Place> Survey::nodes_with_data() const {
  std::vector<async_client::Place> places;
  bool moved = false;
  for (const client::NodeReport& node : state_.words()) {
    if (node.status == nullptr) continue;
    moved = moved || node.status->has_moved_groups();
    places.push_back(async_client::Place::node(node.id));
  }
  if (!moved) places.assign(1, async_client::Place::any_node());
  return places;
}

Task<Outcome<void>> Survey::measure_bytes() {
  const wire::DescribeLogDirsRequest request;
  const std::vector<async_client::Place> places = nodes_with_data();
  client::PartitionSizes bytes;
  for (const async_client::Place& place : places) {
    const auto reply = co_await nodes_.ask<wire::DescribeLogDirsResponse>(place, request);
    if (!reply) co_return std::unexpected(reply.error());
    client::merge_sizes(reply->message, bytes);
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

Task<void> Survey::count_abort_markers() {
  if (topics_.empty()) co_return;
  const wire::NodeStatusRequest request{.sections = wire::status_section::kAbortMarkers};
  const std::vector<async_client::Place> places = nodes_with_data();
  std::map<std::string, std::int64_t> counts;
  for (const async_client::Place& place : places) {
    const auto reply = co_await nodes_.ask<wire::NodeStatusResponse>(place, request);
    if (!reply || reply->message.sections == 0) co_return;
    for (const auto& markers : reply->message.abort_markers)
      counts[std::string(markers.topic)] += markers.count;
  }
  for (auto& [name, topic] : topics_) topic.abort_markers = counts[name];
}

}  // namespace esc::monitor
