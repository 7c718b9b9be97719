// References to the Raft group components that a snapshot fetch waits for or uses to install the snapshot.
#pragma once

#include <memory>

namespace esc::replica {

class Checkpointer;
class Compactor;
class Peers;
class Repair;
class Splitter;
class Applier;

struct SnapshotNeighbours {
  Applier& applier;
  Checkpointer& checkpointer;
  const Compactor& compactor;
  Splitter& splitter;
  const std::unique_ptr<Repair>& repair;
  const std::unique_ptr<Peers>& peers;
};

}  // namespace esc::replica
