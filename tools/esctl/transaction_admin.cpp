// transaction list, transaction describe, transaction abort: by the requests of Kafka's own tool.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "commands.h"
#include "esc/base/moment.h"
#include "esc/base/wall_clock.h"
#include "esc/client/transactions.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/list_transactions.h"
#include "esc/wire/api/write_txn_markers.h"
#include "group_client.h"
#include "json.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using client::Transaction;
using wire::ErrorCode;

constexpr auto kOneNodeTimeout = std::chrono::seconds(1);  // one that hangs does not use up the others' time

struct Coordinated {
  Transaction transaction{};
  std::int32_t coordinator = -1;
};
using TransactionsById = std::map<std::string, Coordinated>;

// By topic and partition. -1: the transaction has no events there; missing: nobody has told.
using FirstOffsets = std::map<std::pair<std::string, std::int32_t>, std::int64_t>;

Deadline for_one_node(Deadline deadline) {
  return std::min(deadline, std::chrono::steady_clock::now() + kOneNodeTimeout);
}

Error transaction_error(std::string what, ErrorCode code) {
  std::string_view fix;
  if (code == ErrorCode::transactional_id_not_found)
    fix = "to see all transactional ids, run esctl transaction list";
  if (code == ErrorCode::cluster_authorization_failed)
    fix = "this operation requires the Alter permission on the cluster";
  if (code == ErrorCode::invalid_producer_epoch || code == ErrorCode::producer_fenced ||
      code == ErrorCode::invalid_txn_state)
    fix = "the transaction has already ended. To see its outcome, run esctl transaction describe";
  Error error = server_error(std::move(what), code, fix);
  if (code == ErrorCode::transactional_id_not_found) error.code = Errc::not_found;
  return error;
}

// Those that have expired since they were listed are left out.
Status add_described(Client& client, wire::Array<wire::String> ids, std::int32_t node,
                     TransactionsById& all) {
  while (!ids.empty()) {
    const wire::DescribeTransactionsRequest request{.transactional_ids = client::ids_for_one_request(ids)};
    ids = ids.subspan(request.transactional_ids.size());
    const auto reply = client.call<wire::DescribeTransactionsResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    for (const auto& one : reply->message.transaction_states) {
      if (one.error_code == ErrorCode::transactional_id_not_found) continue;
      if (one.error_code != ErrorCode::none)
        return std::unexpected(
            server_error(fmt::format("transactional id {}", one.transactional_id), one.error_code, ""));
      all[std::string(one.transactional_id)] = {Transaction::of(one), node};
    }
  }
  return {};
}

// Adds the ids that one node coordinates. Only open transactions have more details than the list.
Status add_of_node(Client& client, std::int32_t node, const TransactionListOptions& wanted,
                   TransactionsById& all) {
  wire::ListTransactionsRequest request{.duration_filter = wanted.longer_than_ms};
  if (wanted.open) request.state_filters = client::kOpenStates;
  const auto reply = client.call<wire::ListTransactionsResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  std::vector<wire::String> open;
  for (const auto& one : reply->message.transaction_states) {
    if (client::is_open_state(one.transaction_state)) {
      open.push_back(one.transactional_id);
      continue;
    }
    const Transaction idle{.id = std::string(one.transactional_id),
                           .state = std::string(one.transaction_state),
                           .producer_id = one.producer_id};
    all[idle.id] = {idle, node};
  }
  if (const Status described = add_described(client, open, node, all); !described) return described;
  if (reply->message.error_code == ErrorCode::none) return {};
  return std::unexpected(server_error(client.address(), reply->message.error_code, ""));
}

std::vector<std::string> topics_of(const Transaction& transaction) {
  std::vector<std::string> topics;
  for (const auto& [topic, partitions] : transaction.partitions) topics.push_back(topic);
  return topics;
}

Json coordinated_json(const Coordinated& one, WallMs now) {
  Json json = Json::object();
  json.set("transactional_id", unescape_client_name(one.transaction.id)).set("state", one.transaction.state);
  json.set("producer_id", one.transaction.producer_id)
      .set("open_ms", json_or_null(one.transaction.open_ms(now)));
  json.set("coordinator", json_or_null(one.coordinator));
  return json;
}

void print_transactions(const Options& options, const std::vector<Coordinated>& all) {
  const WallMs now = wall_ms();
  if (options.output == Output::json) {
    Json list = Json::array();
    for (const Coordinated& one : all) {
      list.push(coordinated_json(one, now).set("topics", json_array(topics_of(one.transaction))));
    }
    fmt::print("{}\n", list.text());
    return;
  }
  using Align = Table::Align;
  Table table({{"TRANSACTIONAL ID"},
               {"STATE"},
               {"OPEN FOR", Align::right},
               {"PRODUCER", Align::right, true},
               {"COORDINATOR", Align::right, true},
               {"TOPICS"}});
  for (const auto& [one, coordinator] : all) {
    const std::int64_t open_ms = one.open_ms(now);
    table.add({unescape_client_name(one.id), one.state, open_ms < 0 ? "-" : duration_text(open_ms),
               std::to_string(one.producer_id), std::to_string(coordinator),
               one.partitions.empty() ? "-" : fmt::format("{}", fmt::join(topics_of(one), " "))});
  }
  fmt::print("{}", table.text());
}

