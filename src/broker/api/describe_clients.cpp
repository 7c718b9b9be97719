// Handles DescribeClients, an escd extension that lists the clients of kafka.listen from all cores of this
// node.
#include "esc/wire/api/describe_clients.h"

#include "../core/every_core.h"
#include "../handlers.h"
#include "../requests/clients.h"
#include "../requests/respond.h"

namespace esc::broker {

void handle_describe_clients(Broker& broker, Request& request) {
  if (broker.request_manager().decode<wire::DescribeClientsRequest>(request) == nullptr) return;
  ask_every_core(
      broker.context().router(), [](Broker& target) { return target.clients().history(); },
      [&broker, &request](const auto& cores) {
        ClientHistory all;
        for (const auto& core : cores) all.add(core.answer);
        const Nanos now = broker.context().env().clock.now();
        const auto listed = all.listed(now);
        wire::DescribeClientsResponse response;
        response.uptime_ms = (now - broker.context().started_at()) / kMillisecond;
        response.clients = listed;
        response.dropped = static_cast<std::int64_t>(all.dropped());
        broker.request_manager().respond(request, response);
      });
}

}  // namespace esc::broker
