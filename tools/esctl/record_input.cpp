#include "record_input.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "esc/base/base64.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "esc/json/json_view.h"

namespace esc::esctl {

namespace {

using json::JsonView;
using JsonFields = std::map<std::string, JsonView>;

constexpr std::size_t kQuotedInputBytesMax = 60;
constexpr std::string_view kJsonRecordExample = R"({"key": "7", "value": "paid"})";

Status decode_base64(NullableText& text) {
  if (!text) return {};
  auto bytes = from_base64(strip_blanks(*text));
  if (!bytes)
    return fail(Errc::invalid_argument,
                fmt::format("'{}' is not valid base64", shown(cut(*text, kQuotedInputBytesMax))));
  text = std::move(bytes);
  return {};
}

// A JSON string stands for its content, and any other value except null for its source text.
NullableText content_of(const JsonView& value) {
  if (value.text() == "null") return std::nullopt;
  if (auto text = value.string()) return text;
  return std::string(value.text());
}

// Rejects unknown fields, because their data would be lost.
Result<JsonFields> fields_of_object(const JsonView& object, std::initializer_list<std::string_view> known) {
  JsonFields fields;
  for (const auto& [name, value] : object.members()) {
    if (std::ranges::find(known, name) == known.end())
      return fail(
          Errc::invalid_argument,
          fmt::format(
              "unknown field '{}'. Write a record as {}, or omit --format to store each line unchanged",
              shown(cut(name, kQuotedInputBytesMax)), kJsonRecordExample));
    fields.insert_or_assign(name, value);
  }
  if (fields.contains("value")) return fields;
  return fail(
      Errc::invalid_argument,
      fmt::format("expected an object with a value, such as {}. The value may be null", kJsonRecordExample));
}

// Leaves `content` unchanged if the field is missing.
Status read_content(const JsonFields& fields, const std::string& name, NullableText& content) {
  if (!fields.contains(name)) return {};
  content = content_of(fields.at(name));
  const auto encoding = fields.find(name + "_encoding");
  if (encoding == fields.end() || encoding->second.text() == "null") return {};
  if (encoding->second.string() == "base64") return decode_base64(content);
  return fail(Errc::invalid_argument, name + "_encoding must be \"base64\" or missing");
}

Status read_headers(const JsonView& headers, NewRecord& record) {
  const auto invalid = [] {
    return fail(Errc::invalid_argument, R"(write headers as [{"key": "a", "value": "b"}] or {"a": "b"})");
  };
  if (!headers.is_array() && !headers.is_object()) return invalid();
  for (const auto& [name, value] : headers.members()) record.headers.emplace_back(name, content_of(value));
  for (const JsonView& header : headers.items()) {
    const auto fields = fields_of_object(header, {"key", "key_encoding", "value", "value_encoding"});
    if (!fields) return invalid();
    NullableText name;
    NullableText value;
    if (Status status = read_content(*fields, "key", name); !status) return status;
    if (Status status = read_content(*fields, "value", value); !status) return status;
    if (!name) return invalid();
    record.headers.emplace_back(std::move(*name), std::move(value));
  }
  return {};
}

Status parse_json_record(std::string_view line, const RecordOptions& options, NewRecord& record) {
  const auto object = JsonView::parse(line);
  if (!object) {
    const json::JsonFault fault = json::fault_in(line);
    return fail(Errc::invalid_argument,
                fmt::format("invalid JSON at column {}: {}. Write one object per line, as jq -c does",
                            fault.at + 1, shown(fault.why)));
  }
  const auto fields = fields_of_object(*object, {"key", "key_encoding", "value", "value_encoding", "headers",
                                                 "partition", "timestamp", "topic", "offset"});
  if (!fields) return std::unexpected(fields.error());
  if (Status status = read_content(*fields, "key", record.key); !status) return status;
  if (Status status = read_content(*fields, "value", record.value); !status) return status;
  const auto has = [&](const char* name) {
    return fields->contains(name) && fields->at(name).text() != "null";
  };
  if (has("timestamp")) {
    record.timestamp = fields->at("timestamp").integer();
    if (!record.timestamp || *record.timestamp < -1 || *record.timestamp == INT64_MAX)
      return fail(Errc::invalid_argument, "the timestamp must be an integer: milliseconds since 1970");
  }
  if (has("partition") && !options.partition && !options.repartition) {
    const std::int64_t index = fields->at("partition").integer().value_or(-1);
    if (index < 0 || index > INT32_MAX)
      return fail(Errc::invalid_argument, "the partition must be an integer from 0");
    record.partition = static_cast<std::int32_t>(index);
  }
  return has("headers") ? read_headers(fields->at("headers"), record) : Status();
}

}  // namespace

Result<NewRecord> record_from_options(const RecordOptions& options) {
  NewRecord record{.key = options.key, .value = options.value, .partition = options.partition};
  for (const std::string& header : options.headers) {
    const std::size_t equals = header.find('=');
    record.headers.emplace_back(header.substr(0, equals),
                                equals == std::string::npos ? NullableText() : header.substr(equals + 1));
  }
  if (!options.base64) return record;
  std::vector<NullableText*> encoded = {&record.key, &record.value};
  for (auto& [name, value] : record.headers) encoded.push_back(&value);
  for (NullableText* text : encoded) {
    if (Status status = decode_base64(*text); !status) return std::unexpected(status.error());
  }
  return record;
}

Status parse_record_line(std::string_view line, const RecordOptions& options, NewRecord& record) {
  if (options.json) return parse_json_record(line, options, record);
  const auto take = [&](std::string_view text, NullableText& content) {
    if (!text.empty() || !options.empty_as_null) content.emplace(text);
    return options.base64 ? decode_base64(content) : Status();
  };
  if (!options.key_separator.empty()) {
    const std::size_t at = line.find(options.key_separator);
    if (at == std::string_view::npos)
      return fail(Errc::invalid_argument,
                  fmt::format("the key separator '{}' is missing", shown(options.key_separator)));
    if (Status status = take(line.substr(0, at), record.key); !status) return status;
    line.remove_prefix(at + options.key_separator.size());
  }
  return take(line, record.value);
}

}  // namespace esc::esctl
