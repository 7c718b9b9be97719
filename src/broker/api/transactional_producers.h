// Functions shared by the request handlers for transactional producers.
#pragma once

#include <string_view>

#include "esc/broker/broker.h"
#include "esc/wire/api/init_producer_id.h"

namespace esc::broker {

// Returns NONE if the client has Write permission on the transactional id, and otherwise the error for the
// client.
[[nodiscard]] wire::ErrorCode check_transactional_id(CoreContext& context, const Request& request,
                                                     std::string_view id);
// Handles an InitProducerId request that has a transactional id.
void init_transactional_producer(Broker& broker, Request& request, const wire::InitProducerIdRequest& asked);

}  // namespace esc::broker
