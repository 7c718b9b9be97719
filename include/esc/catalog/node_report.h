// The report that each node sends to every other node (docs/formats/peer.md, "Node reports"). It tells a node
// about the Raft groups of which that node has no replica.
//
// The functions do no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/fence.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/settings/overrides.h"

namespace esc::catalog {

struct ReportedDisk {
  std::uint64_t total_bytes = 0;  // 0 if unknown
  std::uint64_t free_bytes = 0;
  bool operator==(const ReportedDisk&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.total_bytes, self.free_bytes); }
};

struct ReportedReplica {
  RaftGroupId group{};
  CoreId core{};
  std::uint64_t incarnation = 0;
  std::uint64_t bytes = 0;  // the stored records of its partitions
  Fence fence{};  // committed in its Raft log; describe() omits it, and the report ends with all fences
  bool operator==(const ReportedReplica&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.group, self.core, self.incarnation, self.bytes);
  }
};

struct ReportedMember {
  NodeId node{};
  std::uint64_t incarnation = 0;
  bool voter = false;
  bool operator==(const ReportedMember&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.node, self.incarnation, self.voter); }
};

// A Raft group that the sender leads.
struct LedGroup {
  RaftGroupId group{};
  Term term{};
  Index configuration_index{};            // a committed index at which `members` are in force
  std::vector<ReportedMember> members{};  // the voters, then the learners
  std::vector<NodeId> in_sync{};          // ascending; empty until the leader has determined them
  Index catalog_index{};                  // the catalog that the leader's core has applied
  PartitionId partition_max{};            // the highest id that the Raft group has ever had
  RaftGroupId parent{};                   // see replica::RaftGroup::parent()
  bool origin_settled = false;            // see replica::RaftGroup::origin_settled()
  bool operator==(const LedGroup&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.group, self.term, self.configuration_index, self.members, self.in_sync, self.catalog_index,
           self.partition_max, self.parent, self.origin_settled);
  }
};

struct NodeReport {
  WallMs wall_ms = 0;
  ReportedDisk data_disk{};
  ReportedDisk wal_disk{};                   // all zero if the WAL is on the data disk
  std::vector<std::uint8_t> load_percent{};  // indexed by core
  std::vector<ReportedReplica> replicas{};
  std::vector<LedGroup> led{};
  // The catalog that the sender offers to other nodes. Both are 0 while that catalog is out of date. Below
  // feature level 5, they are also 0 while no Raft group has been moved.
  Index catalog_index{};
  Term catalog_term{};           // see FeedStatus::term
  std::uint8_t file_factor = 0;  // the replication factor in the sender's configuration file, or 0
  // describe() omits the next three fields, which release 0.4.0 does not send.
  LeaseState lease = LeaseState::changing;
  Fence catalog_fence{};                             // of the catalog that the sender offers
  std::optional<settings::Overrides> file_values{};  // see settings::file_values()

  bool operator==(const NodeReport&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.wall_ms, self.data_disk, self.wal_disk, self.load_percent, self.replicas, self.led,
           self.catalog_index, self.catalog_term, self.file_factor);
  }
};

[[nodiscard]] std::vector<std::byte> encode_node_report(const NodeReport& report);
// Returns nullopt if the bytes are malformed. A later release may append fields, which are ignored.
[[nodiscard]] std::optional<NodeReport> decode_node_report(ByteView bytes);

}  // namespace esc::catalog
