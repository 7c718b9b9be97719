#include "catalog_follower.h"

#include <algorithm>

#include "../core/every_core.h"
#include "esc/catalog/placement.h"
#include "metadata_receiver.h"

namespace esc::broker {

void CatalogFollower::start() {
  ESC_ASSERT(!started());
  started_at_ = context_.env().clock.now();
  do_work(*started_at_);
  warn_if_nodes_differ();
}

std::uint32_t CatalogFollower::do_work(Nanos now) {
  status_ = feed_.status();
  if (!started()) return 0;
  // The level goes first. A command may need it, and a core with a current catalog trusts its level.
  if (status_.level > sent_level_) send_level();
  if (ready()) watch_age(now);
  const std::uint32_t updates = send_updates();
  if (context_.cluster().catalog().fence() != sent_fence_) send_fence();
  return updates;
}

// A core responds after it has applied the updates that were sent before.
void CatalogFollower::send_fence() {
  sent_fence_ = context_.cluster().catalog().fence();
  ask_every_core(
      context_.router(), [](CoreContext&) {},
      [this, fence = sent_fence_](const auto&) {
        notify_every_core(context_.router(),
                          [fence](CoreContext& target) { target.set_catalog_fence(fence); });
      });
}

void CatalogFollower::send_level() {
  const FeatureLevel level = sent_level_ = status_.level;
  ask_every_core(
      context_.router(), [level](CoreContext& target) { target.set_level(level); },
      [this, level](const auto&) { level_ = std::max(level_, level); });
}

std::uint32_t CatalogFollower::send_updates() {
  std::uint32_t count = 0;
  while (std::optional<catalog::Update> update = feed_.next(sent_)) {
    ++count;
    ESC_ASSERT(sent_ < update->index);
    sent_ = update->index;
    server_.add(*update);
    call_every_core<MetadataCall, &MetadataReceiver::receive>(
        context_.router(), *std::move(update),
        [this](const catalog::Update& done, const auto&) { applied_ = std::max(applied(), done.index); });
  }
  return count;
}

void CatalogFollower::watch_age(Nanos now) {
  if (!age_.look({.now = now,
                  .leader_known = status_.leader != NodeId(0),
                  .caught_up = status_.caught_up,
                  .committed_change = status_.newest,
                  .known = applied(),
                  .lagging = status_.lagging}))
    return;
  context_.log().info("catalog_current", {{"current", age_.current()}, {"index", status_.newest}});
  notify_every_core(context_.router(),
                    [current = age_.current()](CoreContext& target) { target.set_catalog_current(current); });
}

// Warns at startup if the configuration file lists other nodes than the catalog, which takes precedence.
// Addresses are not compared, because each node's own file defines its address.
void CatalogFollower::warn_if_nodes_differ() {
  const auto list = [](const std::vector<NodeRecord>& nodes) {
    std::string text;
    for (const NodeRecord& node : nodes)
      text += (text.empty() ? "" : " ") + std::to_string(node.node.value());
    return text;
  };
  const std::string configured = list(context_.options().nodes);
  const std::string in_force = list(catalog::listed_nodes(context_.cluster().catalog(), context_.options()));
  if (configured == in_force) return;
  context_.log().warn(
      "nodes_differ",
      {{"configured", std::string_view(configured)},
       {"in_force", std::string_view(in_force)},
       {"cause", "the membership was changed with esctl node, and the stored membership overrides the file"},
       {"fix", "no action is required; update cluster.nodes when you next edit the configuration file"}});
}

}  // namespace esc::broker
