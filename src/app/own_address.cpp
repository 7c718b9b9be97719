#include "own_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <memory>

namespace esc::app {
namespace {

// Each line of /proc/net/route begins with the interface and the destination in hexadecimal.
std::string interface_of_default_route() {
  std::ifstream routes("/proc/net/route");
  std::string line;
  std::getline(routes, line);
  std::string interface;
  std::string destination;
  while (routes >> interface >> destination && std::getline(routes, line)) {
    if (destination == "00000000") return interface;
  }
  return {};
}

bool ipv6_sockets_reject_ipv4() {
  static const bool kRejects = std::ifstream("/proc/sys/net/ipv6/bindv6only").get() == '1';
  return kRejects;
}

}  // namespace

bool is_any_address(std::string_view host) {
  return host == "0.0.0.0" || host == "::" || host == "*";
}

std::string local_host_for(std::string_view host) {
  if (!is_any_address(host)) return std::string(host);
  // Many containers have no "::1", so IPv4 is preferred wherever the socket accepts it.
  return host == "::" && ipv6_sockets_reject_ipv4() ? "::1" : "127.0.0.1";
}

bool is_name(std::string_view host) {
  return host.find_first_not_of("0123456789.") != std::string_view::npos && !host.contains(':');
}

std::string own_address() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return "127.0.0.1";
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(first, &::freeifaddrs);
  const std::string preferred = interface_of_default_route();
  std::string found = "127.0.0.1";
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    const bool usable = each->ifa_addr != nullptr && each->ifa_addr->sa_family == AF_INET &&
                        (each->ifa_flags & IFF_UP) != 0 && (each->ifa_flags & IFF_LOOPBACK) == 0;
    if (!usable || (found != "127.0.0.1" && preferred != each->ifa_name)) continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    const auto& address = *reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
    if (::inet_ntop(AF_INET, &address.sin_addr, text.data(), text.size()) == nullptr) continue;
    found = text.data();
    if (preferred == each->ifa_name) return found;
  }
  return found;
}

std::string own_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace esc::app
