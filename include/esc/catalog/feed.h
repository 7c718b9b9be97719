// A Feed supplies a node with the committed changes of the catalog. The reader says how far it is, so its
// copy never goes back, even if the source is behind it.
//
// Threading: one core, and one reader per feed.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/catalog/catalog.h"

namespace esc::catalog {

struct Update {
  Index index;
  std::vector<std::byte> bytes;  // for Catalog::apply(), or for Catalog::load() if `is_snapshot` is true
  bool is_snapshot = false;
};

struct FeedStatus {
  NodeId leader{};  // the leader of Raft group 0, or 0 if it is unknown
  // True if `newest` and `level` include everything that the leader last reported as committed.
  bool caught_up = false;
  Index newest{};  // the index of the source's catalog
  FeatureLevel level{};
  // The term of Raft group 0 from which the catalog comes, or 0 for an empty catalog. It reveals a forced
  // reconfiguration.
  Term term{};
  bool lagging = false;  // another node has had a newer catalog for too long
};

class Feed {
 public:
  virtual ~Feed() = default;
  // Returns the command that follows the catalog index `known`. Returns a snapshot instead if the source
  // lacks that command or if the reader has no catalog yet (nullopt). Returns nullopt if the source has
  // nothing newer.
  [[nodiscard]] virtual std::optional<Update> next(std::optional<Index> known) = 0;
  [[nodiscard]] virtual FeedStatus status() const = 0;
};

// A catalog that keeps its latest commands until the reader of a Feed takes them.
class QueuedCatalog {
 public:
  QueuedCatalog() = default;
  // Begins with a copy of the reader's catalog.
  explicit QueuedCatalog(const Catalog& known) : state_(known), unread_after_(known.applied()) {}

  [[nodiscard]] const Catalog& state() const { return state_; }
  // Returns false if the command cannot be decoded.
  [[nodiscard]] bool apply(Index index, ByteView command);
  [[nodiscard]] Status load(ByteView state);
  // Implements Feed::next(). The reader may have taken some commands from another source.
  [[nodiscard]] std::optional<Update> next(std::optional<Index> known);

 private:
  Catalog state_;
  std::deque<Update> unread_;
  std::optional<Index> unread_after_;  // the catalog index before the first of them; unset without a reader
};

}  // namespace esc::catalog
