// A core's view of the cluster: nodes, topics with their settings, and who leads each group. Kept current by
// broadcasts from group 0's core; read without synchronisation on the data path.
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
#include "esc/broker/topic_settings.h"
#include "esc/replica/catalog.h"
#include "esc/replica/node_record.h"

namespace esc::broker {

struct TopicView {
  const replica::Topic* topic = nullptr;
  TopicSettings settings;
};

struct ClusterChange {
  std::string topic;                                  // new, changed or removed; empty: none
  std::vector<replica::PartitionAssignment> removed;  // its partitions, if it was removed
  bool node_settings = false;
  bool users = false;
};

struct RaftGroupView {
  NodeId leader;  // 0: unknown; this node only once it may assign offsets
  Term term;
  NodeId last_leader;  // the one known last, and the one before; 0: none since the start
  NodeId previous_leader;
  Nanos elected_at = 0;  // when last_leader was first heard of
  Nanos lost_at = 0;     // since when nobody is known, if somebody was
};

// Without the canaries'.
struct TopicCount {
  std::uint64_t version = 0;  // of the topics that were counted
  std::int32_t topics = 0;
  std::vector<std::int32_t> partitions;  // by group
};

struct NodeView {
  replica::NodeRecord record;
  bool gone = false;  // not named to clients, see node_watch.h
};

class ClusterView {
 public:
  // `self` is where the configuration says, whatever others remember.
  ClusterView(const TopicSettings& defaults, std::uint32_t groups, std::vector<replica::NodeRecord> nodes,
              NodeId self)
      : defaults_(defaults), groups_(groups), in_sync_(groups) {
    const auto own = std::ranges::find(nodes, self, &replica::NodeRecord::node);
    if (own != nodes.end()) own_ = *own;
    set_nodes(std::move(nodes));
  }

  ClusterChange apply(Index index, ByteView command) {
    replica::CatalogChange change = catalog_.apply(index, command);
    if (change.nodes) take_nodes();
    if (change.leader_preferences) order_leaders();
    remember_changes(change, index);
    if (!change.users) changed_principals_.merge(change.principals);  // users keep their rules
    if (change.quotas) ++quotas_version_;
    if (change.topic.empty())
      return {.topic = {}, .removed = {}, .node_settings = change.node_settings, .users = change.users};
    ++topics_version_;
    if (change.removed) {
      views_.erase(change.topic);
    } else {
      view_topic(*catalog_.find(std::string_view(change.topic)));
    }
    return {.topic = std::move(change.topic), .removed = std::move(change.removed_partitions)};
  }
  [[nodiscard]] Status load(ByteView state) {
    Status status = catalog_.load(state);
    ++topics_version_;
    ++quotas_version_;
    refresh();
    take_nodes();
    order_leaders();
    authorization_ = {};
    changed_principals_.clear();
    for (const auto& [principal, rules] : catalog_.rules()) changed_principals_.insert(principal);
    static_cast<void>(takes_access_settings());
    authorization_changed_at_ = all_changed_at_ = catalog_.applied();
    return status;
  }

  [[nodiscard]] const TopicView* find(std::string_view name) const {
    const auto found = views_.find(name);
    return found == views_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] const TopicView* find(const replica::TopicId& id) const {
    const replica::Topic* topic = catalog_.find(id);
    return topic == nullptr ? nullptr : find(std::string_view(topic->name));
  }
  // A partition as clients name it; null when there is none.
  [[nodiscard]] static const replica::PartitionAssignment* partition(const TopicView* topic,
                                                                     std::int32_t index) {
    if (topic == nullptr || index < 0 || static_cast<std::size_t>(index) >= topic->topic->partitions.size())
      return nullptr;
    return &topic->topic->partitions[static_cast<std::size_t>(index)];
  }
  [[nodiscard]] const std::map<std::string, TopicView, std::less<>>& topics() const { return views_; }
  // Counts the changes of topics: what was found before holds as long as it stays.
  [[nodiscard]] std::uint64_t topics_version() const { return topics_version_; }
  // Counts them after a change only.
  [[nodiscard]] const TopicCount& count_topics();
  [[nodiscard]] const replica::Catalog& catalog() const { return catalog_; }
  [[nodiscard]] const TopicSettings& defaults() const { return defaults_; }
  // False: they are the same as before.
  bool set_defaults(const TopicSettings& defaults) {
    if (defaults == defaults_) return false;
    defaults_ = defaults;
    refresh();
    return true;
  }

  // What the rules say: only this client may be asked for. Follows the rules of each when it is asked for,
  // so that no core stops for those of all.
  [[nodiscard]] const auth::Authorizer& authorizer_for(const auth::Principals& client);
  // For a planted bug: nobody who has rights hears of other rules.
  void keep_old_acls() {
    std::erase_if(changed_principals_, [this](const std::string& who) { return authorization_.has(who); });
  }
  // The command that was the last to change users, rules or the settings about access: what was allowed
  // before may not be now.
  [[nodiscard]] Index authorization_changed_at() const { return authorization_changed_at_; }
  // The same for one client: what others are allowed does not count.
  [[nodiscard]] Index authorization_changed_at(std::string_view principal, bool has_groups) const {
    const Index shared = has_groups ? std::max(all_changed_at_, groups_changed_at_) : all_changed_at_;
    const auto found = changed_at_.find(principal);
    return found == changed_at_.end() ? shared : std::max(found->second, shared);
  }

