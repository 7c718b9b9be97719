// Filters records and formats them as JSON for the console and the HTTP streams. Also encodes a reader's
// offsets in all partitions of a topic as one string.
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
#include "esc/json/json_path.h"
#include "esc/search/condition.h"
#include "esc/search/decode.h"
#include "esc/search/names.h"
#include "esc/search/text_pattern.h"

namespace esc::search {

struct RecordFilter {
  std::optional<std::int32_t> partition{};
  std::optional<std::string> key{};
  TextPattern text{};  // a substring of the key, the value or a header value
  std::optional<Condition> where{};

  [[nodiscard]] bool takes(DecodedRecord& record) const;
  [[nodiscard]] bool takes(const async_client::RecordView& event) const;
  // Returns true if the filter depends on the content of records, and not only on their partition.
  [[nodiscard]] bool searches() const { return key || where || !text.empty(); }
};

// Options for formatting a record.
struct RecordDisplay {
  std::size_t cut = SIZE_MAX;            // keys and values are truncated to this many bytes
  std::vector<json::JsonPath> fields{};  // fields of the value to return separately
};
struct FormattedRecord {
  Json json;
  std::size_t decoded_bytes = 0;  // the size of the decoded texts, which can far exceed that of the record
};
[[nodiscard]] FormattedRecord format_record(DecodedRecord& record, const RecordDisplay& look);
// Formats a record for a live stream. A stream formats a whole Fetch response at once, so this function also
// truncates each decoded text to a small multiple of its raw size.
[[nodiscard]] Json event_json(const async_client::RecordView& event, const RecordDisplay& look);

[[nodiscard]] async_client::RecordView view_of(const async_client::ReadRecord& record);

// Encodes the positions as PARTITION:OFFSET pairs, for example "0:12,3:7".
[[nodiscard]] std::string id_of(const async_client::Offsets& positions);
// Updates `positions` from a result of id_of(). Returns false if `id` is malformed.
[[nodiscard]] bool go_to(std::string_view id, const std::string& topic, async_client::Offsets& positions);

// Returns the end offset of each partition that the filter selects.
[[nodiscard]] Task<Outcome<async_client::Offsets>> ends_of(
    Kafka& kafka, const std::string& topic, const RecordFilter& filter,
    client::Isolation isolation = client::Isolation::read_uncommitted);
// Returns the offset in each partition that corresponds to the starting position `point`, like
// async_client::offsets_of(). If `point` selects the last N records and N is small, the function reads those
// records to find exactly where they begin.
[[nodiscard]] Task<Outcome<async_client::Offsets>> begins_of(
    Kafka& kafka, const std::string& topic, Point point, const async_client::Offsets& ends,
    client::Isolation isolation = client::Isolation::read_uncommitted);

}  // namespace esc::search
