#include "client_history.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::broker {

void ClientHistory::add(Key key, const Use& use) {
  Use& total = entries_[std::move(key)];
  total.open += use.open;
  total.closed += use.closed;
  total.last_active = std::max(total.last_active, use.last_active);
  if (entries_.size() > kEntriesMax) shrink();
}

void ClientHistory::add(const ClientHistory& other) {
  for (const auto& [key, use] : other.entries_) add(key, use);
  dropped_ += other.dropped_;
}

// An entry's rank is the number of more recent entries from its host. The highest ranks are evicted first,
// and within a rank the oldest entries. Evicting a tenth of the table at once keeps sorting rare.
void ClientHistory::shrink() {
  struct Ranked {
    std::size_t rank = 0;
    std::map<Key, Use>::iterator entry{};
  };
  std::vector<Ranked> all;
  for (auto entry = entries_.begin(); entry != entries_.end(); ++entry) all.push_back({.entry = entry});
  std::ranges::stable_sort(all, std::ranges::greater(),
                           [](const Ranked& each) { return each.entry->second.last_active; });
  std::map<std::string_view, std::size_t> counts;
  for (Ranked& each : all) each.rank = counts[each.entry->first.host]++;
  std::ranges::stable_sort(all, {}, &Ranked::rank);
  for (std::size_t i = kEntriesMax - kEntriesMax / 10; i < all.size(); ++i) {
    entries_.erase(all[i].entry);
    ++dropped_;
  }
}

std::vector<wire::DescribeClientsResponse::Client> ClientHistory::listed(Nanos now) const {
  using Listed = wire::DescribeClientsResponse::Client;
  std::vector<Listed> listed;
  for (const auto& [key, use] : entries_) {
    listed.push_back({.host = key.host,
                      .client_id = key.labels.client_id,
                      .software_name = key.labels.software_name,
                      .software_version = key.labels.software_version,
                      .principal = key.principal,
                      .open_connections = static_cast<std::int64_t>(use.open),
                      .closed_connections = static_cast<std::int64_t>(use.closed),
                      .idle_ms = std::max<Nanos>(now - use.last_active, 0) / kMillisecond});
  }
  std::ranges::stable_sort(listed, {}, &Listed::idle_ms);
  return listed;
}

}  // namespace esc::broker
