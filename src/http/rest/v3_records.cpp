// The REST v3 produce handlers. A body has one record, a sequence of records, or a batch of entries with ids.
#include <fmt/format.h>

#include <optional>
#include <utility>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "../stream.h"
#include "duplex_exchange.h"
#include "esc/async_client/produce.h"
#include "esc/base/base64.h"
#include "times.h"
#include "v3.h"

namespace esc::http {

namespace {

constexpr std::size_t kBatchEntriesMax = 1'000;
constexpr std::size_t kBodyRecordsMax = 100'000;  // does not apply in streaming mode
constexpr std::size_t kRecordsAtOnce = 1'000;

// A key or value, with the type that the client specified.
struct Data {
  std::string type;
  async_client::Bytes bytes;
};

Data data_of(Fields& record, std::string_view name) {
  const auto given = record.any(name);
  if (!given) return {};
  Fields fields = record.inner(*given, std::string(name));
  for (const auto schema : {"subject", "subject_name_strategy", "schema_id", "schema_version", "schema"}) {
    if (fields.any(schema)) fields.reject_field(schema, "requires a schema registry, which is not supported");
  }
  const std::string type = fields.text("type").value_or("JSON");
  const auto data = fields.any("data");
  std::optional<std::string> text = data ? data->string() : std::nullopt;
  if (type != "JSON" && type != "STRING" && type != "BINARY")
    fields.reject_field(
        "type", "must be BINARY, JSON or STRING; types that need a schema registry are not supported");
  if (!fields.has("data")) fields.reject_field("data", "is missing");
  if (data && type == "JSON") text = data->text();
  if (data && !text) fields.reject_field("data", "must be a string");
  if (text && type == "BINARY") {
    text = from_base64(*text);
    if (!text) fields.reject_field("data", "is not valid base64");
  }
  record.take_error(fields);
  return {type, std::move(text)};
}

struct Wanted {
  async_client::NewRecord record;
  Data key;
  Data value;
};

Outcome<Wanted> wanted_of(Fields record) {
  Data key = data_of(record, "key");
  Data value = data_of(record, "value");
  Wanted wanted{.record = {.partition = {}, .key = key.bytes, .value = value.bytes, .headers = {}},
                .key = std::move(key),
                .value = std::move(value)};
  if (const auto partition = record.number("partition_id", 0, INT32_MAX))
    wanted.record.partition = static_cast<std::int32_t>(*partition);
  wanted.record.headers = headers_of(record, "name");
  if (record.any("timestamp")) wanted.record.timestamp = needed_time(record, "timestamp");
  if (const auto read = record.check(); !read) return std::unexpected(read.error());
  return wanted;
}

Json data_json(const Data& data) {
  if (!data.bytes) return nullptr;
  return {{"type", data.type}, {"size", data.bytes->size()}};
}

Json stored_json(const Call& call, const Wanted& wanted, const async_client::Stored& stored) {
  Json json = {{"error_code", 200},           {"cluster_id", call.parts[0]},
               {"topic_name", call.parts[1]}, {"partition_id", stored.partition},
               {"offset", stored.offset},     {"timestamp", utc_text(stored.timestamp)}};
  json["key"] = data_json(wanted.key);
  json["value"] = data_json(wanted.value);
  return json;
}

Json error_json(const ApiError& failure) {
  return {{"error_code", failure.code}, {"message", failure.message}};
}

// Produces the valid records and returns a result for each record. An error that affects all records, such as
// an unknown topic, fails the whole call.
Task<Outcome<std::vector<Outcome<Json>>>> store(Call& call, std::vector<Outcome<Wanted>> wanted) {
  // A streaming request can outlast its token, whose expiry the brokers do not know.
  if (!call.visitor.is_local()) {
    const bool is_valid = co_await call.services.shared_services.http_authenticator.knows(call.visitor);
    if (!is_valid) co_return reject(401, 40101, "the token or the session has expired: send a new request");
  }
  std::vector<async_client::NewRecord> records;
  for (auto& one : wanted) {
    if (one) records.push_back(std::move(one->record));
  }
  std::vector<async_client::Stored> stored;
  if (!records.empty()) {
    auto produced = co_await async_client::produce(
        call.kafka, call.services.producers, call.services.options.time(), call.parts[1], std::move(records));
    if (!produced) co_return std::unexpected(std::move(produced.error()));
    stored = std::move(*produced);
  }
  std::vector<Outcome<Json>> answers;
  auto next = stored.begin();
  for (const auto& one : wanted) {
    if (!one) {
      answers.emplace_back(std::unexpected(one.error()));
    } else if (next->failure) {
      answers.emplace_back(std::unexpected(*next++->failure));
    } else {
      answers.emplace_back(stored_json(call, *one, *next++));
    }
  }
  co_return std::move(answers);
}

// Creates Fields for consecutive JSON values of one text. Each line number is computed from the previous one,
// so the cost stays linear even if many values have errors.
class FieldsInOrder {
 public:
  explicit FieldsInOrder(json::LinePlace begins = {}) : at_(begins) {}
  [[nodiscard]] Fields of(const json::JsonView& json) {
    const std::string_view before = json.before();
    at_ = at_.behind(before.substr(seen_));
    seen_ = before.size();
    return {json.alone(), 400, {}, at_};
  }

