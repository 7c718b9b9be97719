#include "topic_recreator.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/delete_records.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/metadata.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kCreateVersion = 7;
constexpr std::int16_t kDeleteVersion = 5;  // by name
constexpr std::int16_t kMetadataByIdVersion = 12;
constexpr std::int16_t kRecreatorFetchVersion = 11;
constexpr std::int16_t kTrimVersion = 2;
constexpr Nanos kRecreatorRetry = 20 * kMillisecond;
constexpr Nanos kRecreatorLost = 3 * kSecond;  // what has not come true by then never will

// What a client may be told by a topic that is deleted under it, or by a leader that is no more.
bool is_expected(ErrorCode code) {
  switch (code) {
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::not_leader_or_follower:
    case ErrorCode::leader_not_available:
    case ErrorCode::request_timed_out:
    case ErrorCode::not_enough_replicas:
    case ErrorCode::not_enough_replicas_after_append:
    case ErrorCode::kafka_storage_error: return true;
    default: return false;
  }
}

}  // namespace

TopicRecreator::TopicRecreator(World& world, std::uint32_t host_number, std::string name, Prng prng,
                               std::uint64_t first_number)
    : Sender(world, host_number, std::move(name), prng),
      next_number_(first_number),
      positions_(kRecreatedPartitions, 0),
      trims_asked_(kRecreatedPartitions, 0),
      trimmed_(kRecreatedPartitions),
      watermarks_(kRecreatedPartitions, -1) {
  topic_ = kRecreatedTopic;
}

bool TopicRecreator::quiet() const {
  return stopping() && step_ == Step::use && !asking_ && !fetching_ && in_flight_ == 0 &&
         (lost_at_ == 0 || loop_->now() > lost_at_ + kRecreatorLost);
}

Nanos TopicRecreator::work(Nanos now) {
  if (step_ == Step::audit || (step_ == Step::use && !stopping())) return use(now);
  if (asking_ || (step_ == Step::use && stopping())) return INT64_MAX;
  if (now < next_) return next_;
  switch (step_) {
    case Step::create: create(); break;
    case Step::remove: remove(); break;
    case Step::identify: identify(); break;
    case Step::use:
    case Step::audit: break;
  }
  return INT64_MAX;
}

Nanos TopicRecreator::use(Nanos now) {
  if (step_ == Step::use && now >= next_) {
    step_ = Step::remove;
    return now;
  }
  if (now < next_send_) return next_send_;
  const auto partition = static_cast<std::int32_t>(prng_.below(kRecreatedPartitions));
  next_send_ = now + prng_.between(1, 40) * kMillisecond;
  if (leader_link(partition) == nullptr) return next_send_;
  if (step_ == Step::use && in_flight_ < world_.scenario.in_flight) produce(partition);
  if (step_ == Step::use && world_.scenario.forgets && prng_.chance(1, 10)) trim(partition);
  if (!fetching_ && leader_link(partition) != nullptr) fetch(partition);
  return next_send_;
}

// --- the topic ---

void TopicRecreator::changed(ErrorCode code, ErrorCode already, Step next) {
  world_.trace.event(name_, "{}: {}", step_ == Step::create ? "creates its topic" : "deletes its topic",
                     wire::to_string(code));
  if (code != ErrorCode::none && code != already) return;
  const bool may_be_late = lost_at_ != 0 && loop_->now() <= lost_at_ + kRecreatorLost;
  if (code == already && !in_doubt_ && !may_be_late)
    world_.model.fail(fmt::format("{}: received {}, although no other client changes its topic", name_,
                                  wire::to_string(code)));
  if (code == already && !in_doubt_) world_.model.probes().hit(Probe::late_topic_change);
  // A creation may wait in the controller for as long as this change did.
  if (std::exchange(in_doubt_, false)) lost_at_ = loop_->now();
  generation_ = world_.model.newest_generation();
  ++changes_;
  step_ = next;
  forget_leaders();
  std::ranges::fill(positions_, 0);
  std::ranges::fill(trimmed_, Trim{});
  const std::int64_t pause = next == Step::use ? prng_.between(20, 900) : prng_.between(0, 100);
  next_ = loop_->now() + pause * kMillisecond;
}

void TopicRecreator::lose() {
  lost_at_ = loop_->now();
  in_doubt_ = true;
}

void TopicRecreator::create() {
  asking_ = true;
  wire::CreateTopicsRequest::Topic topics[] = {{}};
  topics[0].name = topic_;
  topics[0].num_partitions = kRecreatedPartitions;
  topics[0].replication_factor = -1;
  topics[0].configs = {&kAnyClock, 1};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  request.timeout_ms = 1000;
  any_link()->call(request, kCreateVersion, kCallTimeout, [this](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + kRecreatorRetry;
    if (body == nullptr) return lose();
    const Reply<wire::CreateTopicsResponse> answer(*body, kCreateVersion);
    if (!answer || answer->topics.size() != 1)
      return world_.model.fail(name_ + ": malformed CreateTopics response");
    const auto& topic = answer->topics[0];
    if (topic.error_code == ErrorCode::request_timed_out) lose();
    if (topic.error_code == ErrorCode::none) world_.model.created(topic.topic_id.bytes);
    changed(topic.error_code, ErrorCode::topic_already_exists, Step::use);
  });
}

