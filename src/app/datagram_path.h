// The lane of a node: what the configuration and this machine make of tuning.net, and its ports.
//
// A lane that is not to be had keeps no node from starting: it stays on TCP, and says why.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"
#include "esc/io/ports.h"
#include "esc/obs/log.h"
#include "esc/topo/placement.h"

namespace esc::app {

struct DatagramPlan {
  DatagramBackend port = DatagramBackend::off;  // off: all goes by TCP
  std::string why_not;                          // when one is configured all the same: for cause_and_fix()
  io::PortsWanted ports;                        // of the first cores
  std::vector<std::string> warnings;
};

// Touches no card, so it may be asked beside a node that runs. May wait for name servers.
[[nodiscard]] DatagramPlan plan_datagram(const Config& config, const topo::Plan& placement);
// The part of plan_datagram() that does not depend on the machine. `found` has the card and the address.
[[nodiscard]] DatagramPlan plan_datagram_on(const io::PortsWanted& found, const NetTuning& net,
                                            const topo::Plan& placement);
// Plans it, opens the ports of the first cores, and logs what came of it. None: all goes by TCP.
[[nodiscard]] io::Ports open_datagram(const Config& config, const topo::Plan& placement, obs::LogSource& log);

// As far as the configuration goes.
[[nodiscard]] bool may_poll_cards(const Config& config, const topo::Plan& placement);

// What --print-plan says of both, as lines, or as the members of a JSON object.
[[nodiscard]] std::string format_network_plan(const Config& config, const topo::Plan& placement, bool json);

[[nodiscard]] std::string_view to_string(DatagramBackend port);

}  // namespace esc::app