Result<ErrorCode> at_coordinator(const Options& options, const std::string& id, Deadline deadline,
                                 const AskCoordinator& ask) {
  Session session(options.addresses(), deadline - Deadline::clock::now());
  return ask_coordinator(session, id, ask, client::KeyType::transactional_id);
}

Result<Coordinated> find_transaction(const Options& options, const std::string& id, Deadline deadline) {
  Coordinated found;
  const auto code = at_coordinator(options, id, deadline, [&](Client& client) -> Result<ErrorCode> {
    const wire::String name = id;
    const auto reply = client.call<wire::DescribeTransactionsResponse>(
        wire::DescribeTransactionsRequest{.transactional_ids = {&name, 1}});
    if (!reply) return std::unexpected(reply.error());
    if (reply->message.transaction_states.size() != 1)
      return fail(Errc::corruption, "the response does not include the transactional id");
    found.transaction = Transaction::of(reply->message.transaction_states[0]);
    const auto metadata = metadata_of(client, {});
    if (!metadata) return std::unexpected(metadata.error());
    for (const auto& broker : metadata->message.brokers) {
      if (client::address_text(broker.host, broker.port) == client.address())
        found.coordinator = broker.node_id;
    }
    return reply->message.transaction_states[0].error_code;
  });
  if (!code) return std::unexpected(code.error());
  if (*code != ErrorCode::none) return std::unexpected(transaction_error("transactional id " + id, *code));
  return found;
}

using PartitionsByTopic = std::map<std::string, std::vector<std::int32_t>>;

void add_first_offsets(const std::string& address, const PartitionsByTopic& led, std::int64_t producer_id,
                       Deadline deadline, FirstOffsets& offsets) {
  auto client = connect_to(address, for_one_node(deadline));
  if (!client) return;
  client->set_deadline(deadline);
  std::vector<wire::DescribeProducersRequest::Topic> topics;
  for (const auto& [topic, partitions] : led)
    topics.push_back({.name = topic, .partition_indexes = partitions});
  const auto reply =
      client->call<wire::DescribeProducersResponse>(wire::DescribeProducersRequest{.topics = topics});
  if (!reply) return;
  for (const auto& topic : reply->message.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::none) continue;
      const auto own = std::ranges::find(partition.active_producers, producer_id,
                                         &wire::DescribeProducersResponse::Producer::producer_id);
      offsets[{std::string(topic.name), partition.partition_index}] =
          own == partition.active_producers.end() ? -1 : own->current_txn_start_offset;
    }
  }
}

// From the leaders that answer, of topics that the user may read.
FirstOffsets first_offsets_of(const Options& options, const Transaction& transaction, Deadline deadline) {
  FirstOffsets offsets;
  if (transaction.partitions.empty()) return offsets;
  const auto maps = find_leaders_of(options.addresses(), topics_of(transaction), deadline);
  if (!maps) return offsets;
  std::map<std::string, PartitionsByTopic> by_leader;
  for (const auto& [topic, partitions] : transaction.partitions) {
    const auto map = maps->find(topic);
    if (map == maps->end()) continue;
    for (const std::int32_t partition : partitions) {
      if (const auto* const leader = map->second.leader(partition))
        by_leader[leader->address][topic].push_back(partition);
    }
  }
  for (const auto& [address, led] : by_leader)
    add_first_offsets(address, led, transaction.producer_id, deadline, offsets);
  return offsets;
}

// One partition is enough: the coordinator aborts the transaction in all of them.
Result<ErrorCode> abort_by_marker(Client& client, const Transaction& transaction) {
  const auto& [name, partitions] = *transaction.partitions.begin();
  const wire::WriteTxnMarkersRequest::Topic topic{.name = name, .partition_indexes = {partitions.data(), 1}};
  const wire::WriteTxnMarkersRequest::Marker marker{.producer_id = transaction.producer_id,
                                                    .producer_epoch = transaction.producer_epoch,
                                                    .transaction_result = false,
                                                    .topics = {&topic, 1}};
  const auto reply =
      client.call<wire::WriteTxnMarkersResponse>(wire::WriteTxnMarkersRequest{.markers = {&marker, 1}});
  if (!reply) return std::unexpected(reply.error());
  const auto& markers = reply->message.markers;
  if (markers.size() != 1 || markers[0].topics.size() != 1 || markers[0].topics[0].partitions.size() != 1)
    return fail(Errc::corruption, "the response does not include the partition");
  return markers[0].topics[0].partitions[0].error_code;
}

