#include "device.h"

#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_log.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <vector>

#include "esc/dpdk/ports.h"

// See archives.ld.
using Constructor = void (*)();
extern const Constructor first_constructor[] asm("__start_escd_dpdk_constructors");
extern const Constructor constructors_end[] asm("__stop_escd_dpdk_constructors");

namespace esc::dpdk {
namespace {

constexpr std::uint16_t kDescriptors = 512;
constexpr std::uint16_t kQueuesOfSmallFunction = 16;
constexpr std::uint32_t kBuffersOfQueue = 2048;  // enough for both rings and the pending burst

// Captures DPDK's log output, which would otherwise mix with the server log on stderr. Only the first message
// is kept, because later ones are its consequences.
class DpdkLogCapture {
 public:
  static DpdkLogCapture& all() {
    static DpdkLogCapture complaints;
    return complaints;
  }
  void begin() {
    cookie_io_functions_t functions{};
    functions.write = [](void* self, const char* text, std::size_t bytes) {
      static_cast<DpdkLogCapture*>(self)->note({text, bytes});
      return static_cast<ssize_t>(bytes);
    };
    rte_openlog_stream(::fopencookie(this, "w", functions));
  }
  [[nodiscard]] std::string first_or(int error) {
    const std::lock_guard lock(mutex_);
    return first_.empty() ? rte_strerror(error) : first_;
  }

