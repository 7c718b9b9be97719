// Handles DeleteRecords, which advances a partition's log start offset on all replicas.
#include "esc/wire/api/delete_records.h"

#include "../core/scatter.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::int64_t kAllRecords = -1;  // up to the high watermark

struct DeleteItem;
using DeletePart = Part<DeleteItem>;

struct DeleteItem : PartitionItem, replica::CommitWaiter {
  Offset start;
  bool deletes = false;  // the topic's cleanup.policy has `delete`
  replica::MirrorState mirror_state;
  DeletePart* call = nullptr;
  wire::DeleteRecordsResponse::Partition* answer = nullptr;
  DeleteItem* next = nullptr;
};

struct DeleteRecordsState : Scatter<DeletePart> {
  wire::DeleteRecordsResponse response;
};

wire::ErrorCode code_of_delete(Errc code);
void on_start_committed(replica::CommitWaiter& waiter, Errc code);
void visit(DeletePart& call, DeleteItem& item);
void finish_delete(Broker& broker, Request& request);

}  // namespace

void handle_delete_records(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DeleteRecordsRequest>(request);
  if (asked == nullptr) return;
  using Asked = wire::DeleteRecordsRequest::Partition;
  auto* const state = scatter_partitions<DeleteRecordsState>(
      broker.context(), request, asked->topics, auth::Operation::remove,
      [](const Asked& partition, DeleteItem& item, const TopicView* topic) {
        item.start = Offset(partition.offset);
        item.deletes = topic != nullptr && topic->settings.cleanup_delete;
        if (topic != nullptr) item.mirror_state = mirror_state_of(*topic->topic);
      });
  if (state == nullptr) return broker.request_manager().protocol_error(request, "no memory for the request");
  state->send<&visit_items<DeletePart, &visit>, &finish_delete>(broker.context().router(), request);
}

namespace {

void finish_delete(Broker& broker, Request& request) {
  const auto& state = *static_cast<DeleteRecordsState*>(request.state);
  for (const DeleteItem& item : state.items) {
    item.answer->error_code = item.code;
    item.answer->low_watermark = item.code == wire::ErrorCode::none ? item.start.value() : -1;
  }
  broker.request_manager().respond(request, state.response);
}

void visit(DeletePart& call, DeleteItem& item) {
  replica::RaftGroup& group = *item.replica;
  const replica::Partition* partition = group.find(item.partition);
  item.code = check_reader(group, partition != nullptr, -1);
  if (item.code == wire::ErrorCode::none) item.code = check_writer(group, *partition, item.mirror_state);
  if (item.code != wire::ErrorCode::none) return;
  if (!item.deletes) {  // deletion could remove the latest value of a key
    item.code = wire::ErrorCode::policy_violation;
    return;
  }
  if (item.start == Offset(kAllRecords)) item.start = partition->high_watermark();
  if (item.start < Offset(0) || item.start > partition->high_watermark()) {
    item.code = wire::ErrorCode::offset_out_of_range;
    return;
  }
  if (item.start <= partition->log_start_offset()) {
    item.start = partition->log_start_offset();
    return;
  }
  const auto index = group.propose_log_start(item.partition, item.start);
  if (!index) {
    item.code = code_of_delete(index.error());
    return;
  }
  item.call = &call;
  group.expect(item, *index);
  item.done = &on_start_committed;
  ++call.waiting;
  group.wait_committed(item);
}

void on_start_committed(replica::CommitWaiter& waiter, Errc code) {
  auto& item = static_cast<DeleteItem&>(waiter);
  item.code = code_of_delete(code);
  item.call->visited();
}

wire::ErrorCode code_of_delete(Errc code) {
  if (code == Errc::ok) return wire::ErrorCode::none;
  if (code == Errc::busy) return wire::ErrorCode::request_timed_out;
  return code == Errc::not_leader ? wire::ErrorCode::not_leader_or_follower
                                  : wire::ErrorCode::kafka_storage_error;
}

}  // namespace
}  // namespace esc::broker
