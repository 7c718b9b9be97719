// The catalog (the cluster metadata) as the local replica of Raft group 0 has committed it. The replica
// fills it during recovery, before the Controller exists. The node serves clients from
// separate copies, which follow this one through a catalog::Feed.
//
// Threading: the controller's core.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "esc/catalog/catalog.h"
#include "esc/catalog/feed.h"
#include "esc/replica/state_machine.h"

namespace esc::controller {

class CommittedCatalog final : public replica::StateMachine {
 public:
  CommittedCatalog() : StateMachine(logfmt::EntryKind::metadata, StateTable::catalog) {}

  [[nodiscard]] const catalog::Catalog& state() const { return state_; }

  [[nodiscard]] bool apply(Index index, WallMs timestamp, ByteView command) override;
  // Writes the whole catalog as one record, unless it is unchanged and `everything` is false.
  void begin_saving(StateRecords& out, bool everything) override;
  void save(std::vector<std::byte>& out) const override { state_.save(out); }
  [[nodiscard]] Status load(ByteView state) override;

  // Implements catalog::Feed::next().
  [[nodiscard]] std::optional<catalog::Update> next(std::optional<Index> known);

 private:
  catalog::Catalog state_;
  Index saved_{0};  // the index that `state_` had applied when it was last written to a checkpoint
  // The commands that the feed's reader has not taken. They wait here because they arrive inside the Raft
  // group's commit. `unread_after_` is the catalog index before the first one, or nullopt without a reader.
  std::deque<catalog::Update> unread_;
  std::optional<Index> unread_after_;
};

}  // namespace esc::controller
