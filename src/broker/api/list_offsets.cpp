// Handles ListOffsets for the earliest offset, the latest offset, a timestamp and the maximum timestamp.
//
// The leader first confirms its leadership with a majority. A deposed leader could report a stale end offset,
// and a consumer that reads up to it would miss acknowledged records.
#include "esc/wire/api/list_offsets.h"

#include <algorithm>

#include "../core/scatter.h"
#include "../fetch/failed_read.h"
#include "../handlers.h"
#include "../requests/respond.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {
namespace {

// Scratch space for timestamp lookups. One half holds the batch, and the other its decompressed records.
constexpr std::size_t kScratchBytes = 4 * 1024 * 1024;

struct OffsetItem {
  PartitionId partition;
  RaftGroupId group;
  std::int64_t timestamp = 0;
  std::int32_t leader_epoch = -1;
  bool committed_only = false;
  Offset until{INT64_MAX};  // timestamp lookups report only offsets below this
  wire::ErrorCode code = wire::ErrorCode::none;
  std::int64_t found_timestamp = -1;
  Offset offset{-1};
  std::int32_t found_epoch = -1;
  wire::ListOffsetsResponse::Partition* answer = nullptr;
  OffsetItem* next = nullptr;
};

struct OffsetsCall : Part<OffsetItem> {
  std::span<replica::CommitWaiter> led;  // leadership confirmations, indexed by Raft group
  OffsetItem* cursor = nullptr;
  ByteSpan scratch;
  store::TimeOp lookup;
  store::ReadOp read;
};

struct OffsetsState : Scatter<OffsetsCall> {
  wire::ListOffsetsResponse response;
};

void take_scratch(Broker& broker, Request& request, OffsetsState& state, CoreId core);
bool is_by_time(const OffsetItem& item);
void respond_to_offsets(Broker& broker, Request& request);
void run_offsets(Call& base, Broker& broker);
void on_led(replica::CommitWaiter& waiter, Errc code);
void continue_lookup(CoreContext& context, OffsetsCall& call);
bool look_up(CoreContext& context, OffsetsCall& call, OffsetItem& item);
void on_found(store::TimeOp& lookup, Errc code);
void on_batch_read(store::ReadOp& read, Errc code);
void next_item(OffsetsCall& call);
void find_in_files(OffsetsCall& call, replica::Partition& partition, Offset from);
void find_in_tail_cache(replica::RaftGroup& group, const replica::Partition& partition, ByteSpan scratch,
                        OffsetItem& item);
ByteSpan second_half(ByteSpan scratch);
bool find_in_batch(wire::BatchView batch, Offset from, ByteSpan scratch, OffsetItem& item);

}  // namespace

void handle_list_offsets(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ListOffsetsRequest>(request);
  if (asked == nullptr) return;
  using Asked = wire::ListOffsetsRequest::Partition;
  auto* const state =
      scatter_partitions<OffsetsState>(broker, request, asked->topics, auth::Operation::describe,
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
  state->send(broker, request, &run_offsets, &respond_to_offsets);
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
    const bool told = item.offset < item.until;
    item.answer->error_code = item.code;
    item.answer->timestamp = told ? item.found_timestamp : -1;
    item.answer->offset = told ? item.offset.value() : -1;
    item.answer->leader_epoch = told ? item.found_epoch : -1;
  }
  broker.request_manager().respond(request, state.response);
}

void run_offsets(Call& base, Broker& broker) {
  auto& call = static_cast<OffsetsCall&>(base);
  call.owner = &broker;
  call.cursor = call.first;
  call.waiting = 1;
  for (const OffsetItem* item = call.first; item != nullptr; item = item->next) {
    replica::CommitWaiter& waiter = call.led[item->group.value()];
    if (waiter.done != nullptr) continue;  // already requested for an earlier item
    waiter.context = &call;
    waiter.done = &on_led;
    ++call.waiting;
    broker.context().group(item->group)->confirm_leadership(waiter);
  }
  if (--call.waiting == 0) continue_lookup(broker.context(), call);
}

void on_led(replica::CommitWaiter& waiter, Errc code) {
  auto& call = *static_cast<OffsetsCall*>(waiter.context);
  if (code != Errc::ok) waiter.context = nullptr;  // makes is_led() return false
  if (--call.waiting == 0) continue_lookup(call.owner->context(), call);
}

bool is_led(const OffsetsCall& call, RaftGroupId group) {
  return call.led[group.value()].context != nullptr;
}

void continue_lookup(CoreContext& context, OffsetsCall& call) {
  for (; call.cursor != nullptr; call.cursor = call.cursor->next) {
    if (!look_up(context, call, *call.cursor)) return;
  }
  context.router().reply(call);
}

