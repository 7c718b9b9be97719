// A datagram port on a kernel UDP socket. It sends and receives in batches, with one system call for each.
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "esc/io/descriptor.h"
#include "esc/io/ethernet.h"
#include "esc/io/ports.h"
#include "released_soon.h"

namespace esc::io {
namespace {

constexpr std::uint32_t kBatch = 32;
constexpr std::uint32_t kRoomMax = 17 * 1024;
constexpr int kSocketBufferBytes = 4 << 20;  // capped by net.core.rmem_max and wmem_max

sockaddr_in socket_address(std::uint32_t ip, std::uint16_t port) {
  return {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(ip)}, .sin_zero = {}};
}

// Buffers and message headers for sendmmsg and recvmmsg.
struct Batch {
  explicit Batch(std::uint32_t room)
      : memory(std::make_unique_for_overwrite<std::byte[]>(std::size_t{kBatch} * room)) {
    for (std::size_t i = 0; i < kBatch; ++i) {
      pieces[i] = {memory.get() + i * room, room};
      messages[i].msg_hdr.msg_iov = &pieces[i];
      messages[i].msg_hdr.msg_iovlen = 1;
    }
  }
  [[nodiscard]] ByteSpan at(std::size_t i, std::size_t bytes) {
    return {static_cast<std::byte*>(pieces[i].iov_base), bytes};
  }
  std::unique_ptr<std::byte[]> memory;
  std::array<iovec, kBatch> pieces{};
  std::array<mmsghdr, kBatch> messages{};
};

class UdpPort final : public Port {
 public:
  UdpPort(Descriptor socket, const DatagramAddress& address, std::uint32_t room)
      : socket_(std::move(socket)), address_(address), room_(room), in_(room), out_(room) {}

  DatagramAddress address() const override { return address_; }
  std::uint32_t room() const override { return room_; }
  int descriptor() const override { return socket_.get(); }

  ByteSpan next() override { return out_.at(gathered_, room_); }

  void send(const DatagramAddress& to, std::uint32_t bytes) override {
    to_[gathered_] = socket_address(to.ip, to.port);
    out_.pieces[gathered_].iov_len = bytes;
    msghdr& message = out_.messages[gathered_].msg_hdr;
    message.msg_name = &to_[gathered_];
    message.msg_namelen = sizeof(sockaddr_in);
    if (++gathered_ == kBatch) flush();
  }

  // Drops a datagram that the kernel rejects and continues, because the rest may have other destinations.
  void flush() override {
    for (std::uint32_t done = 0; done < gathered_;) {
      const int sent = ::sendmmsg(socket_.get(), &out_.messages[done], gathered_ - done, 0);
      done += static_cast<std::uint32_t>(std::max(sent, 1));
    }
    gathered_ = 0;
  }

  std::uint32_t receive() override {
    const auto count = static_cast<std::uint32_t>(
        std::max(::recvmmsg(socket_.get(), in_.messages.data(), kBatch, 0, nullptr), 0));
    for (std::uint32_t i = 0; i < count; ++i) deliver(in_.at(i, in_.messages[i].msg_len));
    return count;
  }

 private:
  Descriptor socket_;
  DatagramAddress address_;
  std::uint32_t room_;
  Batch in_;
  Batch out_;
  std::array<sockaddr_in, kBatch> to_{};
  std::uint32_t gathered_ = 0;
};

Result<std::unique_ptr<Port>> open_udp_port(const PortRequest& wanted, std::uint16_t port) {
  Descriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_in own = socket_address(wanted.ip, port);
  auto* const any = reinterpret_cast<sockaddr*>(&own);
  socklen_t bytes = sizeof own;
  if (!socket.valid() || when_released(EADDRINUSE, [&] { return ::bind(socket.get(), any, bytes); }) != 0 ||
      ::getsockname(socket.get(), any, &bytes) != 0) {
    const std::string why = std::strerror(errno);
    return fail(Errc::io_error, "UDP port " + std::to_string(port) + " on " + ipv4_text(wanted.ip) +
                                    " is not available (" + why +
                                    "): choose another tuning.net.datagram_port, or 0 for any free port");
  }
  // Disable fragmentation. One lost fragment loses the datagram, and kernel-bypass ports drop fragments.
  const int never_fragment = IP_PMTUDISC_PROBE;
  (void)::setsockopt(socket.get(), IPPROTO_IP, IP_MTU_DISCOVER, &never_fragment, sizeof never_fragment);
  for (const int option : {SO_RCVBUF, SO_SNDBUF})
    (void)::setsockopt(socket.get(), SOL_SOCKET, option, &kSocketBufferBytes, sizeof kSocketBufferBytes);
  const DatagramAddress address{.link = wanted.card.link, .ip = wanted.ip, .port = ntohs(own.sin_port)};
  return std::make_unique<UdpPort>(std::move(socket), address,
                                   std::min(wanted.card.mtu - kIpAndUdpBytes, kRoomMax));
}

}  // namespace

Result<Ports> open_udp_ports(const PortRequest& wanted) {
  Ports ports;
  for (std::uint32_t i = 0; i < wanted.count; ++i) {
    auto port =
        open_udp_port(wanted, static_cast<std::uint16_t>(wanted.first_port == 0 ? 0 : wanted.first_port + i));
    if (!port) return std::unexpected(std::move(port.error()));
    ports.push_back(std::move(*port));
  }
  return ports;
}

}  // namespace esc::io
