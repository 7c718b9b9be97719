#include "syncer.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "esc/base/assert.h"

namespace esc::store {
namespace {

// The active segment's index is saved each time it grows by this much, which limits the scan in open().
constexpr std::uint64_t kIndexSaveBytes = 8 * kMiB;
// Eviction ranges overlap by this much, because the kernel keeps a folio that a range covers only partly.
constexpr std::uint64_t kCachedPieceBytesMax = 64 * kKiB;

}  // namespace

void Syncer::sync(SyncOp& op) {
  ESC_ASSERT(!busy());
  if (log_.files.failed) {
    op.done(op, Errc::io_error);
    return;
  }
  op_ = &op;
  log_.operations.begin();
  for (auto& segment : log_.row.segments) {
    segment->syncing = segment->dirty;
    segment->dirty = false;
  }
  log_.remover.begin_checkpoint();
  // Resizing the index here keeps allocation out of append().
  if (Segment* active = log_.row.active(); active != nullptr)
    active->index.fit(log_.files.index_entries_max(active->bytes));
  next();
}

void Syncer::next() {
  segment_ = nullptr;
  // Include segments dropped since the sync began, because its checkpoint still references them.
  for (const auto* row : {&log_.remover.dropped(), &std::as_const(log_.row.segments)}) {
    for (const auto& segment : *row) {
      if (segment->syncing) segment_ = segment.get();
    }
  }
  if (segment_ == nullptr) {
    sync_directory();
    return;
  }
  log_.remover.use(*segment_);
  file_ = &segment_->written_file();
  ESC_ASSERT(file_->state == CachedFile::State::open);  // a written file is kept open until it is synced
  log_.files.acquire<&Syncer::opened>(*file_, op_->state.file, *this);
}

void Syncer::opened(Errc, int) {
  io::DiskOp& op = op_->state.disk;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::sync_data;
  op.file = file_->handle;
  // Evict the pages of small buffered writes, since consumers get recent records from the tail cache. Keep
  // the last page for the next append.
  const std::uint64_t end = segment_->bytes - segment_->bytes % kBlockBytes;
  op.uncached = !file_->direct && end > segment_->uncached_bytes;
  op.offset = segment_->uncached_bytes - std::min(segment_->uncached_bytes, kCachedPieceBytesMax);
  op.length = end - op.offset;
  segment_->uncached_bytes = end;
  log_.files.submit<&Syncer::synced>(op, *this);
}

void Syncer::synced() {
  const io::DiskOp& op = op_->state.disk;
  Segment& segment = *segment_;
  FileCache& cache = log_.files.resources.files();
  segment.syncing = false;
  if (op.error == Errc::ok && !segment.dirty) {
    cache.keep(segment.file, false);
    cache.keep(segment.direct_file, false);
  }
  cache.release(*file_);
  if (op.error != Errc::ok) {
    log_.files.describe(segment, segment.bytes,
                        "fdatasync failed (errno " + std::to_string(op.os_error) + ")");
    log_.remover.leave(segment);
    finish(Errc::io_error);  // also for no_space: the kernel may have dropped the pages
    return;
  }
  log_.remover.leave(segment);
  next();
}

void Syncer::sync_directory() {
  io::DiskOp& op = op_->state.disk;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::sync_dir;
  const std::string& directory = log_.files.directory;
  if (std::exchange(log_.files.directory_dirty, false)) {
    op.path = directory.c_str();
  } else if (std::exchange(log_.files.parent_dirty, false)) {
    const auto slash = directory.find_last_of('/');
    path_ = slash == std::string::npos ? "." : slash == 0 ? "/" : directory.substr(0, slash);
    op.path = path_.c_str();
  } else {
    save_indexes();
    return;
  }
  log_.files.submit<&Syncer::directory_synced>(op, *this);
}

void Syncer::directory_synced() {
  const io::DiskOp& op = op_->state.disk;
  if (op.error != Errc::ok) {
    log_.files.last_error =
        std::string(op.path) + ": fsync of the directory failed (errno " + std::to_string(op.os_error) + ")";
    finish(Errc::io_error);
    return;
  }
  sync_directory();
}

// Indexes are not synced: a torn one fails its checksum and is rebuilt.
void Syncer::save_indexes() {
  for (auto& segment : log_.row.segments) {
    if (segment->bytes == 0 || segment->index_saved) continue;
    const std::uint64_t growth = op_->whole_index ? 1 : kIndexSaveBytes;
    if (!segment->sealed && segment->bytes < segment->index_saved_bytes + growth) continue;
    save_index(*segment);
    return;
  }
  index_image_ = std::vector<std::byte>();
  std::string().swap(path_);
  finish(Errc::ok);
}

void Syncer::save_index(Segment& segment) {
  segment_ = &segment;
  log_.remover.use(segment);
  index_image_.resize(kIndexFileBytesMax);
  index_image_.resize(encode_index_file(segment.index_file(), segment.index.entries(), index_image_).size());
  // If the segment grows during this write, covered_bytes still identifies the indexed prefix.
  segment.index_saved = segment.sealed;
  segment.index_saved_bytes = segment.bytes;
  path_ = segment.path(".index");
  io::DiskOp& op = op_->state.disk;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::open;
  op.flags = {.write = true, .create = true};
  op.path = path_.c_str();
  log_.files.submit<&Syncer::index_opened>(op, *this);
}

void Syncer::index_opened() {
  io::DiskOp& op = op_->state.disk;
  index_error_ = op.error;
  index_os_error_ = op.os_error;
  if (op.error != Errc::ok) {
    index_closed();
    return;
  }
  const io::FileHandle file = op.file;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::write;
  op.file = file;
  op.buffer = index_image_;
  log_.files.submit<&Syncer::index_written>(op, *this);
}

void Syncer::index_written() {
  io::DiskOp& op = op_->state.disk;
  index_error_ = op.error;
  index_os_error_ = op.os_error;
  const io::FileHandle file = op.file;
  op = io::DiskOp{};
  op.kind = io::DiskOp::Kind::close;
  op.file = file;
  log_.files.submit<&Syncer::index_closed>(op, *this);
}

void Syncer::index_closed() {
  log_.remover.leave(*std::exchange(segment_, nullptr));
  // A missing index only slows down open(), so ignore a full disk or a lack of descriptors. Fail only on EIO.
  if (index_error_ == Errc::io_error && index_os_error_ == EIO) {
    log_.files.last_error = path_ + ": writing the index failed (EIO)";
    finish(Errc::io_error);
    return;
  }
  save_indexes();
}

void Syncer::finish(Errc error) {
  if (error != Errc::ok) log_.files.failed = true;
  segment_ = nullptr;
  log_.operations.end(*std::exchange(op_, nullptr), error);
}

}  // namespace esc::store
