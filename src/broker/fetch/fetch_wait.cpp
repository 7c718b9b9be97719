// The first step of a FetchCall, which waits for records on the core that owns the partitions.
#include <algorithm>
#include <utility>

#include "fetch_call.h"
#include "session_watch.h"

namespace esc::broker {
namespace {

// Inspects the item and adds the result to the call.
void count_ready(CoreContext& context, FetchCall& call, FetchItem& item) {
  // The first batch is returned whatever the limit is, also 0.
  const std::uint64_t bytes = inspect_item(context, call, item, std::max(item.bytes_max, 1U));
  item.idle = bytes == 0;
  call.bytes_ready += bytes;
  call.any_declined = call.any_declined || item.declined();
}

// Counting continues until the reply, so that the buffer has room for all batches of a commit.
void count_notified(FetchCall& call, std::uint64_t bytes, Errc code) {
  call.bytes_ready += bytes;
  if (code != Errc::ok || call.bytes_ready >= call.bytes_wanted) call.owner->end_wait_soon(call);
}

// --- without a session ---

void register_waiters(FetchCall& call) {
  auto waiter = call.waiters.begin();
  for (const FetchItem* item = call.first; item != nullptr; item = item->next, ++waiter) {
    waiter->context = &call;
    waiter->kind = call.reader;
    waiter->notify = [](replica::FetchWaiter& self, std::uint64_t bytes, Errc code) {
      self.notified = true;
      count_notified(*static_cast<FetchCall*>(self.context), bytes, code);
    };
    reader_of(*item).add_waiter(*waiter);
  }
}

void unregister_waiters(FetchCall& call) {
  FetchItem* item = call.first;
  for (replica::FetchWaiter& waiter : call.waiters) {
    if (waiter.linked()) waiter.unlink();
    if (std::exchange(waiter.notified, false)) item->idle = false;
    item = item->next;
  }
}

// --- with a session ---

void on_session_change(replica::FetchWaiter& base, std::uint64_t bytes, Errc code) {
  auto& waiter = static_cast<SessionWaiter&>(base);
  auto& watch = *static_cast<CoreWatch*>(waiter.context);
  if (!std::exchange(waiter.notified, true))
    waiter.next_changed =
        std::exchange(watch.changed, static_cast<std::uint32_t>(&waiter - watch.waiters.data()));
  if (watch.waiting != nullptr) {
    count_notified(*watch.waiting, bytes, code);
  } else if (waiter.linked()) {
    waiter.unlink();  // the next request inspects the partition, so further notifications add nothing
  }
}

// Registers the waiter of an item that has just been inspected.
void watch_item(CoreContext& context, const FetchCall& call, const FetchItem& item, SessionWaiter& waiter) {
  waiter.position = item.position();
  waiter.kind = call.reader;
  waiter.notify = &on_session_change;
  if (context.options().injected_bug == InjectedBug::session_misses_change &&
      &waiter == call.watch->waiters.data())
    return;
  if (item.code == wire::ErrorCode::none && !waiter.linked()) reader_of(item).add_waiter(waiter);
}

// Registers the call's items, and counts the other partitions that have changed since the last call.
void begin_watching(CoreContext& context, FetchCall& call) {
  CoreWatch& watch = *call.watch;
  ESC_ASSERT(watch.waiting == nullptr);
  watch.waiting = &call;
  for (const FetchItem* item = call.first; item != nullptr; item = item->next) {
    watch.waiters[item->slot].notified = false;
    watch_item(context, call, *item, watch.waiters[item->slot]);
  }
  for (std::uint32_t* link = &watch.changed; *link != kNoSlot;) {
    SessionWaiter& waiter = watch.waiters[*link];
    if (!waiter.notified) {  // one of the items, which are already counted
      *link = waiter.next_changed;
      continue;
    }
    FetchItem item;
    static_cast<FetchPosition&>(item) = waiter.position;
    resolve_item(context.router(), item);
    count_ready(context, call, item);
    watch_item(context, call, item, waiter);
    link = &waiter.next_changed;
  }
}

// Passes the list of changed partitions to the origin. Their waiters are unregistered, so this core does not
// touch the list while the origin reads it.
void report_changes(FetchCall& call) {
  CoreWatch& watch = *call.watch;
  watch.waiting = nullptr;
  call.changed = std::exchange(watch.changed, kNoSlot);
  for (std::uint32_t slot = call.changed; slot != kNoSlot; slot = watch.waiters[slot].next_changed) {
    if (watch.waiters[slot].linked()) watch.waiters[slot].unlink();
  }
  for (FetchItem* item = call.first; item != nullptr; item = item->next) {
    if (watch.waiters[item->slot].notified) item->idle = false;
  }
}

void reply_to_wait(Router& router, FetchCall& call) {
  call.parked = false;
  call.watch != nullptr ? report_changes(call) : unregister_waiters(call);
  router.reply(call);
}

}  // namespace

void Fetches::end_wait_soon(FetchCall& call) {
  if (std::exchange(call.parked, false)) ended_.push_back(call);
}

std::uint32_t Fetches::do_work() {
  std::uint32_t work = 0;
  for (; !ended_.empty(); ++work) reply_to_wait(context_.router(), ended_.pop_front());
  return work;
}

void Fetches::wait_for_records(FetchCall& call) {
  call.owner = this;
  call.bytes_ready = 0;
  call.any_declined = false;
  for (FetchItem* item = call.first; item != nullptr; item = item->next) count_ready(context_, call, *item);
  if (call.watch != nullptr) begin_watching(context_, call);
  if (call.any_declined || call.hurried || call.bytes_ready >= call.bytes_wanted)
    return reply_to_wait(context_.router(), call);
  call.parked = call.has_waited = true;
  if (call.watch == nullptr) register_waiters(call);
}

void Fetches::stop_waiting(EndWaitCall& end) {
  FetchCall& call = *end.fetch;
  // The call may have been replied to already; then there is nothing parked here.
  call.hurried = true;
  if (call.parked) reply_to_wait(context_.router(), call);
  context_.router().reply(end);
}

void Fetches::stop_watching(CoreWatch& watch) {
  for (SessionWaiter& waiter : watch.waiters) {
    if (waiter.context == &watch && waiter.linked()) waiter.unlink();
  }
  if (watch.waiting != nullptr) {
    watch.waiting->watch = nullptr;
    end_wait_soon(*watch.waiting);
  }
  context_.router().reply(watch);
}

}  // namespace esc::broker
