#include "esc/broker/core_context.h"

#include <algorithm>

#include "esc/catalog/placement.h"
#include "esc/catalog/policy.h"
#include "esc/catalog/replication_factor.h"
#include "esc/controller/catalog_lease.h"
#include "settings.h"

namespace esc::broker {
namespace {

std::vector<NodeRecord> known_nodes(const BrokerOptions& options) {
  std::vector<NodeRecord> nodes = options.nodes;
  if (nodes.empty())
    nodes.push_back({.node = options.node, .host = options.advertised_host, .port = options.advertised_port});
  for (NodeRecord& node : nodes) {
    if (node.node == options.node) node.rack = options.rack;
  }
  return nodes;
}

}  // namespace

CoreContext::CoreContext(io::Env env, obs::LogSource log, obs::Scope& metrics, const BrokerOptions& options,
                         Router& router)
    : env_(env),
      log_(log),
      metrics_(metrics),
      denials_(log, env.clock, metrics_.denials, /*list_only=*/false),
      omissions_(log, env.clock, metrics_.denials, /*list_only=*/true),
      limits_(log, metrics),
      audit_(log, env.clock, metrics_.audit_dropped, metrics_.audit_missing),
      router_(router),
      file_options_(static_cast<const catalog::NodeOptions&>(options)),
      file_values_(options.file_values()),
      static_options_(options),
      options_(options),
      cluster_(options.topic_defaults, router.group_table(), known_nodes(options), options.node),
      knows_clients_(std::ranges::any_of(options.listener_rules,
                                         [](const ListenerRules& rules) {
                                           return rules.requires_authentication || rules.takes_certificates;
                                         })),
      started_at_(env.clock.now()) {
  audit_.configure(options.audit, options.audit_topic);
  cluster_.raise_group_count(options.groups);
  cluster_.set_current(options.nodes.size() <= 1);
}

void CoreContext::add_group(replica::RaftGroup& group) {
  router_.add_replica(group.id(), group);
  local_groups_.insert(std::ranges::upper_bound(local_groups_, group.id(), {}, &replica::RaftGroup::id),
                       &group);
  inform(group);
}

void CoreContext::remove_group(RaftGroupId id) {
  router_.remove_replica(id);
  std::erase_if(local_groups_, [id](const replica::RaftGroup* group) { return group->id() == id; });
}

void CoreContext::raise_group_count(catalog::RaftGroupCount count) {
  ESC_ASSERT(count.groups <= static_options_.groups_capacity() &&
             count.groups - count.later == options_.first_groups());
  options_.groups = count.groups;
  options_.later_groups = count.later;
  cluster_.raise_group_count(count.groups);
}

std::size_t CoreContext::replication_factor() const {
  std::size_t most = 0;
  for (RaftGroupId id(0); id.value() < cluster_.group_count(); ++id)
    most = std::max(most, catalog::placed_count(cluster_.catalog(), cluster_.nodes().size(), id));
  const std::size_t factor = catalog::replication_factor(cluster_.catalog());
  return factor == 0 ? most : std::min(most, factor);
}

void CoreContext::set_level(FeatureLevel level) {
  cluster_.set_level(level);
  inform_groups();
}

void CoreContext::set_catalog_current(bool current) {
  cluster_.set_current(current);
  inform_groups();
}

void CoreContext::set_catalog_fence(Fence fence) {
  catalog_state_.fence = fence;
  inform_groups();
}

// The core has applied the catalog that the lease names, but the other cores may not have yet.
void CoreContext::set_lease_until(Nanos until) {
  catalog_state_.lease_until = until;
  if (catalog_state_.fence == cluster_.catalog().fence())
    catalog_state_.confirmed_at = until - controller::CatalogLease::kLasts;
  inform_groups();
}

void CoreContext::set_node_states(const std::vector<replica::CatalogState::Node>& nodes) {
  catalog_state_.nodes = nodes;
  inform_groups();
}

void CoreContext::inform(replica::RaftGroup& group) const {
  replica::CatalogState state = options_.nodes.size() > 1 ? catalog_state_ : replica::CatalogState();
  state.level = cluster_.level();
  state.current =
      cluster_.current() || group.id() == catalog::kCatalogGroup;  // which stores the catalog itself
  group.set_catalog_state(state);
}

void CoreContext::inform_groups() {
  for (replica::RaftGroup* const group : local_groups_) inform(*group);
}

bool CoreContext::is_secured() const {
  const bool enforces = options_.authorization == settings::AuthorizationMode::on;
  return (knows_clients_ || enforces) && !options_.serves_cut_off;
}

bool CoreContext::adopt_settings() {
  const obs::LogLevel log_level = options_.log_level;
  const catalog::Catalog& catalog = cluster_.catalog();
  ++settings_version_;
  static_cast<settings::NodeSettings&>(static_options_) = catalog::static_settings(catalog, file_options_);
  static_cast<settings::NodeSettings&>(options_) =
      resolve(static_options_, catalog::dynamic_settings(catalog, options_.node));
  if (options_.enforces_without_catalog && catalog.applied() == Index(0))
    options_.authorization = settings::AuthorizationMode::on;
  if (is_controller_core()) {
    log_settings(log_, static_options_, catalog, reported_settings_);
    log_base_values(log_, file_values_, static_options_, reported_base_);
  }
  audit_.configure(options_.audit, options_.audit_topic);
  if (options_.log_level != log_level) log_.set_level(options_.log_level);
  return cluster_.set_defaults(options_.topic_defaults);
}

void CoreContext::set_advertised_port(std::uint16_t port) {
  options_.advertised_port = port;
  cluster_.set_nodes(known_nodes(options_));
}

}  // namespace esc::broker
