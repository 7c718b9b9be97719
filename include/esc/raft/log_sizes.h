// Tracks the sizes of recent Raft proposals. A proposal is a run of entries that is written to the WAL as one
// frame. The Raft core uses the sizes to enforce byte limits, and to end each message at the end of a
// proposal. The sizes are kept in a fixed ring. The size of an entry that has left the ring is estimated.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "esc/base/ids.h"

namespace esc::raft {

class LogSizes {
 public:
  static constexpr std::size_t kCapacity = 4096;

  LogSizes(Index last, std::uint64_t entry_bytes_estimate);

  // Records a proposal of `bytes` bytes that ends at index `last`.
  void append(Index last, std::uint64_t bytes);
  void truncate(Index from);
  void reset(Index last);

  struct Range {
    Index last;
    std::uint64_t bytes = 0;
  };
  // Selects the entries for one message. Returns the longest range that starts after `prev` and stays within
  // `bytes_max` and `entries_max`. The range ends at `last` or at the end of an earlier proposal. The first
  // proposal is included even if it exceeds the limits.
  [[nodiscard]] Range take(Index prev, Index last, std::uint64_t bytes_max, std::uint32_t entries_max) const;

  // Returns the total size of the uncommitted entries.
  [[nodiscard]] std::uint64_t uncommitted_bytes() const { return total_ - committed_total_; }
  // Returns whether another append would overwrite an uncommitted proposal.
  [[nodiscard]] bool full_of_uncommitted() const { return tail_ - committed_slot_ >= kCapacity - 1; }
  void commit(Index index);

 private:
  struct Proposal {
    Index last;
    std::uint64_t total = 0;  // bytes of all entries ever appended up to here
  };
  [[nodiscard]] const Proposal& slot(std::uint64_t n) const { return ring_[n % kCapacity]; }
  void push(Proposal proposal);

  std::uint64_t entry_bytes_estimate_;
  std::uint64_t oldest_ = 0;          // number of the oldest slot that has not been overwritten
  std::uint64_t tail_ = 0;            // number of the next slot to fill; the ring is never empty
  std::uint64_t committed_slot_ = 0;  // the newest proposal that is wholly committed
  std::uint64_t total_ = 0;
  std::uint64_t committed_total_ = 0;
  std::array<Proposal, kCapacity> ring_;
};

}  // namespace esc::raft
