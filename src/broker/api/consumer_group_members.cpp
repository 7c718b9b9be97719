// Handles JoinGroup, SyncGroup, Heartbeat and LeaveGroup by passing them to the consumer group's coordinator.
#include <string>
#include <type_traits>

#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../requests/respond.h"
#include "handlers.h"
#include "member_names.h"

namespace esc::broker {
namespace {

std::optional<std::string_view> view(const std::optional<std::string>& text) {
  return text ? std::optional<std::string_view>(*text) : std::nullopt;
}

// A call whose response waits for the other members, possibly for minutes.
struct WaitingCall : CoordinatorCall {
  Index authorization_known;  // authorization_changed_at() when the request was authorized

  // Authorizes the client again after the wait and replaces the response if access is denied. Returns false
  // if recheck_client() has closed the connection.
  [[nodiscard]] bool reauthorize(Broker& broker, std::string_view group_id) {
    CoreContext& context = broker.context();
    if (!recheck_client(context, broker.request_manager(), *request)) return false;
    if (answer.code != wire::ErrorCode::none ||
        context.cluster().authorization_changed_at() == authorization_known)
      return true;
    const auto rejection = Access(context, *request).check_group(auth::Operation::read, group_id);
    if (rejection != wire::ErrorCode::none) {
      answer = {};
      answer.code = rejection;
    }
    return true;
  }
};

// --- JoinGroup ----------------------------------------------------------------------------------

struct JoinCall final : WaitingCall {
  const wire::JoinGroupRequest* asked = nullptr;
  std::int16_t version = 0;
  MemberNames names;

  void begin(coord::Coordinator& coordinator) override {
    const coord::JoinContext context{version, names.client_id, names.client_host, names.unique};
    coordinator.join(token(), *asked, context);
  }

  void finish(Broker& broker) override {
    if (!reauthorize(broker, asked->group_id)) return;
    const auto members = request->memory.allocate<wire::JoinGroupResponse::Member>(answer.members.size());
    if (members.data() == nullptr && !answer.members.empty())
      return broker.request_manager().protocol_error(*request, "no memory for the JoinGroup response");
    for (std::size_t i = 0; i < members.size(); ++i) {
      members[i].member_id = answer.members[i].id;
      members[i].group_instance_id = view(answer.members[i].instance);
      members[i].metadata = answer.members[i].metadata;
    }
    wire::JoinGroupResponse response;
    response.error_code = answer.code;
    response.generation_id = answer.generation;
    response.protocol_type = view(answer.protocol_type);
    response.protocol_name = view(answer.protocol_name);
    response.leader = answer.leader;
    response.skip_assignment = answer.skip_assignment;
    response.member_id = answer.member_id;
    if (answer.code != wire::ErrorCode::none && answer.member_id.empty())
      response.member_id = asked->member_id;
    response.members = members;
    broker.request_manager().respond(*request, response);
  }
};

// --- SyncGroup -----------------------------------------------------------------------------------------

struct SyncCall final : WaitingCall {
  const wire::SyncGroupRequest* asked = nullptr;

  void begin(coord::Coordinator& coordinator) override { coordinator.sync(token(), *asked); }
  void finish(Broker& broker) override {
    if (!reauthorize(broker, asked->group_id)) return;
    wire::SyncGroupResponse response;
    // The Java client's poll() throws on COORDINATOR_LOAD_IN_PROGRESS (14), so make the member rejoin
    // instead.
    const bool loading = answer.code == wire::ErrorCode::coordinator_load_in_progress;
    response.error_code = loading ? wire::ErrorCode::rebalance_in_progress : answer.code;
    response.protocol_type = view(answer.protocol_type);
    response.protocol_name = view(answer.protocol_name);
    response.assignment = answer.assignment;
    broker.request_manager().respond(*request, response);
  }
};

// --- Heartbeat -----------------------------------------------------------------------------------------

struct HeartbeatCall final : CoordinatorCall {
  const wire::HeartbeatRequest* asked = nullptr;

  void begin(coord::Coordinator& coordinator) override {
    answer.code = coordinator.heartbeat(*asked);
    owner->finish(*this);
  }
  void finish(Broker& broker) override {
    wire::HeartbeatResponse response;
    // aiokafka stops sending heartbeats after COORDINATOR_LOAD_IN_PROGRESS (14). Reporting success is safe,
    // because a new coordinator restarts all session timers.
    const bool loading = answer.code == wire::ErrorCode::coordinator_load_in_progress;
    response.error_code = loading ? wire::ErrorCode::none : answer.code;
    broker.request_manager().respond(*request, response);
  }
};

// --- LeaveGroup ----------------------------------------------------------------------------------------

struct LeaveCall final : CoordinatorCall {
  const wire::LeaveGroupRequest* asked = nullptr;
  std::int16_t version = 0;
  std::vector<wire::ErrorCode> codes;

  void begin(coord::Coordinator& coordinator) override {
    answer.code = coordinator.leave(*asked, version, codes);
    owner->finish(*this);
  }
  void finish(Broker& broker) override {
    const auto members = request->memory.allocate<wire::LeaveGroupResponse::Member>(codes.size());
    if (members.data() == nullptr && !codes.empty())
      return broker.request_manager().protocol_error(*request, "no memory for the LeaveGroup response");
    for (std::size_t i = 0; i < members.size(); ++i) {
      members[i].member_id = asked->members[i].member_id;
      members[i].group_instance_id = asked->members[i].group_instance_id;
      members[i].error_code = codes[i];
    }
    wire::LeaveGroupResponse response;
    response.error_code = answer.code;
    response.members = members;
    broker.request_manager().respond(*request, response);
  }
};

// Decodes the request and creates its call. Returns null if the request was rejected.
template <class CallType, class Message>
std::unique_ptr<CallType> make_call(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return nullptr;
  const auto* asked = broker.request_manager().decode<Message>(request);
  if (asked == nullptr) return nullptr;
  auto call = std::make_unique<CallType>();
  call->request = &request;
  call->asked = asked;
  return call;
}

// Checks the Read permission on the consumer group and sends the call to the coordinator.
template <class CallType>
void submit(Broker& broker, std::unique_ptr<CallType> call) {
  const std::string_view group = call->asked->group_id;
  const Access access(broker.context(), *call->request);
  if constexpr (std::is_base_of_v<WaitingCall, CallType>)
    call->authorization_known = broker.context().cluster().authorization_changed_at();
  call->answer.code = access.check_group(auth::Operation::read, group);
  if (call->answer.code != wire::ErrorCode::none) return call->finish(broker);
  submit_coordinator_call(broker.context(), group, std::move(call));
}

}  // namespace

void handle_join_group(Broker& broker, Request& request) {
  auto call = make_call<JoinCall, wire::JoinGroupRequest>(broker, request);
  if (call == nullptr) return;
  call->version = request.header.version;
  call->names = member_names(broker, request);
  submit(broker, std::move(call));
}

void handle_sync_group(Broker& broker, Request& request) {
  auto call = make_call<SyncCall, wire::SyncGroupRequest>(broker, request);
  if (call != nullptr) submit(broker, std::move(call));
}

void handle_heartbeat(Broker& broker, Request& request) {
  auto call = make_call<HeartbeatCall, wire::HeartbeatRequest>(broker, request);
  if (call != nullptr) submit(broker, std::move(call));
}

void handle_leave_group(Broker& broker, Request& request) {
  auto call = make_call<LeaveCall, wire::LeaveGroupRequest>(broker, request);
  if (call == nullptr) return;
  call->version = request.header.version;
  submit(broker, std::move(call));
}

}  // namespace esc::broker
