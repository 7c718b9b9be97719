#include "esc/search/records.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "esc/async_client/look_back.h"
#include "esc/async_client/points.h"
#include "esc/base/base64.h"
#include "esc/base/quantity.h"
#include "esc/base/text.h"

namespace esc::search {

namespace {

constexpr std::size_t kPartitionsMax = 1'000;  // each stream message's id lists all positions
constexpr std::size_t kLiveExpansionMax = 16;
constexpr std::size_t kFieldBytesMax = 1'000;
constexpr std::int64_t kLookedForMax = 10'000;  // records in all partitions; these are read twice

// Returns true for printable text, including newlines and tabs. Other data is shown as base64.
bool readable(std::string_view bytes) {
  std::string without_space(bytes);
  std::ranges::replace_if(without_space, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return is_text(without_space);
}

// Returns the field as JSON, or as a truncated string if it is too long.
Json field_json(Payload& value, const json::JsonPath& path) {
  const auto found = json::value_at(value.content(), path);
  if (!found) return nullptr;
  if (found->size() > kFieldBytesMax) return utf8(cut(*found, kFieldBytesMax));
  Json json = Json::parse(found->begin(), found->end(), nullptr, false);
  return json.is_discarded() ? Json(utf8(*found)) : json;
}

class RecordFormatter {
 public:
  RecordFormatter(const RecordDisplay& look, bool live) : look_(look), live_(live) {}

  FormattedRecord format(DecodedRecord& record) {
    const async_client::RecordView& view = record.view;
    Json json = {{"partition", view.partition}, {"offset", view.offset}, {"timestamp", view.timestamp}};
    json["key"] = payload_json(record.key);
    json["value"] = payload_json(record.value);
    json["headers"] = Json::array();
    for (std::size_t i = 0; i < view.headers.size(); ++i)
      json["headers"].push_back(
          {{"name", utf8(view.headers[i].first)}, {"value", payload_json(record.headers()[i])}});
    json["size"] = view.size();
    if (view.fate != async_client::TransactionOutcome::counts) json["transaction"] = word_of(view.fate);
    for (const json::JsonPath& path : look_.fields) json["fields"].push_back(field_json(record.value, path));
    return {.json = std::move(json), .decoded_bytes = decoded_bytes_};
  }

 private:
  Json payload_json(Payload& payload) {
    if (payload.is_null()) return nullptr;
    const std::string_view bytes = payload.raw();
    const bool text = readable(bytes);
    Json json = Json::object();
    if (text) json["text"] = cut(bytes, look_.cut);
    if (!text) json["base64"] = to_base64(bytes.substr(0, look_.cut));
    json["size"] = bytes.size();
    if (look_.cut > 0 && payload.decoded().content)
      json["decoded"] = decoded_json(
          payload.decoded(), std::min(look_.cut, live_ ? kLiveExpansionMax * bytes.size() : SIZE_MAX));
    return json;
  }

  Json decoded_json(const Decoded& decoded, std::size_t bytes_max) {
    const std::string hex = decoded.format == Format::binary
                                ? fmt::format("0x{}", in_hex(decoded.content->substr(0, bytes_max)))
                                : "";
    const std::string_view whole = hex.empty() ? *decoded.content : hex;
    const std::string_view text = cut(whole, bytes_max);
    decoded_bytes_ += text.size();
    Json json = {{"format", name_of(decoded.format)}, {"text", text}};
    if (decoded.gzip) json["compression"] = "gzip";
    if (decoded.schema_id != 0) json["schema_id"] = decoded.schema_id;
    if (decoded.partial != Partial::no) json["partial"] = name_of(decoded.partial);
    if (text.size() < whole.size()) json["truncated"] = true;
    return json;
  }

  const RecordDisplay& look_;
  bool live_;
  std::size_t decoded_bytes_ = 0;
};

}  // namespace

bool RecordFilter::takes(DecodedRecord& record) const {
  if (key && !record.key.equals(*key)) return false;
  if (!text.empty() && !text.occurs_in(record)) return false;
  return !where || where->holds(record);
}

bool RecordFilter::takes(const async_client::RecordView& event) const {
  DecodedRecord record(event);
  return takes(record);
}

async_client::RecordView view_of(const async_client::ReadRecord& record) {
  const auto view = [](const async_client::Bytes& bytes) {
    return bytes ? async_client::RecordView::Bytes(*bytes) : std::nullopt;
  };
  async_client::RecordView event{.partition = record.partition,
                                 .offset = record.offset,
                                 .timestamp = record.timestamp,
                                 .key = view(record.key),
                                 .value = view(record.value),
                                 .fate = record.fate};
  for (const auto& [name, value] : record.headers) event.headers.emplace_back(name, view(value));
  return event;
}

FormattedRecord format_record(DecodedRecord& record, const RecordDisplay& look) {
  return RecordFormatter(look, /*live=*/false).format(record);
}

Json event_json(const async_client::RecordView& event, const RecordDisplay& look) {
  DecodedRecord record(event);
  return RecordFormatter(look, /*live=*/true).format(record).json;
}

std::string id_of(const async_client::Offsets& positions) {
  std::string id;
  for (const auto& [spot, offset] : positions)
    id += fmt::format("{}{}:{}", id.empty() ? "" : ",", spot.partition, offset);
  return id;
}

bool go_to(std::string_view id, const std::string& topic, async_client::Offsets& positions) {
  for (const auto part : std::views::split(id, ',')) {
    const std::string_view position(part);
    const bool is_word = position.find(':') == std::string_view::npos && !position.empty();
    if (is_word && position.data() != id.data()) break;  // a suffix such as "end" follows the positions
    const std::size_t colon = std::min(position.find(':'), position.size());
    const auto partition = parse_integer(position.substr(0, colon));
    const auto offset = parse_integer(position.substr(std::min(colon + 1, position.size())));
    if (!partition || !std::in_range<std::int32_t>(*partition) || !offset) return false;
    const auto found = positions.find({topic, static_cast<std::int32_t>(*partition)});
    if (found != positions.end()) found->second = *offset;
  }
  return true;
}

Task<Outcome<async_client::Offsets>> ends_of(Kafka& kafka, const std::string& topic,
                                             const RecordFilter& filter, client::Isolation isolation) {
  std::set<std::int32_t> only;
  if (filter.partition) only.insert(*filter.partition);
  auto ends = co_await ends_of(kafka, topic, only, isolation);
  if (ends && ends->size() > kPartitionsMax)
    co_return reject(400, fmt::format("a stream can read at most {} partitions: select one with partition=",
                                      kPartitionsMax));
  co_return std::move(ends);
}

Task<Outcome<async_client::Offsets>> begins_of(Kafka& kafka, const std::string& topic, Point point,
                                               const async_client::Offsets& ends,
                                               client::Isolation isolation) {
  const bool are_few = point.kind == Point::Kind::last && point.value > 0 &&
                       point.value <= kLookedForMax / std::max<std::int64_t>(std::ssize(ends), 1);
  if (are_few) co_return co_await async_client::begin_of_last(kafka, topic, ends, point.value, isolation);
  co_return co_await async_client::offsets_of(kafka, topic, point, ends);
}

}  // namespace esc::search
