#include "esc/catalog/validation.h"

#include <algorithm>
#include <cstring>
#include <expected>
#include <map>
#include <optional>
#include <set>

#include "esc/base/quantity.h"
#include "esc/base/text.h"
#include "esc/catalog/moves.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/quota_keys.h"
#include "esc/catalog/raft_group_sizing.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/splits.h"
#include "esc/catalog/topic_name.h"
#include "esc/catalog/user_change.h"
#include "esc/settings/change.h"
#include "esc/settings/policy.h"
#include "esc/settings/value.h"
#include "mirror_rules.h"
#include "new_partitions.h"

namespace esc::catalog {
namespace {

// Extra capacity, so that internal topics such as __esctl_canary can be created at the limits.
constexpr std::size_t kInternalTopics = 20;
constexpr std::size_t kInternalPartitions = 1000;

constexpr std::string_view kClusterWide = " is a cluster-wide setting; change it without specifying a node";

// Returns an error message if the additional topics and partitions would exceed a limit, or else an empty
// string.
std::string over_limits(const ValidationContext& context, const Catalog& master, const std::string& name,
                        std::size_t topics, std::size_t partitions) {
  const bool internal = is_internal_topic(name);
  const std::size_t topics_max = context.options.topics_max + (internal ? kInternalTopics : 0);
  const std::size_t partitions_max = context.options.partitions_max + (internal ? kInternalPartitions : 0);
  if (master.topics().size() + topics > topics_max) {
    context.on_limit(Limit::topics, "topic " + name);
    return "the number of topics would exceed tuning.limits.topics_max (" +
           std::to_string(context.options.topics_max) + "); delete topics or raise the limit";
  }
  if (master.partition_count() + partitions > partitions_max) {
    context.on_limit(Limit::partitions, "topic " + name);
    return "the number of partitions would exceed tuning.limits.partitions_max (" +
           std::to_string(context.options.partitions_max) + ", with " +
           std::to_string(master.partition_count()) + " in use); delete topics or raise the limit";
  }
  return {};
}

// Returns the first topic whose name equals `name` when '.' and '_' are interchangeable from position `at`,
// or null. The search follows only prefixes that exist.
const std::string* colliding_topic(const Catalog& master, std::string name, std::size_t at = 0) {
  const auto& topics = master.topics();
  at = name.find_first_of("._", at);
  if (at == std::string::npos) {
    const auto found = topics.find(name);
    return found == topics.end() ? nullptr : &found->first;
  }
  for (const char c : {'.', '_'}) {
    name[at] = c;
    const std::string_view beginning = std::string_view(name).substr(0, at + 1);
    const auto first = topics.lower_bound(beginning);
    if (first == topics.end() || !first->first.starts_with(beginning)) continue;
    if (const std::string* found = colliding_topic(master, name, at + 1)) return found;
  }
  return nullptr;
}

bool has_latency_budget(const Settings& overrides) {
  const std::string* const value = find_setting(overrides, settings::kLatencyBudgetKey);
  return value != nullptr && parse_milliseconds(*value) > 0;
}

Status check_topic_budget(const Catalog& master, const Settings& before, const Settings& after) {
  if (has_latency_budget(before) || !has_latency_budget(after)) return {};
  const auto others = std::ranges::count_if(
      master.topics(), [](const auto& named) { return has_latency_budget(named.second.overrides); });
  if (std::cmp_less(others, kTopicBudgetsMax)) return {};
  return fail(Errc::too_large, "at most " + std::to_string(kTopicBudgetsMax) + " topics can have " +
                                   std::string(settings::kLatencyBudgetKey) +
                                   "; remove it from a topic that esctl cluster status lists, or set it for "
                                   "the nodes with esctl config set");
}

std::unexpected<Rejected> no_such_topic(wire::ErrorCode code = wire::ErrorCode::unknown_topic_or_partition) {
  return rejected(code, "no such topic");
}

std::unexpected<Rejected> no_such_raft_group() {
  return rejected(wire::ErrorCode::resource_not_found,
                  "no such Raft group has started; see esctl cluster placement");
}

struct Validator {
  const ValidationContext& context;
  const Catalog& master;
  AdminOutcome& outcome;  // receives the values that the request did not specify

