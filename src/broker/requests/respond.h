// Defines the RequestManager templates that handlers use to decode requests and send responses. This header
// is private to the broker module.
#pragma once

#include <algorithm>

#include "esc/broker/request_manager.h"
#include "esc/wire/message.h"

namespace esc::broker {

template <class Message>
const Message* RequestManager::decode(Request& request) {
  auto decoded = wire::decode<Message>(request.header.body, request.header.version, request.memory.arena());
  const auto room = request.memory.allocate<Message>(1);
  if (!decoded || room.data() == nullptr) {
    const bool too_small = decoded.has_value() || decoded.error().code == Errc::too_large;
    protocol_error(request, too_small ? "the request needs more memory than tuning.memory.request_bytes"
                                      : decoded.error().reason);
    return nullptr;
  }
  room[0] = *decoded;
  return room.data();
}

template <class Message>
void RequestManager::respond(Request& request, const Message& message) {
  if constexpr (requires { message.throttle_time_ms; }) {
    if (!context_.cluster().catalog().quotas().empty()) [[unlikely]] {
      Message told = message;
      told.throttle_time_ms = hold_up(request);
      return write_response(request, told);
    }
  }
  write_response(request, message);
}

template <class Message>
void RequestManager::write_response(Request& request, const Message& message) {
  wire::Writer writer(request.answer);
  wire::encode_response(writer, message, request.header.version, request.header.correlation_id);
  if (writer.overflowed())
    return protocol_error(request, "the response needs more memory than tuning.memory.fetch_bytes");
  release_frame(request);
  request.memory.release();
  complete(request);
}

}  // namespace esc::broker
