// Handles the consumer group admin APIs: DescribeGroups, ListGroups, DeleteGroups and OffsetDelete.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../requests/respond.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/describe_groups.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/offset_delete.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::string_view kNoMemory = "no memory for the consumer group response";

// Sends the call to the coordinator, or finishes it at once if `rejection` is an error.
void submit(Broker& broker, wire::ErrorCode rejection, std::string_view group,
            std::unique_ptr<CoordinatorCall> call) {
  call->answer.code = rejection;
  if (rejection != wire::ErrorCode::none) return call->finish(broker);
  submit_coordinator_call(broker.context(), group, std::move(call));
}

// --- DescribeGroups ------------------------------------------------------------------------------------

struct DescribedGroup {
  wire::ErrorCode code = wire::ErrorCode::none;
  coord::ConsumerGroupView view;
  std::int32_t operations = 0;  // the client's authorized operations
};

struct DescribeState {
  std::vector<DescribedGroup> groups;
  bool operations = false;  // include authorized operations
  std::size_t outstanding = 0;
};

std::string_view or_empty(const coord::ConsumerGroupView& view, const std::string& text) {
  return view.phase == coord::Phase::stable ? std::string_view(text) : std::string_view();
}

void respond_to_describe(Broker& broker, Request& request, const DescribeState& state) {
  using Response = wire::DescribeGroupsResponse;
  std::size_t member_count = 0;
  for (const DescribedGroup& group : state.groups) member_count += group.view.members.size();
  const auto groups = request.memory.allocate<Response::Group>(state.groups.size());
  auto members = request.memory.allocate<Response::Member>(member_count);
  if (groups.size() != state.groups.size() || members.size() != member_count)
    return broker.request_manager().protocol_error(request, kNoMemory);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const coord::ConsumerGroupView& view = state.groups[i].view;
    groups[i].error_code = state.groups[i].code;
    groups[i].group_id = view.id;
    if (state.operations && state.groups[i].code == wire::ErrorCode::none)
      groups[i].authorized_operations = state.groups[i].operations;
    if (state.groups[i].code == wire::ErrorCode::group_id_not_found)
      groups[i].error_message = "there is no classic consumer group with this name";
    groups[i].group_state = state.groups[i].code == wire::ErrorCode::none ? to_string(view.phase) : "";
    groups[i].protocol_type = view.protocol_type;
    groups[i].protocol_data = or_empty(view, view.protocol_name);
    for (std::size_t m = 0; m < view.members.size(); ++m) {
      const coord::Member& member = view.members[m];
      members[m].member_id = member.id;
      if (member.instance) members[m].group_instance_id = *member.instance;
      members[m].client_id = member.client_id;
      members[m].client_host = member.client_host;
      // As in Kafka, member metadata and assignments are reported only for a stable consumer group.
      if (view.phase != coord::Phase::stable) continue;
      const auto chosen = std::ranges::find(member.protocols, view.protocol_name, &coord::Protocol::name);
      if (chosen != member.protocols.end()) members[m].member_metadata = chosen->metadata;
      members[m].member_assignment = member.assignment;
    }
    groups[i].members = members.first(view.members.size());
    members = members.subspan(view.members.size());
  }
  Response response;
  response.groups = groups;
  broker.request_manager().respond(request, response);
}

struct DescribeCall final : CoordinatorCall {
  coord::ConsumerGroupView view;
  std::shared_ptr<DescribeState> state;
  std::size_t slot = 0;
  std::int16_t version = 0;

  void begin(coord::Coordinator& coordinator) override {
    if (view.id.empty()) {
      answer.code = wire::ErrorCode::invalid_group_id;
    } else {
      view = coordinator.describe(view.id);
      // A KIP-848 consumer group does not fit this response. Clients must use ConsumerGroupDescribe.
      if (view.assigned_here) view = {{std::move(view.id)}};
      if (view.phase == coord::Phase::dead && version >= 6) answer.code = wire::ErrorCode::group_id_not_found;
    }
    owner->finish(*this);
  }
  void finish(Broker& broker) override {
    const Access access(broker.context(), *request);
    const std::int32_t operations = access.authorized_operations(auth::ResourceType::group, view.id);
    view.id = utf8(view.id);
    for (coord::Member& member : view.members) {
      member.id = utf8(member.id);
      member.client_id = utf8(member.client_id);
      if (member.instance) member.instance = utf8(*member.instance);
    }
    state->groups[slot] = {answer.code, std::move(view), operations};
    if (--state->outstanding == 0) respond_to_describe(broker, *request, *state);
  }
};

