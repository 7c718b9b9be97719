// Checks that no replica removes records of kAdjustedTopic while its settings keep all of them. The rule
// begins when the change is acknowledged, or else when the catalog leases from before the change have ended.
#pragma once

#include <optional>
#include <string>

#include "esc/catalog/catalog.h"
#include "esc/replica/raft_group.h"
#include "model.h"

namespace esc::escsim {

class CleanupChecks {
 public:
  explicit CleanupChecks(Model& model) : model_(model) {}

  // Takes the newest catalog of any node.
  void observe(const catalog::Catalog& newest, Nanos now);
  // `applied` is the commit index of the replica at its previous observation.
  void observe(const std::string& node, const replica::RaftGroup& group, const replica::Partition& partition,
               Index applied, Nanos now);
  // Reports the acknowledgment of the settings that keep all records.
  void acknowledged();

 private:
  Model& model_;
  std::optional<Nanos> keeps_since_;
  // While this is set, only entries up to this index may raise the log start offset, and nothing is
  // compacted.
  std::optional<Index> forbidden_after_;
  // The highest values of any replica.
  Index appended_;
  Offset log_start_{0};
  Offset compacted_until_{0};
};

}  // namespace esc::escsim
