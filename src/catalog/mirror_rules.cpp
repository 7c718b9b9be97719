#include "mirror_rules.h"

#include <algorithm>
#include <limits>

#include "esc/base/host_port.h"
#include "esc/base/text.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/topic_name.h"
#include "esc/settings/change.h"
#include "esc/settings/resolve.h"
#include "esc/settings/value.h"

namespace esc::catalog {
namespace {

constexpr std::size_t kMirrorsMax = 16;
constexpr std::size_t kMirrorNameMax = 64;
constexpr std::size_t kPatternsMax = 20'000;
constexpr std::size_t kSkipsMax = 1000;
constexpr std::int64_t kDeleteDelayMsMax = std::int64_t{365} * 24 * 3600 * 1000;

std::unexpected<Rejected> invalid_mirror(std::string message) {
  return rejected(wire::ErrorCode::invalid_request, std::move(message));
}

// The name of the credentials becomes part of a path, so it must not contain '/'.
bool is_plain_name(std::string_view name) {
  return name.size() <= kMirrorNameMax && topic_name_problem(name) == nullptr;
}

bool is_host_and_port(std::string_view address) {
  const auto split = split_host_port(address);
  return split && split->port > 0 && !address.contains('/');
}

// Returns null if the definition is valid.
const char* definition_problem(const Mirror& mirror) {
  if (!is_plain_name(mirror.name) || (!mirror.credentials.empty() && !is_plain_name(mirror.credentials)))
    return "the names of a mirror and of its credentials have 1 to 64 letters, digits, '.', '_' and '-'";
  if (!std::ranges::all_of(settings::words_of(mirror.source), is_host_and_port))
    return "the source must be HOST:PORT, or several of these with commas between them";
  if (mirror.bytes_per_second < 0 || mirror.delete_delay_ms < 0 || mirror.delete_delay_ms > kDeleteDelayMsMax)
    return "the rate must not be negative, and the delete delay must be 0 to 365 days";
  if (mirror.topics.included.size() > kPatternsMax || mirror.groups.included.size() > kPatternsMax)
    return "a mirror can have 20,000 patterns of each kind; combine names with '*'";
  return nullptr;
}

Validated create_mirror(const ValidationContext& context, const Catalog& master, const ChangeMirror& change) {
  Mirror mirror = change.mirror;
  if (const char* const problem = definition_problem(mirror)) return invalid_mirror(problem);
  const Mirror* const existing = master.find_mirror(mirror.name);
  if (existing != nullptr && existing->started())
    return rejected(wire::ErrorCode::duplicate_resource, "mirror " + mirror.name + " already exists");
  if (existing == nullptr && master.mirrors().size() >= kMirrorsMax)
    return rejected(wire::ErrorCode::policy_violation, "a cluster can have 16 mirrors; delete an unused one");
  if (context.options.authorization != settings::AuthorizationMode::on && !change.open)
    return rejected(wire::ErrorCode::policy_violation,
                    "this cluster does not enforce ACLs, so every client could read the copies; set "
                    "kafka.authorization=on, or add --open");
  mirror.id = Index(0);
  mirror.cluster_id.clear();
  mirror.paused = false;
  mirror.skips.clear();
  return command::SetMirror{std::move(mirror)};
}

Validated start_mirror(const ValidationContext& context, Mirror mirror, const std::string& cluster_id) {
  if (mirror.started() && mirror.cluster_id == cluster_id) return {};
  if (mirror.started() || cluster_id.empty())
    return invalid_mirror("a mirror is started once, with the cluster id of its source");
  if (cluster_id == context.options.cluster_id)
    return invalid_mirror("the source has the id of this cluster; a mirror needs another cluster");
  mirror.cluster_id = cluster_id;
  return command::SetMirror{std::move(mirror)};
}

// A promotion adds exclusions, so an excluded name can never be included again.
Validated alter_mirror(Mirror mirror, const Mirror& wanted) {
  if (!mirror.started() || mirror.promoted())
    return invalid_mirror("mirror " + mirror.name + " is promoted or not started; create another mirror");
  for (const auto& [filter, added] :
       {std::pair(&mirror.topics, &wanted.topics), std::pair(&mirror.groups, &wanted.groups)}) {
    for (const std::string& pattern : added->included) {
      if (matches_any(filter->excluded, pattern))
        return invalid_mirror(shown(pattern) + " is excluded or promoted; create another mirror for it");
      if (std::ranges::count(filter->included, pattern) == 0) filter->included.push_back(pattern);
    }
  }
  if (!wanted.source.empty()) mirror.source = wanted.source;
  if (!wanted.credentials.empty()) mirror.credentials = wanted.credentials;
  if (wanted.bytes_per_second >= 0) mirror.bytes_per_second = wanted.bytes_per_second;
  if (wanted.delete_delay_ms >= 0) mirror.delete_delay_ms = wanted.delete_delay_ms;
  mirror.copies_acls = mirror.copies_acls || wanted.copies_acls;
  mirror.copies_users = mirror.copies_users || wanted.copies_users;
  for (const Mirror::Skip& skip : wanted.skips) {
    std::erase_if(mirror.skips, [&](const Mirror::Skip& each) {
      return each.topic == skip.topic && each.partition == skip.partition;
    });
    if (mirror.skips.size() == kSkipsMax) mirror.skips.erase(mirror.skips.begin());
    mirror.skips.push_back(skip);
  }
  if (const char* const problem = definition_problem(mirror)) return invalid_mirror(problem);
  return command::SetMirror{std::move(mirror)};
}

Validated promote_mirror(FeatureLevel level, const Mirror& mirror, const Promotion& promotion) {
  if (promotion.gap < 0 || promotion.gap > kPromotionGapMax)
    return invalid_mirror("the gap must be 0 to " + std::to_string(kPromotionGapMax) + " offsets");
  const auto has_room = [](const NameFilter& filter, const NamePatterns& added) {
    return added == NamePatterns{"*"} || filter.excluded.size() + added.size() <= kPatternsMax;
  };
  if (!has_room(mirror.topics, promotion.topics) || !has_room(mirror.groups, promotion.groups))
    return invalid_mirror("the mirror already excludes 20,000 patterns; promote all that remains at once");
  const command::Promote promote{mirror.name, promotion};
  if (level < kLevelOfPromotionHolds) return promote;
  return command::PromoteWithHold{promote};
}

Validated resync_topic(const Catalog& master, const Mirror& mirror, const TopicId& id) {
  const Topic* const topic = master.find(id);
  if (topic == nullptr) return {};  // a retry
  if (topic->source.mirror != mirror.id || !topic->source.follows)
    return invalid_mirror("topic " + topic->name + " does not follow mirror " + mirror.name);
  return command::DeleteTopic{id};
}

Validated remove_mirror(const Catalog& master, const Mirror& mirror) {
  for (const auto& [name, topic] : master.topics()) {
    if (topic.source.mirror == mirror.id && topic.source.follows)
      return rejected(wire::ErrorCode::policy_violation,
                      "topic " + name + " still follows; run esctl mirror promote " + mirror.name + " first");
  }
  return command::DeleteMirror{mirror.name};
}

}  // namespace

Validated validate_mirror_change(const ValidationContext& context, const Catalog& master,
                                 const ChangeMirror& change) {
  using Action = wire::MirrorAction;
  if (change.action == Action::create) return create_mirror(context, master, change);
  const Mirror* const mirror = master.find_mirror(change.mirror.name);
  if (mirror == nullptr)
    return rejected(wire::ErrorCode::resource_not_found, "there is no mirror " + shown(change.mirror.name));
  switch (change.action) {
    case Action::start: return start_mirror(context, *mirror, change.mirror.cluster_id);
    case Action::pause:
    case Action::resume: {
      command::SetMirror command{*mirror};
      command.mirror.paused = change.action == Action::pause;
      return command;
    }
    case Action::alter: return alter_mirror(*mirror, change.mirror);
    case Action::record_round: {
      if (!mirror->runs() || change.mirror.complete_at < 0) return {};
      command::SetMirror command{*mirror};
      command.mirror.complete_at = change.mirror.complete_at;
      return command;
    }
    case Action::promote: return promote_mirror(context.level, *mirror, change.promotion);
    case Action::resync: return resync_topic(master, *mirror, change.topic);
    case Action::remove: return remove_mirror(master, *mirror);
    default: return invalid_mirror("the action is unknown");
  }
}

// Compaction that the source has just turned on may be a mistake, so it waits like the deletion of records.
Validated update_copy(const ValidationContext& context, const Mirror& mirror, const Topic& topic,
                      const TopicId& source_id, Settings overrides) {
  const auto compacts = [&](const Settings& given) {
    return resolve(context.options.topic_defaults, given).cleanup_compact;
  };
  // The replication factor belongs to this cluster.
  if (const std::string* const factor = find_setting(topic.overrides, kTopicFactorKey))
    overrides.emplace_back(kTopicFactorKey, *factor);
  TopicSource source{.mirror = mirror.id, .id = source_id};
  source.compacts_from =
      compacts(topic.overrides) ? topic.source.compacts_from : context.now + mirror.delete_delay_ms;
  if (!compacts(overrides) || source.compacts_from <= context.now) source.compacts_from = 0;
  if (topic.source.follows && overrides == topic.overrides &&
      source.compacts_from == topic.source.compacts_from)
    return {};
  return command::UpdateCopy{topic.id, std::move(overrides), source};
}

Result<Settings> overrides_of_copy(const TopicSettings& defaults, const Settings& settings) {
  TopicSettings unlimited = defaults;
  unlimited.message_bytes_limit = std::numeric_limits<std::int32_t>::max();  // resolve() applies the limit
  std::vector<ConfigChange> changes;
  for (const auto& [name, value] : settings) changes.push_back({.key = name, .value = value});
  return settings::change_topic(unlimited, {}, changes, false);
}

std::unexpected<Rejected> is_following(const Catalog& master, const Topic& topic) {
  const Mirror* const mirror = master.find_mirror(topic.source.mirror);
  const std::string name = mirror != nullptr ? mirror->name : "NAME";
  return rejected(wire::ErrorCode::policy_violation,
                  "topic " + topic.name + " is a copy that follows mirror " + name +
                      "; change it in the source cluster, or run esctl mirror promote " + name);
}

}  // namespace esc::catalog
