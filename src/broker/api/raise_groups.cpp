// Handles RaiseGroups, an escd extension that increases the number of Raft groups.
#include "esc/wire/api/raise_groups.h"

#include "../requests/respond.h"
#include "client_call.h"
#include "handlers.h"

namespace esc::broker {

void handle_raise_groups(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::RaiseGroupsRequest>(request);
  if (asked == nullptr) return;
  const auto answer = [](Broker& origin, AdminCall& done) {
    wire::RaiseGroupsResponse response;
    response.error_code = done.admin_requests[0].outcome.code;
    response.error_message = done.admin_requests[0].outcome.message;
    origin.request_manager().respond(*done.request, response);
  };
  auto call = std::make_unique<AdminCall>(request, answer);
  call->admin_requests.emplace_back(catalog::RaiseRaftGroupCount{.groups = asked->groups});
  submit_client_call(broker, std::move(call));
}

}  // namespace esc::broker
