// The catalog (the cluster metadata) as the local replica of Raft group 0 has committed it. The replica
// fills it during recovery, before the Controller exists. The node serves clients from
// separate copies, which follow this one through a catalog::Feed.
//
// Threading: the controller's core.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "esc/base/state_records.h"
#include "esc/catalog/catalog.h"
#include "esc/catalog/feed.h"

namespace esc::controller {

class CommittedCatalog {
 public:
  [[nodiscard]] const catalog::Catalog& state() const { return state_; }

  // Applies a catalog command that was just committed or is replayed from the WAL. Returns false if the
  // command is unknown because a later release wrote it.
  [[nodiscard]] bool apply(Index index, ByteView command);
  // Writes the whole catalog to the checkpoint `out` as one entry. If `everything` is false, the write is
  // skipped when the catalog has not changed since the previous call.
  void save(StateRecords& out, bool everything);
  [[nodiscard]] Status load(ByteView state);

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
