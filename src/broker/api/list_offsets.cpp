// Handles ListOffsets for the earliest offset, the latest offset, a timestamp and the maximum timestamp.
//
// The leader first confirms its leadership with a majority. A deposed leader could report a stale end offset,
// and a consumer that reads up to it would miss acknowledged records.
#include "esc/wire/api/list_offsets.h"

#include <algorithm>
#include <utility>

#include "../core/scatter.h"
#include "../fetch/failed_read.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

// Scratch space for timestamp lookups. One half holds the batch, and the other its decompressed records.
constexpr std::size_t kScratchBytes = 4 * 1024 * 1024;

struct OffsetItem : PartitionItem {
  std::int64_t timestamp = 0;
  std::int32_t leader_epoch = -1;
  bool committed_only = false;
  Offset until{INT64_MAX};  // timestamp lookups report only offsets below this
  replica::TimedOffset found;
  wire::ListOffsetsResponse::Partition* answer = nullptr;
  OffsetItem* next = nullptr;
};

struct OffsetsCall : Part<OffsetItem> {
  std::span<replica::CommitWaiter> led;  // leadership confirmations, indexed by Raft group
  OffsetItem* cursor = nullptr;
  ByteSpan scratch;
  replica::TimeLookup lookup;
  bool starting = false;  // true inside find_time() until the lookup finishes
};

struct OffsetsState : Scatter<OffsetsCall> {
  wire::ListOffsetsResponse response;
};

void take_scratch(Broker& broker, Request& request, OffsetsState& state, CoreId core);
bool is_by_time(const OffsetItem& item);
void respond_to_offsets(Broker& broker, Request& request);
void run_offsets(CoreContext& context, OffsetsCall& call);
void on_led(replica::CommitWaiter& waiter, Errc code);
void continue_lookup(CoreContext& context, OffsetsCall& call);
bool look_up(OffsetsCall& call, OffsetItem& item);
void on_found(replica::TimeLookup& lookup, Errc code);

}  // namespace

