// A simulated operator that runs `esctl cluster raft-groups`, `esctl cluster split` or `esctl balance` at
// random times, until the cluster has all Raft groups and replication factors of the scenario.
#pragma once

#include <functional>
#include <string_view>

#include "clients/client.h"

namespace esc::escsim {

class RaftGroupAdder final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override {
    return has_all_groups() && raised_topic_factor_ == world_.scenario.raises_topic_factor;
  }

 private:
  Nanos work(Nanos now) override;
  [[nodiscard]] bool has_all_groups() const { return added_ == world_.scenario.later_groups; }
  void raise_count();
  void split();
  void enable_planner();
  void raise_topic_factor();
  void set_factor(std::int8_t type, std::string_view name, std::string_view key, std::string_view factor,
                  std::function<void()> on_success);

  bool asking_ = false;
  bool raised_topic_factor_ = false;
  std::uint32_t added_ = 0;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
