#include "listening.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "esc/io/listen.h"
#include "esc/io/own_addresses.h"
#include "own_address.h"

namespace esc::app {
namespace {

struct ListenAddress {
  std::string key;
  HostPort address;
};

// Returns the addresses to check. Omits the default admin.listen, which falls back to another port.
std::vector<ListenAddress> listen_addresses(const Config& config) {
  std::vector<ListenAddress> all{{"kafka.listen", config.kafka.listen}};
  for (const ListenerConfig& listener : config.kafka.listeners)
    all.push_back({"kafka.listeners: " + listener.name, listener.listen});
  if (const auto peer = peer_listen_address(config))
    all.push_back({config.peer.listen ? "peer.listen" : "cluster.nodes", *peer});
  if (config.admin.listen && config.admin.listen_is_set)
    all.push_back({"admin.listen", *config.admin.listen});
  return all;
}

bool overlap(const HostPort& a, const HostPort& b) {
  const bool same_family = a.host.contains(':') == b.host.contains(':');
  const bool any = is_any_address(a.host) || is_any_address(b.host);
  return a.port != 0 && a.port == b.port && (a.host == b.host || (same_family && any));
}

// The node of cluster.nodes whose peer address is this machine's; null if there is none.
const ClusterNode* node_of_this_machine(const ClusterConfig& cluster) {
  const auto found = std::ranges::find_if(cluster.nodes, [](const ClusterNode& node) {
    const io::HostPlace place = io::find_host(node.peer.host);
    return place == io::HostPlace::here || place == io::HostPlace::named_loopback;
  });
  return found == cluster.nodes.end() ? nullptr : &*found;
}

}  // namespace

Status check_own_machine(const Config& config) {
  const ClusterNode* const own = config.cluster.find(config.node.id);
  if (own == nullptr || config.peer.listen || io::find_host(own->peer.host) != io::HostPlace::elsewhere)
    return {};
  const ClusterNode* const here = node_of_this_machine(config.cluster);
  const std::string advice =
      here != nullptr
          ? fmt::format("this machine has the address {0} of node {1}: set node.id = {1}", here->peer.host,
                        here->id.value())
          : fmt::format(
                "none of the nodes in cluster.nodes is this machine: correct node.id, or the peer "
                "address of this node; behind NAT, set peer.listen = \"0.0.0.0:{}\"",
                own->peer.port);
  return fail(
      Errc::invalid_argument,
      fmt::format("node.id = {} is the node at {} in cluster.nodes, and this machine has no such address; {}",
                  own->id.value(), own->peer.host, advice));
}

Status check_own_names(const Config& config, bool has_data) {
  for (const auto& [key, address] : listen_addresses(config)) {
    if (!is_name(address.host) || is_any_address(address.host) || address.host == "localhost") continue;
    const io::HostPlace place = io::find_host(address.host);
    if (place == io::HostPlace::unknown)
      return fail(Errc::not_found,
                  fmt::format("cannot resolve the listen address {} ({})", address.host, key));
    if (place == io::HostPlace::elsewhere && (has_data || node_of_this_machine(config.cluster) == nullptr))
      return fail(Errc::not_found, fmt::format("{} ({}) resolves to another machine", address.host, key));
  }
  return {};
}

Status check_ports(const Config& config, bool node_runs) {
  const std::vector<ListenAddress> all = listen_addresses(config);
  std::vector<io::ListeningSocket> held;  // all at once, so that the kernel finds every conflict
  Status status;
  for (auto each = all.begin(); each != all.end() && status; ++each) {
    const HostPort& address = each->address;
    const auto same =
        std::find_if(all.begin(), each, [&](const auto& other) { return overlap(other.address, address); });
    if (same != each) {
      status = fail(Errc::invalid_argument, fmt::format("{} and {} both use port {}: give each its own port",
                                                        same->key, each->key, address.port));
    } else if (const auto sockets = io::open_listening_sockets(listening_host(address.host),
                                                               node_runs ? 0 : address.port, 1)) {
      held.insert(held.end(), sockets->begin(), sockets->end());
    } else {
      const bool optional = each->key == "admin.listen";
      status = fail(sockets.error().code,
                    fmt::format("{} = \"{}\": {}{}", each->key, to_string(address), sockets.error().message,
                                optional ? "; to disable HTTP, set admin.listen = \"\"" : ""));
    }
  }
  for (const io::ListeningSocket& socket : held) ::close(socket.fd);
  return status;
}

std::string listening_host(const std::string& host) {
  const bool as_it_is = io::is_loopback(host) || is_any_address(host);
  return as_it_is || io::find_host(host) != io::HostPlace::named_loopback ? host : "*";
}

}  // namespace esc::app
