// A datagram port on an AF_XDP socket. Packets are stored in chunks of memory shared with the driver, and
// four rings transfer ownership of the chunks. See Documentation/networking/af_xdp.rst in Linux.
#include <linux/capability.h>
#include <linux/if_xdp.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstring>

#include "esc/base/units.h"
#include "esc/io/ethernet.h"
#include "esc/io/ports.h"
#include "released_soon.h"
#include "xdp_program.h"

namespace esc::io {
namespace {

constexpr std::uint32_t kChunkBytes = 4096;
constexpr std::uint32_t kChunks = 512;  // for each direction; a ring has room for all chunks that use it
constexpr std::uint32_t kReceivedAtOnce = 64;
constexpr std::uint32_t kSentAtOnce = 32;  // packets that the kernel sends per call in copy mode

class Mapping {
 public:
  Mapping() = default;
  ~Mapping() {
    if (!bytes_.empty()) ::munmap(bytes_.data(), bytes_.size());
  }
  Mapping(const Mapping&) = delete;
  Mapping& operator=(const Mapping&) = delete;

  // Maps `fd`, or anonymous memory if `fd` is -1.
  [[nodiscard]] bool map(std::size_t bytes, int fd, std::uint64_t offset) {
    const int flags = MAP_POPULATE | (fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED);
    void* const at = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, flags, fd, static_cast<off_t>(offset));
    if (at != MAP_FAILED) bytes_ = {static_cast<std::byte*>(at), bytes};
    return at != MAP_FAILED;
  }
  [[nodiscard]] std::byte* at(std::uint64_t offset) const { return bytes_.data() + offset; }

 private:
  ByteSpan bytes_;
};

// A ring shared with the kernel. This process is either its producer or its consumer.
template <class Entry>
class XdpRing {
 public:
  [[nodiscard]] bool map(int fd, const xdp_ring_offset& offsets, std::uint64_t which, std::uint32_t size) {
    offsets_ = offsets;
    mask_ = size - 1;
    return mapping_.map(offsets.desc + size * sizeof(Entry), fd, which);
  }
  void put(const Entry& entry) { entries()[position_++ & mask_] = entry; }
  void publish() { word(offsets_.producer).store(position_, std::memory_order_release); }
  [[nodiscard]] std::uint32_t not_taken() const {
    return position_ - word(offsets_.consumer).load(std::memory_order_acquire);
  }
  [[nodiscard]] bool needs_wakeup() const {
    return (word(offsets_.flags).load(std::memory_order_relaxed) & XDP_RING_NEED_WAKEUP) != 0;
  }

  [[nodiscard]] std::uint32_t waiting() const {
    return word(offsets_.producer).load(std::memory_order_acquire) - position_;
  }
  [[nodiscard]] Entry take() {
    const Entry entry = entries()[position_++ & mask_];
    word(offsets_.consumer).store(position_, std::memory_order_release);
    return entry;
  }

 private:
  [[nodiscard]] std::atomic_ref<std::uint32_t> word(std::uint64_t offset) const {
    return std::atomic_ref(*reinterpret_cast<std::uint32_t*>(mapping_.at(offset)));
  }
  [[nodiscard]] Entry* entries() const { return reinterpret_cast<Entry*>(mapping_.at(offsets_.desc)); }

  Mapping mapping_;
  xdp_ring_offset offsets_{};
  std::uint32_t position_ = 0;
  std::uint32_t mask_ = 0;
};

class XdpPort final : public Port {
 public:
  XdpPort(std::shared_ptr<XdpProgram> program, const DatagramAddress& address, std::uint32_t room)
      : program_(std::move(program)), address_(address), room_(room) {}
  [[nodiscard]] Status open(const PortRequest& wanted, std::uint32_t queue);

  DatagramAddress address() const override { return address_; }
  std::uint32_t room() const override { return room_; }
  int descriptor() const override { return socket_.get(); }

  ByteSpan next() override {
    for (std::uint32_t left = done_.waiting(); left > 0; --left) spare_.push_back(done_.take());
    if (spare_.empty()) return {};
    return {memory_.at(spare_.back() + kEnvelopeBytes), room_};
  }

