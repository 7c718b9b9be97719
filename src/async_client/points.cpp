#include "esc/async_client/points.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>
#include <vector>

#include "esc/async_client/configs.h"
#include "esc/async_client/look_back.h"
#include "esc/async_client/sizes.h"
#include "esc/wire/api/list_offsets.h"

namespace esc::async_client {

namespace {

constexpr std::chrono::seconds kPointTimeout{5};  // allows for an election
constexpr Nanos kPointPause = 100 * kMillisecond;

std::unexpected<ApiError> leaderless(const std::string& topic) {
  return reject(
      503, 50302,
      "topic " + topic + " has partitions without a leader: try again when a majority of the nodes is up");
}

std::string rejection_of(Point point, const Offsets& ends, Point::Use use) {
  const auto offsets = ends | std::views::values;
  return point.rejection(std::vector(offsets.begin(), offsets.end()), use);
}

}  // namespace

std::optional<Offsets> offsets_within(Point point, const Offsets& found, const Offsets& ends) {
  Offsets offsets = ends;
  for (auto& [spot, offset] : offsets) {
    const auto first = found.find(spot);
    if (first == found.end()) return std::nullopt;
    offset = point.within(first->second, offset);
  }
  return offsets;
}

Task<Outcome<Offsets>> ends_of(Kafka& kafka, const std::string& topic,
                               const std::set<std::int32_t>& partitions, Isolation isolation) {
  const auto time_limit = std::chrono::steady_clock::now() + kPointTimeout;
  const auto wanted = [&partitions](std::int32_t partition) {
    return partitions.empty() || partitions.contains(partition);
  };
  while (true) {
    const auto metadata = co_await kafka.metadata_of(topic);
    if (!metadata) co_return std::unexpected(metadata.error());
    const auto count = std::ranges::count_if(metadata->message.topics[0].partitions, wanted,
                                             &wire::MetadataResponse::Partition::partition_index);
    if (count == 0) co_return reject(404, 40402, "topic " + topic + " has no such partition");
    auto ends = co_await offsets_at(kafka, topic, wire::kLatestTimestamp, isolation);
    if (!ends) co_return std::unexpected(std::move(ends.error()));
    std::erase_if(*ends, [&wanted](const auto& end) { return !wanted(end.first.partition); });
    if (std::cmp_greater_equal(ends->size(), count)) co_return std::move(*ends);
    if (std::chrono::steady_clock::now() >= time_limit) co_return leaderless(topic);
    co_await kafka.pause(kPointPause);
  }
}

// Fails instead of guessing an offset, because callers use the result to delete records and reset offsets.
Task<Outcome<Offsets>> offsets_of(Kafka& kafka, const std::string& topic, Point point, const Offsets& ends,
                                  Point::Use use) {
  if (point.kind == Point::Kind::end) co_return ends;
  if (!rejection_of(point, ends, use).empty()) {
    // `ends` may have the last stable offsets, which an existing offset can exceed.
    std::set<std::int32_t> partitions;
    for (const auto& [spot, end] : ends) partitions.insert(spot.partition);
    const auto latest = co_await ends_of(kafka, topic, partitions);
    if (!latest) co_return std::unexpected(latest.error());
    if (std::string text = rejection_of(point, *latest, use); !text.empty())
      co_return reject(400, std::move(text));
  }
  const bool has_gaps = point.kind == Point::Kind::last && co_await is_compacted(kafka, topic);
  if (has_gaps) co_return co_await begin_of_last(kafka, topic, ends, point.value);
  const std::int64_t timestamp = point.kind == Point::Kind::time ? point.value : wire::kEarliestTimestamp;
  const auto time_limit = std::chrono::steady_clock::now() + kPointTimeout;
  while (true) {
    const auto found = co_await offsets_at(kafka, topic, timestamp);
    if (!found) co_return std::unexpected(found.error());
    auto offsets = offsets_within(point, *found, ends);
    if (offsets) co_return std::move(*offsets);
    if (std::chrono::steady_clock::now() >= time_limit) co_return leaderless(topic);
    co_await kafka.pause(kPointPause);
  }
}

}  // namespace esc::async_client
