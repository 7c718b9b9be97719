#include "places.h"

#include <fmt/format.h>

#include <ranges>
#include <utility>

#include "esc/base/wall_clock.h"
#include "esc/wire/api/list_offsets.h"

namespace esc::esctl {

std::string check_place(const std::string& text) {
  return Point::parse(text, 0) ? "" : fmt::format("'{}' is not {}", shown(text), Point::kForms);
}

Status check_partition(const TopicMaps& leaders, const TopicPartition& partition) {
  const std::size_t count = leaders.at(partition.topic).leaders.size();
  if (std::cmp_less(partition.index, count)) return {};
  return fail(Errc::not_found, fmt::format("no such partition: {}. Topic {} has {}, numbered from 0",
                                           partition.index, partition.topic, counted(count, "partition")));
}

Result<PartitionSet> select_partitions(Session& session, const std::vector<std::string>& topics,
                                       const std::vector<std::int32_t>& indexes) {
  const auto leaders = session.leaders(topics);
  if (!leaders) return std::unexpected(leaders.error());
  PartitionSet partitions;
  for (const auto& [topic, map] : *leaders) {
    for (const std::int32_t index : indexes) {
      if (Status status = check_partition(*leaders, {topic, index}); !status)
        return std::unexpected(status.error());
      partitions.insert({topic, index});
    }
    if (!indexes.empty()) continue;
    for (std::int32_t i = 0; std::cmp_less(i, map.leaders.size()); ++i) partitions.insert({topic, i});
  }
  return partitions;
}

Result<PartitionOffsets> find_places(Session& session, const PartitionSet& partitions,
                                     const std::string& position, Point::Use use, Isolation isolation) {
  using Kind = Point::Kind;
  const auto point = Point::parse(position, wall_ms());
  if (!point) return fail(Errc::invalid_argument, check_place(position));
  if (point->kind == Kind::start) return list_offsets(session, partitions, wire::kEarliestTimestamp);
  if (point->kind != Kind::end && point->kind != Kind::last) isolation = Isolation::read_uncommitted;
  // The ends come first, so that a record which arrives between the two requests is not skipped.
  auto offsets = list_offsets(session, partitions, wire::kLatestTimestamp, isolation);
  if (!offsets || point->kind == Kind::end) return offsets;
  const auto ends = *offsets | std::views::values;
  if (std::string text = point->rejection(std::vector(ends.begin(), ends.end()), use); !text.empty())
    return fail(Errc::invalid_argument, std::move(text));
  // Negative timestamps have special meanings.
  const auto firsts = list_offsets(
      session, partitions,
      point->kind == Kind::time ? std::max<std::int64_t>(point->value, 0) : wire::kEarliestTimestamp);
  if (!firsts) return std::unexpected(firsts.error());
  for (auto& [partition, found] : *offsets) found = point->within(firsts->at(partition), found);
  return offsets;
}

Result<PartitionOffsets> clamp_offsets(Session& session, PartitionOffsets offsets) {
  const PartitionSet partitions = partitions_in(offsets);
  const auto firsts = list_offsets(session, partitions, wire::kEarliestTimestamp);
  if (!firsts) return std::unexpected(firsts.error());
  const auto ends = list_offsets(session, partitions, wire::kLatestTimestamp);
  if (!ends) return std::unexpected(ends.error());
  for (auto& [partition, offset] : offsets)
    offset = Point{Point::Kind::offset, offset}.within(firsts->at(partition), ends->at(partition));
  return offsets;
}

}  // namespace esc::esctl
