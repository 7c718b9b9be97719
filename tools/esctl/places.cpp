#include "places.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/base/point.h"
#include "esc/base/wall_clock.h"
#include "esc/wire/api/list_offsets.h"
#include "offsets_client.h"

namespace esc::esctl {

std::string check_place(const std::string& text) {
  return Point::parse(text, 0) ? "" : fmt::format("'{}' is not {}", text, Point::kForms);
}

Result<std::vector<FoundPlace>> find_places(const Bootstrap& bootstrap, const RequestedPosition& wanted,
                                            Deadline deadline) {
  const auto leaders = find_leaders(bootstrap, wanted.topic, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  const auto point = Point::parse(wanted.at, wall_ms());
  if (!point) return fail(Errc::invalid_argument, check_place(wanted.at));
  const TopicMaps topic = {{wanted.topic, *leaders}};
  const std::int64_t from = point->kind == Point::Kind::time ? point->value : wire::kEarliestTimestamp;
  const auto firsts = offsets_at(topic, from, deadline).at(wanted.topic);
  const auto ends = offsets_at(topic, wire::kLatestTimestamp, deadline).at(wanted.topic);
  std::vector<FoundPlace> places;
  for (std::size_t i = 0; i < leaders->leaders.size(); ++i) {
    const auto partition = static_cast<std::int32_t>(i);
    if (!wanted.partitions.empty() &&
        std::ranges::find(wanted.partitions, partition) == wanted.partitions.end())
      continue;
    if (!firsts[i]) return std::unexpected(firsts[i].error());
    if (!ends[i]) return std::unexpected(ends[i].error());
    places.push_back({partition, point->within(firsts[i]->offset, ends[i]->offset), ends[i]->offset});
  }
  if (places.empty() || (!wanted.partitions.empty() && places.size() != wanted.partitions.size())) {
    return fail(Errc::not_found, fmt::format("no such partition: topic {} has {} partitions, numbered from 0",
                                             wanted.topic, leaders->leaders.size()));
  }
  return places;
}

}  // namespace esc::esctl
