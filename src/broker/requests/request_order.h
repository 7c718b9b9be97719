// Decides when the next request of a connection may start, so that it sees the effect of all earlier ones.
//
// Kafka handles one request of a connection at a time. Here, only requests for which that makes no difference
// are in progress together (Overlap).
#pragma once

#include <cstdint>

#include "../core/api_rules.h"

namespace esc::broker {

class RequestOrder {
 public:
  [[nodiscard]] bool allows(const ApiRules& next) const {
    return !ended_ && exclusive_ == 0 && (pipelined_ == 0 || &next == pipeline_ || next.is_lookup);
  }
  void start(const ApiRules& api) {
    if (api.overlap == Overlap::none) ++exclusive_;
    if (api.overlap != Overlap::pipelined) return;
    pipeline_ = &api;
    ++pipelined_;
  }
  // No request starts after one that closes the connection, because the client will repeat both.
  void finish(const ApiRules& api, bool closes) {
    if (api.overlap == Overlap::none) --exclusive_;
    if (api.overlap == Overlap::pipelined) --pipelined_;
    ended_ = ended_ || closes;
  }
  [[nodiscard]] bool has_ended() const { return ended_; }

 private:
  const ApiRules* pipeline_ = nullptr;  // the API of the pipelined requests
  // The numbers of requests in progress.
  std::uint32_t pipelined_ = 0;
  std::uint32_t exclusive_ = 0;
  bool ended_ = false;
};

}  // namespace esc::broker
