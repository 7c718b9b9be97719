#include "esc/catalog/catalog.h"

#include <algorithm>

#include "esc/base/fields.h"
#include "esc/catalog/replication_factor.h"
#include "esc/wire/api/node_status.h"

namespace esc::catalog {
namespace {

// Each version of the saved catalog extends the previous one. Version 2 adds nodes. Version 3 adds
// leader preferences, the Raft group count and dynamic settings. Version 4 adds users, ACLs and quotas.
// Version 5 adds credential origins, user groups, logouts, placements, draining nodes, mirrors and a split.
// Version 6 adds the fence, the deleted topics and the policy. save() writes it only if it needs to.
constexpr std::uint32_t kStateVersion = 1;
constexpr std::uint32_t kStateVersionWithNodes = 2;
constexpr std::uint32_t kStateVersionOfLevel2 = 3;
constexpr std::uint32_t kStateVersionOfLevel3 = 4;
constexpr std::uint32_t kStateVersionOfLevel4 = 5;
constexpr std::uint32_t kStateVersionOfLevel5 = 6;

std::string principal_of(std::string_view user) {
  return std::string(auth::kPrincipalPrefix) + std::string(user);
}

void exclude(NameFilter& filter, const NamePatterns& patterns) {
  for (const std::string& pattern : patterns) {
    if (std::ranges::count(filter.excluded, pattern) == 0) filter.excluded.push_back(pattern);
  }
}

void turn_off_retention(Settings& overrides) {
  for (const std::string_view key : {"retention.ms", "retention.bytes"}) {
    std::erase_if(overrides, [key](const auto& setting) { return setting.first == key; });
    overrides.emplace_back(key, "-1");
  }
}

}  // namespace

template <class Command>
CatalogChange Catalog::apply_change(command::Fenced<Command> fenced) {
  fence_ = fenced.fence;
  if constexpr (std::same_as<Command, command::DeleteTopic>) {
    if (const Topic* const topic = find(fenced.command.topic))
      add(DeletedTopic{.id = topic->id, .name = topic->name, .fence = fence_, .groups = groups_of(*topic)});
  }
  return apply_change(std::move(fenced.command));
}

CatalogChange Catalog::apply(Index index, ByteView command) {
  if (index <= applied_) return {};
  applied_ = index;
  std::optional<CatalogCommand> known = decode_catalog_command(command);
  if (!known) return {.unknown = true};
  return std::visit([this](auto& each) { return apply_change(std::move(each)); }, *known);
}

CatalogChange Catalog::apply_change(command::CreateTopic command) {
  if (find(command.topic.name) != nullptr || find(command.topic.id) != nullptr) return {};
  CatalogChange change{.topic = command.topic.name};
  add(std::move(command.topic));
  return change;
}

CatalogChange Catalog::apply_change(const command::DeleteTopic& command) {
  Topic* const topic = known(command.topic);
  if (topic == nullptr) return {};
  count(*topic, -1);
  partition_count_ -= topic->partitions.size();
  CatalogChange change{
      .topic = topic->name, .removed = true, .removed_partitions = std::move(topic->partitions)};
  names_.erase(command.topic);
  topics_.erase(change.topic);
  return change;
}

CatalogChange Catalog::apply_change(const command::AddPartitions& command) {
  Topic* const topic = known(command.topic);
  if (topic == nullptr) return {};
  count(*topic, -1);
  for (const PartitionAssignment& assignment : command.added) {
    note(assignment);
    topic->partitions.push_back(assignment);
  }
  count(*topic, 1);
  partition_count_ += command.added.size();
  return {.topic = topic->name};
}

CatalogChange Catalog::apply_change(command::SetOverrides command) {
  Topic* const topic = known(command.topic);
  if (topic == nullptr) return {};
  count(*topic, -1);
  topic->overrides = std::move(command.overrides);
  count(*topic, 1);
  return {.topic = topic->name};
}

CatalogChange Catalog::apply_change(command::SetNodes command) {
  nodes_ = std::move(command.nodes);
  std::erase_if(draining_, [this](NodeId node) { return !nodes_.stays(node); });
  for (const NodeId node : nodes_.removed) {
    policy_.files.erase(node);
    std::erase(policy_.awaited, node);
  }
  return {.nodes = true};
}

CatalogChange Catalog::apply_change(command::SetLeaderPreference command) {
  const auto place =
      std::ranges::lower_bound(leader_preferences_, command.order.group, {}, &LeaderPreference::group);
  if (place != leader_preferences_.end() && place->group == command.order.group)
    *place = std::move(command.order);
  else
    leader_preferences_.insert(place, std::move(command.order));
  return {.replicas = true};
}

CatalogChange Catalog::apply_change(command::SetSettings command) {
  const bool of_nodes = command.owner.type == SettingsOwner::kNode;
  if (command.settings.empty())
    settings_.erase(command.owner);
  else
    settings_.insert_or_assign(std::move(command.owner), std::move(command.settings));
  return {.node_settings = of_nodes};
}

CatalogChange Catalog::apply_change(const command::SetRaftGroupCount& command) {
  groups_ = command.count;
  return {};
}

CatalogChange Catalog::apply_change(command::SetUser command) {
  std::string name = command.user.name;
  CatalogChange change{.users = true, .principals = {principal_of(name)}};
  for (auto& [mirror, copied] : copied_access_) copied.users.erase(name);
  users_.insert_or_assign(std::move(name), std::move(command.user));
  return change;
}

CatalogChange Catalog::apply_change(const command::DeleteUser& command) {
  if (users_.erase(command.name) == 0) return {};
  for (auto& [mirror, copied] : copied_access_) copied.users.erase(command.name);
  return {.users = true, .principals = {principal_of(command.name)}};
}

CatalogChange Catalog::apply_change(command::ChangeAcls command) {
  CatalogChange change;
  for (const auth::Acl& rule : command.removed) {
    const auto known = acls_.find(rule.principal);
    if (known == acls_.end() || known->second.erase(rule) == 0) continue;
    --acl_count_;
    for (auto& [mirror, copied] : copied_access_) copied.acls.erase(rule);
    change.principals.insert(rule.principal);
    if (known->second.empty()) acls_.erase(known);
  }
  for (auth::Acl& rule : command.added) {
    std::string principal = rule.principal;
    if (!acls_[principal].insert(std::move(rule)).second) continue;
    ++acl_count_;
    change.principals.insert(std::move(principal));
  }
  change.acls = !change.principals.empty();
  return change;
}

CatalogChange Catalog::apply_change(command::SetQuota command) {
  for (auto& [mirror, copied] : copied_access_) copied.quotas.erase(command.entity);
  if (command.values.empty())
    quotas_.erase(command.entity);
  else
    quotas_.insert_or_assign(std::move(command.entity), std::move(command.values));
  return {.quotas = true};
}

CatalogChange Catalog::apply_change(command::SetUserOfLevel4 command) {
  return apply_change(command::SetUser{std::move(command.user)});
}

CatalogChange Catalog::apply_change(command::SetLogouts command) {
  std::erase_if(logouts_, [&](const auto& each) { return each.second.is_obsolete(command.expired_before); });
  logouts_.insert_or_assign(std::move(command.user), std::move(command.logouts));
  return {};
}

CatalogChange Catalog::apply_change(command::BeginMove command) {
  Placement& placement = placements_[command.group];
  placement.nodes = std::move(command.nodes);
  placement.former = std::move(command.former);
  placement.holders = std::move(command.holders);
  placement.since = applied_;
  placement.reason = command.reason;
  placement.moved_at = command.moved_at;
  std::erase_if(leader_preferences_,
                [&](const LeaderPreference& each) { return each.group == command.group; });
  return {.replicas = true};
}

CatalogChange Catalog::apply_change(command::SettleMembers command) {
  const auto found = placements_.find(command.group);
  if (found == placements_.end() || found->second.since != command.since) return {};
  if (command.ends_move) found->second.former = found->second.holders = {};
  found->second.settled = std::move(command.settled);
  return {.replicas = true};
}

// The child prefers another leader than the parent.
CatalogChange Catalog::apply_change(command::BeginSplit command) {
  if (split_) return {};
  const Placement* const parent = placement(command.split.parent);
  Placement child{.nodes = parent == nullptr ? std::vector<NodeId>() : parent->nodes, .since = applied_};
  if (!child.nodes.empty()) std::ranges::rotate(child.nodes, child.nodes.begin() + 1);
  placements_[command.split.child] = std::move(child);
  groups_ = command.count;
  split_ = std::move(command.split);
  return {.replicas = true};
}

CatalogChange Catalog::apply_change(const command::FinishSplit& command) {
  if (!split_ || split_->child != command.child) return {};
  contents_.clear();
  for (auto& [name, topic] : topics_) {
    if (split_->reassign(topic)) groups_used_ = std::max(groups_used_, command.child.next());
    count(topic, 1);
  }
  split_.reset();
  return {.reassigned = true};
}

CatalogChange Catalog::apply_change(command::SetDraining command) {
  draining_ = std::move(command.nodes);
  return {};
}

CatalogChange Catalog::apply_change(command::SetMirror command) {
  if (command.mirror.id == Index(0)) command.mirror.id = applied_;
  std::string name = command.mirror.name;
  mirrors_.insert_or_assign(std::move(name), std::move(command.mirror));
  return {};
}

CatalogChange Catalog::apply_change(const command::DeleteMirror& command) {
  if (const Mirror* const mirror = find_mirror(command.name)) copied_access_.erase(mirror->id);
  mirrors_.erase(command.name);
  return {};
}

CatalogChange Catalog::apply_change(command::CreateCopy command) {
  command.topic.source.since = applied_;
  command.topic.source.follows = true;
  return apply_change(command::CreateTopic{std::move(command.topic)});
}

CatalogChange Catalog::apply_change(const command::Promote& command) {
  const auto found = mirrors_.find(command.mirror);
  if (found == mirrors_.end()) return {};
  Mirror& mirror = found->second;
  const Promotion& promotion = command.promotion;
  exclude(mirror.topics, promotion.topics);
  exclude(mirror.groups, promotion.groups);
  for (auto& [name, topic] : topics_) {
    if (topic.source.mirror != mirror.id || !topic.source.follows || !matches_any(promotion.topics, name))
      continue;
    topic.source.since = applied_;
    topic.source.follows = false;
    topic.source.gap = promotion.gap;
    topic.source.compacts_from = 0;
    if (promotion.keep) turn_off_retention(topic.overrides);
  }
  return {.promoted = true};
}

CatalogChange Catalog::apply_change(const command::PromoteWithHold& command) {
  const Mirror* const mirror = find_mirror(command.promote.mirror);
  if (mirror == nullptr) return {};
  const Promotion& promotion = command.promote.promotion;
  for (auto& [name, topic] : topics_) {
    TopicSource& source = topic.source;
    if (source.mirror != mirror->id || !matches_any(promotion.topics, name)) continue;
    if (source.follows)
      source.hold = {.delay_ms = mirror->delete_delay_ms, .of_compaction = source.compacts_from != 0};
    if (!promotion.keep || source.hold.delay_ms < 0) continue;
    source.hold.keeps_deleted = true;
    turn_off_retention(topic.overrides);
  }
  return apply_change(command.promote);
}

CatalogChange Catalog::apply_change(command::UpdateCopy command) {
  Topic* const topic = known(command.topic);
  if (topic == nullptr) return {};
  command.source.since = topic->source.follows ? topic->source.since : applied_;
  command.source.follows = true;
  topic->source = command.source;
  return apply_change(command::SetOverrides{command.topic, std::move(command.overrides)});
}

CatalogChange Catalog::apply_change(const command::CopyAccess& command) {
  if (find_mirror(command.mirror) == nullptr) return {};
  CopiedAccess& copied = copied_access_[command.mirror];
  command::ChangeAcls acls{.removed = {}, .added = command.added.acls};
  for (const auth::Acl& acl : command.removed.acls) {
    if (copied.acls.erase(acl) > 0 && !is_copied(acl)) acls.removed.push_back(acl);
  }
  CatalogChange change = apply_change(std::move(acls));
  copied.acls.insert(command.added.acls.begin(), command.added.acls.end());
  for (const QuotaEntity& entity : command.removed.quotas) {
    if (copied.quotas.contains(entity)) apply_change(command::SetQuota{entity, {}});
  }
  for (const auto& [entity, values] : command.added.quotas) {
    apply_change(command::SetQuota{entity, values});
    copied.quotas.insert(entity);
  }
  for (const std::string& name : command.removed.users) {
    if (copied.users.contains(name))
      change.principals.merge(apply_change(command::DeleteUser{name}).principals);
  }
  for (const User& user : command.added.users) {
    change.principals.merge(apply_change(command::SetUser{user}).principals);
    copied.users.insert(user.name);
  }
  change.quotas = !command.removed.quotas.empty() || !command.added.quotas.empty();
  change.users = !command.removed.users.empty() || !command.added.users.empty();
  return change;
}

CatalogChange Catalog::apply_change(const command::ForgetTopics& command) {
  for (const TopicId& id : command.topics) {
    if (const auto name = deleted_names_.extract(id)) deleted_.erase(name.mapped());
  }
  return {};
}

CatalogChange Catalog::apply_change(command::SetPolicy command) {
  command.policy.files.merge(policy_.files);
  policy_ = std::move(command.policy);
  policy_index_ = applied_;
  return {.node_settings = true};
}

void Catalog::add(DeletedTopic deleted) {
  deleted_names_.emplace(deleted.id, deleted.name);
  std::string name = deleted.name;
  deleted_.insert_or_assign(std::move(name), std::move(deleted));
}

const DeletedTopic* Catalog::find_deleted(std::string_view name) const {
  const auto found = deleted_.find(name);
  return found == deleted_.end() ? nullptr : &found->second;
}

const DeletedTopic* Catalog::find_deleted(const TopicId& id) const {
  const auto found = deleted_names_.find(id);
  return found == deleted_names_.end() ? nullptr : find_deleted(std::string_view(found->second));
}

std::vector<RaftGroupId> Catalog::groups_of(const Topic& topic) const {
  std::set<RaftGroupId> groups;
  for (const PartitionAssignment& partition : topic.partitions) {
    groups.insert(partition.group);
    if (split_ && split_->moves(partition.id)) groups.insert(split_->child);
  }
  return {groups.begin(), groups.end()};
}

const CopiedAccess& Catalog::copied_access(Index mirror) const {
  static const CopiedAccess none;
  const auto found = copied_access_.find(mirror);
  return found == copied_access_.end() ? none : found->second;
}

bool Catalog::is_copied(const auth::Acl& acl) const {
  return std::ranges::any_of(copied_access_,
                             [&](const auto& each) { return each.second.acls.contains(acl); });
}

std::vector<std::pair<TopicId, TopicSource>> Catalog::topic_sources() const {
  std::vector<std::pair<TopicId, TopicSource>> sources;
  for (const auto& [name, topic] : topics_) {
    if (topic.source.since != Index(0)) sources.emplace_back(topic.id, topic.source);
  }
  return sources;
}

void Catalog::add(Topic topic) {
  for (const PartitionAssignment& assignment : topic.partitions) note(assignment);
  count(topic, 1);
  partition_count_ += topic.partitions.size();
  names_.emplace(topic.id, topic.name);
  std::string name = topic.name;
  topics_.emplace(std::move(name), std::move(topic));
}

void Catalog::note(const PartitionAssignment& assignment) {
  next_partition_id_ = std::max(next_partition_id_, assignment.id.next());
  groups_used_ = std::max(groups_used_, assignment.group.next());
}

void Catalog::count(const Topic& topic, int step) {
  if (topic.name == wire::kCanaryTopic) return;
  const std::size_t factor = own_factor(topic.overrides);
  for (const PartitionAssignment& assignment : topic.partitions) {
    GroupContents& contents = contents_[assignment.group];
    if (!is_internal_topic(topic.name)) contents.partitions += static_cast<std::uint32_t>(step);
    if ((contents.by_factor[factor] += static_cast<std::uint32_t>(step)) == 0)
      contents.by_factor.erase(factor);
  }
}

const GroupContents& Catalog::contents(RaftGroupId group) const {
  static const GroupContents none;
  const auto found = contents_.find(group);
  return found == contents_.end() ? none : found->second;
}

void Catalog::save(std::vector<std::byte>& out) const {
  ByteWriter writer(out);
  const auto sources = topic_sources();
  std::vector<std::pair<TopicId, PromotionHold>> holds;
  for (const auto& [id, source] : sources) {
    if (source.hold != PromotionHold()) holds.emplace_back(id, source.hold);
  }
  const bool of_level_5 = fence_ != Fence(0) || !holds.empty() || has_policy();
  writer.number(of_level_5 ? kStateVersionOfLevel5 : kStateVersionOfLevel4);
  write_fields(writer, applied_, next_partition_id_);
  writer.number(static_cast<std::uint32_t>(topics_.size()));
  for (const auto& [name, topic] : topics_) write_fields(writer, topic);
  write_fields(writer, nodes_, leader_preferences_, settings_, groups_);
  writer.number(static_cast<std::uint32_t>(users_.size()));
  for (const auto& [name, user] : users_) write_fields(writer, user);
  writer.number(static_cast<std::uint32_t>(acl_count_));
  for (const auto& [principal, rules] : acls_)
    for (const auth::Acl& rule : rules) write_fields(writer, rule);
  write_fields(writer, quotas_);
  for (const auto& [name, user] : users_) write_fields(writer, user.origin, user.groups);
  write_fields(writer, logouts_, placements_, draining_);
  writer.number(static_cast<std::uint32_t>(mirrors_.size()));
  for (const auto& [name, mirror] : mirrors_) write_fields(writer, mirror);
  write_fields(writer, sources, copied_access_);
  if (of_level_5) {
    write_fields(writer, fence_);
    writer.number(static_cast<std::uint32_t>(deleted_.size()));
    for (const auto& [name, deleted] : deleted_) write_fields(writer, deleted);
    write_fields(writer, holds, policy_index_, policy_);
  }
  if (split_) write_fields(writer, *split_);
}

Status Catalog::load(ByteView state) {
  ByteReader reader(state);
  const auto version = reader.number<std::uint32_t>();
  if (version < kStateVersion || version > kStateVersionOfLevel5) {
    return fail(Errc::unsupported, "the metadata in the checkpoint has version " + std::to_string(version) +
                                       ", but this build reads versions 1 to 6; use the build that wrote it");
  }
  *this = {};
  applied_ = read_fields<Index>(reader);
  const auto next = read_fields<PartitionId>(reader);
  for (std::uint32_t topics = reader.count(1); topics > 0 && !reader.failed(); --topics)
    add(read_fields<Topic>(reader));
  next_partition_id_ = std::max(next_partition_id_, next);
  if (version >= kStateVersionWithNodes) nodes_ = read_fields<NodeList>(reader);
  if (version >= kStateVersionOfLevel2) read_into(reader, leader_preferences_, settings_, groups_);
  if (version >= kStateVersionOfLevel3) {
    for (auto& user : read_fields<std::vector<User>>(reader)) apply_change(command::SetUser{std::move(user)});
    apply_change(command::ChangeAcls{.removed = {}, .added = read_fields<std::vector<auth::Acl>>(reader)});
    read_into(reader, quotas_);
  }
  if (version >= kStateVersionOfLevel4) load_level_4(reader);
  if (version >= kStateVersionOfLevel5) {
    fence_ = read_fields<Fence>(reader);
    for (DeletedTopic& deleted : read_fields<std::vector<DeletedTopic>>(reader)) add(std::move(deleted));
    for (const auto& [id, hold] : read_fields<std::vector<std::pair<TopicId, PromotionHold>>>(reader)) {
      if (Topic* const topic = known(id)) topic->source.hold = hold;
    }
    read_into(reader, policy_index_, policy_);
  }
  if (version >= kStateVersionOfLevel4 && !reader.at_end()) split_ = read_fields<Split>(reader);
  if (!reader.at_end()) return fail(Errc::corruption, "the metadata in the checkpoint cannot be decoded");
  return {};
}

void Catalog::load_level_4(ByteReader& reader) {
  for (auto& [name, user] : users_) read_into(reader, user.origin, user.groups);
  read_into(reader, logouts_, placements_, draining_);
  for (Mirror& mirror : read_fields<std::vector<Mirror>>(reader))
    apply_change(command::SetMirror{std::move(mirror)});
  for (const auto& [id, source] : read_fields<std::vector<std::pair<TopicId, TopicSource>>>(reader)) {
    if (Topic* const topic = known(id)) topic->source = source;
  }
  for (const auto& [mirror, keys] : read_fields<std::vector<std::pair<Index, AccessKeys>>>(reader)) {
    copied_access_[mirror] = {{keys.acls.begin(), keys.acls.end()},
                              {keys.quotas.begin(), keys.quotas.end()},
                              {keys.users.begin(), keys.users.end()}};
  }
}

const Mirror* Catalog::find_mirror(std::string_view name) const {
  const auto found = mirrors_.find(name);
  return found == mirrors_.end() ? nullptr : &found->second;
}

const Mirror* Catalog::find_mirror(Index id) const {
  const auto found = std::ranges::find(mirrors_, id, [](const auto& named) { return named.second.id; });
  return found == mirrors_.end() ? nullptr : &found->second;
}

const Settings& Catalog::settings_of(const SettingsOwner& owner) const {
  static const Settings kNone;
  const auto found = settings_.find(owner);
  return found == settings_.end() ? kNone : found->second;
}

const LeaderPreference* Catalog::leader_preference(RaftGroupId group) const {
  const auto found = std::ranges::find(leader_preferences_, group, &LeaderPreference::group);
  return found == leader_preferences_.end() ? nullptr : &*found;
}

const Placement* Catalog::placement(RaftGroupId group) const {
  const auto found = placements_.find(group);
  return found == placements_.end() ? nullptr : &found->second;
}

const User* Catalog::find_user(std::string_view name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nullptr : &found->second;
}

const Logouts& Catalog::logouts_of(std::string_view user) const {
  static const Logouts kNone;
  const auto found = logouts_.find(user);
  return found == logouts_.end() ? kNone : found->second;
}

const std::set<auth::Acl>& Catalog::acls_of_principal(std::string_view principal) const {
  static const std::set<auth::Acl> kNone;
  const auto found = acls_.find(principal);
  return found == acls_.end() ? kNone : found->second;
}

const Topic* Catalog::find(std::string_view name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : &found->second;
}

Topic* Catalog::known(const TopicId& id) {
  const auto name = names_.find(id);
  return name == names_.end() ? nullptr : &topics_.find(name->second)->second;
}

const Topic* Catalog::find(const TopicId& id) const {
  const auto found = names_.find(id);
  return found == names_.end() ? nullptr : find(std::string_view(found->second));
}

}  // namespace esc::catalog
