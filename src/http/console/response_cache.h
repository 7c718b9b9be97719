// Caches the responses to requests that the web console sends periodically. Identical requests share one
// response. A response is cached for 1 to 10 seconds, depending on how long it took to build.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "../call.h"
#include "../names.h"
#include "esc/async_client/changes.h"

namespace esc::http {

class ResponseCache {
 public:
  ResponseCache(Kafka& kafka, const async_client::Changes& changes) : kafka_(kafka), changes_(changes) {}

  // Returns the cached response for the request's path and query. Calls `make` if it is missing or stale.
  [[nodiscard]] Task<HandlerResult> respond(Call& call, Task<HandlerResult> (*make)(Call&));

 private:
  using Clock = std::chrono::steady_clock;
  struct Kept {
    std::optional<HandlerResult> answer;
    Clock::time_point asked;  // when the handler began to build `answer`
    Clock::duration age_max{};
    bool making = false;  // true while one request builds the response; identical requests wait for it
  };

  [[nodiscard]] bool fresh(const Kept& kept) const;

  Kafka& kafka_;
  const async_client::Changes& changes_;
  std::map<std::string, std::shared_ptr<Kept>> kept_;  // by path and query
};

}  // namespace esc::http