  void send(const DatagramAddress& to, std::uint32_t bytes) override {
    const xdp_desc packet{.addr = spare_.back(), .len = kEnvelopeBytes + bytes, .options = 0};
    spare_.pop_back();
    write_envelope(address_, to, {memory_.at(packet.addr), packet.len});
    outgoing_.put(packet);
    unsent_ = true;
  }

  // If the card is down or busy, packets stay in the ring until a later flush that has new packets.
  void flush() override {
    if (!std::exchange(unsent_, false) && !spare_.empty()) return;
    outgoing_.publish();
    if (!outgoing_.needs_wakeup()) return;
    for (std::uint32_t calls = outgoing_.not_taken() / kSentAtOnce + 1; calls > 0; --calls) {
      if (::sendto(socket_.get(), nullptr, 0, MSG_DONTWAIT, nullptr, 0) == 0 || errno != EAGAIN) return;
    }
  }

  std::uint32_t receive() override {
    const std::uint32_t count = std::min(incoming_.waiting(), kReceivedAtOnce);
    if (count == 0) return 0;
    for (std::uint32_t i = 0; i < count; ++i) {
      const xdp_desc packet = incoming_.take();
      deliver(open_envelope(address_, {memory_.at(packet.addr), packet.len}));
      empty_.put(packet.addr / kChunkBytes * kChunkBytes);
    }
    empty_.publish();
    if (empty_.needs_wakeup()) (void)::recvfrom(socket_.get(), nullptr, 0, MSG_DONTWAIT, nullptr, nullptr);
    return count;
  }

 private:
  [[nodiscard]] bool share_memory(std::uint32_t receive_chunks);

  std::shared_ptr<XdpProgram> program_;
  DatagramAddress address_;
  std::uint32_t room_;
  Mapping memory_;
  Descriptor socket_;
  XdpRing<std::uint64_t> empty_;  // chunks for the kernel to receive into
  XdpRing<xdp_desc> incoming_;
  XdpRing<xdp_desc> outgoing_;
  XdpRing<std::uint64_t> done_;  // chunks that have been sent
  std::vector<std::uint64_t> spare_;
  bool unsent_ = false;
};

bool XdpPort::share_memory(std::uint32_t receive_chunks) {
  const std::size_t length = std::size_t{receive_chunks + kChunks} * kChunkBytes;
  const std::uint32_t receive_ring = std::bit_ceil(receive_chunks);
  const int fd = socket_.get();
  if (!memory_.map(length, -1, 0)) return false;
  xdp_umem_reg memory;
  std::memset(&memory, 0, sizeof memory);  // newer kernels interpret the padding bytes
  memory.addr = reinterpret_cast<std::uintptr_t>(memory_.at(0));
  memory.len = length;
  memory.chunk_size = kChunkBytes;
  if (::setsockopt(fd, SOL_XDP, XDP_UMEM_REG, &memory, sizeof memory) != 0) return false;
  for (const int ring : {XDP_UMEM_FILL_RING, XDP_UMEM_COMPLETION_RING, XDP_RX_RING, XDP_TX_RING}) {
    const std::uint32_t size = ring == XDP_UMEM_FILL_RING || ring == XDP_RX_RING ? receive_ring : kChunks;
    if (::setsockopt(fd, SOL_XDP, ring, &size, sizeof size) != 0) return false;
  }
  xdp_mmap_offsets offsets{};
  socklen_t bytes = sizeof offsets;
  return ::getsockopt(fd, SOL_XDP, XDP_MMAP_OFFSETS, &offsets, &bytes) == 0 &&
         empty_.map(fd, offsets.fr, XDP_UMEM_PGOFF_FILL_RING, receive_ring) &&
         done_.map(fd, offsets.cr, XDP_UMEM_PGOFF_COMPLETION_RING, kChunks) &&
         incoming_.map(fd, offsets.rx, XDP_PGOFF_RX_RING, receive_ring) &&
         outgoing_.map(fd, offsets.tx, XDP_PGOFF_TX_RING, kChunks);
}

Status XdpPort::open(const PortRequest& wanted, std::uint32_t queue) {
  // With zero copy the card fills its whole receive ring with these chunks, also for other traffic.
  const std::uint32_t receive_chunks = kChunks + (wanted.zero_copy ? wanted.card.receive_ring : 0);
  socket_ = Descriptor(::socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0));
  if (!socket_.valid() || !share_memory(receive_chunks)) {
    const std::string why = std::strerror(errno);
    return fail(Errc::no_space,
                "cannot allocate memory for AF_XDP (" + why + "): raise the locked memory limit by " +
                    std::to_string(std::uint64_t{receive_chunks + kChunks} * kChunkBytes / kMiB) +
                    " MiB for each core");
  }
  for (std::uint64_t chunk = 0; chunk < receive_chunks; ++chunk) empty_.put(chunk * kChunkBytes);
  for (std::uint64_t chunk = 0; chunk < kChunks; ++chunk)
    spare_.push_back((receive_chunks + chunk) * kChunkBytes);
  empty_.publish();
  const sockaddr_xdp place{.sxdp_family = AF_XDP,
                           .sxdp_flags = static_cast<std::uint16_t>(
                               XDP_USE_NEED_WAKEUP | (wanted.zero_copy ? XDP_ZEROCOPY : XDP_COPY)),
                           .sxdp_ifindex = wanted.card.index,
                           .sxdp_queue_id = queue,
                           .sxdp_shared_umem_fd = 0};
  const auto bind = [&] {
    return ::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place);
  };
  if (when_released(EBUSY, bind) == 0) return program_->add(queue, socket_.get());
  const bool copies_only = wanted.zero_copy && errno == EOPNOTSUPP;
  const std::string why = std::strerror(errno);
  return fail(
      Errc::unsupported,
      "cannot bind an AF_XDP socket to queue " + std::to_string(queue) + " of " + wanted.card.name + " (" +
          why +
          (copies_only
               ? "): set tuning.net.datagram_zero_copy = false, because the driver does not support zero copy"
               : "): check that no other program has an AF_XDP socket on this queue"));
}