// A transaction that has only offsets has no partition for a marker. A new producer of its id aborts it.
Result<ErrorCode> abort_by_successor(Client& client, const Transaction& transaction) {
  const auto reply = client.call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{
      .transactional_id = transaction.id, .transaction_timeout_ms = transaction.timeout_ms});
  if (!reply) return std::unexpected(reply.error());
  return reply->message.error_code;
}

}  // namespace

Status transaction_list(const Options& options, const TransactionListOptions& wanted) {
  if (!wanted.topic.empty()) {
    if (const auto topic = find_leaders(options.addresses(), wanted.topic, options.deadline()); !topic)
      return std::unexpected(topic.error());
  }
  TransactionsById listed;
  bool reached = false;
  Status status = list_at_coordinators(options, "transactions", [&](Client& client, std::int32_t node) {
    reached = true;
    return add_of_node(client, node, wanted, listed);
  });
  if (!reached) return status;
  std::vector<Coordinated> all;
  for (auto& [id, one] : listed) all.push_back(std::move(one));
  std::erase_if(all, [&](const Coordinated& one) {
    return (wanted.open && !one.transaction.is_open()) ||
           (!wanted.topic.empty() && !one.transaction.partitions.contains(wanted.topic));
  });
  std::ranges::sort(all, {}, [](const Coordinated& one) {
    return std::tuple(one.transaction.is_open() ? one.transaction.started : INT64_MAX,
                      std::string_view(one.transaction.id));
  });
  if (options.output == Output::json || !all.empty()) {
    print_transactions(options, all);
  } else if (status) {
    fmt::print("{}\n", wanted.open ? "No matching transaction is open." : "No transactional ids.");
  }
  return status;
}

Status transaction_describe(const Options& options, const std::string& id) {
  const Deadline deadline = options.deadline();
  const auto found = find_transaction(options, id, deadline);
  if (!found) return std::unexpected(found.error());
  const Transaction& transaction = found->transaction;
  const WallMs now = wall_ms();
  const FirstOffsets offsets = first_offsets_of(options, transaction, deadline);
  Json list = Json::array();
  Table table({{"TOPIC"}, {"PARTITION", Table::Align::right}, {"FIRST OFFSET", Table::Align::right}});
  for (const auto& [topic, partitions] : transaction.partitions) {
    for (const std::int32_t partition : partitions) {
      const auto known = offsets.find({topic, partition});
      const std::int64_t offset = known == offsets.end() ? -1 : known->second;
      list.push(Json::object()
                    .set("topic", topic)
                    .set("partition", partition)
                    .set("first_offset", json_or_null(offset)));
      table.add({topic, std::to_string(partition),
                 known == offsets.end() ? "?"
                 : offset < 0           ? "-"
                                        : std::to_string(offset)});
    }
  }
  if (options.output == Output::json) {
    Json json = coordinated_json(*found, now);
    json.set("producer_epoch", transaction.producer_epoch).set("timeout_ms", transaction.timeout_ms);
    json.set("started_ms", json_or_null(transaction.started)).set("partitions", std::move(list));
    fmt::print("{}\n", json.text());
    return {};
  }
  const std::int64_t open_ms = transaction.open_ms(now);
  fmt::print("Transactional id  {}\nState             {}{}\nProducer          {}, epoch {}\n", shown(id),
             transaction.state, open_ms < 0 ? "" : ", open for " + duration_text(open_ms),
             transaction.producer_id, transaction.producer_epoch);
  fmt::print("Timeout           {}\nCoordinator       {}\n", duration_text(transaction.timeout_ms),
             found->coordinator < 0 ? "?" : std::to_string(found->coordinator));
  if (!table.empty()) fmt::print("\n{}", table.text());
  return {};
}

Status transaction_abort(const Options& options, const std::string& id) {
  const Deadline deadline = options.deadline();
  const auto found = find_transaction(options, id, deadline);
  if (!found) return std::unexpected(found.error());
  const Transaction& transaction = found->transaction;
  if (transaction.state == "PrepareCommit")
    return fail(Errc::invalid_argument,
                fmt::format("the transaction of {} is already committed and cannot be aborted", shown(id)));
  if (!transaction.is_open()) {
    return fail(Errc::invalid_argument,
                fmt::format("{} has no open transaction: its state is {}", shown(id), transaction.state));
  }
  if (transaction.state != "PrepareAbort") {
    const auto code = at_coordinator(options, id, deadline, [&](Client& client) {
      return transaction.partitions.empty() ? abort_by_successor(client, transaction)
                                            : abort_by_marker(client, transaction);
    });
    if (!code) return std::unexpected(code.error());
    if (*code != ErrorCode::none)
      return std::unexpected(transaction_error("cannot abort the transaction of " + id, *code));
  }
  Json json = Json::object();
  json.set("aborted", id)
      .set("producer_id", transaction.producer_id)
      .set("producer_epoch", transaction.producer_epoch);
  fmt::print("{}\n", options.output == Output::json
                         ? json.text()
                         : fmt::format("The transaction of {} was aborted.", shown(id)));
  return {};
}

}  // namespace esc::esctl
