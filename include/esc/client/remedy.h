// Classifies Kafka error codes by how a client should retry. All clients in this project share this table.
#pragma once

#include <cstdint>

#include "esc/wire/error_code.h"

namespace esc::client {

enum class Remedy : std::uint8_t {
  none,          // a retry would fail in the same way
  time,          // retry on the same node after a backoff
  another_node,  // refresh the metadata and retry on the node that it names
};

[[nodiscard]] Remedy remedy_for(wire::ErrorCode code);

// Returns true if the error is retriable. A retry is safe only if the request is idempotent.
[[nodiscard]] inline bool passes(wire::ErrorCode code) {
  return remedy_for(code) != Remedy::none;
}

}  // namespace esc::client
