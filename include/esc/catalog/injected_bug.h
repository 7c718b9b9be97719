// Deliberate bugs that the simulator injects into the rules of this module (esc/base/bug_injection.h).
#pragma once

#include <cstdint>

namespace esc::catalog {

enum class InjectedBug : std::uint8_t {
  none,
  splits_overlap,        // accepts a split while another one is running
  racks_ignored,         // plans as if each node had its own rack
  failed_node_kept,      // never replaces the replicas of a node that is down
  repair_without_delay,  // replaces the replicas of a node as soon as it is down
  failed_rack_replaced,  // replaces the replicas of a rack that is down
  drained_node_kept,     // leaves the replicas on a node that is being decommissioned
  too_few_raft_groups,   // does not split until each node has a Raft group to lead
  topic_factor_ignored,  // gives all Raft groups the replication factor of the cluster
  load_ignored,          // moves no replica to even out the nodes
  leaders_ignored,       // does not even out the preferred leaders
  stalled_copy_kept,     // waits forever for a copy that does not advance
  free_space_ignored,    // moves replicas to nodes without disk space
  large_group_kept,      // does not split a Raft group that is too large for the disks
  busy_core_ignored,     // does not split a Raft group whose core is busy
  last_file_decides,     // adopts the policy of one file instead of merging the files
  one_edit_decides,      // takes the edit of one file as if all files had it
  own_file_decides,      // lets a node use its own file instead of the base values
};

}  // namespace esc::catalog
