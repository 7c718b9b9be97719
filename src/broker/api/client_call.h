// Submits the catalog changes that a client has requested.
#pragma once

#include <memory>

#include "../admin/admin_call.h"

namespace esc::broker {

// Works like submit_admin_call(), for a call whose `request` is set. It records the client's identity, and
// audits the outcomes before `finish` runs.
void submit_client_call(Broker& broker, std::unique_ptr<AdminCall> call);

}  // namespace esc::broker