// --- ListGroups ----------------------------------------------------------------------------------------

struct ListState {
  std::vector<coord::GroupSummary> groups;
  std::vector<std::string> states;  // state filter; empty matches all
  std::vector<std::string> types;   // type filter; empty matches all
  wire::ErrorCode code = wire::ErrorCode::none;
  std::size_t outstanding = 0;
};

// Compares case-insensitively, as Kafka does for these filters.
bool wanted(const std::vector<std::string>& words, std::string_view word) {
  return words.empty() || std::ranges::any_of(words, [word](const std::string& each) {
           return equals_ignoring_case(each, word);
         });
}

void respond_to_list(Broker& broker, Request& request, const ListState& state) {
  const auto groups = request.memory.allocate<wire::ListGroupsResponse::Group>(state.groups.size());
  if (groups.size() != state.groups.size())
    return broker.request_manager().protocol_error(request, kNoMemory);
  std::size_t count = 0;
  for (const coord::GroupSummary& group : state.groups) {
    const std::string_view phase = to_string(group.phase);
    const std::string_view type = group.assigned_here ? "consumer" : "classic";
    if (!wanted(state.states, phase) || !wanted(state.types, type)) continue;
    groups[count].group_id = group.id;
    groups[count].protocol_type = group.protocol_type;
    groups[count].group_type = type;
    groups[count++].group_state = phase;
  }
  wire::ListGroupsResponse response;
  response.error_code = state.code;
  response.groups = groups.first(count);
  broker.request_manager().respond(request, response);
}

// Lists the consumer groups of one Raft group. A node reports only those that it coordinates.
struct ListCall final : CoordinatorCall {
  std::vector<coord::GroupSummary> groups;
  std::shared_ptr<ListState> state;

  void begin(coord::Coordinator& coordinator) override {
    groups = coordinator.list();
    for (coord::GroupSummary& summary : groups) summary.id = utf8(summary.id);
    owner->finish(*this);
  }
  void finish(Broker& broker) override {
    // NOT_COORDINATOR (16) only means an empty list, but a loading coordinator makes the result incomplete.
    if (answer.code == wire::ErrorCode::coordinator_load_in_progress) state->code = answer.code;
    const Access access(broker.context(), *request);
    const bool sees_all = access.has_on_cluster(auth::Operation::describe);
    std::erase_if(groups, [&](const coord::GroupSummary& group) {
      return !sees_all && !access.shows(auth::ResourceType::group, unescape_client_name(group.id));
    });
    std::ranges::move(groups, std::back_inserter(state->groups));
    if (--state->outstanding == 0) respond_to_list(broker, *request, *state);
  }
};

// --- DeleteGroups --------------------------------------------------------------------------------------

struct DeleteState {
  std::span<wire::DeleteGroupsResponse::Result> results;
  std::size_t outstanding = 0;
};

struct DeleteCall final : CoordinatorCall {
  std::string name;
  std::shared_ptr<DeleteState> state;
  std::size_t slot = 0;

  void begin(coord::Coordinator& coordinator) override { coordinator.remove_group(token(), name); }
  void finish(Broker& broker) override {
    auto& result = state->results[slot];
    result.error_code = answer.code;
    if (answer.code == wire::ErrorCode::non_empty_group)
      result.error_message = "the consumer group has active members";
    if (answer.code == wire::ErrorCode::group_id_not_found)
      result.error_message = "the consumer group does not exist";
    if (--state->outstanding > 0) return;
    wire::DeleteGroupsResponse response;
    response.results = state->results;
    broker.request_manager().respond(*request, response);
  }
};

// --- OffsetDelete --------------------------------------------------------------------------------------

struct OffsetDeleteCall final : CoordinatorCall {
  std::string_view name;
  std::vector<coord::OffsetName> offsets;
  std::vector<wire::ErrorCode> codes;                           // per offset
  std::vector<wire::OffsetDeleteResponse::Partition*> answers;  // per offset
  std::span<wire::OffsetDeleteResponse::Topic> topics;

