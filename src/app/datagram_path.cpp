#include "datagram_path.h"

#include <fmt/format.h>

#include <algorithm>

#include "capacity.h"
#include "esc/base/text.h"
#include "esc/dpdk/ports.h"
#include "esc/host/finding.h"
#include "esc/io/kernel_loop.h"
#include "own_address.h"

namespace esc::app {
namespace {

constexpr std::uint32_t kDatagramMtuMin = 1280;

template <class... Arguments>
auto no_datagram_path(fmt::format_string<Arguments...> why, Arguments&&... arguments) {
  return fail(Errc::unsupported, fmt::format(why, std::forward<Arguments>(arguments)...));
}

// Finds the kernel network interface with the configured name, or else the one with the datagram address.
Result<io::PortRequest> find_interface(const NetTuning& net, const std::string& peer_host) {
  std::optional<io::Card> card;
  if (!net.datagram_device.empty()) {
    card = io::find_card(net.datagram_device);
    if (!card)
      return no_datagram_path(
          "there is no network interface \"{}\": correct tuning.net.datagram_device; ip link lists the "
          "interfaces",
          net.datagram_device);
    if (net.datagram_address.empty() && card->ip == 0)
      return no_datagram_path("{} has no IPv4 address: assign one to the interface", card->name);
    if (net.datagram_address.empty()) return io::PortRequest{.card = *card, .ip = card->ip};
  }
  const std::string& host = net.datagram_address.empty() ? peer_host : net.datagram_address;
  const auto ip = io::find_ipv4(host);
  if (!ip)
    return no_datagram_path(
        "\"{}\" has no IPv4 address, which the datagram path requires: set tuning.net.datagram_address",
        host);
  const std::optional<io::Card> owner = io::card_of(*ip);
  if (net.datagram_path == DatagramBackend::dpdk && owner)
    return no_datagram_path(
        "{} is assigned to {}, so the kernel would respond to datagrams meant for DPDK: set "
        "tuning.net.datagram_address to an unused address in that network",
        io::ipv4_text(*ip), owner->name);
  if (net.datagram_path != DatagramBackend::dpdk && !owner)
    return no_datagram_path(
        "no local network interface has the address {}: set tuning.net.datagram_device or datagram_address",
        io::ipv4_text(*ip));
  return io::PortRequest{.card = card ? *card : *owner, .ip = *ip};
}

Result<io::PortRequest> find_ports(const Config& config) {
  const NetTuning& net = config.tuning.net;
  const ClusterNode* const own = config.cluster.find(config.node.id);
  if (own == nullptr || config.cluster.nodes.size() < 2)
    return no_datagram_path(
        "cluster.nodes lists no other node: remove tuning.net.datagram_path until the cluster has several "
        "nodes");
  if (net.datagram_path == DatagramBackend::dpdk) {
    if (Status status = dpdk::may_open_ports(net.datagram_device); !status)
      return std::unexpected(status.error());
    if (const auto on_bus = io::find_pci_card(net.datagram_device))
      return io::PortRequest{.card = *on_bus, .ip = io::find_ipv4(net.datagram_address).value_or(0)};
  }
  const bool binds_one = config.peer.listen && !is_any_address(config.peer.listen->host);
  auto wanted = find_interface(net, binds_one ? config.peer.listen->host : own->peer.host);
  if (!wanted) return wanted;
  const io::Card& card = wanted->card;
  if (!card.is_up) return no_datagram_path("{0} is down: run ip link set {0} up", card.name);
  if (card.mtu < kDatagramMtuMin)
    return no_datagram_path("{} has an MTU of {}: raise it to {} or more", card.name, card.mtu,
                            kDatagramMtuMin);
  if (net.datagram_path != DatagramBackend::udp && !card.is_ethernet)
    return no_datagram_path(
        "{} is not an Ethernet interface: set tuning.net.datagram_path = \"udp\", or set datagram_device to "
        "an Ethernet interface",
        card.name);
  if (net.datagram_path != DatagramBackend::xdp) return wanted;
  if (Status status = io::may_open_xdp_ports(); !status) return std::unexpected(status.error());
  return wanted;
}

Result<io::Ports> open_ports(const DatagramPlan& plan, const topo::Plan& placement,
                             std::vector<std::string>& warnings) {
  switch (plan.port) {
    case DatagramBackend::udp: return io::open_udp_ports(plan.ports);
    case DatagramBackend::xdp: return io::open_xdp_ports(plan.ports);
    case DatagramBackend::dpdk:
      return dpdk::open_ports(plan.ports, placement.housekeeping_cpus.to_vector(), warnings);
    case DatagramBackend::off: break;
  }
  return fail(Errc::unsupported, plan.why_not);
}

std::vector<std::string> warnings_of(const DatagramPlan& plan, const topo::Plan& placement) {
  std::vector<std::string> warnings;
  const io::Card& card = plan.ports.card;
  if (plan.ports.count < placement.cores.size()) {
    warnings.push_back(fmt::format(
        "The datagram path has only {} queue(s) of {}, so the Raft groups of the other data cores use TCP.{}",
        plan.ports.count, card.name,
        plan.port == DatagramBackend::xdp ? " Add queues with ethtool -L." : ""));
  }
  if (plan.port == DatagramBackend::dpdk && placement.idle != topo::IdleStrategy::spin) {
    warnings.emplace_back(
        "DPDK cannot wake a sleeping core, so the cores poll every 100 us. Set tuning.idle = \"spin\".");
  }
  const auto is_far = [&](const topo::CorePlacement& core) {
    return core.pinned && card.numa_node && core.numa_node != *card.numa_node;
  };
  if (std::ranges::any_of(std::span(placement.cores).first(plan.ports.count), is_far)) {
    warnings.push_back(fmt::format(
        "{} is on NUMA node {}, but some data cores are not. Set tuning.cpu_list to CPUs of that NUMA node.",
        card.name, *card.numa_node));
  }
  return warnings;
}

// Returns why busy polling is disabled, or an empty string if it is enabled.
std::string_view why_no_polling(const Config& config, const topo::Plan& placement,
                                const DatagramPlan& datagram_path) {
  if (!config.tuning.net.busy_poll) return "tuning.net.busy_poll is off";
  if (uses_epoll(config)) return "it requires io_uring";
  if (!may_poll_cards(config, placement)) return "it requires cores that spin (tuning.idle)";
  if (datagram_path.port == DatagramBackend::dpdk) return "the cores poll the DPDK queues instead";
  return io::KernelLoop::kernel_polls_cards() ? "" : "it requires Linux 6.11 or newer";
}

std::string network_lines(const DatagramPlan& datagram_path, const topo::Plan& placement,
                          std::string_view no_polling) {
  std::string text = fmt::format("\n{:<20}{}{}\n", "Busy polling", no_polling.empty() ? "yes" : "no: ",
                                 no_polling.empty() ? ", if the network driver supports NAPI" : no_polling);
  if (datagram_path.port == DatagramBackend::off) {
    return text + fmt::format("{:<20}off, replication uses only TCP{}{}\n", "Datagram path",
                              datagram_path.why_not.empty() ? "" : ": ", datagram_path.why_not);
  }
  const io::PortRequest& ports = datagram_path.ports;
  const io::Card& card = ports.card;
  text += fmt::format("{:<20}{} on {} (driver {}, NUMA node {}){}\n", "Datagram path",
                      to_string(datagram_path.port), card.name, card.driver.empty() ? "unknown" : card.driver,
                      card.numa_node ? std::to_string(*card.numa_node) : "unknown",
                      datagram_path.port != DatagramBackend::xdp ? ""
                      : ports.zero_copy                          ? ", zero copy"
                                                                 : ", copying");
  text += fmt::format("\n{:>5}  {:>4}  {:<5}  {}\n", "CORE", "NODE", "QUEUE", "UDP ADDRESS");
  for (std::uint32_t core = 0; core < ports.count; ++core) {
    text += fmt::format("{:>5}  {:>4}  {:<5}  {}:{}\n", core, placement.cores[core].numa_node,
                        datagram_path.port == DatagramBackend::udp ? "any" : std::to_string(core),
                        io::ipv4_text(ports.ip),
                        ports.first_port == 0 ? "any" : std::to_string(ports.first_port + core));
  }
  if (!datagram_path.warnings.empty()) text += "\n";
  for (const std::string& warning : datagram_path.warnings) text += "! " + warning + "\n";
  return text;
}

std::string network_members(const DatagramPlan& datagram_path, const topo::Plan& placement,
                            std::string_view no_polling) {
  const auto text_or_null = [](std::string_view text) { return text.empty() ? "null" : json_string(text); };
  const io::PortRequest& ports = datagram_path.ports;
  const bool none = datagram_path.port == DatagramBackend::off;
  std::vector<std::string> cores;
  for (std::uint32_t core = 0; !none && core < ports.count; ++core) {
    cores.push_back(fmt::format(R"({{"core": {}, "numa_node": {}, "queue": {}, "udp_port": {}}})", core,
                                placement.cores[core].numa_node,
                                datagram_path.port == DatagramBackend::udp ? "null" : std::to_string(core),
                                ports.first_port == 0 ? "null" : std::to_string(ports.first_port + core)));
  }
  std::vector<std::string> warnings;
  warnings.reserve(datagram_path.warnings.size());
  for (const std::string& warning : datagram_path.warnings) warnings.push_back(json_string(warning));
  return fmt::format(
      "  \"polls_card\": {},\n"
      R"(  "lane": {{"port": "{}", "why_not": {}, "device": {}, "driver": {}, "numa_node": {}, "address": {}, )"
      R"("zero_copy": {}, "cores": [{}], "warnings": [{}]}},)"
      "\n",
      no_polling.empty(), to_string(datagram_path.port), text_or_null(datagram_path.why_not),
      text_or_null(ports.card.name), text_or_null(ports.card.driver),
      ports.card.numa_node ? std::to_string(*ports.card.numa_node) : "null",
      text_or_null(none ? "" : io::ipv4_text(ports.ip)), ports.zero_copy, fmt::join(cores, ", "),
      fmt::join(warnings, ", "));
}

}  // namespace

DatagramPlan plan_datagram_path(const Config& config, const topo::Plan& placement) {
  const NetTuning& net = config.tuning.net;
  DatagramPlan plan;
  if (net.datagram_path == DatagramBackend::off) return plan;
  auto ports = find_ports(config);
  if (ports) return plan_datagram_path_on(*ports, net, placement);
  plan.why_not = std::move(ports.error().message);
  return plan;
}

DatagramPlan plan_datagram_path_on(const io::PortRequest& found, const NetTuning& net,
                                   const topo::Plan& placement) {
  DatagramPlan plan;
  plan.port = net.datagram_path;
  plan.ports = found;
  plan.ports.first_port = net.datagram_port;
  plan.ports.zero_copy = net.datagram_zero_copy && net.datagram_path == DatagramBackend::xdp;
  const auto cores = static_cast<std::uint32_t>(placement.cores.size());
  // DPDK uses only one queue of an interface that has a kernel driver.
  const bool borrowed = net.datagram_path == DatagramBackend::dpdk && plan.ports.card.index != 0;
  plan.ports.count = borrowed                                    ? 1
                     : net.datagram_path == DatagramBackend::xdp ? std::min(cores, plan.ports.card.queues)
                                                                 : cores;
  plan.warnings = warnings_of(plan, placement);
  return plan;
}

io::Ports open_datagram_path(const Config& config, const topo::Plan& placement, obs::LogSource& log) {
  if (config.tuning.net.datagram_path == DatagramBackend::off) return {};
  DatagramPlan plan = plan_datagram_path(config, placement);
  std::vector<std::string> warnings;
  Result<io::Ports> ports = open_ports(plan, placement, warnings);
  if (!ports) {
    const auto [cause, fix] = host::cause_and_fix(ports.error().message);
    log.warn("no_lane",
             {{"lane", to_string(config.tuning.net.datagram_path)}, {"cause", cause}, {"fix", fix}});
    return {};
  }
  plan.ports.count = static_cast<std::uint32_t>(ports->size());
  std::ranges::move(warnings_of(plan, placement), std::back_inserter(warnings));
  for (const std::string& warning : warnings) log.warn("placement", {{"warning", warning}});
  log.info("lane_ready", {{"lane", to_string(plan.port)},
                          {"device", plan.ports.card.name},
                          {"address", io::ipv4_text(plan.ports.ip)},
                          {"first_port", ports->front()->address().port},
                          {"cores", plan.ports.count}});
  return std::move(*ports);
}

bool may_poll_cards(const Config& config, const topo::Plan& placement) {
  return config.tuning.net.busy_poll && placement.idle == topo::IdleStrategy::spin && !uses_epoll(config);
}

std::string format_network_plan(const Config& config, const topo::Plan& placement, bool json) {
  const DatagramPlan datagram_path = plan_datagram_path(config, placement);
  return (json ? network_members : network_lines)(datagram_path, placement,
                                                  why_no_polling(config, placement, datagram_path));
}

std::string_view to_string(DatagramBackend port) {
  return kDatagramPorts[static_cast<std::size_t>(port)];
}

}  // namespace esc::app
