#include "catalog_source.h"

#include <algorithm>

#include "esc/catalog/placement.h"
#include "esc/controller/controller.h"

namespace esc::broker {

void CatalogSource::set_controller(controller::Controller* local) {
  if (local_ != nullptr && context_.cluster().catalog().applied() != Index(0))
    remote_.inherit(local_->status().term);
  local_ = local;
}

// A replica that has caught up is right even if its index is lower, which a forced reconfiguration can cause.
bool CatalogSource::uses_local() const {
  return local_ != nullptr && (local_->committed().applied() >= layout_.index || local_->status().caught_up);
}

// Below feature level 5, in a cluster without moved Raft groups, the local replica is the only source.
bool CatalogSource::needs_controller(Nanos now) const {
  if (local_ == nullptr) return true;
  const catalog::Catalog& own = context_.cluster().catalog();
  const Placement* const placement = own.placement(catalog::kCatalogGroup);
  if (placement != nullptr && !placement->includes(context_.options().node)) return true;
  if (now - local_caught_up_at_ < RemoteCatalog::kFetchAfter) return false;
  const catalog::NodeReport* const report =
      reports_.of(context_.cluster().group(catalog::kCatalogGroup).leader);
  return !own.placements().empty() || (report != nullptr && report->catalog_index != Index(0));
}

void CatalogSource::do_work(Nanos now) {
  const catalog::FeedStatus local = local_ == nullptr ? catalog::FeedStatus() : local_->status();
  if (local.caught_up) local_caught_up_at_ = now;
  remote_.do_work(now,
                  {.follows_controller = needs_controller(now),
                   .local_term = local.term,
                   .oldest = context_.cluster().catalog().applied() == Index(0) ? layout_.index : Index(0)});
  warn_without_catalog(now);
}

// A replica logs its own reasons for waiting.
void CatalogSource::warn_without_catalog(Nanos now) {
  constexpr Nanos kWarnInterval = 10 * kSecond;
  if (warn_at_ == 0 || local_ != nullptr || context_.cluster().current()) warn_at_ = now + kWarnInterval;
  if (now < warn_at_) return;
  warn_at_ = now + 6 * kWarnInterval;
  context_.log().warn(
      "catalog_unavailable",
      {{"cause",
        "this node has no replica of Raft group 0 and cannot confirm the cluster metadata with its leader, "
        "so it "
        "serves no client"},
       {"fix", "start a majority of the nodes of Raft group 0, and check that this node can reach them"}});
}

std::optional<catalog::Update> CatalogSource::next(std::optional<Index> known) {
  std::optional<catalog::Update> update = uses_local() ? local_->next(known) : std::nullopt;
  if (context_.options().injected_bug == InjectedBug::older_catalog_loaded && uses_local() &&
      local_->committed().applied() < known)
    update = local_->next(std::nullopt);
  if (!update) update = remote_.next(known);
  if (update || known) return update;
  catalog::Update outline{.index = Index(0), .bytes = {}, .is_snapshot = true};
  catalog::Catalog(layout_).save(outline.bytes);
  return outline;
}

catalog::FeedStatus CatalogSource::status() const {
  const catalog::FeedStatus remote = remote_.status();
  // Only a move removes the replica, so the cluster has left the old feature levels even if the layout is
  // lost.
  const catalog::FeedStatus local =
      local_ == nullptr ? catalog::FeedStatus{.level = kFeatureLevelMin} : local_->status();
  catalog::FeedStatus status = remote.leader != NodeId(0) ? remote : local;
  status.level = std::max({local.level, remote.level, layout_.level});
  status.term = std::max({local.term, remote.term});
  status.lagging = remote.lagging;
  return status;
}

const catalog::Catalog& CatalogSource::newest() const {
  const catalog::Catalog* newest = &context_.cluster().catalog();
  for (const catalog::Catalog* each : {uses_local() ? &local_->committed() : nullptr, remote_.fetched()}) {
    if (each != nullptr && each->applied() >= newest->applied()) newest = each;
  }
  return *newest;
}

}  // namespace esc::broker
