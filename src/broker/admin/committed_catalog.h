// The catalog (the cluster metadata) as the local replica of Raft group 0 has committed it. The replica
// fills it during recovery, before the Controller exists.
//
// Threading: the controller's core.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "esc/base/state_records.h"
#include "esc/catalog/catalog.h"

namespace esc::broker {

struct MetadataChange {
  Index index;
  std::vector<std::byte> bytes;  // a command, or the whole catalog
  bool whole = false;
};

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

  // Returns the whole catalog, and queues all later changes for take_change(). They are queued because they
  // happen inside the Raft group's commit.
  [[nodiscard]] MetadataChange subscribe();
  [[nodiscard]] std::optional<MetadataChange> take_change();

 private:
  catalog::Catalog state_;
  Index saved_{0};  // the index that `state_` had applied when it was last written to a checkpoint
  bool subscribed_ = false;
  std::deque<MetadataChange> changes_;
};

}  // namespace esc::broker
