#include "committed_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <set>

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kCommittedFetchVersion = 12;
constexpr std::int16_t kCommittedEndVersion = 5;
constexpr std::int8_t kCommittedOnly = 1;

// Its key is a version and a type, both 0.
bool is_abort_marker(const wire::BatchView& batch) {
  const auto record = wire::RecordIterator(batch.payload(), batch.record_count()).next();
  return batch.transactional() && batch.record_count() == 1 && record && record->key &&
         record->key->size() == 4 && load_be<std::int32_t>(record->key->data()) == 0;
}

}  // namespace

CommittedReader::CommittedReader(World& world, std::uint32_t host_number, std::string name, Prng prng,
                                 Ledger& ledger)
    : Client(world, host_number, std::move(name), prng),
      ledger_(ledger),
      places_(static_cast<std::size_t>(world.scenario.output_partitions)) {
  topic_ = kOutput;
}

void CommittedReader::begin_audit() {
  auditing_ = true;
  std::ranges::fill(places_, Place{});
}

std::string CommittedReader::unread() const {
  const auto place = std::ranges::find_if_not(places_, &Place::at_end);
  if (place == places_.end()) return {};
  return fmt::format("partition {} of the output is read up to {}, stable up to {}, and ends at {}",
                     place - places_.begin(), place->position, place->stable, place->watermark);
}

Nanos CommittedReader::work(Nanos now) {
  if (asking_) return INT64_MAX;
  if (now < next_) return next_;
  next_ = now + prng_.between(1, auditing_ ? 5 : 40) * kMillisecond;
  if (!created_) {
    create();
    return next_;
  }
  partition_ = (partition_ + 1) % world_.scenario.output_partitions;
  const Place& place = places_[static_cast<std::size_t>(partition_)];
  KafkaLink* const link = auditing_ && place.at_end() ? nullptr : leader_link(partition_);
  if (link == nullptr) return next_;
  Asked asked{partition_, epoch_of(partition_), place.position, auditing_};
  if (!auditing_ && prng_.chance(1, 4)) asked.offset = prng_.between(0, place.position);
  asking_ = true;
  prng_.chance(1, 10) ? ask_end(*link, asked) : fetch(asked);
  return next_;
}

void CommittedReader::create() {
  std::vector<wire::CreateTopicsRequest::Config> configs = {kAnyClock,
                                                            {.name = "segment.bytes", .value = "16384"}};
  if (world_.scenario.output_ids) configs.push_back({.name = "dedup.window.ms", .value = "86400000"});
  if (world_.scenario.output_compacted) {
    configs.push_back({.name = "cleanup.policy", .value = "compact"});
    configs.push_back({.name = "delete.retention.ms", .value = "50"});
    configs.push_back({.name = "min.cleanable.dirty.ratio", .value = "0.1"});
  }
  asking_ = true;
  const auto done = [this](bool exists) {
    asking_ = false;
    created_ = exists;
  };
  create_topic(configs, done, world_.scenario.output_partitions);
}

void CommittedReader::fetch(Asked asked) {
  const auto bytes = static_cast<std::int32_t>(prng_.between(1, prng_.chance(1, 3) ? 2048 : 32768));
  const wire::FetchRequest::Partition partitions[] = {{.partition = asked.partition,
                                                       .current_leader_epoch = asked.epoch,
                                                       .fetch_offset = asked.offset,
                                                       .partition_max_bytes = bytes}};
  const wire::FetchRequest::Topic topics[] = {{.topic = kOutput, .partitions = partitions}};
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(prng_.between(0, 50));
  request.min_bytes = 1;
  request.isolation_level = kCommittedOnly;
  request.topics = topics;
  Source source = choose_source(asked.partition);
  if (auditing_)
    source = {.node = NodeId(static_cast<std::uint32_t>(leader_of(asked.partition))), .rack = {}};
  request.rack_id = source.rack;
  asked.any_replica = source.any_replica;
  KafkaLink& link = *link_to(static_cast<std::int32_t>(source.node.value()));
  link.call(request, kCommittedFetchVersion, kCallTimeout, [this, asked](const ByteView* body) {
    asking_ = false;
    if (body == nullptr || asked.auditing != auditing_) return;
    const Reply<wire::FetchResponse> answer(*body, kCommittedFetchVersion);
    if (!answer || answer->responses.size() != 1 || answer->responses[0].partitions.size() != 1)
      return fail(asked, "malformed Fetch response");
    if (served(answer->responses[0].partitions[0].error_code))
      take(asked, answer->responses[0].partitions[0]);
  });
}

