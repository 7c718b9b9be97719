// Checks that all nodes have the same catalog at the same index, whether it comes from their own replica of
// Raft group 0 or from another node.
#pragma once

#include <cstdint>
#include <map>

#include "esc/catalog/catalog.h"

namespace esc::escsim {

class CatalogHistory {
 public:
  // Returns false if another node has had a different catalog at that index.
  [[nodiscard]] bool add(const catalog::Catalog& catalog);
  [[nodiscard]] Index newest() const { return checksums_.empty() ? Index(0) : checksums_.rbegin()->first; }

 private:
  std::map<Index, std::uint32_t> checksums_;
};

}  // namespace esc::escsim
