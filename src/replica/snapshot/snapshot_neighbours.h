// References to the Raft group components that a snapshot fetch waits for or uses to install the snapshot.
#pragma once

#include <memory>

namespace esc::replica {

class Checkpointer;
class Compactor;
class Peers;
class Repair;
class StateMachine;

struct SnapshotNeighbours {
  StateMachine& machine;
  Checkpointer& checkpointer;
  const Compactor& compactor;
  const std::unique_ptr<Repair>& repair;
  const std::unique_ptr<Peers>& peers;
};

}  // namespace esc::replica
