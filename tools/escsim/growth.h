// A node that was a cluster of one gets others, as docs/operations.md says it: the same configuration for
// all, the first is restarted with it, the others begin with blank disks and wait until they are taken in.
// When the first is restarted, and whether the others are there before, is up to the seed.
#pragma once

#include <memory>
#include <vector>

#include "esc/base/prng.h"
#include "host.h"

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