  // Counts the changes of quotas.
  [[nodiscard]] std::uint64_t quotas_version() const { return quotas_version_; }

  // Whether topics that are not in the view do not exist: see src/broker/admin/catalog_age.h.
  [[nodiscard]] bool current() const { return current_; }
  void set_current(bool current) { current_ = current; }

  // What the cluster may use, see esc/base/feature_level.h. Only rises.
  [[nodiscard]] FeatureLevel level() const { return level_; }
  void set_level(FeatureLevel level) { level_ = std::max(level_, level); }

  // All of the cluster, ascending by id.
  [[nodiscard]] const std::vector<NodeView>& nodes() const { return nodes_; }
  [[nodiscard]] const NodeView* find_node(NodeId id) const {
    const auto found =
        std::ranges::find_if(nodes_, [id](const NodeView& each) { return each.record.node == id; });
    return found == nodes_.end() ? nullptr : &*found;
  }
  void set_nodes(std::vector<replica::NodeRecord> nodes) {
    std::vector<NodeView> views;
    for (replica::NodeRecord& node : nodes) {
      const NodeView* known = find_node(node.node);
      const bool gone = known != nullptr && known->gone;
      views.push_back({.record = std::move(node), .gone = gone});
    }
    nodes_ = std::move(views);
    order_leaders();
  }
  // Counts the changes of the log's nodes: those of the configuration are version 0.
  [[nodiscard]] std::uint64_t nodes_version() const { return nodes_version_; }
  void set_gone(const std::vector<NodeId>& gone) {
    for (NodeView& node : nodes_) node.gone = std::ranges::find(gone, node.record.node) != gone.end();
  }
  // Who leads the group, as clients are told: 0 when nobody is known, or who is known is gone.
  [[nodiscard]] NodeId leader(RaftGroupId id) const {
    const NodeId leader = group(id).leader;
    const NodeView* node = find_node(leader);
    return node == nullptr || node->gone ? NodeId(0) : leader;
  }

  // All nodes, in the order in which they shall lead the group: the first does when it can. Groups take turns
  // unless somebody has chosen.
  [[nodiscard]] const std::vector<NodeId>& leader_preference(RaftGroupId id) const {
    return leader_preferences_[id.value()];
  }
  // The first of the order that was chosen; 0: nobody has.
  [[nodiscard]] NodeId chosen_leader(RaftGroupId id) const {
    return find_leader_preference(id) == nullptr ? NodeId(0) : leader_preference(id).front();
  }

  [[nodiscard]] const RaftGroupView& group(RaftGroupId id) const { return groups_[id.value()]; }
  void set_group(RaftGroupId id, const RaftGroupView& view) { groups_[id.value()] = view; }
  // Who is in sync in a group that this node leads, ascending; empty: another node does.
  [[nodiscard]] const std::vector<NodeId>& in_sync(RaftGroupId id) const { return in_sync_[id.value()]; }
  void set_in_sync(RaftGroupId id, const std::vector<NodeId>& nodes) { in_sync_[id.value()] = nodes; }
  [[nodiscard]] std::uint32_t group_count() const { return static_cast<std::uint32_t>(groups_.size()); }

 private:
  static constexpr std::size_t kChangedMax = 10'000;

  void remember_changes(const replica::CatalogChange& change, Index index) {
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
    std::vector<replica::NodeRecord> nodes = catalog_.nodes().nodes;
    const auto own = std::ranges::find(nodes, own_.node, &replica::NodeRecord::node);
    if (own != nodes.end() && own_.port != 0) {
      own->host = own_.host;
      own->port = own_.port;
    }
    set_nodes(std::move(nodes));
    ++nodes_version_;
  }
  [[nodiscard]] const replica::LeaderPreference* find_leader_preference(RaftGroupId id) const {
    const auto& chosen = catalog_.leader_preferences();
    const auto found = std::ranges::find(chosen, id, &replica::LeaderPreference::group);
    return found == chosen.end() ? nullptr : &*found;
  }
  void order_leaders();
  void refresh() {
    views_.clear();
    for (const auto& [name, topic] : catalog_.topics()) view_topic(topic);
  }
  void view_topic(const replica::Topic& topic);
  // False: they are the same as before.
  [[nodiscard]] bool takes_access_settings();

  TopicSettings defaults_;
  replica::Catalog catalog_;
  std::map<std::string, TopicView, std::less<>> views_;
  std::uint64_t topics_version_ = 1;
  TopicCount topic_count_;
  auth::Authorizer authorization_;
  std::set<std::string, std::less<>> changed_principals_;  // whose rules `authorization_` does not have yet
  replica::Settings access_settings_;                      // those of the nodes that are about access
  Index authorization_changed_at_;
  Index all_changed_at_;                                  // of everybody
  Index groups_changed_at_;                               // of any user group
  std::map<std::string, Index, std::less<>> changed_at_;  // of single principals since
  std::uint64_t quotas_version_ = 1;
  std::vector<RaftGroupView> groups_;
  std::vector<std::vector<NodeId>> in_sync_;             // by group
  std::vector<std::vector<NodeId>> leader_preferences_;  // likewise
  std::vector<NodeView> nodes_;
  replica::NodeRecord own_;
  std::uint64_t nodes_version_ = 0;
  FeatureLevel level_ = kFeatureLevelFirst;
  bool current_ = true;
};

}  // namespace esc::broker