void CommittedReader::ask_end(KafkaLink& link, const Asked& asked) {
  const wire::ListOffsetsRequest::Partition partitions[] = {
      {asked.partition, asked.epoch, wire::kLatestTimestamp}};
  const wire::ListOffsetsRequest::Topic topics[] = {{.name = kOutput, .partitions = partitions}};
  const wire::ListOffsetsRequest request{.isolation_level = kCommittedOnly, .topics = topics};
  link.call(request, kCommittedEndVersion, kCallTimeout, [this, asked](const ByteView* body) {
    asking_ = false;
    if (body == nullptr) return;
    const Reply<wire::ListOffsetsResponse> answer(*body, kCommittedEndVersion);
    if (!answer || answer->topics.size() != 1 || answer->topics[0].partitions.size() != 1)
      return fail(asked, "malformed ListOffsets response");
    if (served(answer->topics[0].partitions[0].error_code))
      take_stable(asked, answer->topics[0].partitions[0].offset);
  });
}

bool CommittedReader::served(ErrorCode code) {
  if (code == ErrorCode::none) return true;
  forget_leaders();
  next_ = loop_->now() + kErrorPause;
  return false;
}

void CommittedReader::take_stable(const Asked& asked, std::int64_t stable) {
  if (asked.epoch < 0 || asked.any_replica) return;
  std::int64_t& before = stable_[{asked.partition, asked.epoch}];
  if (stable < before)
    fail(asked, fmt::format("the last stable offset went back from {} to {}", before, stable));
  before = stable;
}

void CommittedReader::take(const Asked& asked, const wire::FetchResponse::Partition& result) {
  using Aborted = wire::FetchResponse::AbortedTransaction;
  wire::Array<Aborted> aborted = result.aborted_transactions.value_or(wire::Array<Aborted>());
  take_stable(asked, result.last_stable_offset);
  if (result.last_stable_offset > result.high_watermark)
    return fail(asked, "the last stable offset is above the high watermark");
  if (!std::ranges::is_sorted(aborted, {}, &Aborted::first_offset))
    return fail(asked, "the aborted transactions are not sorted");
  std::set<std::int64_t> dropping;  // producers
  std::int64_t position = asked.offset;
  wire::BatchIterator batches(result.records.bytes);
  while (const auto batch = batches.next()) {
    if (!batch->crc_valid()) return fail(asked, "a damaged batch is served");
    if (batch->base_offset() >= result.last_stable_offset)
      return fail(asked, "a batch at or above the last stable offset was returned");
    // The broker may skip aborted batches before the first one. Ledger::check finds a skipped committed
    // record.
    if (position > asked.offset && batch->base_offset() > position && !world_.scenario.output_compacted)
      return fail(asked, fmt::format("offset {} is missing", position));
    for (; !aborted.empty() && aborted.front().first_offset <= batch->last_offset();
         aborted = aborted.subspan(1))
      dropping.insert(aborted.front().producer_id);
    if (!batch->control()) {
      take_records(asked, *batch, batch->transactional() && dropping.contains(batch->producer_id()));
    } else if (!is_abort_marker(*batch) || dropping.erase(batch->producer_id()) == 0) {
      return fail(asked,
                  fmt::format("the marker at {} ends no listed aborted transaction", batch->base_offset()));
    }
    position = std::max(position, batch->next_offset());
  }
  world_.trace.fold(static_cast<std::uint64_t>(position),
                    static_cast<std::uint64_t>(result.last_stable_offset));
  Place& place = places_[static_cast<std::size_t>(asked.partition)];
  place = {std::max(place.position, position), result.last_stable_offset, result.high_watermark};
}

void CommittedReader::take_records(const Asked& asked, const wire::BatchView& batch, bool dropped) {
  wire::RecordIterator records(batch.payload(), batch.record_count());
  while (const auto record = records.next()) {
    const std::int64_t offset = batch.base_offset() + record->offset_delta;
    if (offset < asked.offset) continue;
    Posting posting;
    if (!record->value || record->value->size() < sizeof posting) return fail(asked, "a record has no value");
    std::memcpy(&posting, record->value->data(), sizeof posting);
    ledger_.read(posting, dropped);
    if (world_.model.failed()) {
      return world_.trace.note(name_, "partition {} from {} on: offset {} is {}", asked.partition,
                               asked.offset, offset, dropped ? "dropped" : "read");
    }
    if (auditing_ && !dropped) output_.push_back(posting);
  }
}

void CommittedReader::fail(const Asked& asked, std::string_view what) {
  world_.model.fail(
      fmt::format("{}: partition {} from offset {} on: {}", name_, asked.partition, asked.offset, what));
}

}  // namespace esc::escsim
