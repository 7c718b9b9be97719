#include "record_producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "esc/base/wall_clock.h"
#include "esc/client/partitioner.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/compression.h"
#include "places.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;

constexpr std::size_t kProducerQueueBytes = 8 * kMiB;
constexpr std::size_t kProducerBatchBytes = 1'000'000;  // below the default of max.message.bytes
constexpr auto kLeadersAgeMax = std::chrono::seconds(3);

// Returns an upper bound for the encoded size of a record.
std::size_t weight_of(const NewRecord& record) {
  constexpr std::size_t kRecordOverhead = 36;
  constexpr std::size_t kHeaderOverhead = 10;
  const auto size = [](const NullableText& text) { return text ? text->size() : 0; };
  std::size_t bytes = kRecordOverhead + size(record.key) + size(record.value);
  for (const auto& [name, value] : record.headers) bytes += kHeaderOverhead + name.size() + size(value);
  return bytes;
}

wire::NullableBytes nullable_bytes(const NullableText& text) {
  if (!text) return std::nullopt;
  return as_bytes(*text);
}

// A permanent error takes precedence, because it must end the retries.
void keep_worst(Status& worst, const Error& error) {
  if (worst || (is_transient(worst.error()) && !is_transient(error))) worst = std::unexpected(error);
}

}  // namespace

RecordProducer::RecordProducer(Session session, std::string topic, wire::Codec codec)
    : session_(std::move(session)),
      topic_(std::move(topic)),
      codec_(codec),
      batch_weight_max_(kProducerBatchBytes),
      sticky_partition_(static_cast<std::size_t>(wall_ms())) {
  session_.limit_request_time();
}

Status RecordProducer::start() {
  if (Status status = refresh_leaders(); !status) return status;
  return session_.retry([&]() -> Status {
    const auto node = session_.any();
    if (!node) return std::unexpected(node.error());
    const auto reply = (*node)->call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{});
    // Errc::timeout would tell scripts that a record may have been stored.
    if (!reply)
      return fail(is_transient(reply.error()) ? Errc::not_leader : reply.error().code, reply.error().message);
    const ErrorCode code = reply->message.error_code;
    if (code != ErrorCode::none)
      return std::unexpected(server_error("cannot get a producer id", code,
                                          code == ErrorCode::cluster_authorization_failed
                                              ? "the user needs the Write permission on the topic"
                                              : ""));
    identity_ = {.producer_id = reply->message.producer_id, .producer_epoch = reply->message.producer_epoch};
    return {};
  });
}

Status RecordProducer::refresh_leaders() {
  if (Deadline::clock::now() < leaders_due_) return {};
  auto leaders = session_.leaders({topic_});
  if (!leaders) return std::unexpected(leaders.error());
  leaders_ = std::move(*leaders);
  leaders_due_ = Deadline::clock::now() + kLeadersAgeMax;
  return {};
}

// Like Kafka's Java producer, it hashes a key, and otherwise stays with one partition for a batch's worth of
// bytes.
std::int32_t RecordProducer::choose_partition(const NewRecord& record) {
  const client::TopicMap& map = leaders_.at(topic_);
  const std::size_t count = map.leaders.size();
  if (const auto partition = client::partition_for(record, map.dedup_id, static_cast<std::int32_t>(count)))
    return *partition;
  sticky_bytes_ += weight_of(record);
  if (sticky_bytes_ > kProducerBatchBytes) {
    sticky_bytes_ = weight_of(record);
    ++sticky_partition_;
  }
  return static_cast<std::int32_t>(sticky_partition_ % count);
}

Status RecordProducer::add(NewRecord record) {
  if (record.partition) {
    if (Status status = check_partition(leaders_, {topic_, *record.partition}); !status) return status;
  }
  if (!record.timestamp) record.timestamp = wall_ms();
  queued_bytes_ += sizeof(NewRecord) + weight_of(record);
  Queue& queue = queues_[record.partition ? *record.partition : choose_partition(record)];
  queue.records.push_back(std::move(record));
  return {};
}

bool RecordProducer::full() const {
  return queued_bytes_ >= kProducerQueueBytes;
}

std::size_t RecordProducer::first_unacknowledged_line() const {
  std::size_t line = SIZE_MAX;
  for (const auto& [partition, queue] : queues_) line = std::min(line, queue.records.front().line);
  return line;
}

Status RecordProducer::flush() {
  while (!empty()) {
    session_.renew();
    Status status = session_.retry([this] { return send_round(); });
    if (!status && is_transient(status.error())) status.error().code = Errc::timeout;
    if (!status) return status;
  }
  queued_bytes_ = 0;
  return {};
}

