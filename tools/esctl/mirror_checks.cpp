#include "mirror_checks.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "esc/catalog/mirror.h"

namespace esc::esctl {

namespace {

constexpr std::int64_t kPromotionGapBase = 10'000'000;

// A topic or consumer group as two rounds list it.
struct ItemInRounds {
  const wire::MirrorProgressResponse::Item* first = nullptr;
  const wire::MirrorProgressResponse::Item* second = nullptr;

  // Returns an empty text if the item is no obstacle.
  [[nodiscard]] std::string_view obstacle() const {
    if (second != nullptr && !second->obstacle.empty()) return second->obstacle;
    if (first != nullptr && !first->obstacle.empty()) return first->obstacle;
    if (first == nullptr && second == nullptr) return "the source does not list the topic";
    if (first == nullptr)
      return "it appeared at the source during the check; stop the applications that use it";
    if (second == nullptr) return "it disappeared from the source during the check; run the command again";
    if (first->fingerprint == second->fingerprint) return "";
    return first->is_group ? "its committed offsets are still changing at the source; stop its consumers"
                           : "its end offsets are still changing at the source; stop its producers";
  }
};
using ItemsInRounds = std::map<std::string_view, ItemInRounds>;

void add_item_obstacles(std::vector<MirrorObstacle>& obstacles, const char* kind,
                        const NamePatterns& patterns, const ItemsInRounds& items) {
  for (const auto& [name, item] : items) {
    if (!item.obstacle().empty() && matches_any(patterns, name))
      obstacles.push_back({kind, std::string(name), std::string(item.obstacle())});
  }
  for (const std::string& pattern : patterns) {
    if (pattern == "*" || items.contains(pattern)) continue;
    const NamePatterns one{pattern};
    if (std::ranges::none_of(items, [&](const auto& each) { return matches_any(one, each.first); }))
      obstacles.push_back({kind, pattern, "the pattern matches nothing that the mirror copies"});
  }
}

std::optional<std::uint64_t> hash_record_field(wire::NullableBytes bytes) {
  if (!bytes) return std::nullopt;
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
}

// Returns null if the records are equal.
const char* record_difference(const RecordDigest& source, const RecordDigest& copy) {
  if (source.key != copy.key) return "the keys differ";
  if (source.value != copy.value) return "the values differ";
  if (source.headers != copy.headers) return "the headers differ";
  return source.timestamp != copy.timestamp ? "the timestamps differ" : nullptr;
}

}  // namespace

SourceCheck check_mirror_source(std::span<const NodeMirrorReport> nodes, bool waits_for_nodes) {
  SourceCheck check;
  std::vector<MirrorNodeError> cluster_ids;
  bool ids_differ = false;
  const NodeMirrorReport* controller = nullptr;
  for (const NodeMirrorReport& each : nodes) {
    if (!each.failure.empty()) {
      check.errors.push_back({each.node, each.failure});
      if (waits_for_nodes) check.is_final = false;
    } else if (each.mirror != nullptr && !each.mirror->source_error.empty()) {
      check.errors.push_back({each.node, std::string(each.mirror->source_error)});
    } else if (each.mirror == nullptr || each.mirror->source_cluster_id.empty()) {
      check.errors.push_back({each.node, "the node has not reached the source in time"});
      check.is_final = false;
    } else {
      ids_differ =
          ids_differ || (!check.cluster_id.empty() && check.cluster_id != each.mirror->source_cluster_id);
      check.cluster_id = each.mirror->source_cluster_id;
      cluster_ids.push_back({each.node, "the nodes reach different clusters, and this node reaches cluster " +
                                            check.cluster_id});
      if (each.mirror->runs_rounds && (controller == nullptr || each.mirror->round.finished))
        controller = &each;
    }
  }
  if (ids_differ) check.errors.insert(check.errors.end(), cluster_ids.begin(), cluster_ids.end());
  if (!check.errors.empty()) return check;
  if (controller != nullptr && controller->mirror->round.finished) {
    check.listing = &controller->mirror->round;
    return check;
  }
  check.is_final = false;
  std::string message = "the controller has not listed the source's topics in time";
  if (controller != nullptr && !controller->mirror->round.held_by.empty())
    message.append(": ").append(controller->mirror->round.held_by);
  check.errors.push_back({controller == nullptr ? -1 : controller->node, std::move(message)});
  return check;
}

std::vector<MirrorObstacle> promotion_obstacles(const DescribedMirror& mirror,
                                                const MirrorSelection& selection, const MirrorRound& first,
                                                const MirrorRound& second) {
  const std::string name(mirror.definition.name);
  const MirrorState state = mirror_state(mirror.definition);
  if (state == MirrorState::not_started)
    return {{"mirror", name, "the mirror is not started; run esctl mirror create again"}};
  if (state == MirrorState::paused)
    return {{"mirror", name, "the mirror is paused; run esctl mirror resume " + name}};
  for (const MirrorRound* round : {&first, &second}) {
    // A promoted mirror has no rounds.
    if (round->finished || state == MirrorState::promoted) continue;
    std::vector<MirrorObstacle> obstacles{
        {"mirror", name,
         "the round did not finish" + (round->held_by.empty() ? "" : ": " + std::string(round->held_by))}};
    for (const auto& item : round->items) {
      if (!item.obstacle.empty() &&
          matches_any(item.is_group ? selection.groups : selection.topics, item.name))
        obstacles.push_back(
            {client::mirror_item_kind(item.is_group), std::string(item.name), std::string(item.obstacle)});
    }
    return obstacles;
  }
  ItemsInRounds topics;
  ItemsInRounds groups;
  for (const auto& topic : mirror.topics) {
    if (topic.follows) topics.try_emplace(topic.name);
  }
  for (const auto& item : first.items) (item.is_group ? groups : topics)[item.name].first = &item;
  for (const auto& item : second.items) (item.is_group ? groups : topics)[item.name].second = &item;
  std::vector<MirrorObstacle> obstacles;
  add_item_obstacles(obstacles, "topic", selection.topics, topics);
  add_item_obstacles(obstacles, "group", selection.groups, groups);
  return obstacles;
}

std::vector<std::string> following_topics(const DescribedMirror& mirror, const NamePatterns& patterns) {
  std::vector<std::string> names;
  for (const auto& topic : mirror.topics) {
    if (topic.follows && matches_any(patterns, topic.name)) names.emplace_back(topic.name);
  }
  return names;
}

std::int64_t default_promotion_gap(const MirrorSummary& summary, const NamePatterns& topics) {
  std::int64_t lag = 0;
  for (const MirrorSummary::Topic& topic : summary.topics) {
    if (matches_any(topics, topic.name)) lag = std::max(lag, topic.lag_records);
  }
  return kPromotionGapBase + std::min(lag, catalog::kPromotionGapMax - kPromotionGapBase);
}

RecordDigest digest_record(std::int64_t offset, std::int64_t timestamp, const wire::Record& record) {
  return {.offset = offset,
          .timestamp = timestamp,
          .key = hash_record_field(record.key),
          .value = hash_record_field(record.value),
          .headers = hash_record_field(record.headers).value_or(0)};
}

void PartitionComparison::add(MirrorSide side, const RecordDigest& record) {
  if (difference_) return;
  if (record.offset < end_) {
    streams_[std::to_underlying(side)].pending.push_back(record);
  } else if (record.key) {
    newest_.erase(*record.key);
  }
}

void PartitionComparison::advance(MirrorSide side, std::int64_t offset) {
  const bool was_finished = finished();
  Stream& advanced = streams_[std::to_underlying(side)];
  advanced.position = std::max(advanced.position, offset);
  if (was_finished) return;
  const std::int64_t complete = position(behind());
  while (!difference_) {
    std::int64_t next = complete;
    for (const Stream& stream : streams_) {
      if (!stream.pending.empty()) next = std::min(next, stream.pending.front().offset);
    }
    if (next == complete) break;
    compare_at(next);
  }
  // Records at the same offset have been compared already.
  if (finished())
    std::erase_if(newest_, [](const auto& each) { return each.second.by_side[0] == each.second.by_side[1]; });
}

void PartitionComparison::compare_at(std::int64_t offset) {
  std::array<std::optional<RecordDigest>, 2> found;
  for (std::size_t side = 0; side < streams_.size(); ++side) {
    std::deque<RecordDigest>& pending = streams_[side].pending;
    if (pending.empty() || pending.front().offset != offset) continue;
    const RecordDigest& record = found[side].emplace(pending.front());
    pending.pop_front();
    if (compacted_ && record.key) newest_[*record.key].by_side[side] = record.value ? offset : -1;
  }
  const auto& [source, copy] = found;
  if (source && copy) {
    const char* const reason = record_difference(*source, *copy);
    if (reason != nullptr) difference_ = Difference{offset, reason};
    if (reason == nullptr) ++records_;
  } else if (!compacted_) {
    difference_ = Difference{offset, source ? "only the source has a record" : "only the copy has a record"};
  }
}

std::int64_t PartitionComparison::position(MirrorSide side) const {
  return streams_[std::to_underlying(side)].position;
}

MirrorSide PartitionComparison::behind() const {
  return position(MirrorSide::copy) < position(MirrorSide::source) ? MirrorSide::copy : MirrorSide::source;
}

bool PartitionComparison::finished() const {
  return difference_ || position(behind()) >= end_;
}

std::optional<PartitionComparison::Difference> PartitionComparison::difference() const {
  if (difference_) return difference_;
  std::optional<Difference> first;
  for (const auto& [key, newest] : newest_) {
    const auto [source, copy] = newest.by_side;
    if (first && first->offset <= std::max(source, copy)) continue;
    first = Difference{std::max(source, copy),
                       source > copy ? "only the source has this record as the newest of its key"
                                     : "only the copy has this record as the newest of its key"};
  }
  return first;
}

}  // namespace esc::esctl
