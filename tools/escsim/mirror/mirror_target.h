// The second cluster of `escsim --mirrored`, which mirrors the cluster of the seed. It shares the virtual
// clock and the trace with the source, and has its own network, model, faults and operators.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "clients/client.h"
#include "faults/faults.h"
#include "mirror_checks.h"
#include "mirror_thread.h"

namespace esc::escsim {

class MirrorTarget {
 public:
  MirrorTarget(World& source, std::uint64_t seed);
  ~MirrorTarget();

  void start();
  // Boots the nodes that are due, and passes a failure to the source's model. Call it every few milliseconds.
  void supervise();
  void heal();
  // Returns why the target has not caught up with a source that is at rest, or an empty string.
  [[nodiscard]] std::string unfinished(const Host& source) const;
  void check() { checks_.check_files(hosts_); }

 private:
  class Operator;
  class Writer;

  void configure(const Host& host, shard::ShardOptions& options);
  void request_rounds();
  void break_link();

  World& source_;
  Prng prng_;
  const Scenario scenario_;
  const Nanos delete_delay_ = prng_.between(200, 800) * kMillisecond;
  const std::int64_t gap_ = prng_.between(1, 1000);
  const bool promotes_ = prng_.chance(1, 2) && !source_.scenario.keeps_following;
  const Nanos round_every_ = prng_.between(100, 1500) * kMillisecond;
  const Nanos break_every_ = prng_.between(200, 3000) * kMillisecond;
  // If false, the faults of the nodes begin once the mirror has started, so that it runs for most of the
  // seed.
  const bool has_early_faults_ = prng_.chance(1, 4);
  bool is_healed_ = false;
  Model model_;
  sim::Network network_;
  World world_;
  MirrorChecks checks_{source_, delete_delay_, gap_};
  std::vector<std::unique_ptr<MirrorThread>> threads_;  // outlive the hosts
  std::vector<std::unique_ptr<Host>> hosts_;
  std::unique_ptr<Faults> faults_;
  std::vector<std::unique_ptr<Client>> clients_;
};

}  // namespace esc::escsim
