#include "metadata_receiver.h"

#include <algorithm>
#include <utility>

#include "../core/settings.h"
#include "../requests/clients.h"

namespace esc::broker {

namespace {

// An old catalog without a node list leaves the configured nodes in the view, and these may be too many.
raft::Configuration staying_nodes(const ClusterView& cluster) {
  raft::Configuration members;
  if (cluster.nodes().size() > raft::kVotersMax) return members;
  for (const NodeView& node : cluster.nodes()) {
    if (!node.record.leaving) members.voters.push_back(node.record.node);
  }
  return members;
}

}  // namespace

void MetadataReceiver::receive(MetadataCall& call) {
  const catalog::Update& change = *call.shared;
  if (change.is_snapshot) {
    const Status status = context_.cluster().load(change.bytes);
    ESC_ASSERT_MSG(status.has_value(), "cannot decode the catalog that this process encoded");
    adopt_settings();
    notify_all_partitions();
    budgets_.update_all();
  } else {
    ClusterChange applied = context_.cluster().apply(change.index, change.bytes);
    if (context_.options().injected_bug == InjectedBug::old_acls_stay) context_.cluster().keep_old_acls();
    if ((applied.node_settings && adopt_settings()) || applied.promoted) notify_all_partitions();
    if (applied.users) clients_.users_changed();
    if (const TopicView* view = context_.cluster().find(applied.topic)) notify_partitions(*view);
    budgets_.update(applied.topic);
    reconciler_.cluster_changed(std::move(applied));
  }
  notify_groups();
  call.version = reconciler_.version();
  received_.push_back(&call);
}

bool MetadataReceiver::adopt_settings() {
  const bool new_defaults = context_.adopt_settings();
  clients_.watch_idle();
  clients_.users_changed();  // the administrators may have changed
  return new_defaults;
}

void MetadataReceiver::on_partition(replica::Partition& partition) {
  if (partition.deleted()) return;
  if (const TopicView* view = context_.cluster().find(partition.identity().topic_id)) {
    apply_to(*view, partition);
  }
}

std::uint32_t MetadataReceiver::do_work() {
  context_.cluster().route_split();
  raise_levels();
  std::uint32_t work = reconciler_.do_work();
  while (!received_.empty() && levels_settled() && reconciler_.settled(received_.front()->version)) {
    MetadataCall& call = *received_.front();
    received_.pop_front();
    context_.router().reply(call);
    ++work;
  }
  return work;
}

// Applies the topic's settings on followers too, because each replica compacts independently. Around a split,
// a partition may still or already be in another Raft group than the view shows.
void MetadataReceiver::notify_partitions(const TopicView& view) {
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    for (const catalog::PartitionAssignment& assignment : view.topic->partitions) {
      if (replica::Partition* const partition = group->find(assignment.id)) apply_to(view, *partition);
    }
  }
}

void MetadataReceiver::notify_all_partitions() {
  for (const auto& [name, view] : context_.cluster().topics()) notify_partitions(view);
  reconciler_.cluster_changed();
}

void MetadataReceiver::on_group_added(replica::RaftGroup& group) {
  group.confirm_placement(Term(0));  // makes its leader wait for PlacementChecks
  // At startup, the catalog arrives after the Raft groups.
  if (reconciler_.version() > 0 && context_.options().injected_bug != InjectedBug::added_group_uninformed)
    notify_group(group, true);
}

void MetadataReceiver::notify_groups() {
  const std::uint64_t version = context_.cluster().nodes_version();
  const bool new_nodes = std::exchange(nodes_version_, version) != version;
  for (replica::RaftGroup* const group : context_.local_groups()) notify_group(*group, new_nodes);
  if (new_nodes && context_.is_controller_core()) warn_if_leaving();
}

void MetadataReceiver::notify_group(replica::RaftGroup& group, bool new_nodes) {
  const ClusterView& cluster = context_.cluster();
  if (new_nodes) group.set_nodes(cluster.catalog().nodes());
  group.set_copy_rate(context_.options().copy_bytes_per_second);
  group.set_preferred_leader(cluster.chosen_leader(group.id()));
  const catalog::Split* const split = cluster.catalog().split();
  group.set_splits_finished_below(split != nullptr ? split->child
                                                   : RaftGroupId(cluster.catalog().groups().groups));
  const std::uint32_t id = group.id().value();
  const Placement* const placement = cluster.catalog().placement(group.id());
  // After a forced reconfiguration, the catalog may lack a placement of the saved layout.
  group.set_placement(placement != nullptr ? *placement : Placement());
  if (placement != nullptr) {
    group.set_initial_voters({});  // the Raft group has a history
  } else if (id >= context_.options().first_groups() && id < cluster.catalog().groups().groups) {
    // A Raft group added after bootstrap gets its voters only from a catalog recent enough to include it.
    group.set_initial_voters(staying_nodes(cluster));
  }
}

void MetadataReceiver::warn_if_leaving() {
  const NodeList& nodes = context_.cluster().catalog().nodes();
  const NodeRecord* own = nodes.find(context_.options().node);
  // A joining node replays older node lists that do not include it.
  const bool removed = std::ranges::find(nodes.removed, context_.options().node) != nodes.removed.end();
  if (own != nullptr ? !own->leaving : !removed) return;
  context_.log().warn(
      own != nullptr ? "node_leaves" : "node_removed",
      {{"node", context_.options().node},
       {"cause",
        own != nullptr ? "this node is being decommissioned" : "this node was removed from the cluster"},
       {"fix",
        "stop this node when esctl node list no longer shows it; to add it again, run esctl node add"}});
}

void MetadataReceiver::raise_levels() {
  const FeatureLevel level = context_.cluster().level();
  for (replica::RaftGroup* const group : context_.local_groups()) {
    if (group->level() < level) group->raise_level(level);
  }
}

bool MetadataReceiver::levels_settled() const {
  return std::ranges::none_of(context_.local_groups(), [this](const replica::RaftGroup* group) {
    return group->leading() && group->level() < context_.cluster().level();
  });
}

}  // namespace esc::broker
