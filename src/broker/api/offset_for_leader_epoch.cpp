// Handles OffsetForLeaderEpoch, which returns the end offset of a leader epoch. Consumers use it to detect
// truncation of a partition log (KIP-320).
#include "esc/wire/api/offset_for_leader_epoch.h"

#include "../core/scatter.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

struct EpochItem : PartitionItem {
  std::int32_t current_epoch = -1;
  std::int32_t epoch = 0;
  replica::EpochEnd found;
  wire::OffsetForLeaderEpochResponse::Partition* answer = nullptr;
  EpochItem* next = nullptr;
};
using EpochPart = Part<EpochItem>;

struct EpochState : Scatter<EpochPart> {
  wire::OffsetForLeaderEpochResponse response;
};

void visit(EpochPart&, EpochItem& item);
void finish_epochs(Broker& broker, Request& request);

}  // namespace

void handle_offset_for_leader_epoch(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::OffsetForLeaderEpochRequest>(request);
  if (asked == nullptr) return;
  using Asked = wire::OffsetForLeaderEpochRequest::Partition;
  std::optional<auth::Operation> needed = auth::Operation::describe;
  if (Access(broker.context(), request).has_on_cluster(auth::Operation::cluster_action)) needed.reset();
  auto* const state =
      scatter_partitions<EpochState>(broker.context(), request, asked->topics, needed,
                                     [](const Asked& partition, EpochItem& item, const TopicView*) {
                                       item.current_epoch = partition.current_leader_epoch;
                                       item.epoch = partition.leader_epoch;
                                     });
  if (state == nullptr) return broker.request_manager().protocol_error(request, "no memory for the request");
  state->send<&visit_items<EpochPart, &visit>, &finish_epochs>(broker.context().router(), request);
}

namespace {

void finish_epochs(Broker& broker, Request& request) {
  const auto& state = *static_cast<EpochState*>(request.state);
  for (const EpochItem& item : state.items) {
    item.answer->error_code = item.code;
    item.answer->leader_epoch = item.found.epoch;
    item.answer->end_offset = item.found.end.value();
  }
  broker.request_manager().respond(request, state.response);
}

void visit(EpochPart&, EpochItem& item) {
  const replica::RaftGroup& group = *item.replica;
  const replica::Partition* partition = group.find(item.partition);
  item.code = check_reader(group, partition != nullptr, item.current_epoch);
  if (item.code == wire::ErrorCode::none) item.found = group.end_of_epoch(*partition, item.epoch);
}

}  // namespace
}  // namespace esc::broker
