// The implementation of PartitionLog. It owns the segment list and delegates each kind of operation to a
// member.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "appender.h"
#include "compaction.h"
#include "esc/store/partition_log.h"
#include "log_parts.h"
#include "reader.h"
#include "syncer.h"
#include "time_finder.h"

namespace esc::store {

class SegmentedLog final : public PartitionLog {
 public:
  SegmentedLog(io::Files* files, io::Disk& disk, const std::string& directory, const Options& options);
  // Loads the checkpointed state. This call blocks and must precede all others.
  [[nodiscard]] Status recover(io::Files& files, const PartitionState& state);

  void append(AppendOp& op) override;
  [[nodiscard]] bool append_in_progress() const override { return appender_.busy(); }
  void read(ReadOp& op) override;
  [[nodiscard]] std::uint64_t readable_bytes(Offset from) const override {
    return reader_.readable_bytes(from);
  }
  void find_time(TimeOp& op) override;
  void sync(SyncOp& op) override;
  [[nodiscard]] bool needs_sync() const override;
  [[nodiscard]] Offset log_start_offset() const override { return parts_.row.log_start; }
  [[nodiscard]] Offset next_offset() const override { return parts_.row.next; }
  [[nodiscard]] Offset compacted_until() const override { return parts_.row.compacted_until; }
  [[nodiscard]] std::uint64_t bytes() const override { return parts_.row.bytes; }
  [[nodiscard]] WallMs max_timestamp() const override { return parts_.row.max_timestamp(); }
  void snapshot(PartitionState& into) const override { parts_.row.snapshot(into); }
  void set_rolling(Offset from, const RollRules& rules) override { parts_.rolling.set(from, rules); }
  [[nodiscard]] const RollRules& rolling() const override { return parts_.rolling.at(parts_.row.next); }
  void begin_segment(Offset offset) override;
  [[nodiscard]] Offset retention_point(const RetentionRules& rules) const override {
    return parts_.row.retention_point(rules);
  }
  [[nodiscard]] std::optional<WallMs> late_records_expire_at(const RetentionRules& rules) const override {
    return parts_.row.late_records_expire_at(rules);
  }
  bool correct_append_times(WallMs now_ms) override { return parts_.row.correct_append_times(now_ms); }
  void set_log_start(Offset offset) override;
  void skip_to(Offset offset) override;
  void start_over(Offset offset) override;
  void keep_new() override;
  void set_compacted(Offset until, WallMs tombstones_until) override;
  void return_to_old() override;
  [[nodiscard]] bool compaction_due(const CompactionRules& rules, WallMs now_ms) const override;
  void compact(CompactOp& op) override;
  void continue_compaction() override;
  void cancel_compaction() override;
  void release_removed() override { parts_.remover.checkpoint_durable(); }
  void destroy(SyncOp& op) override;
  [[nodiscard]] bool idle() const override;
  [[nodiscard]] const std::string& last_error() const override { return parts_.files.last_error; }
  [[nodiscard]] const std::vector<std::string>& notes() const override { return notes_; }

 private:
  [[nodiscard]] bool destroying() const { return destroy_ != nullptr || parts_.remover.finishing(); }
  void remove_everything();

  std::unique_ptr<CoreResources> own_resources_;
  LogParts parts_;
  Appender appender_;
  Reader reader_;
  TimeFinder time_finder_;
  Syncer syncer_;
  std::unique_ptr<Compaction> compaction_;
  std::unique_ptr<SegmentList> old_row_;  // saved by start_over() until keep_new() or return_to_old()
  SyncOp* destroy_ = nullptr;             // waits for the operations in flight
  std::vector<std::string> notes_;
};

}  // namespace esc::store
