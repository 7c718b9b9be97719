// The files of a partition, as far as a test lets them get.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "esc/store/partition_log.h"

namespace esc::replica {

// Keeps an append until the test ends it.
class HeldLog final : public store::PartitionLog {
 public:
  void append(store::AppendOp& op) override {
    ASSERT_EQ(held_, nullptr);
    held_ = &op;
  }
  bool append_in_progress() const override { return held_ != nullptr; }
  Offset next_offset() const override { return next_; }
  const std::string& last_error() const override { return error_; }

  [[nodiscard]] std::size_t batches() const { return held_->batches.size(); }
  void end_append(Errc code) {
    if (code == Errc::ok) {
      EXPECT_EQ(held_->batches.front().base_offset, next_);
      next_ = held_->batches.back().last_offset.next();
    }
    store::AppendOp& op = *std::exchange(held_, nullptr);
    op.done(op, code);
  }

  void read(store::ReadOp&) override {}
  std::uint64_t readable_bytes(Offset) const override { return 0; }
  void find_time(store::TimeOp&) override {}
  void sync(store::SyncOp&) override {}
  bool needs_sync() const override { return false; }
  Offset log_start_offset() const override { return Offset(0); }
  Offset compacted_until() const override { return Offset(0); }
  std::uint64_t bytes() const override { return bytes_; }
  void set_bytes(std::uint64_t bytes) { bytes_ = bytes; }
  WallMs max_timestamp() const override { return -1; }
  void snapshot(store::PartitionState&) const override {}
  void set_rolling(Offset, const store::RollRules&) override {}
  const store::RollRules& rolling() const override { return rules_; }
  void begin_segment(Offset) override {}
  Offset retention_point(const store::RetentionRules&) const override { return Offset(0); }
  std::optional<WallMs> late_records_expire_at(const store::RetentionRules&) const override { return {}; }
  bool correct_append_times(WallMs) override { return false; }
  void set_log_start(Offset) override {}
  void skip_to(Offset) override {}
  void start_over(Offset) override {}
  void keep_new() override {}
  void set_compacted(Offset, WallMs) override {}
  void return_to_old() override {}
  bool compaction_due(const store::CompactionRules&, WallMs) const override { return false; }
  void compact(store::CompactOp&) override {}
  void continue_compaction() override {}
  void cancel_compaction() override {}
  void release_removed() override {}
  void destroy(store::SyncOp&) override {}
  bool idle() const override { return held_ == nullptr; }
  const std::vector<std::string>& notes() const override { return notes_; }

 private:
  store::AppendOp* held_ = nullptr;
  Offset next_{0};
  std::uint64_t bytes_ = 0;
  std::string error_ = "EIO at 4096";
  store::RollRules rules_;
  std::vector<std::string> notes_;
};

}  // namespace esc::replica
