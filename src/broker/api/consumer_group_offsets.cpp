// Handles OffsetCommit, TxnOffsetCommit and OffsetFetch.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../requests/respond.h"
#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_fetch.h"
#include "esc/wire/api/txn_offset_commit.h"
#include "handlers.h"
#include "transactional_producers.h"

namespace esc::broker {
namespace {

// From version 10 on, OffsetCommit and OffsetFetch identify topics by id.
bool by_id(const Request& request) {
  return request.header.version >= 10;
}

// --- OffsetCommit --------------------------------------------------------------------------------------

template <class Response>
struct CommitCall : CoordinatorCall {
  coord::CommitRequest wanted;
  std::span<typename Response::Topic> topics;
  std::span<typename Response::Partition> partitions;  // entries with NONE get the coordinator's result

  void begin(coord::Coordinator& coordinator) override { coordinator.commit(token(), wanted); }
  void finish(Broker& broker) override {
    // A non-coordinator may not know the topics yet, so the coordinator error overrides partition errors.
    const bool elsewhere = answer.code == wire::ErrorCode::not_coordinator ||
                           answer.code == wire::ErrorCode::coordinator_load_in_progress;
    for (auto& partition : partitions) {
      if (elsewhere || partition.error_code == wire::ErrorCode::none) partition.error_code = answer.code;
    }
    Response response;
    response.topics = topics;
    broker.request_manager().respond(*request, response);
  }
};

// Stages offsets in the transaction's branch in this Raft group, like a transactional batch.
struct StagingCall final : CommitCall<wire::TxnOffsetCommitResponse> {
  txn::Writer writer;
  std::int16_t version = 0;
  Nanos deadline = 0;
  Index branch{0};

