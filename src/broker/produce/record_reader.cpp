#include "record_reader.h"

#include <algorithm>
#include <cstring>
#include <memory>

#include "esc/dedup/id_block.h"
#include "esc/wire/event_id.h"
#include "esc/wire/record_checks.h"
#include "esc/wire/whole_records.h"

namespace esc::broker {
namespace {

// Larger batches are decompressed on the side thread. These sizes take tens of microseconds.
constexpr std::size_t kCompressedBytesHere = 64 * 1024;
constexpr std::size_t kPlainBytesHere = 512 * 1024;
// Compression takes several times as long as decompression.
constexpr std::size_t kRecompressBytesHere = 8 * 1024;
// Recompression holds one whole batch in memory. The limit is twice the largest message size.
constexpr std::size_t kRecompressedBytesMax = 64 * kMiB;

constexpr wire::BatchVerdict kNoMemoryVerdict{wire::ErrorCode::request_timed_out,
                                              "not enough memory; try again"};

wire::BatchVerdict evaluate_unread(Errc why) {
  if (why == Errc::too_large)
    return {wire::ErrorCode::message_too_large,
            "the decompressed batch is too large for the topic's settings; send smaller batches"};
  return {wire::ErrorCode::corrupt_message, "compressed records are corrupt"};
}

// The maximum number of invalid records that a response lists per batch.
constexpr std::size_t kBlamedMax = 1'000;

std::vector<std::int32_t> list_blamed(const wire::ProduceBatchLimits& limits, wire::BatchView batch,
                                      ByteView records, const ProduceItem& item) {
  if (!limits.compacted || item.code != wire::ErrorCode::invalid_record) return {};
  std::vector<std::int32_t> blamed = wire::records_without_key(batch, records, kBlamedMax);
  if (!std::ranges::binary_search(blamed, item.bad_record)) blamed.clear();  // not a missing key
  return blamed;
}

ByteSpan copy_to_heap(ByteView bytes) {
  auto copy = std::make_unique_for_overwrite<std::byte[]>(bytes.size());
  std::ranges::copy(bytes, copy.get());
  return {copy.release(), bytes.size()};
}

// Compresses the batch with the topic's codec into `room`, which grows as needed. On failure, sets the item's
// error and returns an empty view.
ByteView compress_records(const RecordWork& work, ByteView records, std::vector<std::byte>& room,
                          ProduceItem& item) {
  const std::size_t bytes_max =
      wire::kBatchHeaderBytes + wire::compressed_bytes_max(work.compression->codec, records.size());
  if (room.size() < bytes_max) room.resize(bytes_max);
  const auto compressed =
      wire::compress_batch_into(*work.compression, *wire::BatchView::parse(item.batch), records, room);
  if (!compressed) {
    item.evaluate(kNoMemoryVerdict);
  } else if (compressed->size() > work.limits.batch_bytes_max) {
    item.evaluate(
        {wire::ErrorCode::message_too_large, "batch exceeds max.message.bytes in the topic's codec"});
  } else if (compressed->size() > work.limits.set_bytes_max) {
    item.evaluate(
        {wire::ErrorCode::record_list_too_large, "batch exceeds the segment size in the topic's codec"});
  } else {
    return *compressed;
  }
  return {};
}

// Copies the recompressed batch into the item. A large batch usually fits in its original buffer.
void replace_batch(RequestMemory& memory, ByteView compressed, ProduceItem& item) {
  const ByteSpan room = compressed.size() <= item.held.size() ? item.held.first(compressed.size())
                                                              : memory.allocate<std::byte>(compressed.size());
  if (room.empty()) return item.evaluate(kNoMemoryVerdict);
  std::ranges::copy(compressed, room.begin());
  item.batch = room;
}

// check_long() and read_long() run on the side thread.
wire::BatchVerdict check_long(wire::BatchView batch, const std::expected<ByteView, Errc>& records,
                              const RecordWork& work) {
  if (records) return wire::check_records(batch, *records, work.limits);
  // If the records are too large to hold in memory, at least check that they decompress completely.
  const bool unknown = records.error() == Errc::too_large && !work.limits.compacted && !work.compression &&
                       work.limits.decompressed_record_bytes_max > wire::PlainRecords::kBytesMax;
  if (unknown && wire::has_whole_records(batch)) return {};
  return evaluate_unread(unknown ? Errc::corruption : records.error());
}

void read_long(ProduceItem& item, wire::PlainRecords& plain, std::vector<std::byte>& room) {
  RecordWork& work = *item.work;
  const wire::BatchView batch = *wire::BatchView::parse(item.batch);
  const auto records =
      plain.of(batch, work.compression ? kRecompressedBytesMax : wire::PlainRecords::kBytesMax);
  if (!work.checked) item.evaluate(check_long(batch, records, work));
  if (records) {
    const std::vector<std::int32_t> blamed = list_blamed(work.limits, batch, *records, item);
    if (!blamed.empty()) work.compressed = copy_to_heap(std::as_bytes(std::span(blamed)));
  }
  if (item.code != wire::ErrorCode::none || !work.compression) return;
  const ByteView compressed = compress_records(work, *records, room, item);
  if (!compressed.empty()) work.compressed = copy_to_heap(compressed);
}

void read_on_side_thread(ProduceRound& round) {
  thread_local wire::PlainRecords plain;
  thread_local std::vector<std::byte> room;
  for (ProduceItem& item : round.items) {
    if (item.work == nullptr) continue;
    read_long(item, plain, room);
    // Release oversized buffers.
    if (plain.bytes_held() > wire::PlainRecords::kBytesMax) plain = {};
    if (room.capacity() > wire::PlainRecords::kBytesMax) room = std::vector<std::byte>();
  }
}

void take_compressed(ProduceRound& round) {
  for (ProduceItem& item : round.items) {
    if (item.work == nullptr || item.work->compressed.empty()) continue;
    const std::unique_ptr<std::byte[]> owned(item.work->compressed.data());
    if (item.code == wire::ErrorCode::none) {
      replace_batch(*round.memory, item.work->compressed, item);
    } else {
      const ByteView blamed = item.work->compressed;
      const auto kept = round.memory->allocate<std::int32_t>(blamed.size() / sizeof(std::int32_t));
      if (!kept.empty()) std::memcpy(kept.data(), blamed.data(), kept.size_bytes());
      item.bad_records = kept;
    }
  }
}

}  // namespace

void RecordReader::read(RequestMemory& memory, const TopicView& view, wire::ProduceBatchLimits limits,
                        ProduceItem& item) {
  const wire::BatchView batch = *wire::BatchView::parse(item.batch);
  const bool with_ids = view.settings.dedup_window_ms > 0;
  limits.compacted = view.settings.cleanup_compact;
  RecordWork work{.limits = limits, .compression = settings::compression_of(view.settings, batch.codec())};
  const std::size_t plain_bytes_here = work.compression ? kRecompressBytesHere : kPlainBytesHere;
  const bool is_long = !with_ids && (work.compression ? batch.size() > kRecompressBytesHere
                                                      : batch.codec() != wire::Codec::none &&
                                                            batch.size() > kCompressedBytesHere);
  const auto records = is_long
                           ? std::unexpected(Errc::too_large)
                           : plain_.of(batch, with_ids ? wire::PlainRecords::kBytesMax : plain_bytes_here);
  if (!records && (with_ids || records.error() != Errc::too_large))
    return item.evaluate(evaluate_unread(records.error()));
  if (records) {
    item.evaluate(with_ids ? read_ids(memory, view, limits, batch, *records, item)
                           : wire::check_records(batch, *records, limits));
    const std::vector<std::int32_t> blamed = list_blamed(limits, batch, *records, item);
    const auto kept_blamed = memory.allocate<std::int32_t>(blamed.size());
    std::ranges::copy(std::span(blamed).first(kept_blamed.size()), kept_blamed.begin());
    item.bad_records = kept_blamed;
    if (item.code != wire::ErrorCode::none || !work.compression) return;
    work.checked = true;
    if (records->size() <= kRecompressBytesHere) {
      const ByteView compressed = compress_records(work, *records, compressed_, item);
      if (!compressed.empty()) replace_batch(memory, compressed, item);
      return;
    }
  }
  const auto kept = memory.allocate<RecordWork>(1);
  if (kept.empty()) return item.evaluate(kNoMemoryVerdict);
  kept[0] = work;
  item.work = kept.data();
}

wire::BatchVerdict RecordReader::read_ids(RequestMemory& memory, const TopicView& view,
                                          const wire::ProduceBatchLimits& limits, wire::BatchView batch,
                                          ByteView records, ProduceItem& item) {
  const auto count = static_cast<std::size_t>(batch.record_count());
  if (count > dedup::kBatchRecordsMax)
    return {wire::ErrorCode::message_too_large,
            "a batch can have at most 65536 records in a topic with dedup.window.ms"};
  const std::span<dedup::Id> ids = memory.allocate<dedup::Id>(count);
  if (ids.empty()) return kNoMemoryVerdict;
  const dedup::IdKey key = dedup::make_key(view.topic->id, as_bytes(context_.options().cluster_id));
  bool any = false;
  const wire::BatchVerdict verdict = wire::check_event_ids(
      batch, records, limits, *wire::EventIdRule::parse(view.settings.dedup_id),
      [&](std::int32_t number, const wire::NullableBytes& bytes) {
        ids[static_cast<std::size_t>(number)] = bytes ? dedup::make_id(key, *bytes) : dedup::Id{};
        any = any || bytes.has_value();
      });
  if (verdict.ok() && any) item.ids = {ids, settings::dedup_limits(view.settings)};
  return verdict;
}

void RecordReader::pass(ProduceRound& round) {
  const auto is_left = [](const ProduceItem& item) {
    return item.code == wire::ErrorCode::none && item.work != nullptr;
  };
  round.reading = std::ranges::any_of(round.items, is_left);
  if (!round.reading && waiting_.empty()) return round.go_on(context_);
  waiting_.push_back(round);
  if (!round.reading) return let_go();
  context_.router().call_side_thread<&read_on_side_thread, &RecordReader::on_read>(round);
}

void RecordReader::on_read(ProduceRound& round) {
  round.reading = false;
  take_compressed(round);
  let_go();
}

// Sends the rounds that are ready, preserving the order within each connection.
void RecordReader::let_go() {
  while (true) {
    ProduceRound* const next = waiting_.find_if([this](ProduceRound& round) {
      const auto same = [&](const ProduceRound& other) { return other.connection == round.connection; };
      return !round.reading && waiting_.find_if(same) == &round;
    });
    if (next == nullptr) return;
    next->ListNode<ProduceRound>::unlink();
    next->go_on(context_);
  }
}

}  // namespace esc::broker
