// Runs all transactional clients through the phases of a simulation. A job copies one partition in
// transactions. The clients are one Mover per job, rival Movers with the same transactional ids, and a
// CommittedReader.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "committed_reader.h"
#include "mover.h"

namespace esc::escsim {

class Jobs {
 public:
  Jobs(World& world, std::uint32_t first_host, const Prng& prng);

  void start();
  void heal();
  // Why the phase is not over, or nothing.
  [[nodiscard]] std::string unhealed() const;
  void stop();
  [[nodiscard]] bool quiet() const;
  void begin_audit();
  [[nodiscard]] std::string unaudited() const;
  void check();

 private:
  Ledger ledger_;
  CommittedReader reader_;
  std::vector<std::unique_ptr<Mover>> movers_;  // by job
  std::vector<std::unique_ptr<Mover>> rivals_;
  std::vector<std::uint64_t> commits_at_heal_;
};

}  // namespace esc::escsim
