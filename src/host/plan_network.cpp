// The settings of the group "network".
#include <algorithm>

#include "esc/base/quantity.h"
#include "esc/base/units.h"
#include "plan_builder.h"

namespace esc::host {
namespace {

constexpr std::int64_t kModerationMicrosecondsMax = 8;

void plan_card(PlanBuilder& plan, const std::string& card) {
  const bool latency = plan.target.goal == TuningGoal::latency;
  const auto parameter = [&](const std::string& key) {
    return plan.identified({.kind = Location::Kind::card, .path = card, .key = key},
                           "/sys/class/net/" + card + "/ifindex");
  };
  for (const std::string ring : {"rx-ring", "tx-ring"}) {
    const std::int64_t most =
        parse_integer(plan.machine.read(parameter(ring + "-max")).value_or("")).value_or(0);
    plan.add(card + " " + ring, parameter(ring),
             at_least(std::min<std::int64_t>(most, latency ? 1024 : 4096)),
             {"A full ring drops packets, which TCP must retransmit.",
              "Many drivers take the link down for a few seconds during the change."});
  }
  if (!latency)
    return plan.remark(card + " interrupt moderation", SettingState::skipped,
                       "only the latency profile changes it");
  const Purpose purpose{"Interrupt moderation holds received packets back.",
                        "The card raises more interrupts, which costs CPU time."};
  const auto shortened = [](const std::string& current) {
    return std::to_string(std::min(parse_integer(current).value_or(0), kModerationMicrosecondsMax));
  };
  plan.add(card + " adaptive-rx", parameter("adaptive-rx"), exactly("0"), purpose);
  plan.add(card + " rx-usecs", parameter("rx-usecs"), shortened, purpose);
}

}  // namespace

void plan_network(PlanBuilder& plan) {
  for (const char* name :
       {"net.core.somaxconn", "net.ipv4.tcp_max_syn_backlog", "net.core.netdev_max_backlog"})
    plan.sysctl(name, at_least(4096),
                {"A short queue drops packets when all clients reconnect after a failover.",
                 "Their queues can also grow."});
  for (const char* name :
       {"net.core.rmem_max", "net.core.wmem_max", "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem"})
    plan.sysctl(name, at_least(16 * kMiB),
                {"Small socket buffers limit replication and large fetches.",
                 "Their sockets can also use more memory."});
  plan.sysctl("net.ipv4.tcp_slow_start_after_idle", exactly("0"),
              {"After a pause, slow start adds round trips to a large batch.",
               "Their connections also resume at full speed."});
  if (!plan.require_dedicated_host("network cards")) return;
  for (const std::string& card : plan.network_cards()) plan_card(plan, card);
}

}  // namespace esc::host
