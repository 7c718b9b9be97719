// What the resources of REST v2 have in common: their media types, and how records are embedded.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "../call.h"
#include "../names.h"
#include "esc/async_client/read.h"

namespace esc::http::v2 {

// How keys and values stand in JSON: base64, as JSON of their own, or as text.
enum class Format : std::uint8_t { binary, json, text };
[[nodiscard]] std::string_view name_of(Format format);
[[nodiscard]] std::optional<Format> format_named(std::string_view name);
// Of "application/vnd.kafka.json.v2+json". Nothing: it names none.
[[nodiscard]] std::optional<Format> format_in(std::string_view media_type);

// Without records: application/vnd.kafka.v2+json, or what the client would rather have.
[[nodiscard]] ops::HttpResponse respond(const Call& call, const Json& json, unsigned status = 200);
// Records as a JSON array has them, up to the first that does not fit the format: `failure` says why.
struct Embedded {
  std::string list;
  std::size_t count = 0;
  std::optional<ApiError> failure;
};
[[nodiscard]] Embedded embed(const std::vector<async_client::ReadRecord>& records, Format format);
[[nodiscard]] ops::HttpResponse records_response(const Embedded& records, Format format);

}  // namespace esc::http::v2
