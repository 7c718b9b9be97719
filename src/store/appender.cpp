#include "appender.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <utility>

#include "esc/base/assert.h"

namespace esc::store {
namespace {

// Smaller writes do not use uncached mode, because it evicts the partial last page and the next append would
// have to read it back.
constexpr std::uint64_t kUncachedBytesMin = 256 * kKiB;
// An O_DIRECT append preallocates space for this many appends of its size, up to kAheadBytesMax.
constexpr std::uint64_t kAppendsAhead = 4;
constexpr std::uint64_t kAheadBytesMax = 4 * kMiB;

}  // namespace

Appender::Appender(LogParts& log) : log_(log), write_back_(log) {
  log.files.resources.resume = [](AppendOp& op) { op.appender->start(); };
}

void Appender::append(AppendOp& op) {
  ESC_ASSERT(!busy());
  ESC_ASSERT(!op.batches.empty());
  ESC_ASSERT(op.batches.size() <= kAppendBatchesMax);
  Offset expected = log_.row.next;
  for (const BatchRef& batch : op.batches) {
    ESC_ASSERT(batch.bytes.size() >= kBatchHeaderBytes);
    ESC_ASSERT(batch.bytes.size() <= kSegmentBytesMax);
    const BatchHeader header = load_batch_header(batch.bytes.data());
    ESC_ASSERT_MSG(follows(header, expected, batch.bytes.size()),
                   "an appended batch is not stamped with the next offset");
    ESC_ASSERT(header.bytes == batch.bytes.size());
    ESC_ASSERT(header.last_offset == batch.last_offset);
    ESC_ASSERT(header.base_offset == batch.base_offset);
    expected = header.last_offset.next();
  }
  if (log_.files.failed) {
    op.done(op, Errc::io_error);
    return;
  }
  op_ = &op;
  op.appender = this;
  log_.operations.begin();
  if (log_.files.resources.take_pieces(op)) start();
}

void Appender::give_up_tails() {
  if (busy()) return;
  for (auto& segment : log_.row.segments) {
    if (!segment->dirty) segment->tail.reset();
  }
}

void Appender::start() {
  cursor_ = 0;
  prepared_used_ = 0;
  segment_ = log_.row.active();
  extent_ = segment_ == nullptr ? Extent{} : segment_->extent();
  next();
}

void Appender::next() {
  if (cursor_ == op_->batches.size()) {
    publish();
    return;
  }
  const BatchRef& batch = op_->batches[cursor_];
  if (segment_ == nullptr || log_.rolling.must_roll(extent_, batch)) {
    roll(batch.base_offset);
    return;
  }
  plan();
  if (goes_direct())
    buffer_ = log_.files.resources.direct_blocks().take_buffer(extent_.bytes % kBlockBytes + stride_bytes_);
  file_ = buffer_.empty() ? &segment_->file : &segment_->direct_file;
  log_.files.acquire<&Appender::opened>(*file_, op_->state.file, *this);
}

// Selects the batches that fit in this segment for the next write.
void Appender::plan() {
  stride_ = 0;
  stride_bytes_ = 0;
  Extent extent = extent_;
  for (const BatchRef& batch : op_->batches.subspan(cursor_)) {
    if (log_.rolling.must_roll(extent, batch)) break;
    if (extent.bytes == 0) extent.first_timestamp = load_batch_header(batch.bytes.data()).max_timestamp;
    extent.bytes += batch.bytes.size();
    op_->pieces[stride_++] = {const_cast<std::byte*>(batch.bytes.data()), batch.bytes.size()};
    stride_bytes_ += batch.bytes.size();
  }
  extent_.first_timestamp = extent.first_timestamp;
  ESC_ASSERT(stride_ > 0);
}

// Returns whether to use O_DIRECT. The first write, which creates the file, never does.
bool Appender::goes_direct() const {
  return stride_bytes_ >= log_.files.options.direct_bytes_min &&
         stride_bytes_ <= log_.files.options.direct_bytes_max && segment_->tail != nullptr &&
         segment_->tail_end == extent_.bytes && !log_.files.resources.direct_rejected();
}

void Appender::return_buffer() {
  if (!buffer_.empty()) log_.files.resources.direct_blocks().return_buffer(std::exchange(buffer_, {}));
}

void Appender::opened(Errc error, int os_error) {
  if (error == Errc::ok) return write();
  return_buffer();
  if (file_->direct && os_error == EINVAL) {
    log_.files.resources.reject_direct();
    return next();
  }
  finish(log_.files.open_error(*segment_, error, os_error, true));
}

void Appender::write() {
  Segment& segment = *segment_;
  // Preallocate only from the second append since the last sync, so quiet partitions waste no space.
  if (file_->direct && segment.dirty && extent_.bytes + stride_bytes_ > segment.allocated_bytes)
    return allocate();
  // A new file's directory entry must be made durable with the next sync.
  if (extent_.bytes == 0) log_.files.directory_dirty = true;
  if (segment.file.existed) segment.tail_unknown = true;
  io::DiskOp& op = op_->state.disk;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::write;
  op.file = file_->handle;
  if (file_->direct) {
    const std::uint64_t head = extent_.bytes % kBlockBytes;
    op.offset = extent_.bytes - head;
    op.buffer = buffer_;
    DirectBlocks::gather(buffer_, {segment.tail.get(), head}, {op_->pieces, stride_});
    segment.tail_unknown = true;  // the write ends with zero padding
    ++log_.files.resources.counters().direct_writes;
  } else {
    op.offset = extent_.bytes;
    op.uncached = stride_bytes_ >= kUncachedBytesMin;
    op.pieces = {op_->pieces, stride_};
  }
  log_.files.submit<&Appender::written>(op, *this);
}

// Preallocates space for several appends, because each direct write that extends a file must wait for block
// allocation and an inode update.
void Appender::allocate() {
  io::DiskOp& op = op_->state.disk;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::allocate;
  op.file = file_->handle;
  op.offset = extent_.bytes;
  op.length = std::max(stride_bytes_, std::min(kAppendsAhead * stride_bytes_, kAheadBytesMax));
  log_.files.submit<&Appender::allocated>(op, *this);
}

// If preallocation fails, it is disabled for this segment and the writes extend the file themselves.
void Appender::allocated() {
  const io::DiskOp& op = op_->state.disk;
  segment_->allocated_bytes =
      op.error == Errc::ok ? op.offset + op.length : std::numeric_limits<std::uint64_t>::max();
  write();
}

void Appender::written() {
  return_buffer();
  const io::DiskOp& op = op_->state.disk;
  if (op.error != Errc::ok) {
    log_.files.describe(*segment_, extent_.bytes,
                        "a write failed: " + std::string(to_string(op.error)) + " (errno " +
                            std::to_string(op.os_error) + ")");
    log_.files.resources.files().release(*file_);
    finish(op.error == Errc::no_space ? Errc::no_space : Errc::io_error);
    return;
  }
  // An O_DIRECT write also needs a sync, for the device's cache and the file's metadata.
  if (!file_->direct || log_.files.options.injected_bug != InjectedBug::direct_write_not_synced)
    segment_->dirty = true;
  log_.files.resources.files().keep(*file_, true);
  log_.files.resources.files().release(*file_);
  extent_.bytes += stride_bytes_;
  if (file_->direct) segment_->write_back_bytes = extent_.bytes;  // the write left no dirty pages
  cursor_ += stride_;
  remember_tail();
  next();
}

// Caches the partial last block, which the next O_DIRECT write must repeat. Small appends do not need it.
void Appender::remember_tail() {
  Segment& segment = *segment_;
  if (stride_bytes_ < log_.files.options.direct_bytes_min) return segment.tail.reset();
  if (segment.tail == nullptr) segment.tail = log_.files.resources.direct_blocks().take();
  if (segment.tail == nullptr) return;
  segment.tail_end = extent_.bytes;
  std::uint64_t missing = extent_.bytes % kBlockBytes;  // less than was just written
  for (std::size_t piece = stride_; missing > 0;) {
    const iovec& from = op_->pieces[--piece];
    const std::uint64_t bytes = std::min<std::uint64_t>(from.iov_len, missing);
    missing -= bytes;
    std::memcpy(segment.tail.get() + missing,
                static_cast<const std::byte*>(from.iov_base) + from.iov_len - bytes, bytes);
  }
}

// Seals the file of the segment that is full (unpublished as yet), then creates the next.
void Appender::roll(Offset base) {
  if (segment_ == nullptr || !segment_->tail_unknown) return open_new(base);
  // Truncate padding and bytes from an earlier run, so that the file ends where the segment ends.
  log_.files.acquire<&Appender::cut>(segment_->file, op_->state.file, *this);
}

void Appender::cut(Errc error, int os_error) {
  if (error != Errc::ok) return finish(log_.files.open_error(*segment_, error, os_error, true));
  io::DiskOp& op = op_->state.disk;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::truncate;
  op.file = segment_->file.handle;
  op.length = extent_.bytes;
  log_.files.submit<&Appender::was_cut>(op, *this);
}

void Appender::was_cut() {
  Segment& segment = *segment_;
  const io::DiskOp& op = op_->state.disk;
  segment.dirty = true;
  log_.files.resources.files().keep(segment.file, true);
  log_.files.resources.files().release(segment.file);
  if (op.error != Errc::ok) {
    log_.files.describe(segment, extent_.bytes, "truncating failed: " + std::string(to_string(op.error)));
    finish(op.error == Errc::no_space ? Errc::no_space : Errc::io_error);
    return;
  }
  segment.tail_unknown = false;
  segment.file.existed = false;
  next();
}

void Appender::open_new(Offset base) {
  if (!log_.files.directory_exists) {
    io::DiskOp& op = op_->state.disk;
    op = io::DiskOp{};
    op.kind = io::DiskOp::Kind::make_dir;
    op.path = log_.files.directory.c_str();
    log_.files.submit<&Appender::directory_made>(op, *this);
    return;
  }
  // A snapshot has skipped past an append that failed with no_space, so its segments are obsolete.
  if (prepared_used_ < prepared_.size() && prepared_[prepared_used_]->base != base)
    drop_prepared(prepared_used_);
  if (prepared_used_ == prepared_.size()) {
    const bool first = log_.row.segments.empty() && prepared_.empty();
    // A segment probably becomes as large as the previous one.
    const std::uint32_t entries = first ? kIndexEntriesFresh : log_.files.index_entries_max(extent_.bytes);
    prepared_.push_back(log_.files.new_segment({base, log_.row.generation}, entries));
    prepared_.back()->file.create = true;
  }
  segment_ = prepared_[prepared_used_++].get();
  extent_ = {base};
  next();
}

// Starts a new generation, because the same base offsets may recur before the files are deleted.
void Appender::drop_prepared(std::size_t kept) {
  if (prepared_.size() <= kept) return;
  log_.row.generation = ++log_.files.generation_max;
  for (std::size_t i = kept; i < prepared_.size(); ++i) log_.remover.drop_unnamed(std::move(prepared_[i]));
  prepared_.resize(kept);
}

void Appender::directory_made() {
  const io::DiskOp& op = op_->state.disk;
  if (op.error != Errc::ok) {
    log_.files.last_error = log_.files.directory + " cannot be created: " + std::string(to_string(op.error));
    finish(op.error == Errc::no_space ? Errc::no_space : Errc::io_error);
    return;
  }
  log_.files.directory_exists = true;
  log_.files.parent_dirty = true;
  next();
}

void Appender::publish() {
  SegmentList& row = log_.row;
  std::size_t rolled = 0;
  for (const BatchRef& batch : op_->batches) {
    Segment* active = row.active();
    if (active == nullptr || log_.rolling.must_roll(active->extent(), batch)) {
      if (active != nullptr) {
        active->sealed = true;
        active->tail.reset();
        active->index.seal();
      }
      ESC_ASSERT(rolled < prepared_used_);
      row.segments.push_back(std::move(prepared_[rolled++]));
      active = row.active();
    }
    const BatchHeader header = load_batch_header(batch.bytes.data());
    active->add(header);
    active->appended_ms = std::max(active->appended_ms, batch.appended_ms);
    active->written_ms = std::max(active->written_ms, batch.written_ms);
    row.bytes += batch.bytes.size();
  }
  ESC_ASSERT(rolled == prepared_used_);
  ESC_ASSERT(row.active()->bytes == extent_.bytes);
  prepared_.erase(prepared_.begin(), prepared_.begin() + static_cast<std::ptrdiff_t>(rolled));
  row.next = row.active()->next;
  log_.rolling.passed(row.next);
  if (rolled > 0) log_.remover.drop_old(row, false);
  log_.remover.drop_passed(row);
  write_back_.start(*row.active());
  finish(Errc::ok);
}

void Appender::finish(Errc error) {
  if (error != Errc::ok && error != Errc::no_space) log_.files.failed = true;
  AppendOp& op = *std::exchange(op_, nullptr);
  segment_ = nullptr;
  log_.files.resources.return_pieces(op);
  log_.operations.end(op, error);
}

}  // namespace esc::store