  Validated operator()(const CreateTopic& admin_request) const;
  Validated operator()(const DeleteTopic& admin_request) const;
  Validated operator()(const AddPartitions& admin_request) const;
  Validated operator()(const ConfigureTopic& admin_request) const;
  Validated operator()(const ConfigureOwner& admin_request) const;
  Validated operator()(const ChooseLeader& admin_request) const;
  Validated operator()(const RaiseRaftGroupCount& admin_request) const;
  Validated operator()(const ChangeUser& admin_request) const;
  Validated operator()(const RemoveUser& admin_request) const;
  Validated operator()(const ChangeAcls& admin_request) const;
  Validated operator()(const ChangeQuota& admin_request) const;
  Validated operator()(const EndSession& admin_request) const;
  Validated operator()(const MoveReplicas& admin_request) const;
  Validated operator()(const SplitRaftGroup& admin_request) const;
  Validated operator()(const ChangeMirror& admin_request) const {
    return validate_mirror_change(context, master, admin_request);
  }
  Validated operator()(const CopyTopic& admin_request) const;
  Validated operator()(const CopyAccess& admin_request) const {
    return validate_access_copy(context, master, admin_request.change);
  }

  [[nodiscard]] Validated add_partitions(const Topic& topic, std::int32_t added) const;
  [[nodiscard]] std::vector<NodeId> replicas(RaftGroupId group) const {
    return replicas_of(master, nodes_of(master, context.options).nodes, group);
  }
};

TopicId new_topic_id(Prng& prng) {
  TopicId id{};
  for (std::size_t i = 0; i < id.size(); i += 8) {
    const std::uint64_t random = prng.next();
    std::memcpy(id.data() + i, &random, sizeof random);
  }
  id[6] = (id[6] & std::byte{0x0f}) | std::byte{0x40};  // RFC 4122, version 4
  id[8] = (id[8] & std::byte{0x3f}) | std::byte{0x80};
  return id;
}

Validated Validator::operator()(const CreateTopic& admin_request) const {
  if (const char* problem = topic_name_problem(admin_request.topic))
    return rejected(wire::ErrorCode::invalid_topic, problem);
  if (master.find(std::string_view(admin_request.topic)) != nullptr)
    return rejected(wire::ErrorCode::topic_already_exists,
                    "topic " + admin_request.topic + " already exists");
  // The message is Kafka's, because tools match it.
  if (const std::string* other = colliding_topic(master, admin_request.topic)) {
    return rejected(wire::ErrorCode::invalid_topic,
                    "Topic '" + admin_request.topic + "' collides with existing topic: " + *other);
  }
  const std::int32_t count =
      admin_request.partitions == -1 ? context.options.default_partitions : admin_request.partitions;
  if (count < 1)
    return rejected(wire::ErrorCode::invalid_partitions, "the number of partitions must be at least 1");
  if (std::string problem = requested_factor_problem(context, master, admin_request); !problem.empty())
    return rejected(wire::ErrorCode::invalid_replication_factor, std::move(problem));
  if (std::string over =
          over_limits(context, master, admin_request.topic, 1, static_cast<std::size_t>(count));
      !over.empty())
    return rejected(wire::ErrorCode::policy_violation, std::move(over));
  std::vector<ConfigChange> settings;
  for (const auto& [key, value] : admin_request.settings) settings.push_back({.key = key, .value = value});
  auto overrides = settings::change_topic(context.options.topic_defaults, {}, settings, false);
  if (!overrides) return rejected(wire::ErrorCode::invalid_config, std::move(overrides.error().message));
  if (const Status status = check_topic_budget(master, {}, *overrides); !status)
    return rejected(wire::ErrorCode::invalid_config, status.error().message);
  settings::adopt_new_defaults(*overrides);
  Topic topic{
      .id = new_topic_id(context.prng), .name = admin_request.topic, .overrides = *std::move(overrides)};
  adopt_requested_factor(context, master, admin_request.replication_factor, topic);
  topic.partitions = assign_partitions(context, master, topic, count, admin_request.replication_factor);
  outcome.id = topic.id;
  outcome.partitions = count;
  return command::CreateTopic{std::move(topic)};
}

Validated Validator::operator()(const DeleteTopic& admin_request) const {
  const bool by_id = admin_request.topic.empty();
  const Topic* topic =
      by_id ? master.find(admin_request.id) : master.find(std::string_view(admin_request.topic));
  if (topic == nullptr)
    return no_such_topic(by_id ? wire::ErrorCode::unknown_topic_id
                               : wire::ErrorCode::unknown_topic_or_partition);
  if (topic->source.follows) return is_following(master, *topic);
  outcome.id = topic->id;
  if (by_id) outcome.topic = topic->name;
  return command::DeleteTopic{topic->id};
}

Validated defeats_window(const Topic& topic, std::string_view effect) {
  return rejected(
      wire::ErrorCode::policy_violation,
      "topic " + topic.name + " drops duplicates, and " + std::string(effect) +
          ", so the record would be stored twice. When no producer will repeat an earlier record, "
          "set dedup.window.ms=-1, make this change, and set dedup.window.ms again");
}

Validated Validator::operator()(const AddPartitions& admin_request) const {
  const Topic* topic = master.find(std::string_view(admin_request.topic));
  if (topic == nullptr) return no_such_topic();
  if (topic->source.follows) return is_following(master, *topic);
  const auto existing = static_cast<std::int32_t>(topic->partitions.size());
  if (admin_request.total <= existing) {
    return rejected(wire::ErrorCode::invalid_partitions,
                    "topic " + admin_request.topic + " has " + std::to_string(existing) +
                        " partitions; the new total must be larger (partitions cannot be removed)");
  }
  if (resolve(context.options.topic_defaults, topic->overrides).dedup_window_ms > 0)
    return defeats_window(*topic, "more partitions would send a repeated event id to another partition");
  return add_partitions(*topic, admin_request.total - existing);
}

Validated Validator::add_partitions(const Topic& topic, std::int32_t added) const {
  if (std::string over = over_limits(context, master, topic.name, 0, static_cast<std::size_t>(added));
      !over.empty())
    return rejected(wire::ErrorCode::policy_violation, std::move(over));
  return command::AddPartitions{topic.id, assign_partitions(context, master, topic, added)};
}

Validated Validator::operator()(const CopyTopic& admin_request) const {
  const Mirror* const mirror = master.find_mirror(admin_request.mirror);
  if (mirror == nullptr || !mirror->runs() || !mirror->topics.selects(admin_request.topic))
    return rejected(wire::ErrorCode::resource_not_found, "the mirror does not copy this topic now");
  auto overrides = overrides_of_copy(context.options.topic_defaults, admin_request.settings);
  if (!overrides) return rejected(wire::ErrorCode::invalid_config, std::move(overrides.error().message));
  const Topic* const topic = master.find(std::string_view(admin_request.topic));
  if (topic != nullptr && mirror->reverse && topic->id == admin_request.reclaimed && !topic->source.follows)
    return update_copy(context, *mirror, *topic, admin_request.source_id, *std::move(overrides));
  if (topic == nullptr || topic->source.mirror != mirror->id || topic->source.id != admin_request.source_id) {
    Validated created = (*this)(CreateTopic{admin_request.topic, std::max(admin_request.partitions, 0)});
    if (!created) return created;
    Topic& copy = std::get<command::CreateTopic>(**created).topic;
    copy.overrides = *std::move(overrides);
    copy.source = {.mirror = mirror->id, .id = admin_request.source_id};
    return command::CreateCopy{std::move(copy)};
  }
  const auto existing = static_cast<std::int32_t>(topic->partitions.size());
  if (admin_request.partitions > existing) return add_partitions(*topic, admin_request.partitions - existing);
  return update_copy(context, *mirror, *topic, admin_request.source_id, *std::move(overrides));
}

// Removes the confirmation of fewer replicas from the changes, and returns whether they had it.
bool take_confirmation(SettingsChange& wanted) {
  return std::erase_if(wanted.changes, [](const ConfigChange& change) {
           return change.key == kReduceReplicasKey && change.value == "true";
         }) > 0;
}

// Removes the changes of a topic's own replication factor, and returns the resulting factor or 0. A request
// that replaces all settings keeps the factor, because clients do not see it among them.
Result<std::size_t> take_own_factor(SettingsChange& wanted, std::size_t factor) {
  for (const ConfigChange& change : wanted.changes) {
    if (change.key != kTopicFactorKey) continue;
    const bool removes = change.operation == ConfigChange::Operation::remove;
    const std::int64_t value = removes ? 0 : parse_integer(settings::trimmed(change.value)).value_or(0);
    if (!removes &&
        (change.operation != ConfigChange::Operation::set || !settings::is_replication_factor(value)))
      return fail(Errc::invalid_argument, change.key + " must be set to 3 or 5");
    factor = static_cast<std::size_t>(value);
  }
  std::erase_if(wanted.changes, [](const ConfigChange& change) { return change.key == kTopicFactorKey; });
  return factor;
}

Validated Validator::operator()(const ConfigureTopic& admin_request) const {
  const Topic* topic = master.find(std::string_view(admin_request.topic));
  if (topic == nullptr) return no_such_topic();
  if (topic->source.follows) return is_following(master, *topic);
  SettingsChange wanted = admin_request.wanted;
  const bool may_reduce = take_confirmation(wanted);
  const auto factor = take_own_factor(wanted, own_factor(topic->overrides));
  if (!factor) return rejected(wire::ErrorCode::invalid_config, factor.error().message);
  auto changed = settings::change_topic(context.options.topic_defaults, topic->overrides, wanted.changes,
                                        wanted.replaces_all);
  if (!changed) return rejected(wire::ErrorCode::invalid_config, std::move(changed.error().message));
  if (const Status status = check_topic_budget(master, topic->overrides, *changed); !status)
    return rejected(wire::ErrorCode::invalid_config, status.error().message);
  const TopicSettings before = resolve(context.options.topic_defaults, topic->overrides);
  const TopicSettings after = resolve(context.options.topic_defaults, *changed);
  if (before.dedup_window_ms > 0 && after.dedup_window_ms > 0 && before.dedup_id != after.dedup_id)
    return defeats_window(*topic, "another dedup.id would give a repeated record another event id");
  std::erase_if(*changed, [](const auto& setting) { return setting.first == kTopicFactorKey; });
  if (*factor != 0) changed->emplace_back(kTopicFactorKey, std::to_string(*factor));
  if (std::string problem = topic_factor_problem(master, context.options, *topic, *changed); !problem.empty())
    return rejected(wire::ErrorCode::invalid_config, std::move(problem));
  if (!may_reduce && reduces_replicas(master, context.options, *topic, *changed)) {
    return rejected(
        wire::ErrorCode::policy_violation,
        "a lower replication factor deletes replicas; to confirm, add --yes to esctl topic alter, or "
        "set reduce.replicas=true in the same request");
  }
  return command::SetOverrides{topic->id, *std::move(changed)};
}

// Returns an error message if a node setting cannot have this new value, or else an empty string.
std::string node_value_problem(const ValidationContext& context, const Catalog& master,
                               const SettingsOwner& owner, std::string_view key, std::string_view wanted) {
  if (const Status status = check_against_file(context.file_options, key, wanted); !status)
    return status.error().message;
  const settings::NodeKey& known = *settings::find_node_key(key);
  if (is_policy(known) && !owner.name.empty()) return std::string(known.name) + std::string(kClusterWide);
  if (context.level < known.dynamic_since) {
    return std::string(known.name) +
           " cannot be changed dynamically until you run esctl cluster upgrade "
           "--finalize; set " +
           std::string(known.file_key) + " in the configuration files and restart the nodes";
  }
  const NodeOptions& options = context.options;
  const auto may_authenticate = [&options](const auto& named) {
    const User& user = named.second;
    return is_administrator(options, user) && !user.locked && !user.credentials.empty();
  };
  const std::string* const before = find_setting(master.settings_of(owner), key);
  const bool starts_enforcing =
      key == kAuthorizationKey && wanted == "on" && (before == nullptr || *before != wanted);
  if (starts_enforcing && !context.token_may_administer &&
      std::ranges::none_of(master.users(), may_authenticate)) {
    return "no user would be able to manage ACLs; create an administrator first with esctl user create NAME "
           "--administrator";
  }
  return {};
}

// Returns an error message if this change of the planner's settings is invalid, or else an empty string.
std::string planner_problem(const ValidationContext& context, const Catalog& master,
                            const SettingsOwner& owner, const Settings& after, bool may_reduce) {
  const std::size_t factor = replication_factor(after);
  if (factor == 0 && owner == settings_of_all_nodes() && !master.draining().empty())
    return "a node is being decommissioned, which needs the replication factor; wait until that has finished";
  if (factor == 0 || factor == replication_factor(master)) return {};
  return factor_problem(master, context.options, factor, may_reduce);
}

Validated Validator::operator()(const ConfigureOwner& admin_request) const {
  const SettingsOwner& owner = admin_request.owner;
  const bool of_group = owner.type == kResourceGroup;
  SettingsChange wanted = admin_request.wanted;
  const bool may_reduce = !of_group && take_confirmation(wanted);
  const Settings& before = master.settings_of(owner);
  const bool known =
      of_group || owner.name.empty() ||
      std::ranges::any_of(nodes_of(master, context.options).nodes, [&](const NodeRecord& node) {
        return std::to_string(node.node.value()) == owner.name;
      });
  if (!known) return rejected(wire::ErrorCode::invalid_request, "there is no node " + shown(owner.name));
  if (before.empty() && master.settings().size() >= kSettingsOwnersMax) {
    context.on_limit(Limit::settings, (of_group ? "consumer group " : "node ") + owner.name);
    return rejected(wire::ErrorCode::policy_violation,
                    "at most " + std::to_string(kSettingsOwnersMax) +
                        " consumer groups and nodes can have dynamic settings; remove unused settings");
  }
  auto changed = of_group ? settings::change_group(context.options.group_defaults, before, wanted.changes,
                                                   wanted.replaces_all)
                          : settings::change_node(context.file_options, context.file_options.file_settings,
                                                  before, wanted.changes, wanted.replaces_all);
  if (!changed) return rejected(wire::ErrorCode::invalid_config, std::move(changed.error().message));
  for (const ConfigChange& change : wanted.changes) {
    const std::string* const value = of_group ? nullptr : find_setting(*changed, change.key);
    if (value == nullptr) continue;
    if (std::string problem = node_value_problem(context, master, owner, change.key, *value);
        !problem.empty())
      return rejected(wire::ErrorCode::invalid_config, std::move(problem));
  }
  if (std::string problem = planner_problem(context, master, owner, *changed, may_reduce); !problem.empty())
    return rejected(wire::ErrorCode::invalid_config, std::move(problem));
  return command::SetSettings{owner, *std::move(changed)};
}

Validated Validator::operator()(const ChooseLeader& admin_request) const {
  const Topic* const topic = master.find(std::string_view(admin_request.topic));
  if (topic == nullptr || admin_request.partition < 0 ||
      static_cast<std::size_t>(admin_request.partition) >= topic->partitions.size())
    return rejected(wire::ErrorCode::unknown_topic_or_partition, {});
  LeaderPreference wanted{.group = topic->partitions[static_cast<std::size_t>(admin_request.partition)].group,
                          .nodes = admin_request.nodes};
  if (wanted.nodes == replicas(wanted.group)) return {};
  if (const Placement* const placement = master.placement(wanted.group); placement && placement->moving()) {
    return rejected(wire::ErrorCode::reassignment_in_progress,
                    "the partition's Raft group is being moved; wait until the move has ended");
  }
  return command::SetLeaderPreference{std::move(wanted)};
}

// The count can only increase, because Raft groups never merge.
Validated Validator::operator()(const RaiseRaftGroupCount& admin_request) const {
  const RaftGroupCount now = group_count(master, context.options);
  const auto wanted = static_cast<std::uint32_t>(std::max(admin_request.groups, 0));
  if (wanted == now.groups) return {};
  const auto reject = [](std::string message) {
    return rejected(wire::ErrorCode::invalid_request, std::move(message));
  };
  if (wanted < now.groups) {
    return reject("the number of Raft groups cannot be reduced (now " + std::to_string(now.groups) +
                  "), because Raft groups cannot be merged");
  }
  if (wanted > kRaisedRaftGroupsMax) {
    return reject("a cluster can have " + std::to_string(kRaisedRaftGroupsMax) +
                  " Raft groups at most; one or two per data core of the smallest node are enough");
  }
  if (listed_nodes(master, context.options).size() > kReplicasMax) {
    return reject(
        "an added Raft group starts on all nodes, so the cluster must have at most seven; use esctl cluster "
        "split instead");
  }
  if (master.split() != nullptr)
    return rejected(wire::ErrorCode::reassignment_in_progress, split_in_progress(*master.split()));
  return command::SetRaftGroupCount{{.groups = wanted, .later = now.later + wanted - now.groups}};
}

Validated Validator::operator()(const MoveReplicas& admin_request) const {
  if (std::ranges::count(context.groups_in_use, admin_request.group) == 0) return no_such_raft_group();
  // A placement ends the bootstrap of its Raft group, so an initial Raft group must have started to move.
  if (admin_request.group.value() < context.options.first_groups() &&
      master.placement(admin_request.group) == nullptr && !context.had_leader(admin_request.group))
    return no_such_raft_group();
  // The child may move, so that a dead voter can be replaced.
  if (const Split* const split = master.split(); split != nullptr && split->parent == admin_request.group)
    return rejected(wire::ErrorCode::reassignment_in_progress, split_in_progress(*split));
  if (std::string problem = move_problem(master, context.options, admin_request); !problem.empty())
    return rejected(wire::ErrorCode::invalid_replica_assignment, std::move(problem));
  if (auto command = begin_move(master, context.options, admin_request, context.now))
    return *std::move(command);
  return {};
}

Validated Validator::operator()(const SplitRaftGroup& admin_request) const {
  if (const Split* const split = master.split();
      split != nullptr && context.options.catalog_bug != InjectedBug::splits_overlap) {
    if (split->parent == admin_request.parent && split->child == admin_request.child) return {};  // a retry
    return rejected(wire::ErrorCode::reassignment_in_progress, split_in_progress(*split));
  }
  if (const RaftGroupId next(group_count(master, context.options).groups); admin_request.child != next) {
    return rejected(
        admin_request.child < next ? wire::ErrorCode::duplicate_resource : wire::ErrorCode::invalid_request,
        "the cluster now has " + std::to_string(next.value()) +
            " Raft groups; check with esctl cluster placement whether it still needs the split");
  }
  if (std::ranges::count(context.groups_in_use, admin_request.parent) == 0) return no_such_raft_group();
  auto command = begin_split(master, context.options, context.reports(), admin_request);
  if (command) return *std::move(command);
  const bool may_pass = command.error().code == Errc::busy || command.error().code == Errc::no_space;
  return rejected(may_pass ? wire::ErrorCode::not_enough_replicas : wire::ErrorCode::invalid_request,
                  std::move(command.error().message));
}

std::unexpected<Rejected> no_such_user(const std::string& name) {
  return rejected(wire::ErrorCode::resource_not_found, "there is no user " + shown(name));
}

Validated Validator::operator()(const ChangeUser& admin_request) const {
  using Existing = ChangeUser::Existing;
  const User* const found = master.find_user(admin_request.name);
  if (found == nullptr) {
    if (admin_request.existing == Existing::required) return no_such_user(admin_request.name);
    if (std::string problem = auth::user_name_problem(admin_request.name); !problem.empty())
      return rejected(wire::ErrorCode::unacceptable_credential, std::move(problem));
    if (master.users().size() >= kUsersMax) {
      context.on_limit(Limit::users, "user " + admin_request.name);
      return rejected(wire::ErrorCode::policy_violation, "the cluster has reached the limit of " +
                                                             std::to_string(kUsersMax) +
                                                             " users; delete unused users");
    }
  } else if (admin_request.existing == Existing::rejected) {
    return rejected(wire::ErrorCode::duplicate_resource,
                    "user " + shown(admin_request.name) + " already exists");
  }
  const User before = found != nullptr ? *found : User{.name = admin_request.name};
  for (const auth::Hash hash : admin_request.removed) {
    const auto credential = std::ranges::find(before.credentials, hash, &auth::Credential::hash);
    if (credential != before.credentials.end()) continue;
    return rejected(wire::ErrorCode::resource_not_found, "user " + shown(admin_request.name) +
                                                             " has no credential for " +
                                                             std::string(auth::mechanism_name(hash)));
  }
  for (const auth::Credential& fresh : admin_request.credentials) {
    const auto old = std::ranges::find(before.credentials, fresh.hash, &auth::Credential::hash);
    const bool differs =
        old != before.credentials.end() && (old->salt != fresh.salt || old->iterations != fresh.iterations);
    if (admin_request.former_until != 0 && differs)
      return rejected(
          wire::ErrorCode::unacceptable_credential,
          "the old password can stay valid only if the new one uses the same salt and iteration count");
  }
  User user = changed_user(before, admin_request);
  if (user.groups.size() > auth::kGroupsOfUserMax)
    return rejected(wire::ErrorCode::policy_violation, std::string(kTooManyGroups));
  if (found != nullptr && user == before) return {};
  user.origin = origin_after(before, admin_request);
  return command::SetUserOfLevel4{std::move(user)};
}

Validated Validator::operator()(const EndSession& admin_request) const {
  if (!auth::user_name_problem(admin_request.user).empty()) return {};
  const WallMs now = context.now;
  const WallMs expired_before = now - kLogoutMarginMs;
  const auto others = std::ranges::count_if(master.logouts(), [&](const auto& each) {
    return each.first != admin_request.user && !each.second.is_obsolete(expired_before);
  });
  if (std::cmp_greater_equal(others, kUsersWithLogoutsMax) && master.find_user(admin_request.user) == nullptr)
    return rejected(wire::ErrorCode::policy_violation,
                    "the cluster already stores the logouts of 20,000 users");
  return command::SetLogouts{admin_request.user,
                             with_logout(master.logouts_of(admin_request.user), admin_request.session, now),
                             expired_before};
}

Validated Validator::operator()(const RemoveUser& admin_request) const {
  if (master.find_user(admin_request.name) == nullptr) return no_such_user(admin_request.name);
  return command::DeleteUser{admin_request.name};
}

Validated Validator::operator()(const ChangeAcls& admin_request) const {
  const auto is_known = [this](const auth::Acl& acl) {
    return master.acls_of_principal(acl.principal).contains(acl);
  };
  command::ChangeAcls command;
  const std::set<auth::Acl> added(admin_request.added.begin(), admin_request.added.end());
  for (const auth::Acl& acl : std::set<auth::Acl>(admin_request.removed.begin(), admin_request.removed.end()))
    if (is_known(acl) && !added.contains(acl)) command.removed.push_back(acl);
  for (const auth::Acl& acl : added) {
    if (const Status status = auth::check(acl); !status)
      return rejected(wire::ErrorCode::invalid_request, status.error().message);
    if (!is_known(acl)) command.added.push_back(acl);
  }
  if (command.removed.empty() && command.added.empty()) return {};
  if (!command.added.empty() &&
      master.acl_count() - command.removed.size() + command.added.size() > kAclsMax) {
    context.on_limit(Limit::acls, "principal " + command.added.front().principal);
    return rejected(wire::ErrorCode::policy_violation,
                    "a cluster can have at most " + std::to_string(kAclsMax) +
                        " ACLs; delete unused ACLs or combine them into prefixed ACLs");
  }
  return command;
}

Validated Validator::operator()(const ChangeQuota& admin_request) const {
  const auto reject = [](std::string problem) {
    return rejected(wire::ErrorCode::invalid_request, std::move(problem));
  };
  if (std::string problem = entity_problem(admin_request.entity); !problem.empty())
    return reject(std::move(problem));
  const auto known = master.quotas().find(admin_request.entity);
  const QuotaValues before = known == master.quotas().end() ? QuotaValues() : known->second;
  std::map<std::string, double> values(before.begin(), before.end());
  for (const auto& [key, value, removed] : admin_request.changes) {
    if (removed) {
      values.erase(key);
      continue;
    }
    if (std::string problem = quota_problem(admin_request.entity, key, value); !problem.empty())
      return reject(std::move(problem));
    values.insert_or_assign(key, value);
  }
  QuotaValues wanted(values.begin(), values.end());
  if (wanted == before) return {};
  if (before.empty() && master.quotas().size() >= kQuotasMax) {
    context.on_limit(Limit::quotas, "a new quota");
    return rejected(wire::ErrorCode::policy_violation,
                    "at most " + std::to_string(kQuotasMax) +
                        " entities can have quotas; remove unused quotas or use a default quota");
  }
  return command::SetQuota{admin_request.entity, std::move(wanted)};
}

bool in_catalog(const Catalog& master, const CreateTopic&, const AdminOutcome& outcome) {
  return master.find(outcome.id) != nullptr;
}

bool in_catalog(const Catalog& master, const DeleteTopic&, const AdminOutcome& outcome) {
  return master.find(outcome.id) == nullptr;
}

bool in_catalog(const Catalog& master, const AddPartitions& admin_request, const AdminOutcome&) {
  const Topic* const topic = master.find(std::string_view(admin_request.topic));
  return topic != nullptr && topic->partitions.size() >= static_cast<std::size_t>(admin_request.total);
}

bool in_catalog(const Catalog& master, const ChangeUser& admin_request, const AdminOutcome&) {
  const User* const user = master.find_user(admin_request.name);
  return user != nullptr && *user == changed_user(*user, admin_request);
}

bool in_catalog(const Catalog& master, const RemoveUser& admin_request, const AdminOutcome&) {
  return master.find_user(admin_request.name) == nullptr;
}

}  // namespace

std::optional<CatalogCommand> validate_request(const ValidationContext& context, const Catalog& master,
                                               CatalogRequest& admin_request) {
  auto validated = std::visit(Validator{context, master, admin_request.outcome}, admin_request.asked);
  if (validated) return *std::move(validated);
  admin_request.reject(validated.error().code, std::move(validated.error().message));
  return {};
}

bool is_reflected_in_catalog(const Catalog& master, const CatalogRequest& admin_request) {
  return std::visit(
      [&]<class T>(const T& asked) {
        if constexpr (T::kRepeatable)
          return false;
        else
          return in_catalog(master, asked, admin_request.outcome);
      },
      admin_request.asked);
}

}  // namespace esc::catalog
