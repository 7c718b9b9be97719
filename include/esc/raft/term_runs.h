// Maps each index of the Raft log to its term, using run-length encoding. For example, a billion entries
// written in three terms take three runs.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "esc/base/ids.h"
#include "esc/raft/config.h"

namespace esc::raft {

class TermRuns {
 public:
  TermRuns(Index snapshot_index, Term snapshot_term, std::span<const TermRun> runs, Index last_index);

  [[nodiscard]] Index snapshot_index() const { return snapshot_index_; }
  [[nodiscard]] Term snapshot_term() const { return snapshot_term_; }
  [[nodiscard]] Index last_index() const { return last_index_; }
  [[nodiscard]] Term last_term() const { return runs_.empty() ? snapshot_term_ : runs_.back().term; }
  [[nodiscard]] std::span<const TermRun> runs() const { return runs_; }

  // Returns the term at `index`, or 0 if the index is before the snapshot or after the last entry.
  [[nodiscard]] Term term_at(Index index) const;
  [[nodiscard]] bool matches(Index index, Term term) const {
    return index <= last_index_ && index >= snapshot_index_ && term_at(index) == term;
  }
  // Returns the last index of the run that contains `index`, which must be in the log.
  [[nodiscard]] Index run_end(Index index) const;
  // Returns the largest index at or below `index` whose term is at most `term`, or snapshot_index - 1 if
  // there is none. An `index` below the snapshot is returned unchanged because its term is unknown. Leader
  // and follower both use this to skip whole terms when they resolve a conflict (Raft section 5.3).
  [[nodiscard]] Index last_at_or_below(Index index, Term term) const;

  // Appends entries up to the index `last`. They all have `term`, which must be at least last_term().
  void append(Index last, Term term);
  // Discards everything at and above `from`.
  void truncate(Index from);
  // Discards the entries through `index`, which must be in the log.
  void compact(Index index);
  // Empties the log after a snapshot was installed.
  void reset(Index snapshot_index, Term snapshot_term);

 private:
  [[nodiscard]] std::size_t run_of(Index index) const;

  Index snapshot_index_;
  Term snapshot_term_;
  Index last_index_;
  std::vector<TermRun> runs_;  // grows by one per leader change, shrinks by compaction
};

}  // namespace esc::raft
