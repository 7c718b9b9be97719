// A simulated operator that performs a rolling upgrade, as docs/operations.md describes. Some seeds downgrade
// and upgrade again before the operator finalizes the upgrade (`esctl cluster upgrade --finalize`). Despite
// any faults, no node may encounter a format that its release cannot read.
#pragma once

#include <memory>
#include <vector>

#include "clients/client.h"
#include "esc/base/feature_level.h"

namespace esc::escsim {

class Upgrader final : public Client {
 public:
  Upgrader(World& world, std::uint32_t host_number, std::string name, Prng prng,
           std::vector<std::unique_ptr<Host>>& hosts);
  [[nodiscard]] bool quiet() const override { return finalized_; }

 private:
  Nanos work(Nanos now) override;
  void turn();
  void replace_one();
  void crash_one_soon();
  void ask();
  void answered(wire::ErrorCode code, FeatureLevel level);
  // Every host runs, or ran last, the release that it is to run.
  [[nodiscard]] bool all_replaced() const;

  std::vector<std::unique_ptr<Host>>& hosts_;
  FeatureLevel goal_ = kFeatureLevelMax;
  std::int64_t turns_;  // back and up again, that are left
  bool may_ask_early_;  // to finalize while some node cannot follow: it must be refused
  bool asking_ = false;
  bool finalized_ = false;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
