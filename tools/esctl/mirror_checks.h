// The parts of `esctl mirror` that need no I/O. They check the source, find the obstacles to a
// promotion, and compare the records of a partition with its copy.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "esc/base/name_patterns.h"
#include "esc/client/mirror_summary.h"
#include "esc/wire/record_batch.h"

namespace esc::esctl {

using client::DescribedMirror;
using client::mirror_state;
using client::mirror_state_name;
using client::MirrorNodeError;
using client::MirrorObstacle;
using client::MirrorReport;
using client::MirrorRound;
using client::MirrorState;
using client::MirrorSummary;
using client::NodeMirrorReport;
using client::summarize_mirror;

// The result of the nodes' first attempts to reach the source of a mirror that is not started.
struct SourceCheck {
  std::vector<MirrorNodeError> errors;  // empty if the mirror can start
  bool is_final = true;                 // false if a further report may change the result
  std::string cluster_id;
  const MirrorRound* listing = nullptr;  // the source's topics; set if there are no errors
};
// A node that does not respond makes the result final only if `waits_for_nodes` is false.
[[nodiscard]] SourceCheck check_mirror_source(std::span<const NodeMirrorReport> nodes, bool waits_for_nodes);

struct MirrorSelection {
  NamePatterns topics{};
  NamePatterns groups{};
};
// Compares two consecutive requested rounds. A promotion is clean if the result is empty.
[[nodiscard]] std::vector<MirrorObstacle> promotion_obstacles(const DescribedMirror& mirror,
                                                              const MirrorSelection& selection,
                                                              const MirrorRound& first,
                                                              const MirrorRound& second);
// Returns the names of the following topics that match a pattern.
[[nodiscard]] std::vector<std::string> following_topics(const DescribedMirror& mirror,
                                                        const NamePatterns& patterns);
// Returns the number of offsets that a forced promotion of these topics skips by default.
[[nodiscard]] std::int64_t default_promotion_gap(const MirrorSummary& summary, const NamePatterns& topics);

// Represents a record by 64-bit hashes, so that its size does not depend on the content.
struct RecordDigest {
  std::int64_t offset = 0;
  std::int64_t timestamp = 0;
  std::optional<std::uint64_t> key{};
  std::optional<std::uint64_t> value{};
  std::uint64_t headers = 0;
};
[[nodiscard]] RecordDigest digest_record(std::int64_t offset, std::int64_t timestamp,
                                         const wire::Record& record);

enum class MirrorSide : std::uint8_t { source, copy };

// Compares the records of a partition and its copy before the offset `end`. It buffers the records of the
// side that is ahead, so the caller must read the side that is behind. For a compacted partition, it also
// keeps two offsets for each key.
class PartitionComparison {
 public:
  struct Difference {
    std::int64_t offset = 0;
    std::string reason;
  };

  PartitionComparison(std::int64_t end, bool compacted) : end_(end), compacted_(compacted) {}

  // Adds the next record of one side. A record at or after `end` excludes its key from the comparison,
  // because compaction may have removed the key's earlier records. Add such records only after finished().
  void add(MirrorSide side, const RecordDigest& record);
  // Reports that the side has no further records before `offset`.
  void advance(MirrorSide side, std::int64_t offset);

  [[nodiscard]] std::int64_t position(MirrorSide side) const;
  [[nodiscard]] MirrorSide behind() const;
  // Returns true if both sides have reached the end, or if a record differs.
  [[nodiscard]] bool finished() const;
  // Returns true if the newest records of a key differ, which a record after the end may explain.
  [[nodiscard]] bool needs_later_records() const { return !difference_ && !newest_.empty(); }
  // Returns the first difference. It requires finished().
  [[nodiscard]] std::optional<Difference> difference() const;
  // Returns the number of records that are equal on both sides.
  [[nodiscard]] std::int64_t records() const { return records_; }

 private:
  struct Stream {
    std::deque<RecordDigest> pending;
    std::int64_t position = 0;
  };
  // The offset of a key's newest record on each side, or -1 if there is none or it is a tombstone.
  struct NewestOffsets {
    std::array<std::int64_t, 2> by_side{-1, -1};
  };

  void compare_at(std::int64_t offset);

  std::int64_t end_;
  bool compacted_;
  std::array<Stream, 2> streams_;
  std::unordered_map<std::uint64_t, NewestOffsets> newest_;  // at the end, only the keys that differ
  std::optional<Difference> difference_;
  std::int64_t records_ = 0;
};

}  // namespace esc::esctl
