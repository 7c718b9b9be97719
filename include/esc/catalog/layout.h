// The part of the catalog that a node needs in order to find the others. A node without a replica of Raft
// group 0 has no catalog on its disk, so it saves only this (docs/formats/catalog.md, "Layout file").
//
// The functions do no I/O.
#pragma once

#include <map>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/feature_level.h"
#include "esc/base/node_record.h"
#include "esc/base/placement.h"
#include "esc/base/result.h"

namespace esc::catalog {

struct Layout {
  Index index{};  // of the catalog from which it was taken
  FeatureLevel level{};
  NodeList nodes{};
  std::map<RaftGroupId, Placement> placements{};
  bool operator==(const Layout&) const = default;
};

[[nodiscard]] std::vector<std::byte> encode_layout(const Layout& layout);
[[nodiscard]] Result<Layout> decode_layout(ByteView bytes);

}  // namespace esc::catalog
