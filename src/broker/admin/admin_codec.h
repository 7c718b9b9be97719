// Orders and their outcomes as nodes tell each other: docs/formats/peer.md.
#pragma once

#include <optional>

#include "admin_requests.h"
#include "esc/base/byte_codec.h"

namespace esc::broker {

void encode(const CatalogRequest::Asked& asked, ByteWriter& writer);
// Nothing: it is of a later release, or broken. Its outcome echoes what was asked until it is judged.
[[nodiscard]] std::optional<CatalogRequest> decode_admin_request(ByteReader& reader);

void encode(AdminOutcome outcome, ByteWriter& writer);
// What does not decode leaves the reader failed.
[[nodiscard]] AdminOutcome decode_outcome(ByteReader& reader);

}  // namespace esc::broker