 private:
  json::LinePlace at_;
  std::size_t seen_ = 0;
};

// Parses the records of a body or body chunk, which is a sequence of JSON objects. It returns them in
// batches, because parsed records need much more memory than their text.
class JsonRecordReader {
 public:
  // `begins` is the position of this chunk in the body. The constructor advances it to the next chunk.
  JsonRecordReader(Outcome<std::string> body, json::LinePlace& begins)
      : body_(std::move(body)), fields_(begins) {
    if (!body_) {
      fault_ = body_.error();
      return;
    }
    const std::string_view text = *body_;
    bool all_is_json = true;
    values_ = json::JsonView::parse_many(text, all_is_json);
    if (!all_is_json) {
      const std::size_t read =
          values_.empty() ? 0 : values_.back().before().size() + values_.back().text().size();
      fault_ = json_syntax_error(text.substr(read), begins.behind(text.substr(0, read)));
    }
    begins = begins.behind(text);
  }
  JsonRecordReader(const JsonRecordReader&) = delete;
  JsonRecordReader& operator=(const JsonRecordReader&) = delete;

  // Invalid text after the last object counts as one more record.
  [[nodiscard]] std::size_t count() const { return values_.size() + (fault_ ? 1 : 0); }
  // Returns the next batch, which is empty at the end.
  [[nodiscard]] std::vector<Outcome<Wanted>> next() {
    std::vector<Outcome<Wanted>> some;
    for (; some.size() < kRecordsAtOnce && read_ < count(); ++read_) {
      if (read_ < values_.size()) {
        some.push_back(wanted_of(fields_.of(values_[read_])));
      } else {
        some.emplace_back(std::unexpected(*fault_));
      }
    }
    return some;
  }

