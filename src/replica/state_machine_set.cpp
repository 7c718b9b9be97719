#include "state_machine_set.h"

#include <algorithm>

#include "log/state_format.h"

namespace esc::replica {

StateMachineSet::StateMachineSet(ReplicatedState state) : state_(std::move(state)) {
  for (StateMachine* const machine : state_.machines) {
    ESC_ASSERT(!holds_partition_state(machine->table()) && owner_of(machine->table()) == machine);
    ESC_ASSERT(std::ranges::count(state_.machines, machine->kind(), &StateMachine::kind) == 1);
  }
}

StateMachine* StateMachineSet::owner_of(StateTable table) const {
  const auto found = std::ranges::find(state_.machines, table, &StateMachine::table);
  return found == state_.machines.end() ? nullptr : *found;
}

bool StateMachineSet::apply(logfmt::EntryKind kind, Index index, WallMs timestamp, ByteView command) const {
  const auto found = std::ranges::find(state_.machines, kind, &StateMachine::kind);
  return found != state_.machines.end() && (*found)->apply(index, timestamp, command);
}

void StateMachineSet::begin_saving(StateRecords& out, bool everything) const {
  for (StateMachine* const machine : state_.machines) machine->begin_saving(out, everything);
}

bool StateMachineSet::save_some() const {
  return std::ranges::all_of(state_.machines, &StateMachine::save_some);
}

Status StateMachineSet::load(const StateSections& sections) const {
  for (const auto& [table, state] : sections) {
    if (owner_of(table) != nullptr) continue;
    return fail(Errc::unsupported, "the checkpoint has state table " +
                                       std::to_string(std::to_underlying(table)) +
                                       ", which this release (" ESC_VERSION
                                       ") does not support; start the newer release that wrote it");
  }
  for (const auto& [table, state] : sections) {
    if (Status status = owner_of(table)->load(state); !status) return status;
  }
  return {};
}

void StateMachineSet::leadership_gained(CommandLog& log) const {
  for (StateMachine* const machine : state_.machines) machine->leadership_gained(log);
}

void StateMachineSet::leadership_lost() const {
  for (StateMachine* const machine : state_.machines) machine->leadership_lost();
}

}  // namespace esc::replica
