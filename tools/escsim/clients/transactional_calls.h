// The requests of a transactional producer, stored as values so that a client can delay or duplicate them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client.h"

namespace esc::escsim {

// Which versions a producer speaks.
enum class Dialect : std::uint8_t {
  old,    // as kafkajs: knows few error codes, and cannot ask for its next epoch
  first,  // the first generation (TV1): adds partitions and offsets itself, and keeps its epoch
  second  // KIP-890 (TV2): each end raises the epoch
};

struct Signature {
  std::string name;  // the transactional id
  std::string group;
  Dialect dialect = Dialect::second;
  std::int64_t producer = -1;
  std::int16_t epoch = -1;
};

// What matters of an answer.
struct CallResult {
  wire::ErrorCode code = wire::ErrorCode::network_exception;  // there is none
  std::int64_t number = -1;                                   // a node, a producer id, or an offset
  std::int16_t epoch = -1;
  std::uint64_t transaction = 0;  // that has committed the offset
};
using Hear = std::function<void(const CallResult&)>;
using Call = std::function<void(KafkaLink&, Hear)>;

// Finds the consumer group's coordinator if `of_group` is true, and otherwise the transaction coordinator.
[[nodiscard]] Call find_coordinator_call(const Signature& who, bool of_group);
// With the signature's producer id and epoch, if it has any.
[[nodiscard]] Call init_call(const Signature& who, std::int32_t timeout_ms);
[[nodiscard]] Call add_partitions_call(const Signature& who, std::vector<std::int32_t> partitions);
[[nodiscard]] Call produce_call(const Signature& who, std::int32_t partition, std::vector<std::byte> batch);
[[nodiscard]] Call add_offsets_call(const Signature& who);
[[nodiscard]] Call commit_offset_call(const Signature& who, std::int32_t partition, std::int64_t offset,
                                      std::uint64_t transaction);
[[nodiscard]] Call end_call(const Signature& who, bool commit);
[[nodiscard]] Call fetch_offset_call(const Signature& who, std::int32_t partition, bool stable);

}  // namespace esc::escsim
