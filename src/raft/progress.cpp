#include "esc/raft/progress.h"

#include <algorithm>

#include "esc/base/assert.h"

namespace esc::raft {

void Inflight::push(Index last, std::uint64_t bytes) {
  ESC_ASSERT(count() < kCapacity);
  ring_[tail_ % kCapacity] = {last, bytes};
  ++tail_;
  bytes_ += bytes;
}

void Inflight::free_up_to(Index index) {
  while (head_ != tail_ && ring_[head_ % kCapacity].last <= index) {
    bytes_ -= ring_[head_ % kCapacity].bytes;
    ++head_;
  }
}

void Progress::become_probe(Index from) {
  ESC_ASSERT(from > match);
  state = ProgressState::probe;
  window.reset();
  commit_sent = Index(0);
  next = from;
  received = std::max(match, std::min(received, from.prev()));
  probe_sent = false;
  inflight.clear();
  behind_next = Index(0);
}

void Progress::become_replicate(Index from) {
  state = ProgressState::replicate;
  next = std::max(from, match.next());
  // A stale reply may lower `received`. This is intended, because entries from `next` on are sent again and
  // their acknowledgments must free the window.
  received = next.prev();
  probe_sent = false;
  inflight.clear();
  behind_next = Index(0);
}

void Progress::become_snapshot() {
  state = ProgressState::snapshot;
  probe_sent = false;
  inflight.clear();
  behind_next = Index(0);
}

}  // namespace esc::raft
