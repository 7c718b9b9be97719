// What happens to a fetch on the core that owns the partitions.
#include "fetch_call.h"

#include <algorithm>

#include "../core/asked.h"
#include "esc/wire/record_batch.h"
#include "failed_read.h"

namespace esc::broker {
namespace {

constexpr std::size_t kReadBytesMin = 4096;  // not worth a read of its own

// Fills in offsets and errors. Returns the bytes that a read would find, up to `limit`.
std::uint64_t inspect(CoreContext& context, const FetchCall& call, FetchItem& item, std::uint64_t limit) {
  replica::Group& group = *context.group(item.group);
  replica::Partition* partition = group.find(item.partition);
  item.code = check_reader(group, partition, item.leader_epoch);
  if (item.code != wire::ErrorCode::none) {
    item.high_watermark = item.last_stable = item.log_start = Offset(-1);
    return 0;
  }
  item.high_watermark = partition->high_watermark();
  const bool planted = context.options().plant == Plant::stable_is_high_watermark;
  item.last_stable = planted ? item.high_watermark : partition->last_stable_offset();
  item.log_start = partition->log_start_offset();
  item.until = call.reader == replica::Readers::of_committed ? item.last_stable : item.high_watermark;
  if (item.offset < item.log_start || item.offset > item.high_watermark) {
    item.code = wire::ErrorCode::offset_out_of_range;
  }
  if (item.code != wire::ErrorCode::none || item.offset >= item.until) return 0;
  if (group.in_tail(*partition, item.offset))
    return group.tail_bytes_from(*partition, item.offset, limit, item.until);
  return limit;  // in the files: plenty
}

// --- waiting --------------------------------------------------------------------------------------------

void on_bytes(replica::FetchWaiter& waiter, std::uint64_t bytes, Errc code) {
  auto& call = *static_cast<FetchCall*>(waiter.context);
  call.bytes_ready += bytes;
  if (code == Errc::ok && call.bytes_ready < call.bytes_wanted) return;
  // Only this waiter may be unlinked inside its own notification: the others go when the call is replied to,
  // from the broker's next turn.
  waiter.unlink();
  if (!call.parked) return;
  call.parked = false;
  call.owner->ended_waits().add(call);
}

// --- reading --------------------------------------------------------------------------------------------

void read_on(Broker& broker, FetchCall& call);
void end_read(Broker& broker, FetchCall& call);
void read_from(Broker& broker, FetchCall& call, FetchItem* first);

ByteView batches_before(Offset until, ByteView records) {
  wire::BatchIterator batches(records);
  ByteView rest = records;
  for (auto batch = batches.next(); batch && Offset(batch->base_offset()) < until; batch = batches.next())
    rest = batches.rest();
  return records.first(records.size() - rest.size());
}

// A range without its marker would make the client leave out what the producer has committed since. So the
// records say where the list begins: compaction takes away markers together with attribute 0x10, from the
// front.
void list_aborted(CoreContext& context, FetchCall& call, FetchItem& item) {
  const replica::Partition* const partition = context.group(item.group)->find(item.partition);
  if (partition == nullptr) item.records = {};
  if (item.records.empty() || partition->memory().transactions.known_until == Offset(0)) return;
  const replica::PartitionTransactions& transactions = partition->memory().transactions;
  std::optional<Offset> from;
  Offset until;
  wire::BatchIterator batches(item.records);
  while (const auto batch = batches.next()) {
    if (!from && batch->transactional()) from = Offset(batch->base_offset());
    until = Offset(batch->next_offset());
  }
  if (!from) return;
  if (*from < transactions.forgotten_until) {  // compacted or deleted while they were read
    item.records = {};
    return;
  }
  std::vector<AbortedRange> ranges;
  transactions.each_aborted(*from, until, [&](const replica::AbortedTransaction& aborted) {
    ranges.push_back({aborted.producer, aborted.first.value()});
  });
  if (ranges.empty()) return;
  std::ranges::sort(ranges, {}, &AbortedRange::first_offset);
  if (call.aborted == nullptr) call.aborted = new std::remove_pointer_t<decltype(call.aborted)>;
  call.aborted->emplace_back(&item, std::move(ranges));
}

void on_file_read(store::ReadOp& op, Errc code) {
  auto& read = *static_cast<FetchRead*>(op.context);
  FetchCall& call = *read.call;
  Broker& broker = *call.owner;
  FetchItem& item = *read.item;
  read.item = nullptr;
  broker.context().group(item.group)->unpin();
  if (code != Errc::ok) item.code = failed_read(broker.context(), item.group, item.partition, code);
  item.records =
      call.reader == replica::Readers::of_committed ? batches_before(item.until, op.bytes) : op.bytes;
  item.first_batch_bytes = op.first_batch_bytes;
  --call.reading;
  if (!call.starting) read_on(broker, call);
}

// Gives the item at the cursor its part of the buffer. False: not now, every read is in use.
bool start_read(Broker& broker, FetchCall& call) {
  FetchItem& item = *call.cursor;
  item.records = {};
  item.first_batch_bytes = 0;
  if (inspect(broker.context(), call, item, 1) == 0) return true;
  replica::Group& group = *broker.context().group(item.group);
  replica::Partition& partition = *group.find(item.partition);
  const ByteSpan left = call.buffer.subspan(call.taken);
  const ByteSpan part = left.first(std::min<std::size_t>(left.size(), item.bytes_max));
  if (group.in_tail(partition, item.offset)) {
    const auto read = group.read_tail(partition, item.offset, part, item.until);
    item.records = part.first(read.bytes);
    item.first_batch_bytes = read.bytes == 0 ? read.needed : 0;
    call.taken += read.bytes;
    return true;
  }
  if (left.size() < kReadBytesMin && call.taken > 0) {
    item.first_batch_bytes = 1;  // or more: its turn comes when those before it yield nothing
    return true;
  }
  const auto idle = std::ranges::find(call.reads, nullptr, &FetchRead::item);
  if (idle == call.reads.end()) return false;
  idle->call = &call;
  idle->item = &item;
  idle->op = store::ReadOp{};
  idle->op.offset = item.offset;
  idle->op.buffer =
      part.first(std::min<std::size_t>(part.size(), partition.log().readable_bytes(item.offset)));
  idle->op.context = &*idle;
  idle->op.done = &on_file_read;
  const std::size_t bytes = idle->op.buffer.size();
  call.taken += static_cast<std::uint32_t>(
      broker.context().options().plant == Plant::fetch_parts_overlap ? bytes / 2 : bytes);
  ++call.reading;
  group.pin();
  partition.log().read(idle->op);
  return true;
}

// The files of several partitions are read side by side: behind the writes of producers a single read takes
// long, and a reader that has fallen behind would never catch up.
void read_on(Broker& broker, FetchCall& call) {
  call.starting = true;
  while (call.cursor != nullptr && start_read(broker, call)) call.cursor = call.cursor->next;
  call.starting = false;
  if (call.reading == 0) end_read(broker, call);
}

void end_read(Broker& broker, FetchCall& call) {
  // Kafka's promise: the first batch of the first partition with data comes even if it is over the limits.
  FetchItem* first = call.first;
  while (first != nullptr && first->records.empty() && first->first_batch_bytes == 0) first = first->next;
  if (first != nullptr && first->records.empty()) {
    const std::uint32_t needed = first->first_batch_bytes;
    if (needed > call.buffer.size()) {
      call.bytes_needed = needed;
      broker.context().router().reply(call);
      return;
    }
    first->bytes_max = std::max(first->bytes_max, needed);
    read_from(broker, call, first);
    return;
  }
  for (; first != nullptr; first = first->next) {
    if (call.reader == replica::Readers::of_committed) list_aborted(broker.context(), call, *first);
    call.bytes_read += first->records.size();
  }
  broker.context().router().reply(call);
}

void read_from(Broker& broker, FetchCall& call, FetchItem* first) {
  call.cursor = first;
  call.taken = 0;
  read_on(broker, call);
}

}  // namespace

void unpark(FetchCall& call) {
  call.parked = false;
  for (replica::FetchWaiter& waiter : call.waiters) {
    if (waiter.linked()) waiter.unlink();
  }
}

std::uint32_t EndedWaits::do_work(Router& router) {
  std::uint32_t work = 0;
  for (; !calls_.empty(); ++work) {
    auto& call = static_cast<FetchCall&>(calls_.pop_front());
    unpark(call);
    router.reply(call);
  }
  return work;
}

void wait_for_records(Call& base, Broker& broker) {
  auto& call = static_cast<FetchCall&>(base);
  call.owner = &broker;
  call.bytes_ready = 0;
  call.any_error = false;
  for (FetchItem* item = call.first; item != nullptr; item = item->next) {
    call.bytes_ready += inspect(broker.context(), call, *item, item->bytes_max);
    call.any_error = call.any_error || item->code != wire::ErrorCode::none;
  }
  if (call.any_error || call.hurried || call.bytes_ready >= call.bytes_wanted) {
    broker.context().router().reply(call);
    return;
  }
  call.parked = true;
  std::size_t i = 0;
  for (FetchItem* item = call.first; item != nullptr; item = item->next, ++i) {
    replica::FetchWaiter& waiter = call.waiters[i];
    waiter.context = &call;
    waiter.notify = &on_bytes;
    waiter.kind = call.reader;
    broker.context().group(item->group)->find(item->partition)->add_waiter(waiter);
  }
}

void stop_waiting(Call& base, Broker& broker) {
  FetchCall& call = *static_cast<HurryCall&>(base).fetch;
  // The call may have been replied to already; then there is nothing parked here.
  call.hurried = true;
  if (call.parked) {
    unpark(call);
    broker.context().router().reply(call);
  }
  broker.context().router().reply(base);
}

void read_records(Call& base, Broker& broker) {
  auto& call = static_cast<FetchCall&>(base);
  call.bytes_read = call.bytes_needed = 0;
  read_from(broker, call, call.first);
}

}  // namespace esc::broker
