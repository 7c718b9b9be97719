#include "transactional_calls.h"

#include <charconv>

#include "esc/wire/api/add_offsets_to_txn.h"
#include "esc/wire/api/add_partitions_to_txn.h"
#include "esc/wire/api/end_txn.h"
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/offset_fetch.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/api/txn_offset_commit.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr Nanos kTransactionalTimeout = 1500 * kMillisecond;
constexpr CallResult kMalformed = {.code = ErrorCode::corrupt_message};

std::int16_t version_in(const Signature& who, std::int16_t old, std::int16_t first, std::int16_t second) {
  return who.dialect == Dialect::old ? old : who.dialect == Dialect::first ? first : second;
}

template <class Response, class Request>
void exchange(KafkaLink& link, const Request& request, std::int16_t version, Hear hear,
              CallResult (*read)(const Response&)) {
  link.call(request, version, kTransactionalTimeout,
            [version, hear = std::move(hear), read](const ByteView* body) {
              if (body == nullptr) return hear({});
              const Reply<Response> answer(*body, version);
              hear(answer ? read(answer.message) : kMalformed);
            });
}

// The first error of the one topic's partitions.
template <class Response>
CallResult first_error(const Response& answer) {
  if (answer.topics.size() != 1 || answer.topics[0].partitions.empty()) return kMalformed;
  for (const auto& partition : answer.topics[0].partitions) {
    if (partition.error_code != ErrorCode::none && partition.error_code != ErrorCode::operation_not_attempted)
      return {.code = partition.error_code};
  }
  return {.code = answer.topics[0].partitions[0].error_code};
}

template <class Response>
CallResult next_epoch(const Response& answer) {
  return {.code = answer.error_code, .number = answer.producer_id, .epoch = answer.producer_epoch};
}

CallResult fetched_offset(const wire::OffsetFetchResponse& answer) {
  if (answer.error_code != ErrorCode::none) return {.code = answer.error_code};
  CallResult told = first_error(answer);
  if (told.code != ErrorCode::none) return told;
  const auto& partition = answer.topics[0].partitions[0];
  told.number = partition.committed_offset;
  const std::string_view text = partition.metadata.value_or("");
  const bool named =
      std::from_chars(text.data(), text.data() + text.size(), told.transaction).ec == std::errc();
  return named || told.number < 0 ? told : kMalformed;
}

}  // namespace

Call find_coordinator_call(const Signature& who, bool of_group) {
  return [who, of_group](KafkaLink& link, Hear hear) {
    wire::FindCoordinatorRequest request;
    request.key = of_group ? who.group : who.name;
    request.key_type = of_group ? 0 : 1;
    exchange<wire::FindCoordinatorResponse>(
        link, request, version_in(who, 1, 2, 3), std::move(hear),
        [](const auto& answer) { return CallResult{.code = answer.error_code, .number = answer.node_id}; });
  };
}

Call init_call(const Signature& who, std::int32_t timeout_ms) {
  return [who, timeout_ms](KafkaLink& link, Hear hear) {
    const wire::InitProducerIdRequest request{.transactional_id = wire::String(who.name),
                                              .transaction_timeout_ms = timeout_ms,
                                              .producer_id = who.producer,
                                              .producer_epoch = who.epoch};
    exchange<wire::InitProducerIdResponse>(link, request, version_in(who, 1, 4, 5), std::move(hear),
                                           next_epoch);
  };
}

Call add_partitions_call(const Signature& who, std::vector<std::int32_t> partitions) {
  return [who, partitions = std::move(partitions)](KafkaLink& link, Hear hear) {
    const wire::AddPartitionsToTxnRequest::Topic topics[] = {{.name = kOutput, .partitions = partitions}};
    const wire::AddPartitionsToTxnRequest request{who.name, who.producer, who.epoch, topics};
    exchange<wire::AddPartitionsToTxnResponse>(link, request, version_in(who, 1, 3, 3), std::move(hear),
                                               first_error);
  };
}

Call produce_call(const Signature& who, std::int32_t partition, std::vector<std::byte> batch) {
  return [who, partition, batch = std::move(batch)](KafkaLink& link, Hear hear) {
    const wire::ProduceRequest::Partition partitions[] = {
        {.index = partition, .records = wire::NullableBytes(batch)}};
    const wire::ProduceRequest::Topic topics[] = {{.name = kOutput, .partition_data = partitions}};
    const wire::ProduceRequest request{
        .transactional_id = wire::String(who.name), .acks = -1, .timeout_ms = 1000, .topic_data = topics};
    exchange<wire::ProduceResponse>(link, request, version_in(who, 7, 11, 12), std::move(hear),
                                    [](const wire::ProduceResponse& answer) {
                                      const auto& all = answer.responses;
                                      if (all.size() != 1 || all[0].partition_responses.size() != 1)
                                        return kMalformed;
                                      return CallResult{.code = all[0].partition_responses[0].error_code};
                                    });
  };
}

Call add_offsets_call(const Signature& who) {
  return [who](KafkaLink& link, Hear hear) {
    const wire::AddOffsetsToTxnRequest request{who.name, who.producer, who.epoch, who.group};
    exchange<wire::AddOffsetsToTxnResponse>(
        link, request, version_in(who, 1, 4, 4), std::move(hear),
        [](const auto& answer) { return CallResult{.code = answer.error_code}; });
  };
}

Call commit_offset_call(const Signature& who, std::int32_t partition, std::int64_t offset,
                        std::uint64_t transaction) {
  return [who, partition, offset, text = std::to_string(transaction)](KafkaLink& link, Hear hear) {
    const wire::TxnOffsetCommitRequest::Partition partitions[] = {
        {.partition_index = partition, .committed_offset = offset, .committed_metadata = wire::String(text)}};
    const wire::TxnOffsetCommitRequest::Topic topics[] = {{.name = kTopic, .partitions = partitions}};
    const wire::TxnOffsetCommitRequest request{.transactional_id = who.name,
                                               .group_id = who.group,
                                               .producer_id = who.producer,
                                               .producer_epoch = who.epoch,
                                               .topics = topics};
    exchange<wire::TxnOffsetCommitResponse>(link, request, version_in(who, 1, 4, 5), std::move(hear),
                                            first_error);
  };
}

Call end_call(const Signature& who, bool commit) {
  return [who, commit](KafkaLink& link, Hear hear) {
    const wire::EndTxnRequest request{who.name, who.producer, who.epoch, commit};
    exchange<wire::EndTxnResponse>(link, request, version_in(who, 1, 4, 5), std::move(hear), next_epoch);
  };
}

Call fetch_offset_call(const Signature& who, std::int32_t partition, bool stable) {
  return [who, partition, stable](KafkaLink& link, Hear hear) {
    const wire::OffsetFetchRequest::Topic topics[] = {{.name = kTopic, .partition_indexes = {&partition, 1}}};
    wire::OffsetFetchRequest request;
    request.group_id = who.group;
    request.topics = wire::Array<wire::OffsetFetchRequest::Topic>(topics);
    request.require_stable = stable;
    exchange<wire::OffsetFetchResponse>(link, request, 7, std::move(hear), fetched_offset);
  };
}

}  // namespace esc::escsim
