// Framing of Kafka requests and responses. A frame is one message with its int32 size, header and body.
//
//   request   size | api key, version, correlation id, client id (always int16 length) [tagged fields] | body
//   response  size | correlation id [tagged fields] | body
//
// The size excludes its own four bytes. Header versions come from kApis.
#pragma once

#include <cstddef>
#include <cstdint>

#include "esc/wire/api.h"
#include "esc/wire/codec.h"
#include "esc/wire/types.h"
#include "esc/wire/writer.h"

namespace esc::wire {

inline constexpr std::size_t kSizePrefixBytes = 4;
inline constexpr std::int32_t kRequestBytesMin = 8;  // api key, version, correlation id

// Returns the message size from the four-byte prefix. Fails if it is below `bytes_min` or above `bytes_max`.
// The caller must then close the connection, because the rest of the stream cannot be trusted.
[[nodiscard]] Decoded<std::uint32_t> frame_size(ByteView prefix, std::uint32_t bytes_max,
                                                std::int32_t bytes_min = kRequestBytesMin);

// The header fields that the requests of all APIs share.
struct RequestHead {
  std::int16_t key = -1;
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  NullableString client_id{};
};
[[nodiscard]] Decoded<RequestHead> parse_head(ByteView frame);

struct Request {
  const ApiInfo* api = nullptr;
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  NullableString client_id{};
  ByteView body{};
  // False if the API is known but this version is not. The body must then not be decoded. For ApiVersions the
  // broker responds with a v0 body and UNSUPPORTED_VERSION (35); for other APIs it closes the connection.
  bool version_supported = false;
};

// Parses a request header. `frame` excludes the size prefix. Fails with Errc::unsupported for an unknown API
// key.
[[nodiscard]] Decoded<Request> parse_request(ByteView frame);

struct Response {
  std::int32_t correlation_id = 0;
  ByteView body{};
};
// Parses a response header, given the key and version of the request. `frame` excludes the size prefix.
[[nodiscard]] Decoded<Response> parse_response(ByteView frame, ApiKey key, std::int16_t version);

// Marks the start of a message in a Writer. Call begin_request() or begin_response(), encode the body, and
// then call end_message(). One writer can hold several messages.
struct MessageMark {
  std::byte* size_at = nullptr;  // location of the size prefix; null if the writer has overflowed
  std::size_t start_bytes = 0;
};
[[nodiscard]] MessageMark begin_response(Writer& writer, ApiKey key, std::int16_t version,
                                         std::int32_t correlation_id);
[[nodiscard]] MessageMark begin_request(Writer& writer, ApiKey key, std::int16_t version,
                                        std::int32_t correlation_id, NullableString client_id);
// Fills in the size prefix and flushes the message to the writer's Outlet, if it has one.
void end_message(Writer& writer, MessageMark mark);

// Writes a complete framed message. Check writer.overflowed() afterward.
template <class Message>
void encode_response(Writer& writer, const Message& message, std::int16_t version,
                     std::int32_t correlation_id) {
  static_assert(!Message::kIsRequest);
  const MessageMark mark = begin_response(writer, Message::kApi, version, correlation_id);
  encode(writer, message, version);
  end_message(writer, mark);
}
template <class Message>
void encode_request(Writer& writer, const Message& message, std::int16_t version, std::int32_t correlation_id,
                    NullableString client_id) {
  static_assert(Message::kIsRequest);
  const MessageMark mark = begin_request(writer, Message::kApi, version, correlation_id, client_id);
  encode(writer, message, version);
  end_message(writer, mark);
}

}  // namespace esc::wire