Status RecordProducer::encode_batch(std::int32_t partition, Queue& queue) {
  if (!queue.batch.empty()) return {};
  queue.batch_records = queue.batch_weight = 0;
  for (const NewRecord& record : queue.records) {
    if (queue.batch_records > 0 && queue.batch_weight + weight_of(record) > batch_weight_max_) break;
    queue.batch_weight += weight_of(record);
    ++queue.batch_records;
  }
  queue.batch.resize(wire::kBatchHeaderBytes + queue.batch_weight);
  wire::BatchOptions options = identity_;
  options.base_sequence = sequences_[partition];
  wire::BatchBuilder builder(queue.batch, options);
  std::vector<wire::Header> headers;
  for (std::size_t i = 0; i < queue.batch_records; ++i) {
    const NewRecord& record = queue.records[i];
    headers.clear();
    for (const auto& [name, value] : record.headers) headers.push_back({name, nullable_bytes(value)});
    if (!builder.append(*record.timestamp, nullable_bytes(record.key), nullable_bytes(record.value), headers))
      return fail(Errc::too_large, "cannot encode a record batch");
  }
  queue.batch.resize(builder.finish().size());
  if (codec_ == wire::Codec::none) return {};
  std::vector<std::byte> room(wire::kBatchHeaderBytes +
                              wire::compressed_bytes_max(codec_, queue.batch.size()));
  const auto compressed = wire::compress_batch(codec_, *wire::BatchView::parse(queue.batch), room);
  if (!compressed) return fail(compressed.error(), "cannot compress a record batch");
  room.resize(compressed->size());
  queue.batch = std::move(room);
  return {};
}

Status RecordProducer::send_round() {
  Status status = refresh_leaders();
  if (!status) return status;
  std::map<std::string, std::vector<wire::ProduceRequest::Partition>> by_leader;
  for (auto& [partition, queue] : queues_) {
    if (Status encoded = encode_batch(partition, queue); !encoded) return encoded;
    const auto address = leader_address(leaders_, {topic_, partition});
    if (address) by_leader[*address].push_back({partition, queue.batch});
    if (!address) keep_worst(status, address.error());
  }
  std::vector<Client*> waiting;
  for (const auto& [address, batches] : by_leader) {
    const auto leader = session_.node(address);
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(session_.request_deadline() - Deadline::clock::now());
    const wire::ProduceRequest::Topic topic{.name = topic_, .partition_data = batches};
    const wire::ProduceRequest request{.acks = -1,
                                       .timeout_ms = std::max(static_cast<std::int32_t>(left.count()), 1),
                                       .topic_data = {&topic, 1}};
    const Status sent =
        leader ? (*leader)->send(request, wire::kProduceTopicIdsSince - 1) : std::unexpected(leader.error());
    if (sent) waiting.push_back(*leader);
    if (!sent) keep_worst(status, sent.error());
  }
  for (Client* leader : waiting) {
    const auto reply = leader->receive<wire::ProduceResponse>();
    if (!reply) {
      keep_worst(status, reply.error());
      continue;
    }
    const auto& topics = reply->message.responses;
    if (topics.size() != 1 || topics[0].partition_responses.size() != by_leader[leader->address()].size())
      return fail(Errc::corruption, "the response does not include all partitions");
    session_.note_throttle(reply->message.throttle_time_ms);
    for (const auto& result : topics[0].partition_responses) {
      if (const Status taken = take_result(result); !taken) keep_worst(status, taken.error());
    }
  }
  if (!status) leaders_due_ = {};
  return status;
}

Status RecordProducer::take_result(const wire::ProduceResponse::Partition& result) {
  const auto found = queues_.find(result.index);
  if (found == queues_.end() || found->second.batch.empty())
    return fail(Errc::corruption, "the response includes an unexpected partition");
  Queue& queue = found->second;
  if (result.error_code == ErrorCode::none) {
    std::int32_t& sequence = sequences_[result.index];
    sequence =
        static_cast<std::int32_t>((static_cast<std::size_t>(sequence) + queue.batch_records) & INT32_MAX);
    acknowledged_ = {acknowledged_.records + queue.batch_records, result.index, result.base_offset};
    queue.records.erase(queue.records.begin(),
                        queue.records.begin() + static_cast<std::ptrdiff_t>(queue.batch_records));
    queue.batch.clear();
    if (queue.records.empty()) queues_.erase(found);
    return {};
  }
  // The user may lack the permission to read the topic's size limits, so the producer learns them from
  // rejections.
  const bool too_large = result.error_code == ErrorCode::message_too_large ||
                         result.error_code == ErrorCode::record_list_too_large;
  if (too_large && queue.batch_records > 1) {
    batch_weight_max_ = std::min(batch_weight_max_, queue.batch_weight / 2);
    queue.batch.clear();
    return {};
  }
  const auto* const invalid = result.record_errors.empty() ? nullptr : &result.record_errors.front();
  const std::size_t index = invalid == nullptr ? 0 : static_cast<std::size_t>(invalid->batch_index);
  const std::size_t line =
      (too_large || invalid != nullptr) && index < queue.batch_records ? queue.records[index].line : 0;
  return std::unexpected(leader_error(
      fmt::format("cannot produce {}to topic {}", line == 0 ? "" : fmt::format("line {} ", line), topic_),
      result.error_code, shown(result.error_message.value_or(""))));
}

}  // namespace esc::esctl