  void begin(coord::Coordinator& coordinator) override {
    coordinator.forget_offsets(token(), name, offsets, codes);
  }
  void finish(Broker& broker) override {
    wire::OffsetDeleteResponse response;
    response.error_code = answer.code;
    if (answer.code == wire::ErrorCode::none) {
      for (std::size_t i = 0; i < offsets.size(); ++i) {
        const TopicView* const topic = broker.context().cluster().find(offsets[i].topic);
        const bool known = ClusterView::partition(topic, offsets[i].partition) != nullptr;
        answers[i]->error_code = known ? codes[i] : wire::ErrorCode::unknown_topic_or_partition;
      }
      response.topics = topics;
    }
    broker.request_manager().respond(*request, response);
  }
};

}  // namespace

void handle_describe_groups(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::DescribeGroupsRequest>(request);
  if (asked == nullptr) return;
  const auto state = std::make_shared<DescribeState>();
  state->groups.resize(asked->groups.size());
  state->operations = asked->include_authorized_operations;
  state->outstanding = asked->groups.size();
  if (asked->groups.empty()) return respond_to_describe(broker, request, *state);
  const Access access(broker.context(), request);
  // The last iteration may complete the request and free `asked`.
  for (std::size_t i = 0, count = asked->groups.size(); i < count; ++i) {
    auto call = std::make_unique<DescribeCall>();
    call->request = &request;
    const std::string name = unescape_client_name(asked->groups[i]);
    call->view.id = name;
    call->state = state;
    call->slot = i;
    call->version = request.header.version;
    submit(broker, access.check_group(auth::Operation::describe, name), name, std::move(call));
  }
}

void handle_list_groups(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ListGroupsRequest>(request);
  if (asked == nullptr) return;
  const auto state = std::make_shared<ListState>();
  state->states.assign(asked->states_filter.begin(), asked->states_filter.end());
  state->types.assign(asked->types_filter.begin(), asked->types_filter.end());
  state->outstanding = broker.context().options().first_groups();
  for (std::uint32_t id = 0; id < broker.context().options().first_groups(); ++id) {
    auto call = std::make_unique<ListCall>();
    call->request = &request;
    call->state = state;
    submit_coordinator_call(broker.context(), RaftGroupId(id), std::move(call));
  }
}

void handle_delete_groups(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::DeleteGroupsRequest>(request);
  if (asked == nullptr) return;
  const auto state = std::make_shared<DeleteState>();
  state->results = request.memory.allocate<wire::DeleteGroupsResponse::Result>(asked->groups_names.size());
  state->outstanding = asked->groups_names.size();
  if (state->results.size() != state->outstanding)
    return broker.request_manager().protocol_error(request, kNoMemory);
  if (state->outstanding == 0) return broker.request_manager().respond(request, wire::DeleteGroupsResponse{});
  const Access access(broker.context(), request);
  for (std::size_t i = 0, count = asked->groups_names.size(); i < count; ++i) {
    state->results[i].group_id = asked->groups_names[i];
    auto call = std::make_unique<DeleteCall>();
    call->request = &request;
    const std::string name = unescape_client_name(asked->groups_names[i]);
    call->name = name;
    call->state = state;
    call->slot = i;
    submit(broker, access.check_group(auth::Operation::remove, name), name, std::move(call));
  }
}

void handle_offset_delete(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::OffsetDeleteRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<OffsetDeleteCall>();
  call->request = &request;
  call->name = asked->group_id;
  const std::size_t count = count_partitions(asked->topics);
  call->topics = request.memory.allocate<wire::OffsetDeleteResponse::Topic>(asked->topics.size());
  const auto partitions = request.memory.allocate<wire::OffsetDeleteResponse::Partition>(count);
  if (call->topics.size() != asked->topics.size() || partitions.size() != count)
    return broker.request_manager().protocol_error(request, kNoMemory);
  const Access access(broker.context(), request);
  std::size_t at = 0;
  for (std::size_t t = 0; t < asked->topics.size(); ++t) {
    const auto& topic = asked->topics[t];
    const wire::ErrorCode rejection = access.check_topic(auth::Operation::read, topic.name);
    call->topics[t].name = topic.name;
    call->topics[t].partitions = partitions.subspan(at, topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      wire::OffsetDeleteResponse::Partition& answer = partitions[at++];
      answer.partition_index = partition.partition_index;
      answer.error_code = rejection;
      if (rejection != wire::ErrorCode::none) continue;
      call->offsets.push_back({topic.name, partition.partition_index});
      call->answers.push_back(&answer);
    }
  }
  submit(broker, access.check_group(auth::Operation::remove, asked->group_id), asked->group_id,
         std::move(call));
}

}  // namespace esc::broker
