#include "esc/async_client/transactions.h"

#include <map>
#include <utility>

#include "esc/auth/acl.h"
#include "esc/base/sorting.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/list_transactions.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

constexpr Nanos kTransactionsWithin = 2 * kSecond;

Task<void> add_coordinated(Kafka& kafka, std::string address, const TransactionQuery& requested,
                           std::vector<client::Transaction>& found) {
  auto lease = co_await kafka.connect(std::move(address));
  if (!lease) co_return;
  const wire::ListTransactionsRequest list{.state_filters = client::kOpenStates,
                                           .producer_id_filters = requested.producers,
                                           .duration_filter = requested.longer_than_ms};
  const auto listed = co_await (*lease)->call<wire::ListTransactionsResponse>(list, kTransactionsWithin);
  if (!listed) co_return;
  std::vector<wire::String> ids;
  for (const auto& one : listed->message.transaction_states) ids.push_back(one.transactional_id);
  for (wire::Array<wire::String> left = ids; !left.empty();) {
    const wire::DescribeTransactionsRequest describe{.transactional_ids = client::ids_for_one_request(left)};
    left = left.subspan(describe.transactional_ids.size());
    const auto told =
        co_await (*lease)->call<wire::DescribeTransactionsResponse>(describe, kTransactionsWithin);
    if (!told) co_return;
    for (const auto& one : told->message.transaction_states) {
      if (one.error_code == ErrorCode::none && client::is_open_state(one.transaction_state))
        found.push_back(client::Transaction::of(one));
    }
  }
}

// Returns the number of partitions for which the node returned a result.
Task<std::size_t> add_open_parts(Kafka& kafka, std::string address, wire::DescribeProducersRequest::Topic led,
                                 std::vector<OpenPart>& parts) {
  auto lease = co_await kafka.connect(std::move(address));
  if (!lease) co_return 0;
  const wire::DescribeProducersRequest request{.topics = {&led, 1}};
  const auto reply = co_await (*lease)->call<wire::DescribeProducersResponse>(request, kTransactionsWithin);
  if (!reply || reply->message.topics.size() != 1) co_return 0;
  std::size_t answered = 0;
  for (const auto& partition : reply->message.topics[0].partitions) {
    if (partition.error_code == ErrorCode::none) ++answered;
    for (const auto& producer : partition.active_producers) {
      if (producer.current_txn_start_offset < 0) continue;
      parts.push_back({.partition = partition.partition_index,
                       .first_offset = producer.current_txn_start_offset,
                       .producer_id = producer.producer_id,
                       .producer_epoch = producer.producer_epoch});
    }
  }
  co_return answered;
}

}  // namespace

Task<std::vector<client::Transaction>> open_transactions(Kafka& kafka, TransactionQuery requested) {
  std::vector<client::Transaction> found;
  const std::vector<std::string> no_topics;
  const auto metadata = co_await kafka.metadata(&no_topics);
  if (!metadata) co_return std::move(found);
  for (const auto& broker : metadata->message.brokers)
    co_await add_coordinated(kafka, client::address_text(broker.host, broker.port), requested, found);
  sort_by(found, std::less(), &client::Transaction::started);
  co_return std::move(found);
}

Task<Outcome<OpenParts>> open_parts_of(Kafka& kafka, const std::string& topic) {
  const auto metadata = co_await kafka.metadata_of(topic);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto& told = metadata->message.topics[0];
  // Check the permission first, so that a polling console does not fill the audit log with denials.
  const bool may_read =
      told.topic_authorized_operations == wire::kNoAuthorizedOperations ||
      (static_cast<std::uint32_t>(told.topic_authorized_operations) & auth::bit(auth::Operation::read)) != 0;
  if (!may_read) co_return reject(403, 40301, "this request requires the Read permission on topic " + topic);
  std::map<std::string, std::vector<std::int32_t>> by_leader;
  for (const auto& partition : told.partitions) {
    const std::string address = client::address_in(metadata->message, partition.leader_id);
    if (!address.empty()) by_leader[address].push_back(partition.partition_index);
  }
  OpenParts open;
  std::size_t answered = 0;
  for (const auto& [address, partitions] : by_leader) {
    const wire::DescribeProducersRequest::Topic led{.name = topic, .partition_indexes = partitions};
    const std::size_t more = co_await add_open_parts(kafka, address, led, open.parts);
    answered += more;
  }
  open.complete = answered == told.partitions.size();
  co_return std::move(open);
}

}  // namespace esc::async_client
