// Topics and nodes of the cluster: the replicated metadata of group 0, as a deterministic function of its
// log.
//
// Group 0's core applies each committed command; every other core applies the same commands to its own
// copy, so lookups on the data path share nothing. Applying is idempotent per log index.
//
// Threading: one core per instance. Errors: commands are validated before they are proposed; a committed
// command that does not decode is one of a later release.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/replica/catalog_command.h"

namespace esc::replica {

// What one command has changed.
struct CatalogChange {
  std::string topic;  // empty: no topic
  bool removed = false;
  std::vector<PartitionAssignment> removed_partitions;
  bool nodes = false;
  bool node_settings = false;
  bool leader_preferences = false;
  bool users = false;
  std::set<std::string, std::less<>> principals{};  // whose rules, or user, are others
  bool quotas = false;
  bool unknown = false;  // a command of a later release: the state is of no use any more
};

class Catalog {
 public:
  // Applies a committed command; ignored when `index` has been applied already, or when it lost a race
  // (a second creation of the same name, a deletion of what is gone).
  CatalogChange apply(Index index, ByteView command);

  void save(std::vector<std::byte>& out) const;
  [[nodiscard]] Status load(ByteView state);

  [[nodiscard]] const Topic* find(std::string_view name) const;
  [[nodiscard]] const Topic* find(const TopicId& id) const;
  [[nodiscard]] const std::map<std::string, Topic, std::less<>>& topics() const { return topics_; }
  // Without nodes as long as nobody has changed those of the configuration.
  [[nodiscard]] const NodeList& nodes() const { return nodes_; }
  // Of those that have any.
  [[nodiscard]] const std::map<SettingsOwner, Settings>& settings() const { return settings_; }
  [[nodiscard]] const Settings& settings_of(const SettingsOwner& owner) const;
  // Ascending by group; only of those for which somebody has chosen.
  [[nodiscard]] const std::vector<LeaderPreference>& leader_preferences() const {
    return leader_preferences_;
  }
  [[nodiscard]] const RaftGroupCount& groups() const { return groups_; }
  [[nodiscard]] const std::map<std::string, User, std::less<>>& users() const { return users_; }
  // Null: there is none.
  [[nodiscard]] const User* find_user(std::string_view name) const;
  [[nodiscard]] const Logouts& logouts_of(std::string_view user) const;
  [[nodiscard]] const std::map<std::string, Logouts, std::less<>>& logouts() const { return logouts_; }
  // What users may do; by principal, so that what counts for one of them is soon found.
  using Acls = std::map<std::string, std::set<auth::Acl>, std::less<>>;
  [[nodiscard]] const Acls& rules() const { return rules_; }
  [[nodiscard]] const std::set<auth::Acl>& rules_of(std::string_view principal) const;
  [[nodiscard]] std::size_t acl_count() const { return acl_count_; }
  // How much clients may take from each node.
  using Quotas = std::map<QuotaEntity, QuotaValues>;
  [[nodiscard]] const Quotas& quotas() const { return quotas_; }
  // No partition is in a group from this one on.
  [[nodiscard]] RaftGroupId groups_used() const { return groups_used_; }
  [[nodiscard]] Index applied() const { return applied_; }
  [[nodiscard]] PartitionId next_partition_id() const { return next_partition_id_; }
  [[nodiscard]] std::size_t partition_count() const { return partition_count_; }

 private:
  CatalogChange apply_change(CreateTopic command);
  CatalogChange apply_change(const DeleteTopic& command);
  CatalogChange apply_change(const AddPartitions& command);
  CatalogChange apply_change(SetOverrides command);
  CatalogChange apply_change(SetNodes command);
  CatalogChange apply_change(SetLeaderPreference command);
  CatalogChange apply_change(SetSettings command);
  CatalogChange apply_change(const SetRaftGroupCount& command);
  CatalogChange apply_change(SetUser command);
  CatalogChange apply_change(const DeleteUser& command);
  CatalogChange apply_change(ChangeAcls command);
  CatalogChange apply_change(SetQuota command);
  CatalogChange apply_change(SetUserOfLevel4 command);
  CatalogChange apply_change(SetLogouts command);
  // Null: it has been deleted.
  [[nodiscard]] Topic* known(const TopicId& id);
  void add(Topic topic);
  void note(const PartitionAssignment& assignment);

  std::map<std::string, Topic, std::less<>> topics_;
  std::map<TopicId, std::string> names_;
  NodeList nodes_;
  std::map<SettingsOwner, Settings> settings_;
  std::vector<LeaderPreference> leader_preferences_;
  RaftGroupCount groups_;
  std::map<std::string, User, std::less<>> users_;
  std::map<std::string, Logouts, std::less<>> logouts_;
  Acls rules_;
  std::size_t acl_count_ = 0;
  Quotas quotas_;
  RaftGroupId groups_used_;
  Index applied_;
  PartitionId next_partition_id_{1};
  std::size_t partition_count_ = 0;
};

}  // namespace esc::replica
