// Handles ConsumerGroupHeartbeat and ConsumerGroupDescribe, the consumer group protocol with server-side
// assignment (KIP-848).
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "esc/base/text.h"
#include "esc/wire/api/consumer_group_describe.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "handlers.h"
#include "member_names.h"

namespace esc::broker {
namespace {

constexpr std::string_view kNoHeartbeatMemory = "no memory for the consumer group response";

wire::NullableString text_or_null(const std::string& text) {
  return text.empty() ? wire::NullableString() : wire::NullableString(text);
}

// Converts partition lists to their wire form, grouped by topic.
template <class Topic>
class PartitionLists {
 public:
  explicit PartitionLists(Request& request) : request_(request) {}

  std::span<Topic> of(const coord::Partitions& partitions) {
    std::size_t count = 0;
    for (std::size_t i = 0; i < partitions.size(); ++i)
      count += i == 0 || partitions[i].topic != partitions[i - 1].topic ? 1 : 0;
    const auto topics = request_.memory.allocate<Topic>(count);
    const auto indexes = request_.memory.allocate<std::int32_t>(partitions.size());
    failed_ = failed_ || topics.size() != count || indexes.size() != partitions.size();
    if (failed_) return {};
    std::size_t at = 0;
    for (Topic& topic : topics) {
      const std::size_t first = at;
      topic.topic_id = partitions[at].topic;
      for (; at < partitions.size() && partitions[at].topic == topic.topic_id; ++at)
        indexes[at] = partitions[at].index;
      topic.partitions = indexes.subspan(first, at - first);
    }
    return topics;
  }
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  Request& request_;
  bool failed_ = false;
};

// --- ConsumerGroupHeartbeat ----------------------------------------------------------------------------

struct ConsumerHeartbeatCall final : CoordinatorCall {
  const wire::ConsumerGroupHeartbeatRequest* asked = nullptr;
  std::int16_t version = 0;
  MemberNames names;
  coord::Viewer viewer;

  void begin(coord::Coordinator& coordinator) override {
    const coord::JoinContext context{version, names.client_id, names.client_host, names.unique, viewer};
    coordinator.consumer_heartbeat(token(), *asked, context);
  }

  void finish(Broker& broker) override {
    wire::ConsumerGroupHeartbeatResponse response;
    const std::string message = utf8(answer.message);
    response.error_code = answer.code;
    response.error_message = text_or_null(message);
    if (answer.code == wire::ErrorCode::none) {
      response.member_id = answer.member_id;
      response.member_epoch = answer.generation;
      response.heartbeat_interval_ms = answer.heartbeat_interval_ms;
    }
    PartitionLists<wire::HeartbeatAssignment::TopicPartitions> lists(*request);
    if (answer.partitions)
      response.assignment = wire::HeartbeatAssignment{.topic_partitions = lists.of(*answer.partitions)};
    if (lists.failed()) return broker.request_manager().protocol_error(*request, kNoHeartbeatMemory);
    broker.request_manager().respond(*request, response);
  }
};

// --- ConsumerGroupDescribe -----------------------------------------------------------------------------

using Described = wire::ConsumerGroupDescribeResponse;

struct ConsumerDescribeState {
  std::vector<coord::ConsumerGroupView> groups;
  std::vector<wire::ErrorCode> codes;
  std::vector<std::int32_t> operations;  // authorized operations; empty if not requested
  std::size_t outstanding = 0;
};

// Fills in the description of a consumer group. describe() returns false if allocation fails.
class Describer {
 public:
  Describer(const ClusterView& cluster, Request& request)
      : cluster_(cluster), request_(request), lists_(request) {}

  bool describe(const coord::ConsumerGroupView& view, Described::Group& group) {
    group.group_state = to_string(view.phase);
    group.group_epoch = view.generation;
    group.assignment_epoch = view.assigned_epoch;
    group.assignor_name = view.assignor;
    const auto members = request_.memory.allocate<Described::Member>(view.consumers.size());
    if (members.size() != view.consumers.size()) return false;
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (!describe(view.consumers[i], members[i])) return false;
    }
    group.members = members;
    return true;
  }

 private:
  bool describe(const coord::ConsumerView& member, Described::Member& told) {
    told.member_id = member.id;
    if (member.instance) told.instance_id = *member.instance;
    if (member.rack) told.rack_id = *member.rack;
    told.member_epoch = member.epoch;
    told.client_id = member.client_id;
    told.client_host = member.client_host;
    const auto topics = request_.memory.allocate<wire::String>(member.topics.size());
    if (topics.size() != member.topics.size()) return false;
    std::ranges::copy(member.topics, topics.begin());
    told.subscribed_topic_names = topics;
    told.subscribed_topic_regex = std::string_view(member.pattern);
    told.assignment.topic_partitions = named(member.assigned);
    told.target_assignment.topic_partitions = named(member.target);
    told.member_type = member.classic() ? 0 : 1;
    return !lists_.failed();
  }
  std::span<Described::TopicPartitions> named(const coord::Partitions& partitions) {
    const auto topics = lists_.of(partitions);
    for (Described::TopicPartitions& topic : topics) {
      const catalog::Topic* known = cluster_.catalog().find(TopicId(topic.topic_id.bytes));
      if (known != nullptr) topic.topic_name = known->name;
    }
    return topics;
  }