 private:
  void note(std::string_view text) {
    const std::lock_guard lock(mutex_);
    if (!first_.empty()) return;
    first_ = text.substr(0, text.find('\n'));
    std::erase(first_, ':');  // error messages use a colon to separate cause and fix
  }
  std::mutex mutex_;
  std::string first_;
};

Status rejected(const std::string& what, int error) {
  return fail(Errc::unsupported, what + " (" + DpdkLogCapture::all().first_or(error) +
                                     "): see /usr/share/doc/escd/reference/tuning.md for DPDK's "
                                     "requirements and the supported network cards");
}

std::atomic<bool>& reset_flag() {
  static std::atomic<bool> flag{false};
  return flag;
}

// DPDK gives its control threads the CPUs of the calling thread minus those of its lcores, and those of the
// main lcore if none remain. The calling thread therefore moves to `cpus` first.
Status start_dpdk(const io::Card& card, const std::vector<std::uint32_t>& cpus) {
  cpu_set_t housekeeping;
  CPU_ZERO(&housekeeping);
  std::string list;
  for (const std::uint32_t cpu : cpus) {
    CPU_SET(cpu, &housekeeping);
    list += (list.empty() ? "" : ",") + std::to_string(cpu);
  }
  std::vector<std::string> words = {"escd", "--lcores=0@(" + list + ")", "--no-telemetry",
                                    "--log-level=*:error", "--file-prefix=escd"};
  if (card.index == 0) {
    words.insert(words.end(), {"--in-memory", "--allow=" + card.name});
  } else {
    words.insert(words.end(), {"--no-huge", "--no-pci", "--no-shconf", "-m", "64",
                               "--vdev=net_af_packet0,iface=" + card.name});
  }
  std::vector<char*> arguments;
  arguments.reserve(words.size());
  for (std::string& word : words) arguments.push_back(word.data());
  cpu_set_t before;
  CPU_ZERO(&before);
  (void)::sched_getaffinity(0, sizeof before, &before);
  (void)::sched_setaffinity(0, sizeof housekeeping, &housekeeping);
  for (const Constructor* construct = first_constructor; construct != constructors_end; ++construct)
    (*construct)();
  DpdkLogCapture::all().begin();
  const int result = rte_eal_init(static_cast<int>(arguments.size()), arguments.data());
  (void)::sched_setaffinity(0, sizeof before, &before);
  if (result < 0) return rejected("cannot initialize DPDK", rte_errno);
  if (rte_eth_dev_count_avail() == 0) return rejected("DPDK has no driver for " + card.name, ENODEV);
  return {};
}

bool has_huge_pages() {
  std::error_code error;
  for (const auto& size : std::filesystem::directory_iterator("/sys/kernel/mm/hugepages", error)) {
    // Check the total instead of the free pages, because a running node already uses some.
    if (std::uint64_t count = 0; std::ifstream(size.path() / "nr_hugepages") >> count && count > 0)
      return true;
  }
  return false;
}

}  // namespace

Status may_open_ports(const std::string& device) {
#ifdef __x86_64__
  if (!__builtin_cpu_supports("sse4.2"))
    return fail(Errc::unsupported,
                "DPDK needs a processor with SSE 4.2: in a virtual machine, use the host's CPU model");
#endif
  if (const auto card = io::find_pci_card(device)) {
    if (card->driver != "vfio-pci")
      return fail(Errc::unsupported,
                  device + " is not bound to vfio-pci: run driverctl set-override " + device + " vfio-pci");
    std::error_code error;
    const std::string group =
        "/dev/vfio" /
        std::filesystem::read_symlink("/sys/bus/pci/devices/" + device + "/iommu_group", error).filename();
    if (error || ::access(group.c_str(), R_OK | W_OK) != 0)
      return fail(Errc::unsupported,
                  "this process cannot access the IOMMU group of " + device +
                      ": enable the IOMMU, and make " + group +
                      " accessible to the service user (see /usr/share/doc/escd/reference/tuning.md)");
    if (has_huge_pages()) return {};
    return fail(
        Errc::unsupported,
        "no huge pages are available, and DPDK needs them for a PCI device: run sysctl vm.nr_hugepages=256");
  }
  if (device.contains(':'))
    return fail(Errc::unsupported, "there is no PCI device \"" + device +
                                       "\": correct tuning.net.datagram_device; lspci -D lists the devices");
  if (device.find_first_of(",=[]") != std::string::npos)
    return fail(Errc::unsupported,
                "DPDK does not accept the interface name \"" + device + "\": rename the interface");
  const int socket = ::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
  if (socket < 0)
    return fail(Errc::unsupported,
                "this process may not open packet sockets: install the systemd drop-in "
                "/usr/share/escd/kernel-bypass.conf, or run as root");
  ::close(socket);
  return {};
}

bool take_reset() {
  return reset_flag().exchange(false, std::memory_order_relaxed);
}

Status Device::open(const io::PortRequest& wanted, const std::vector<std::uint32_t>& cpus,
                    std::vector<std::string>& warnings) {
  if (Status status = start_dpdk(wanted.card, cpus); !status) return status;
  if (const int error = start(wanted.count); error != 0)
    return rejected("DPDK cannot start " + wanted.card.name, -error);
  for (std::uint16_t queue = 1; queue < queues_; ++queue) {
    if (const Status steered = steer(wanted, queue); !steered) {
      warnings.push_back(steered.error().message);
      queues_ = queue;
    }
  }
  const auto on_reset = [](std::uint16_t, rte_eth_event_type, void*, void*) {
    reset_flag().store(true, std::memory_order_relaxed);
    return 0;
  };
  (void)rte_eth_dev_callback_register(kNumber, RTE_ETH_EVENT_INTR_RESET, on_reset, nullptr);
  return {};
}

// Configures and starts the device. Returns 0 or a negative errno.
int Device::start(std::uint32_t queues) {
  rte_eth_dev_info info{};
  if (const int error = rte_eth_dev_info_get(kNumber, &info); error != 0) return error;
  queues_ =
      static_cast<std::uint16_t>(std::min<std::uint32_t>({queues, info.max_rx_queues, info.max_tx_queues}));
  const int node = rte_eth_dev_socket_id(kNumber);
  // The pool has no caches, because only DPDK's own threads can use them.
  pool_ =
      rte_pktmbuf_pool_create("lane", queues_ * kBuffersOfQueue - 1, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, node);
  if (pool_ == nullptr) return -rte_errno;
  const rte_eth_conf plain{};
  int error = rte_eth_dev_configure(kNumber, queues_, queues_, &plain);
  // iavf reports 256 queues even if the physical function does not offer large virtual functions.
  if (error != 0 && queues_ > kQueuesOfSmallFunction) {
    queues_ = kQueuesOfSmallFunction;
    error = rte_eth_dev_configure(kNumber, queues_, queues_, &plain);
  }
  for (std::uint16_t queue = 0; queue < queues_ && error == 0; ++queue) {
    error = rte_eth_rx_queue_setup(kNumber, queue, kDescriptors, static_cast<unsigned>(node), nullptr, pool_);
    if (error == 0)
      error = rte_eth_tx_queue_setup(kNumber, queue, kDescriptors, static_cast<unsigned>(node), nullptr);
  }
  if (error == 0) error = rte_eth_dev_start(kNumber);
  started_ = error == 0;
  rte_ether_addr address{};
  if (error == 0) error = rte_eth_macaddr_get(kNumber, &address);
  std::ranges::copy(address.addr_bytes, link_.begin());
  return error;
}

Status Device::steer(const io::PortRequest& wanted, std::uint16_t queue) {
  rte_flow_attr incoming{};
  incoming.ingress = 1;
  rte_flow_item_udp port{};
  rte_flow_item_udp mask{};
  port.hdr.dst_port = rte_cpu_to_be_16(static_cast<std::uint16_t>(wanted.first_port + queue));
  mask.hdr.dst_port = 0xffff;
  const std::array<rte_flow_item, 4> pattern = {
      {{.type = RTE_FLOW_ITEM_TYPE_ETH},
       {.type = RTE_FLOW_ITEM_TYPE_IPV4},
       {.type = RTE_FLOW_ITEM_TYPE_UDP, .spec = &port, .mask = &mask},
       {.type = RTE_FLOW_ITEM_TYPE_END}}};
  const rte_flow_action_queue to{.index = queue};
  const std::array<rte_flow_action, 2> actions = {
      {{.type = RTE_FLOW_ACTION_TYPE_QUEUE, .conf = &to}, {.type = RTE_FLOW_ACTION_TYPE_END}}};
  rte_flow_error error{};
  if (rte_flow_create(kNumber, &incoming, pattern.data(), actions.data(), &error) != nullptr) return {};
  return fail(Errc::unsupported, wanted.card.name + " rejects the flow rule for queue " +
                                     std::to_string(queue) + " (" +
                                     (error.message != nullptr ? error.message : rte_strerror(rte_errno)) +
                                     "). Virtual functions of Intel's 700 series have no flow rules.");
}

// Stops the card so that it cannot write to the memory of an exiting process.
Device::~Device() {
  if (started_ && rte_eth_dev_stop(kNumber) == 0) (void)rte_eth_dev_close(kNumber);
}

}  // namespace esc::dpdk
