// Initializes DPDK and owns its single network device, which the destructor stops.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/io/ports.h"

struct rte_mempool;

namespace esc::dpdk {

class Device {
 public:
  static constexpr std::uint16_t kNumber = 0;  // DPDK port id of the only device
  static constexpr std::uint32_t kMtu = 1500;

  Device() = default;
  ~Device();
  Device(const Device&) = delete;
  Device& operator=(const Device&) = delete;
  [[nodiscard]] Status open(const io::PortRequest& wanted, const std::vector<std::uint32_t>& cpus,
                            std::vector<std::string>& warnings);

  // Returns the number of queues. Queue i receives UDP port `first_port + i`, and queue 0 also receives all
  // other packets.
  [[nodiscard]] std::uint16_t queues() const { return queues_; }
  [[nodiscard]] rte_mempool* pool() const { return pool_; }
  [[nodiscard]] const io::LinkAddress& link() const { return link_; }

 private:
  [[nodiscard]] int start(std::uint32_t queues);
  [[nodiscard]] Status steer(const io::PortRequest& wanted, std::uint16_t queue);

  std::uint16_t queues_ = 0;
  rte_mempool* pool_ = nullptr;
  io::LinkAddress link_{};
  bool started_ = false;
};

}  // namespace esc::dpdk
