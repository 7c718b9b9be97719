// What the handlers of transactional producers share.
#pragma once

#include <string_view>

#include "esc/broker/broker.h"
#include "esc/wire/api/init_producer_id.h"

namespace esc::broker {

// Whether the client of the request may write in the name of this id, on this cluster.
[[nodiscard]] wire::ErrorCode check_transactional_id(CoreContext& context, const Request& request,
                                                     std::string_view id);
// InitProducerId with a transactional id.
void init_transactional_producer(Broker& broker, Request& request, const wire::InitProducerIdRequest& asked);

}  // namespace esc::broker
