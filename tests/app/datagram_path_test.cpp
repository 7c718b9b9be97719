// What becomes of tuning.net.lane on a machine with nothing but loopback. Cards are in
// tests/e2e/suites/lanes.py.
#include "../../src/app/datagram_path.h"

#include <gtest/gtest.h>

#include <string>

#include "esc/host/finding.h"

namespace esc::app {
namespace {

Config with_lane(DatagramBackend port, const std::string& own_host = "127.0.0.1") {
  Config config;
  config.data_dir = "/tmp/x";
  config.tuning.net.datagram_path = port;
  config.node.id = NodeId(1);
  for (const std::uint32_t id : {1u, 2u}) {
    config.cluster.nodes.emplace_back().id = NodeId(id);
    config.cluster.nodes.back().peer = {id == 1 ? own_host : "127.0.0.2", 9192};
  }
  return config;
}

topo::Plan two_cores() {
  topo::Plan plan;
  plan.cores = {{.core = 0}, {.core = 1}};
  return plan;
}

TEST(DatagramPlan, each_core_has_the_next_port_of_the_peer_address) {
  const std::string text = format_network_plan(with_lane(DatagramBackend::udp), two_cores(), false);
  EXPECT_NE(text.find("Datagram path       udp on lo "), std::string::npos) << text;
  EXPECT_NE(text.find("    1     0  any    127.0.0.1:9401\n"), std::string::npos) << text;
}

TEST(DatagramPlan, a_node_that_stays_on_tcp_says_why_and_what_helps) {
  Config alone = with_lane(DatagramBackend::udp);
  alone.cluster.nodes.clear();
  Config no_card = with_lane(DatagramBackend::dpdk);
  no_card.tuning.net.datagram_device = "ffff:ff:1f.7";
  no_card.tuning.net.datagram_address = "127.0.0.9";
  for (const auto& [config, word] :
       {std::pair{alone, "lists no other node"},
        std::pair{with_lane(DatagramBackend::udp, "::1"), "has no IPv4 address"},
        std::pair{with_lane(DatagramBackend::xdp), "lo is not an Ethernet interface"},
        std::pair{no_card, ""}}) {
    const DatagramPlan plan = plan_datagram_path(config, two_cores());
    const auto [cause, fix] = host::cause_and_fix(plan.why_not);
    EXPECT_EQ(plan.port, DatagramBackend::off);
    EXPECT_NE(cause.find(word), std::string::npos) << plan.why_not;
    EXPECT_FALSE(fix.empty()) << plan.why_not;
    EXPECT_NE(format_network_plan(config, two_cores(), false).find("uses only TCP: " + plan.why_not),
              std::string::npos);
  }
}

TEST(DatagramPlan, what_can_never_work_is_a_mistake_of_the_configuration) {
  const auto problems = [](const Config& config) {
    const Status status = validate(config);
    return status ? std::string() : status.error().message;
  };
  Config config = with_lane(DatagramBackend::dpdk);
  config.tuning.net.datagram_port = 0;
  EXPECT_NE(problems(config).find("requires tuning.net.datagram_device"), std::string::npos);
  EXPECT_NE(problems(config).find("datagram_port = 0 requires"), std::string::npos);
  config.tuning.net.datagram_address = "10.0.0.1/24";
  EXPECT_NE(problems(config).find("must be an IPv4 address"), std::string::npos);
}

}  // namespace
}  // namespace esc::app
