#include "mirroring.h"

#include <algorithm>
#include <cstring>

#include "commands.h"
#include "esc/wire/filler.h"
#include "esc/wire/record_batch.h"
#include "proposals.h"
#include "raft_group_state.h"

namespace esc::replica {
namespace {

// A mark keeps two log start offsets in each such part of the delay, so a deletion can take an eighth longer.
constexpr std::int64_t kLogStartsPerDelay = 8;

}  // namespace

std::expected<Index, Errc> Mirroring::propose_mirror_state(PartitionId id, const MirrorState& wanted) {
  last_ = group_.commit;
  Partition* const partition = group_.partitions.find(id);
  if (partition == nullptr) return last_;  // deleted, or passed to the child of a split
  if (!group_.leading || partition->leaving()) return std::unexpected(Errc::not_leader);
  Errc code = Errc::ok;
  if (const MirrorMark& former = partition->mirror_mark(group_.log.term()); former.since < wanted.since) {
    MirrorMark mark{.since = wanted.since, .follows = wanted.follows};
    const bool is_injected =
        group_.context.options.replica_injected_bug == InjectedBug::promotion_without_gap;
    if (!wanted.follows) mark.writable_from = partition->next_offset() + (is_injected ? 0 : wanted.gap);
    mark.unconfirmed = wanted.follows && partition->next_offset() > Offset(0);
    if (!wanted.follows && former.follows && !former.diverged && !former.unconfirmed) {
      mark.common_end = partition->next_offset();
      mark.complete_at = group_.context.present();
    }
    if (!wanted.follows && wanted.delete_delay_ms >= 0) {
      if (former.follows) mark.log_starts = former.log_starts;
      mark.log_starts.push_back({Offset(0), group_.context.time()});
      for (MirrorMark::LogStart& start : mark.log_starts) start.time += wanted.delete_delay_ms;
    }
    code = set_mark(*partition, mark);
  }
  if (code == Errc::ok)
    code =
        fill(*partition, partition->mirror_mark(group_.log.term()).writable_from, group_.context.present());
  if (code != Errc::ok) return std::unexpected(code);
  return last_;
}

std::expected<Index, Errc> Mirroring::append_copy(Partition& partition, const CopyChange& change) {
  last_ = group_.commit;
  if (!group_.leading || partition.leaving()) return std::unexpected(Errc::not_leader);
  MirrorMark mark = partition.mirror_mark(group_.log.term());
  if (mark.since < change.since) return std::unexpected(Errc::not_leader);  // the mark will arrive soon
  if (mark.since != change.since || !mark.follows) return std::unexpected(Errc::stale_epoch);
  // An earlier attempt may have appended the mark but no batch.
  const bool same_epoch = mark.source_epoch == change.previous_epoch ||
                          (!change.batches.empty() && mark.source_epoch == change.source_epoch);
  Errc code = Errc::ok;
  if (change.end < Offset(0)) {
    if (!mark.diverged && !mark.unconfirmed) code = follow_positions(partition, mark, change);
  } else if (change.end != partition.next_offset() || !same_epoch || mark.diverged ||
             change.confirms != mark.unconfirmed) {
    code = Errc::out_of_order;
  } else if (change.confirms) {
    code = confirm(partition, mark, change);
  } else if (change.diverged) {
    mark.diverged = true;
    code = set_mark(partition, mark);
  } else {
    code = proposals_.accepting();
    if (code == Errc::ok)
      code = change.skip_to > change.end ? skip(partition, mark, change.skip_to)
                                         : append_batches(partition, mark, change);
  }
  if (code != Errc::ok && last_ == group_.commit) return std::unexpected(code);
  return last_;
}

Errc Mirroring::set_mark(Partition& partition, const MirrorMark& mark) {
  if (mark == partition.mirror_mark(group_.log.term())) return Errc::ok;
  const auto index =
      proposals_.append_command(logfmt::EntryKind::mirror_mark, partition.id(), encode_fields(mark));
  if (!index) return index.error();
  last_ = *index;
  partition.set_proposed_mark({group_.log.term(), mark});
  return Errc::ok;
}

Errc Mirroring::append(Partition& partition, ByteView batch, ReplicatedLog::For whom, const CopiedIds& ids) {
  if (const Errc code = proposals_.rejection(); code != Errc::ok) return code;
  EventIds& event_ids = group_.derived_state.ids();
  const bool with_ids = event_ids.read_copy(*wire::BatchView::parse(batch), ids);
  const auto bytes = static_cast<std::uint32_t>(with_ids ? event_ids.body_bytes(batch.size()) : batch.size());
  const auto allocation = group_.log.allocate(bytes, whom);
  if (!allocation) return allocation.error();
  const ByteSpan body(allocation->entry + logfmt::kEntryHeaderBytes, batch.size());
  std::memcpy(body.data(), batch.data(), batch.size());
  wire::stamp_leader_epoch(body, static_cast<std::int32_t>(group_.log.term().value()));
  last_ = group_.log.finish(*allocation, logfmt::EntryKind::batch, partition.id(), bytes);
  if (with_ids) event_ids.write_copy(partition, group_.ring.entry(allocation->serial), batch, ids.limits);
  group_.tail_cache.add(partition, allocation->serial);
  group_.log.count_events(static_cast<std::uint32_t>(wire::BatchView::parse(batch)->record_count()));
  ++group_.context.stats.batches_appended;
  group_.context.stats.bytes_appended += batch.size();
  return Errc::ok;
}

// Fillers use the reserve for commands, so that a promotion on a full disk does not block topic deletions.
Errc Mirroring::fill(Partition& partition, Offset until, WallMs timestamp) {
  while (partition.next_offset() < until) {
    const wire::Filler filler(partition.next_offset().value(), until.value(), timestamp);
    const Errc code = append(partition, filler.bytes(), ReplicatedLog::For::commands);
    if (code != Errc::ok) return code;
  }
  return Errc::ok;
}

// The fillers have the timestamp 0, so that no lookup by time finds them.
Errc Mirroring::skip(Partition& partition, MirrorMark mark, Offset until) {
  const Offset from = partition.next_offset();
  mark.source_epoch = -1;
  if (const Errc code = set_mark(partition, mark); code != Errc::ok) return code;
  const Errc filled = fill(partition, until, 0);
  if (partition.next_offset() == from) return filled;
  if (mark.has_copied) {
    mark.missed += partition.next_offset() - from;
    return set_mark(partition, mark);
  }
  // The partition has no record to protect, so its log start offset needs no delay.
  const auto index = proposals_.set_log_start(partition.id(), partition.next_offset());
  if (index) last_ = *index;
  return filled;
}

// The mark comes first, because a mark with an older epoch than the last batch would look like a divergence.
Errc Mirroring::append_batches(Partition& partition, MirrorMark mark, const CopyChange& change) {
  mark.source_epoch = change.source_epoch;
  if (!mark.has_copied) mark.complete_at = group_.context.present();
  mark.has_copied = true;
  mark.lacks_tombstones = mark.lacks_tombstones || change.lacks_tombstones;
  Errc code = set_mark(partition, mark);
  wire::BatchIterator batches(change.batches);
  for (auto batch = batches.next(); batch && code == Errc::ok; batch = batches.next())
    code = append(partition, batch->bytes(), ReplicatedLog::For::producers, change.ids);
  return code;
}

// No client has written since the mark, so equal ends mean that this cluster has no record after the
// promotion.
Errc Mirroring::confirm(Partition& partition, MirrorMark mark, const CopyChange& change) {
  mark.common_end = change.source_end;
  mark.complete_at = change.source_end_at;
  mark.has_copied = true;
  mark.unconfirmed = mark.diverged = change.source_end != partition.next_offset();
  return set_mark(partition, mark);
}

Errc Mirroring::follow_positions(Partition& partition, MirrorMark mark, const CopyChange& change) {
  if (change.source_end >= Offset(0) && partition.high_watermark() >= change.source_end && mark.has_copied &&
      change.source_end_at - mark.complete_at >= change.mark_interval_ms)
    mark.complete_at = change.source_end_at;
  return change.log_start >= Offset(0) ? follow_log_start(partition, mark, change)
                                       : set_mark(partition, mark);
}

Errc Mirroring::follow_log_start(Partition& partition, MirrorMark mark, const CopyChange& change) {
  const WallMs now = group_.context.time();
  std::vector<MirrorMark::LogStart>& starts = mark.log_starts;
  // A log start offset beyond the end would delete later records.
  const Offset seen = std::min(change.log_start, partition.high_watermark());
  // The newest offset is always recorded, because a promotion may follow.
  if (seen > (starts.empty() ? partition.log_start_offset() : starts.back().offset)) {
    if (starts.size() > 1 &&
        now - starts[starts.size() - 2].time < change.delete_delay_ms / kLogStartsPerDelay)
      starts.pop_back();
    starts.push_back({seen, now});
  }
  const bool is_injected = group_.context.options.replica_injected_bug == InjectedBug::delete_delay_ignored;
  const std::int64_t delay_ms = is_injected ? 0 : change.delete_delay_ms;
  const auto waiting = std::ranges::find_if(starts, [&](const MirrorMark::LogStart& each) {
    return group_.context.expiry_time() - each.time < delay_ms;
  });
  if (waiting != starts.begin()) {
    const auto index = proposals_.set_log_start(partition.id(), std::prev(waiting)->offset);
    if (!index) return index.error();
    last_ = *index;
    starts.erase(starts.begin(), waiting);
  }
  return set_mark(partition, mark);
}

}  // namespace esc::replica
