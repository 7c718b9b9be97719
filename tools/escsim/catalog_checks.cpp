#include "catalog_checks.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "esc/base/crc32c.h"
#include "host.h"

namespace esc::escsim {

bool CatalogHistory::add(const catalog::Catalog& catalog) {
  std::vector<std::byte> bytes;
  catalog.save(bytes);
  const std::uint32_t checksum = crc32c(bytes);
  return checksums_.try_emplace(catalog.applied(), checksum).first->second == checksum;
}

void Host::observe_catalog() {
  const broker::ClusterView& cluster = shards().front()->broker().context().cluster();
  const Index index = cluster.catalog().applied();
  if (std::exchange(catalog_seen_.index, index) != index && !cluster.catalog().placements().empty() &&
      !world_.catalogs.add(cluster.catalog()))
    world_.model.fail(fmt::format("{} has a different catalog at index {}", name_, index.value()));
  // A replica may catch up with a leader that has just been deposed.
  if (cluster.current() && !std::exchange(catalog_seen_.was_current, true) &&
      group(catalog::kCatalogGroup) == nullptr && index < catalog_seen_.newest_at_boot)
    world_.model.fail(fmt::format("{} serves clients with a catalog from before its start", name_));
}

}  // namespace esc::escsim
