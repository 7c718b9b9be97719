// Grows a single node into a cluster, as docs/operations.md describes. The first node restarts with the new
// configuration. The others start with the same configuration and empty disks, and wait to be added. The seed
// determines when the first node restarts and whether the others start before it.
#pragma once

#include <memory>
#include <vector>

#include "esc/base/prng.h"
#include "world/host.h"

namespace esc::escsim {

class Growth {
 public:
  Growth(World& world, std::vector<std::unique_ptr<Host>>& hosts, Prng prng);

  // Called every few milliseconds; `now_at_last` when the others may not be waited for any longer.
  void advance(bool now_at_last);

 private:
  [[nodiscard]] bool serves() const;
  void restart_first();

  World& world_;
  std::vector<std::unique_ptr<Host>>& hosts_;
  Prng prng_;
  Nanos restart_at_ = 0;          // of the first, with the others in its configuration
  std::vector<Nanos> installed_;  // when each host is there; 0: not decided yet
  bool grows_ = false;
};

}  // namespace esc::escsim
