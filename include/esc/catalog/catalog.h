// The catalog is the cluster's replicated metadata: topics, nodes, dynamic settings, users, ACLs and quotas.
// It is built deterministically from the log of Raft group 0.
//
// Each replica of Raft group 0 applies the committed commands. Every core of every node applies the same
// commands to its own copy, so lookups on the data path share no memory. Applying a log index twice has no
// effect.
//
// Threading: each instance belongs to one CPU core. Errors: commands are validated before they are proposed,
// so a committed command that cannot be decoded comes from a later release.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/base/result.h"
#include "esc/catalog/command.h"
#include "esc/catalog/layout.h"

namespace esc::catalog {

// The Raft group that replicates the catalog.
inline constexpr RaftGroupId kCatalogGroup{0};

// Describes which parts of the catalog a command changed.
struct CatalogChange {
  std::string topic;  // the changed topic, or empty if no topic changed
  bool removed = false;
  std::vector<PartitionAssignment> removed_partitions;
  bool nodes = false;
  bool node_settings = false;
  bool replicas = false;    // a placement or a leader preference
  bool reassigned = false;  // partitions of any topic have changed their Raft group
  bool promoted = false;    // any topic may have been promoted
  bool users = false;
  bool acls = false;
  std::set<std::string, std::less<>> principals{};  // principals whose ACLs or user account changed
  bool quotas = false;
  bool unknown = false;  // the command comes from a later release, so this catalog is no longer usable
};

// The numbers of partitions in a Raft group.
struct GroupContents {
  std::uint32_t partitions = 0;  // without those of internal topics
  // The key is a topic's own replication factor, or 0. Only the canary topic is omitted, and no count is 0.
  std::map<std::size_t, std::uint32_t> by_factor{};
};

// The ACLs, quotas and users that a mirror has copied, and may therefore change. A client's change of an
// entry ends this ownership. Only an ACL can belong to several mirrors.
struct CopiedAccess {
  std::set<auth::Acl> acls{};
  std::set<QuotaEntity> quotas{};
  std::set<std::string> users{};
  static void describe(auto& fields, auto& self) { fields(self.acls, self.quotas, self.users); }
};

class Catalog {
 public:
  Catalog() = default;
  // Makes an empty catalog, with the index 0, that has the nodes and the placements of a saved layout.
  explicit Catalog(const Layout& layout) : nodes_(layout.nodes), placements_(layout.placements) {}

  // Applies a committed command. Ignores it if `index` was already applied or if it conflicts with an earlier
  // command, for example by creating a topic that exists or deleting one that does not.
  CatalogChange apply(Index index, ByteView command);

  void save(std::vector<std::byte>& out) const;
  [[nodiscard]] Status load(ByteView state);

  [[nodiscard]] const Topic* find(std::string_view name) const;
  [[nodiscard]] const Topic* find(const TopicId& id) const;
  [[nodiscard]] const std::map<std::string, Topic, std::less<>>& topics() const { return topics_; }
  // Returns the Raft groups that may have partitions of the topic, in ascending order. During a split, these
  // include both the parent and the child.
  [[nodiscard]] std::vector<RaftGroupId> groups_of(const Topic& topic) const;
  // Returns the fence of the last command::Fenced, or 0.
  [[nodiscard]] Fence fence() const { return fence_; }
  [[nodiscard]] const std::map<std::string, DeletedTopic, std::less<>>& deleted_topics() const {
    return deleted_;
  }
  [[nodiscard]] const DeletedTopic* find_deleted(std::string_view name) const;
  [[nodiscard]] const DeletedTopic* find_deleted(const TopicId& id) const;
  // Returns the node list. It is empty while the cluster still uses the nodes of the configuration file.
  [[nodiscard]] const NodeList& nodes() const { return nodes_; }
  // Returns the nodes whose replicas must move away before their decommission can go on, sorted by id.
  [[nodiscard]] const std::vector<NodeId>& draining() const { return draining_; }
  [[nodiscard]] bool is_draining(NodeId node) const { return std::ranges::binary_search(draining_, node); }
  // Returns the dynamic settings, keyed by the node or consumer group to which they belong.
  [[nodiscard]] const std::map<SettingsOwner, Settings>& settings() const { return settings_; }
  [[nodiscard]] const Settings& settings_of(const SettingsOwner& owner) const;
  [[nodiscard]] const Policy& policy() const { return policy_; }
  // Returns the index of the last command::SetPolicy, or 0 if the cluster has not adopted a policy.
  [[nodiscard]] Index policy_index() const { return policy_index_; }
  [[nodiscard]] bool has_policy() const { return policy_index_ != Index(0); }
  // Returns the explicitly set leader preferences, sorted by Raft group id.
  [[nodiscard]] const std::vector<LeaderPreference>& leader_preferences() const {
    return leader_preferences_;
  }
  // Returns null unless an administrator has set the Raft group's leader preference.
  [[nodiscard]] const LeaderPreference* leader_preference(RaftGroupId group) const;
  // Returns the placements of the Raft groups that have been moved or split off. All others are on every
  // node.
  [[nodiscard]] const std::map<RaftGroupId, Placement>& placements() const { return placements_; }
  // Returns null if the Raft group has never been moved and is not the child of a split.
  [[nodiscard]] const Placement* placement(RaftGroupId group) const;
  [[nodiscard]] const RaftGroupCount& groups() const { return groups_; }
  // Returns null unless a split is in progress.
  [[nodiscard]] const Split* split() const { return split_ ? &*split_ : nullptr; }
  // Returns true if the Raft group is the child of that split.
  [[nodiscard]] bool is_new_child(RaftGroupId group) const { return split_ && split_->child == group; }
  [[nodiscard]] const std::map<std::string, User, std::less<>>& users() const { return users_; }
  // Returns null if the user does not exist.
  [[nodiscard]] const User* find_user(std::string_view name) const;
  [[nodiscard]] const Logouts& logouts_of(std::string_view user) const;
  [[nodiscard]] const std::map<std::string, Logouts, std::less<>>& logouts() const { return logouts_; }
  // ACLs, indexed by principal for fast lookup.
  using Acls = std::map<std::string, std::set<auth::Acl>, std::less<>>;
  [[nodiscard]] const Acls& all_acls() const { return acls_; }
  [[nodiscard]] const std::set<auth::Acl>& acls_of_principal(std::string_view principal) const;
  [[nodiscard]] std::size_t acl_count() const { return acl_count_; }
  // Client quotas. Each limit applies per node.
  using Quotas = std::map<QuotaEntity, QuotaValues>;
  [[nodiscard]] const Quotas& quotas() const { return quotas_; }
  [[nodiscard]] const std::map<std::string, Mirror, std::less<>>& mirrors() const { return mirrors_; }
  // Returns null if the mirror does not exist.
  [[nodiscard]] const Mirror* find_mirror(std::string_view name) const;
  [[nodiscard]] const Mirror* find_mirror(Index id) const;
  [[nodiscard]] const CopiedAccess& copied_access(Index mirror) const;
  // Returns true if any mirror owns the ACL.
  [[nodiscard]] bool is_copied(const auth::Acl& acl) const;
  // Returns an exclusive upper bound on the ids of the Raft groups that contain partitions.
  [[nodiscard]] RaftGroupId groups_used() const { return groups_used_; }
  [[nodiscard]] const GroupContents& contents(RaftGroupId group) const;
  [[nodiscard]] Index applied() const { return applied_; }
  [[nodiscard]] PartitionId next_partition_id() const { return next_partition_id_; }
  [[nodiscard]] bool never_had_topics() const { return next_partition_id_ == PartitionId(1); }
  [[nodiscard]] std::size_t partition_count() const { return partition_count_; }

