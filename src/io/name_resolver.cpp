#include "name_resolver.h"

#include <netdb.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "threads.h"

namespace esc::io {

// The loop and the lookup thread share this state, because the loop may be destroyed before the lookup ends.
struct NameLookup {
  std::string host;
  std::vector<SocketAddress> addresses;
  Errc failure = Errc::ok;
  std::atomic<bool> done{false};  // released by the thread, acquired by the loop
};

namespace {

void* run_lookup(void* argument) {
  const std::unique_ptr<std::shared_ptr<NameLookup>> owned(
      static_cast<std::shared_ptr<NameLookup>*>(argument));
  NameLookup& lookup = **owned;
  auto found = resolve_name(lookup.host);
  if (found) {
    lookup.addresses = std::move(*found);
  } else {
    lookup.failure = is_unknown_name(found.error()) ? Errc::not_found : Errc::timeout;
  }
  lookup.done.store(true, std::memory_order_release);
  return nullptr;
}

bool start_lookup(const std::shared_ptr<NameLookup>& lookup, const std::vector<std::uint32_t>& cpus) {
  auto argument = std::make_unique<std::shared_ptr<NameLookup>>(lookup);
  const bool started = start_thread(run_lookup, argument.get(), cpus, ThreadEnd::detached).has_value();
  if (started) (void)argument.release();  // the thread owns it now
  return started;
}

}  // namespace

void NameResolver::look_up(const std::string& host, Nanos now) {
  Entry& wanted = entry(host);
  collect(wanted, now);
  if (wanted.asked == nullptr && now - wanted.responded_at >= kResponseAge) ask(wanted, now);
}

std::optional<std::expected<SocketAddress, Errc>> NameResolver::take(const std::string& host, Nanos now) {
  Entry& wanted = entry(host);
  collect(wanted, now);
  if (wanted.asked != nullptr && (wanted.addresses.empty() || now - wanted.asked_at < kTimeout))
    return std::nullopt;
  if (wanted.addresses.empty()) return std::unexpected(wanted.failure);
  wanted.taken = wanted.next;
  wanted.next = (wanted.next + 1) % wanted.addresses.size();
  return wanted.addresses[wanted.taken];
}

std::size_t NameResolver::addresses(const std::string& host) {
  return entry(host).addresses.size();
}

void NameResolver::keep(const std::string& host) {
  Entry& known = entry(host);
  known.next = known.taken;
}

NameResolver::Entry& NameResolver::entry(const std::string& host) {
  const auto found = std::ranges::find(entries_, host, &Entry::host);
  if (found != entries_.end()) return *found;
  entries_.push_back({.host = host, .asked = nullptr, .addresses = {}});
  return entries_.back();
}

void NameResolver::ask(Entry& entry, Nanos now) {
  auto lookup = std::make_shared<NameLookup>();
  lookup->host = entry.host;
  entry.asked_at = now;
  if (start_lookup(lookup, cpus_)) {
    entry.asked = std::move(lookup);
  } else {
    entry.failure = Errc::busy;
  }
}

// Stores a finished lookup. A nonexistent name loses its cached addresses, but a name server failure keeps
// them.
void NameResolver::collect(Entry& entry, Nanos now) {
  if (entry.asked == nullptr || !entry.asked->done.load(std::memory_order_acquire)) return;
  const std::shared_ptr<NameLookup> answer = std::exchange(entry.asked, nullptr);
  entry.responded_at = now;
  entry.failure = answer->failure;
  if (answer->failure == Errc::timeout) return;
  if (entry.addresses != answer->addresses) entry.next = entry.taken = 0;
  entry.addresses = std::move(answer->addresses);
}

}  // namespace esc::io
