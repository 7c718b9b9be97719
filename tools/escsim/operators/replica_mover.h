// A simulated operator that runs `esctl cluster move` at random times, without waiting for earlier moves.
#pragma once

#include "clients/client.h"

namespace esc::escsim {

class ReplicaMover final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override { return !asking_; }

 private:
  Nanos work(Nanos now) override;
  // Returns three or more nodes in random order, or an empty list, which selects all.
  [[nodiscard]] std::vector<std::int32_t> draw_nodes();

  bool asking_ = false;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
