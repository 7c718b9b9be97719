#include "client_call.h"

#include "../admin/admin_audit.h"
#include "../admin/controller_client.h"
#include "../cluster/redirect.h"
#include "esc/broker/broker.h"

namespace esc::broker {
namespace {

void finish_client_call(Broker& broker, AdminCall& call) {
  if (!call.validate_only) audit_admin_requests(broker.context(), call.client, call.admin_requests);
  call.finish(broker, call);
}

}  // namespace

void submit_client_call(Broker& broker, std::unique_ptr<AdminCall> call) {
  CoreContext& context = broker.context();
  call->client = call->request->client();
  if (depends_on_catalog(context, *call->request))
    call->authorization_known = context.cluster().authorization_changed_at();
  // The call may take long and has its own copies of the data. Only Metadata reads its request again.
  if (!call->automatic) broker.request_manager().release_frame(*call->request);
  Router& router = context.router();
  router.call<&ControllerClient::change_catalog, &finish_client_call>(kControllerCore, std::move(call));
}

}  // namespace esc::broker
