#include "esc/controller/committed_catalog.h"

#include <utility>

namespace esc::controller {

bool CommittedCatalog::apply(Index index, WallMs, ByteView command) {
  if (index <= state_.applied()) return true;
  if (state_.apply(index, command).unknown) return false;
  if (unread_after_) unread_.push_back({.index = index, .bytes = {command.begin(), command.end()}});
  return true;
}

void CommittedCatalog::begin_saving(StateRecords& out, bool everything) {
  if (std::exchange(saved_, state_.applied()) == state_.applied() && !everything) return;
  out.put(table(), {}, [this](std::vector<std::byte>& bytes) { state_.save(bytes); });
}

Status CommittedCatalog::load(ByteView state) {
  unread_.clear();
  unread_after_.reset();
  return state_.load(state);
}

std::optional<catalog::Update> CommittedCatalog::next(std::optional<Index> known) {
  if (known && known == unread_after_ && !unread_.empty()) {
    catalog::Update command = std::move(unread_.front());
    unread_.pop_front();
    unread_after_ = command.index;
    return command;
  }
  unread_.clear();
  unread_after_ = state_.applied();
  if (known && *known >= state_.applied()) return std::nullopt;
  catalog::Update snapshot{.index = state_.applied(), .bytes = {}, .is_snapshot = true};
  state_.save(snapshot.bytes);
  return snapshot;
}

}  // namespace esc::controller
