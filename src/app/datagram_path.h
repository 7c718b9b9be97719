// Plans and opens the datagram path, which sends small replication messages over UDP. The plan depends on
// tuning.net and on the machine's network cards.
//
// If the datagram path is unavailable, the node logs the reason and uses only TCP.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"
#include "esc/io/ports.h"
#include "esc/obs/log.h"
#include "esc/topo/placement.h"

namespace esc::app {

struct DatagramPlan {
  DatagramBackend port = DatagramBackend::off;  // `off` means that only TCP is used
  std::string why_not;                          // why a configured path is unavailable; see cause_and_fix()
  io::PortRequest ports;                        // one port for each of the first ports.count cores
  std::vector<std::string> warnings;
};

// Computes the plan. It changes no network card, so it is safe while a node is running. May block on DNS.
[[nodiscard]] DatagramPlan plan_datagram_path(const Config& config, const topo::Plan& placement);
// The part of plan_datagram_path() that does not depend on the machine. `found` has the card and the address.
[[nodiscard]] DatagramPlan plan_datagram_path_on(const io::PortRequest& found, const NetTuning& net,
                                                 const topo::Plan& placement);
// Computes the plan, opens its ports and logs the result. Returns no ports if only TCP is used.
[[nodiscard]] io::Ports open_datagram_path(const Config& config, const topo::Plan& placement,
                                           obs::LogSource& log);

// Returns whether the configuration allows busy polling of network cards.
[[nodiscard]] bool may_poll_cards(const Config& config, const topo::Plan& placement);

// Describes the datagram path and busy polling for --print-plan, as lines or as members of a JSON object.
[[nodiscard]] std::string format_network_plan(const Config& config, const topo::Plan& placement, bool json);

[[nodiscard]] std::string_view to_string(DatagramBackend port);

}  // namespace esc::app
