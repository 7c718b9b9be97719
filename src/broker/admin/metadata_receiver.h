// Applies changes of the catalog (the cluster metadata) to one core's cluster view, options and Raft groups.
// The CatalogFollower sends each change as a MetadataCall. The receiver replies when the Raft groups that
// this core leads have committed the resulting partition changes.
//
// Threading: the broker's core.
#pragma once

#include <deque>
#include <vector>

#include "budget_publisher.h"
#include "esc/broker/core_context.h"
#include "esc/catalog/feed.h"
#include "reconciler.h"

namespace esc::broker {

class Clients;

// Delivers one change to one core.
struct MetadataCall : Call {
  const catalog::Update* shared = nullptr;
  std::uint64_t version = 0;  // the receiving core's Reconciler::version() after the change
};

class MetadataReceiver {
 public:
  MetadataReceiver(CoreContext& context, Clients& clients)
      : context_(context), clients_(clients), reconciler_(context), budgets_(context) {}

  void receive(MetadataCall& call);
  // Applies the topic's settings to a newly created partition.
  void on_partition(replica::Partition& partition);
  void on_group_added(replica::RaftGroup& group);
  std::uint32_t do_work();

 private:
  // Applies the dynamic node settings. Returns true if the topic defaults changed.
  bool adopt_settings();
  void notify_partitions(const TopicView& view);
  void notify_all_partitions();
  // Passes the node list, the placement and the preferred leader to each Raft group of this core.
  void notify_groups();
  void notify_group(replica::RaftGroup& group, bool new_nodes);
  void warn_if_leaving();
  void raise_levels();
  // Returns true if all Raft groups that this core leads have reached the cluster's feature level.
  [[nodiscard]] bool levels_settled() const;

  CoreContext& context_;
  Clients& clients_;
  Reconciler reconciler_;
  BudgetPublisher budgets_;
  std::uint64_t nodes_version_ = 0;     // the node list version last passed to the Raft groups
  std::deque<MetadataCall*> received_;  // calls that await their reply
};

}  // namespace esc::broker
