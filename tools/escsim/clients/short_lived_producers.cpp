#include "short_lived_producers.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/produce.h"

namespace esc::escsim {
namespace {

constexpr std::size_t kShortLivedMax = 12;
constexpr std::size_t kPipelinedMax = 5;
constexpr std::int32_t kExtendedPartitions = 3;

}  // namespace

ShortLivedProducers::ShortLivedProducers(World& world, std::uint32_t host_number, std::string name, Prng prng)
    : Client(world, host_number, std::move(name), prng) {
  topic_ = kAutomaticTopic;
}

Nanos ShortLivedProducers::work(Nanos now) {
  if (stopping()) return INT64_MAX;
  std::erase_if(producers_,
                [now](const ShortLived& each) { return now >= each.ends_at && each.in_flight == 0; });
  if (!asking_id_ && now >= next_producer_ && producers_.size() < kShortLivedMax) add_producer();
  if (world_.scenario.changes_automatic_topic && !changing_ && now >= next_change_) change_topic();
  Nanos next = now + kErrorPause;
  for (ShortLived& producer : producers_) {
    if (now >= producer.not_before && (producer.node != 0 || begin_attempt(producer))) send_next(producer);
    if (producer.not_before > now) next = std::min(next, producer.not_before);
  }
  return next;
}

template <class Response>
void ShortLivedProducers::ask(KafkaLink& link, const auto& request, std::int16_t version,
                              std::function<void(const Response*)> done) {
  ++calls_;
  link.call(request, version, kCallTimeout, [this, version, done = std::move(done)](const ByteView* body) {
    --calls_;
    if (body == nullptr) return done(nullptr);
    const Reply<Response> reply(*body, version);
    reply ? done(&reply.message) : world_.model.fail(name_ + ": malformed response");
  });
}

void ShortLivedProducers::add_producer() {
  asking_id_ = true;
  ask<wire::InitProducerIdResponse>(
      *link_to(any_node(), /*spare=*/true), wire::InitProducerIdRequest{}, 1, [this](const auto* response) {
        asking_id_ = false;
        next_producer_ = loop_->now() + prng_.between(20, 150) * kMillisecond;
        if (response == nullptr || response->error_code != wire::ErrorCode::none) return;
        world_.model.producer_id(response->producer_id, name_);
        const std::int32_t partitions = world_.scenario.changes_automatic_topic ? kExtendedPartitions : 1;
        producers_.push_back({.id = response->producer_id,
                              .partition = static_cast<std::int32_t>(prng_.between(0, partitions - 1)),
                              .ends_at = loop_->now() + prng_.between(300, 2500) * kMillisecond,
                              .offsets = std::vector<std::int64_t>(1 + prng_.below(8), -1)});
      });
}

void ShortLivedProducers::find_topic() {
  if (std::exchange(asking_topic_, true)) return;
  const wire::MetadataRequest::Topic topic{.name = topic_};
  const wire::MetadataRequest request{.topics = wire::Array<wire::MetadataRequest::Topic>(&topic, 1)};
  ask<wire::MetadataResponse>(
      *link_to(any_node(), /*spare=*/true), request, 12, [this](const auto* response) {
        asking_topic_ = false;
        if (response == nullptr || response->topics[0].error_code != wire::ErrorCode::none) return;
        topic_id_ = response->topics[0].topic_id;
        partition_leaders_.clear();
        for (const auto& partition : response->topics[0].partitions)
          partition_leaders_.push_back(partition.leader_id);
      });
}

void ShortLivedProducers::change_topic() {
  changing_ = true;
  const auto done = [this](const auto*) {
    changing_ = false;
    next_change_ = loop_->now() + prng_.between(50, 800) * kMillisecond;
  };
  KafkaLink& link = *link_to(any_node(), /*spare=*/true);
  if (std::ssize(partition_leaders_) < kExtendedPartitions) {
    const wire::CreatePartitionsRequest::Topic topic{.name = topic_, .count = kExtendedPartitions};
    return ask<wire::CreatePartitionsResponse>(link, wire::CreatePartitionsRequest{{&topic, 1}, 1000}, 3,
                                               done);
  }
  const wire::String name = topic_;
  ask<wire::DeleteTopicsResponse>(
      link, wire::DeleteTopicsRequest{.topic_names = {&name, 1}, .timeout_ms = 1000}, 5, done);
}

// In a new topic the producer keeps its sequence, as stock clients do. It never returns to a former topic.
bool ShortLivedProducers::begin_attempt(ShortLived& producer) {
  if (producer.in_flight > 0) return false;
  const auto at = static_cast<std::size_t>(producer.partition);
  if (at >= partition_leaders_.size() || partition_leaders_[at] <= 0 ||
      producer.former_topics.contains(topic_id_.bytes)) {
    producer.not_before = loop_->now() + kErrorPause;
    find_topic();
    return false;
  }
  if (producer.topic != topic_id_) {
    producer.former_topics.insert(std::exchange(producer.topic, topic_id_).bytes);
    std::ranges::fill(producer.offsets, -1);
  }
  producer.node = partition_leaders_[at];
  producer.next = producer.oldest;
  // A producer that is done repeats its last batch, as if the acknowledgment had been lost.
  if (producer.oldest == producer.offsets.size() && producer.offsets.back() >= 0) --producer.next;
  return true;
}

void ShortLivedProducers::send_next(ShortLived& producer) {
  if (producer.next >= std::min(producer.offsets.size(), producer.oldest + kPipelinedMax)) return;
  const std::size_t sequence = producer.next++;
  std::array<std::byte, 128> room{};
  wire::BatchBuilder builder(room, {.producer_id = producer.id,
                                    .producer_epoch = 0,
                                    .base_sequence = static_cast<std::int32_t>(sequence)});
  const bool fits = builder.append(0, std::nullopt, as_bytes(name_));
  ESC_ASSERT(fits);
  const wire::ProduceRequest::Partition partition{producer.partition, builder.finish()};
  const wire::ProduceRequest::Topic topic{.topic_id = producer.topic, .partition_data = {&partition, 1}};
  const wire::ProduceRequest request{.acks = -1, .timeout_ms = 1000, .topic_data = {&topic, 1}};
  ++producer.in_flight;
  producer.not_before = loop_->now() + prng_.between(1, prng_.chance(1, 8) ? 300'000 : 500) * kMicrosecond;
  ask<wire::ProduceResponse>(*link_to(producer.node), request, wire::kProduceTopicIdsSince,
                             [this, &producer, sequence](const auto* response) {
                               --producer.in_flight;
                               if (response == nullptr)
                                 return evaluate(producer, sequence, wire::ErrorCode::network_exception, -1);
                               const wire::ProduceResponse::Partition& result =
                                   response->responses[0].partition_responses[0];
                               if (result.error_message.value_or("").starts_with("too many"))
                                 world_.model.probes().hit(Probe::producers_full);
                               if (result.error_message.value_or("").contains("no earlier batch"))
                                 world_.model.probes().hit(Probe::first_batch_awaited);
                               evaluate(producer, sequence, result.error_code, result.base_offset);
                             });
}

void ShortLivedProducers::evaluate(ShortLived& producer, std::size_t sequence, wire::ErrorCode code,
                                   std::int64_t offset) {
  const std::string batch =
      fmt::format("producer id {}, partition {}, sequence {}", producer.id, producer.partition, sequence);
  world_.trace.event(name_, "{}: {} at offset {}", batch, wire::to_string(code), offset);
  if (code == wire::ErrorCode::out_of_order_sequence_number && sequence <= producer.oldest)
    return world_.model.fail(fmt::format("{}: {}: the oldest batch is out of order", name_, batch));
  if (code != wire::ErrorCode::none) {
    producer.node = 0;
    producer.not_before = loop_->now() + kErrorPause;
    return find_topic();
  }
  std::vector<std::int64_t>& offsets = producer.offsets;
  if (offsets[sequence] >= 0 && offsets[sequence] != offset)
    return world_.model.fail(
        fmt::format("{}: {} is stored twice: at offsets {} and {}", name_, batch, offsets[sequence], offset));
  offsets[sequence] = offset;
  std::vector<std::int64_t> known = offsets;
  std::erase(known, -1);
  if (!std::ranges::is_sorted(known))
    return world_.model.fail(fmt::format("{}: {} is stored out of order at offset {}", name_, batch, offset));
  while (producer.oldest < offsets.size() && offsets[producer.oldest] >= 0) ++producer.oldest;
  if (producer.oldest < offsets.size()) return;
  producer.node = 0;
  producer.not_before = loop_->now() + prng_.between(100, 1500) * kMillisecond;
}

}  // namespace esc::escsim
