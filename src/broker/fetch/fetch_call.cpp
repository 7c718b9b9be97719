// The second step of a FetchCall, which reads records on the core that owns the partitions.
#include "fetch_call.h"

#include <algorithm>

#include "../core/request_fields.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"
#include "failed_read.h"

namespace esc::broker {
namespace {

constexpr std::size_t kReadBytesMin = 4096;  // a smaller file read is not worth starting
constexpr std::size_t kSearchScratchBytes = 256 * kKiB;

// --- reading --------------------------------------------------------------------------------------------

void read_on(FetchCall& call);
void end_read(FetchCall& call);
void read_from(FetchCall& call, FetchItem* first);
bool begin_searches(FetchCall& call);

// Lists the aborted transactions that overlap the records read. Drops the records if that is not possible.
void list_aborted(FetchCall& call, FetchItem& item) {
  if (item.records.empty()) return;
  const replica::PartitionReader reader = reader_of(item);
  const auto aborted = reader.exists() ? reader.aborted_in(item.records) : std::nullopt;
  if (!aborted) item.records = {};
  if (!aborted || aborted->empty()) return;
  std::vector<AbortedRange> ranges;
  ranges.reserve(aborted->size());
  for (const replica::AbortedTransaction& each : *aborted)
    ranges.push_back({each.producer, each.first.value()});
  if (call.aborted == nullptr) call.aborted = new std::remove_pointer_t<decltype(call.aborted)>;
  call.aborted->emplace_back(&item, std::move(ranges));
}

void find_first_event_id(const CoreContext& context, FetchItem& item) {
  const replica::Partition& partition = *item.replica->find(item.partition);  // list_aborted() has checked it
  if (const TopicView* const view = context.cluster().find(partition.identity().topic_id))
    item.first_event_id = item.replica->first_event_id(partition, view->settings.dedup_window_ms);
}

void on_item_read(replica::PartitionRead& op, Errc code) {
  auto& read = *static_cast<FetchRead*>(op.context);
  FetchCall& call = *read.call;
  FetchItem& item = *read.item;
  read.item = nullptr;
  if (code != Errc::ok) item.code = failed_read(call.owner->context(), *item.replica, item.partition, code);
  item.records = op.bytes;
  item.first_batch_bytes = op.first_batch_bytes;
  --call.reading;
  if (!call.starting) read_on(call);
}

// Starts reading the item at the cursor into its part of the buffer. Returns false if all read slots are
// busy.
bool start_read(FetchCall& call) {
  FetchItem& item = *call.cursor;
  if (item.idle) return true;
  item.records = {};
  item.aborted = {};
  item.first_batch_bytes = 0;
  if (inspect_item(call.owner->context(), call, item, 1) == 0) return true;
  const replica::PartitionReader reader = reader_of(item);
  const ByteSpan left = call.buffer.subspan(call.taken);
  const Offset from = std::max(item.offset, item.skip_to);
  if (left.size() < kReadBytesMin && call.taken > 0 && !reader.in_memory(from)) {
    item.first_batch_bytes = 1;  // a lower bound; read later if the earlier items yield nothing
    return true;
  }
  const auto idle = std::ranges::find(call.reads, nullptr, &FetchRead::item);
  if (idle == call.reads.end()) return false;
  idle->call = &call;
  idle->item = &item;
  replica::PartitionRead& op = idle->op;
  op.offset = from;
  op.until = item.until;
  op.buffer = left.first(std::min<std::size_t>(left.size(), item.bytes_max));
  op.context = &*idle;
  op.done = &on_item_read;
  ++call.reading;
  const bool copied = reader.read(op);
  if (copied) on_item_read(op, Errc::ok);
  const bool overlaps =
      !copied && call.owner->context().options().injected_bug == InjectedBug::fetch_parts_overlap;
  call.taken += static_cast<std::uint32_t>(overlaps ? op.buffer.size() / 2 : op.buffer.size());
  return true;
}

// Reads several partitions concurrently. A read that queues behind producers' writes is slow, so with
// sequential reads a lagging consumer would never catch up.
void read_on(FetchCall& call) {
  call.starting = true;
  while (call.cursor != nullptr && start_read(call)) call.cursor = call.cursor->next;
  call.starting = false;
  if (call.reading == 0) end_read(call);
}

void end_read(FetchCall& call) {
  // As in Kafka, the first batch of the first partition with data is returned even if it exceeds the limits.
  FetchItem* first = call.first;
  while (first != nullptr && first->records.empty() && first->first_batch_bytes == 0) first = first->next;
  if (first != nullptr && first->records.empty()) {
    if (first->first_batch_bytes <= call.buffer.size()) {
      first->bytes_max = std::max(first->bytes_max, first->first_batch_bytes);
      return read_from(call, first);
    }
    call.bytes_needed = first->first_batch_bytes;
  } else if (begin_searches(call)) {
    return;
  }
  // This runs even if the buffer was too small, because the response is sent as is if another core has
  // records.
  for (; first != nullptr; first = first->next) {
    if (call.reader == replica::Readers::of_committed) list_aborted(call, *first);
    if (call.wants_dedup_window && !first->records.empty())
      find_first_event_id(call.owner->context(), *first);
    if (call.bytes_needed == 0) call.bytes_read += first->records.size();
  }
  call.owner->context().router().reply(call);
}

void read_from(FetchCall& call, FetchItem* first) {
  call.cursor = first;
  call.taken = 0;
  read_on(call);
}

// --- searching for the next record ----------------------------------------------------------------------

void search_on(FetchCall& call);

// Returns true if the batch has a record at or after `from`. Compaction extends a batch over removed offsets,
// so the header alone is not enough. An undecodable batch returns true and is left to the client.
bool has_record_from(wire::BatchView batch, Offset from) {
  if (batch.base_offset() + batch.record_count() > from.value()) return true;
  wire::PlainRecords plain;
  const auto bytes = plain.of(batch);
  if (!bytes) return true;
  wire::RecordIterator records(*bytes, batch.record_count());
  while (const auto record = records.next()) {
    if (batch.base_offset() + record->offset_delta >= from.value()) return true;
  }
  return records.failed();
}

struct BatchScan {
  bool found = false;  // a batch with a record that the client passes to its application
  Offset last;         // base offset of that batch, or else of the last batch
  Offset next;         // the offset after it
};

// `bytes` has at least one batch.
BatchScan scan_batches(const replica::PartitionReader& reader, const FetchCall& call, const FetchItem& item,
                       ByteView bytes) {
  const bool hides_aborted = call.reader == replica::Readers::of_committed;
  BatchScan scan;
  wire::BatchIterator batches(bytes);
  std::optional<wire::BatchView> begins_earlier;  // decoded only if no later batch has a record
  while (const auto batch = batches.next()) {
    scan.last = Offset(batch->base_offset());
    scan.next = Offset(batch->next_offset());
    if (batch->control() || batch->record_count() == 0) continue;
    if (hides_aborted && reader.is_aborted(*batch)) continue;
    scan.found = scan.last >= item.offset;
    if (scan.found) return scan;
    begins_earlier = batch;
  }
  scan.found = begins_earlier && has_record_from(*begins_earlier, item.offset);
  return scan;
}

// Moves the cursor to the next item that needs a search, beginning with `item`.
void choose_search(FetchCall& call, FetchItem* item) {
  for (; item != nullptr; item = item->next) {
    if (item->records.empty() || item->skip_to >= Offset(0)) continue;
    const replica::PartitionReader reader = reader_of(*item);
    if (!reader.exists()) continue;
    const BatchScan scan = scan_batches(reader, call, *item, item->records);
    if (scan.found || scan.next >= item->until) continue;
    item->skip_to = item->offset;
    call.search_from = scan.next;
    break;
  }
  call.cursor = item;
}

void free_scratch(FetchCall& call) {
  if (!call.scratch.empty()) call.owner->response_pool().free(std::exchange(call.scratch, {}));
}

// Evaluates one read of the search. `needed` is the size of a first batch that did not fit. Returns false
// when the search for this item is finished.
bool take_searched(FetchCall& call, ByteView bytes, std::uint32_t needed) {
  FetchItem& item = *call.cursor;
  const replica::PartitionReader reader = reader_of(item);
  if (!reader.exists()) return false;
  if (bytes.empty() && needed > call.scratch.size()) {
    free_scratch(call);
    call.scratch = call.owner->response_pool().allocate_batch(needed);
    item.skip_to = call.search_from;
    return !call.scratch.empty();
  }
  if (bytes.empty()) return false;
  call.bytes_searched += bytes.size();
  const BatchScan scan = scan_batches(reader, call, item, bytes);
  // A concurrent compaction may have extended an earlier batch over the start of this read.
  item.skip_to = scan.found && wire::BatchView::parse(bytes)->base_offset() < call.search_from.value()
                     ? call.search_from
                     : scan.last;
  call.search_from = scan.next;
  return !scan.found && scan.next < item.until;
}

void on_search_read(replica::PartitionRead& op, Errc code) {
  auto& call = *static_cast<FetchCall*>(op.context);
  if (code != Errc::ok) call.cursor->skip_to = call.search_from;  // the repeated read reports the error
  if (code != Errc::ok || !take_searched(call, op.bytes, op.first_batch_bytes))
    choose_search(call, call.cursor->next);
  search_on(call);
}

// Searches for one item after the other, then reads all items again.
void search_on(FetchCall& call) {
  while (call.cursor != nullptr && !call.scratch.empty() && call.bytes_searched < kFetchSearchBytesMax) {
    FetchItem& item = *call.cursor;
    const replica::PartitionReader reader = reader_of(item);
    replica::PartitionRead& op = call.reads.front().op;
    op.offset = call.search_from;
    op.until = item.until;
    op.buffer = call.scratch;
    op.context = &call;
    op.done = &on_search_read;
    if (reader.exists() && !reader.read(op)) return;
    if (!reader.exists() || !take_searched(call, op.bytes, op.first_batch_bytes))
      choose_search(call, item.next);
  }
  free_scratch(call);
  read_from(call, call.first);
}

// Returns false if no search is needed or possible. The client then skips the batches itself.
bool begin_searches(FetchCall& call) {
  if (call.bytes_searched >= kFetchSearchBytesMax) return false;
  choose_search(call, call.first);
  if (call.cursor == nullptr) return false;
  call.scratch = call.owner->response_pool().allocate(kSearchScratchBytes);
  if (call.scratch.empty()) return false;
  search_on(call);
  return true;
}

}  // namespace

std::uint64_t inspect_item(CoreContext& context, const FetchCall& call, FetchItem& item,
                           std::uint64_t limit) {
  context.metrics().fetch_inspections.add();
  item.high_watermark = item.last_stable = item.log_start = Offset(-1);
  item.read_replica = NodeId(0);
  if (item.replica == nullptr) return 0;
  const replica::PartitionReader reader = reader_of(item);
  item.code = check_reader(*item.replica, reader.exists(), item.leader_epoch, call.rack.has_this_node);
  if (item.code != wire::ErrorCode::none) return 0;
  const replica::PartitionBounds bounds = reader.bounds();
  item.high_watermark = bounds.high_watermark;
  const bool is_injected = context.options().injected_bug == InjectedBug::stable_is_high_watermark;
  item.last_stable = is_injected ? item.high_watermark : bounds.last_stable;
  item.log_start = bounds.log_start;
  item.until = call.reader == replica::Readers::of_committed ? item.last_stable : item.high_watermark;
  // A follower waits for an offset that it does not have yet.
  if (item.offset < item.log_start || (item.offset > item.high_watermark && item.replica->leading())) {
    item.code = out_of_range(*item.replica);
    return 0;
  }
  item.read_replica = call.rack.follower_for(*item.replica, item.partition);
  if (item.declined() || item.offset >= item.until) return 0;
  return reader.estimate_bytes(item.offset, item.until, limit);
}

void Fetches::read_records(FetchCall& call) {
  call.owner = this;
  call.bytes_read = call.bytes_needed = 0;
  read_from(call, call.first);
}

}  // namespace esc::broker
