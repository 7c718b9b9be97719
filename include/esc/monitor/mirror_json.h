// Renders the summary of a mirror for the console (docs/reference/openapi.yaml). The size of the JSON
// does not grow with the number of topics.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "esc/client/mirror_summary.h"
#include "esc/monitor/names.h"

namespace esc::monitor {

inline constexpr std::size_t kMirrorListMax = 100;
inline constexpr std::size_t kMirrorProblemTopicsMax = 10;

// Returns the state, the totals and the number of problems of each kind.
[[nodiscard]] Json mirror_json(const wire::MirrorDefinition& mirror, const client::MirrorSummary& summary);
// Adds the first kMirrorListMax problems of each kind to the result of mirror_json().
void add_mirror_problems(Json& json, const client::MirrorSummary& summary);

// A row in the table of a mirror's topics. A value is -1 if no node reports it.
struct MirrorTopicRow {
  // The states are ordered by the need for an operator.
  enum class State : std::uint8_t { promoted, paused, following, unreported, retrying, stopped };

  std::string name{};
  State state = State::following;
  std::int64_t partitions = 0;
  std::int64_t lag_records = -1;
  std::int64_t lag_ms = -1;
  std::int64_t missed = -1;

  [[nodiscard]] Json json() const;
};
// Returns the rows sorted by name.
[[nodiscard]] std::vector<MirrorTopicRow> mirror_topic_rows(const client::MirrorSummary& summary);

}  // namespace esc::monitor