// Returns the names of the required capabilities that this process lacks.
std::string missing_capabilities() {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (::syscall(SYS_capget, &header, sets.data()) != 0) return {};
  const auto has = [&](unsigned bit) { return (sets[bit / 32].effective >> bit % 32 & 1) != 0; };
  std::string missing;
  if (!has(CAP_NET_RAW)) missing += " CAP_NET_RAW";
  if (!has(CAP_NET_ADMIN)) missing += " CAP_NET_ADMIN";
  if (!has(CAP_BPF) && !has(CAP_SYS_ADMIN)) missing += " CAP_BPF";
  return missing;
}

}  // namespace

Status may_open_xdp_ports() {
  constexpr std::string_view kFix =
      "install the systemd drop-in /usr/share/escd/kernel-bypass.conf, or run as root";
  if (const std::string missing = missing_capabilities(); !missing.empty())
    return fail(Errc::unsupported, "this process lacks" + missing + ": " + std::string(kFix));
  if (Descriptor(::socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0)).valid()) return {};
  const std::string why = std::strerror(errno);
  return fail(Errc::unsupported, "cannot create an AF_XDP socket (" + why +
                                     "): the kernel needs CONFIG_XDP_SOCKETS; " + std::string(kFix));
}

Result<Ports> open_xdp_ports(const PortRequest& wanted) {
  const auto program = std::make_shared<XdpProgram>();
  if (Status status = program->attach(wanted); !status) return std::unexpected(std::move(status.error()));
  Ports ports;
  for (std::uint32_t queue = 0; queue < wanted.count; ++queue) {
    const DatagramAddress address{.link = wanted.card.link,
                                  .ip = wanted.ip,
                                  .port = static_cast<std::uint16_t>(wanted.first_port + queue)};
    auto port = std::make_unique<XdpPort>(program, address,
                                          std::min(wanted.card.mtu, kXdpBufferMtu) - kIpAndUdpBytes);
    if (Status status = port->open(wanted, queue); !status) return std::unexpected(std::move(status.error()));
    ports.push_back(std::move(port));
  }
  return ports;
}

}  // namespace esc::io
