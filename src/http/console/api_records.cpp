// Streams the existing and new records of a topic to an HTTP client.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "../handlers.h"
#include "../parameters.h"
#include "../stream.h"
#include "esc/async_client/feed.h"
#include "esc/async_client/points.h"
#include "esc/base/text.h"
#include "esc/search/records.h"
#include "esc/search/report.h"

namespace esc::http {

namespace {

constexpr std::size_t kChunkBytes = 64 * 1024;
constexpr std::int32_t kSampleBytes = 32 * 1024;
constexpr Nanos kSilenceMax = 10 * kSecond;
constexpr std::chrono::milliseconds kFilterAtOnce{50};  // then the stream yields the thread
constexpr std::int64_t kNewestMax = 50;
constexpr std::string_view kOver = "end";  // suffix of the id of a stream's last message

struct RecordsQuery {
  std::string topic;
  Point from;
  std::string after;  // the id of the stream message after which to resume
  search::RecordFilter filter;
  std::int64_t limit = 0;       // 0 for no limit
  std::int64_t per_second = 0;  // records above this rate are skipped; 0 for no limit
  search::RecordDisplay look;
  client::Isolation isolation = client::Isolation::read_committed;
  bool until_end = false;

  [[nodiscard]] static Outcome<RecordsQuery> of(const Call& call) {
    Fields query(call.query);
    RecordsQuery requested{.topic = query.needed_text("topic"),
                           .from = wanted_point(query, "from", Point()),
                           .after = query.text("after").value_or(""),
                           .filter = wanted_filter(query),
                           .limit = query.number("limit").value_or(0),
                           .per_second = query.number("per_second").value_or(0),
                           .look = wanted_look(query),
                           .isolation = wanted_isolation(query, "isolation")};
    const auto until = query.text("until");
    requested.until_end = until == "end";
    if (until && !requested.until_end) query.reject_field("until", "must be end");
    if (const auto read = query.check(); !read) return std::unexpected(read.error());
    return requested;
  }
};

// Streams the records of one topic to one client.
class LiveTail {
 public:
  LiveTail(Call& call, RecordsQuery requested, async_client::Offsets begins, async_client::Offsets ends,
           Stream& stream)
      : call_(call),
        requested_(std::move(requested)),
        positions_(std::move(begins)),
        ends_(std::move(ends)),
        stream_(stream),
        feed_(call.kafka, positions_, options_of(requested_)),
        report_(requested_.filter.where) {}

  Task<void> run() {
    Nanos silence = 0;
    while (!stream_.gone()) {
      if (feed_.ended()) co_return co_await finish("the topic is gone");
      if (feed_.rejected()) co_return co_await finish("there is no right to read the topic");
      if (requested_.until_end && kept_.empty() && feed_.past(ends_))
        co_return co_await finish("that was all");
      const std::vector<async_client::ReadRecord> records = co_await feed_.next(1 * kSecond, kChunkBytes);
      const std::vector<Message> messages = co_await chosen(records);
      silence = messages.empty() ? silence + 1 * kSecond : 0;
      const bool sent = messages.empty() || co_await stream_.send(messages);
      if (!sent) co_return;
      if (requested_.limit > 0 && sent_ >= requested_.limit)
        co_return co_await finish("the limit is reached");
      const bool alive = silence < kSilenceMax || co_await stream_.keep_alive();
      if (!alive) co_return;
      if (silence >= kSilenceMax) silence = 0;
      const bool listens = requested_.per_second == 0 || co_await hold_back();
      if (!listens) co_return;
    }
  }

 private:
  struct Kept {
    std::int64_t timestamp = 0;
    Message message;
  };

  // A rate-limited stream without a filter needs only a sample, so it uses small fetches and no prefetching.
  static async_client::Feed::Options options_of(const RecordsQuery& requested) {
    async_client::Feed::Options options{.growing_topic = requested.filter.partition ? "" : requested.topic,
                                        .isolation = requested.isolation};
    if (requested.per_second > 0 && !requested.filter.searches()) {
      options.fetch_bytes = kSampleBytes;
      options.held_bytes_max = 1;
    }
    return options;
  }

  bool matches(const async_client::RecordView& view) {
    search::DecodedRecord record(view);
    const bool matched = requested_.filter.takes(record);
    report_.add(record, matched);
    return matched;
  }

