#include "reader.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "esc/base/assert.h"
#include "esc/io/read_failure.h"

namespace esc::store {

namespace {

// The most buffer space that an O_DIRECT read loses by aligning its address, its position and its length.
constexpr std::uint64_t kAlignmentBytes = 3 * kBlockBytes;

struct ReadLayout {
  std::uint64_t alignment;
  std::uint64_t position;  // the file position of `filled`
  ByteSpan filled;         // the part of the buffer that the disk fills
  ByteSpan batches;        // the part of `filled` from the read position to the end of the segment
};

ReadLayout layout_of(const ReadOp& op) {
  const std::uint64_t alignment = op.direct ? kBlockBytes : 1;
  const auto address = reinterpret_cast<std::uintptr_t>(op.buffer.data());
  const ByteSpan space = op.buffer.subspan(align_up(address, alignment) - address);
  const std::uint64_t head = op.state.position % alignment;
  const std::uint64_t wanted = head + op.state.end - op.state.position;
  const ByteSpan filled =
      space.first(std::min(space.size() - space.size() % alignment, align_up(wanted, alignment)));
  return {alignment, op.state.position - head, filled,
          filled.first(std::min(filled.size(), wanted)).subspan(head)};
}

CachedFile& file_of(const ReadOp& op) {
  return op.direct ? op.state.segment->direct_file : op.state.segment->file;
}

}  // namespace

Reader::Reader(LogParts& log) : log_(log) {
  ESC_ASSERT(log.files.options.direct_read_bytes_min >= kAlignmentBytes);
  log.files.resources.resume_read = [](ReadOp& op) { op.reader->read_piece(op); };
}

void Reader::read(ReadOp& op) {
  op.bytes = {};
  op.first_batch_bytes = 0;
  const SegmentList& row = log_.row;
  const bool deleted_too = op.deleted_too && !row.segments.empty();
  const Offset first = deleted_too ? std::min(row.segments.front()->base, row.log_start) : row.log_start;
  if (op.offset < first || op.offset > row.next) {
    op.done(op, Errc::out_of_range);
    return;
  }
  if (op.offset == row.next) {
    op.done(op, Errc::ok);
    return;
  }
  if (op.buffer.size() < kBatchHeaderBytes) {
    op.first_batch_bytes = kBatchHeaderBytes;
    op.done(op, Errc::ok);
    return;
  }
  Segment* segment = row.find(op.offset);
  ESC_ASSERT(segment != nullptr);
  begin(op, *segment);
}

std::uint64_t Reader::readable_bytes(Offset from) const {
  if (from < log_.row.log_start || from >= log_.row.next) return 0;
  const Segment& segment = *log_.row.find(from);
  const std::uint64_t bytes = segment.bytes - place_of(segment, from).position;
  return bytes < log_.files.options.direct_read_bytes_min ? bytes : bytes + kAlignmentBytes;
}

Reader::Place Reader::place_of(const Segment& segment, Offset offset) const {
  std::uint64_t position = 0;
  if (log_.files.resources.positions().find(segment.number, offset, position))
    return {position, offset, true};
  const IndexEntry entry = segment.index.floor_offset(static_cast<std::uint32_t>(offset - segment.base));
  return {entry.position, segment.base + entry.offset_delta, false};
}

void Reader::begin(ReadOp& op, Segment& segment) {
  detail::OpState& state = op.state;
  op.reader = this;
  state.segment = &segment;
  state.end = segment.bytes;
  const Place place = place_of(segment, op.offset);
  state.position = place.position;
  state.expected = place.batch;
  ResourceStats& stats = log_.files.resources.counters();
  ++(place.remembered ? stats.position_hits : stats.position_misses);
  log_.remover.use(segment);
  log_.operations.begin();
  op.direct = goes_direct(op);
  op.arrived = 0;
  open(op);
}

// O_DIRECT saves the kernel's page allocations and its copy. The page cache is better for data that it still
// holds from a write, and for data that several consumers read.
bool Reader::goes_direct(const ReadOp& op) const {
  const Segment& segment = *op.state.segment;
  const std::uint64_t bytes = std::min<std::uint64_t>(op.buffer.size(), op.state.end - op.state.position);
  const bool cached = segment.file.kept && op.state.position + bytes > segment.uncached_bytes;
  const bool repeated = !op.background && op.offset >= segment.read_from && op.offset < segment.read_until;
  return bytes >= log_.files.options.direct_read_bytes_min && !cached && !repeated &&
         !log_.files.resources.direct_rejected();
}

void Reader::open(ReadOp& op) {
  op.state.file.context = &op;
  op.state.file.ready = [](detail::FileWaiter& waiter, Errc error, int os_error) {
    auto& read = *static_cast<ReadOp*>(waiter.context);
    read.reader->opened(read, error, os_error);
  };
  if (log_.files.resources.files().acquire(file_of(op), op.state.file)) submit(op);
}

void Reader::opened(ReadOp& op, Errc error, int os_error) {
  if (error == Errc::ok) return submit(op);
  if (op.direct && os_error == EINVAL) {
    log_.files.resources.reject_direct();
    op.direct = false;
    return open(op);
  }
  finish(op, log_.files.open_error(*op.state.segment, error, os_error, false));
}

// Reads the end of a batch that fits in the buffer only without alignment.
void Reader::continue_buffered(ReadOp& op, ByteView beginning) {
  std::memmove(op.buffer.data(), beginning.data(), beginning.size());
  log_.files.resources.files().release(file_of(op));
  op.direct = false;
  op.arrived = beginning.size();
  open(op);
}

void Reader::submit(ReadOp& op) {
  ESC_ASSERT(op.state.position < op.state.end);
  if (log_.files.resources.may_read(op)) read_piece(op);
}

void Reader::read_piece(ReadOp& op) {
  detail::OpState& state = op.state;
  const ReadLayout layout = layout_of(op);
  const ByteSpan left = layout.filled.subspan(op.arrived);
  state.disk = io::DiskOp{};
  state.disk.kind = io::DiskOp::Kind::read;
  state.disk.file = file_of(op).handle;
  state.disk.offset = layout.position + op.arrived;
  state.disk.buffer = left.first(log_.files.resources.begin_piece(left.size(), layout.alignment));
  state.disk.context = &op;
  state.disk.done = [](io::DiskOp& disk) {
    auto& read = *static_cast<ReadOp*>(disk.context);
    read.reader->piece_arrived(read);
  };
  log_.files.disk.submit(state.disk);
}

void Reader::piece_arrived(ReadOp& op) {
  const io::DiskOp& disk = op.state.disk;
  op.arrived += disk.transferred;
  const bool more = disk.error == Errc::ok && disk.transferred == disk.buffer.size() &&
                    op.arrived < layout_of(op).filled.size();
  log_.files.resources.end_piece(disk.buffer.size());  // queued reads run first
  if (!more) {
    arrived(op);
  } else if (log_.files.resources.may_read(op)) {
    read_piece(op);
  }
}

void Reader::arrived(ReadOp& op) {
  detail::OpState& state = op.state;
  Segment& segment = *state.segment;
  const ReadLayout layout = layout_of(op);
  const ByteView bytes = layout.batches;
  const auto end = [&](Errc error) {
    log_.files.resources.files().release(file_of(op));
    finish(op, error);
  };
  if (state.disk.error != Errc::ok) {
    log_.files.describe(segment, state.position,
                        "a read failed (errno " + std::to_string(state.disk.os_error) + ")");
    return end(io::read_failure(state.disk.os_error));
  }
  if (layout.position + op.arrived < state.position + bytes.size()) {
    log_.files.describe(segment, layout.position + op.arrived, "the file ends too early");
    return end(Errc::corruption);
  }
  std::uint64_t at = 0;              // position of the next batch
  std::uint64_t first = UINT64_MAX;  // position of the first batch to return
  const char* damage = nullptr;
  while (at < bytes.size() && bytes.size() - at >= kBatchHeaderBytes) {
    const BatchHeader header = load_batch_header(&bytes[at]);
    if (!follows(header, state.expected, state.end - (state.position + at)) ||
        !segment.epoch_plausible(header.leader_epoch)) {
      damage = "no record batch with the expected offset, epoch and a valid length";
      break;
    }
    const bool wanted = header.last_offset >= op.offset;
    if (wanted) {
      if (header.bytes > bytes.size() - at) {
        if (at == 0 && header.bytes <= op.buffer.size()) return continue_buffered(op, bytes);
        if (at == 0) op.first_batch_bytes = static_cast<std::uint32_t>(header.bytes);
        break;
      }
      if (!crc_matches(header, bytes.subspan(at, header.bytes))) {
        damage = "the record batch fails its checksum";
        break;
      }
      first = std::min(first, at);
    }
    at += header.bytes;  // a skipped batch may extend past the buffer
    state.expected = header.last_offset.next();
  }
  if (first != UINT64_MAX) {
    // Damage after valid batches is reported by the read that starts there.
    op.bytes = bytes.subspan(first, at - first);
    if (damage == nullptr) remember(op, state.position + at);
    return end(Errc::ok);
  }
  if (damage == nullptr && at == 0 && op.first_batch_bytes > 0) return end(Errc::ok);
  if (damage == nullptr && at == 0) damage = "the last record batch is incomplete";
  if (damage != nullptr) {
    log_.files.describe(segment, state.position + at, damage);
    return end(Errc::corruption);
  }
  // Continue from the next batch boundary, closer to the requested offset.
  state.position += at;
  if (state.position >= state.end) {
    log_.files.describe(segment, state.position, "the segment does not contain the expected offset");
    return end(Errc::corruption);
  }
  op.arrived = 0;
  submit(op);
}

// Records where a successful read ended.
void Reader::remember(const ReadOp& op, std::uint64_t position) {
  Segment& segment = *op.state.segment;
  log_.files.resources.positions().remember(segment.number, op.state.expected, position);
  if (!op.direct) return;
  ++log_.files.resources.counters().direct_reads;
  if (op.background) return;
  if (op.offset != segment.read_until) segment.read_from = op.offset;
  segment.read_until = op.state.expected;
}

void Reader::finish(ReadOp& op, Errc error) {
  log_.remover.leave(*op.state.segment);
  log_.operations.end(op, error);
}

}  // namespace esc::store
