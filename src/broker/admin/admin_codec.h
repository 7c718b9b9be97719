// Encodes and decodes the admin requests and outcomes that nodes exchange. The format is in
// docs/formats/peer.md.
#pragma once

#include <optional>

#include "admin_requests.h"
#include "esc/base/byte_codec.h"

namespace esc::broker {

void encode(const CatalogRequest::Asked& asked, ByteWriter& writer);
// Returns nullopt if the request is malformed or comes from a later release. Until validation, the outcome
// holds the topic id and partition count of the request.
[[nodiscard]] std::optional<CatalogRequest> decode_admin_request(ByteReader& reader);

void encode(AdminOutcome outcome, ByteWriter& writer);
// Decodes an outcome. Malformed input sets reader.failed().
[[nodiscard]] AdminOutcome decode_outcome(ByteReader& reader);

}  // namespace esc::broker
