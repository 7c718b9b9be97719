// Encodes and decodes Kafka message bodies. message.h adds the size prefix and the header.
//
// decode() is safe on untrusted input. It bounds every length and checks array counts against the remaining
// bytes before it allocates. Trailing bytes are an error in a response and are ignored in a request.
//
// src/wire instantiates both functions for the request and response of every API in api.h. They are
// stateless, throw no exceptions and allocate only from the arena.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>

#include "esc/base/arena.h"
#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/wire/writer.h"

namespace esc::wire {

// The reason why decoding failed. `code` is one of:
//   torn         the input is truncated
//   corruption   an invalid length, a null in a non-nullable field, or trailing bytes
//   too_large    the arena is exhausted, or the message exceeds its size limit
//   unsupported  an unknown version or API key
struct DecodeError {
  Errc code = Errc::ok;
  const char* reason = "";   // static text
  std::size_t position = 0;  // byte offset in the input
};
template <class T>
using Decoded = std::expected<T, DecodeError>;

template <class Message>
[[nodiscard]] Decoded<Message> decode(ByteView body, std::int16_t version, Arena& arena);

// Appends the body. Sets writer.overflowed() if the buffer is too small or the version is unsupported.
template <class Message>
void encode(Writer& writer, const Message& message, std::int16_t version);

}  // namespace esc::wire
