#include <fmt/format.h>

#include <algorithm>

#include "client.h"
#include "esc/wire/record_batch.h"

namespace esc::escsim {
namespace {

constexpr std::int16_t kFetchVersion = 11;
constexpr std::int32_t kPartitionBytes = 32 * 1024;
constexpr std::int32_t kTotalBytes = 64 * 1024;
constexpr std::int64_t kSmallBytes = 4096;  // of one batch or a few, and less than one
constexpr std::int64_t kRecreatedOffsets = 30;

using Partition = wire::FetchRequest::Partition;
using Topic = wire::FetchRequest::Topic;
using TopicResponse = wire::FetchResponse::Topic;

}  // namespace

Consumer::Consumer(World& world, std::uint32_t host_number, std::string name, Prng prng)
    : Client(world, host_number, std::move(name), prng),
      positions_(static_cast<std::size_t>(world.scenario.partitions), 0),
      watermarks_(static_cast<std::size_t>(world.scenario.partitions), -1),
      reached_(positions_),
      elsewhere_(positions_) {}

void Consumer::rewind() {
  ++round_;
  std::ranges::fill(positions_, 0);
  std::ranges::fill(watermarks_, -1);
}

bool Consumer::at_end() const {
  for (std::size_t i = 0; i < positions_.size(); ++i)
    if (watermarks_[i] < 0 || positions_[i] < watermarks_[i]) return false;
  return true;
}

Nanos Consumer::work(Nanos now) {
  if (asking_ || stopping()) return INT64_MAX;
  if (now < next_) return next_;
  const std::int32_t first = next_partition_;
  next_partition_ = (next_partition_ + 1) % world_.scenario.partitions;
  KafkaLink* const link = leader_link(first);
  if (link == nullptr) {
    next_ = now + kErrorPause;
    return next_;
  }
  if (world_.scenario.wide_requests && prng_.chance(1, 12)) {
    ask_offsets(*link, first);
  } else {
    ask(choose(first));
  }
  return INT64_MAX;
}

// Where nobody has read for long, the server has to look for the batch.
void Consumer::wander() {
  if (wandering_ > 0) --wandering_;
  if (wandering_ > 0) return;
  if (!prng_.chance(1, 5)) return;
  wandering_ = prng_.between(1, 5);
  for (std::size_t i = 0; i < reached_.size(); ++i) elsewhere_[i] = prng_.between(0, reached_[i]);
}

Consumer::PendingRequest Consumer::choose(std::int32_t first) {
  const std::int32_t count = world_.scenario.partitions;
  const bool wide = world_.scenario.wide_requests;
  if (wide) wander();
  const bool all = wide && !prng_.chance(1, 6);
  PendingRequest question{.source = choose_source(first), .elsewhere = wandering_ > 0, .round = round_};
  const NodeId node = question.source.node;
  for (std::int32_t i = 0; i < (all ? count : 1); ++i) {
    const std::int32_t partition = (first + i) % count;
    if (i > 0 && !led_together(first, partition)) continue;
    const auto at = static_cast<std::size_t>(partition);
    question.wanted.push_back({partition, question.elsewhere ? elsewhere_[at] : positions_[at],
                               epoch_of(partition), world_.model.high_watermark(node, partition)});
  }
  if (!wide || !world_.scenario.topic_changes || !prng_.chance(1, 4)) return question;
  question.recreated_first = prng_.chance(1, 2);
  for (std::int32_t index = 0; index < kRecreatedPartitions; ++index)
    question.recreated.push_back({.partition = index, .offset = prng_.between(0, kRecreatedOffsets)});
  return question;
}

void Consumer::ask(PendingRequest question) {
  const bool wide = world_.scenario.wide_requests;
  const bool small_parts = wide && prng_.chance(1, 2);
  const bool small = small_parts && prng_.chance(1, 2);
  const auto limit = [&] { return static_cast<std::int32_t>(prng_.between(1, kSmallBytes)); };
  std::vector<Partition> wanted;
  std::vector<Partition> recreated;
  for (const auto& [from, to] :
       {std::pair(&question.wanted, &wanted), std::pair(&question.recreated, &recreated)})
    for (const Wanted& part : *from)
      to->push_back({.partition = part.partition,
                     .current_leader_epoch = part.epoch,
                     .fetch_offset = part.offset,
                     .partition_max_bytes = small_parts ? limit() : kPartitionBytes});
  std::vector<Topic> topics = {{.topic = kTopic, .partitions = wanted}};
  if (!recreated.empty())
    topics.insert(question.recreated_first ? topics.begin() : topics.end(),
                  {.topic = kRecreatedTopic, .partitions = recreated});
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(prng_.between(0, 50));
  request.min_bytes = wide && prng_.chance(1, 4) ? limit() : 1;
  request.max_bytes = small ? limit() : kTotalBytes;
  request.topics = topics;
  const Source source = question.source;
  request.rack_id = source.rack;
  if (world_.scenario.fetch_sessions) sessions_[source.node].shorten(request);
  asking_ = true;
  KafkaLink& link = *link_to(static_cast<std::int32_t>(source.node.value()));
  link.call(request, kFetchVersion, kCallTimeout, [this, asked = std::move(question)](const ByteView* body) {
    asking_ = false;
    on_response(asked, body);
  });
}

void Consumer::on_response(const PendingRequest& asked, const ByteView* body) {
  if (body == nullptr || asked.round != round_) return;
  const Reply<wire::FetchResponse> answer(*body, kFetchVersion);
  if (!answer) return world_.model.fail(name_ + ": malformed Fetch response");
  if (!world_.scenario.fetch_sessions) return take_all(asked, answer->responses);
  if (answer->error_code == wire::ErrorCode::fetch_session_id_not_found) return;  // the connection is new
  const auto full = sessions_[asked.source.node].complete(answer.message);
  if (!full) return world_.model.fail(fmt::format("{}: a fetch session {}", name_, full.error().message));
  take_all(asked, *full);
}

void Consumer::take_all(const PendingRequest& asked, wire::Array<TopicResponse> responses) {
  const std::size_t topics = asked.recreated.empty() ? 1 : 2;
  if (responses.size() != topics) return world_.model.fail(name_ + ": malformed Fetch response");
  bool data = false;
  bool behind = false;
  for (std::size_t t = 0; t < topics; ++t) {
    const bool recreated = topics == 2 && (t == 0) == asked.recreated_first;
    const std::vector<Wanted>& wanted = recreated ? asked.recreated : asked.wanted;
    const TopicResponse& topic = responses[t];
    if (topic.topic != (recreated ? kRecreatedTopic : kTopic) ||
        !std::ranges::equal(wanted, topic.partitions, {}, &Wanted::partition,
                            &wire::FetchResponse::Partition::partition_index))
      return world_.model.fail(name_ + ": the partitions of the response differ from those of the request");
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const auto& result = topic.partitions[i];
      data = data || !result.records.bytes.empty();
      behind = behind || (result.error_code == wire::ErrorCode::none && result.preferred_read_replica < 0 &&
                          result.high_watermark > wanted[i].offset);
      recreated ? take_recreated(wanted[i], result) : take(asked, wanted[i], result);
    }
  }
  // However low the limits: one batch at least.
  if (behind && !data)
    world_.model.fail(fmt::format("{}: a fetch returned no records although records are available", name_));
}

