#include "esc/catalog/feed.h"

#include <utility>

namespace esc::catalog {

bool QueuedCatalog::apply(Index index, ByteView command) {
  if (index <= state_.applied()) return true;
  if (state_.apply(index, command).unknown) return false;
  if (unread_after_) unread_.push_back({.index = index, .bytes = {command.begin(), command.end()}});
  return true;
}

Status QueuedCatalog::load(ByteView state) {
  unread_.clear();
  unread_after_.reset();
  return state_.load(state);
}

std::optional<Update> QueuedCatalog::next(std::optional<Index> known) {
  while (!unread_.empty()) {
    Update command = std::move(unread_.front());
    unread_.pop_front();
    if (std::exchange(unread_after_, command.index) == known) return command;
  }
  unread_after_ = state_.applied();
  if (known && *known >= state_.applied()) return std::nullopt;
  Update snapshot{.index = state_.applied(), .bytes = {}, .is_snapshot = true};
  state_.save(snapshot.bytes);
  return snapshot;
}

}  // namespace esc::catalog