 private:
  const Outcome<std::string> body_;
  FieldsInOrder fields_;
  std::vector<json::JsonView> values_;
  std::optional<ApiError> fault_;
  std::size_t read_ = 0;
};

std::string event_response(const Outcome<Json>& answer) {
  return json::text_of(answer ? *answer : error_json(answer.error()));
}

// Returns one response line for each record.
std::string lines_of(const Outcome<std::vector<Outcome<Json>>>& answers, std::size_t events) {
  std::string lines;
  for (std::size_t i = 0; i < events; ++i)
    lines += (answers ? event_response((*answers)[i]) : json::text_of(error_json(answers.error()))) + "\r\n";
  return lines;
}

// Produces all records and returns their results in one body. A single record's result sets the HTTP status.
Task<HandlerResult> store_all(Call& call, JsonRecordReader& events) {
  const bool alone = events.count() == 1;
  if (events.count() > kBodyRecordsMax)
    co_return reject(413, fmt::format("a body must not have more than {} records, except in streaming mode",
                                      kBodyRecordsMax));
  ops::HttpResponse answer{.content_type = "application/json", .body = {}};
  while (true) {
    std::vector<Outcome<Wanted>> some = events.next();
    if (some.empty()) co_return std::move(answer);
    const std::size_t count = some.size();
    const auto stored = co_await store(call, std::move(some));
    if (!stored && answer.body.empty()) co_return std::unexpected(stored.error());
    if (alone && !stored->front()) co_return std::unexpected(stored->front().error());
    answer.body += alone ? event_response(stored->front()) : lines_of(stored, count);
  }
}

// Produces the records and streams their results. Returns false if the client has disconnected.
Task<bool> store_and_say(Call& call, JsonRecordReader& events, DuplexExchange& talk) {
  while (true) {
    std::vector<Outcome<Wanted>> some = events.next();
    if (some.empty()) co_return true;
    const std::size_t count = some.size();
    const auto stored = co_await store(call, std::move(some));
    const bool heard = co_await talk.say(lines_of(stored, count));
    if (!heard || (!stored && stored.error().status == 401)) co_return false;
  }
}

}  // namespace

Task<HandlerResult> v3_produce(Call& call) {
  json::LinePlace begins;
  JsonRecordReader events(call.request.body, begins);
  if (events.count() == 0) co_return reject(400, "the body has no record");
  co_return co_await store_all(call, events);
}

// Handles streaming mode, which acknowledges each record as soon as it is stored.
Task<Outcome<void>> v3_produce_stream(Call& call, ops::HttpExchange& exchange) {
  DuplexExchange talk(call.kafka, exchange);
  json::LinePlace begins;
  std::optional<JsonRecordReader> events;
  events.emplace(co_await talk.hear(), begins);
  if (events->count() == 0) co_return reject(400, "the body has no record");
  const bool over = co_await talk.is_over();
  if (over) {
    HandlerResult answer = co_await store_all(call, *events);
    if (!answer) co_return std::unexpected(std::move(answer.error()));
    exchange.respond(std::move(*answer));
    co_return Outcome<void>();
  }
  const auto place = HttpStreamSlot::take(call.services);
  if (!place) co_return std::unexpected(place.error());
  co_await talk.begin();
  while (events->count() > 0) {
    const bool goes_on = co_await store_and_say(call, *events, talk);
    if (!goes_on) break;
    events.emplace(co_await talk.hear(), begins);
  }
  co_await talk.end();
  co_return Outcome<void>();
}

Task<HandlerResult> v3_produce_batch(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::vector<json::JsonView> entries = fields.needed_list("entries");
  if (entries.empty() || entries.size() > kBatchEntriesMax)
    fields.reject_field("entries", fmt::format("must have 1 to {} records", kBatchEntriesMax));
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  std::vector<Outcome<Wanted>> wanted;
  std::vector<std::string> ids;
  FieldsInOrder records;
  for (const json::JsonView& entry : entries) {
    Fields record = records.of(entry);
    ids.push_back(record.text("id").value_or(""));
    wanted.push_back(wanted_of(std::move(record)));
  }
  auto answers = co_await store(call, std::move(wanted));
  if (!answers) co_return std::unexpected(answers.error());
  Json successes = Json::array();
  Json failures = Json::array();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const Outcome<Json>& one = (*answers)[i];
    Json json = one ? *one : error_json(one.error());
    json["id"] = ids[i];
    (one ? successes : failures).push_back(std::move(json));
  }
  co_return json_response({{"successes", std::move(successes)}, {"failures", std::move(failures)}}, 207);
}

}  // namespace esc::http