 private:
  CatalogChange apply_change(command::CreateTopic command);
  CatalogChange apply_change(const command::DeleteTopic& command);
  CatalogChange apply_change(const command::AddPartitions& command);
  CatalogChange apply_change(command::SetOverrides command);
  CatalogChange apply_change(command::SetNodes command);
  CatalogChange apply_change(command::SetLeaderPreference command);
  CatalogChange apply_change(command::SetSettings command);
  CatalogChange apply_change(const command::SetRaftGroupCount& command);
  CatalogChange apply_change(command::SetUser command);
  CatalogChange apply_change(const command::DeleteUser& command);
  CatalogChange apply_change(command::ChangeAcls command);
  CatalogChange apply_change(command::SetQuota command);
  CatalogChange apply_change(command::SetUserOfLevel4 command);
  CatalogChange apply_change(command::SetLogouts command);
  CatalogChange apply_change(command::BeginMove command);
  CatalogChange apply_change(command::SettleMembers command);
  CatalogChange apply_change(command::BeginSplit command);
  CatalogChange apply_change(const command::FinishSplit& command);
  CatalogChange apply_change(command::SetDraining command);
  CatalogChange apply_change(command::SetMirror command);
  CatalogChange apply_change(const command::DeleteMirror& command);
  CatalogChange apply_change(command::CreateCopy command);
  CatalogChange apply_change(const command::Promote& command);
  CatalogChange apply_change(const command::PromoteWithHold& command);
  CatalogChange apply_change(command::UpdateCopy command);
  CatalogChange apply_change(const command::CopyAccess& command);
  template <class Command>
  CatalogChange apply_change(command::Fenced<Command> fenced);
  CatalogChange apply_change(const command::ForgetTopics& command);
  CatalogChange apply_change(command::SetPolicy command);
  // Returns the origins of the topics that mirrors have created.
  [[nodiscard]] std::vector<std::pair<TopicId, TopicSource>> topic_sources() const;
  void load_level_4(ByteReader& reader);
  void add(DeletedTopic deleted);
  // Returns the topic, or null if it was deleted.
  [[nodiscard]] Topic* known(const TopicId& id);
  void add(Topic topic);
  void note(const PartitionAssignment& assignment);
  // Adds the topic's partitions to contents() if `step` is 1, and subtracts them if it is -1.
  void count(const Topic& topic, int step);

  std::map<std::string, Topic, std::less<>> topics_;
  std::map<TopicId, std::string> names_;
  Fence fence_;
  std::map<std::string, DeletedTopic, std::less<>> deleted_;
  std::map<TopicId, std::string> deleted_names_;
  NodeList nodes_;
  std::vector<NodeId> draining_;
  std::map<SettingsOwner, Settings> settings_;
  Policy policy_;
  Index policy_index_;
  std::vector<LeaderPreference> leader_preferences_;
  std::map<RaftGroupId, Placement> placements_;
  RaftGroupCount groups_;
  std::optional<Split> split_;
  std::map<std::string, User, std::less<>> users_;
  std::map<std::string, Logouts, std::less<>> logouts_;
  Acls acls_;
  std::size_t acl_count_ = 0;
  Quotas quotas_;
  std::map<std::string, Mirror, std::less<>> mirrors_;
  std::map<Index, CopiedAccess> copied_access_;  // by mirror id
  RaftGroupId groups_used_;
  std::map<RaftGroupId, GroupContents> contents_;
  Index applied_;
  PartitionId next_partition_id_{1};
  std::size_t partition_count_ = 0;
};

}  // namespace esc::catalog
