// A pool of idempotent producer ids. A producer id ensures that a retried batch is stored only once.
//
// A producer's sequence numbers must be consecutive in each partition, so only one HTTP request uses a
// producer at a time. The request returns the producer to the pool only if the outcome of every batch is
// known. Otherwise the next sequence number would be uncertain.
//
// Threading: the HTTP server's thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"

namespace esc::async_client {

struct Producer {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::map<PartitionRef, std::int32_t> next;  // the next sequence number
};

class Producers {
 public:
  static constexpr std::size_t kIdleMax = 64;
  // A producer that has written to more partitions than this is not reused. This limits the size of the map
  // Producer::next.
  static constexpr std::size_t kPartitionsMax = 1'000;

  Producers() = default;
  Producers(const Producers&) = delete;
  Producers& operator=(const Producers&) = delete;

  [[nodiscard]] Task<Outcome<std::unique_ptr<Producer>>> take(Kafka& kafka);
  void give_back(std::unique_ptr<Producer> producer);

 private:
  std::vector<std::unique_ptr<Producer>> idle_;
};

}  // namespace esc::async_client
