#include "v2.h"

#include <fmt/format.h>

#include <array>

#include "esc/base/base64.h"
#include "esc/base/text.h"

namespace esc::http::v2 {

namespace {

constexpr std::array<std::string_view, 3> kNames = {"binary", "json", "text"};

std::string media_type(Format format) {
  return fmt::format("application/vnd.kafka.{}.v2+json", name_of(format));
}

// Encodes a key or value. Stored JSON is copied unchanged. Returns nullopt if it is not valid in the format.
std::optional<std::string> embedded(const async_client::Bytes& bytes, Format format) {
  if (!bytes) return "null";
  if (format == Format::binary) return json::text_of(Json(to_base64(*bytes)));
  if (format == Format::text) return json::text_of(Json(utf8(*bytes)));
  return json::JsonView::parse(*bytes) ? bytes : std::nullopt;
}

ApiError misfit(const async_client::ReadRecord& record, std::string_view what) {
  return {
      .status = 406,
      .code = 40601,
      .message = fmt::format("the {} of the record at offset {} of partition {} of topic {} is not valid "
                             "JSON: use the format binary or text, or continue at offset {}",
                             what, record.offset, record.partition, utf8(record.topic), record.offset + 1)};
}

}  // namespace

std::string_view name_of(Format format) {
  return kNames[static_cast<std::size_t>(format)];
}

std::optional<Format> format_named(std::string_view name) {
  for (const Format format : {Format::binary, Format::json, Format::text}) {
    if (name == name_of(format)) return format;
  }
  return std::nullopt;
}

std::optional<Format> format_in(std::string_view type) {
  for (const Format format : {Format::binary, Format::json, Format::text}) {
    if (type.contains(media_type(format))) return format;
  }
  return std::nullopt;
}

ops::HttpResponse respond(const Call& call, const Json& json, unsigned status) {
  ops::HttpResponse answer = json_response(json, status);
  const std::string_view wanted = call.request.field("Accept");
  if (!wanted.contains("application/json") || wanted.contains("application/vnd.kafka.v2+json"))
    answer.content_type = "application/vnd.kafka.v2+json";
  return answer;
}

Embedded embed(const std::vector<async_client::ReadRecord>& records, Format format) {
  Embedded all;
  for (const async_client::ReadRecord& record : records) {
    const auto key = embedded(record.key, format);
    const auto value = embedded(record.value, format);
    if (!key || !value) {
      all.failure = misfit(record, key ? "value" : "key");
      break;
    }
    Json headers = Json::array();
    for (const auto& [name, content] : record.headers)
      headers.push_back(
          {{"key", utf8(name)}, {"value", content ? Json(to_base64(*content)) : Json(nullptr)}});
    if (!all.list.empty()) all.list.push_back(',');
    all.list += fmt::format(
        R"({{"topic":{},"key":{},"value":{},"partition":{},"offset":{},"timestamp":{},"headers":{}}})",
        json::text_of(Json(record.topic)), *key, *value, record.partition, record.offset, record.timestamp,
        json::text_of(headers));
    ++all.count;
  }
  return all;
}

ops::HttpResponse records_response(const Embedded& records, Format format) {
  return {.content_type = media_type(format), .body = "[" + records.list + "]"};
}

}  // namespace esc::http::v2