  bool may_begin(CoreContext& context) override {
    return !replica->participant().holds_up(writer) || context.env().clock.now() >= deadline;
  }
  void begin(coord::Coordinator& coordinator) override {
    const auto entered = replica->participant().enter(writer);
    branch = entered.value_or(Index(0));
    if (entered) return CommitCall::begin(coordinator);
    answer.code = entered.error() == Errc::stale_epoch ? wire::ErrorCode::invalid_producer_epoch
                                                       : wire::ErrorCode::coordinator_load_in_progress;
    owner->finish(*this);
  }
  bool may_finish(CoreContext& context) override {
    if (answer.code != wire::ErrorCode::none) return true;
    const auto branch_status = replica->participant().branch_status(writer.owner.producer, branch);
    if (!branch_status && context.env().clock.now() < deadline && !context.shutting_down()) return false;
    answer.code = branch_status.value_or(wire::ErrorCode::coordinator_load_in_progress);
    if (answer.code == wire::ErrorCode::not_leader_or_follower)
      answer.code = wire::ErrorCode::not_coordinator;
    if (answer.code == wire::ErrorCode::transaction_abortable && version < 4)
      answer.code = wire::ErrorCode::invalid_txn_state;
    return true;
  }
};

template <class Topic>
wire::Uuid id_if_any(const Topic& topic) {
  if constexpr (requires { topic.topic_id; })
    return topic.topic_id;
  else
    return {};
}

// Resolves and authorizes the partitions before the coordinator sees them. Returns false if allocation fails.
template <class Asked, class Response>
bool resolve_commit(CoreContext& context, Request& request, const Asked& asked, CommitCall<Response>& call) {
  const std::size_t count = count_partitions(asked.topics);
  call.topics = request.memory.allocate<typename Response::Topic>(asked.topics.size());
  call.partitions = request.memory.allocate<typename Response::Partition>(count);
  if (count > 0 && (call.topics.data() == nullptr || call.partitions.data() == nullptr)) return false;
  const std::size_t metadata_max = coord::kOffsetMetadataBytesMax;
  const Access access(context, request);
  const wire::ErrorCode group_denial = access.check_group(auth::Operation::read, asked.group_id);
  if (call.answer.code == wire::ErrorCode::none) call.answer.code = group_denial;
  std::size_t at = 0;
  for (std::size_t t = 0; t < asked.topics.size(); ++t) {
    const auto& topic = asked.topics[t];
    const TopicView* view = find_topic(context.cluster(), by_id(request), id_if_any(topic), topic.name);
    // Copy the name, because the cluster view may change while another core uses it.
    const std::string_view name =
        view != nullptr && by_id(request) ? request.memory.keep(view->topic->name) : topic.name;
    if (view != nullptr && name.size() != view->topic->name.size()) return false;
    // Check the topic even if the consumer group was denied, so that both denials are reported.
    wire::ErrorCode rejection =
        name.empty() ? wire::ErrorCode::none : access.check_topic(auth::Operation::read, name);
    if (call.answer.code != wire::ErrorCode::none) rejection = call.answer.code;
    const std::size_t first = at;
    for (const auto& partition : topic.partitions) {
      auto& answer = call.partitions[at++];
      answer.partition_index = partition.partition_index;
      const std::string_view metadata = partition.committed_metadata.value_or("");
      if (rejection != wire::ErrorCode::none) {
        answer.error_code = rejection;
      } else if (ClusterView::partition(view, partition.partition_index) == nullptr) {
        answer.error_code = view == nullptr && by_id(request) ? wire::ErrorCode::unknown_topic_id
                                                              : wire::ErrorCode::unknown_topic_or_partition;
      } else if (metadata.size() > metadata_max) {
        answer.error_code = wire::ErrorCode::offset_metadata_too_large;
      } else {
        call.wanted.offsets.push_back({.topic = name,
                                       .topic_id = to_uuid(view->topic->id),
                                       .known_at = context.cluster().catalog().applied().value(),
                                       .partition = partition.partition_index,
                                       .offset = partition.committed_offset,
                                       .leader_epoch = partition.committed_leader_epoch,
                                       .metadata = metadata});
      }
    }
    call.topics[t].name = topic.name;
    if constexpr (requires { topic.topic_id; }) call.topics[t].topic_id = topic.topic_id;
    call.topics[t].partitions = call.partitions.subspan(first, at - first);
  }
  return true;
}

template <class Asked, class Call>
void submit_commit(Broker& broker, Request& request, const Asked& asked, std::unique_ptr<Call> call) {
  call->request = &request;
  call->wanted.group = asked.group_id;
  call->wanted.generation = asked.generation_id_or_member_epoch;
  call->wanted.member = asked.member_id;
  call->wanted.instance = asked.group_instance_id;
  if (!resolve_commit(broker.context(), request, asked, *call))
    return broker.request_manager().protocol_error(request, "no memory for the offsets to commit");
  if (call->answer.code != wire::ErrorCode::none) return call->finish(broker);
  submit_coordinator_call(broker.context(), asked.group_id, std::move(call));
}

// --- OffsetFetch ---------------------------------------------------------------------------------------

struct FetchedOffset {
  std::int32_t partition = 0;
  coord::CommittedOffset committed;
  bool unstable = false;
};
struct FetchedTopic {
  std::string name;
  wire::Uuid id;  // replaces the name from version 10 on
  wire::ErrorCode code = wire::ErrorCode::none;
  std::vector<FetchedOffset> partitions;
};

struct FetchedGroup {
  std::string_view name;
  wire::ErrorCode code = wire::ErrorCode::none;
  std::vector<FetchedTopic> topics;
};

// The results of one request, filled in as the calls return.
struct OffsetFetchState {
  std::vector<FetchedGroup> groups;
  std::size_t outstanding = 0;
};

// Reads the offsets of one consumer group.
struct OffsetFetchCall final : CoordinatorCall {
  std::string_view name;
  std::optional<std::string_view> member;
  std::int32_t member_epoch = -1;
  bool ids = false;                  // topics are identified by id
  bool all = false;                  // the client requested all topics
  std::vector<FetchedTopic> topics;  // the requested topics, and later the results
  std::shared_ptr<OffsetFetchState> state;
  std::size_t slot = 0;
  bool require_stable = false;
  replica::CommitWaiter confirmed;

  // Confirms leadership first, because a deposed coordinator could return stale offsets.
  void begin(coord::Coordinator& coordinator) override {
    answer.code = name.empty() ? wire::ErrorCode::invalid_group_id
                               : coordinator.check_reader(name, member, member_epoch);
    if (answer.code != wire::ErrorCode::none) return owner->finish(*this);
    confirmed.context = this;
    confirmed.done = [](replica::CommitWaiter& waiter, Errc code) {
      static_cast<OffsetFetchCall*>(waiter.context)->on_confirmed(code);
    };
    replica->confirm_leadership(confirmed);
  }
  void on_confirmed(Errc code) {
    if (code == Errc::ok)
      read_offsets();
    else
      answer.code = wire::ErrorCode::not_coordinator;
    // A coordinator that has just lost its leadership forwards the request like any other node.
    if (code == Errc::ok || !owner->forwarded_reads().forward(*this)) owner->finish(*this);
  }
  [[nodiscard]] std::optional<OffsetReader> offset_reader() const override {
    if (name.empty()) return std::nullopt;
    return OffsetReader{std::string(name), std::string(member.value_or("")), member_epoch};
  }
  void read_offsets() override {
    const coord::State& stored = owner->of(group).state();
    read(stored.find(name), owner->context().cluster());
    if (require_stable && owner->context().options().injected_bug != InjectedBug::staged_offsets_stable)
      hide_staged(stored);
  }
  void finish(Broker& broker) override;

