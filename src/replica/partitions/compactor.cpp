#include "compactor.h"

#include <algorithm>

#include "../log/checkpointer.h"
#include "../raft_group_state.h"
#include "../snapshot/snapshot_source.h"
#include "../snapshot/snapshots.h"

namespace esc::replica {
namespace {

constexpr std::size_t kCheckedPerIteration = 16;
constexpr Nanos kCompactAfterNoSpace = 60 * kSecond;
constexpr Nanos kRetryAfterDamage = 3600 * kSecond;
constexpr Nanos kNever = INT64_MAX;

store::CompactionRules stable_rules(const RaftGroupContext& context, const Partition& partition) {
  store::CompactionRules rules = *partition.compaction();
  rules.clock_steps_ms = context.clock.steps_ms();
  if (!partition.memory().transactions.open.empty()) rules.until = partition.last_stable_offset();
  return rules;
}

// Classifies transactional batches by the partition's transaction state at the start of a compaction.
class BatchClassifier {
 public:
  BatchClassifier(const RaftGroupContext& context, const Partition& partition)
      : context_(context),
        decided_until_(
            std::min(partition.memory().transactions.known_until, partition.last_stable_offset())) {
    const auto& aborted = partition.memory().transactions.aborted;
    if (!context.is_injected(InjectedBug::aborted_keys_compacted))
      aborted_.assign(aborted.begin(), aborted.end());
    std::ranges::sort(aborted_, {}, &place_of);
  }

  store::BatchOutcome operator()(wire::BatchView batch) const {
    const Offset offset(batch.base_offset());
    if (offset >= decided_until_) return store::BatchOutcome::unknown;  // files are ahead of the Raft log
    const auto next =
        std::ranges::lower_bound(aborted_, std::pair(batch.producer_id(), offset), {}, &place_of);
    if (batch.control() ||
        (next != aborted_.end() && next->producer == batch.producer_id() && next->first <= offset))
      return store::BatchOutcome::aborted;
    return context_.is_injected(InjectedBug::survivors_stay_transactional) ? store::BatchOutcome::plain
                                                                           : store::BatchOutcome::committed;
  }

 private:
  static std::pair<std::int64_t, Offset> place_of(const AbortedTransaction& range) {
    return {range.producer, range.marker};
  }

