// Takes a node or a rack out of a balanced cluster, and checks how the planner reacts. The planner must
// replace a failed node after the delay, wait for a failed rack, and drain a node that the operator removes.
// All nodes return afterwards.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "clients/client.h"
#include "faults/faults.h"

namespace esc::escsim {

class FinalOutage final : public Client {
 public:
  FinalOutage(World& world, std::uint32_t host_number, Prng prng, std::vector<std::unique_ptr<Host>>& hosts,
              Faults& faults);

  void begin();
  [[nodiscard]] bool has_begun() const { return !victims_.empty(); }
  [[nodiscard]] bool quiet() const override { return stage_ == Stage::idle; }
  // Returns what the outage is waiting for, or an empty string.
  [[nodiscard]] std::string unfinished() const;

 private:
  enum class Stage : std::uint8_t { idle, down, removing, draining, adding };

  Nanos work(Nanos now) override;
  void watch_failure();
  void alter_nodes(std::int8_t action, Stage next);
  // Returns the catalog of a node that the outage does not affect.
  [[nodiscard]] const catalog::Catalog& catalog() const;
  [[nodiscard]] std::size_t replicas_of_victims() const;

  std::vector<std::unique_ptr<Host>>& hosts_;
  Faults& faults_;
  std::vector<Host*> victims_;
  const Host* witness_ = nullptr;
  Stage stage_ = Stage::idle;
  bool asking_ = false;
  Nanos next_ = 0;
  Nanos began_at_ = 0;
  std::size_t replicas_before_ = 0;
};

}  // namespace esc::escsim