// Told in which epoch it was asked, a leader has all that any leader before it has served.
void Consumer::evaluate(const Source& source, const Wanted& wanted,
                        const wire::FetchResponse::Partition& result) {
  const std::int64_t reached = reached_[static_cast<std::size_t>(wanted.partition)];
  if (wanted.epoch < 0) return;
  if (result.error_code == wire::ErrorCode::offset_out_of_range ||
      (result.error_code == wire::ErrorCode::none &&
       ((result.high_watermark < reached && !source.any_replica) || result.log_start_offset != 0)))
    world_.model.fail(fmt::format("{}: partition {}: offset {}: {}, log {}..{}, but it was read up to {}",
                                  name_, wanted.partition, wanted.offset, wire::to_string(result.error_code),
                                  result.log_start_offset, result.high_watermark, reached));
}

void Consumer::take(const PendingRequest& asked, const Wanted& wanted,
                    const wire::FetchResponse::Partition& result) {
  const std::int32_t partition = wanted.partition;
  const auto at = static_cast<std::size_t>(partition);
  std::int64_t position = wanted.offset;
  evaluate(asked.source, wanted, result);
  if (result.error_code != wire::ErrorCode::none) {
    world_.trace.event(name_, "partition {} offset {}: {}", partition, position,
                       wire::to_string(result.error_code));
    forget_leaders();
    next_ = loop_->now() + kErrorPause;
    return;
  }
  if (result.high_watermark < wanted.high_watermark) {
    return world_.model.fail(
        fmt::format("{}: partition {}: stale high watermark {}; node {} had {} before the request", name_,
                    partition, result.high_watermark, asked.source.node.value(), wanted.high_watermark));
  }
  if (result.preferred_read_replica >= 0 &&
      (rack_of(world_.scenario, static_cast<std::uint32_t>(result.preferred_read_replica)) !=
           asked.source.rack ||
       !result.records.bytes.empty()))
    return world_.model.fail(fmt::format("{}: partition {}: wrong read replica", name_, partition));
  if (!asked.source.any_replica) watermarks_[at] = result.high_watermark;
  wire::BatchIterator batches(result.records.bytes);
  while (const auto batch = batches.next()) {
    if (batch->last_offset() < position) continue;
    if (batch->base_offset() > position) {
      return world_.model.fail(fmt::format("{}: partition {}: requested offset {}, received {}", name_,
                                           partition, position, batch->base_offset()));
    }
    if (batch->last_offset() >= result.high_watermark) {
      return world_.model.fail(
          fmt::format("{}: partition {}: offset {} is served above the high watermark {}", name_, partition,
                      batch->last_offset(), result.high_watermark));
    }
    world_.model.fetched(partition, *batch);
    position = batch->next_offset();
  }
  if (batches.end_reason() != Errc::ok)
    world_.model.fail(fmt::format("{}: partition {}: damaged records were served", name_, partition));
  reached_[at] = std::max(reached_[at], position);
  (asked.elsewhere ? elsewhere_ : positions_)[at] = position;
}

// Accepts batches from any generation of the recreated topic. TopicRecreator checks them more strictly.
void Consumer::take_recreated(const Wanted& wanted, const wire::FetchResponse::Partition& result) {
  wire::BatchIterator batches(result.records.bytes);
  while (const auto batch = batches.next())
    world_.model.fetched_recreated(std::nullopt, wanted.partition, *batch);
  if (batches.end_reason() != Errc::ok)
    world_.model.fail(fmt::format("{}: damaged records of the recreated topic were served", name_));
}

}  // namespace esc::escsim