void TopicRecreator::remove() {
  asking_ = true;
  const wire::String names[] = {topic_};
  wire::DeleteTopicsRequest request;
  request.topic_names = names;
  request.timeout_ms = 1000;
  any_link()->call(request, kDeleteVersion, kCallTimeout,
                   [this, generation = world_.model.newest_generation()](const ByteView* body) {
                     asking_ = false;
                     next_ = loop_->now() + kRecreatorRetry;
                     if (body == nullptr) return lose();
                     const Reply<wire::DeleteTopicsResponse> answer(*body, kDeleteVersion);
                     if (!answer || answer->responses.size() != 1)
                       return world_.model.fail(name_ + ": malformed DeleteTopics response");
                     const ErrorCode code = answer->responses[0].error_code;
                     if (code == ErrorCode::request_timed_out) lose();
                     if (code == ErrorCode::none || code == ErrorCode::unknown_topic_or_partition)
                       world_.model.deleted(generation);
                     // A seed ends with or without the topic, depending on when the client stops.
                     changed(code, ErrorCode::unknown_topic_or_partition,
                             stopping() ? Step::use : Step::create);
                   });
}

void TopicRecreator::begin_audit() {
  step_ = Step::identify;
  next_ = 0;
  forget_leaders();
  std::ranges::fill(positions_, 0);
  std::ranges::fill(watermarks_, -1);  // it ends where the log ends now
}

void TopicRecreator::identify() {
  asking_ = true;
  call_metadata(kMetadataByIdVersion, [this](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + kRecreatorRetry;
    if (body == nullptr) return;
    const Reply<wire::MetadataResponse> answer(*body, kMetadataByIdVersion);
    if (!answer || answer->topics.size() != 1) return world_.model.fail(name_ + ": malformed metadata");
    const auto& topic = answer->topics[0];
    identified_ = true;
    step_ = Step::audit;
    if (topic.error_code != ErrorCode::unknown_topic_or_partition) id_ = topic.topic_id;
    world_.trace.event(name_, "its topic is {}", id_ ? "there" : "gone");
  });
}

bool TopicRecreator::audited() const {
  if (!identified_) return false;
  if (!id_) return true;
  for (std::size_t i = 0; i < positions_.size(); ++i)
    if (watermarks_[i] < 0 || positions_[i] < watermarks_[i]) return false;
  return true;
}

void TopicRecreator::report() const {
  world_.model.check_recreated(id_ ? std::optional(id_->bytes) : std::nullopt, positions_);
}

// --- its records ---

void TopicRecreator::produce(std::int32_t partition) {
  Batch batch = make_batch(next_number_, {});
  ++in_flight_;
  send(partition, batch.bytes,
       [this, partition, numbers = std::move(batch.numbers),
        deleted = world_.model.deleted_generations()](const ByteView* body) {
         --in_flight_;
         const auto result = body == nullptr ? std::nullopt : outcome(*body);
         if (!result) return;
         if (result->code == ErrorCode::none) {
           acknowledged_ += numbers.size();
           world_.trace.fold(numbers.front(), static_cast<std::uint64_t>(result->base_offset));
           world_.trace.note(name_, "partition {}: records {}..{} acknowledged at offset {}", partition,
                             numbers.front(), numbers.back(), result->base_offset);
           return world_.model.acknowledged_recreated(partition, result->base_offset, numbers, deleted);
         }
         world_.trace.event(name_, "partition {}: records {}.. rejected: {}", partition, numbers.front(),
                            wire::to_string(result->code));
         if (!is_expected(result->code))
           world_.model.fail(fmt::format("{}: a producer received {}", name_, wire::to_string(result->code)));
         forget_leaders();
       });
}

// A part of what it has read is deleted.
void TopicRecreator::trim(std::int32_t partition) {
  const auto at = static_cast<std::size_t>(partition);
  const std::int64_t offset = prng_.between(0, positions_[at]);
  const wire::DeleteRecordsRequest::Partition partitions[] = {
      {.partition_index = partition, .offset = offset}};
  const wire::DeleteRecordsRequest::Topic topics[] = {{.name = topic_, .partitions = partitions}};
  wire::DeleteRecordsRequest request;
  request.topics = topics;
  request.timeout_ms = 1000;
  // What is on its way may meet the topic's next life.
  trims_asked_[at] = std::max(trims_asked_[at], offset);
  const auto answered = [this, partition, sent = Trim{generation_, offset},
                         changes = changes_](const ByteView* body) {
    if (changes == changes_) on_trimmed(partition, sent, body);
  };
  leader_link(partition)->call(request, kTrimVersion, kCallTimeout, answered);
}

