#include "mirror_checks.h"

#include <algorithm>
#include <utility>

#include "../../../src/broker/groups/coordinators.h"
#include "checks/file_checks.h"
#include "esc/base/crc32c.h"
#include "esc/base/text.h"

namespace esc::escsim {
namespace {

// The nodes measure the delete delay in whole milliseconds, with a clock that they derive from each other's.
constexpr Nanos kDeleteDelayError = 10 * kMillisecond;

std::uint32_t record_checksum(const wire::BatchView& batch, const wire::Record& record) {
  const WallMs time =
      batch.log_append_time() ? batch.max_timestamp() : batch.base_timestamp() + record.timestamp_delta;
  const auto part = [](const wire::NullableBytes& bytes) {
    return bytes ? std::int64_t{crc32c(*bytes)} : -1;
  };
  const std::array<std::int64_t, 4> parts = {time, part(record.key), part(record.value),
                                             crc32c(record.headers)};
  return crc32c(std::as_bytes(std::span(parts)));
}

const catalog::Catalog& catalog_at(const Host& host) {
  return host.shards().front()->broker().context().cluster().catalog();
}

const replica::Partition* replica_at(const Host& host, const TopicId& topic, std::int32_t index) {
  for (const auto& shard : host.shards()) {
    for (const auto& group : shard->groups()) {
      for (const replica::Partition* const partition : group->partitions())
        if (partition->identity().topic_id == topic && partition->identity().index == index) return partition;
    }
  }
  return nullptr;
}

}  // namespace

void MirrorChecks::fail(const Key& key, std::string_view what) {
  world_.model.fail(fmt::format("the copy of {}-{} {}", copies_.at(key).topic, key.second, what));
}

const MirrorChecks::GroupOffsets* MirrorChecks::read_offsets(shard::Shard& shard, RaftGroupId group,
                                                             ClusterOffsets& known) {
  const coord::State& state = shard.broker().coordinators().of(group).state();
  CoordinatorOffsets& newest = known[group];
  if (state.applied() <= newest.applied) return nullptr;
  newest = {state.applied(), {}};
  for (const auto& [name, stored] : state.groups()) {
    for (const auto& [topic, offsets] : stored.topics) {
      if (topic == kRecreatedTopic) continue;  // the copy is that of the first generation
      for (const auto& [index, committed] : offsets.partitions)
        newest.offsets[{name, topic, index}] = committed.offset;
    }
  }
  return &newest.offsets;
}

bool MirrorChecks::read_batches(const replica::RaftGroup& group, const replica::Partition& partition,
                                std::int64_t from, const std::function<void(const wire::BatchView&)>& visit) {
  bool has_all = true;
  for (Offset at(from); at < partition.high_watermark();) {
    const auto read = group.read_tail_cache(partition, at, buffer_);
    wire::BatchIterator batches(ByteView(buffer_).first(read.bytes));
    while (const auto batch = batches.next()) visit(*batch);
    has_all = has_all && read.bytes > 0;
    at = read.bytes > 0 ? read.next : at.next();
  }
  return has_all;
}

// --- the source ---

void MirrorChecks::observe_source(shard::Shard& shard, replica::RaftGroup& group) {
  for (const replica::Partition* const partition : group.partitions()) observe_source(group, *partition);
  const GroupOffsets* const offsets = read_offsets(shard, group.id(), source_offsets_);
  if (offsets == nullptr) return;
  for (const auto& [place, offset] : *offsets)
    highest_offsets_[place] = std::max(highest_offsets_[place], offset);
}

void MirrorChecks::observe_source(const replica::RaftGroup& group, const replica::Partition& partition) {
  Source& source = sources_[{partition.identity().topic_id, partition.identity().index}];
  source.log_starts.emplace(partition.log_start_offset().value(), world_.clock.now());
  source.last_stable = std::max(source.last_stable, partition.last_stable_offset().value());
  if (partition.high_watermark().value() <= source.end) return;
  const bool deduplicates = partition.identity().topic != kOutput || world_.scenario.output_ids;
  const bool has_all = read_batches(group, partition, source.end, [&](const wire::BatchView& batch) {
    wire::RecordIterator records(batch.payload(), batch.control() ? 0 : batch.record_count());
    while (const auto record = records.next()) {
      source.records[batch.base_offset() + record->offset_delta] = {
          .checksum = record_checksum(batch, *record),
          .key = std::string(record->key ? as_text(*record->key) : ""),
          .is_tombstone = !record->value,
          .has_event_id = deduplicates && record->header_count > 0,
          .producer = batch.transactional() ? batch.producer_id() : -1};
    }
  });
  source.is_complete = source.is_complete && has_all;
  const auto mark_aborted = [&](const replica::AbortedTransaction& aborted) {
    const auto end = source.records.lower_bound(aborted.marker.value());
    for (auto at = source.records.lower_bound(aborted.first.value()); at != end; ++at)
      if (at->second.producer == aborted.producer) at->second.is_aborted = true;
  };
  partition.memory().transactions.each_aborted(Offset(source.end), partition.high_watermark(), mark_aborted);
  source.end = partition.high_watermark().value();
}

// --- the target ---

void MirrorChecks::observe_target(shard::Shard& shard, replica::RaftGroup& group) {
  const broker::ClusterView& cluster = shard.broker().context().cluster();
  for (const replica::Partition* const partition : group.partitions()) {
    const broker::TopicView* const view = cluster.find(partition->identity().topic_id);
    if (view == nullptr) continue;  // this node's catalog is behind
    const Key key(view->topic->source.id, partition->identity().index);
    // The source of kAdjustedTopic may compact under a policy that the copy does not have yet.
    const bool is_compacted = view->settings.cleanup_compact || view->topic->name == kAdjustedTopic;
    const Copy created{view->topic->name, view->topic->id, is_compacted};
    if (copies_.try_emplace(key, created).first->second.id != created.id) fail(key, "was created twice");
    observe_copy(key, group, *partition);
  }
  if (const GroupOffsets* const offsets = read_offsets(shard, group.id(), copied_offsets_))
    check_offsets(*offsets);
}

void MirrorChecks::observe_copy(const Key& key, const replica::RaftGroup& group,
                                const replica::Partition& partition) {
  Copy& copy = copies_.at(key);
  if (const replica::MirrorMark* const mark = partition.memory().mirror_mark.get()) {
    if (mark->diverged) fail(key, "has diverged from a source that has lost nothing");
    if (!mark->follows && !is_promotion_requested_) fail(key, "is promoted without a request");
    if (!mark->follows) copy.promoted_at = mark->writable_from.value() - gap_;
  }
  (void)read_batches(group, partition, copy.end,
                     [&](const wire::BatchView& batch) { check_batch(key, batch); });
  copy.end = std::max(copy.end, partition.high_watermark().value());
  if (partition.log_start_offset().value() <= copy.log_start) return;
  copy.log_start = partition.log_start_offset().value();
  if (copy.promoted_at == INT64_MAX) check_log_start(key);
}

void MirrorChecks::check_batch(const Key& key, const wire::BatchView& batch) {
  Copy& copy = copies_.at(key);
  if (!batch.crc_valid() || batch.has_producer_id() || batch.transactional() != batch.control())
    return fail(key, fmt::format("has a damaged batch or a producer at offset {}", batch.base_offset()));
  std::int64_t next = batch.base_offset();
  wire::RecordIterator records(batch.payload(), batch.control() ? 0 : batch.record_count());
  while (const auto record = records.next()) {
    const std::int64_t offset = batch.base_offset() + record->offset_delta;
    check_omitted(key, std::exchange(next, offset + 1), offset);
    if (record->key && as_text(*record->key) == kLocalKey) {
      if (!is_promotion_requested_) fail(key, "has accepted a client's record before the promotion");
      copy.first_local = std::min(copy.first_local, offset);
    } else {
      check_record(key, offset, record_checksum(batch, *record));
      copy.first_copied = std::min(copy.first_copied, offset);
      copy.last_copied = std::max(copy.last_copied, offset);
    }
  }
  check_omitted(key, next, batch.next_offset());
  if (copy.first_local <= copy.last_copied + gap_)
    fail(key, fmt::format("has a copied record at offset {} and a client's record at {}, but the gap is {}",
                          copy.last_copied, copy.first_local, gap_));
}

void MirrorChecks::check_record(const Key& key, std::int64_t offset, std::uint32_t checksum) {
  const Source& source = sources_[key];
  const auto reject = [&](std::string_view what) {
    fail(key, fmt::format("has {} at offset {}", what, offset));
  };
  // A leader may commit a batch, serve it and delete its partition between two observations.
  if (offset >= source.end && copies_.at(key).topic == kRecreatedTopic)
    return world_.model.probes().hit(Probe::unobserved_batch);
  if (offset >= source.last_stable) return reject("an uncommitted record");
  const auto found = source.records.find(offset);
  if (found == source.records.end()) {
    if (source.is_complete) reject("a record that the source lacks");
  } else if (found->second.is_aborted) {
    reject("an aborted record");
  } else if (found->second.checksum != checksum) {
    reject("another record than the source");
  }
}

// The compaction of either cluster may remove a tombstone, or a record whose key has a later committed value.
void MirrorChecks::check_omitted(const Key& key, std::int64_t from, std::int64_t until) {
  const Source& source = sources_[key];
  const Copy& copy = copies_.at(key);
  if (from >= until || !source.is_complete) return;
  const auto stable_end = source.records.lower_bound(source.last_stable);
  for (auto at = source.records.lower_bound(std::max(from, source.log_starts.rbegin()->first));
       at != source.records.end() && at->first < std::min(until, copy.promoted_at); ++at) {
    const SourceRecord& record = at->second;
    const auto replaces = [&](const auto& later) {
      return later.second.key == record.key && !later.second.is_aborted;
    };
    const bool is_compacted = copy.is_compacted && at->first < source.last_stable &&
                              (record.is_tombstone || std::any_of(std::next(at), stable_end, replaces));
    if (!record.is_aborted && !is_compacted)
      return fail(key, fmt::format("lacks the record at offset {}", at->first));
  }
}

// A copy that has no record before its new log start offset needs no delay.
void MirrorChecks::check_log_start(const Key& key) {
  const Copy& copy = copies_.at(key);
  const std::map<std::int64_t, Nanos>& starts = sources_[key].log_starts;
  const auto found = starts.find(copy.log_start);
  if (found == starts.end())
    return fail(key, fmt::format("has the log start offset {}, which the source never had", copy.log_start));
  const Nanos age = world_.clock.now() - found->second;
  if (copy.first_copied < copy.log_start && age < delete_delay_ - kDeleteDelayError)
    fail(key, fmt::format("has deleted records {} ms after the source, but the delay is {} ms",
                          age / kMillisecond, delete_delay_ / kMillisecond));
}

void MirrorChecks::check_offsets(const GroupOffsets& offsets) {
  for (const auto& each : offsets) {
    const std::string& topic = std::get<1>(each.first);
    const std::int32_t index = std::get<2>(each.first);
    const auto copy = std::ranges::find_if(copies_, [&](const auto& known) {
      return known.second.topic == topic && known.first.second == index;
    });
    const std::int64_t end = copy == copies_.end() ? 0 : std::min(copy->second.end, copy->second.promoted_at);
    const auto highest = highest_offsets_.find(each.first);
    const std::int64_t committed = highest == highest_offsets_.end() ? -1 : highest->second;
    if (each.second > std::min(end, committed))
      world_.model.fail(fmt::format(
          "the copy of consumer group {} has the offset {} for {}-{}, but the copy ends at {} and the source "
          "has committed at most {}",
          std::get<0>(each.first), each.second, topic, index, end, committed));
  }
}

void MirrorChecks::acknowledged(std::int32_t partition, std::int64_t offset, std::string value) {
  if (!is_promotion_requested_ || !acknowledged_[partition].emplace(offset, std::move(value)).second)
    world_.model.fail(fmt::format("the copy of {}-{} acknowledges offset {} twice or before the promotion",
                                  kTopic, partition, offset));
}

// --- the end of a run ---

std::string MirrorChecks::lagging_copy(const Host& source) const {
  for (const auto& [name, topic] : catalog_at(source).topics()) {
    // The copy of a deleted topic keeps the name, so the mirror does not copy the recreated topic.
    const auto is_former = [&, &current = topic](const auto& copy) {
      return copy.second.topic == current.name && copy.first.first != current.id;
    };
    if (std::ranges::any_of(copies_, is_former)) continue;
    for (Key key(topic.id, 0); std::cmp_less(key.second, topic.partitions.size()); ++key.second) {
      const auto copy = copies_.find(key);
      const auto original = sources_.find(key);
      if (copy == copies_.end() || original == sources_.end())
        return fmt::format("{}-{} has no copy", name, key.second);
      const std::int64_t log_start = original->second.log_starts.rbegin()->first;
      if (copy->second.log_start != log_start || copy->second.end != original->second.end)
        return fmt::format("{}-{} has the offsets {}..{}, but its copy has {}..{}", name, key.second,
                           log_start, original->second.end, copy->second.log_start, copy->second.end);
    }
  }
  const auto merged = [](const ClusterOffsets& cluster) {
    GroupOffsets all;
    for (const auto& [group, known] : cluster) all.insert(known.offsets.begin(), known.offsets.end());
    return all;
  };
  return merged(source_offsets_) == merged(copied_offsets_) ? ""
                                                            : "the copied consumer groups have other offsets";
}

std::string MirrorChecks::lagging_replica(const Hosts& targets) const {
  for (const auto& [key, copy] : copies_) {
    for (const auto& host : targets) {
      const auto problem = [&, &topic = copy.topic, index = key.second](std::string_view what) {
        return fmt::format("{}: the copy of {}-{} {}", host->name(), topic, index, what);
      };
      const catalog::Topic* const topic = catalog_at(*host).find(copy.id);
      if (topic == nullptr) return problem("is not in the catalog");
      if (!host->is_placed(topic->partitions[static_cast<std::size_t>(key.second)].group)) continue;
      const replica::Partition* const partition = replica_at(*host, copy.id, key.second);
      if (partition == nullptr) return problem("has no replica");
      if (is_promotion_requested_ && copy.promoted_at == INT64_MAX) return problem("is not promoted");
      if (partition->high_watermark().value() != copy.end ||
          partition->log_start_offset().value() != copy.log_start)
        return problem("is behind another replica");
    }
  }
  return {};
}

// Each replica compacts on its own, so only the batches of other topics must be identical.
void MirrorChecks::check_files(const Hosts& targets) {
  for (const auto& [key, copy] : copies_) {
    std::optional<std::uint32_t> previous;
    for (const auto& host : targets) {
      if (replica_at(*host, copy.id, key.second) == nullptr) continue;
      const std::uint32_t checksum = check_replica(key, *host);
      if (!copy.is_compacted && previous.value_or(checksum) != checksum)
        fail(key, "differs between its replicas");
      previous = checksum;
      check_event_ids(key, *replica_at(*host, copy.id, key.second));
    }
  }
}

// No window expires within a seed. A compacted source may have removed a record before it was copied.
void MirrorChecks::check_event_ids(const Key& key, const replica::Partition& partition) {
  const Source& source = sources_[key];
  const Copy& copy = copies_.at(key);
  if (!source.is_complete || copy.is_compacted) return;
  const auto copied = std::ranges::count_if(source.records, [&](const auto& each) {
    return each.first <= copy.last_copied && each.second.has_event_id && !each.second.is_aborted;
  });
  const std::uint64_t ids = partition.memory().ids == nullptr ? 0 : partition.memory().ids->window.ids();
  if (std::cmp_not_equal(ids, copied))
    fail(key, fmt::format("has {} event ids, but {} records with an event id", ids, copied));
}

std::uint32_t MirrorChecks::check_replica(const Key& key, const Host& host) {
  const Copy& copy = copies_.at(key);
  std::map<std::int64_t, std::string> missing;
  if (copy.topic == kTopic) missing = acknowledged_[key.second];
  const std::vector<std::byte> stored = stored_batches(host, world_.model, copy.topic, key.second);
  std::vector<std::uint32_t> checksums;
  std::int64_t next = copy.log_start;
  wire::BatchIterator batches(stored);
  while (const auto batch = batches.next()) {
    if (batch->next_offset() <= copy.log_start) continue;
    if (std::max(batch->base_offset(), copy.log_start) != next) break;
    next = batch->next_offset();
    check_batch(key, *batch);
    checksums.push_back(crc32c(batch->bytes()));
    const auto record = wire::RecordIterator(batch->payload(), batch->record_count()).next();
    const auto expected = missing.find(batch->base_offset());
    if (expected != missing.end() && record && record->value && as_text(*record->value) == expected->second)
      missing.erase(expected);
  }
  if (next != copy.end)
    fail(key, fmt::format("has no batch that starts at offset {} on {}", next, host.name()));
  if (!missing.empty())
    fail(key, fmt::format("lacks the acknowledged record at offset {} on {}", missing.begin()->first,
                          host.name()));
  return crc32c(std::as_bytes(std::span(checksums)));
}

}  // namespace esc::escsim
