// Verifies all stored batches of a Raft group at a limited rate, to detect damage while other replicas still
// have intact copies. The first pass runs shortly after startup, because recovery reads only the indexes of
// older segments and does not verify their batches. Later passes run daily. Errors are reported to
// RaftGroup::report_damage(). A standalone node does not use this class.
//
// Threading: the Raft group's CPU core. Memory: one buffer during a pass.
#pragma once

#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/store/partition_log.h"

namespace esc::replica {

struct RaftGroupState;

class Scrub {
 public:
  explicit Scrub(RaftGroupState& group) : group_(group) {}

  // Must not be called while a snapshot fetch changes the files.
  std::uint32_t do_work(Nanos now);
  // Returns true if a read is in flight. Partition files must not be removed meanwhile.
  [[nodiscard]] bool reading() const { return reading_; }

 private:
  void begin_pass();
  void end_pass();
  void take(PartitionId id);
  void read();
  void on_read(Errc code);
  void complain(std::string_view what) const;

  RaftGroupState& group_;
  Nanos now_ = 0;
  bool under_way_ = false;
  bool reading_ = false;
  Nanos started_ = 0;
  Nanos next_ = 0;  // time of the next pass or read; 0 before the first is scheduled
  PartitionId partition_{0};
  PartitionId last_{0};  // last partition of this pass
  Offset offset_{0};     // next offset to read
  Offset end_{0};        // the partition's end offset when its scan began
  std::uint64_t bytes_ = 0;
  std::uint32_t damaged_ = 0;
  std::vector<std::byte> buffer_;
  store::ReadOp op_;
};

}  // namespace esc::replica