// Looks up one item. Returns false if it has started an asynchronous lookup.
bool look_up(CoreContext& context, OffsetsCall& call, OffsetItem& item) {
  replica::RaftGroup& group = *context.group(item.group);
  replica::Partition* partition = group.find(item.partition);
  const auto epoch = static_cast<std::int32_t>(group.term().value());
  item.code = check_reader(group, partition, item.leader_epoch);
  if (item.code == wire::ErrorCode::none && !is_led(call, item.group))
    item.code = wire::ErrorCode::not_leader_or_follower;
  if (item.code != wire::ErrorCode::none) return true;
  if (item.timestamp < wire::kSpecialTimestampMin) {  // a special value from a later protocol version
    item.code = wire::ErrorCode::unsupported_version;
    return true;
  }
  if (item.timestamp == wire::kEarliestLocalTimestamp) item.timestamp = wire::kEarliestTimestamp;
  if (item.timestamp == wire::kEarliestTimestamp || item.timestamp == wire::kLatestTimestamp) {
    const bool earliest = item.timestamp == wire::kEarliestTimestamp;
    const Offset end = item.committed_only ? partition->last_stable_offset() : partition->high_watermark();
    item.offset = earliest ? partition->log_start_offset() : end;
    item.found_epoch = epoch;
    return true;
  }
  if (item.committed_only) item.until = partition->last_stable_offset();
  if (item.timestamp == wire::kMaxTimestamp) item.timestamp = group.max_timestamp(*partition);
  if (item.timestamp < 0 || call.scratch.empty()) return true;
  group.pin();
  find_in_files(call, *partition, Offset(0));
  return false;
}

void on_found(store::TimeOp& lookup, Errc code) {
  auto& call = *static_cast<OffsetsCall*>(lookup.context);
  OffsetItem& item = *call.cursor;
  replica::RaftGroup& group = *call.owner->context().group(item.group);
  replica::Partition* partition = group.find(item.partition);
  if (partition == nullptr) {
    item.code = wire::ErrorCode::unknown_topic_or_partition;
  } else if (code != Errc::ok) {
    item.code = failed_read(call.owner->context(), item.group, item.partition, code);
  } else if (lookup.offset.value() < 0) {
    find_in_tail_cache(group, *partition, call.scratch, item);
  } else {
    item.offset = lookup.offset;
    item.found_timestamp = lookup.found_timestamp;
    item.found_epoch = static_cast<std::int32_t>(group.term().value());
    call.read = store::ReadOp{};
    call.read.offset = lookup.offset;
    call.read.buffer = call.scratch.first(call.scratch.size() / 2);
    call.read.context = &call;
    call.read.done = &on_batch_read;
    partition->log().read(call.read);
    return;
  }
  next_item(call);
}

// Searches the batch that the time index pointed to. Keeps the index's result if the batch is too large for
// the buffer or has been deleted.
void on_batch_read(store::ReadOp& read, Errc code) {
  auto& call = *static_cast<OffsetsCall*>(read.context);
  OffsetItem& item = *call.cursor;
  const auto batch = wire::BatchView::parse(read.bytes);
  if (code == Errc::ok && batch) {
    replica::Partition* const partition = call.owner->context().group(item.group)->find(item.partition);
    const bool found = find_in_batch(*batch, call.lookup.from, second_half(call.scratch), item);
    if (!found && partition != nullptr)
      return find_in_files(call, *partition, Offset(batch->last_offset()).next());
  } else if (code == Errc::corruption || code == Errc::io_error) {
    item.code = failed_read(call.owner->context(), item.group, item.partition, code);
  }
  next_item(call);
}

void next_item(OffsetsCall& call) {
  call.owner->context().group(call.cursor->group)->unpin();
  call.cursor = call.cursor->next;
  continue_lookup(call.owner->context(), call);
}

void find_in_files(OffsetsCall& call, replica::Partition& partition, Offset from) {
  call.lookup = store::TimeOp{};
  call.lookup.timestamp = call.cursor->timestamp;
  call.lookup.from = from;
  call.lookup.scratch = call.scratch;
  call.lookup.context = &call;
  call.lookup.done = &on_found;
  partition.log().find_time(call.lookup);
}

void find_in_tail_cache(replica::RaftGroup& group, const replica::Partition& partition, ByteSpan scratch,
                        OffsetItem& item) {
  Offset from = partition.log_start_offset();
  while (const replica::EntryRecord* entry = group.tail_at_time(partition, item.timestamp, from)) {
    const auto batch = wire::BatchView::parse(ByteView(entry->body, entry->body_bytes));
    if (!batch || find_in_batch(*batch, from, second_half(scratch), item)) return;
    from = entry->last_offset.next();
  }
}

ByteSpan second_half(ByteSpan scratch) {
  return scratch.subspan(scratch.size() / 2);
}

// Finds the first record at or after both `from` and the requested time, in a batch whose maximum timestamp
// qualifies. Returns false if the matching records were deleted. If the records do not fit in `scratch`, uses
// the first offset, from which a consumer misses nothing.
bool find_in_batch(wire::BatchView batch, Offset from, ByteSpan scratch, OffsetItem& item) {
  item.offset = std::max(Offset(batch.base_offset()), from);
  item.found_timestamp = batch.max_timestamp();
  item.found_epoch = batch.leader_epoch();
  if (batch.log_append_time()) return true;  // all records have the same timestamp
  const auto plain = wire::batch_records(batch, scratch);
  if (!plain) return true;
  wire::RecordIterator records(*plain, batch.record_count());
  while (const auto record = records.next()) {
    const std::int64_t at = batch.base_timestamp() + record->timestamp_delta;
    const Offset offset(batch.base_offset() + record->offset_delta);
    if (at < item.timestamp || offset < from) continue;
    item.offset = offset;
    item.found_timestamp = at;
    return true;
  }
  item.offset = Offset(-1);
  item.found_timestamp = -1;
  item.found_epoch = -1;
  return false;
}

}  // namespace
}  // namespace esc::broker
