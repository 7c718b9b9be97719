// One core's view of the cluster. It combines the RaftGroupTable with a copy of the catalog, which is
// the metadata that Raft group 0 replicates (nodes, topics, settings, users, ACLs and quotas). Other cores
// send updates as messages, so the data path reads the view without locks.
//
// Threading: one core per instance.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/auth/authorizer.h"
#include "esc/base/feature_level.h"
#include "esc/base/node_record.h"
#include "esc/broker/raft_group_table.h"
#include "esc/catalog/catalog.h"
#include "esc/flight/timeline.h"
#include "esc/settings/topic_settings.h"

namespace esc::broker {

struct TopicView {
  const catalog::Topic* topic = nullptr;
  settings::TopicSettings settings;
  flight::TopicHash hash = flight::kAllTopics;
};

struct ClusterChange {
  std::string topic;                                  // the affected topic; empty if none
  std::vector<catalog::PartitionAssignment> removed;  // the topic's partitions, if it was deleted
  bool node_settings = false;
  bool users = false;
  bool promoted = false;  // any topic may have been promoted
};

// Topic and partition counts, excluding the canary topic (used for health checks).
struct TopicCount {
  std::uint64_t version = 0;  // topics_version() at the time of counting
  std::int32_t topics = 0;
  std::vector<std::int32_t> partitions;  // indexed by Raft group id
};

struct NodeView {
  NodeRecord record;
  bool gone = false;  // the node is unreachable and not advertised to clients (see node_watch.h)
};

class ClusterView {
 public:
  // `nodes` is the initial node list, which the catalog's list replaces later. This node (`self`) keeps the
  // client address given in `nodes`, even if the catalog has a different one.
  ClusterView(const settings::TopicSettings& defaults, RaftGroupTable& groups, std::vector<NodeRecord> nodes,
              NodeId self)
      : defaults_(defaults), groups_(groups) {
    const auto own = std::ranges::find(nodes, self, &NodeRecord::node);
    if (own != nodes.end()) own_ = *own;
    set_nodes(std::move(nodes));
  }

  ClusterChange apply(Index index, ByteView command) {
    catalog::CatalogChange change = catalog_.apply(index, command);
    if (change.nodes) take_nodes();
    if (change.replicas) place_replicas();
    if (change.reassigned || change.promoted) refresh();
    remember_changes(change, index);
    // Changing a user does not change its ACLs, so they need not be indexed again.
    if (change.acls) changed_principals_.merge(change.principals);
    if (change.quotas) ++quotas_version_;
    if (change.topic.empty())
      return {.topic = {},
              .removed = {},
              .node_settings = change.node_settings,
              .users = change.users,
              .promoted = change.promoted};
    ++topics_version_;
    if (change.removed) {
      views_.erase(change.topic);
      routed_topics_.erase(change.topic);
      names_.erase(flight::hash_topic(change.topic));
    } else {
      view_topic(*catalog_.find(std::string_view(change.topic)));
    }
    return {.topic = std::move(change.topic), .removed = std::move(change.removed_partitions)};
  }
  [[nodiscard]] Status load(ByteView state) {
    Status status = catalog_.load(state);
    ++quotas_version_;
    refresh();
    take_nodes();
    place_replicas();
    authorization_ = {};
    changed_principals_.clear();
    for (const auto& [principal, rules] : catalog_.all_acls()) changed_principals_.insert(principal);
    static_cast<void>(takes_access_settings());
    authorization_changed_at_ = all_changed_at_ = catalog_.applied();
    return status;
  }

  // Lets the topic views assign the partitions of a split to its child once that has had a leader. The
  // catalog follows only when the split finishes, so the partitions would otherwise depend on Raft group 0.
  void route_split();

