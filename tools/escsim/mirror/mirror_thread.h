// Runs the real mirror::Service for one simulated node, in place of src/mirror/thread.cpp. The service
// starts, pauses and ends with the node's process.
//
// Each cluster has its own simulated network, so the thread has one event loop on each network.
#pragma once

#include <memory>

#include "esc/broker/mirror_host.h"
#include "world/host.h"

namespace esc::escsim {

// Returns the number that a node of the target cluster has on the network of the source. The numbers follow
// those of the clients, so the source's faults treat the first three nodes as clients.
[[nodiscard]] inline sim::HostNumber number_at_source(std::uint32_t node) {
  return 122 + node;
}

class MirrorThread final : public broker::MirrorHost {
 public:
  MirrorThread(World& target, sim::Network& source_network, std::uint32_t node, Prng prng);
  ~MirrorThread() override;

  // Adds this thread and its user to the options of a core.
  void configure(broker::BrokerOptions& options);
  void follow(const Host& host, ProcessEvent event);

  void wake() override;
  std::int64_t request_round(std::string_view mirror) override;
  [[nodiscard]] std::shared_ptr<const std::vector<std::byte>> progress() const override;

 private:
  class Process;

  World& target_;
  sim::Network& source_network_;
  const std::uint32_t node_;
  Prng prng_;
  std::int64_t tickets_ = 0;
  std::unique_ptr<Process> process_;  // null while the node is off
};

}  // namespace esc::escsim
