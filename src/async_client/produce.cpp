#include "esc/async_client/produce.h"

#include <algorithm>

#include "esc/wire/api/produce.h"
#include "esc/wire/record_batch.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

constexpr std::int16_t kProduceByName = 12;
constexpr std::int32_t kProduceTimeoutMs = 4'000;
constexpr Nanos kStoredWithin = 5 * kSecond;   // then retry, because the leader may have changed
constexpr std::size_t kRecordBytesExtra = 64;  // room for lengths and timestamps
constexpr std::size_t kHeaderBytesExtra = 20;

struct Batch {
  std::int32_t partition = 0;
  std::vector<std::size_t> records;  // indexes into the request's records
};

// Batches the records by partition, in order. A record with an event id gets its own batch.
std::vector<Batch> batches_of(const std::vector<NewRecord>& records, std::string_view dedup_id) {
  const auto has_event_id = [&](const NewRecord& record) {
    return !client::event_id_of(record, dedup_id).empty();
  };
  std::vector<Batch> batches;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const bool alone = has_event_id(records[i]);
    const auto open = std::find_if(batches.rbegin(), batches.rend(), [&](const Batch& batch) {
      return batch.partition == *records[i].partition;
    });
    const bool joins = open != batches.rend() && !alone && !has_event_id(records[open->records.back()]);
    if (joins) {
      open->records.push_back(i);
    } else {
      batches.push_back({*records[i].partition, {i}});
    }
  }
  return batches;
}

wire::NullableBytes view_of(const Bytes& bytes) {
  if (!bytes) return std::nullopt;
  return as_bytes(*bytes);
}

std::size_t room_for(const std::vector<NewRecord>& records, const Batch& batch) {
  std::size_t bytes = wire::kBatchHeaderBytes;
  for (const std::size_t i : batch.records) {
    bytes += kRecordBytesExtra + records[i].key.value_or("").size() + records[i].value.value_or("").size();
    for (const auto& [name, value] : records[i].headers)
      bytes += kHeaderBytesExtra + name.size() + value.value_or("").size();
  }
  return bytes;
}

// The result points into `room`.
ByteView encode(const std::vector<NewRecord>& records, const Batch& batch, const wire::BatchOptions& options,
                std::vector<std::byte>& room) {
  room.resize(room_for(records, batch));
  wire::BatchBuilder builder(room, options);
  for (const std::size_t i : batch.records) {
    std::vector<wire::Header> headers;
    for (const auto& [name, value] : records[i].headers) headers.push_back({name, view_of(value)});
    (void)builder.append(records[i].timestamp, view_of(records[i].key), view_of(records[i].value), headers);
  }
  return builder.finish();
}

ErrorCode code_of(const wire::ProduceResponse& response) {
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != 1)
    return ErrorCode::unknown_server_error;
  return response.responses[0].partition_responses[0].error_code;
}

// Returns true if the broker's producer state differs from this client's.
bool is_sequence_error(ErrorCode code) {
  return code == ErrorCode::out_of_order_sequence_number || code == ErrorCode::invalid_producer_epoch ||
         code == ErrorCode::unknown_producer_id;
}

// Sends one batch and returns its base offset.
Task<Outcome<std::int64_t>> send(Kafka& kafka, const std::string& topic, std::int32_t partition,
                                 ByteView batch) {
  const wire::ProduceRequest::Partition data{partition, batch};
  const wire::ProduceRequest::Topic of{.name = topic, .partition_data = {&data, 1}};
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kProduceTimeoutMs;
  request.topic_data = {&of, 1};
  Place leader = Place::leader(topic, partition);
  leader.changes = true;
  const auto reply = co_await kafka.ask<wire::ProduceResponse>(std::move(leader), request, code_of,
                                                               kProduceByName, kStoredWithin);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code == ErrorCode::none) co_return reply->message.responses[0].partition_responses[0].base_offset;
  if (is_sequence_error(code)) co_return std::unexpected(unknown(error_of(code, "topic " + topic)));
  std::string detail;
  if (code != ErrorCode::unknown_server_error)
    detail = reply->message.responses[0].partition_responses[0].error_message.value_or("");
  co_return std::unexpected(rejected(error_of(code, "topic " + topic, detail)));
}

// `producer` must have no batch with an unknown outcome. If it is null, one is taken from the pool.
Task<Outcome<std::int64_t>> store_batch(Kafka& kafka, Producers& producers, const std::string& topic,
                                        const std::vector<NewRecord>& records, const Batch& batch,
                                        std::unique_ptr<Producer>& producer) {
  if (producer == nullptr) {
    auto taken = co_await producers.take(kafka);
    if (!taken) co_return std::unexpected(std::move(taken.error()));
    producer = std::move(*taken);
  }
  std::int32_t& next = producer->next[{topic, batch.partition}];
  const wire::BatchOptions options{
      .producer_id = producer->id, .producer_epoch = producer->epoch, .base_sequence = next};
  std::vector<std::byte> room;
  const ByteView bytes = encode(records, batch, options, room);
  auto offset = co_await send(kafka, topic, batch.partition, bytes);
  constexpr std::uint32_t kNumbers = 0x80000000;  // sequence numbers wrap around at 2^31
  if (offset)
    next = static_cast<std::int32_t>((static_cast<std::uint32_t>(next) + batch.records.size()) % kNumbers);
  if (!offset && offset.error().code == kUnknownOutcome) {
    offset.error().message += ", or give each record an event-id header so that retries can be deduplicated";
    producer.reset();
  }
  co_return std::move(offset);
}

}  // namespace

Task<Outcome<std::vector<Stored>>> produce(Kafka& kafka, Producers& producers, WallMs now,
                                           const std::string& topic, std::vector<NewRecord> records) {
  const auto metadata = co_await kafka.metadata_of(topic, true);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto partitions = static_cast<std::int32_t>(metadata->message.topics[0].partitions.size());
  if (partitions == 0) co_return reject(503, 50302, "topic " + topic + " has no partitions yet");
  const std::string_view dedup_id = metadata->message.topics[0].dedup_id;
  for (NewRecord& record : records) {
    if (record.timestamp < 0) record.timestamp = now;
    if (!record.partition) record.partition = client::partition_for(record, dedup_id, partitions);
    // All other records go to one partition, which varies between requests.
    if (!record.partition) record.partition = static_cast<std::int32_t>(now % partitions);
  }
  std::vector<Stored> stored(records.size());
  std::unique_ptr<Producer> producer;
  for (const Batch& batch : batches_of(records, dedup_id)) {
    auto offset = co_await store_batch(kafka, producers, topic, records, batch, producer);
    for (std::size_t i = 0; i < batch.records.size(); ++i) {
      Stored& one = stored[batch.records[i]];
      one.partition = batch.partition;
      one.timestamp = records[batch.records[i]].timestamp;
      if (offset) one.offset = *offset + static_cast<std::int64_t>(i);
      if (!offset) one.failure = offset.error();
    }
  }
  producers.give_back(std::move(producer));
  co_return std::move(stored);
}

}  // namespace esc::async_client