void handle_list_offsets(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ListOffsetsRequest>(request);
  if (asked == nullptr) return;
  using Asked = wire::ListOffsetsRequest::Partition;
  auto* const state =
      scatter_partitions<OffsetsState>(broker.context(), request, asked->topics, auth::Operation::describe,
                                       [asked](const Asked& partition, OffsetItem& item, const TopicView*) {
                                         item.committed_only = asked->isolation_level != 0;
                                         item.timestamp = partition.timestamp;
                                         item.leader_epoch = partition.current_leader_epoch;
                                       });
  if (state == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the list offsets request");
  const auto led = request.memory.allocate<replica::CommitWaiter>(broker.context().options().groups);
  if (led.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the list offsets request");
  for (std::uint32_t core = 0; core < state->parts.size(); ++core) {
    state->parts[core].led = led;
    take_scratch(broker, request, *state, CoreId(core));
  }
  state->send<&run_offsets, &respond_to_offsets>(broker.context().router(), request);
}

namespace {

// Allocates scratch space for timestamp lookups. If that fails, they get a retriable error.
void take_scratch(Broker& broker, Request& request, OffsetsState& state, CoreId core) {
  const auto here = [&](const OffsetItem& item) {
    return item.code == wire::ErrorCode::none && broker.context().router().core_of(item.group) == core;
  };
  if (std::ranges::none_of(state.items,
                           [&](const OffsetItem& item) { return here(item) && is_by_time(item); }))
    return;
  const ByteSpan scratch = broker.request_manager().response_pool().allocate(kScratchBytes);
  if (!scratch.empty()) {
    request.data.push_back(scratch);
    state.parts[core.value()].scratch = scratch;
    return;
  }
  for (OffsetItem& item : state.items)
    if (here(item)) item.code = wire::ErrorCode::leader_not_available;
}

bool is_by_time(const OffsetItem& item) {
  return item.timestamp >= 0 || item.timestamp == wire::kMaxTimestamp;
}

void respond_to_offsets(Broker& broker, Request& request) {
  const auto& state = *static_cast<OffsetsState*>(request.state);
  for (const OffsetItem& item : state.items) {
    const replica::TimedOffset found = item.found.offset < item.until ? item.found : replica::TimedOffset{};
    item.answer->error_code = item.code;
    item.answer->timestamp = found.timestamp;
    item.answer->offset = found.offset.value();
    item.answer->leader_epoch = found.leader_epoch;
  }
  broker.request_manager().respond(request, state.response);
}

void run_offsets(CoreContext& context, OffsetsCall& call) {
  call.owner = &context;
  call.cursor = call.first;
  call.waiting = 1;
  for (const OffsetItem* item = call.first; item != nullptr; item = item->next) {
    replica::CommitWaiter& waiter = call.led[item->group.value()];
    if (waiter.done != nullptr) continue;  // already requested for an earlier item
    waiter.context = &call;
    waiter.done = &on_led;
    ++call.waiting;
    item->replica->confirm_leadership(waiter);
  }
  if (--call.waiting == 0) continue_lookup(context, call);
}

void on_led(replica::CommitWaiter& waiter, Errc code) {
  auto& call = *static_cast<OffsetsCall*>(waiter.context);
  if (code != Errc::ok) waiter.context = nullptr;  // makes is_led() return false
  if (--call.waiting == 0) continue_lookup(*call.owner, call);
}

bool is_led(const OffsetsCall& call, RaftGroupId group) {
  return call.led[group.value()].context != nullptr;
}

void continue_lookup(CoreContext& context, OffsetsCall& call) {
  for (; call.cursor != nullptr; call.cursor = call.cursor->next) {
    if (!look_up(call, *call.cursor)) return;
  }
  context.router().reply(call);
}

// Looks up one item. Returns false if it has started an asynchronous lookup.
bool look_up(OffsetsCall& call, OffsetItem& item) {
  const replica::RaftGroup& group = *item.replica;
  const replica::PartitionReader reader = group.reader(item.partition);
  const auto epoch = static_cast<std::int32_t>(group.term().value());
  item.code = check_reader(group, reader.exists(), item.leader_epoch);
  if (item.code == wire::ErrorCode::none && !is_led(call, item.group))
    item.code = wire::ErrorCode::not_leader_or_follower;
  if (item.code != wire::ErrorCode::none) return true;
  if (item.timestamp < wire::kSpecialTimestampMin) {  // a special value from a later protocol version
    item.code = wire::ErrorCode::unsupported_version;
    return true;
  }
  const replica::PartitionBounds bounds = reader.bounds();
  if (item.timestamp == wire::kEarliestLocalTimestamp) item.timestamp = wire::kEarliestTimestamp;
  if (item.timestamp == wire::kEarliestTimestamp || item.timestamp == wire::kLatestTimestamp) {
    const bool earliest = item.timestamp == wire::kEarliestTimestamp;
    const Offset end = item.committed_only ? bounds.last_stable : bounds.high_watermark;
    item.found.offset = earliest ? bounds.log_start : end;
    item.found.leader_epoch = epoch;
    return true;
  }
  if (item.committed_only) item.until = bounds.last_stable;
  if (item.timestamp == wire::kMaxTimestamp) item.timestamp = reader.max_timestamp();
  if (item.timestamp < 0 || call.scratch.empty()) return true;
  call.lookup.timestamp = item.timestamp;
  call.lookup.scratch = call.scratch;
  call.lookup.context = &call;
  call.lookup.done = &on_found;
  call.starting = true;
  reader.find_time(call.lookup);
  return !std::exchange(call.starting, false);
}

void on_found(replica::TimeLookup& lookup, Errc code) {
  auto& call = *static_cast<OffsetsCall*>(lookup.context);
  CoreContext& context = *call.owner;
  OffsetItem& item = *call.cursor;
  if (!item.replica->reader(item.partition).exists()) {
    item.code = wire::ErrorCode::not_leader_or_follower;
  } else if (code != Errc::ok) {
    item.code = failed_read(context, *item.replica, item.partition, code);
  } else {
    item.found = lookup.found;
  }
  // After a lookup without I/O, the caller's loop continues, so the stack does not grow with each partition.
  if (std::exchange(call.starting, false)) return;
  call.cursor = item.next;
  continue_lookup(context, call);
}

}  // namespace
}  // namespace esc::broker
