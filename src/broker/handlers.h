// One handler per API, each in its own file under api/. A handler ends, at once or later, with
// RequestManager::respond, complete or protocol_error for its request.
#pragma once

#include "core/request_fields.h"
#include "esc/broker/broker.h"
#include "esc/wire/api.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// handle_<name> for each API of esc/wire/api.h.
#define ESC_DECLARE_HANDLER(name, ...) void handle_##name(Broker& broker, Request& request);
ESC_APIS(ESC_DECLARE_HANDLER)
#undef ESC_DECLARE_HANDLER

// Picks the handler; answers ApiVersions of unknown versions, closes on anything unsupported. What follows
// from the catalog may have to wait for it.
void handle_request(Broker& broker, Request& request);
void run_handler(Broker& broker, Request& request);

}  // namespace esc::broker
