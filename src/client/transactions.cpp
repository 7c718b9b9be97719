#include "esc/client/transactions.h"

#include <algorithm>
#include <functional>

#include "esc/base/saved_text.h"

namespace esc::client {

namespace {

constexpr std::size_t kDescribedIdsMax = 500;
constexpr std::size_t kDescribedIdBytesMax = 32 * 1024;

}  // namespace

std::optional<Isolation> isolation_named(std::string_view name) {
  if (equals_ignoring_case(name, "read_committed")) return Isolation::read_committed;
  if (equals_ignoring_case(name, "read_uncommitted")) return Isolation::read_uncommitted;
  return std::nullopt;
}

std::int64_t readable_end(const wire::FetchResponse::Partition& fetched, Isolation isolation) {
  const bool is_held = isolation == Isolation::read_committed && fetched.last_stable_offset >= 0;
  return is_held ? fetched.last_stable_offset : fetched.high_watermark;
}

AbortedBatches::AbortedBatches(const wire::FetchResponse::Partition& fetched) {
  if (!fetched.aborted_transactions) return;
  ahead_.assign(fetched.aborted_transactions->begin(), fetched.aborted_transactions->end());
  std::ranges::sort(ahead_, std::greater(), &wire::FetchResponse::AbortedTransaction::first_offset);
}

bool AbortedBatches::next_is_aborted(const wire::BatchView& batch) {
  for (; !ahead_.empty() && ahead_.back().first_offset <= batch.last_offset(); ahead_.pop_back())
    producers_.insert(ahead_.back().producer_id);
  if (batch.control()) producers_.erase(batch.producer_id());
  return batch.transactional() && producers_.contains(batch.producer_id());
}

bool is_open_state(std::string_view state) {
  return std::ranges::find(kOpenStates, state) != kOpenStates.end();
}

Transaction Transaction::of(const wire::DescribeTransactionsResponse::Transaction& described) {
  Transaction transaction{.id = std::string(described.transactional_id),
                          .state = std::string(described.transaction_state),
                          .producer_id = described.producer_id,
                          .producer_epoch = described.producer_epoch,
                          .timeout_ms = described.transaction_timeout_ms,
                          .started = described.transaction_start_time_ms};
  for (const auto& topic : described.topics) {
    if (topic.partitions.empty()) continue;
    auto& partitions = transaction.partitions[std::string(topic.topic)];
    partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
    std::ranges::sort(partitions);
  }
  return transaction;
}

std::int64_t Transaction::open_ms(WallMs now) const {
  return is_open() && started >= 0 ? std::max<std::int64_t>(now - started, 0) : -1;
}

wire::Array<wire::String> ids_for_one_request(wire::Array<wire::String> ids) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < std::min(ids.size(), kDescribedIdsMax); ++count) {
    bytes += ids[count].size();
    if (count > 0 && bytes > kDescribedIdBytesMax) break;
  }
  return ids.first(count);
}

}  // namespace esc::client
