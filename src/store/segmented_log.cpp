#include "segmented_log.h"

#include <algorithm>
#include <utility>

#include "esc/base/assert.h"
#include "recovery.h"

namespace esc::store {
namespace {

// Enough for one log on its own.
constexpr ResourceLimits kOwnLimits{.open_files_max = 64,
                                    .appends_max = 1,
                                    .append_bytes_max = 128 * kKiB,
                                    .opens_max = 4,
                                    .read_positions = 64,
                                    .direct_blocks = 4};

void check_options(const std::string& directory, const Options& options) {
  ESC_ASSERT(options.segment_bytes > 0);
  ESC_ASSERT(options.segment_bytes <= kSegmentBytesMax);
  ESC_ASSERT(options.direct_bytes_min >= kBlockBytes);
  ESC_ASSERT(directory.size() <= kDirectoryBytesMax);
}

}  // namespace

Result<std::unique_ptr<PartitionLog>> PartitionLog::open(io::Files& files, io::Disk& disk,
                                                         const std::string& directory, const Options& options,
                                                         const PartitionState& state) {
  if (directory.size() > kDirectoryBytesMax) {
    return fail(Errc::invalid_argument, "the data directory's path is too long (" + directory +
                                            "); at most " + std::to_string(kDirectoryBytesMax) +
                                            " bytes are supported");
  }
  check_options(directory, options);
  auto log = std::make_unique<SegmentedLog>(&files, disk, directory, options);
  if (auto recovered = log->recover(files, state); !recovered) return std::unexpected(recovered.error());
  return log;
}

std::unique_ptr<PartitionLog> PartitionLog::create(io::Disk& disk, const std::string& directory,
                                                   const Options& options) {
  check_options(directory, options);
  return std::make_unique<SegmentedLog>(nullptr, disk, directory, options);
}

SegmentedLog::SegmentedLog(io::Files* files, io::Disk& disk, const std::string& directory,
                           const Options& options)
    : own_resources_(options.resources == nullptr ? std::make_unique<CoreResources>(disk, files, kOwnLimits)
                                                  : nullptr),
      parts_(
          disk, directory, options,
          options.resources == nullptr ? *own_resources_ : static_cast<CoreResources&>(*options.resources)),
      appender_(parts_),
      reader_(parts_),
      time_finder_(parts_),
      syncer_(parts_) {}

Status SegmentedLog::recover(io::Files& files, const PartitionState& state) {
  return Recovery(files, parts_, state, notes_).run();
}

void SegmentedLog::append(AppendOp& op) {
  ESC_ASSERT(!destroying());
  appender_.append(op);
}

void SegmentedLog::read(ReadOp& op) {
  if (!destroying()) return reader_.read(op);
  op.bytes = {};
  op.first_batch_bytes = 0;
  op.done(op, Errc::closed);
}

void SegmentedLog::find_time(TimeOp& op) {
  if (!destroying()) return time_finder_.find(op);
  op.offset = Offset(-1);
  op.found_timestamp = -1;
  op.done(op, Errc::closed);
}

void SegmentedLog::sync(SyncOp& op) {
  ESC_ASSERT(!destroying());
  appender_.give_up_tails();
  syncer_.sync(op);
}

bool SegmentedLog::needs_sync() const {
  if (parts_.files.directory_dirty || parts_.files.parent_dirty) return true;
  const auto dirty = [](const auto& segment) { return segment->dirty || segment->syncing; };
  return std::any_of(parts_.row.segments.begin(), parts_.row.segments.end(), dirty) ||
         parts_.remover.awaits_checkpoint();
}

void SegmentedLog::begin_segment(Offset offset) {
  ESC_ASSERT(offset >= parts_.row.next);
  parts_.rolling.begin_segment(offset);
}

void SegmentedLog::set_log_start(Offset offset) {
  SegmentList& row = parts_.row;
  ESC_ASSERT(offset <= row.next);
  if (offset <= row.log_start) return;
  row.log_start = offset;
  // Drop the active segment only if the next batch starts a new one. An in-flight append drops it on
  // completion.
  parts_.remover.drop_old(row, !appender_.busy() && parts_.rolling.splits_at(row.next));
}

void SegmentedLog::skip_to(Offset offset) {
  SegmentList& row = parts_.row;
  ESC_ASSERT(idle() && offset >= row.next);
  appender_.drop_prepared();
  parts_.remover.drop_all(row.segments);
  row.bytes = 0;
  row.log_start = row.next = offset;
}

void SegmentedLog::start_over(Offset offset) {
  ESC_ASSERT(idle() && !old_row_);
  appender_.drop_prepared();
  // Use a new generation, so that new files cannot overwrite those that the checkpoint references.
  old_row_ = std::make_unique<SegmentList>(std::move(parts_.row));
  parts_.row = {.log_start = offset,
                .next = offset,
                .generation = ++parts_.files.generation_max,
                .compacted_until = offset};
}

void SegmentedLog::keep_new() {
  if (!old_row_) return;
  parts_.remover.drop_all(old_row_->segments);
  old_row_.reset();
}

void SegmentedLog::set_compacted(Offset until, WallMs tombstones_until) {
  parts_.row.compacted_until = std::min(until, parts_.row.next);
  parts_.row.tombstones_until = tombstones_until;
}

void SegmentedLog::return_to_old() {
  if (!old_row_) return;
  ESC_ASSERT(!appender_.busy() && !syncer_.busy() && compaction_ == nullptr);
  for (auto* segments : {&parts_.row.segments, &appender_.prepared()}) {
    for (auto& segment : *segments) parts_.remover.drop_unnamed(std::move(segment));
    segments->clear();
  }
  parts_.row = std::move(*old_row_);
  old_row_.reset();
}

bool SegmentedLog::compaction_due(const CompactionRules& rules, WallMs now_ms) const {
  if (parts_.files.failed || compaction_ != nullptr || destroying() || old_row_) return false;
  return Compaction::due(parts_.row, rules, now_ms);
}

void SegmentedLog::compact(CompactOp& op) {
  ESC_ASSERT(compaction_ == nullptr);
  ESC_ASSERT(!destroying());
  op.result = {};
  if (parts_.files.failed || old_row_) {
    op.done(op, parts_.files.failed ? Errc::io_error : Errc::closed);
    return;
  }
  Compaction::start(compaction_, parts_, op);
}

void SegmentedLog::continue_compaction() {
  if (compaction_ != nullptr) compaction_->go_on();
}

void SegmentedLog::cancel_compaction() {
  if (compaction_ != nullptr) compaction_->cancel();
}

void SegmentedLog::destroy(SyncOp& op) {
  ESC_ASSERT(!destroying());
  destroy_ = &op;
  cancel_compaction();
  parts_.operations.await_none(
      {[](void* log) { static_cast<SegmentedLog*>(log)->remove_everything(); }, this});
}

void SegmentedLog::remove_everything() {
  SegmentList& row = parts_.row;
  parts_.remover.drop_all(row.segments);
  parts_.remover.drop_all(appender_.prepared());
  keep_new();
  row.bytes = 0;
  row.log_start = row.next;
  parts_.remover.finish(*std::exchange(destroy_, nullptr));  // may delete this log
}

bool SegmentedLog::idle() const {
  if (!parts_.operations.none() || destroying()) return false;
  if (parts_.remover.busy() || appender_.write_back().busy()) return false;
  for (const auto* segments : {&parts_.row.segments, &appender_.prepared(), &parts_.remover.dropped()}) {
    for (const auto& segment : *segments) {
      // The cache may be closing a file of ours.
      for (const CachedFile* file : {&segment->file, &segment->direct_file}) {
        if (file->state != CachedFile::State::open && file->state != CachedFile::State::closed) return false;
      }
    }
  }
  return true;
}

}  // namespace esc::store
