// A simulated operator that runs `esctl cluster raft-groups` at a random time, until the request succeeds.
#pragma once

#include "client.h"

namespace esc::escsim {

class RaftGroupAdder final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override { return done_; }

 private:
  Nanos work(Nanos now) override;
  void finalize();

  bool asking_ = false;
  bool done_ = false;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
