// Events as the console and the streams have them: which ones are wanted, what is shown of them, and
// positions in all partitions of a topic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/kafka.h"
#include "esc/async_client/read.h"
#include "esc/async_client/record_view.h"
#include "esc/base/point.h"
#include "esc/search/condition.h"
#include "esc/search/names.h"

namespace esc::search {

struct RecordFilter {
  std::optional<std::int32_t> partition{};
  std::optional<std::string> key{};
  std::string text{};  // in key, value or a header
  std::optional<Condition> where{};

  [[nodiscard]] bool takes(const async_client::RecordView& event) const;
  // Else it takes every event of its partitions.
  [[nodiscard]] bool searches() const { return key || where || !text.empty(); }
};

// What is shown of an event.
struct RecordDisplay {
  std::size_t cut = SIZE_MAX;            // so many bytes of a key or a value
  std::vector<json::JsonPath> fields{};  // of its value, apart
};
[[nodiscard]] Json event_json(const async_client::RecordView& event, const RecordDisplay& look);

[[nodiscard]] async_client::RecordView view_of(const async_client::ReadRecord& record);

// "0:12,3:7": partitions and offsets.
[[nodiscard]] std::string id_of(const async_client::Offsets& positions);
// Moves the positions that the id names. False: it is no id.
[[nodiscard]] bool go_to(std::string_view id, const std::string& topic, async_client::Offsets& positions);

// Covers each partition that the filter selects.
[[nodiscard]] Task<Outcome<async_client::Offsets>> ends_of(
    Kafka& kafka, const std::string& topic, const RecordFilter& filter,
    client::Isolation isolation = client::Isolation::read_uncommitted);
// Where a reader begins at this place. As offsets_of(), but the last few events are looked for.
[[nodiscard]] Task<Outcome<async_client::Offsets>> begins_of(
    Kafka& kafka, const std::string& topic, Point point, const async_client::Offsets& ends,
    client::Isolation isolation = client::Isolation::read_uncommitted);

}  // namespace esc::search
