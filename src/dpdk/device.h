// DPDK itself and its one device, from the start of both to their end.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/io/ports.h"

struct rte_mempool;

namespace esc::dpdk {

class Device {
 public:
  static constexpr std::uint16_t kNumber = 0;  // DPDK is given no other
  static constexpr std::uint32_t kMtu = 1500;

  Device() = default;
  ~Device();
  Device(const Device&) = delete;
  Device& operator=(const Device&) = delete;
  [[nodiscard]] Status open(const io::PortsWanted& wanted, const std::vector<std::uint32_t>& cpus,
                            std::vector<std::string>& warnings);

  // Queue i gets the datagrams of port `first_port + i`, and queue 0 all other packets.
  [[nodiscard]] std::uint16_t queues() const { return queues_; }
  [[nodiscard]] rte_mempool* pool() const { return pool_; }
  [[nodiscard]] const io::LinkAddress& link() const { return link_; }

 private:
  [[nodiscard]] int start(std::uint32_t queues);
  [[nodiscard]] Status steer(const io::PortsWanted& wanted, std::uint16_t queue);

  std::uint16_t queues_ = 0;
  rte_mempool* pool_ = nullptr;
  io::LinkAddress link_{};
  bool started_ = false;
};

}  // namespace esc::dpdk
