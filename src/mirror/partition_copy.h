// The state of one following partition that this node leads.
//
//   unloaded -> unrouted -> unchecked -> fetching
//
// A failure of the source leads back to `unrouted`, and a local failure to `unloaded`. The Copier moves a
// partition out of these two phases, and a Fetcher owns it in the other two.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cluster.h"
#include "esc/wire/api/copy_records.h"

namespace esc::mirror {

class PartitionCopy {
 public:
  enum class Phase : std::uint8_t { unloaded, unrouted, unchecked, fetching };

  PartitionCopy(MirrorContext& context, std::shared_ptr<const CopiedTopic> topic, std::int32_t index)
      : context_(context), topic_(std::move(topic)), index_(index) {}

  [[nodiscard]] const CopiedTopic& topic() const { return *topic_; }
  [[nodiscard]] std::shared_ptr<const CopiedTopic> shared_topic() const { return topic_; }
  [[nodiscard]] std::int32_t index() const { return index_; }
  [[nodiscard]] Place place() const { return {topic_.get(), index_, leader_epoch_}; }
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] std::int64_t end() const { return end_; }
  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  [[nodiscard]] bool is_unconfirmed() const { return unconfirmed_; }
  [[nodiscard]] Nanos retry_at() const { return retry_at_; }
  // Returns a request that is conditional on the end of the copy, and changes nothing yet.
  [[nodiscard]] wire::CopyRecordsRequest::Partition change() const;

  // --- transitions ---

  // `delete_retention_ms` is negative unless the topic is compacted.
  void load(const wire::DescribeMirrorsResponse::Partition& described, std::int64_t delete_retention_ms = -1);
  void route(std::int32_t leader_epoch);
  // These two have no effect unless a Fetcher owns the partition.
  void uncheck();
  void pass_check();
  // Takes the partition from its Fetcher, because this node no longer copies it.
  void drop() { phase_ = Phase::unloaded; }
  // Schedules a retry. If `stopped` is true, retries will not help without an operator.
  void fail(std::string problem, bool stopped = false);
  void fail_locally(std::string problem);
  // Works like fail(), for evidence that a new leader of the source may report by mistake. Returns true if
  // the evidence has lasted long enough to act on it.
  bool doubt(std::string problem);

  // --- progress ---

  // Records that the source had this high watermark at the time `at`.
  void saw_source_end(std::int64_t source_end, WallMs at);
  // Records a committed change. `timestamp` is that of the last record, or -1.
  void advance(std::int64_t end, std::int32_t epoch, WallMs timestamp);
  void recover();

  [[nodiscard]] std::int64_t lag_records() const { return std::max<std::int64_t>(source_end_ - end_, 0); }
  [[nodiscard]] std::int64_t lag_ms() const;
  // Returns true if the source may already have removed a tombstone that the copy needs.
  [[nodiscard]] bool may_miss_tombstones() const;
  [[nodiscard]] std::int64_t missed() const { return missed_; }
  // Returns an empty text unless the problem has lasted longer than a failover.
  [[nodiscard]] std::string_view lasting_problem() const;
  [[nodiscard]] bool is_stopped() const { return stopped_; }

  // Points to the time of the Fetcher's last response. A fetch session omits partitions without changes, so
  // this time also holds for them.
  std::shared_ptr<const WallMs> confirmed_at;

 private:
  // Returns the last time at which the copy is known to have had all records of the source.
  [[nodiscard]] WallMs complete_at() const;

  MirrorContext& context_;
  std::shared_ptr<const CopiedTopic> topic_;
  std::int32_t index_;
  Phase phase_ = Phase::unloaded;
  std::int64_t end_ = 0;
  std::int32_t epoch_ = -1;         // the source's leader epoch at `end_`
  std::int32_t leader_epoch_ = -1;  // the source's current leader epoch
  std::int64_t missed_ = 0;
  bool unconfirmed_ = false;
  std::int64_t delete_retention_ms_ = -1;
  WallMs marked_complete_at_ = 0;  // from the mark; 0 while the copy has no record

  std::string problem_;
  bool stopped_ = false;
  std::optional<Nanos> failing_since_;
  std::optional<Nanos> doubted_since_;
  Nanos retry_at_ = 0;

  std::int64_t source_end_ = -1;
  // The copy is complete as of `target_at_` once it reaches `target_`.
  std::int64_t target_ = -1;
  WallMs target_at_ = 0;
  // Until the copy has reached a target, this is the timestamp of its last record.
  WallMs complete_at_ = context_.environment.wall_ms();
  bool has_reached_target_ = false;
};

}  // namespace esc::mirror
