// Events as the console and the streams have them: which ones are wanted, what is shown of them, and
// positions in all partitions of a topic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "condition.h"
#include "esc/base/point.h"
#include "event_view.h"
#include "fields.h"
#include "json.h"
#include "kafka.h"
#include "read.h"
#include "task.h"

namespace esc::http {

struct EventFilter {
  std::optional<std::int32_t> partition{};
  std::optional<std::string> key{};
  std::string text{};  // in key, value or a header
  std::optional<Condition> where{};

  [[nodiscard]] static EventFilter of(Fields& query);
  [[nodiscard]] bool takes(const EventView& event) const;
  // Else it takes every event of its partitions.
  [[nodiscard]] bool searches() const { return key || where || !text.empty(); }
};

// What is shown of an event.
struct EventLook {
  std::size_t cut = SIZE_MAX;      // so many bytes of a key or a value
  std::vector<JsonPath> fields{};  // of its value, apart

  [[nodiscard]] static EventLook of(Fields& query);
};
[[nodiscard]] Json event_json(const EventView& event, const EventLook& look);

[[nodiscard]] EventView view_of(const ReadRecord& record);

// "0:12,3:7": partitions and offsets.
[[nodiscard]] std::string id_of(const Offsets& positions);
// Moves the positions that the id names. False: it is no id.
[[nodiscard]] bool go_to(std::string_view id, const std::string& topic, Offsets& positions);

// Of each partition that the filter wants.
[[nodiscard]] Task<Outcome<Offsets>> ends_of(Kafka& kafka, const std::string& topic,
                                             const EventFilter& filter,
                                             Isolation isolation = Isolation::read_uncommitted);
// Where a reader begins at this place. As offsets_of(), but the last few events are looked for.
[[nodiscard]] Task<Outcome<Offsets>> begins_of(Kafka& kafka, const std::string& topic, Point point,
                                               const Offsets& ends,
                                               Isolation isolation = Isolation::read_uncommitted);

}  // namespace esc::http
