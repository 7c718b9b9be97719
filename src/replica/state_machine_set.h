// Passes entries, checkpoints and leadership changes to the state machines of one replica.
//
// Threading: the Raft group's CPU core.
#pragma once

#include "esc/replica/state_machine.h"
#include "log/checkpoint_format.h"

namespace esc::replica {

class StateMachineSet {
 public:
  explicit StateMachineSet(ReplicatedState state);

  // Returns false if no state machine supports the command.
  [[nodiscard]] bool apply(logfmt::EntryKind kind, Index index, WallMs timestamp, ByteView command) const;

  void begin_saving(StateRecords& out, bool everything) const;
  [[nodiscard]] bool save_some() const;
  // Fails without a change if the checkpoint has a section that no state machine owns.
  [[nodiscard]] Status load(const StateSections& sections) const;

  void leadership_gained(CommandLog& log) const;
  void leadership_lost() const;

  // Returns null if the Raft group has no such state.
  [[nodiscard]] TransactionalState* transactional() const { return state_.transactional; }

 private:
  [[nodiscard]] StateMachine* owner_of(StateTable table) const;

  ReplicatedState state_;
};

}  // namespace esc::replica
