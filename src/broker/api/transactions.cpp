// Handles ListTransactions and DescribeTransactions from the committed state of this node's coordinators.
#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>

#include "../core/access.h"
#include "../core/every_core.h"
#include "../requests/respond.h"
#include "../transactions/transactions.h"
#include "esc/coord/topic_pattern.h"
#include "esc/wire/api/describe_transactions.h"
#include "esc/wire/api/list_transactions.h"
#include "handlers.h"

namespace esc::broker {
namespace {

// The state names of Kafka's transaction coordinator.
constexpr std::array<std::string_view, 8> kStates = {"Empty",        "Ongoing",          "PrepareCommit",
                                                     "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                     "Dead",         "PrepareEpochFence"};

struct ListedIds {
  wire::ErrorCode code = wire::ErrorCode::none;
  std::vector<txn::View> views;
};

struct DescribedId {
  std::size_t at = 0;  // index in the request
  wire::ErrorCode code = wire::ErrorCode::none;
  txn::View view{};
};

template <class List, class T>
bool passes_filter(const List& filter, const T& value) {
  return filter.empty() || std::ranges::find(filter, value) != filter.end();
}

ListedIds list_transactions_of(Broker& broker, const wire::ListTransactionsRequest& asked,
                               const coord::TopicPattern* pattern) {
  ListedIds listed;
  for (const replica::RaftGroup* const group : broker.context().local_groups()) {
    const RaftGroupId id = group->id();
    if (id >= RaftGroupId(broker.context().options().first_groups())) break;
    const wire::ErrorCode code = broker.transactions().check(id);
    if (code == wire::ErrorCode::coordinator_load_in_progress) listed.code = code;
    if (code != wire::ErrorCode::none) continue;
    const txn::Coordinator& coordinator = broker.transactions().of(id);
    for (const auto& [index, stored] : coordinator.state().by_use()) {
      txn::View view = coordinator.describe(stored.record);
      const bool wanted = passes_filter(asked.state_filters, view.state) &&
                          passes_filter(asked.producer_id_filters, view.owner.producer) &&
                          (asked.duration_filter < 0 || view.open_ms.value_or(-1) >= asked.duration_filter) &&
                          (pattern == nullptr || pattern->matches(view.id));
      if (wanted) listed.views.push_back(std::move(view));
    }
  }
  return listed;
}

std::vector<DescribedId> describe_transactions_of(Broker& broker, wire::Array<wire::String> ids) {
  std::vector<DescribedId> all;
  for (std::size_t at = 0; at < ids.size(); ++at) {
    const RaftGroupId home = home_of_transactions(broker.context(), ids[at]);
    if (broker.context().router().replica_of(home) == nullptr) continue;
    const txn::Coordinator& coordinator = broker.transactions().of(home);
    const txn::Record* const record = coordinator.state().find(ids[at]);
    DescribedId& found = all.emplace_back(at, broker.transactions().check(home));
    if (found.code != wire::ErrorCode::none) continue;
    if (record == nullptr)
      found.code = wire::ErrorCode::transactional_id_not_found;
    else
      found.view = coordinator.describe(*record);
  }
  return all;
}

// Converts internal partition ids to topic names and indexes. This object owns the returned lists.
class NamedPartitions {
 public:
  using Topic = wire::DescribeTransactionsResponse::Topic;

  NamedPartitions(const ClusterView& cluster, const Access& access) : cluster_(cluster), access_(access) {}

  [[nodiscard]] wire::Array<Topic> of(const std::vector<PartitionId>& partitions) {
    if (!partitions.empty() && names_.empty()) resolve_topic_names();
    std::map<std::string_view, std::vector<std::int32_t>> by_topic;
    for (const PartitionId id : partitions)
      if (const auto name = names_.find(id); name != names_.end())
        by_topic[name->second.first].push_back(name->second.second);
    std::vector<Topic>& topics = topics_.emplace_back();
    for (auto& [name, indexes] : by_topic)
      if (access_.shows_topic(name)) topics.push_back({name, indexes_.emplace_back(std::move(indexes))});
    return topics;
  }

 private:
  void resolve_topic_names() {
    for (const auto& [name, topic] : cluster_.catalog().topics())
      for (std::int32_t index = 0; const catalog::PartitionAssignment& partition : topic.partitions)
        names_[partition.id] = {topic.name, index++};
  }

  const ClusterView& cluster_;
  const Access& access_;
  std::map<PartitionId, std::pair<std::string_view, std::int32_t>> names_;
  std::deque<std::vector<Topic>> topics_;
  std::deque<std::vector<std::int32_t>> indexes_;
};

}  // namespace

void handle_list_transactions(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::ListTransactionsRequest>(request);
  if (asked == nullptr) return;
  std::shared_ptr<const coord::TopicPattern> pattern;
  if (!asked->transactional_id_pattern.value_or("").empty())
    pattern = std::make_shared<coord::TopicPattern>(*asked->transactional_id_pattern);
  if (pattern != nullptr && !pattern->error().empty()) {
    wire::ListTransactionsResponse response;
    response.error_code = wire::ErrorCode::invalid_regular_expression;
    return broker.request_manager().respond(request, response);
  }
  ask_every_core<Broker>(
      broker.context().router(),
      [asked, pattern](Broker& target) { return list_transactions_of(target, *asked, pattern.get()); },
      [&broker, &request, asked](const auto& cores) {
        const Access access(broker.context(), request);
        wire::ListTransactionsResponse response;
        std::vector<wire::ListTransactionsResponse::Transaction> shown;
        for (const auto& core : cores) {
          if (core.answer.code != wire::ErrorCode::none) response.error_code = core.answer.code;
          for (const txn::View& view : core.answer.views)
            if (access.shows(auth::ResourceType::transactional_id, view.id))
              shown.push_back({view.id, view.owner.producer, view.state});
        }
        std::vector<wire::String> unknown;
        for (const wire::String state : asked->state_filters)
          if (!passes_filter(kStates, state)) unknown.push_back(state);
        response.unknown_state_filters = unknown;
        response.transaction_states = shown;
        broker.request_manager().respond(request, response);
      });
}

void handle_describe_transactions(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::DescribeTransactionsRequest>(request);
  if (asked == nullptr) return;
  const auto ids = asked->transactional_ids;
  ask_every_core<Broker>(
      broker.context().router(), [ids](Broker& target) { return describe_transactions_of(target, ids); },
      [&broker, &request, ids](const auto& cores) {
        const Access access(broker.context(), request);
        NamedPartitions partitions(broker.context().cluster(), access);
        std::vector<wire::DescribeTransactionsResponse::Transaction> states(ids.size());
        for (std::size_t at = 0; at < ids.size(); ++at) {
          const auto rejection =
              access.check(auth::Operation::describe, auth::ResourceType::transactional_id, ids[at]);
          states[at] = {rejection != wire::ErrorCode::none ? rejection : wire::ErrorCode::not_coordinator,
                        ids[at]};
        }
        for (const auto& core : cores) {
          for (const auto& [at, code, view] : core.answer) {
            if (states[at].error_code != wire::ErrorCode::not_coordinator) continue;  // denied
            states[at].error_code = code;
            if (code != wire::ErrorCode::none) continue;
            states[at] = {code,
                          ids[at],
                          view.state,
                          view.timeout_ms,
                          view.started_ms,
                          view.owner.producer,
                          view.owner.epoch,
                          partitions.of(view.partitions)};
          }
        }
        wire::DescribeTransactionsResponse response;
        response.transaction_states = states;
        broker.request_manager().respond(request, response);
      });
}

}  // namespace esc::broker
