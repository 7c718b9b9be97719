// Opens the Raft groups that the catalog has and this node lacks, while the node serves clients
// (docs/decisions/0055-raft-groups-at-run-time.md). Each step ends everywhere before the next one begins:
//
//   create    the file thread creates the WALs, saves the new number, and writes the incarnation files
//   announce  each core extends its tables, so that it accepts messages about the new Raft groups
//   open      each core opens its new replicas
//
// A Raft group that has a placement is only marked as awaited. A move or a split creates its replica. The
// last two steps also pass a Raft group without a replica to another core, before a move creates one.
//
// Threading: core 0. During a step, the file thread or the other cores use the members below `step_`.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "esc/shard/node.h"

namespace esc::shard {

class RaftGroupGrowth : private broker::SideCall {
 public:
  RaftGroupGrowth(Node& node, obs::LogSource log);

  // Returns false, and usually requests a restart, if the committed catalog does not fit the open Raft
  // groups. That catalog must not reach the cores, so call this function before each Broker::do_work().
  [[nodiscard]] bool check_catalog();
  std::uint32_t do_work(Nanos now);
  // Chooses a core for a Raft group that ReplicaMoves has given up, and passes it to that core's
  // ReplicaMoves.
  void reassign(RaftGroupId id) { reassigned_.insert(id); }
  // Returns true while another thread works on a step.
  [[nodiscard]] bool busy() const { return pending_ > 0; }
  // Returns the number of Raft groups that are open on their cores.
  [[nodiscard]] std::uint32_t opened() const { return opened_; }

 private:
  enum class Step : std::uint8_t { idle, create, announce, open };
  struct CoreCall : broker::Call {
    RaftGroupGrowth* growth = nullptr;
  };

  [[nodiscard]] bool begin(Nanos now);
  [[nodiscard]] bool begin_reassignment();
  [[nodiscard]] bool stopping() const { return node_.control().stop.load(std::memory_order_relaxed); }
  [[nodiscard]] bool opens_without_restart(const catalog::Catalog& catalog) const;
  [[nodiscard]] Status create_files();
  void on_files_failed(Nanos now);
  void send_to_cores(Step step);
  static void on_core_call(broker::CoreContext& target, CoreCall& call);
  static void on_core_reply(CoreCall& call) { --call.growth->pending_; }
  void run_on_core(Shard& shard);

  Node& node_;
  Shard& shard_;  // of core 0
  obs::LogSource log_;
  std::uint32_t pending_ = 0;
  Nanos retry_at_ = 0;
  std::set<RaftGroupId> reassigned_;
  Step step_ = Step::idle;
  std::uint32_t opened_;
  catalog::RaftGroupCount target_;
  std::set<RaftGroupId> awaited_;
  RaftGroupPlacement placement_;
  std::vector<std::unique_ptr<wal::Log>> wals_;  // indexed by Raft group id; kept for a retry
  Prng prng_;
  Status created_;
  std::vector<CoreCall> calls_;
};

}  // namespace esc::shard