  // The time until the next yield spans calls, because Feed::next() does not suspend while it has records.
  Task<std::vector<Message>> chosen(const std::vector<async_client::ReadRecord>& records) {
    std::vector<Message> messages;
    for (const async_client::ReadRecord& record : records) {
      if (requested_.limit > 0 && sent_ >= requested_.limit) break;
      if (std::chrono::steady_clock::now() >= yield_at_) {
        co_await call_.kafka.pause(0);
        yield_at_ = std::chrono::steady_clock::now() + kFilterAtOnce;
      }
      if (stream_.gone()) break;
      positions_[{record.topic, record.partition}] = record.offset + 1;
      const async_client::RecordView event = search::view_of(record);
      if (!matches(event)) continue;
      Message message{.id = search::id_of(positions_),
                      .data = json::text_of(search::event_json(event, requested_.look))};
      if (requested_.per_second > 0 && this_second_ >= requested_.per_second) {
        keep(record.timestamp, std::move(message));
        continue;
      }
      messages.push_back(std::move(message));
      ++sent_;
      ++this_second_;
    }
    co_return std::move(messages);
  }

  Task<void> finish(std::string why) {
    Json json = {{"reason", std::move(why)}};
    if (requested_.filter.searches()) json.update(report_.to_json());
    std::vector<Message> last;
    last.push_back({.event = "end",
                    .id = fmt::format("{},{}", search::id_of(positions_), kOver),
                    .data = json::text_of(json)});
    (void)co_await stream_.send(last);
  }

  // Holds back a record that exceeds this second's limit. The newest held records are sent in the next
  // second, so the client always gets the last record when the topic becomes idle.
  void keep(std::int64_t timestamp, Message message) {
    kept_.push_back({timestamp, std::move(message)});
    if (std::ssize(kept_) <= std::min(requested_.per_second, kNewestMax)) return;
    kept_.erase(std::ranges::min_element(kept_, {}, &Kept::timestamp));
    ++passed_over_;
  }

  // Waits for the next second once the rate limit is reached, which also saves work on the brokers.
  Task<bool> hold_back() {
    const std::chrono::nanoseconds left = second_ends_ - std::chrono::steady_clock::now();
    if (this_second_ < requested_.per_second) {
      if (left.count() <= 0) begin_second();
      co_return true;
    }
    const std::int64_t leave = std::max<std::int64_t>(requested_.per_second / std::ssize(ends_), 1);
    passed_over_ += feed_.rest(second_ends_, leave);
    positions_ = feed_.positions();
    co_await call_.kafka.pause(std::max<Nanos>(left.count(), 0));
    begin_second();
    std::vector<Message> messages;
    if (passed_over_ > 0)
      messages.push_back(
          {.event = "skipped", .data = json::text_of({{"events", std::exchange(passed_over_, 0)}})});
    for (Kept& kept : kept_) messages.push_back(std::move(kept.message));
    sent_ += std::ssize(kept_);
    this_second_ = std::ssize(kept_);
    kept_.clear();
    co_return messages.empty() || co_await stream_.send(messages);
  }

  void begin_second() {
    this_second_ = 0;
    second_ends_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  }

  Call& call_;
  const RecordsQuery requested_;
  async_client::Offsets positions_;
  const async_client::Offsets ends_;  // the end offsets when the stream began
  Stream& stream_;
  async_client::Feed feed_;
  search::SearchReport report_;
  std::int64_t sent_ = 0;
  std::int64_t this_second_ = 0;
  std::int64_t passed_over_ = 0;
  std::vector<Kept> kept_;
  std::chrono::steady_clock::time_point second_ends_{};
  std::chrono::steady_clock::time_point yield_at_{};
};

}  // namespace

Task<Outcome<void>> stream_records(Call& call, ops::HttpExchange& exchange) {
  const std::string_view last = call.request.field("Last-Event-ID");
  if (last.ends_with(kOver)) {  // status 204 stops the browser from reconnecting
    exchange.respond(no_content());
    co_return Outcome<void>();
  }
  const auto place = HttpStreamSlot::take(call.services);
  if (!place) co_return std::unexpected(place.error());
  const auto requested = RecordsQuery::of(call);
  if (!requested) co_return std::unexpected(requested.error());
  auto ends = co_await ends_of(call.kafka, requested->topic, requested->filter, requested->isolation);
  if (!ends) co_return std::unexpected(std::move(ends.error()));
  auto begins =
      co_await search::begins_of(call.kafka, requested->topic, requested->from, *ends, requested->isolation);
  if (!begins) co_return std::unexpected(std::move(begins.error()));
  const std::string_view after = last.empty() ? std::string_view(requested->after) : last;
  if (!after.empty() && !search::go_to(after, requested->topic, *begins))
    co_return reject(400,
                     fmt::format("{} is not a valid stream position: use the id of an earlier stream message",
                                 cut(after, 100)));
  Stream stream(call, exchange);
  const bool opened = co_await stream.open();
  if (!opened) co_return Outcome<void>();
  LiveTail tail(call, *requested, std::move(*begins), std::move(*ends), stream);
  co_await tail.run();
  co_return Outcome<void>();
}

}  // namespace esc::http
