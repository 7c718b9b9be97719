#include "reader.h"

#include <algorithm>

#include "esc/base/assert.h"
#include "esc/io/read_failure.h"

namespace esc::store {

namespace {

// The part of the buffer that this read fills.
ByteSpan wanted_by(const ReadOp& op) {
  return op.buffer.first(std::min<std::uint64_t>(op.buffer.size(), op.state.end - op.state.position));
}

}  // namespace

Reader::Reader(LogParts& log) : log_(log) {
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
  return segment.bytes - place_of(segment, from).position;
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
  state.file.context = &op;
  state.file.ready = [](detail::FileWaiter& waiter, Errc error, int os_error) {
    auto& read = *static_cast<ReadOp*>(waiter.context);
    Reader& self = *read.reader;
    if (error == Errc::ok) return self.submit(read);
    self.finish(read, self.log_.files.open_error(*read.state.segment, error, os_error, false));
  };
  if (log_.files.resources.files().acquire(segment.file, state.file)) submit(op);
}

void Reader::submit(ReadOp& op) {
  ESC_ASSERT(op.state.position < op.state.end);
  op.arrived = 0;
  if (log_.files.resources.may_read(op)) read_piece(op);
}

void Reader::read_piece(ReadOp& op) {
  detail::OpState& state = op.state;
  const ByteSpan left = wanted_by(op).subspan(op.arrived);
  state.disk = io::DiskOp{};
  state.disk.kind = io::DiskOp::Kind::read;
  state.disk.file = state.segment->file.handle;
  state.disk.offset = state.position + op.arrived;
  state.disk.buffer = left.first(log_.files.resources.begin_piece(left.size()));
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
  const bool more =
      disk.error == Errc::ok && disk.transferred == disk.buffer.size() && op.arrived < wanted_by(op).size();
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
  const ByteView bytes = wanted_by(op);
  const auto end = [&](Errc error) {
    log_.files.resources.files().release(segment.file);
    finish(op, error);
  };
  if (state.disk.error != Errc::ok) {
    log_.files.describe(segment, state.position,
                        "a read failed (errno " + std::to_string(state.disk.os_error) + ")");
    return end(io::read_failure(state.disk.os_error));
  }
  if (op.arrived < bytes.size()) {
    log_.files.describe(segment, state.position + op.arrived, "the file ends too early");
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
    if (damage == nullptr)
      log_.files.resources.positions().remember(segment.number, state.expected, state.position + at);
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
  submit(op);
}

void Reader::finish(ReadOp& op, Errc error) {
  log_.remover.leave(*op.state.segment);
  log_.operations.end(op, error);
}

}  // namespace esc::store
