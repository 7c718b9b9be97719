// Handles DescribeClients, an escd extension that lists the clients of kafka.listen from all cores of this
// node.
#include "esc/wire/api/describe_clients.h"

#include "../requests/clients.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {

void handle_describe_clients(Broker& broker, Request& request) {
  if (broker.request_manager().decode<wire::DescribeClientsRequest>(request) == nullptr) return;
  collect_clients(broker.context().router(), &Clients::history,
                  [&broker, &request](const ClientHistory& all) {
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
