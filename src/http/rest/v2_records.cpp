// The REST v2 handlers that produce records, and that read a partition without a consumer instance.
#include <fmt/format.h>

#include <algorithm>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "esc/async_client/produce.h"
#include "esc/base/base64.h"
#include "esc/wire/api/list_offsets.h"
#include "v2.h"

namespace esc::http {

namespace {

constexpr std::int64_t kReadBytes = 1 * kMiB;
constexpr std::int64_t kReadBytesMax = 16 * kMiB;
constexpr std::int64_t kReadWaitMsMax = 30'000;
constexpr std::int64_t kReadRecordsMax = 10'000;
constexpr std::size_t kRecordsMax = 100'000;  // in a request

async_client::Bytes bytes_of(Fields& record, std::string_view name, v2::Format format) {
  const auto given = record.any(name);
  if (!given) return std::nullopt;
  if (format == v2::Format::json) return std::string(given->text());
  auto text = given->string();
  if (!text) record.reject_field(name, fmt::format("must be a string in the format {}", v2::name_of(format)));
  if (!text || format == v2::Format::text) return text;
  auto bytes = from_base64(*text);
  if (!bytes)
    record.reject_field(name,
                        "is not valid base64: encode it, or select the format json or text in Content-Type");
  return bytes;
}

// `partition` is set if the path names one. The record cannot select a different partition then.
Outcome<async_client::NewRecord> record_of(Fields record, v2::Format format,
                                           std::optional<std::int32_t> partition) {
  async_client::NewRecord wanted{.partition = partition,
                                 .key = bytes_of(record, "key", format),
                                 .value = bytes_of(record, "value", format),
                                 .headers = headers_of(record, "key"),
                                 .timestamp = record.number("timestamp").value_or(-1)};
  if (!partition) {
    if (const auto own = record.number("partition", 0, INT32_MAX))
      wanted.partition = static_cast<std::int32_t>(*own);
  }
  if (const auto read = record.check(); !read) return std::unexpected(read.error());
  return wanted;
}

Json offset_json(const async_client::Stored& stored) {
  if (stored.failure) {
    // Error code 2 is retriable, and 1 is not.
    return {{"partition", stored.partition},
            {"offset", nullptr},
            {"error_code",
             stored.failure->code == async_client::kUnknownOutcome || stored.failure->passes ? 2 : 1},
            {"error", stored.failure->message}};
  }
  return {{"partition", stored.partition},
          {"offset", stored.offset},
          {"error_code", nullptr},
          {"error", nullptr}};
}

}  // namespace

Task<HandlerResult> v2_produce(Call& call) {
  const std::string_view type = call.request.field("Content-Type");
  if (type.contains("avro") || type.contains("jsonschema") || type.contains("protobuf"))
    co_return reject(415, "formats that need a schema registry are not supported: use binary, json or text");
  const v2::Format format = v2::format_in(type).value_or(v2::Format::binary);
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  std::optional<std::int32_t> partition;
  if (call.parts.size() > 1) {
    const auto index = index_of(call.parts[1], "partition");
    if (!index) co_return std::unexpected(index.error());
    partition = *index;
  }
  Fields fields(*body, 422);
  fields.pass_over({"key_schema", "key_schema_id", "value_schema", "value_schema_id"});
  const std::vector<json::JsonView> given = fields.needed_list("records");
  if (given.empty()) fields.reject_field("records", "must not be empty");
  if (given.size() > kRecordsMax)
    fields.reject_field("records", fmt::format("must not have more than {} elements", kRecordsMax));
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  std::vector<async_client::NewRecord> records;
  for (const json::JsonView& json : given) {
    auto record =
        record_of(fields.inner(json, fmt::format("records[{}]", records.size())), format, partition);
    if (!record) co_return std::unexpected(record.error());
    records.push_back(std::move(*record));
  }
  const auto stored = co_await async_client::produce(
      call.kafka, call.services.producers, call.services.options.time(), call.parts[0], std::move(records));
  if (!stored) co_return std::unexpected(stored.error());
  Json offsets = Json::array();
  for (const async_client::Stored& one : *stored) offsets.push_back(offset_json(one));
  Json json = {{"key_schema_id", nullptr}, {"value_schema_id", nullptr}};
  json["offsets"] = std::move(offsets);
  co_return v2::respond(call, json);
}

// Reads from the parameter `offset` or `timestamp` (in milliseconds), or else from the first record.
Task<HandlerResult> v2_read(Call& call) {
  const auto partition = index_of(call.parts[1], "partition");
  if (!partition) co_return std::unexpected(partition.error());
  const v2::Format format = v2::format_in(call.request.field("Accept")).value_or(v2::Format::binary);
  Fields query(call.query);
  const auto from = query.number("offset");
  const std::int64_t time = query.number("timestamp").value_or(wire::kEarliestTimestamp);
  const std::int64_t bytes = std::min(query.number("max_bytes", 1).value_or(kReadBytes), kReadBytesMax);
  const std::int64_t wait_ms = std::min(query.number("timeout").value_or(0), kReadWaitMsMax);
  const std::int64_t count = std::min(query.number("max_records", 1).value_or(INT64_MAX), kReadRecordsMax);
  const client::Isolation isolation = wanted_isolation(query, "isolation");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  std::int64_t offset = from.value_or(-1);
  if (!from) {
    auto found = co_await async_client::find_offset(call.kafka, call.parts[0], *partition, time, isolation);
    if (found && *found < 0)
      found = co_await async_client::find_offset(call.kafka, call.parts[0], *partition,
                                                 wire::kLatestTimestamp, isolation);
    if (!found) co_return std::unexpected(found.error());
    offset = *found;
  }
  async_client::ReadRequest request{.topic = call.parts[0],
                                    .partition = *partition,
                                    .offset = offset,
                                    .bytes_max = static_cast<std::int32_t>(bytes),
                                    .wait_ms = static_cast<std::int32_t>(wait_ms),
                                    .records_max = static_cast<std::size_t>(count),
                                    .isolation = isolation};
  const auto read = co_await async_client::read_records(call.kafka, std::move(request));
  if (!read) co_return std::unexpected(read.error());
  const v2::Embedded embedded = v2::embed(read->records, format);
  if (embedded.failure && embedded.count == 0) co_return std::unexpected(*embedded.failure);
  co_return v2::records_response(embedded, format);
}

}  // namespace esc::http
