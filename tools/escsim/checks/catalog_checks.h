// Checks that all nodes have the same catalog at the same index, whether it comes from their own replica of
// Raft group 0 or from another node, and that no node relies on an outdated catalog.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "esc/base/units.h"
#include "esc/catalog/catalog.h"

namespace esc::escsim {

class CatalogHistory {
 public:
  // Returns false if another node has had a different catalog at that index.
  [[nodiscard]] bool add(const catalog::Catalog& catalog);
  [[nodiscard]] Index newest() const { return checksums_.empty() ? Index(0) : checksums_.rbegin()->first; }
  // Records that the leader of Raft group 0 has applied this index.
  void add_applied_by_leader(Index index, Nanos now);
  // Returns the highest index that a leader had applied before that time.
  [[nodiscard]] Index applied_before(Nanos time) const;
  // Returns the highest number of Raft groups in any catalog.
  [[nodiscard]] std::uint32_t raft_groups() const { return raft_groups_; }
  [[nodiscard]] bool was_draining(NodeId node) const { return drained_.contains(node); }

 private:
  std::map<Index, std::uint32_t> checksums_;
  std::map<Nanos, Index> applied_;
  std::set<NodeId> drained_;
  std::uint32_t raft_groups_ = 0;
};

}  // namespace esc::escsim
