// Gives the controller access to the parts of this node that it needs.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/controller/host.h"

namespace esc::broker {

class ReportExchange;
class ServiceRouter;

[[nodiscard]] controller::Host controller_host(CoreContext& context, ServiceRouter& services,
                                               const ReportExchange& reports);

}  // namespace esc::broker
