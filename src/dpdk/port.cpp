// A datagram port on one receive queue and one transmit queue of a DPDK device.
#include <rte_ethdev.h>
#include <rte_mbuf.h>

#include <algorithm>
#include <array>
#include <utility>

#include "device.h"
#include "esc/dpdk/ports.h"
#include "esc/io/ethernet.h"

namespace esc::dpdk {
namespace {

constexpr std::uint16_t kBurst = 32;

ByteSpan bytes_of(rte_mbuf* packet, std::size_t count) {
  return {static_cast<std::byte*>(packet->buf_addr) + packet->data_off, count};
}

class QueuePort final : public io::Port {
 public:
  QueuePort(std::shared_ptr<Device> device, std::uint16_t queue, const io::DatagramAddress& address,
            std::uint32_t room)
      : device_(std::move(device)), queue_(queue), address_(address), room_(room) {}

  io::DatagramAddress address() const override { return address_; }
  std::uint32_t room() const override { return room_; }
  int descriptor() const override { return -1; }

  ByteSpan next() override {
    if (next_ == nullptr) next_ = rte_pktmbuf_alloc(device_->pool());
    return next_ == nullptr ? ByteSpan() : bytes_of(next_, io::kEnvelopeBytes + room_).last(room_);
  }

  void send(const io::DatagramAddress& to, std::uint32_t bytes) override {
    next_->data_len = static_cast<std::uint16_t>(io::kEnvelopeBytes + bytes);
    next_->pkt_len = next_->data_len;
    io::write_envelope(address_, to, bytes_of(next_, next_->data_len));
    gather(std::exchange(next_, nullptr));
  }

  // Drops the packets that do not fit in the transmit queue.
  void flush() override {
    if (gathered_ == 0) return;
    const std::uint16_t taken = rte_eth_tx_burst(Device::kNumber, queue_, outgoing_.data(), gathered_);
    rte_pktmbuf_free_bulk(outgoing_.data() + taken, unsigned{gathered_} - taken);
    gathered_ = 0;
  }

  std::uint32_t receive() override {
    const std::uint16_t count = rte_eth_rx_burst(Device::kNumber, queue_, incoming_.data(), kBurst);
    for (rte_mbuf* const packet : std::span(incoming_).first(count)) {
      const ByteSpan bytes = bytes_of(packet, packet->data_len);
      // Peers that use kernel UDP need ARP replies.
      if (io::respond_to_arp(address_, bytes)) {
        packet->ol_flags = 0;
        gather(packet);
        continue;
      }
      deliver(io::open_envelope(address_, bytes));
      rte_pktmbuf_free(packet);
    }
    return count;
  }

 private:
  void gather(rte_mbuf* packet) {
    outgoing_[gathered_++] = packet;
    if (gathered_ == kBurst) flush();
  }

  std::shared_ptr<Device> device_;
  std::uint16_t queue_;
  io::DatagramAddress address_;
  std::uint32_t room_;
  rte_mbuf* next_ = nullptr;
  std::array<rte_mbuf*, kBurst> incoming_{};
  std::array<rte_mbuf*, kBurst> outgoing_{};
  std::uint16_t gathered_ = 0;
};

}  // namespace

Result<io::Ports> open_ports(const io::PortRequest& wanted, const std::vector<std::uint32_t>& cpus,
                             std::vector<std::string>& warnings) {
  const auto device = std::make_shared<Device>();
  if (Status status = device->open(wanted, cpus, warnings); !status)
    return std::unexpected(std::move(status.error()));
  const std::uint32_t mtu = wanted.card.mtu == 0 ? Device::kMtu : std::min(wanted.card.mtu, Device::kMtu);
  io::Ports ports;
  for (std::uint16_t queue = 0; queue < device->queues(); ++queue) {
    const io::DatagramAddress address{.link = device->link(),
                                      .ip = wanted.ip,
                                      .port = static_cast<std::uint16_t>(wanted.first_port + queue)};
    ports.push_back(std::make_unique<QueuePort>(device, queue, address, mtu - io::kIpAndUdpBytes));
  }
  return ports;
}

}  // namespace esc::dpdk
