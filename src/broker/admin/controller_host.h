// Gives the controller access to the parts of this node that it needs.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/controller/host.h"

namespace esc::broker {

class ReportExchange;

[[nodiscard]] controller::Host controller_host(CoreContext& context, peer::Rpc& rpc,
                                               const ReportExchange& reports);

}  // namespace esc::broker