  void read(const coord::StoredGroup* stored, const ClusterView& cluster);
  void hide_staged(const coord::State& stored);
};

// Resolves a topic id to its name.
void name_topic(const ClusterView& cluster, const wire::Uuid& id, FetchedTopic& wanted) {
  const TopicView* const view = cluster.find(TopicId(id.bytes));
  wanted.id = id;
  if (view == nullptr)
    wanted.code = wire::ErrorCode::unknown_topic_id;
  else
    wanted.name = view->topic->name;
}

void OffsetFetchCall::read(const coord::StoredGroup* stored, const ClusterView& cluster) {
  if (all && stored != nullptr) {
    for (const auto& [topic, offsets] : stored->topics) {
      if (!is_current(cluster, offsets)) continue;
      FetchedTopic& found = topics.emplace_back();
      found.name = topic;
      found.id = offsets.topic_id;
      for (const auto& [partition, offset] : offsets.partitions) found.partitions.push_back({partition, {}});
    }
  }
  for (FetchedTopic& topic : topics) {
    if (stored == nullptr || topic.code != wire::ErrorCode::none) continue;
    const auto known = stored->topics.find(topic.name);
    if (known == stored->topics.end() || !is_current(cluster, known->second)) continue;
    for (FetchedOffset& wanted : topic.partitions) {
      const auto offset = known->second.partitions.find(wanted.partition);
      if (offset != known->second.partitions.end()) wanted.committed = offset->second;
    }
  }
}

void OffsetFetchCall::hide_staged(const coord::State& stored) {
  for (FetchedTopic& topic : topics)
    for (FetchedOffset& wanted : topic.partitions)
      if (topic.code == wire::ErrorCode::none && stored.is_staged(name, topic.name, wanted.partition))
        wanted = {wanted.partition, {}, true};
}

// Fills in the topics of both the single-group and the batched response format. prepare() allocates all
// memory.
template <class Topic, class Partition>
struct TopicFiller {
  std::span<Topic> topics;
  std::span<Partition> partitions;

