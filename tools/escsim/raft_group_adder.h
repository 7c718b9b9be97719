// A simulated operator that runs `esctl cluster raft-groups`, `esctl cluster split` or `esctl balance` at
// random times, until the cluster has all Raft groups of the scenario.
#pragma once

#include "client.h"

namespace esc::escsim {

class RaftGroupAdder final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override { return added_ == world_.scenario.later_groups; }

 private:
  Nanos work(Nanos now) override;
  void raise_count();
  void split();
  void enable_planner();
  void finalize();

  bool asking_ = false;
  std::uint32_t added_ = 0;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
