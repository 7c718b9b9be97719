#include "catalog_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "esc/base/crc32c.h"
#include "esc/controller/catalog_lease.h"
#include "world/host.h"

namespace esc::escsim {
namespace {

void check_removed_nodes(Model& model, const catalog::Catalog& newest) {
  for (const NodeId node : newest.nodes().removed) {
    for (const auto& [group, placement] : newest.placements()) {
      if (model.is_member(group, node))
        model.fail(fmt::format("node {} has left the cluster, but is still a member of Raft group {}",
                               node.value(), group.value()));
    }
  }
}

}  // namespace

bool CatalogHistory::add(const catalog::Catalog& catalog) {
  drained_.insert(catalog.draining().begin(), catalog.draining().end());
  if (catalog.applied() == Index(0)) return true;  // a saved layout
  if (!catalog.placements().empty())
    raft_groups_ = std::max(raft_groups_, catalog.placements().rbegin()->first.value() + 1);
  std::vector<std::byte> bytes;
  catalog.save(bytes);
  const std::uint32_t checksum = crc32c(bytes);
  return checksums_.try_emplace(catalog.applied(), checksum).first->second == checksum;
}

void CatalogHistory::add_applied_by_leader(Index index, Nanos now) {
  if (applied_.empty() || index > applied_.rbegin()->second) applied_[now] = index;
}

Index CatalogHistory::applied_before(Nanos time) const {
  const auto next = applied_.lower_bound(time);
  return next == applied_.begin() ? Index(0) : std::prev(next)->second;
}

void Observer::observe_lease() {
  constexpr Nanos kClockErrorMax = 10 * kMillisecond;
  broker::CoreContext& context = host_.shards().front()->broker().context();
  const Index index = context.cluster().catalog().applied();
  if (const replica::RaftGroup* const own = host_.group(catalog::kCatalogGroup);
      own != nullptr && own->leading())
    world_.catalogs.add_applied_by_leader(index, world_.clock.now());
  const Nanos until = context.lease_until();
  if (std::exchange(catalog_seen_.lease_until, until) == until) return;
  const Nanos age = context.env().clock.since_boot() - (until - controller::CatalogLease::kLasts);
  if (index < world_.catalogs.applied_before(world_.clock.now() - age - kClockErrorMax))
    world_.model.fail(fmt::format("{} holds a lease without the changes that preceded it", host_.name()));
}

void Observer::observe_catalog() {
  const broker::ClusterView& cluster = host_.shards().front()->broker().context().cluster();
  const Index index = cluster.catalog().applied();
  if (index > world_.catalogs.newest()) {
    check_removed_nodes(world_.model, cluster.catalog());
    const catalog::Topic* const topic = cluster.catalog().find(kRecreatedTopic);
    world_.model.recreated_topic_is(topic == nullptr ? std::nullopt : std::optional(topic->id));
    world_.cleanup.observe(cluster.catalog(), world_.clock.now());
  }
  if (std::exchange(catalog_seen_.index, index) != index && !world_.catalogs.add(cluster.catalog()))
    world_.model.fail(fmt::format("{} has a different catalog at index {}", host_.name(), index.value()));
  // A replica may catch up with a leader that has just been deposed.
  if (cluster.current() && !std::exchange(catalog_seen_.was_current, true) &&
      host_.group(catalog::kCatalogGroup) == nullptr && index < catalog_seen_.newest_at_boot)
    world_.model.fail(fmt::format("{} serves clients with a catalog from before its start", host_.name()));
}

void Observer::observe_fence(const replica::RaftGroup& group, Seen& seen) {
  if (group.id() == catalog::kCatalogGroup) world_.model.reached_level(group.level());
  const Fence fence =
      world_.model.committed_fence(group.id(), group.commit_index(), group.catalog_fence(), host_.node());
  if (std::exchange(seen.fence, fence) != fence && group.leading() && group.id() != catalog::kCatalogGroup)
    world_.moment(host_, Moment::fenced);
  const auto is_below = [fence](const auto& shard) {
    return shard->broker().context().cluster().catalog().fence() < fence;
  };
  if (group.leading() && std::ranges::any_of(host_.shards(), is_below))
    world_.model.fail(fmt::format("{} leads Raft group {} with a catalog below the fence", host_.name(),
                                  group.id().value()));
}

void Observer::observe_cleanup(const replica::RaftGroup& group) {
  const auto seen = seen_.find(group.id());
  for (const replica::Partition* const partition : group.partitions()) {
    if (partition->identity().topic == kAdjustedTopic)
      world_.cleanup.observe(host_.name(), group, *partition,
                             seen == seen_.end() ? Index(0) : seen->second.commit, world_.clock.now());
  }
}

// docs/guarantees.md: "A node stops serving within two seconds if it can reach a node with newer metadata".
// The third second allows for the delays of the network and of the event loops.
void Observer::check_catalog_lag(const std::vector<std::unique_ptr<Host>>& hosts) {
  constexpr Nanos kLagMax = 3 * kSecond;
  if (!host_.running() || host_.starting()) return;
  const broker::Broker& broker = host_.shards().front()->broker();
  const broker::ClusterView& cluster = broker.context().cluster();
  Index reachable;
  for (const auto& other : hosts) {
    if (!other->running() || other->starting() || other->paused() ||
        broker.report_of(other->node()) == nullptr || world_.network.blocked(other->number(), host_.number()))
      continue;
    const broker::ClusterView& theirs = other->shards().front()->broker().context().cluster();
    if (theirs.current() && (theirs.level() >= kLevelOfFences || !theirs.catalog().placements().empty()))
      reachable = std::max(reachable, theirs.catalog().applied());
  }
  SeenCatalog& seen = catalog_seen_;
  if (host_.paused() || !cluster.current() ||
      std::min(seen.awaited, reachable) <= cluster.catalog().applied()) {
    seen.awaited = reachable;
    seen.awaited_since = world_.clock.now();
  }
  if (world_.clock.now() - seen.awaited_since > kLagMax)
    world_.model.fail(fmt::format("{} serves clients with a lagging catalog", host_.name()));
}

}  // namespace esc::escsim
