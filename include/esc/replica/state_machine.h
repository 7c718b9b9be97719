// The interfaces through which a replica drives replicated state other than its partitions, such as the
// catalog and the consumer groups. The replica knows only the kinds and the bytes of their commands.
//
// Threading: all calls run on the Raft group's CPU core, also during recovery.
#pragma once

#include <expected>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/state_records.h"
#include "esc/base/units.h"
#include "esc/logfmt/entry.h"

namespace esc::replica {

// The leader's Raft log, as a state machine may use it. RaftGroup documents the function.
class CommandLog {
 public:
  virtual ~CommandLog() = default;
  [[nodiscard]] virtual std::expected<Index, Errc> append_command(logfmt::EntryKind kind,
                                                                  PartitionId partition, ByteView body) = 0;
};

class StateMachine {
 public:
  // The state machine receives the entries of `kind`, and owns the section `table` of each checkpoint.
  StateMachine(logfmt::EntryKind kind, StateTable table) : kind_(kind), table_(table) {}
  virtual ~StateMachine() = default;

  [[nodiscard]] logfmt::EntryKind kind() const { return kind_; }
  [[nodiscard]] StateTable table() const { return table_; }

  // Applies a committed command, in log order. `timestamp` is the time at which the leader appended it, and
  // the only time on which the state may depend. A checkpoint can be ahead of its index, so the state machine
  // must ignore an index that it has already applied. Returns false if a later release wrote the command. The
  // replica then fails instead of skipping the command.
  [[nodiscard]] virtual bool apply(Index index, WallMs timestamp, ByteView command) = 0;

  // Starts writing the state to table() in `out`. Writes the whole state if `everything` is true, and
  // otherwise at least the changes since the last call. The replica then calls save_some() until it returns
  // true, and applies commands between the calls.
  virtual void begin_saving(StateRecords& out, bool everything) = 0;
  [[nodiscard]] virtual bool save_some() { return true; }
  // Replaces the state with that of a checkpoint or snapshot. `state` has the values of table() in key order.
  // The replica omits the call if `state` would be empty.
  [[nodiscard]] virtual Status load(ByteView state) = 0;

  // Called when this node leads the Raft group and has applied all entries of earlier terms. The state
  // machine may use `log` until leadership_lost().
  virtual void leadership_gained(CommandLog& /*log*/) {}
  // Called before any entry of another leader is applied, and when the replica fails. The second case can
  // occur inside a call to the replica.
  virtual void leadership_lost() {}

 private:
  logfmt::EntryKind kind_;
  StateTable table_;
};

// Replicated state that transactions change. Its commands stage changes inside a transaction's branch in the
// same Raft log, and the end of the branch commits or discards them. The consumer offsets are such state.
class TransactionalState {
 public:
  virtual ~TransactionalState() = default;
  // Returns true while commands wait for space in the Raft log. The leader ends no branch meanwhile, because
  // those commands may belong to it.
  [[nodiscard]] virtual bool has_waiting_commands() const = 0;
  // Called on every replica when a committed entry ends the producer's branch.
  virtual void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed) = 0;
};

// The replicated state of one Raft group. The objects must outlive the replica's last call.
struct ReplicatedState {
  std::vector<StateMachine*> machines;  // with distinct kinds and tables
  TransactionalState* transactional = nullptr;
};

}  // namespace esc::replica