  [[nodiscard]] const TopicView* find(std::string_view name) const {
    const auto found = views_.find(name);
    return found == views_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] const TopicView* find(const TopicId& id) const {
    const catalog::Topic* topic = catalog_.find(id);
    return topic == nullptr ? nullptr : find(std::string_view(topic->name));
  }
  // Returns an empty string if no topic has this hash.
  [[nodiscard]] std::string_view topic_name(flight::TopicHash hash) const {
    const auto found = names_.find(hash);
    return found == names_.end() ? std::string_view() : found->second;
  }
  // Returns the partition with this Kafka partition index, or null if there is none.
  [[nodiscard]] static const catalog::PartitionAssignment* partition(const TopicView* topic,
                                                                     std::int32_t index) {
    if (topic == nullptr || index < 0 || static_cast<std::size_t>(index) >= topic->topic->partitions.size())
      return nullptr;
    return &topic->topic->partitions[static_cast<std::size_t>(index)];
  }
  [[nodiscard]] const std::map<std::string, TopicView, std::less<>>& topics() const { return views_; }
  // Returns a counter of topic changes. Pointers returned by find() and partition() remain valid as long as
  // the counter is unchanged.
  [[nodiscard]] std::uint64_t topics_version() const { return topics_version_; }
  // Returns the counts, which are cached until a topic changes.
  [[nodiscard]] const TopicCount& count_topics();
  [[nodiscard]] const catalog::Catalog& catalog() const { return catalog_; }
  [[nodiscard]] const settings::TopicSettings& defaults() const { return defaults_; }
  // Sets the default topic settings. Returns true if they changed.
  bool set_defaults(const settings::TopicSettings& defaults) {
    if (defaults == defaults_) return false;
    defaults_ = defaults;
    refresh();
    return true;
  }

  // Returns an authorizer that has the current ACLs of this client's principals. Do not use it for another
  // client, whose ACLs may be stale in it. A principal's ACLs are indexed only when needed, because indexing
  // all ACLs at once could stall the core.
  [[nodiscard]] const auth::Authorizer& authorizer_for(const auth::Principals& client);
  // Implements InjectedBug::old_acls_stay by ignoring ACL changes of principals that are already indexed.
  void keep_old_acls() {
    std::erase_if(changed_principals_, [this](const std::string& who) { return authorization_.has(who); });
  }
  // Returns the Raft index of the last change to users, ACLs or authorization settings. Authorization
  // decisions made before that change may be stale.
  [[nodiscard]] Index authorization_changed_at() const { return authorization_changed_at_; }
  // Returns the Raft index of the last change to users, ACLs or authorization settings that may affect this
  // principal. If `has_groups` is true, a change for any user group counts too.
  [[nodiscard]] Index authorization_changed_at(std::string_view principal, bool has_groups) const {
    const Index shared = has_groups ? std::max(all_changed_at_, groups_changed_at_) : all_changed_at_;
    const auto found = changed_at_.find(principal);
    return found == changed_at_.end() ? shared : std::max(found->second, shared);
  }

  // Returns a counter of quota changes.
  [[nodiscard]] std::uint64_t quotas_version() const { return quotas_version_; }

  // Returns true if the view has caught up with the cluster. Only then may a caller conclude that a topic
  // does not exist because the view lacks it. See src/broker/admin/catalog_age.h.
  [[nodiscard]] bool current() const { return current_; }
  void set_current(bool current) { current_ = current; }

  // Returns the cluster's feature level (esc/base/feature_level.h), which never decreases.
  [[nodiscard]] FeatureLevel level() const { return level_; }
  // Returns false until this node has joined the cluster and the cluster has kFeatureLevelMin.
  [[nodiscard]] bool knows_level() const { return level_ >= kFeatureLevelMin; }
  void set_level(FeatureLevel level) { level_ = std::max(level_, level); }

  // Returns all nodes of the cluster, sorted by id.
  [[nodiscard]] const std::vector<NodeView>& nodes() const { return nodes_; }
  [[nodiscard]] const NodeView* find_node(NodeId id) const {
    const auto found =
        std::ranges::find_if(nodes_, [id](const NodeView& each) { return each.record.node == id; });
    return found == nodes_.end() ? nullptr : &*found;
  }
  void set_nodes(std::vector<NodeRecord> nodes) {
    std::vector<NodeView> views;
    for (NodeRecord& node : nodes) {
      const NodeView* known = find_node(node.node);
      const bool gone = known != nullptr && known->gone;
      views.push_back({.record = std::move(node), .gone = gone});
    }
    nodes_ = std::move(views);
    place_replicas();
  }
  // Returns a counter of changes to the replicated node list. It is 0 while the nodes come from the
  // configuration file.
  [[nodiscard]] std::uint64_t nodes_version() const { return nodes_version_; }
  void set_gone(const std::vector<NodeId>& gone) {
    for (NodeView& node : nodes_) node.gone = std::ranges::find(gone, node.record.node) != gone.end();
  }
  // Returns the leader to advertise to clients, or 0 if the leader is unknown or unreachable.
  [[nodiscard]] NodeId leader(RaftGroupId id) const {
    const NodeId leader = group(id).leader;
    const NodeView* node = find_node(leader);
    return node == nullptr || node->gone ? NodeId(0) : leader;
  }

