// Serves the open transactions of a topic.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/transactions.h"
#include "esc/base/sorting.h"
#include "esc/base/wall_clock.h"
#include "page.h"

namespace esc::http {

namespace {

// Transactions by producer id. A transaction is missing if it has ended or the user may not describe it.
using Coordinated = std::map<std::int64_t, client::Transaction>;

constexpr std::size_t kProducersNamedMax = 1'000;  // above this, the request has no producer filter

Task<Coordinated> coordinated(Kafka& kafka, const std::vector<async_client::OpenPart>& parts) {
  Coordinated by_producer;
  std::set<std::int64_t> producers;
  for (const async_client::OpenPart& part : parts) producers.insert(part.producer_id);
  if (producers.empty()) co_return std::move(by_producer);
  async_client::TransactionQuery requested;
  if (producers.size() <= kProducersNamedMax) requested.producers.assign(producers.begin(), producers.end());
  const auto found = co_await async_client::open_transactions(kafka, std::move(requested));
  for (const client::Transaction& one : found) by_producer.emplace(one.producer_id, one);
  co_return std::move(by_producer);
}

Json open_part_json(const async_client::OpenPart& part, const Coordinated& known) {
  const auto found = known.find(part.producer_id);
  const client::Transaction* const whole = found == known.end() ? nullptr : &found->second;
  Json json = Json::object();
  json["transactional_id"] = whole == nullptr ? Json(nullptr) : Json(whole->id);
  json["producer_id"] = part.producer_id;
  json["producer_epoch"] = part.producer_epoch;
  json["partition"] = part.partition;
  json["first_offset"] = part.first_offset;
  json["open_ms"] = json::or_null(whole == nullptr ? -1 : whole->open_ms(wall_ms()));
  json["timeout_ms"] = json::or_null(whole == nullptr ? -1 : whole->timeout_ms);
  return json;
}

Task<HandlerResult> transactions_page(Call& call) {
  const auto page = Page::wanted(call);
  if (!page) co_return std::unexpected(page.error());
  auto open = co_await async_client::open_parts_of(call.kafka, call.parts[0]);
  if (!open) co_return std::unexpected(open.error());
  const Coordinated known = co_await coordinated(call.kafka, open->parts);
  std::erase_if(open->parts, [&](const async_client::OpenPart& part) {
    const auto found = known.find(part.producer_id);
    return !page->fits(found == known.end() ? std::string_view() : std::string_view(found->second.id));
  });
  sort_by(open->parts, std::less(), [&](const async_client::OpenPart& part) {
    const auto found = known.find(part.producer_id);
    return std::tuple(found == known.end() ? INT64_MAX : found->second.started, part.producer_id,
                      part.partition);
  });
  Json json = {{"found", open->parts.size()}, {"complete", open->complete}};
  json["open"] = Json::array();
  std::int64_t row = 0;
  for (const async_client::OpenPart& part : open->parts) {
    if (page->has(row++)) json["open"].push_back(open_part_json(part, known));
  }
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_topic_transactions(Call& call) {
  return call.services.shared.respond(call, transactions_page);
}

}  // namespace esc::http
