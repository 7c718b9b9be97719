#include "lane.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/base/text.h"
#include "esc/dpdk/ports.h"
#include "esc/io/uring_loop.h"
#include "own_address.h"
#include "requirements.h"

namespace esc::app {
namespace {

constexpr std::uint32_t kLaneMtuMin = 1280;

template <class... Arguments>
auto no_lane(fmt::format_string<Arguments...> why, Arguments&&... arguments) {
  return fail(Errc::unsupported, fmt::format(why, std::forward<Arguments>(arguments)...));
}

// Of the kernel's interfaces: the one that is named, or the one that has the lane's address.
Result<io::PortsWanted> find_interface(const NetTuning& net, const std::string& peer_host) {
  std::optional<io::Card> card;
  if (!net.lane_device.empty()) {
    card = io::find_card(net.lane_device);
    if (!card)
      return no_lane(
          "there is no network interface \"{}\": correct tuning.net.datagram_device; ip link lists the "
          "interfaces",
          net.lane_device);
    if (net.lane_address.empty() && card->ip == 0)
      return no_lane("{} has no IPv4 address: assign one to the interface", card->name);
    if (net.lane_address.empty()) return io::PortsWanted{.card = *card, .ip = card->ip};
  }
  const std::string& host = net.lane_address.empty() ? peer_host : net.lane_address;
  const auto ip = io::find_ipv4(host);
  if (!ip)
    return no_lane(
        "\"{}\" has no IPv4 address, which the datagram path requires: set tuning.net.datagram_address",
        host);
  const std::optional<io::Card> owner = io::card_of(*ip);
  if (net.lane == LanePort::dpdk && owner)
    return no_lane(
        "{} is assigned to {}, so the kernel would respond to datagrams meant for DPDK: set "
        "tuning.net.datagram_address to an unused address in that network",
        io::ipv4_text(*ip), owner->name);
  if (net.lane != LanePort::dpdk && !owner)
    return no_lane(
        "no local network interface has the address {}: set tuning.net.datagram_device or datagram_address",
        io::ipv4_text(*ip));
  return io::PortsWanted{.card = card ? *card : *owner, .ip = *ip};
}

Result<io::PortsWanted> find_ports(const Config& config) {
  const NetTuning& net = config.tuning.net;
  const ClusterNode* const own = config.cluster.find(config.node.id);
  if (own == nullptr || config.cluster.nodes.size() < 2)
    return no_lane(
        "cluster.nodes lists no other node: remove tuning.net.datagram_path until the cluster has several "
        "nodes");
  if (net.lane == LanePort::dpdk) {
    if (Status status = dpdk::may_open_ports(net.lane_device); !status)
      return std::unexpected(status.error());
    if (const auto on_bus = io::find_pci_card(net.lane_device))
      return io::PortsWanted{.card = *on_bus, .ip = io::find_ipv4(net.lane_address).value_or(0)};
  }
  const bool binds_one = config.peer.listen && !is_any_address(config.peer.listen->host);
  auto wanted = find_interface(net, binds_one ? config.peer.listen->host : own->peer.host);
  if (!wanted) return wanted;
  const io::Card& card = wanted->card;
  if (!card.is_up) return no_lane("{0} is down: run ip link set {0} up", card.name);
  if (card.mtu < kLaneMtuMin)
    return no_lane("{} has an MTU of {}: raise it to {} or more", card.name, card.mtu, kLaneMtuMin);
  if (net.lane != LanePort::udp && !card.is_ethernet)
    return no_lane(
        "{} is not an Ethernet interface: set tuning.net.datagram_path = \"udp\", or set datagram_device to "
        "an Ethernet interface",
        card.name);
  if (net.lane != LanePort::xdp) return wanted;
  if (Status status = io::may_open_xdp_ports(); !status) return std::unexpected(status.error());
  return wanted;
}

Result<io::Ports> open_ports(const LanePlan& plan, const topo::Plan& placement,
                             std::vector<std::string>& warnings) {
  switch (plan.port) {
    case LanePort::udp: return io::open_udp_ports(plan.ports);
    case LanePort::xdp: return io::open_xdp_ports(plan.ports);
    case LanePort::dpdk:
      return dpdk::open_ports(plan.ports, placement.housekeeping_cpus.to_vector(), warnings);
    case LanePort::off: break;
  }
  return fail(Errc::unsupported, plan.why_not);
}

std::vector<std::string> warnings_of(const LanePlan& plan, const topo::Plan& placement) {
  std::vector<std::string> warnings;
  const io::Card& card = plan.ports.card;
  if (plan.ports.count < placement.cores.size()) {
    warnings.push_back(fmt::format(
        "The datagram path has only {} queue(s) of {}, so the Raft groups of the other data cores use TCP.{}",
        plan.ports.count, card.name, plan.port == LanePort::xdp ? " Add queues with ethtool -L." : ""));
  }
  if (plan.port == LanePort::dpdk && placement.idle != topo::IdleStrategy::spin) {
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

// Why the cores poll no card; empty: they do.
std::string_view why_no_polling(const Config& config, const topo::Plan& placement, const LanePlan& lane) {
  if (!config.tuning.net.busy_poll) return "tuning.net.busy_poll is off";
  if (!may_poll_cards(config, placement)) return "it requires cores that spin (tuning.idle)";
  if (lane.port == LanePort::dpdk) return "the cores poll the DPDK queues instead";
  return io::UringLoop::kernel_polls_cards() ? "" : "it requires Linux 6.11 or newer";
}

std::string network_lines(const LanePlan& lane, const topo::Plan& placement, std::string_view no_polling) {
  std::string text = fmt::format("\n{:<20}{}{}\n", "Busy polling", no_polling.empty() ? "yes" : "no: ",
                                 no_polling.empty() ? ", if the network driver supports NAPI" : no_polling);
  if (lane.port == LanePort::off) {
    return text + fmt::format("{:<20}off, replication uses only TCP{}{}\n", "Datagram path",
                              lane.why_not.empty() ? "" : ": ", lane.why_not);
  }
  const io::PortsWanted& ports = lane.ports;
  const io::Card& card = ports.card;
  text += fmt::format("{:<20}{} on {} (driver {}, NUMA node {}){}\n", "Datagram path", to_string(lane.port),
                      card.name, card.driver.empty() ? "unknown" : card.driver,
                      card.numa_node ? std::to_string(*card.numa_node) : "unknown",
                      lane.port != LanePort::xdp ? ""
                      : ports.zero_copy          ? ", zero copy"
                                                 : ", copying");
  text += fmt::format("\n{:>5}  {:>4}  {:<5}  {}\n", "CORE", "NODE", "QUEUE", "UDP ADDRESS");
  for (std::uint32_t core = 0; core < ports.count; ++core) {
    text += fmt::format("{:>5}  {:>4}  {:<5}  {}:{}\n", core, placement.cores[core].numa_node,
                        lane.port == LanePort::udp ? "any" : std::to_string(core), io::ipv4_text(ports.ip),
                        ports.first_port == 0 ? "any" : std::to_string(ports.first_port + core));
  }
  if (!lane.warnings.empty()) text += "\n";
  for (const std::string& warning : lane.warnings) text += "! " + warning + "\n";
  return text;
}

std::string network_members(const LanePlan& lane, const topo::Plan& placement, std::string_view no_polling) {
  const auto text_or_null = [](std::string_view text) { return text.empty() ? "null" : json_string(text); };
  const io::PortsWanted& ports = lane.ports;
  const bool none = lane.port == LanePort::off;
  std::vector<std::string> cores;
  for (std::uint32_t core = 0; !none && core < ports.count; ++core) {
    cores.push_back(fmt::format(R"({{"core": {}, "numa_node": {}, "queue": {}, "udp_port": {}}})", core,
                                placement.cores[core].numa_node,
                                lane.port == LanePort::udp ? "null" : std::to_string(core),
                                ports.first_port == 0 ? "null" : std::to_string(ports.first_port + core)));
  }
  std::vector<std::string> warnings;
  warnings.reserve(lane.warnings.size());
  for (const std::string& warning : lane.warnings) warnings.push_back(json_string(warning));
  return fmt::format(
      "  \"polls_card\": {},\n"
      R"(  "lane": {{"port": "{}", "why_not": {}, "device": {}, "driver": {}, "numa_node": {}, "address": {}, )"
      R"("zero_copy": {}, "cores": [{}], "warnings": [{}]}},)"
      "\n",
      no_polling.empty(), to_string(lane.port), text_or_null(lane.why_not), text_or_null(ports.card.name),
      text_or_null(ports.card.driver), ports.card.numa_node ? std::to_string(*ports.card.numa_node) : "null",
      text_or_null(none ? "" : io::ipv4_text(ports.ip)), ports.zero_copy, fmt::join(cores, ", "),
      fmt::join(warnings, ", "));
}

}  // namespace

LanePlan plan_lane(const Config& config, const topo::Plan& placement) {
  const NetTuning& net = config.tuning.net;
  LanePlan plan;
  if (net.lane == LanePort::off) return plan;
  auto ports = find_ports(config);
  if (ports) return plan_lane_on(*ports, net, placement);
  plan.why_not = std::move(ports.error().message);
  return plan;
}

LanePlan plan_lane_on(const io::PortsWanted& found, const NetTuning& net, const topo::Plan& placement) {
  LanePlan plan;
  plan.port = net.lane;
  plan.ports = found;
  plan.ports.first_port = net.lane_port;
  plan.ports.zero_copy = net.lane_zero_copy && net.lane == LanePort::xdp;
  const auto cores = static_cast<std::uint32_t>(placement.cores.size());
  // DPDK has one queue of an interface that the kernel drives.
  const bool borrowed = net.lane == LanePort::dpdk && plan.ports.card.index != 0;
  plan.ports.count = borrowed                    ? 1
                     : net.lane == LanePort::xdp ? std::min(cores, plan.ports.card.queues)
                                                 : cores;
  plan.warnings = warnings_of(plan, placement);
  return plan;
}

io::Ports open_lane(const Config& config, const topo::Plan& placement, obs::LogSource& log) {
  if (config.tuning.net.lane == LanePort::off) return {};
  LanePlan plan = plan_lane(config, placement);
  std::vector<std::string> warnings;
  Result<io::Ports> ports = open_ports(plan, placement, warnings);
  if (!ports) {
    const auto [cause, fix] = cause_and_fix(ports.error().message);
    log.warn("no_lane", {{"lane", to_string(config.tuning.net.lane)}, {"cause", cause}, {"fix", fix}});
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
  return config.tuning.net.busy_poll && placement.idle == topo::IdleStrategy::spin;
}

std::string format_network_plan(const Config& config, const topo::Plan& placement, bool json) {
  const LanePlan lane = plan_lane(config, placement);
  return (json ? network_members : network_lines)(lane, placement, why_no_polling(config, placement, lane));
}

std::string_view to_string(LanePort port) {
  return kLanePorts[static_cast<std::size_t>(port)];
}

}  // namespace esc::app
