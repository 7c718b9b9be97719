#include "esc/async_client/transactions.h"

#include <map>
#include <utility>

#include "esc/auth/acl.h"
#include "esc/base/sorting.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/list_transactions.h"
#include "esc/wire/api/write_txn_markers.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

constexpr Nanos kTransactionsWithin = 2 * kSecond;
constexpr std::size_t kProducersNamedMax = 1'000;  // above this, the request has no producer filter

// Returns false if transactions of the node may be missing.
Task<bool> add_coordinated(Kafka& kafka, std::string address, const TransactionQuery& requested,
                           std::vector<client::Transaction>& found) {
  auto lease = co_await kafka.connect(std::move(address));
  if (!lease) co_return false;
  const wire::ListTransactionsRequest list{.state_filters = client::kOpenStates,
                                           .producer_id_filters = requested.producers,
                                           .duration_filter = requested.longer_than_ms};
  const auto listed = co_await (*lease)->call<wire::ListTransactionsResponse>(list, kTransactionsWithin);
  if (!listed) co_return false;
  std::vector<wire::String> ids;
  for (const auto& one : listed->message.transaction_states) ids.push_back(one.transactional_id);
  for (wire::Array<wire::String> left = ids; !left.empty();) {
    const wire::DescribeTransactionsRequest describe{.transactional_ids = client::ids_for_one_request(left)};
    left = left.subspan(describe.transactional_ids.size());
    const auto told =
        co_await (*lease)->call<wire::DescribeTransactionsResponse>(describe, kTransactionsWithin);
    if (!told) co_return false;
    for (const auto& one : told->message.transaction_states) {
      if (one.error_code == ErrorCode::none && client::is_open_state(one.transaction_state))
        found.push_back(client::Transaction::of(one));
    }
  }
  co_return listed->message.error_code == ErrorCode::none;
}

// A marker for one partition makes the coordinator abort the whole transaction.
Task<Outcome<ErrorCode>> abort_by_marker(Kafka& kafka, const client::Transaction& transaction) {
  const auto first = transaction.partitions.begin();
  const wire::WriteTxnMarkersRequest::Topic topic{.name = first->first,
                                                  .partition_indexes = {first->second.data(), 1}};
  const wire::WriteTxnMarkersRequest::Marker marker{.producer_id = transaction.producer_id,
                                                    .producer_epoch = transaction.producer_epoch,
                                                    .transaction_result = false,
                                                    .topics = {&topic, 1}};
  const wire::WriteTxnMarkersRequest request{.markers = {&marker, 1}};
  const auto code_of = [](const wire::WriteTxnMarkersResponse& response) {
    return response.markers.size() == 1 ? code_of_partition(response.markers[0].topics)
                                        : ErrorCode::unknown_server_error;
  };
  const Place place = Place::transaction_coordinator(transaction.id);
  const auto reply = co_await kafka.ask<wire::WriteTxnMarkersResponse>(place, request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  co_return code_of(reply->message);
}

// A transaction that has only offsets has no partition for a marker. A new producer of its id aborts it.
Task<Outcome<ErrorCode>> abort_by_successor(Kafka& kafka, const client::Transaction& transaction) {
  const wire::InitProducerIdRequest request{.transactional_id = transaction.id,
                                            .transaction_timeout_ms = transaction.timeout_ms};
  const auto code_of = [](const wire::InitProducerIdResponse& response) { return response.error_code; };
  const Place place = Place::transaction_coordinator(transaction.id);
  const auto reply = co_await kafka.ask<wire::InitProducerIdResponse>(place, request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  co_return code_of(reply->message);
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

Task<OpenTransactions> open_transactions(Kafka& kafka, TransactionQuery requested) {
  OpenTransactions found;
  const std::vector<std::string> no_topics;
  const auto metadata = co_await kafka.metadata(&no_topics);
  if (!metadata) co_return std::move(found);
  found.complete = true;
  for (const auto& broker : metadata->message.brokers) {
    const bool listed = co_await add_coordinated(kafka, client::address_text(broker.host, broker.port),
                                                 requested, found.transactions);
    found.complete = found.complete && listed;
  }
  sort_by(found.transactions, std::less(), &client::Transaction::started);
  co_return std::move(found);
}

Task<std::map<std::int64_t, client::Transaction>> transactions_of(Kafka& kafka,
                                                                  const std::set<std::int64_t>& producers) {
  std::map<std::int64_t, client::Transaction> by_producer;
  if (producers.empty()) co_return std::move(by_producer);
  TransactionQuery requested;
  if (producers.size() <= kProducersNamedMax) requested.producers.assign(producers.begin(), producers.end());
  const auto found = co_await open_transactions(kafka, std::move(requested));
  for (const client::Transaction& one : found.transactions) by_producer.emplace(one.producer_id, one);
  co_return std::move(by_producer);
}

Task<Outcome<client::Transaction>> describe_transaction(Kafka& kafka, const std::string& id) {
  const wire::String name = id;
  const wire::DescribeTransactionsRequest request{.transactional_ids = {&name, 1}};
  const auto code_of = [](const wire::DescribeTransactionsResponse& response) {
    return code_of_one(response.transaction_states);
  };
  const Place place = Place::transaction_coordinator(id);
  const auto reply = co_await kafka.ask<wire::DescribeTransactionsResponse>(place, request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = code_of(reply->message); code != ErrorCode::none)
    co_return std::unexpected(error_of(code, "transactional id " + id));
  co_return client::Transaction::of(reply->message.transaction_states[0]);
}

Task<Outcome<void>> abort_transaction(Kafka& kafka, const client::Transaction& transaction) {
  const auto method = transaction.partitions.empty() ? abort_by_successor : abort_by_marker;
  const auto code = co_await method(kafka, transaction);
  if (!code) co_return std::unexpected(code.error());
  if (*code == ErrorCode::none) co_return Outcome<void>();
  const std::string what = "the transaction of " + transaction.id;
  if (*code == ErrorCode::invalid_txn_state || *code == ErrorCode::invalid_producer_epoch)
    co_return reject(409, what + " ended before it could be aborted");
  const bool denied = *code == ErrorCode::cluster_authorization_failed;
  co_return std::unexpected(
      error_of(*code, what, denied ? "an abort requires the Alter permission on the cluster" : ""));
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
