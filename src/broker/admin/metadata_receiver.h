// What every core does with a change of the metadata: its cluster view, its options and its groups follow.
// The controller sends the changes, and hears when the groups that are led here are in line.
//
// Threading: the core of the broker.
#pragma once

#include <deque>
#include <vector>

#include "esc/broker/core_context.h"
#include "reconciler.h"

namespace esc::broker {

class Clients;

struct MetadataChange {
  Index index;
  std::vector<std::byte> bytes;  // a command, or the whole catalog
  bool whole = false;
};

// One change on its way to one core.
struct MetadataCall : Call {
  const MetadataChange* change = nullptr;
  std::uint64_t version = 0;  // of the receiving core's cluster view, with the change
};

class MetadataReceiver {
 public:
  MetadataReceiver(CoreContext& context, Clients& clients)
      : context_(context), clients_(clients), reconciler_(context) {}

  void receive(MetadataCall& call);
  // The partition exists from now on, and gets the settings of its topic.
  void on_partition(replica::Partition& partition);
  std::uint32_t do_work();

 private:
  // False: topics have the same defaults as before.
  bool adopt_settings();
  void notify_partitions(const TopicView& view);
  void notify_all_partitions();
  void notify_groups();
  void warn_if_leaving();
  void raise_levels();
  // The groups that are led here have the level of the cluster.
  [[nodiscard]] bool levels_settled() const;

  CoreContext& context_;
  Clients& clients_;
  Reconciler reconciler_;
  std::uint64_t nodes_version_ = 0;     // of the cluster view, as this core's groups know it
  std::deque<MetadataCall*> received_;  // not answered yet
};

}  // namespace esc::broker
