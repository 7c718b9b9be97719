#include "esc/async_client/read.h"

#include <algorithm>
#include <chrono>

#include "esc/wire/api/fetch.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

constexpr std::size_t kRecordOverhead = 128;

Bytes copy_of(const wire::NullableBytes& bytes) {
  if (!bytes) return std::nullopt;
  return std::string(as_text(*bytes));
}

ReadRecord copy_of(const wire::BatchView& batch, const wire::Record& record, const PartitionRef& spot) {
  ReadRecord copy{.topic = spot.topic,
                  .partition = spot.partition,
                  .offset = batch.base_offset() + record.offset_delta,
                  .timestamp = batch.log_append_time() ? batch.max_timestamp()
                                                       : batch.base_timestamp() + record.timestamp_delta,
                  .key = copy_of(record.key),
                  .value = copy_of(record.value),
                  .headers = {}};
  wire::HeaderIterator headers(record);
  while (const auto header = headers.next())
    copy.headers.emplace_back(std::string(header->key), copy_of(header->value));
  return copy;
}

ErrorCode code_of_offsets(const wire::ListOffsetsResponse& response) {
  return code_of_partition(response.topics);
}

std::string place_text(const std::string& topic, std::int32_t partition) {
  return "partition " + std::to_string(partition) + " of topic " + topic;
}

Task<Outcome<ReadResult>> read_once(Kafka& kafka, const ReadRequest& request) {
  const wire::FetchRequest::Partition partition{.partition = request.partition,
                                                .fetch_offset = request.offset,
                                                .partition_max_bytes = request.bytes_max};
  const wire::FetchRequest::Topic topic{.topic = request.topic, .partitions = {&partition, 1}};
  wire::FetchRequest fetch;
  fetch.max_wait_ms = request.wait_ms;
  fetch.min_bytes = 1;
  fetch.max_bytes = request.bytes_max;
  fetch.isolation_level = static_cast<std::int8_t>(request.isolation);
  fetch.topics = {&topic, 1};
  const Nanos time_limit = Kafka::kTimeout + request.wait_ms * kMillisecond;
  const auto reply = co_await kafka.ask<wire::FetchResponse>(Place::leader(request.topic, request.partition),
                                                             fetch, code_of_fetch, kFetchByName, time_limit);
  if (!reply) co_return std::unexpected(reply.error());
  const std::string what = place_text(request.topic, request.partition);
  if (const ErrorCode code = code_of_fetch(reply->message); code != ErrorCode::none)
    co_return std::unexpected(error_of(code, what));
  const auto& found = reply->message.responses[0].partitions[0];
  ReadResult answer{.records = {},
                    .next = request.offset,
                    .first = found.log_start_offset,
                    .end = client::readable_end(found, request.isolation)};
  const Errc read = take_records(found, request.isolation, {request.topic, request.partition}, request.offset,
                                 request.records_max, answer);
  if (read == Errc::too_large)
    co_return reject(413, what + ": a record batch is too large after decompression");
  if (read != Errc::ok) co_return reject(500, 50002, what + ": a record batch cannot be decoded");
  co_return std::move(answer);
}

}  // namespace

ErrorCode code_of_fetch(const wire::FetchResponse& response) {
  return response.error_code != ErrorCode::none ? response.error_code : code_of_partition(response.responses);
}

std::size_t ReadRecord::size() const {
  std::size_t bytes = kRecordOverhead + key.value_or("").size() + value.value_or("").size();
  for (const auto& [name, content] : headers) bytes += name.size() + content.value_or("").size();
  return bytes;
}

Errc take_records(const wire::FetchResponse::Partition& fetched, Isolation isolation,
                  const PartitionRef& spot, std::int64_t from, std::size_t records_max, ReadResult& answer) {
  wire::BatchIterator batches(fetched.records.bytes);
  client::AbortedBatches aborted(fetched);
  wire::PlainRecords plain;
  while (const auto batch = batches.next()) {
    const bool is_aborted = isolation == Isolation::read_committed && aborted.next_is_aborted(*batch);
    const bool is_unknown = isolation == Isolation::read_uncommitted && batch->transactional();
    if (!is_aborted && !batch->control() && batch->next_offset() > from) {
      const auto records = plain.of(*batch);
      if (!records) return records.error();
      wire::RecordIterator iterator(*records, batch->record_count());
      while (const auto record = iterator.next()) {
        const std::int64_t offset = batch->base_offset() + record->offset_delta;
        if (offset < from) continue;
        if (answer.records.size() >= records_max) return Errc::ok;
        answer.records.push_back(copy_of(*batch, *record, spot));
        if (is_unknown) answer.records.back().fate = TransactionOutcome::unknown;
        answer.next = offset + 1;
      }
    }
    answer.next = std::max(answer.next, batch->next_offset());
  }
  return Errc::ok;
}

// HTTP clients resume after the last record that they received, so an empty result would stall them.
Task<Outcome<ReadResult>> read_records(Kafka& kafka, ReadRequest request) {
  using Clock = std::chrono::steady_clock;
  const auto until = Clock::now() + std::chrono::milliseconds(request.wait_ms);
  std::int64_t end = INT64_MAX;  // the end offset at the first fetch
  while (true) {
    auto answer = co_await read_once(kafka, request);
    if (!answer || !answer->records.empty() || answer->next == request.offset) co_return std::move(answer);
    end = std::min(end, answer->end);
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(until - Clock::now()).count();
    if (answer->next >= end && left <= 0) co_return std::move(answer);
    request.offset = answer->next;
    request.wait_ms = static_cast<std::int32_t>(std::max<std::int64_t>(left, 0));
  }
}

Task<Outcome<std::int64_t>> find_offset(Kafka& kafka, const std::string& topic, std::int32_t partition,
                                        std::int64_t timestamp, Isolation isolation) {
  const wire::ListOffsetsRequest::Partition wanted{.partition_index = partition, .timestamp = timestamp};
  const wire::ListOffsetsRequest::Topic of{.name = topic, .partitions = {&wanted, 1}};
  wire::ListOffsetsRequest request;
  request.isolation_level = static_cast<std::int8_t>(isolation);
  request.topics = {&of, 1};
  const auto reply = co_await kafka.ask<wire::ListOffsetsResponse>(Place::leader(topic, partition), request,
                                                                   code_of_offsets);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = code_of_offsets(reply->message); code != ErrorCode::none)
    co_return std::unexpected(error_of(code, place_text(topic, partition)));
  co_return reply->message.topics[0].partitions[0].offset;
}

Task<Outcome<Bounds>> bounds_of(Kafka& kafka, const std::string& topic, std::int32_t partition) {
  const auto first = co_await find_offset(kafka, topic, partition, wire::kEarliestTimestamp);
  if (!first) co_return std::unexpected(first.error());
  const auto end = co_await find_offset(kafka, topic, partition, wire::kLatestTimestamp);
  if (!end) co_return std::unexpected(end.error());
  co_return Bounds{*first, *end};
}

}  // namespace esc::async_client
