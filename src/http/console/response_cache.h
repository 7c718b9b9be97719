// Answers for many who look at the same: consoles ask again and again. One is made for all of them, and kept
// the longer, the more work it was.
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

  // To this path with these parameters. `make` answers when there is none, or it is old.
  [[nodiscard]] Task<HandlerResult> respond(Call& call, Task<HandlerResult> (*make)(Call&));

 private:
  using Clock = std::chrono::steady_clock;
  struct Kept {
    std::optional<ops::HttpResponse> answer;
    Clock::time_point asked;
    Clock::duration age_max{};
    bool making = false;
  };

  [[nodiscard]] bool fresh(const Kept& kept) const;

  Kafka& kafka_;
  const async_client::Changes& changes_;
  std::map<std::string, std::shared_ptr<Kept>> kept_;  // by target
};

}  // namespace esc::http
