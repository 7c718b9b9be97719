// What a request can wait for, and what else can happen meanwhile. The recorder's files contain the numbers,
// and JSON and metrics contain the names, so new values go at the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace esc::flight {

enum class Stage : std::uint8_t {
  queue,
  validation,
  other_core,
  transaction,
  ring,
  disk,
  flow_control,
  replication,
  quorum,
  min_insync,
  read,
  response,
  // The following causes are never a span of a timeline, because they can prolong any span.
  event_loop,
  cpu,
  steal,
  paused,
};
inline constexpr std::size_t kStages = static_cast<std::size_t>(Stage::paused) + 1;

enum class Event : std::uint8_t {
  none,
  frame_open,  // this and the next event concern the request's own frame
  wal_write,
  election,
  checkpoint,
  compaction,
  file_removal,
  file_writes,
  ring_full,
  append_dropped,
  long_iteration,
  run_queue,
  steal,
  paused,
  late_wake_up,  // the data core stayed asleep although input had arrived
};
inline constexpr std::size_t kEvents = static_cast<std::size_t>(Event::late_wake_up) + 1;

// These functions also accept the values of later releases.
[[nodiscard]] std::string_view name_of(Stage stage);
[[nodiscard]] std::string_view name_of(Event event);
// Returns the words that follow "waited for", such as "the disk of node 2".
[[nodiscard]] std::string phrase_of(Stage stage, std::int32_t node);
// Returns the words that follow "during", such as "a checkpoint".
[[nodiscard]] std::string_view phrase_of(Event event);

}  // namespace esc::flight
