#include "retention_producer.h"

#include <fmt/format.h>

#include <string>

#include "world/topics.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kStartVersion = 5;
constexpr Nanos kExpiryRetry = 30 * kMillisecond;
constexpr Nanos kLookEvery = 80 * kMillisecond;
// A clock reading from another node can be as old as the longest message delay.
constexpr WallMs kLateMs = 3000;
// docs/guarantees.md: "One wrong clock does not expire data early". The correct clocks drift by 500 ppm.
constexpr WallMs kDriftMs = 100;
constexpr WallMs kMonthMs = WallMs{30} * 24 * 3600 * 1000;

// Below feature level 5, a restart loses the time of the append.
bool sends_old_timestamps(const Scenario& scenario) {
  return scenario.old_timestamps && !scenario.upgrades && !scenario.append_time;
}

}  // namespace

RetentionProducer::RetentionProducer(World& world, std::uint32_t host_number, std::string name, Prng prng)
    : Sender(world, host_number, std::move(name), prng) {
  topic_ = kExpiringTopic;
}

Nanos RetentionProducer::work(Nanos now) {
  if (asking_ || (stopping() && quiet())) return INT64_MAX;
  if (now < next_) return next_;
  next_ = now + prng_.between(1, 40) * kMillisecond;
  if (!created_) {
    create();
  } else if (leader_link(0) == nullptr) {
    return next_;
  } else if (now >= next_look_) {
    next_look_ = now + kLookEvery;
    look();
  } else if (!stopping()) {
    write();
  }
  return next_;
}

void RetentionProducer::create() {
  asking_ = true;
  const std::string retention = std::to_string(world_.scenario.expires_after / kMillisecond);
  const wire::CreateTopicsRequest::Config configs[] = {
      {.name = "retention.ms", .value = std::string_view(retention)},
      {.name = "segment.bytes", .value = "16384"},
      {.name = "message.timestamp.type",
       .value = world_.scenario.append_time ? "LogAppendTime" : "CreateTime"}};
  create_topic(configs, [this](bool exists) {
    asking_ = false;
    created_ = exists;
    next_ = loop_->now() + kExpiryRetry;
  });
}

void RetentionProducer::write() {
  asking_ = true;
  const Nanos now = loop_->now();
  value_.assign(static_cast<std::size_t>(prng_.between(1, 1500)), std::byte{7});
  wire::BatchBuilder builder(scratch_, {});
  ESC_ASSERT(builder.append(loop_->wall_ms() - (sends_old_timestamps(world_.scenario) ? kMonthMs : 0),
                            std::nullopt, ByteView(value_)));
  send(0, builder.finish(), [this, now](const ByteView* body) {
    asking_ = false;
    on_written(now, body);
  });
}

void RetentionProducer::on_written(Nanos sent, const ByteView* body) {
  const auto result = body == nullptr ? std::nullopt : outcome(*body);
  if (!result || result->code != ErrorCode::none) {
    if (result && result->code == ErrorCode::invalid_timestamp)
      world_.model.fail(name_ +
                        ": a record with a correct timestamp was rejected with INVALID_TIMESTAMP (32)");
    forget_leaders();
    next_ = loop_->now() + kExpiryRetry;
    return;
  }
  ++acknowledged_;
  world_.has_expiring_records = true;
  const WallMs now_ms = loop_->wall_ms();
  const WallMs sent_ms = now_ms - (loop_->now() - sent) / kMillisecond;
  // Records with old timestamps age from the log time of their append.
  const WallMs created_ms = sends_old_timestamps(world_.scenario) ? sent_ms - kLateMs : sent_ms;
  entries_.push_back({result->base_offset, world_.scenario.append_time ? result->append_time : created_ms});
  if (!world_.scenario.append_time) return;
  if (result->append_time < sent_ms - kLateMs || result->append_time > now_ms + kLateMs) {
    world_.model.fail(
        fmt::format("{}: the append time of the record at offset {} differs from its send time by {} ms",
                    name_, result->base_offset, result->append_time - sent_ms));
  }
}

void RetentionProducer::look() {
  asking_ = true;
  const wire::ListOffsetsRequest::Partition partitions[] = {
      {.partition_index = 0, .timestamp = wire::kEarliestTimestamp}};
  const wire::ListOffsetsRequest::Topic topics[] = {{.name = topic_, .partitions = partitions}};
  wire::ListOffsetsRequest request;
  request.topics = topics;
  leader_link(0)->call(request, kStartVersion, kCallTimeout, [this](const ByteView* body) {
    asking_ = false;
    if (body == nullptr) return forget_leaders();
    const Reply<wire::ListOffsetsResponse> answer(*body, kStartVersion);
    if (!answer || answer->topics.size() != 1 || answer->topics[0].partitions.size() != 1)
      return world_.model.fail(name_ + ": malformed ListOffsets response");
    const auto& result = answer->topics[0].partitions[0];
    if (result.error_code != ErrorCode::none) return forget_leaders();
    on_start(result.offset);
  });
}

void RetentionProducer::on_start(std::int64_t start) {
  while (!entries_.empty() && entries_.front().offset < start) {
    const Entry gone = entries_.front();
    entries_.pop_front();
    const Nanos age = (loop_->wall_ms() - gone.timestamp) * kMillisecond;
    if (age >= world_.scenario.expires_after - kDriftMs * kMillisecond) continue;
    return world_.model.fail(fmt::format("{}: the record at offset {} was deleted after {} ms instead of {}",
                                         name_, gone.offset, age / kMillisecond,
                                         world_.scenario.expires_after / kMillisecond));
  }
}

}  // namespace esc::escsim
