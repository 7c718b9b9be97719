#include "partition_copy.h"

#include <algorithm>

namespace esc::mirror {
namespace {

constexpr Nanos kRetryMin = 30 * kMillisecond;
constexpr Nanos kRetryMax = 2 * kSecond;
// A failover of the source ends within this time. So do the wrong responses of a deposed leader.
constexpr Nanos kFailoverTime = 2 * kSecond;
// A fetch returns at least twice per second, unless the connection hangs or the source throttles it.
constexpr WallMs kIdleFetchMs = 1500;

}  // namespace

wire::CopyRecordsRequest::Partition PartitionCopy::change() const {
  return {
      .topic_id = topic_->id, .index = index_, .since = topic_->since, .end = end_, .previous_epoch = epoch_};
}

void PartitionCopy::load(const wire::DescribeMirrorsResponse::Partition& described,
                         std::int64_t delete_retention_ms) {
  delete_retention_ms_ = delete_retention_ms;
  marked_complete_at_ = std::max(marked_complete_at_, described.complete_at_ms);
  missed_ = described.missed;
  if (phase_ != Phase::unloaded) return;
  end_ = described.end;
  epoch_ = described.source_epoch;
  unconfirmed_ = described.unconfirmed;
  if (described.diverged)
    fail(diverged_text(described.unconfirmed, described.common_end, described.end), true);
  else
    phase_ = Phase::unrouted;
}

void PartitionCopy::route(std::int32_t leader_epoch) {
  leader_epoch_ = leader_epoch;
  phase_ = Phase::unchecked;
}

void PartitionCopy::uncheck() {
  complete_at_ = complete_at();
  phase_ = std::min(phase_, Phase::unchecked);
}

void PartitionCopy::pass_check() {
  doubted_since_.reset();
  if (phase_ == Phase::unchecked) phase_ = Phase::fetching;
}

void PartitionCopy::fail(std::string problem, bool stopped) {
  const Nanos now = context_.environment.now();
  if (stopped && !stopped_)
    context_.environment.warn(context_.definition.name,
                              topic_->name + "-" + std::to_string(index_) + ": " + problem);
  complete_at_ = complete_at();
  phase_ = std::min(phase_, Phase::unrouted);
  problem_ = std::move(problem);
  stopped_ = stopped;
  doubted_since_.reset();
  if (!failing_since_) failing_since_ = now;
  retry_at_ = now + std::clamp((now - *failing_since_) / 4, kRetryMin, kRetryMax);
}

void PartitionCopy::fail_locally(std::string problem) {
  fail(std::move(problem));
  phase_ = Phase::unloaded;
  context_.describe_again.ring();
}

bool PartitionCopy::doubt(std::string problem) {
  const Nanos now = context_.environment.now();
  const Nanos since = doubted_since_.value_or(now);
  const bool is_confirmed = now - since >= kFailoverTime;
  fail(is_confirmed ? std::move(problem)
                    : "the source's responses do not match the copy; the mirror checks again",
       is_confirmed);
  doubted_since_ = since;
  return is_confirmed;
}

void PartitionCopy::recover() {
  problem_.clear();
  stopped_ = false;
  failing_since_.reset();
}

std::string_view PartitionCopy::lasting_problem() const {
  const bool lasts =
      stopped_ || (failing_since_ && context_.environment.now() - *failing_since_ >= kFailoverTime);
  return lasts ? std::string_view(problem_) : std::string_view();
}

void PartitionCopy::saw_source_end(std::int64_t source_end, WallMs at) {
  complete_at_ = complete_at();
  source_end_ = source_end;
  if (target_ > end_ && target_ <= source_end) return;
  target_ = source_end;
  target_at_ = at;
  advance(end_, epoch_, -1);
}

void PartitionCopy::advance(std::int64_t end, std::int32_t epoch, WallMs timestamp) {
  if (end > end_ && marked_complete_at_ == 0) marked_complete_at_ = context_.environment.wall_ms();
  // The status should not show a large lag for a partition that has caught up.
  if (end > end_ && end >= source_end_ && lag_ms() > kIdleFetchMs) context_.report_again.ring();
  end_ = end;
  epoch_ = epoch;
  if (end_ >= target_) {
    complete_at_ = has_reached_target_ ? std::max(complete_at_, target_at_) : target_at_;
    has_reached_target_ = true;
  } else if (!has_reached_target_ && timestamp > 0) {
    complete_at_ = std::min(timestamp, target_at_);
  }
}

WallMs PartitionCopy::complete_at() const {
  const bool is_complete = phase_ == Phase::fetching && end_ >= source_end_;
  return is_complete ? std::max(complete_at_, *confirmed_at) : complete_at_;
}

bool PartitionCopy::may_miss_tombstones() const {
  if (delete_retention_ms_ < 0 || marked_complete_at_ == 0) return false;
  const WallMs known = std::max(marked_complete_at_, has_reached_target_ ? complete_at() : 0);
  return context_.environment.wall_ms() - known > delete_retention_ms_;
}

std::int64_t PartitionCopy::lag_ms() const {
  const std::int64_t lag = std::max<std::int64_t>(context_.environment.wall_ms() - complete_at(), 0);
  return phase_ == Phase::fetching && end_ >= source_end_ && lag < kIdleFetchMs ? 0 : lag;
}

}  // namespace esc::mirror