  // Returns the nodes that have a replica, with the most preferred leader first (esc/catalog/placement.h). Do
  // not use nodes() as a replica list.
  [[nodiscard]] const std::vector<NodeId>& replicas(RaftGroupId id) const { return groups_[id].replicas; }
  // Returns the preferred leader of a Raft group that an operator has moved or reordered, or else 0.
  [[nodiscard]] NodeId chosen_leader(RaftGroupId id) const {
    const bool chosen = catalog_.leader_preference(id) != nullptr || catalog_.placement(id) != nullptr;
    return chosen ? replicas(id).front() : NodeId(0);
  }

  [[nodiscard]] const RaftGroupView& group(RaftGroupId id) const { return groups_[id]; }
  [[nodiscard]] std::uint32_t group_count() const { return groups_.size(); }
  void raise_group_count(std::uint32_t groups);

 private:
  // The size limit of `changed_at_`. At the limit the map is cleared, and all principals count as changed.
  static constexpr std::size_t kChangedMax = 10'000;

  void remember_changes(const catalog::CatalogChange& change, Index index) {
    const bool other_access = change.node_settings && takes_access_settings();
    if (change.principals.empty() && !other_access) return;
    authorization_changed_at_ = index;
    const bool too_many = changed_at_.size() >= kChangedMax;
    if (too_many) changed_at_.clear();
    if (too_many || other_access || change.principals.contains(auth::kAllUsers)) all_changed_at_ = index;
    for (const std::string& principal : change.principals) {
      if (principal.starts_with(auth::kGroupPrefix))
        groups_changed_at_ = index;
      else
        changed_at_.insert_or_assign(principal, index);
    }
  }
  void take_nodes() {
    if (catalog_.nodes().nodes.empty()) return;
    std::vector<NodeRecord> nodes = catalog_.nodes().nodes;
    const auto own = std::ranges::find(nodes, own_.node, &NodeRecord::node);
    if (own != nodes.end() && own_.port != 0) {
      own->host = own_.host;
      own->port = own_.port;
    }
    set_nodes(std::move(nodes));
    ++nodes_version_;
  }
  void place_replicas();
  void refresh() {
    ++topics_version_;
    views_.clear();
    routed_topics_.clear();
    names_.clear();
    for (const auto& [name, topic] : catalog_.topics()) view_topic(topic);
  }
  void view_topic(const catalog::Topic& topic);
  // Updates `access_settings_` from the catalog. Returns true if they changed.
  [[nodiscard]] bool takes_access_settings();

  settings::TopicSettings defaults_;
  catalog::Catalog catalog_;
  std::map<std::string, TopicView, std::less<>> views_;
  std::map<flight::TopicHash, std::string_view> names_;  // points to the keys of `views_`
  std::uint64_t topics_version_ = 1;
  RaftGroupId routed_child_;                                          // see route_split()
  std::map<std::string, catalog::Topic, std::less<>> routed_topics_;  // replace those of the catalog
  TopicCount topic_count_;
  auth::Authorizer authorization_;
  // Principals whose ACLs are stale in `authorization_`.
  std::set<std::string, std::less<>> changed_principals_;
  catalog::Settings access_settings_;  // the cluster-wide authorization settings
  Index authorization_changed_at_;
  Index all_changed_at_;                                  // last change that affects all principals
  Index groups_changed_at_;                               // last change that affects a user group
  std::map<std::string, Index, std::less<>> changed_at_;  // last change for each principal
  std::uint64_t quotas_version_ = 1;
  RaftGroupTable& groups_;
  std::vector<NodeView> nodes_;
  NodeRecord own_;
  std::uint64_t nodes_version_ = 0;
  FeatureLevel level_ = kFeatureLevelFirst;
  bool current_ = true;
};

}  // namespace esc::broker
