#include "time_finder.h"

#include <algorithm>

#include "esc/base/assert.h"
#include "esc/io/read_failure.h"

namespace esc::store {
namespace {

// The maximum size of a record's length, attributes, timestamp delta and offset delta.
constexpr std::size_t kRecordPrefixBytesMax = 5 + 1 + 10 + 5;
// A match is usually close to its index entry, so a search reads little at a time, whatever its buffer's
// size.
constexpr std::uint64_t kFirstSearchBytes = 32 * kKiB;
constexpr std::uint64_t kLaterSearchBytes = 128 * kKiB;

struct RecordPrefix {
  std::uint64_t bytes = 0;  // the whole record
  std::int64_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
};

// Returns false if the record is malformed.
bool load_record_prefix(ByteView bytes, RecordPrefix& record) {
  ByteView rest = bytes;
  const auto length = wire::take_varint(rest);
  if (!length || *length < 1 || rest.empty()) return false;
  record.bytes = static_cast<std::uint64_t>(bytes.size() - rest.size()) + static_cast<std::uint64_t>(*length);
  rest = rest.subspan(1);
  const auto timestamp_delta = wire::take_varlong(rest);
  const auto offset_delta = wire::take_varint(rest);
  if (!timestamp_delta || !offset_delta) return false;
  record.timestamp_delta = *timestamp_delta;
  record.offset_delta = *offset_delta;
  return true;
}

}  // namespace

void TimeFinder::find(TimeOp& op) {
  ESC_ASSERT(op.scratch.size() >= kTimeScratchBytesMin);
  op.offset = Offset(-1);
  op.found_timestamp = -1;
  op.finder = this;
  op.from = std::max(op.from, log_.row.log_start);
  log_.operations.begin();
  enter(op, op.from);
}

// Continues in the first segment with offsets from `from` on and a recent enough record, or ends the search.
void TimeFinder::enter(TimeOp& op, Offset from) {
  const auto& segments = log_.row.segments;
  const auto found = std::find_if(segments.begin(), segments.end(), [&](const auto& segment) {
    return segment->next > from && segment->max_timestamp >= op.timestamp && segment->bytes > 0;
  });
  if (found == segments.end()) {
    log_.operations.end(op, Errc::ok);
    return;
  }
  detail::OpState& state = op.state;
  Segment& segment = **found;
  // Start at the later of the two index entries, because no match can precede either.
  const IndexEntry by_time = segment.index.floor_time(op.timestamp);
  const Offset start = std::max(from, segment.base);
  const IndexEntry by_offset = segment.index.floor_offset(static_cast<std::uint32_t>(start - segment.base));
  const IndexEntry& entry = by_time.position > by_offset.position ? by_time : by_offset;
  state.segment = &segment;
  state.position = entry.position;
  state.expected = segment.base + entry.offset_delta;
  op.batch_end = 0;
  log_.remover.use(segment);
  state.file.context = &op;
  state.file.ready = [](detail::FileWaiter& waiter, Errc error, int os_error) {
    auto& time = *static_cast<TimeOp*>(waiter.context);
    TimeFinder& self = *time.finder;
    if (error == Errc::ok) return self.submit(time, kFirstSearchBytes);
    const Errc reported = self.log_.files.open_error(*time.state.segment, error, os_error, false);
    self.log_.remover.leave(*time.state.segment);
    self.log_.operations.end(time, reported);
  };
  if (log_.files.resources.files().acquire(segment.file, state.file)) submit(op, kFirstSearchBytes);
}

// Reads on from state.position: a batch, or a record in the middle of one.
void TimeFinder::submit(TimeOp& op, std::uint64_t bytes) {
  op.batch = {};
  detail::OpState& state = op.state;
  state.disk = io::DiskOp{};
  state.disk.kind = io::DiskOp::Kind::read;
  state.disk.file = state.segment->file.handle;
  state.disk.offset = state.position;
  state.disk.buffer = op.scratch.first(
      std::min<std::uint64_t>({bytes, op.scratch.size(), state.segment->bytes - state.position}));
  state.disk.context = &op;
  state.disk.done = [](io::DiskOp& disk) {
    auto& time = *static_cast<TimeOp*>(disk.context);
    time.finder->arrived(time);
  };
  log_.files.disk.submit(state.disk);
}

void TimeFinder::arrived(TimeOp& op) {
  detail::OpState& state = op.state;
  Segment& segment = *state.segment;
  const ByteView bytes = state.disk.buffer;
  const auto end = [&](Errc error) {
    log_.files.resources.files().release(segment.file);
    log_.remover.leave(segment);
    log_.operations.end(op, error);
  };
  if (state.disk.error != Errc::ok) {
    log_.files.describe(segment, state.position,
                        "a read failed (errno " + std::to_string(state.disk.os_error) + ")");
    return end(io::read_failure(state.disk.os_error));
  }
  if (state.disk.transferred < bytes.size()) {
    log_.files.describe(segment, state.position + state.disk.transferred, "the file ends too early");
    return end(Errc::corruption);
  }
  std::uint64_t at = 0;
  Walk walk = Walk::next;
  while (walk == Walk::next && at < bytes.size()) {
    walk = op.batch_end == 0 ? walk_batch(op, bytes, at) : walk_records(op, bytes, at);
  }
  if (walk == Walk::found) return end(Errc::ok);
  if (walk == Walk::damaged) {
    log_.files.describe(segment, state.position + at,
                        "no whole record batch with the expected offset and checksum");
    return end(Errc::corruption);
  }
  // If the walk stopped at a batch that may match, the next read covers exactly that batch.
  const bool at_batch = walk == Walk::more && op.batch_end == 0 && bytes.size() - at >= kBatchHeaderBytes;
  ESC_ASSERT(at > 0 || at_batch);  // progress
  state.position += at;
  if (state.position < segment.bytes)
    return submit(op, at_batch ? load_batch_header(&bytes[at]).bytes : kLaterSearchBytes);
  const Offset from = std::max(segment.next, op.from);
  log_.files.resources.files().release(segment.file);
  log_.remover.leave(segment);
  enter(op, from);
}

// Examines the batch at `at`. Returns `next` after advancing `at` (possibly past the buffer), or `more` if
// the caller must read again from `at`.
TimeFinder::Walk TimeFinder::walk_batch(TimeOp& op, ByteView bytes, std::uint64_t& at) {
  detail::OpState& state = op.state;
  const std::uint64_t left = bytes.size() - at;
  if (left < kBatchHeaderBytes) return at > 0 ? Walk::more : Walk::damaged;
  const BatchHeader header = load_batch_header(&bytes[at]);
  if (!follows(header, state.expected, state.segment->bytes - (state.position + at))) return Walk::damaged;
  const Offset behind = header.last_offset.next();
  if (header.max_timestamp < op.timestamp || header.last_offset < op.from) {
    at += header.bytes;
    state.expected = behind;
    return Walk::next;
  }
  if (header.bytes > left && header.bytes <= op.scratch.size()) return Walk::more;
  // Skip the CRC check for a batch larger than the buffer. The search returns only an offset, not the bytes.
  op.batch = header.bytes <= left ? bytes.subspan(at, header.bytes) : ByteView();
  if (!op.batch.empty() && !crc_matches(header, op.batch)) return Walk::damaged;
  if (!state.segment->epoch_plausible(header.leader_epoch)) return Walk::damaged;
  const bool compressed = (header.attributes & wire::kAttributeCodecMask) != 0;
  const bool log_append_time = (header.attributes & wire::kAttributeLogAppendTime) != 0;
  if (compressed || log_append_time) {
    op.offset = std::max(header.base_offset, op.from);
    op.found_timestamp = header.max_timestamp;
    return Walk::found;
  }
  op.batch_end = state.position + at + header.bytes;
  op.batch_base = header.base_offset;
  op.batch_timestamp = header.base_timestamp;
  state.expected = behind;
  at += kBatchHeaderBytes;
  return Walk::next;
}

// Looks at the records of an uncompressed batch, from the one at `at`.
TimeFinder::Walk TimeFinder::walk_records(TimeOp& op, ByteView bytes, std::uint64_t& at) {
  detail::OpState& state = op.state;
  while (state.position + at < op.batch_end) {
    if (at >= bytes.size()) return Walk::more;
    const std::uint64_t batch_left = op.batch_end - (state.position + at);
    const ByteView rest = bytes.subspan(at, std::min<std::uint64_t>(bytes.size() - at, batch_left));
    if (rest.size() < std::min<std::uint64_t>(kRecordPrefixBytesMax, batch_left)) return Walk::more;
    RecordPrefix record;
    if (!load_record_prefix(rest, record) || record.bytes > batch_left) return Walk::damaged;
    const Offset offset = op.batch_base + record.offset_delta;
    // Unsigned: a client may send any delta.
    const auto timestamp = static_cast<WallMs>(static_cast<std::uint64_t>(op.batch_timestamp) +
                                               static_cast<std::uint64_t>(record.timestamp_delta));
    if (timestamp >= op.timestamp && offset >= op.from) {
      op.offset = offset;
      op.found_timestamp = timestamp;
      return Walk::found;
    }
    at += record.bytes;
  }
  op.batch_end = 0;
  return Walk::next;
}

}  // namespace esc::store
