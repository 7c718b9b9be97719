// The catalog (the cluster metadata) as the local replica of Raft group 0 has committed it. The replica
// fills it during recovery, before the Controller exists. The node serves clients from
// separate copies, which follow this one through a catalog::Feed.
//
// Threading: the controller's core.
#pragma once

#include <optional>

#include "esc/catalog/catalog.h"
#include "esc/catalog/feed.h"
#include "esc/replica/state_machine.h"

namespace esc::controller {

class CommittedCatalog final : public replica::StateMachine {
 public:
  CommittedCatalog() : StateMachine(logfmt::EntryKind::metadata, StateTable::catalog) {}

  [[nodiscard]] const catalog::Catalog& state() const { return catalog_.state(); }

  [[nodiscard]] bool apply(Index index, WallMs, ByteView command) override {
    return catalog_.apply(index, command);
  }
  // Writes the whole catalog as one record, unless it is unchanged and `everything` is false.
  void begin_saving(StateRecords& out, bool everything) override;
  [[nodiscard]] Status load(ByteView saved) override { return catalog_.load(saved); }

  // Implements catalog::Feed::next().
  [[nodiscard]] std::optional<catalog::Update> next(std::optional<Index> known) {
    return catalog_.next(known);
  }

 private:
  catalog::QueuedCatalog catalog_;  // commands wait in it, because they arrive inside the Raft group's commit
  Index saved_{0};                  // the index of the catalog when it was last written to a checkpoint
};

}  // namespace esc::controller