  [[nodiscard]] bool prepare(Request& request, const OffsetFetchState& state) {
    std::size_t topic_count = 0;
    std::size_t partition_count = 0;
    for (const FetchedGroup& group : state.groups) {
      topic_count += group.topics.size();
      partition_count += count_partitions(group.topics);
    }
    topics = request.memory.allocate<Topic>(topic_count);
    partitions = request.memory.allocate<Partition>(partition_count);
    return topics.size() == topic_count && partitions.size() == partition_count;
  }
  [[nodiscard]] std::span<Topic> fill(const FetchedGroup& group) {
    const std::span<Topic> filled = topics.first(group.topics.size());
    topics = topics.subspan(filled.size());
    for (std::size_t t = 0; t < filled.size(); ++t) {
      const FetchedTopic& found = group.topics[t];
      for (std::size_t p = 0; p < found.partitions.size(); ++p) {
        Partition& answer = partitions[p];
        answer.partition_index = found.partitions[p].partition;
        answer.committed_offset = found.partitions[p].committed.offset;
        answer.committed_leader_epoch = found.partitions[p].committed.leader_epoch;
        answer.metadata = found.partitions[p].committed.metadata;
        answer.error_code = group.code == wire::ErrorCode::none ? found.code : group.code;
        if (found.partitions[p].unstable) answer.error_code = wire::ErrorCode::unstable_offset_commit;
      }
      filled[t].name = found.name;
      if constexpr (requires { filled[t].topic_id; }) filled[t].topic_id = found.id;
      filled[t].partitions = partitions.first(found.partitions.size());
      partitions = partitions.subspan(found.partitions.size());
    }
    return filled;
  }
};

void respond_to_offset_fetch(Broker& broker, Request& request, const OffsetFetchState& state) {
  const bool moved = std::ranges::find(state.groups, wire::ErrorCode::not_coordinator, &FetchedGroup::code) !=
                     state.groups.end();
  if (moved && send_to_coordinator(broker.context(), broker.request_manager(), request)) return;
  using Response = wire::OffsetFetchResponse;
  Response response;
  bool room = true;
  if (request.header.version < 8) {
    TopicFiller<Response::Topic, Response::Partition> filler;
    room = filler.prepare(request, state);
    response.error_code = state.groups.front().code;
    if (room) response.topics = filler.fill(state.groups.front());
  } else {
    TopicFiller<Response::GroupTopic, Response::GroupPartition> filler;
    const auto groups = request.memory.allocate<Response::Group>(state.groups.size());
    room = groups.size() == state.groups.size() && filler.prepare(request, state);
    for (std::size_t i = 0; room && i < groups.size(); ++i) {
      groups[i].group_id = state.groups[i].name;
      groups[i].error_code = state.groups[i].code;
      groups[i].topics = filler.fill(state.groups[i]);
    }
    response.groups = groups;
  }
  if (!room) return broker.request_manager().protocol_error(request, "no memory for the offsets");
  broker.request_manager().respond(request, response);
}

void OffsetFetchCall::finish(Broker& broker) {
  if (all) {
    const Access access(broker.context(), *request);
    std::erase_if(topics, [&](const FetchedTopic& topic) { return !access.shows_topic(topic.name); });
  }
  // Version 1 has no error code for the group, and reports the denial for each partition.
  if (answer.code == wire::ErrorCode::group_authorization_failed && request->header.version > 1)
    topics.clear();
  state->groups[slot] = {name, answer.code, std::move(topics)};
  if (--state->outstanding == 0) respond_to_offset_fetch(broker, *request, *state);
}

}  // namespace

void handle_offset_commit(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::OffsetCommitRequest>(request);
  if (asked == nullptr) return;
  submit_commit(broker, request, *asked, std::make_unique<CommitCall<wire::OffsetCommitResponse>>());
}

void handle_txn_offset_commit(Broker& broker, Request& request) {
  constexpr std::int16_t kSecondVersionSince = 5;
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::TxnOffsetCommitRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<StagingCall>();
  call->version = request.header.version;
  call->writer = {{asked->producer_id, asked->producer_epoch},
                  txn::hash_of(asked->transactional_id),
                  call->version >= kSecondVersionSince};
  call->deadline = broker.context().env().clock.now() + txn::kTimeout;
  call->wanted.producer = asked->producer_id;
  call->answer.code = check_transactional_id(broker.context(), request, asked->transactional_id);
  if (call->answer.code == wire::ErrorCode::none &&
      !has_coordinator(broker.context().options(), asked->producer_id))
    call->answer.code = wire::ErrorCode::invalid_producer_id_mapping;
  submit_commit(broker, request, *asked, std::move(call));
}

void handle_offset_fetch(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::OffsetFetchRequest>(request);
  if (asked == nullptr) return;
  const Access access(broker.context(), request);
  std::vector<std::unique_ptr<OffsetFetchCall>> calls;
  const auto add = [&](std::string_view name, const auto& topics) -> OffsetFetchCall& {
    auto& call = *calls.emplace_back(std::make_unique<OffsetFetchCall>());
    call.request = &request;
    call.name = name;
    call.ids = by_id(request);
    call.require_stable = asked->require_stable;
    call.all = !topics.has_value();
    call.answer.code = access.check_group(auth::Operation::describe, name);
    if (call.all) return call;
    for (const auto& topic : *topics) {
      FetchedTopic& wanted = call.topics.emplace_back();
      wanted.name = topic.name;
      if constexpr (requires { topic.topic_id; }) {
        if (call.ids) name_topic(broker.context().cluster(), topic.topic_id, wanted);
      }
      if (wanted.code == wire::ErrorCode::none)
        wanted.code = access.check_topic(auth::Operation::describe, wanted.name);
      for (const std::int32_t partition : topic.partition_indexes)
        wanted.partitions.push_back({partition, {}});
    }
    return call;
  };
  if (request.header.version < 8) {
    add(asked->group_id, asked->topics);
  } else {
    for (const auto& group : asked->groups) {
      OffsetFetchCall& call = add(group.group_id, group.topics);
      call.member = group.member_id;
      call.member_epoch = group.member_epoch;
    }
  }
  const auto state = std::make_shared<OffsetFetchState>();
  state->groups.resize(calls.size());
  state->outstanding = calls.size();
  if (calls.empty()) return respond_to_offset_fetch(broker, request, *state);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    calls[i]->state = state;
    calls[i]->slot = i;
  }
  for (auto& call : calls) {
    const std::string_view name = call->name;
    if (call->answer.code != wire::ErrorCode::none) {
      call->finish(broker);
      continue;
    }
    submit_coordinator_call(broker.context(), name, std::move(call));
  }
}

}  // namespace esc::broker