  const ClusterView& cluster_;
  Request& request_;
  PartitionLists<Described::TopicPartitions> lists_;
};

void respond_to_describe(Broker& broker, Request& request, const ConsumerDescribeState& state) {
  const auto groups = request.memory.allocate<Described::Group>(state.groups.size());
  bool room = groups.size() == state.groups.size();
  Describer describer(broker.context().cluster(), request);
  for (std::size_t i = 0; room && i < groups.size(); ++i) {
    groups[i].error_code = state.codes[i];
    groups[i].group_id = state.groups[i].id;
    if (!state.operations.empty() && state.codes[i] == wire::ErrorCode::none)
      groups[i].authorized_operations = state.operations[i];
    if (state.codes[i] == wire::ErrorCode::group_id_not_found)
      groups[i].error_message = "the consumer group does not exist or uses the classic protocol";
    if (state.codes[i] == wire::ErrorCode::none) room = describer.describe(state.groups[i], groups[i]);
  }
  if (!room) return broker.request_manager().protocol_error(request, kNoHeartbeatMemory);
  Described response;
  response.groups = groups;
  broker.request_manager().respond(request, response);
}

struct ConsumerDescribeCall final : CoordinatorCall {
  coord::ConsumerGroupView view;
  std::shared_ptr<ConsumerDescribeState> state;
  std::size_t slot = 0;

  void begin(coord::Coordinator& coordinator) override {
    view = coordinator.describe(view.id);
    if (view.id.empty()) {
      answer.code = wire::ErrorCode::invalid_group_id;
    } else if (!view.assigned_here) {
      answer.code = wire::ErrorCode::group_id_not_found;
    }
    owner->finish(*this);
  }
  void finish(Broker& broker) override {
    const Access access(broker.context(), *request);
    if (answer.code == wire::ErrorCode::none && !may_see_topics(broker.context().cluster(), access))
      answer.code = wire::ErrorCode::topic_authorization_failed;
    if (!state->operations.empty())
      state->operations[slot] = access.authorized_operations(auth::ResourceType::group, view.id);
    view.id = utf8(view.id);
    for (coord::ConsumerView& member : view.consumers) {
      member.id = utf8(member.id);
      member.client_id = utf8(member.client_id);
      member.pattern = utf8(member.pattern);
      if (member.instance) member.instance = utf8(*member.instance);
      if (member.rack) member.rack = utf8(*member.rack);
      for (std::string& topic : member.topics) topic = utf8(topic);
    }
    state->codes[slot] = answer.code;
    state->groups[slot] = std::move(view);
    if (--state->outstanding == 0) respond_to_describe(broker, *request, *state);
  }

 private:
  // As in Kafka, a client sees a consumer group only if it may describe all of the assigned topics.
  [[nodiscard]] bool may_see_topics(const ClusterView& cluster, const Access& access) const {
    const auto sees = [&](const coord::Partitions& partitions) {
      const wire::Uuid* seen = nullptr;
      for (const auto& partition : partitions) {
        if (seen != nullptr && *seen == partition.topic) continue;
        seen = &partition.topic;
        const catalog::Topic* const topic = cluster.catalog().find(TopicId(partition.topic.bytes));
        if (topic != nullptr &&
            access.check_topic(auth::Operation::describe, topic->name) != wire::ErrorCode::none)
          return false;
      }
      return true;
    };
    return std::ranges::all_of(view.consumers, [&](const coord::ConsumerView& member) {
      return sees(member.assigned) && sees(member.target);
    });
  }
};

// Returns the first denial. It checks all topics, so that each missing permission is reported.
wire::ErrorCode check_member(const Access& access, const wire::ConsumerGroupHeartbeatRequest& asked) {
  wire::ErrorCode code = access.check_group(auth::Operation::read, asked.group_id);
  if (!asked.subscribed_topic_names) return code;
  for (const std::string_view topic : *asked.subscribed_topic_names) {
    const wire::ErrorCode denial = access.check_topic(auth::Operation::describe, topic);
    if (code == wire::ErrorCode::none) code = denial;
  }
  return code;
}

}  // namespace

void handle_consumer_group_heartbeat(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::ConsumerGroupHeartbeatRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<ConsumerHeartbeatCall>();
  call->request = &request;
  call->asked = asked;
  call->version = request.header.version;
  call->names = member_names(broker, request);
  if (const ClientIdentity& client = request.client(); !client.administrator)
    call->viewer = {client.principal, client.host, client.groups};
  call->answer.code = check_member(Access(broker.context(), request), *asked);
  if (call->answer.code != wire::ErrorCode::none) return call->finish(broker);
  submit_coordinator_call(broker.context(), asked->group_id, std::move(call));
}

void handle_consumer_group_describe(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::ConsumerGroupDescribeRequest>(request);
  if (asked == nullptr) return;
  const auto state = std::make_shared<ConsumerDescribeState>();
  state->groups.resize(asked->group_ids.size());
  state->codes.resize(asked->group_ids.size());
  state->outstanding = asked->group_ids.size();
  if (asked->include_authorized_operations) state->operations.resize(asked->group_ids.size());
  if (asked->group_ids.empty()) return respond_to_describe(broker, request, *state);
  const Access access(broker.context(), request);
  // The last iteration may complete the request and free `asked`.
  for (std::size_t i = 0, count = asked->group_ids.size(); i < count; ++i) {
    auto call = std::make_unique<ConsumerDescribeCall>();
    call->request = &request;
    const std::string name = unescape_client_name(asked->group_ids[i]);
    call->view.id = name;
    call->state = state;
    call->slot = i;
    call->answer.code = access.check_group(auth::Operation::describe, name);
    if (call->answer.code != wire::ErrorCode::none)
      call->finish(broker);
    else
      submit_coordinator_call(broker.context(), name, std::move(call));
  }
}

}  // namespace esc::broker
