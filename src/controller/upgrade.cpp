#include "upgrade.h"

#include <algorithm>

#include "esc/base/fields.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/policy.h"
#include "esc/catalog/policy_differences.h"
#include "esc/peer/services.h"

namespace esc::controller {
namespace {

constexpr Nanos kLookInterval = 100 * kMillisecond;
constexpr Nanos kReportInterval = 2 * kSecond;

}  // namespace

std::uint32_t Upgrade::do_work(Nanos now, FeatureLevel known) {
  if (now >= next_look_ || !admin_requests_.empty()) look(now);
  if (host_.injected_bug == InjectedBug::level_raised_early)
    group_.raise_level(group_.level_max(host_.options.node));
  if (is_new()) {
    look(now);  // the nodes that just elected the leader are connected now
    if (is_new()) group_.raise_level(std::min(group_.begun_at(), level_of_seen()));
  }
  // Keep the first entry, which identifies the Raft log as new.
  group_.keep_whole_log(group_.core().commit_index() == Index(0) || is_new());
  if (now >= next_report_) notify(now);
  return respond(known);
}

bool Upgrade::is_new() const {
  return master_.applied() == Index(0) && group_.level() < group_.begun_at() &&
         group_.level() < level_of_seen();
}

// --- feature levels that the nodes support ---------------------------------------------------------

void Upgrade::look(Nanos now) {
  next_look_ = now + kLookInterval;
  const NodeId self = host_.options.node;
  looked_.clear();
  for (const NodeRecord& record : catalog::listed_nodes(master_, host_.options)) {
    const auto known = std::ranges::find(nodes_, record.node, &NodeFeatureLevel::node);
    looked_.push_back(known != nodes_.end() ? *known : NodeFeatureLevel{.node = record.node});
    if (record.node == self || host_.linked(record.node))
      looked_.back() = {record.node, host_.level_max(record.node), now};
  }
  if (looked_.empty()) looked_.push_back({self, group_.level_max(self), now});
  std::swap(nodes_, looked_);
}

// Reports the feature levels of disconnected nodes. A leader that started after a node went down has no other
// source for them.
void Upgrade::notify(Nanos now) {
  next_report_ = now + kReportInterval;
  if (nodes_.size() < 2) return;
  reported_.clear();
  ByteWriter writer(reported_);
  for (const NodeFeatureLevel& node : nodes_) {
    if (node.seen_at == now || node.level_max == FeatureLevel(0)) continue;
    write_fields(writer, node.node, node.level_max, (now - node.seen_at) / kMillisecond);
  }
  if (reported_.empty()) return;
  for (const NodeFeatureLevel& node : nodes_) {
    if (group_.linked(node.node))
      host_.rpc.notify({group_.id(), node.node}, {.kind = peer::kServiceLevels}, reported_);
  }
}

void Upgrade::on_heard(ByteView payload) {
  const Nanos now = host_.env.clock.now();
  ByteReader reader(payload);
  while (!reader.failed() && !reader.at_end()) {
    const NodeId node(reader.number<std::uint32_t>());
    const FeatureLevel level_max(reader.number<std::uint16_t>());
    const auto ago_ms = reader.number<std::int64_t>();
    const auto known = std::ranges::find(nodes_, node, &NodeFeatureLevel::node);
    if (reader.failed() || known == nodes_.end() || ago_ms < 0 || ago_ms > now / kMillisecond) continue;
    const Nanos seen_at = now - ago_ms * kMillisecond;
    if (known->level_max == FeatureLevel(0) || seen_at > known->seen_at) *known = {node, level_max, seen_at};
  }
}

FeatureLevel Upgrade::level_of_seen() const {
  FeatureLevel level = kFeatureLevelMax;
  for (const NodeFeatureLevel& node : nodes_) {
    if (node.level_max != FeatureLevel(0)) level = std::min(level, node.level_max);
  }
  return level;
}

std::string Upgrade::describe_blockers(FeatureLevel level) const {
  std::string who;
  for (const NodeFeatureLevel& node : nodes_) {
    if (node.level_max >= level) continue;
    who += (who.empty() ? "node " : "; node ") + std::to_string(node.node.value());
    who += node.level_max == FeatureLevel(0) ? " is down, so its highest supported feature level is unknown"
                                             : " runs a release that supports feature level " +
                                                   std::to_string(node.level_max.value()) + " at most";
  }
  return who;
}

// --- admin requests --------------------------------------------------------------------------------

std::uint32_t Upgrade::respond(FeatureLevel known) {
  std::uint32_t work = 0;
  while (!admin_requests_.empty() &&
         (!admin_requests_.front().finalize || apply_change(admin_requests_.front(), known))) {
    FeatureLevelRequest& admin_request = admin_requests_.pop_front();
    admin_request.nodes = nodes_;
    if (!admin_request.finalize) review_policy(admin_request);
    admin_request.complete();
    ++work;
  }
  return work;
}

// Finalizes the upgrade or rejects the request. Returns false while the change is in progress.
bool Upgrade::apply_change(FeatureLevelRequest& admin_request, FeatureLevel known) {
  const FeatureLevel wanted = group_.level_max(host_.options.node);
  if (!group_.leading()) {
    admin_request.code = wire::ErrorCode::not_controller;
    admin_request.message = kNotController;
    return true;
  }
  if (known >= wanted) return true;
  if (const std::string who = describe_blockers(wanted); !who.empty()) {
    admin_request.code = wire::ErrorCode::policy_violation;
    admin_request.message =
        who + ". Start this release on every node, or decommission lost nodes with esctl node remove";
    return true;
  }
  if (!admin_request.is_proposed && wanted >= kLevelOfPolicy) review_policy(admin_request);
  if (admin_request.code != wire::ErrorCode::none) return true;
  admin_request.is_proposed = true;
  group_.raise_level(wanted);
  return false;
}

void Upgrade::review_policy(FeatureLevelRequest& admin_request) const {
  if (group_.level() >= kLevelOfPolicy) return;
  catalog::FileValues files = catalog::reported_files(master_, host_.options, host_.reports());
  std::vector<std::string> differences = catalog::preview_adoption(master_, files).differences;
  const std::size_t known = differences.size();
  for (const NodeFeatureLevel& node : nodes_) {
    if (!admin_request.finalize || !files.try_emplace(node.node).second) continue;
    differences.push_back("node " + std::to_string(node.node.value()) +
                          " is down; if its configuration has a longer retention, stricter access or higher "
                          "limits, all nodes use them when it returns");
  }
  // The catalog also has the dynamic settings of the nodes that are down.
  const std::vector<std::string> obstacles = catalog::preview_adoption(master_, files).obstacles;
  const bool is_blocked = !obstacles.empty();
  differences.insert(differences.end(), obstacles.begin(), obstacles.end());
  if (admin_request.finalize && !differences.empty() && (is_blocked || !admin_request.confirmed)) {
    // esctl retries POLICY_VIOLATION (44) for a while, because a node may be about to report its file.
    admin_request.code = is_blocked                    ? wire::ErrorCode::invalid_request
                         : differences.size() == known ? wire::ErrorCode::invalid_config
                                                       : wire::ErrorCode::policy_violation;
    admin_request.message = is_blocked ? "the nodes have dynamic settings that cannot be merged"
                                       : "the nodes' settings may differ; to confirm, add --yes";
  }
  admin_request.differences = std::move(differences);
}

}  // namespace esc::controller
