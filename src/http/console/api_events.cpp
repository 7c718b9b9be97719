// Serves the records of a topic in pages, forward or backward.
#include <algorithm>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "esc/async_client/points.h"
#include "esc/search/records.h"
#include "esc/search/walk.h"

namespace esc::http {

namespace {

constexpr std::int64_t kEventPage = 50;
constexpr std::int64_t kEventPageMax = 200;
constexpr std::chrono::seconds kPageWithin{2};
constexpr std::size_t kPageBytesMax = 32 * kMiB;  // the limit while no other page is being served

// The parameters of a page, which lies before a position, after a position, or at a Point.
struct PageQuery {
  std::string before{};
  std::string after{};
  Point at{};
  std::size_t limit = 0;
  search::RecordFilter filter{};
  search::RecordDisplay look{};

  [[nodiscard]] static Outcome<PageQuery> of(const Call& call) {
    Fields query(call.query);
    PageQuery requested{.before = query.text("before").value_or(""),
                        .after = query.text("after").value_or(""),
                        .at = wanted_point(query, "at", Point()),
                        .limit = static_cast<std::size_t>(
                            std::min(query.number("limit", 1).value_or(kEventPage), kEventPageMax)),
                        .filter = wanted_filter(query),
                        .look = wanted_look(query)};
    if (!requested.before.empty() && !requested.after.empty())
      query.reject_field("after", "cannot be combined with before");
    if (const auto read = query.check(); !read) return std::unexpected(read.error());
    return requested;
  }
  [[nodiscard]] bool newest_first() const {
    return !before.empty() || (after.empty() && at.kind == Point::Kind::end);
  }
};

// Returns the number of offsets between two positions, summed over all partitions.
std::int64_t between(const async_client::Offsets& from, const async_client::Offsets& to) {
  std::int64_t count = 0;
  for (const auto& [spot, end] : to) {
    const auto begin = from.find(spot);
    if (begin != from.end()) count += std::max<std::int64_t>(end - begin->second, 0);
  }
  return count;
}

// Returns the offsets at which the page begins, clamped to the range of each partition.
Task<Outcome<async_client::Offsets>> edge_of(Kafka& kafka, const std::string& topic,
                                             const PageQuery& requested, const async_client::Offsets& firsts,
                                             const async_client::Offsets& ends) {
  const std::string& position = requested.before.empty() ? requested.after : requested.before;
  if (position.empty()) co_return co_await search::begins_of(kafka, topic, requested.at, ends);
  async_client::Offsets edge = requested.before.empty() ? firsts : ends;
  if (!search::go_to(position, topic, edge))
    co_return reject(400, "invalid position: use the value of before or after from an earlier response");
  for (auto& [spot, offset] : edge) {
    const std::int64_t first = std::min(firsts.at(spot), ends.at(spot));
    offset = std::clamp(offset, first, ends.at(spot));
  }
  co_return std::move(edge);
}

}  // namespace

Task<HandlerResult> api_topic_events(Call& call) {
  const std::string& topic = call.parts[0];
  const auto requested = PageQuery::of(call);
  if (!requested) co_return std::unexpected(requested.error());
  const auto ends = co_await ends_of(call.kafka, topic, requested->filter);
  if (!ends) co_return std::unexpected(ends.error());
  const auto firsts = co_await async_client::offsets_of(call.kafka, topic, kPartitionStart, *ends);
  if (!firsts) co_return std::unexpected(firsts.error());
  const auto edge = co_await edge_of(call.kafka, topic, *requested, *firsts, *ends);
  if (!edge) co_return std::unexpected(edge.error());
  const bool newest_first = requested->newest_first();
  const std::shared_ptr<void> page = call.services.shared_services.page;
  const std::size_t bytes_max = kPageBytesMax / static_cast<std::size_t>(page.use_count() - 1);
  search::WalkOptions options{.newest_first = newest_first,
                              .wanted = requested->limit,
                              .look = requested->look,
                              .held_max = bytes_max};
  search::Walk walk(call.kafka, topic, newest_first ? *firsts : *edge, newest_first ? *edge : *ends,
                    requested->filter, std::move(options));
  const auto until = search::Walk::Clock::now() + kPageWithin;
  std::vector<Json> events;
  std::size_t bytes = 0;
  while (events.size() < requested->limit && bytes < bytes_max) {
    auto next = co_await walk.next(until);
    if (!next) co_return std::unexpected(next.error());
    if (!*next) break;
    bytes += (*next)->bytes;
    events.push_back(std::move((*next)->json));
  }
  if (!newest_first) std::reverse(events.begin(), events.end());
  const async_client::Offsets reached = walk.position();
  const async_client::Offsets& before = newest_first ? reached : *edge;
  const async_client::Offsets& after = newest_first ? *edge : reached;
  const std::int64_t older = between(*firsts, before);
  Json json = {{"searched", walk.progress().searched}};
  json["before"] = older > 0 ? Json(search::id_of(before)) : Json(nullptr);
  json["after"] = search::id_of(after);
  json["older"] = older;
  json["newer"] = between(after, *ends);
  if (requested->filter.searches()) json.update(walk.report().to_json());
  json["events"] = std::move(events);
  ops::HttpResponse answer = json_response(json);
  answer.held = page;
  co_return std::move(answer);
}

}  // namespace esc::http
