// Queries network interfaces with ioctl, because /sys/class/net may belong to another network namespace.
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "esc/io/descriptor.h"
#include "esc/io/ports.h"
#include "socket.h"

namespace esc::io {
namespace {

constexpr std::string_view kPciDevices = "/sys/bus/pci/devices/";

std::uint32_t ip_of(const void* address) {
  sockaddr_in v4{};
  std::memcpy(&v4, address, sizeof v4);
  return ntohl(v4.sin_addr.s_addr);
}

}  // namespace

std::optional<Card> find_card(const std::string& name) {
  const Descriptor asked(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (name.size() >= IFNAMSIZ) return std::nullopt;
  ifreq request{};
  name.copy(request.ifr_name, name.size());
  const auto ask = [&](unsigned long what) { return ::ioctl(asked.get(), what, &request) == 0; };
  const auto ask_driver = [&](auto& answer) {
    request.ifr_data = reinterpret_cast<char*>(&answer);
    return ask(SIOCETHTOOL);
  };
  if (!ask(SIOCGIFINDEX)) return std::nullopt;
  Card card{.name = name, .index = static_cast<std::uint32_t>(request.ifr_ifindex)};
  if (ask(SIOCGIFFLAGS)) card.is_up = (request.ifr_flags & IFF_UP) != 0;
  if (ask(SIOCGIFMTU)) card.mtu = static_cast<std::uint32_t>(request.ifr_mtu);
  if (ask(SIOCGIFHWADDR) && request.ifr_hwaddr.sa_family == ARPHRD_ETHER) {
    card.is_ethernet = true;
    std::memcpy(card.link.data(), request.ifr_hwaddr.sa_data, card.link.size());
  }
  request.ifr_addr = {};
  if (ask(SIOCGIFADDR)) card.ip = ip_of(&request.ifr_addr);
  if (ethtool_channels channels{.cmd = ETHTOOL_GCHANNELS}; ask_driver(channels))
    card.queues = std::max(1u, channels.rx_count + channels.combined_count);
  if (ethtool_ringparam rings{.cmd = ETHTOOL_GRINGPARAM}; ask_driver(rings))
    card.receive_ring = rings.rx_pending;
  if (ethtool_drvinfo info{.cmd = ETHTOOL_GDRVINFO}; ask_driver(info)) {
    card.driver = info.driver;
    if (const auto on_bus = find_pci_card(info.bus_info)) card.numa_node = on_bus->numa_node;
  }
  return card;
}

std::optional<Card> card_of(std::uint32_t ip) {
  if (ip >> 24 == IN_LOOPBACKNET) return find_card("lo");
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return std::nullopt;
  std::string name;
  for (const ifaddrs* each = all; each != nullptr && name.empty(); each = each->ifa_next) {
    if (each->ifa_addr != nullptr && each->ifa_addr->sa_family == AF_INET && ip_of(each->ifa_addr) == ip)
      name = each->ifa_name;
  }
  ::freeifaddrs(all);
  return find_card(name.substr(0, name.find(':')));  // strips an alias label, as in eth0:1
}

std::optional<Card> find_pci_card(const std::string& address) {
  if (!address.contains(':') || address.contains('/')) return std::nullopt;
  const std::string directory = std::string(kPciDevices) + address;
  std::error_code error;
  if (!std::filesystem::exists(directory, error)) return std::nullopt;
  Card card{.name = address,
            .driver = std::filesystem::read_symlink(directory + "/driver", error).filename()};
  if (int node = -1; std::ifstream(directory + "/numa_node") >> node && node >= 0)
    card.numa_node = static_cast<std::uint32_t>(node);
  return card;
}

std::optional<std::uint32_t> find_ipv4(const std::string& host) {
  for (const SocketAddress& address : resolve_name(host).value_or(std::vector<SocketAddress>())) {
    if (address.storage.ss_family == AF_INET) return ip_of(&address.storage);
  }
  return std::nullopt;
}

std::string ipv4_text(std::uint32_t ip) {
  const in_addr address{htonl(ip)};
  std::array<char, INET_ADDRSTRLEN> text{};
  return ::inet_ntop(AF_INET, &address, text.data(), text.size());
}

}  // namespace esc::io