  const RaftGroupContext& context_;
  Offset decided_until_;
  std::vector<AbortedTransaction> aborted_;
};

}  // namespace

bool Compactor::may_run() const {
  if (group_.context.shutting_down || group_.context.failed || group_.segments.disk_full()) return false;
  if (snapshots_.fetching() || group_.context.splitting) return false;
  return source_ == nullptr || !source_->serving();
}

bool Compactor::has_lease() const {
  return group_.catalog.has_lease() || group_.context.is_injected(InjectedBug::compaction_without_lease);
}

bool Compactor::still_wanted() const {
  std::optional<store::CompactionRules> rules = partition_->compaction();
  if (rules) rules->until = op_.rules.until;
  if (rules) rules->clock_steps_ms = op_.rules.clock_steps_ms;
  return rules == op_.rules && has_lease();
}

std::uint32_t Compactor::do_work(Nanos now) {
  if (partition_ == nullptr) return may_run() ? look_around(now) : 0;
  if (!may_run() || partition_->deleted() || !partition_->compaction().has_value()) {
    partition_->log().cancel_compaction();
    return 0;
  }
  if (!paused_ || now < resume_at_) return 0;
  paused_ = false;
  partition_->log().continue_compaction();
  return 1;
}

Nanos Compactor::next_deadline() const {
  if (partition_ == nullptr) return may_run() ? next_look_ : kNever;
  return paused_ ? resume_at_ : kNever;
}

std::uint32_t Compactor::look_around(Nanos now) {
  if (now < next_look_) return 0;
  const WallMs wall_ms = group_.context.time();
  for (std::size_t i = 0; i < kCheckedPerIteration; ++i) {
    if (cursor_ >= group_.partitions.list().size()) {
      cursor_ = 0;
      next_look_ = now + group_.context.options.retention_interval;
      return 1;
    }
    Partition& partition = *group_.partitions.list()[cursor_++];
    if (!due(partition, now, wall_ms)) continue;
    begin(partition);
    return 1;
  }
  return 1;
}

bool Compactor::due(const Partition& partition, Nanos now, WallMs wall_ms) {
  if (!partition.compaction().has_value() || !has_lease()) return false;
  // A tombstone would get too early a deadline, or be removed by a wrong clock.
  if (group_.context.clock.pause(now) || group_.context.expiry_time() < wall_ms) return false;
  const MirrorMark* const mark = partition.memory().mirror_mark.get();
  if (partition.retention().holds_compaction && (mark == nullptr || mark->delays_deletion(wall_ms)))
    return false;
  if (const auto wait = waits_.find(partition.id()); wait != waits_.end()) {
    if (now < wait->second.until || checkpointer_.saved_rewrites() < wait->second.rewrites) return false;
    waits_.erase(wait);
  }
  return partition.log().compaction_due(stable_rules(group_.context, partition), wall_ms);
}

void Compactor::begin(Partition& partition) {
  partition_ = &partition;
  started_ = group_.context.now;
  paused_ = false;
  op_ = {};
  op_.rules = stable_rules(group_.context, partition);
  op_.fate_of = BatchClassifier(group_.context, partition);
  op_.now_ms = group_.context.time();
  op_.memory_bytes = group_.context.options.compaction_memory_bytes;
  op_.hash_key[0] = group_.context.env.prng.next();
  op_.hash_key[1] = group_.context.env.prng.next();
  op_.context = this;
  op_.slice = [](store::CompactOp& op, std::uint64_t bytes) {
    static_cast<Compactor*>(op.context)->on_slice(bytes);
  };
  op_.still_wanted = [](store::CompactOp& op) { return static_cast<Compactor*>(op.context)->still_wanted(); };
  op_.done = [](store::CompactOp& op, Errc code) { static_cast<Compactor*>(op.context)->on_done(code); };
  partition.log().compact(op_);
}

void Compactor::on_slice(std::uint64_t bytes) {
  paused_ = true;
  resume_at_ =
      group_.context.env.clock.now() + static_cast<Nanos>(bytes * static_cast<std::uint64_t>(kSecond) /
                                                          group_.context.options.compaction_bytes_per_second);
}

void Compactor::on_done(Errc code) {
  Partition& partition = *std::exchange(partition_, nullptr);
  paused_ = false;
  op_.fate_of = nullptr;
  const std::string name = partition.identity().topic + "-" + std::to_string(partition.identity().index);
  switch (code) {
    case Errc::ok: break;
    case Errc::closed: return;
    case Errc::busy:
      --cursor_;
      next_look_ = group_.context.now + kSecond;
      return;  // another Raft group on this CPU core is compacting, or a transaction's outcome is unknown
    case Errc::no_space: waits_[partition.id()].until = group_.context.now + kCompactAfterNoSpace; return;
    case Errc::corruption: group_.context.report_damage(partition.log().last_error()); [[fallthrough]];
    case Errc::unsupported:
      waits_[partition.id()].until = group_.context.now + kRetryAfterDamage;
      group_.context.logger.error("compaction_given_up",
                                  {{"partition", name},
                                   {"cause", partition.log().last_error()},
                                   {"effect", "the partition is not compacted and keeps growing"},
                                   {"fix",
                                    "with three or more nodes the replica resynchronizes automatically; "
                                    "otherwise restore a backup"}});
      return;
    default:
      if (partition.deleted()) return;
      return group_.context.fail("compacting partition " + name + " failed: " + partition.log().last_error() +
                                 "; check the device, then restart the node. No segment was replaced");
  }
  const store::CompactionResult& result = op_.result;
  CompactionStats& stats = group_.context.stats.compaction;
  ++stats.passes;
  stats.segments += result.segments_before;
  stats.bytes_before += result.bytes_before;
  stats.bytes_after += result.bytes_after;
  stats.records_removed += result.records_removed;
  stats.nanos += static_cast<std::uint64_t>(group_.context.now - started_);
  checkpointer_.segments_rewritten();
  waits_[partition.id()].rewrites = checkpointer_.rewrites();
  group_.context.logger.info("compacted", {{"partition", name},
                                           {"segments", result.segments_before},
                                           {"now", result.segments_after},
                                           {"bytes", result.bytes_before},
                                           {"bytes_now", result.bytes_after},
                                           {"records_removed", result.records_removed},
                                           {"milliseconds", (group_.context.now - started_) / kMillisecond}});
}

}  // namespace esc::replica
