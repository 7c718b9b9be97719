#include "committed_catalog.h"

#include <utility>

namespace esc::broker {

bool CommittedCatalog::apply(Index index, ByteView command) {
  if (state_.apply(index, command).unknown) return false;
  if (subscribed_) changes_.push_back({index, {command.begin(), command.end()}, false});
  return true;
}

void CommittedCatalog::save(StateRecords& out, bool everything) {
  if (std::exchange(saved_, state_.applied()) == state_.applied() && !everything) return;
  out.put(StateTable::catalog, {}, [this](std::vector<std::byte>& bytes) { state_.save(bytes); });
}

// After startup, the state comes from a snapshot of the leader.
Status CommittedCatalog::load(ByteView state) {
  Status status = state_.load(state);
  if (status && subscribed_) changes_.push_back({state_.applied(), {state.begin(), state.end()}, true});
  return status;
}

MetadataChange CommittedCatalog::subscribe() {
  subscribed_ = true;
  MetadataChange all{state_.applied(), {}, true};
  state_.save(all.bytes);
  return all;
}

std::optional<MetadataChange> CommittedCatalog::take_change() {
  if (changes_.empty()) return std::nullopt;
  MetadataChange change = std::move(changes_.front());
  changes_.pop_front();
  return change;
}

}  // namespace esc::broker
