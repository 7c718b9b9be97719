// Serves the open transactions of the cluster or of a topic, and aborts a transaction.
#include <algorithm>
#include <set>
#include <tuple>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/transactions.h"
#include "esc/base/sorting.h"
#include "esc/base/wall_clock.h"
#include "esc/monitor/attention.h"
#include "page.h"

namespace esc::http {

namespace {

constexpr std::size_t kTransactionTopicsListed = 20;

Json open_part_json(const async_client::OpenPart& part, const monitor::TransactionsByProducer& known) {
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
  std::set<std::int64_t> producers;
  for (const async_client::OpenPart& part : open->parts) producers.insert(part.producer_id);
  const auto known = co_await async_client::transactions_of(call.kafka, producers);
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

Json transaction_json(const client::Transaction& transaction) {
  Json json = {{"transactional_id", transaction.id},
               {"state", transaction.state},
               {"producer_id", transaction.producer_id},
               {"producer_epoch", transaction.producer_epoch},
               {"started_ms", json::or_null(transaction.started)},
               {"open_ms", json::or_null(transaction.open_ms(wall_ms()))},
               {"timeout_ms", transaction.timeout_ms},
               {"topic_count", transaction.partitions.size()}};
  json["topics"] = Json::array();
  for (const auto& [topic, partitions] : transaction.partitions) {
    if (json["topics"].size() == kTransactionTopicsListed) break;
    json["topics"].push_back({{"topic", topic}, {"partitions", partitions}});
  }
  return json;
}

Task<HandlerResult> all_transactions_page(Call& call) {
  auto page = Page::wanted(call);
  if (!page) co_return std::unexpected(page.error());
  const async_client::TransactionQuery all;
  const auto open = co_await async_client::open_transactions(call.kafka, all);
  const auto rows = page->of(open.transactions, &client::Transaction::id);
  Json json = {{"total", open.transactions.size()}, {"found", page->found}, {"complete", open.complete}};
  json["transactions"] = Json::array();
  for (const client::Transaction* row : rows) json["transactions"].push_back(transaction_json(*row));
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_transactions(Call& call) {
  return call.services.shared.respond(call, all_transactions_page);
}

// `started_ms` protects a transaction that the producer has begun after the user loaded the list.
Task<HandlerResult> api_abort_transaction(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::string id = fields.needed_text("transactional_id");
  if (id.empty()) fields.reject_field("transactional_id", "must not be empty");
  const auto started = fields.number("started_ms");
  if (const auto read = fields.check(call.query); !read) co_return std::unexpected(read.error());
  const auto transaction = co_await async_client::describe_transaction(call.kafka, id);
  if (!transaction) co_return std::unexpected(transaction.error());
  if (transaction->state == "PrepareAbort") co_return no_content();
  if (transaction->state != "Ongoing")
    co_return reject(409, id + " has no transaction that can be aborted: its state is " + transaction->state);
  if (started && *started != transaction->started)
    co_return reject(409, "that transaction has ended, and " + id + " has begun another one");
  const auto aborted = co_await async_client::abort_transaction(call.kafka, *transaction);
  if (!aborted) co_return std::unexpected(aborted.error());
  call.services.changes.note();
  co_return no_content();
}

Task<HandlerResult> api_topic_transactions(Call& call) {
  return call.services.shared.respond(call, transactions_page);
}

}  // namespace esc::http
