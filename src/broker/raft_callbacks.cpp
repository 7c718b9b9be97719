// Implements replica::RaftGroupObserver by passing each callback to the responsible broker component.
#include "admin/audit_topic.h"
#include "admin/catalog_follower.h"
#include "admin/metadata_receiver.h"
#include "cluster/catalog_waiters.h"
#include "cluster/quorum_status.h"
#include "cluster/replica_watch.h"
#include "core/every_core.h"
#include "core/service_router.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/broker.h"
#include "esc/controller/controller.h"
#include "esc/peer/services.h"
#include "groups/coordinators.h"
#include "produce/producer_ids.h"
#include "transactions/transactions.h"

namespace esc::broker {
namespace {

// Version 1 predates consumer groups. It consists of the catalog alone, which starts with its own version, 1.
constexpr std::uint32_t kMetadataVersion = 2;
constexpr std::uint32_t kWithTransactions = 3;  // written only if there is transaction state

Status evaluate(bool known, RaftGroupId group, Index index) {
  if (known) return {};
  return fail(Errc::unsupported, "entry " + std::to_string(index.value()) + " of Raft group " +
                                     std::to_string(group.value()) +
                                     " is a command that this release (" ESC_VERSION
                                     ") does not support; start the newer release that wrote it");
}

}  // namespace

Status Broker::on_metadata(RaftGroupId, Index index, ByteView command) {
  return evaluate(committed_catalog_->apply(index, command), catalog::kCatalogGroup, index);
}

Status Broker::on_coordinator(RaftGroupId group, Index index, WallMs timestamp, ByteView command) {
  return evaluate(coordinators_->on_committed(group, index, timestamp, command), group, index);
}

Status Broker::on_transactional_id(RaftGroupId group, Index index, WallMs timestamp, ByteView command) {
  return evaluate(transactions_->on_committed(group, index, timestamp, command), group, index);
}

void Broker::on_branch_ended(RaftGroupId group, Index index, WallMs timestamp, std::int64_t producer,
                             txn::Verdict verdict) {
  coordinators_->of(group).end_transaction(index, timestamp, producer, verdict == txn::Verdict::commit);
}

void Broker::save_metadata(RaftGroupId group, std::vector<std::byte>& out) {
  std::vector<std::byte> part;
  if (group == catalog::kCatalogGroup) committed_catalog_->state().save(part);
  std::vector<std::byte> ids;
  transactions_->save(group, ids);
  ByteWriter writer(out);
  writer.number(ids.empty() ? kMetadataVersion : kWithTransactions);
  writer.blob(part);
  part.clear();
  coordinators_->save(group, part);
  writer.blob(part);
  if (!ids.empty()) writer.blob(ids);
}

void Broker::begin_saving_metadata(RaftGroupId group, StateRecords& out, bool everything) {
  if (group == catalog::kCatalogGroup) committed_catalog_->save(out, everything);
  coordinators_->begin_saving(group, out, everything);
  transactions_->begin_saving(group, out, everything);
}

bool Broker::save_some_metadata(RaftGroupId group) {
  return coordinators_->save_some(group) && transactions_->save_some(group);
}

Status Broker::load_metadata(RaftGroupId group, ByteView state) {
  if (state.empty()) return {};
  ByteReader reader(state);
  const auto version = reader.number<std::uint32_t>();
  if (version < kMetadataVersion && group == catalog::kCatalogGroup) return committed_catalog_->load(state);
  if (version != kMetadataVersion && version != kWithTransactions) {
    return fail(Errc::unsupported,
                "the metadata in the checkpoint has version " + std::to_string(version) +
                    ", but this build reads only versions 2 and 3; use the build that wrote it");
  }
  const ByteView catalog = reader.blob();
  const ByteView groups = reader.blob();
  const ByteView ids = version == kWithTransactions ? reader.blob() : ByteView();
  if (!reader.at_end()) return fail(Errc::corruption, "cannot decode the metadata in the checkpoint");
  if (group == catalog::kCatalogGroup) {
    if (Status status = committed_catalog_->load(catalog); !status) return status;
  }
  if (Status status = transactions_->load(group, ids); !status) return status;
  return groups.empty() ? Status{} : coordinators_->load(group, groups);
}

void Broker::on_partition(RaftGroupId, replica::Partition& partition) {
  metadata_receiver_->on_partition(partition);
}

void Broker::on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) {
  service_router_->receive({.address = {group, from}, .service = service}, payload);
}

void Broker::serve(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload) {
  switch (caller.service.kind) {
    case peer::kServiceProducerIdRequest:
      return producer_ids_->on_request(group, caller, context_.env().clock.now());
    case peer::kServiceAudit: return audit_topic_->store(group, caller, payload);
    case peer::kServiceOffsetRead: return coordinators_->forwarded_reads().on_request(group, caller, payload);
    case peer::kServiceInSync:
      return replica_watch_->on_in_sync(group.id(), caller.address.node, caller.service.tag, payload);
    case peer::kServiceBalance: return group.hurry_balance();
    case peer::kServiceTransactions: return transactions_->on_messages(group.id(), payload);
    case peer::kServiceQuorumRequest: return report_quorum(context_, rpc(), group, caller);
    case peer::kServiceForwardedRequest: return catalog_waiters_->on_request(caller, payload);
    default: break;
  }
  if (group.id() == catalog::kCatalogGroup && catalog_follower_->started())
    controller_->serve(caller, payload);
}

void Broker::on_leading(RaftGroupId group, Term term) {
  announce_leader(group, context_.options().node, term);
}

void Broker::on_leader_changed(RaftGroupId group, NodeId leader, Term term) {
  // on_leading() announces this node later, when it is ready to assign offsets.
  const bool self = leader == context_.options().node;
  announce_leader(group, self ? NodeId(0) : leader, term);
}

void Broker::announce_leader(RaftGroupId group, NodeId leader, Term term) {
  const LeaderView& known = context_.cluster().group(group);
  LeaderView view = known;
  if (leader != NodeId(0) && (leader != view.last_leader || view.leader == NodeId(0))) {
    view.previous_leader = view.last_leader;
    view.last_leader = leader;
    view.elected_at = context_.env().clock.now();
  }
  if (leader == NodeId(0) && view.leader != NodeId(0)) view.lost_at = context_.env().clock.now();
  view.leader = leader;
  view.term = term;
  notify_every_core<Broker>(context_.router(), [group, view](Broker& target) {
    target.context().router().group_table().set_leader(group, view);
    target.rpc().on_leader_changed(group);
  });
}

}  // namespace esc::broker
