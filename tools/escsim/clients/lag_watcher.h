// A simulated consumer lag monitor. It queries every node in turn, whether or not it is the coordinator, and
// pipelines its requests. This checks that a node does not respond with stale state after a pause.
#pragma once

#include <map>

#include "client.h"

namespace esc::escsim {

class LagWatcher final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override;

 private:
  struct Node {
    std::uint32_t unanswered = 0;
    Nanos next = 0;
  };
  Nanos work(Nanos now) override;
  void ask(std::int32_t number, Node& node);

  std::map<std::int32_t, Node> nodes_;
};

}  // namespace esc::escsim
