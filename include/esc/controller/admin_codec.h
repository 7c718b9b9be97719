// Encodes and decodes the admin requests and outcomes that nodes exchange. The format is in
// docs/formats/peer.md.
#pragma once

#include <optional>

#include "esc/base/byte_codec.h"
#include "esc/catalog/admin_requests.h"

namespace esc::controller {

inline constexpr std::size_t kAdminRequestsMax = 1000;  // per message

void encode(const catalog::CatalogRequest::Asked& asked, ByteWriter& writer);
// Decodes an admin request. Returns nullopt if it is malformed or of a kind that only a later release
// supports. The `outcome` of the result is initialized with the request's topic id and partition count, which
// validation may overwrite.
[[nodiscard]] std::optional<catalog::CatalogRequest> decode_admin_request(ByteReader& reader);

void encode(catalog::AdminOutcome outcome, ByteWriter& writer);
// Decodes an outcome. Malformed input sets reader.failed().
[[nodiscard]] catalog::AdminOutcome decode_outcome(ByteReader& reader);

}  // namespace esc::controller
