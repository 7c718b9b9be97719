// A Feed supplies a node with the committed changes of the catalog. The reader says how far it is, so its
// copy never goes back, even if the source is behind it.
//
// Threading: one core, and one reader per feed.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"

namespace esc::catalog {

struct Update {
  Index index;
  std::vector<std::byte> bytes;  // for Catalog::apply(), or for Catalog::load() if `is_snapshot` is true
  bool is_snapshot = false;
};

struct FeedStatus {
  NodeId leader;  // the leader of Raft group 0, or 0 if it is unknown
  // True if `newest` and `level` include everything that the leader last reported as committed.
  bool caught_up = false;
  Index newest;  // the index of the source's catalog
  FeatureLevel level;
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

}  // namespace esc::catalog