void TopicRecreator::on_trimmed(std::int32_t partition, Trim trim, const ByteView* body) {
  if (body == nullptr) return;
  const Reply<wire::DeleteRecordsResponse> answer(*body, kTrimVersion);
  if (!answer || answer->topics.size() != 1 || answer->topics[0].partitions.size() != 1)
    return world_.model.fail(name_ + ": malformed DeleteRecords response");
  if (answer->topics[0].partitions[0].error_code != ErrorCode::none) return;
  world_.trace.event(name_, "partition {} begins at offset {} now", partition, trim.offset);
  Trim& trimmed = trimmed_[static_cast<std::size_t>(partition)];
  trimmed = std::max(trimmed, trim);
}

// Returns true if no late request has created the topic again, and no leader can still have an earlier
// generation.
bool TopicRecreator::is_only_generation(std::size_t generation) const {
  if (generation == world_.model.newest_generation())
    return generation <= 1 || world_.model.is_fenced(generation - 1);
  world_.model.probes().hit(Probe::late_topic_change);
  return false;
}

bool TopicRecreator::evaluate_start(std::int32_t partition, std::int64_t start, Trim floor) {
  const std::int64_t asked = trims_asked_[static_cast<std::size_t>(partition)];
  if (floor.offset > 0 && !is_only_generation(floor.generation)) floor.offset = 0;
  if (start < floor.offset)
    world_.model.fail(
        fmt::format("{}: partition {}: records below offset {} were deleted, and are back: it begins at {}",
                    name_, partition, floor.offset, start));
  if (start > asked)
    world_.model.fail(
        fmt::format("{}: partition {} begins at offset {}, but no client deleted records beyond {}", name_,
                    partition, start, asked));
  return start >= floor.offset && start <= asked;
}

void TopicRecreator::fetch(std::int32_t partition) {
  wire::FetchRequest::Partition wanted;
  wanted.partition = partition;
  wanted.fetch_offset = positions_[static_cast<std::size_t>(partition)];
  wanted.partition_max_bytes = 32 * 1024;
  const wire::FetchRequest::Partition partitions[] = {wanted};
  const wire::FetchRequest::Topic topics[] = {{.topic = topic_, .partitions = partitions}};
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(prng_.between(0, 200));
  request.min_bytes = 1;
  request.max_bytes = 64 * 1024;
  request.topics = topics;
  fetching_ = true;
  leader_link(partition)->call(request, kRecreatorFetchVersion, kCallTimeout,
                               [this, partition, changes = changes_, step = step_,
                                floor = trimmed_[static_cast<std::size_t>(partition)]](const ByteView* body) {
                                 fetching_ = false;
                                 // Ignore a response whose offsets may belong to an earlier generation of the
                                 // topic.
                                 if (changes != changes_ || step != step_) return;
                                 on_fetched(partition, floor, body);
                               });
}

void TopicRecreator::on_fetched(std::int32_t partition, Trim floor, const ByteView* body) {
  if (body == nullptr) return;
  const Reply<wire::FetchResponse> answer(*body, kRecreatorFetchVersion);
  if (!answer || answer->responses.size() != 1 || answer->responses[0].partitions.size() != 1)
    return world_.model.fail(name_ + ": malformed Fetch response");
  const auto& result = answer->responses[0].partitions[0];
  std::int64_t& position = positions_[static_cast<std::size_t>(partition)];
  const bool trimmed =
      result.error_code == ErrorCode::offset_out_of_range && result.log_start_offset > position;
  if (trimmed && evaluate_start(partition, result.log_start_offset, floor))
    position = result.log_start_offset;
  if (trimmed) return;
  if (result.error_code != ErrorCode::none) {
    world_.trace.event(name_, "partition {} offset {}: {}", partition, position,
                       wire::to_string(result.error_code));
    // The position may belong to another generation.
    const bool beyond = result.error_code == ErrorCode::offset_out_of_range && step_ == Step::use &&
                        !is_only_generation(generation_);
    if (!beyond && !is_expected(result.error_code))
      world_.model.fail(fmt::format("{}: a consumer received {}", name_, wire::to_string(result.error_code)));
    if (beyond) {
      position = 0;
      trimmed_[static_cast<std::size_t>(partition)] = {};
    }
    forget_leaders();
    return;
  }
  if (!evaluate_start(partition, result.log_start_offset, floor)) return;
  watermarks_[static_cast<std::size_t>(partition)] = result.high_watermark;
  take(partition, result.records.bytes);
}

void TopicRecreator::take(std::int32_t partition, ByteView records) {
  std::int64_t& position = positions_[static_cast<std::size_t>(partition)];
  const auto id = step_ == Step::audit && id_ ? std::optional(id_->bytes) : std::nullopt;
  wire::BatchIterator batches(records);
  while (const auto batch = batches.next()) {
    if (batch->last_offset() < position) continue;
    if (batch->base_offset() > position) {
      return world_.model.fail(fmt::format("{}: partition {}: requested offset {}, received {}", name_,
                                           partition, position, batch->base_offset()));
    }
    world_.model.fetched_recreated(id, partition, *batch);
    position = batch->next_offset();
  }
  if (batches.end_reason() == Errc::corruption)
    world_.model.fail(fmt::format("{}: partition {}: damaged records were served", name_, partition));
}

}  // namespace esc::escsim
