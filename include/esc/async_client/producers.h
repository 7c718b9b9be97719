// Producer ids: with one, a batch that is sent again is stored once, whichever broker gets it.
//
// The batches of a producer are numbered, in each partition of their own. So one request has a producer for
// itself, and hands it to the next when the outcome of every batch is known. Threading: the server's thread.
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
  std::map<PartitionRef, std::int32_t> next;  // the number of the next record
};

class Producers {
 public:
  static constexpr std::size_t kIdleMax = 64;
  static constexpr std::size_t kPartitionsMax = 1'000;  // that one remembers

  Producers() = default;
  Producers(const Producers&) = delete;
  Producers& operator=(const Producers&) = delete;

  [[nodiscard]] Task<Outcome<std::unique_ptr<Producer>>> take(Kafka& kafka);
  void give_back(std::unique_ptr<Producer> producer);

 private:
  std::vector<std::unique_ptr<Producer>> idle_;
};

}  // namespace esc::async_client
