#include "config_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "esc/controller/controller.h"
#include "esc/settings/policy.h"
#include "esc/settings/value.h"

namespace esc::escsim {
namespace {

// The model has its own copy of each key's rule, so that it also detects a wrong row in the settings table.
enum class EditRule : std::uint8_t { retention, minimum, limit };

struct DrawnKey {
  std::string_view name;
  EditRule rule;
  std::array<std::int64_t, 3> values;  // in ascending order, where -1 means no limit
};

constexpr std::int64_t kDayMs = 86'400'000;
constexpr std::int64_t kEnforced = std::to_underlying(settings::AuthorizationMode::on);
constexpr std::size_t kRetentionKey = 0;
constexpr std::array<DrawnKey, ConfigFiles::kKeys> kDrawnKeys = {{
    {"topics.retention_ms", EditRule::retention, {3 * kDayMs, 30 * kDayMs, -1}},
    {"topics.retention_bytes", EditRule::retention, {kGiB, 2 * kGiB, -1}},
    {"tuning.consumer_groups.offsets_retention_ms",
     EditRule::retention,
     {3 * kDayMs, 7 * kDayMs, 30 * kDayMs}},
    {"kafka.authorization", EditRule::minimum, {0, 1, kEnforced}},
    {"tuning.limits.topics_max", EditRule::limit, {100, 10'000, 20'000}},
}};

const settings::NodeKey& table_row(std::size_t key) {
  static const auto rows = [] {
    std::array<const settings::NodeKey*, ConfigFiles::kKeys> found{};
    for (std::size_t i = 0; i < found.size(); ++i) {
      found[i] = settings::find_overriding_key(kDrawnKeys[i].name);
      ESC_ASSERT(found[i] != nullptr && has_base_value(*found[i]));
    }
    return found;
  }();
  return *rows[key];
}

std::int64_t or_built_in(std::size_t key, std::optional<std::int64_t> value) {
  static const settings::NodeSettings built_in;
  return value.value_or(table_row(key).field.number(built_in));
}

std::int64_t safer(std::int64_t a, std::int64_t b) {
  return a == -1 || b == -1 ? -1 : std::max(a, b);
}

std::optional<std::int64_t> stored_value(std::size_t key, const catalog::Settings& stored) {
  const std::string* const text = settings::find_setting(stored, kDrawnKeys[key].name);
  if (text == nullptr) return std::nullopt;
  return table_row(key).field.number(settings::with_base_values({}, stored));
}

}  // namespace

ConfigFiles::ConfigFiles(World& world, Prng prng) : world_(world), prng_(prng) {
  for (std::size_t key = 0; key < kKeys; ++key) goal_[key] = draw(key);
  for (std::uint32_t number = 1; number <= world.scenario.nodes; ++number) members_.emplace(number);
}

// --- the files ---

// Enforcement would deny all clients before the ACL administrator has created their ACLs.
std::optional<std::int64_t> ConfigFiles::draw(std::size_t key) {
  if (prng_.chance(1, 4)) return std::nullopt;
  const bool denies = kDrawnKeys[key].rule == EditRule::minimum && !enforces_acls_;
  return kDrawnKeys[key].values[prng_.below(denies ? 2 : 3)];
}

// Returns true if the rules never let this node's retention become the base value.
bool ConfigFiles::may_have_short_retention(NodeId node) const {
  if (history_.empty()) return false;
  return !policy_.files.contains(node) || (!world_.scenario.nodes_change && node != NodeId(1));
}

void ConfigFiles::edit(const Host& host, bool has_blank_disk) {
  std::vector<File>& files = handed_[host.node()];
  // The model cannot tell whether the cluster takes such an edit before or after it grows.
  if (!files.empty() && host.booted_as() == Role::alone) return;
  const bool is_new = !history_.empty() && (has_blank_disk || !members_.contains(host.node()));
  File file = files.empty() ? File() : files.back();
  for (std::size_t key = 0; key < kKeys; ++key) {
    if (is_new && prng_.chance(2, 3)) {
      file[key] = prng_.chance(1, 2) ? std::nullopt : std::optional(kDrawnKeys[key].values[0]);
    } else if (files.empty() || prng_.chance(1, 6)) {
      file[key] = draw(key);
    } else if (prng_.chance(1, 2)) {
      file[key] = goal_[key];
    }
  }
  // The main topic has the default retention, so the audit misses records if any node applies this value.
  if (may_have_short_retention(host.node()) && prng_.chance(1, 3)) file[kRetentionKey] = 1000 + host.number();
  files.push_back(file);
  std::string text;
  for (std::size_t key = 0; key < kKeys; ++key)
    if (file[key]) text += fmt::format(" {}={}", kDrawnKeys[key].name, *file[key]);
  world_.trace.event(host.name(), "its file has{}", text.empty() ? " no policy keys" : text);
}

void ConfigFiles::apply(NodeId node, broker::BrokerOptions& options) const {
  const File& file = handed_.at(node).back();
  for (std::size_t key = 0; key < kKeys; ++key) {
    table_row(key).field.set_number(options, or_built_in(key, file[key]));
    if (file[key]) options.written_keys.push_back(kDrawnKeys[key].name);
  }
}

// --- the model ---

// The controller proposes a policy only after it has applied the previous one, so the model sees each of
// them. A change of the members may follow in the same iteration, but it cannot precede.
void ConfigFiles::follow(const catalog::Catalog& catalog) {
  if (catalog.applied() <= followed_) return;
  followed_ = catalog.applied();
  if (catalog.has_policy() && !history_.contains(catalog.policy_index())) {
    if (history_.empty()) begin_adoption(catalog.policy());
    for (const auto& [node, stored] : catalog.policy().files) {
      File file;
      for (std::size_t key = 0; key < kKeys; ++key) file[key] = stored_value(key, stored);
      if (!std::ranges::contains(handed_[node], file))
        return world_.model.fail(fmt::format("the catalog has a file that node {} never had", node.value()));
      take(node, file);
    }
    for (std::size_t key = 0; key < kKeys; ++key) follow_all_files(key);
    if (!policy_.awaited.empty()) world_.model.probes().hit(Probe::file_awaited);
    world_.trace.event("policy", "base values at index {}: {}", catalog.policy_index().value(), policy_.base);
    history_[catalog.policy_index()] = policy_;
  }
  for (const NodeId node : catalog.nodes().removed) {
    policy_.files.erase(node);
    policy_.awaited.erase(node);
  }
  if (catalog.nodes().nodes.empty()) return;
  members_.clear();
  for (const NodeRecord& member : catalog.nodes().nodes) members_.insert(member.node);
}

// The first node of a growing cluster adopts alone, unless it has restarted as a member before.
void ConfigFiles::begin_adoption(const catalog::Policy& first) {
  const bool was_alone = world_.scenario.grows_after > 0 && first.files.size() + first.awaited.size() == 1;
  policy_.awaited = was_alone ? std::set{NodeId(1)} : members_;
}

void ConfigFiles::take(NodeId node, const File& file) {
  const bool was_awaited = policy_.awaited.erase(node) > 0;
  const auto [entry, is_first] = policy_.files.try_emplace(node, file);
  const File before = std::exchange(entry->second, file);
  for (std::size_t key = 0; key < kKeys; ++key) {
    const std::int64_t merged = safer(policy_.base[key], or_built_in(key, file[key]));
    if (was_awaited) {
      policy_.base[key] = merged;
    } else if (is_first && merged != policy_.base[key]) {
      world_.model.probes().hit(Probe::joined_file_ignored);
    } else if (before[key] != file[key]) {
      take_edit(key, file[key]);
    }
  }
}

void ConfigFiles::take_edit(std::size_t key, std::optional<std::int64_t> value) {
  const bool is_shared = std::ranges::all_of(members_, [&](NodeId member) {
    const auto file = policy_.files.find(member);
    return (file == policy_.files.end() ? std::nullopt : file->second[key]) == value;
  });
  const EditRule rule = kDrawnKeys[key].rule;
  std::int64_t& base = policy_.base[key];
  if (is_shared && (value || rule == EditRule::limit)) {
    if (members_.size() > 1 && base != or_built_in(key, value)) world_.model.probes().hit(Probe::edit_shared);
    base = or_built_in(key, value);
  } else if (is_shared || (value && rule == EditRule::retention)) {
    base = safer(base, or_built_in(key, value));
  }
}

void ConfigFiles::follow_all_files(std::size_t key) {
  std::int64_t merged = policy_.base[key];
  for (const NodeId member : members_) {
    const auto file = policy_.files.find(member);
    const std::optional<std::int64_t> value = file == policy_.files.end() ? std::nullopt : file->second[key];
    if (!value || safer(policy_.base[key], *value) == policy_.base[key]) return;
    merged = safer(merged, *value);
  }
  policy_.base[key] = merged;
}

// --- the checks ---

std::int64_t ConfigFiles::weakest(std::size_t key, NodeId node, const Policy& policy,
                                  const catalog::Catalog& catalog) const {
  const std::optional<std::int64_t> own = handed_.at(node).back()[key];
  // The node that completes an edit of all files applies it at startup.
  const auto agrees = [&](const auto& file) {
    if (file.first == node) return file.second[key] != own;
    return file.second[key] == own || !catalog.policy().files.contains(file.first);
  };
  if (own && policy.files.contains(node) && std::ranges::all_of(policy.files, agrees)) return *own;
  const bool is_awaited =
      policy.awaited.contains(node) && std::ranges::contains(catalog.policy().awaited, node);
  const bool own_applies = is_awaited || kDrawnKeys[key].rule == EditRule::minimum;
  return own_applies ? safer(policy.base[key], or_built_in(key, own)) : policy.base[key];
}

void ConfigFiles::observe(const Host& host, broker::Broker& broker) {
  const broker::CoreContext& context = broker.context();
  const catalog::Catalog& catalog = context.cluster().catalog();
  if (broker.controller() != nullptr) follow(broker.controller()->committed());
  follow(catalog);
  if (context.options().authorization == settings::AuthorizationMode::on) enforces_acls_ = true;
  if (!catalog.has_policy() || !context.cluster().current() || world_.model.failed()) return;
  const auto policy = history_.find(catalog.policy_index());
  if (policy == history_.end()) return world_.model.fail("the model has missed a change of the policy");
  for (std::size_t key = 0; key < kKeys; ++key) {
    if (kDrawnKeys[key].rule == EditRule::limit) continue;
    const std::int64_t used = table_row(key).field.number(context.options());
    const std::int64_t allowed = weakest(key, host.node(), policy->second, catalog);
    if (safer(used, allowed) != used)
      world_.model.fail(fmt::format("{} uses {}={}, which is weaker than the files allow ({})", host.name(),
                                    kDrawnKeys[key].name, used, allowed));
  }
}

std::string ConfigFiles::unsettled(const std::vector<std::unique_ptr<Host>>& hosts) const {
  if (!world_.model.has_fences()) return {};  // below feature level 5, each node uses its own file
  const broker::BrokerOptions* first = nullptr;
  for (const auto& host : hosts) {
    if (!members_.contains(host->node())) continue;
    if (!host->running()) continue;  // the final outage
    const File& file = handed_.at(host->node()).back();
    if (const auto taken = policy_.files.find(host->node());
        taken == policy_.files.end() || taken->second != file)
      return "the cluster has not taken the file of " + host->name();
    for (const auto& shard : host->shards()) {
      const broker::CoreContext& context = shard->broker().context();
      for (std::size_t key = 0; key < kKeys; ++key) {
        const std::int64_t own = kDrawnKeys[key].rule == EditRule::minimum ? file[key].value_or(0) : 0;
        const std::int64_t used = table_row(key).field.number(context.static_options());
        if (const std::int64_t required = safer(policy_.base[key], own); used != required)
          return fmt::format("{} uses {}={} instead of {}", host->name(), kDrawnKeys[key].name, used,
                             required);
      }
      if (first == nullptr) first = &context.options();
      for (const settings::NodeKey& key : settings::node_keys()) {
        if (has_base_value(key) && !key.file_is_minimum &&
            settings::value_of<settings::NodeSettings>(key, context.options()) !=
                settings::value_of<settings::NodeSettings>(key, *first))
          return fmt::format("{} has a different value of {}", host->name(), key.file_key);
      }
    }
  }
  return {};
}

}  // namespace esc::escsim
