// The media types and record encodings that all REST v2 handlers share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "../call.h"
#include "../names.h"
#include "esc/async_client/read.h"

namespace esc::http::v2 {

// The encoding of keys and values in a body: base64, embedded JSON or a plain string.
enum class Format : std::uint8_t { binary, json, text };
[[nodiscard]] std::string_view name_of(Format format);
[[nodiscard]] std::optional<Format> format_named(std::string_view name);
// Returns the format in a media type such as "application/vnd.kafka.json.v2+json", or nullopt if it has none.
[[nodiscard]] std::optional<Format> format_in(std::string_view media_type);

// Builds a response without records. Its type is application/vnd.kafka.v2+json unless the client prefers
// another.
[[nodiscard]] ops::HttpResponse respond(const Call& call, const Json& json, unsigned status = 200);
// A list of records, encoded as the items of a JSON array. Encoding stops at the first record that cannot be
// represented in the requested Format, and `failure` then holds the reason.
struct Embedded {
  std::string list;
  std::size_t count = 0;
  std::optional<ApiError> failure;
};
[[nodiscard]] Embedded embed(const std::vector<async_client::ReadRecord>& records, Format format);
[[nodiscard]] ops::HttpResponse records_response(const Embedded& records, Format format);

}  // namespace esc::http::v2
