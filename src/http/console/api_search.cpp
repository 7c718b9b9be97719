// Searches a topic on the server, and streams the matches and the progress to the client.
#include <fmt/format.h>

#include <algorithm>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "../stream.h"
#include "esc/async_client/points.h"
#include "esc/base/text.h"
#include "esc/search/records.h"
#include "esc/search/walk.h"
#include "esc/wire/api/list_offsets.h"

namespace esc::http {

namespace {

constexpr std::int64_t kHits = 200;
constexpr std::int64_t kHitsMax = 1'000;
constexpr std::chrono::milliseconds kProgressEvery{500};
constexpr std::string_view kSearched = "end";  // suffix of the last id; prevents a restart of the search
constexpr double kProgressForEstimate = 0.01;  // progress needed to estimate the remaining time

struct SearchQuery {
  std::string topic;
  search::RecordFilter filter;
  search::RecordDisplay look;
  Point from;
  Point to;
  std::string behind;
  std::size_t limit = 0;
  bool newest_first = true;

  [[nodiscard]] static Outcome<SearchQuery> of(const Call& call) {
    Fields query(call.query);
    SearchQuery requested{.topic = query.needed_text("topic"),
                          .filter = wanted_filter(query),
                          .look = wanted_look(query),
                          .from = wanted_point(query, "from", {Point::Kind::start}),
                          .to = wanted_point(query, "to", Point()),
                          .behind = query.text("behind").value_or("")};
    requested.limit = static_cast<std::size_t>(std::min(query.number("limit", 1).value_or(kHits), kHitsMax));
    const std::string order = query.text("order").value_or("newest");
    requested.newest_first = order == "newest";
    if (!requested.newest_first && order != "oldest") query.reject_field("order", "must be newest or oldest");
    if (const auto read = query.check(); !read) return std::unexpected(read.error());
    return requested;
  }
};

struct SearchRange {
  async_client::Offsets from;
  async_client::Offsets to;
};

// Returns the offsets to search. A resumed search excludes the range that it has already covered.
Task<Outcome<SearchRange>> range_of(Call& call, const SearchQuery& requested) {
  const auto ends = co_await ends_of(call.kafka, requested.topic, requested.filter);
  if (!ends) co_return std::unexpected(ends.error());
  auto from = co_await search::begins_of(call.kafka, requested.topic, requested.from, *ends);
  if (!from) co_return std::unexpected(std::move(from.error()));
  auto to = co_await search::begins_of(call.kafka, requested.topic, requested.to, *ends);
  if (!to) co_return std::unexpected(std::move(to.error()));
  SearchRange range{std::move(*from), std::move(*to)};
  async_client::Offsets& edge = requested.newest_first ? range.to : range.from;
  async_client::Offsets behind = edge;
  if (!search::go_to(requested.behind, requested.topic, behind))
    co_return reject(400, fmt::format("behind={} is not a valid position: use a value from an earlier search",
                                      cut(requested.behind, 100)));
  for (auto& [spot, offset] : edge)
    offset = requested.newest_first ? std::min(offset, behind[spot]) : std::max(offset, behind[spot]);
  co_return std::move(range);
}

class Search {
 public:
  Search(Call& call, const SearchQuery& requested, const SearchRange& range, Stream& stream)
      : requested_(requested),
        stream_(stream),
        reader_(call.services.shared_services.scan_throttle),
        walk_(call.kafka, requested.topic, range.from, range.to, requested.filter, options()) {}

  Task<void> run() {
    while (!stream_.gone()) {
      auto next = co_await walk_.next(reported_ + kProgressEvery);
      if (!next) co_return co_await finish(next.error().message);
      std::vector<Message> messages;
      if (*next) {
        ++hits_;
        messages.push_back({.id = search::id_of(walk_.position()), .data = json::text_of((*next)->json)});
      }
      if (search::Walk::Clock::now() >= reported_ + kProgressEvery) messages.push_back(progress());
      const bool sent = messages.empty() || co_await stream_.send(messages);
      if (!sent) co_return;
      if (hits_ == requested_.limit) co_return co_await finish("the limit is reached");
      if (walk_.over()) co_return co_await finish("that was all");
    }
  }

 private:
  search::WalkOptions options() {
    return {.newest_first = requested_.newest_first,
            .wanted = requested_.limit,
            .look = requested_.look,
            .reader = &reader_};
  }

  Message progress() {
    reported_ = search::Walk::Clock::now();
    const search::Walk::Progress now = walk_.progress();
    const double elapsed_ms = std::chrono::duration<double, std::milli>(reported_ - began_).count();
    Json json = {{"searched", now.searched},
                 {"bytes", now.bytes},
                 {"share", now.share},
                 {"reached", json::or_null(now.reached)},
                 {"hits", hits_}};
    json["left_ms"] = nullptr;
    if (now.share > kProgressForEstimate)
      json["left_ms"] = static_cast<std::int64_t>(elapsed_ms * (1 - now.share) / now.share);
    // A client that reconnects resumes from this id.
    return {.event = "progress", .id = search::id_of(walk_.position()), .data = json::text_of(json)};
  }

  Task<void> finish(std::string why) {
    const search::Walk::Progress now = walk_.progress();
    const std::string position = search::id_of(walk_.position());
    Json json = {{"reason", std::move(why)}};
    json["behind"] = walk_.over() ? Json(nullptr) : Json(position);
    json["searched"] = now.searched;
    json["bytes"] = now.bytes;
    json["hits"] = hits_;
    json.update(walk_.report().to_json());
    std::vector<Message> last;
    last.push_back(progress());
    last.push_back(
        {.event = "end", .id = fmt::format("{},{}", position, kSearched), .data = json::text_of(json)});
    (void)co_await stream_.send(last);
  }

  const SearchQuery& requested_;
  Stream& stream_;
  search::ScanThrottle::Reader reader_;
  search::Walk walk_;
  std::size_t hits_ = 0;
  const search::Walk::Clock::time_point began_ = search::Walk::Clock::now();
  search::Walk::Clock::time_point reported_ = began_;
};

}  // namespace

Task<Outcome<void>> stream_search(Call& call, ops::HttpExchange& exchange) {
  const std::string_view last = call.request.field("Last-Event-ID");
  if (last.ends_with(kSearched)) {
    exchange.respond(no_content());
    co_return Outcome<void>();
  }
  const auto place = HttpStreamSlot::take(call.services);
  if (!place) co_return std::unexpected(place.error());
  auto requested = SearchQuery::of(call);
  if (!requested) co_return std::unexpected(std::move(requested.error()));
  if (!last.empty()) requested->behind = last;
  const auto range = co_await range_of(call, *requested);
  if (!range) co_return std::unexpected(range.error());
  Stream stream(call, exchange);
  const bool opened = co_await stream.open();
  if (!opened) co_return Outcome<void>();
  Search search(call, *requested, *range, stream);
  co_await search.run();
  co_return Outcome<void>();
}

}  // namespace esc::http
