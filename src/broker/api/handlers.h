// Declares the handler of each Kafka API. A handler must finish its request,
// immediately or later, with RequestManager::respond(), complete() or protocol_error().
#pragma once

#include "../core/request_fields.h"
#include "esc/broker/broker.h"
#include "esc/wire/api.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// Declares handle_<name> for each API in esc/wire/api.h.
#define ESC_DECLARE_HANDLER(name, ...) void handle_##name(Broker& broker, Request& request);
ESC_APIS(ESC_DECLARE_HANDLER)
#undef ESC_DECLARE_HANDLER

// Dispatches a request to its handler. An unsupported API or version closes the connection, except that
// ApiVersions always gets a response. A request that depends on the cluster metadata may first wait until
// this node has caught up.
void handle_request(Broker& broker, Request& request);
void run_handler(Broker& broker, Request& request);

}  // namespace esc::broker
