#include "order_judge.h"

#include <algorithm>
#include <cstring>
#include <expected>
#include <map>
#include <optional>
#include <set>

#include "../settings/node_settings.h"
#include "../settings/quota_keys.h"
#include "../settings/topic_keys.h"
#include "esc/base/setting_aliases.h"
#include "esc/base/text.h"
#include "user_change.h"

namespace esc::broker {
namespace {

// Topics of tools, such as __esctl_canary, work at the limits too.
constexpr std::size_t kInternalTopics = 20;
constexpr std::size_t kInternalPartitions = 1000;
// Each takes disk and memory on every node.
constexpr std::uint32_t kGroupsMax = 64;

// More partitions of a topic: each to one of the groups that have the fewest of them, in turn.
std::vector<replica::PartitionAssignment> assign(const CoreContext& context, const replica::Catalog& master,
                                                 const std::vector<replica::PartitionAssignment>& existing,
                                                 std::int32_t count) {
  const std::vector<GroupId> groups = groups_in_use(context);
  std::vector<std::int64_t> dealt;
  for (const GroupId group : groups)
    dealt.push_back(std::ranges::count(existing, group, &replica::PartitionAssignment::group));
  std::vector<replica::PartitionAssignment> assignments;
  PartitionId id = master.next_partition_id();
  for (std::int32_t i = 0; i < count; ++i, ++id) {
    std::size_t chosen = id.value() % groups.size();
    for (std::size_t n = 1; n < groups.size(); ++n) {
      const std::size_t next = (id.value() + n) % groups.size();
      if (dealt[next] < dealt[chosen]) chosen = next;
    }
    ++dealt[chosen];
    assignments.push_back({id, groups[chosen]});
  }
  return assignments;
}

using RejectByLimit = std::function<void(Limit, const std::string& subject)>;

// Of so many more partitions of a topic; empty: there is room.
std::string over_limits(const CoreContext& context, const replica::Catalog& master,
                        const RejectByLimit& reject, const std::string& name, std::size_t topics,
                        std::size_t partitions) {
  const bool internal = name.starts_with("__");
  const std::size_t topics_max = context.options().topics_max + (internal ? kInternalTopics : 0);
  const std::size_t partitions_max = context.options().partitions_max + (internal ? kInternalPartitions : 0);
  if (master.topics().size() + topics > topics_max) {
    reject(Limit::topics, "topic " + name);
    return "the number of topics would exceed tuning.limits.topics_max (" +
           std::to_string(context.options().topics_max) + "); delete topics or raise the limit";
  }
  if (master.partition_count() + partitions > partitions_max) {
    reject(Limit::partitions, "topic " + name);
    return "the number of partitions would exceed tuning.limits.partitions_max (" +
           std::to_string(context.options().partitions_max) + ", with " +
           std::to_string(master.partition_count()) + " in use); delete topics or raise the limit";
  }
  return {};
}

// The first topic whose name differs from `name` in nothing but dots and underscores from `at` on. Only names
// whose beginnings exist are followed.
const std::string* colliding_topic(const replica::Catalog& master, std::string name, std::size_t at = 0) {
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

// Before level 2 no node stores a message that is longer than its log frames.
TopicSettings defaults_now(const CoreContext& context) {
  TopicSettings defaults = context.cluster().defaults();
  if (context.cluster().level() < Level(2))
    defaults.message_bytes_limit = std::max(TopicSettings().message_bytes_limit, defaults.max_message_bytes);
  return defaults;
}

// A node of the release before would store batches as they come.
Status check_level(const CoreContext& context, const TopicOverrides& overrides) {
  if (context.cluster().level() >= Level(2) || !resolve({}, overrides).codec) return {};
  return fail(Errc::unsupported,
              "a compression.type other than producer needs feature level 2: upgrade all nodes, then run "
              "esctl cluster upgrade --finalize");
}

struct Objection {
  wire::ErrorCode code;
  std::string message;
};
// Without a command: nothing has to change.
using Judged = std::expected<std::optional<replica::CatalogCommand>, Objection>;

std::unexpected<Objection> refused(wire::ErrorCode code, std::string message) {
  return std::unexpected(Objection{code, std::move(message)});
}

std::unexpected<Objection> no_such_topic(wire::ErrorCode code = wire::ErrorCode::unknown_topic_or_partition) {
  return refused(code, "no such topic");
}

struct Judge {
  CoreContext& context;
  const replica::Catalog& master;
  OrderOutcome& outcome;  // gets what the order left open
  const RejectByLimit& reject;

  Judged operator()(const CreateTopic& order) const;
  Judged operator()(const DeleteTopic& order) const;
  Judged operator()(const AddPartitions& order) const;
  Judged operator()(const ConfigureTopic& order) const;
  Judged operator()(const ConfigureOwner& order) const;
  Judged operator()(const ChooseLeader& order) const;
  Judged operator()(const RaiseGroupCount& order) const;
  Judged operator()(const ChangeUser& order) const;
  Judged operator()(const RemoveUser& order) const;
  Judged operator()(const ChangeRules& order) const;
  Judged operator()(const ChangeQuota& order) const;
  Judged operator()(const EndSession& order) const;
};

replica::TopicId new_topic_id(Prng& prng) {
  replica::TopicId id{};
  for (std::size_t i = 0; i < id.size(); i += 8) {
    const std::uint64_t random = prng.next();
    std::memcpy(id.data() + i, &random, sizeof random);
  }
  id[6] = (id[6] & std::byte{0x0f}) | std::byte{0x40};  // RFC 4122, version 4
  id[8] = (id[8] & std::byte{0x3f}) | std::byte{0x80};
  return id;
}

Judged Judge::operator()(const CreateTopic& order) const {
  if (const char* problem = topic_name_problem(order.topic))
    return refused(wire::ErrorCode::invalid_topic, problem);
  if (master.find(std::string_view(order.topic)) != nullptr)
    return refused(wire::ErrorCode::topic_already_exists, "topic " + order.topic + " already exists");
  // Kafka's sentence: tools look for it.
  if (const std::string* other = colliding_topic(master, order.topic)) {
    return refused(wire::ErrorCode::invalid_topic,
                   "Topic '" + order.topic + "' collides with existing topic: " + *other);
  }
  const std::int32_t count = order.partitions == -1 ? context.options().default_partitions : order.partitions;
  if (count < 1)
    return refused(wire::ErrorCode::invalid_partitions, "the number of partitions must be at least 1");
  // Every partition is on every node, which is never less safe than what was asked for.
  const auto nodes = static_cast<std::int16_t>(context.replication_factor());
  if (order.replication_factor != -1 && (order.replication_factor < 1 || order.replication_factor > nodes)) {
    return refused(wire::ErrorCode::invalid_replication_factor,
                   "this cluster has " + std::to_string(nodes) + (nodes == 1 ? " node" : " nodes") +
                       ", so use a replication factor of " + std::to_string(nodes));
  }
  if (std::string over =
          over_limits(context, master, reject, order.topic, 1, static_cast<std::size_t>(count));
      !over.empty())
    return refused(wire::ErrorCode::policy_violation, std::move(over));
  std::vector<ConfigChange> settings;
  for (const auto& [key, value] : order.settings) settings.push_back({.key = key, .value = value});
  auto overrides = change_overrides(defaults_now(context), {}, settings, false);
  if (!overrides) return refused(wire::ErrorCode::invalid_config, std::move(overrides.error().message));
  if (const Status status = check_level(context, *overrides); !status)
    return refused(wire::ErrorCode::invalid_config, status.error().message);
  adopt_new_defaults(*overrides);
  replica::Topic topic{.id = new_topic_id(context.env().prng),
                       .name = order.topic,
                       .partitions = assign(context, master, {}, count),
                       .overrides = *std::move(overrides)};
  outcome.id = topic.id;
  outcome.partitions = count;
  return replica::CreateTopic{std::move(topic)};
}

Judged Judge::operator()(const DeleteTopic& order) const {
  const bool by_id = order.topic.empty();
  const replica::Topic* topic = by_id ? master.find(order.id) : master.find(std::string_view(order.topic));
  if (topic == nullptr)
    return no_such_topic(by_id ? wire::ErrorCode::unknown_topic_id
                               : wire::ErrorCode::unknown_topic_or_partition);
  outcome.id = topic->id;
  if (by_id) outcome.topic = topic->name;
  return replica::DeleteTopic{topic->id};
}

Judged Judge::operator()(const AddPartitions& order) const {
  const replica::Topic* topic = master.find(std::string_view(order.topic));
  if (topic == nullptr) return no_such_topic();
  const auto existing = static_cast<std::int32_t>(topic->partitions.size());
  if (order.total <= existing) {
    return refused(wire::ErrorCode::invalid_partitions,
                   "topic " + order.topic + " has " + std::to_string(existing) +
                       " partitions; the new total must be larger (partitions cannot be removed)");
  }
  const std::int32_t added = order.total - existing;
  if (std::string over =
          over_limits(context, master, reject, order.topic, 0, static_cast<std::size_t>(added));
      !over.empty())
    return refused(wire::ErrorCode::policy_violation, std::move(over));
  return replica::AddPartitions{topic->id, assign(context, master, topic->partitions, added)};
}

Judged Judge::operator()(const ConfigureTopic& order) const {
  const replica::Topic* topic = master.find(std::string_view(order.topic));
  if (topic == nullptr) return no_such_topic();
  auto changed = change_overrides(defaults_now(context), topic->overrides, order.wanted.changes,
                                  order.wanted.replaces_all);
  if (!changed) return refused(wire::ErrorCode::invalid_config, std::move(changed.error().message));
  if (const Status status = check_level(context, *changed); !status)
    return refused(wire::ErrorCode::invalid_config, status.error().message);
  return replica::SetOverrides{topic->id, *std::move(changed)};
}

// What is wrong with this change of a setting about access; empty: nothing.
std::string access_problem(const CoreContext& context, const replica::Catalog& master,
                           const replica::SettingsOwner& owner, std::string_view key,
                           const std::string* wanted) {
  const std::string name(standard_setting_name(key));
  if (!owner.name.empty()) return name + " is a cluster-wide setting; change it without specifying a node";
  if (context.cluster().level() < Level(3)) {
    return name + " needs feature level 3: upgrade all nodes, then run esctl cluster upgrade --finalize";
  }
  const BrokerOptions& options = context.options();
  const auto may_log_in = [&options](const auto& named) {
    const replica::User& user = named.second;
    return is_administrator(options, user) && !user.locked && !user.credentials.empty();
  };
  if (key == kRightsKey && wanted != nullptr && *wanted == "on" && !options.token_may_administer() &&
      std::ranges::none_of(master.users(), may_log_in)) {
    return "no user would be able to manage ACLs; create an administrator first with esctl user create NAME "
           "--administrator";
  }
  return {};
}

Judged Judge::operator()(const ConfigureOwner& order) const {
  const auto& [owner, wanted] = order;
  const bool of_group = owner.type == kResourceGroup;
  const replica::Settings& before = master.settings_of(owner);
  const bool known = of_group || owner.name.empty() ||
                     std::ranges::any_of(context.cluster().nodes(), [&](const NodeView& node) {
                       return std::to_string(node.record.node.value()) == owner.name;
                     });
  if (!known) return refused(wire::ErrorCode::invalid_request, "there is no node " + shown(owner.name));
  if (before.empty() && master.settings().size() >= kSettingsOwnersMax) {
    reject(Limit::settings, (of_group ? "consumer group " : "node ") + owner.name);
    return refused(wire::ErrorCode::policy_violation,
                   "at most " + std::to_string(kSettingsOwnersMax) +
                       " consumer groups and nodes can have dynamic settings; remove unused settings");
  }
  auto changed =
      of_group ? change_group_settings(context.options(), before, wanted.changes, wanted.replaces_all)
               : change_node_settings(context.file_options(), before, wanted.changes, wanted.replaces_all);
  if (!changed) return refused(wire::ErrorCode::invalid_config, std::move(changed.error().message));
  for (const std::string_view key : {kRightsKey, kCutOffKey}) {
    const std::string* const now = find_setting(*changed, key);
    const std::string* const then = find_setting(before, key);
    if (now == then || (now != nullptr && then != nullptr && *now == *then)) continue;
    if (std::string problem = access_problem(context, master, owner, key, now); !problem.empty())
      return refused(wire::ErrorCode::invalid_config, std::move(problem));
  }
  return replica::SetSettings{owner, *std::move(changed)};
}

Judged Judge::operator()(const ChooseLeader& order) const {
  const replica::Topic* const topic = master.find(std::string_view(order.topic));
  if (topic == nullptr || order.partition < 0 ||
      static_cast<std::size_t>(order.partition) >= topic->partitions.size())
    return refused(wire::ErrorCode::unknown_topic_or_partition, {});
  replica::LeaderOrder wanted{.group = topic->partitions[static_cast<std::size_t>(order.partition)].group,
                              .nodes = order.nodes};
  if (wanted.nodes == context.cluster().leader_order(wanted.group)) return {};
  if (context.cluster().level() < Level(2)) {
    return refused(wire::ErrorCode::policy_violation,
                   "setting a preferred leader needs feature level 2: upgrade all nodes, then run esctl "
                   "cluster upgrade --finalize");
  }
  return replica::SetLeaderOrder{std::move(wanted)};
}

// Partitions and consumer groups stay in their groups, so there are never fewer.
Judged Judge::operator()(const RaiseGroupCount& order) const {
  const replica::GroupCount now = group_count(master, context.options());
  const auto wanted = static_cast<std::uint32_t>(std::max(order.groups, 0));
  if (wanted == now.groups) return {};
  const auto refuse = [](std::string message) {
    return refused(wire::ErrorCode::invalid_request, std::move(message));
  };
  if (wanted < now.groups) {
    return refuse("the number of Raft groups cannot be reduced (now " + std::to_string(now.groups) +
                  "), because partitions and consumer groups cannot move between Raft groups");
  }
  if (context.cluster().level() < Level(2)) {
    return refuse(
        "adding Raft groups needs feature level 2: upgrade all nodes, then run esctl cluster upgrade "
        "--finalize");
  }
  if (wanted > kGroupsMax) {
    return refuse("a cluster can have " + std::to_string(kGroupsMax) +
                  " Raft groups at most; one or two per data core of the smallest node are enough");
  }
  return replica::SetGroupCount{{.groups = wanted, .later = now.later + wanted - now.groups}};
}

std::unexpected<Objection> no_such_user(const std::string& name) {
  return refused(wire::ErrorCode::resource_not_found, "there is no user " + shown(name));
}

Judged Judge::operator()(const ChangeUser& order) const {
  using Existing = ChangeUser::Existing;
  const replica::User* const found = master.find_user(order.name);
  if (found == nullptr) {
    if (order.existing == Existing::required) return no_such_user(order.name);
    if (std::string problem = auth::user_name_problem(order.name); !problem.empty())
      return refused(wire::ErrorCode::unacceptable_credential, std::move(problem));
    if (master.users().size() >= kUsersMax) {
      reject(Limit::users, "user " + order.name);
      return refused(wire::ErrorCode::policy_violation, "the cluster has reached the limit of " +
                                                            std::to_string(kUsersMax) +
                                                            " users; delete unused users");
    }
  } else if (order.existing == Existing::refused) {
    return refused(wire::ErrorCode::duplicate_resource, "user " + shown(order.name) + " already exists");
  }
  const replica::User before = found != nullptr ? *found : replica::User{.name = order.name};
  for (const auth::Hash hash : order.removed) {
    const auto credential = std::ranges::find(before.credentials, hash, &auth::Credential::hash);
    if (credential != before.credentials.end()) continue;
    return refused(
        wire::ErrorCode::resource_not_found,
        "user " + shown(order.name) + " has no credential for " + std::string(auth::mechanism_name(hash)));
  }
  for (const auth::Credential& fresh : order.credentials) {
    const auto old = std::ranges::find(before.credentials, fresh.hash, &auth::Credential::hash);
    const bool differs =
        old != before.credentials.end() && (old->salt != fresh.salt || old->iterations != fresh.iterations);
    if (order.former_until != 0 && differs)
      return refused(
          wire::ErrorCode::unacceptable_credential,
          "the old password can stay valid only if the new one uses the same salt and iteration count");
  }
  replica::User user = changed_user(before, order);
  if (user.groups.size() > auth::kGroupsOfUserMax)
    return refused(wire::ErrorCode::policy_violation, std::string(kTooManyGroups));
  if (found != nullptr && user == before) return {};
  // The node that took the request has seen level 4 if it changes groups.
  if (context.cluster().level() < kLevelOfCredentialOrigins && !order.changes_groups())
    return replica::SetUser{std::move(user)};
  user.origin = origin_after(before, order);
  return replica::SetUserOfLevel4{std::move(user)};
}

Judged Judge::operator()(const EndSession& order) const {
  if (!auth::user_name_problem(order.user).empty()) return {};
  const WallMs now = context.router().time();
  const WallMs expired_before = now - kLogoutMarginMs;
  const auto others = std::ranges::count_if(master.logouts(), [&](const auto& each) {
    return each.first != order.user && !each.second.is_obsolete(expired_before);
  });
  if (std::cmp_greater_equal(others, kUsersWithLogoutsMax) && master.find_user(order.user) == nullptr)
    return refused(wire::ErrorCode::policy_violation,
                   "the cluster already stores the logouts of 20,000 users");
  return replica::SetLogouts{order.user, with_logout(master.logouts_of(order.user), order.session, now),
                             expired_before};
}

Judged Judge::operator()(const RemoveUser& order) const {
  if (master.find_user(order.name) == nullptr) return no_such_user(order.name);
  return replica::DeleteUser{order.name};
}

Judged Judge::operator()(const ChangeRules& order) const {
  const auto is_known = [this](const auth::Rule& rule) {
    return master.rules_of(rule.principal).contains(rule);
  };
  replica::ChangeRules command;
  const std::set<auth::Rule> added(order.added.begin(), order.added.end());
  for (const auth::Rule& rule : std::set<auth::Rule>(order.removed.begin(), order.removed.end()))
    if (is_known(rule) && !added.contains(rule)) command.removed.push_back(rule);
  for (const auth::Rule& rule : added) {
    if (const Status status = auth::check(rule); !status)
      return refused(wire::ErrorCode::invalid_request, status.error().message);
    if (!is_known(rule)) command.added.push_back(rule);
  }
  if (context.options().plant == Plant::half_a_change && command.added.size() > 1)
    command.added.resize(command.added.size() / 2);
  if (command.removed.empty() && command.added.empty()) return {};
  if (!command.added.empty() &&
      master.rule_count() - command.removed.size() + command.added.size() > kRulesMax) {
    reject(Limit::acls, "principal " + command.added.front().principal);
    return refused(wire::ErrorCode::policy_violation,
                   "a cluster can have at most " + std::to_string(kRulesMax) +
                       " ACLs; delete unused ACLs or combine them into prefixed ACLs");
  }
  return command;
}

Judged Judge::operator()(const ChangeQuota& order) const {
  const auto refuse = [](std::string problem) {
    return refused(wire::ErrorCode::invalid_request, std::move(problem));
  };
  if (std::string problem = entity_problem(order.entity); !problem.empty()) return refuse(std::move(problem));
  const auto known = master.quotas().find(order.entity);
  const replica::QuotaValues before = known == master.quotas().end() ? replica::QuotaValues() : known->second;
  std::map<std::string, double> values(before.begin(), before.end());
  for (const auto& [key, value, removed] : order.changes) {
    if (removed) {
      values.erase(key);
      continue;
    }
    if (std::string problem = quota_problem(order.entity, key, value); !problem.empty())
      return refuse(std::move(problem));
    values.insert_or_assign(key, value);
  }
  replica::QuotaValues wanted(values.begin(), values.end());
  if (wanted == before) return {};
  if (before.empty() && master.quotas().size() >= kQuotasMax) {
    reject(Limit::quotas, "a new quota");
    return refused(wire::ErrorCode::policy_violation,
                   "at most " + std::to_string(kQuotasMax) +
                       " entities can have quotas; remove unused quotas or use a default quota");
  }
  return replica::SetQuota{order.entity, std::move(wanted)};
}

bool in_catalog(const replica::Catalog& master, const CreateTopic&, const OrderOutcome& outcome) {
  return master.find(outcome.id) != nullptr;
}

bool in_catalog(const replica::Catalog& master, const DeleteTopic&, const OrderOutcome& outcome) {
  return master.find(outcome.id) == nullptr;
}

bool in_catalog(const replica::Catalog& master, const AddPartitions& order, const OrderOutcome&) {
  const replica::Topic* const topic = master.find(std::string_view(order.topic));
  return topic != nullptr && topic->partitions.size() >= static_cast<std::size_t>(order.total);
}

bool in_catalog(const replica::Catalog& master, const ChangeUser& order, const OrderOutcome&) {
  const replica::User* const user = master.find_user(order.name);
  return user != nullptr && *user == changed_user(*user, order);
}

bool in_catalog(const replica::Catalog& master, const RemoveUser& order, const OrderOutcome&) {
  return master.find_user(order.name) == nullptr;
}

}  // namespace

std::optional<replica::CatalogCommand> judge(CoreContext& context, const replica::Catalog& master,
                                             CatalogOrder& order, bool validate_only) {
  const RejectByLimit reject = [&](Limit limit, const std::string& subject) {
    if (!validate_only) context.limits().reject(limit, subject);
  };
  auto judged = std::visit(Judge{context, master, order.outcome, reject}, order.asked);
  if (judged) return *std::move(judged);
  order.refuse(judged.error().code, std::move(judged.error().message));
  return {};
}

bool has_come_true(const replica::Catalog& master, const CatalogOrder& order) {
  return std::visit(
      [&]<class T>(const T& asked) {
        if constexpr (T::kRepeatable)
          return false;
        else
          return in_catalog(master, asked, order.outcome);
      },
      order.asked);
}

std::vector<GroupId> groups_in_use(const CoreContext& context) {
  std::vector<GroupId> groups;
  for (std::uint32_t id = 0; id < context.options().groups; ++id) {
    const bool begun = context.cluster().group(GroupId(id)).last_leader != NodeId(0);
    if (id < context.options().first_groups() || begun) groups.emplace_back(id);
  }
  return groups;
}

replica::GroupCount group_count(const replica::Catalog& catalog, const BrokerOptions& options) {
  if (catalog.groups().groups != 0) return catalog.groups();
  return {.groups = options.groups, .later = options.later_groups};
}

}  // namespace esc::broker
