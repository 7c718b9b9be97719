#include "esc/broker/cluster_view.h"

#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/wire/api/node_status.h"

namespace esc::broker {
namespace {

// Any client with Describe on the cluster can write canaries, so these limits override the topic's settings.
// A canary from esctl has about 80 bytes.
constexpr std::int64_t kCanaryBytesMax = 1024;
constexpr std::int64_t kCanarySegmentBytes = std::int64_t{kMiB};
constexpr std::int64_t kCanaryRetentionBytes = 16 * kCanarySegmentBytes;

void keep_small(settings::TopicSettings& settings) {
  settings.max_message_bytes = std::min(settings.max_message_bytes, kCanaryBytesMax);
  settings.segment_bytes = std::min(settings.segment_bytes, kCanarySegmentBytes);
  if (settings.retention_bytes < 0 || settings.retention_bytes > kCanaryRetentionBytes)
    settings.retention_bytes = kCanaryRetentionBytes;
  settings.cleanup_delete = true;
}

}  // namespace

const auth::Authorizer& ClusterView::authorizer_for(const auth::Principals& client) {
  if (changed_principals_.empty()) return authorization_;
  client.for_each([this](std::string_view who) {
    const auto changed = changed_principals_.find(who);
    if (changed == changed_principals_.end()) return;
    authorization_.set(who, catalog_.acls_of_principal(who));
    changed_principals_.erase(changed);
  });
  return authorization_;
}

const TopicCount& ClusterView::count_topics() {
  if (topic_count_.version == topics_version_) return topic_count_;
  topic_count_ = {
      .version = topics_version_, .topics = 0, .partitions = std::vector<std::int32_t>(groups_.size())};
  for (const auto& [name, view] : views_) {
    if (name == wire::kCanaryTopic) continue;
    ++topic_count_.topics;
    for (const catalog::PartitionAssignment& partition : view.topic->partitions) {
      if (partition.group.value() < groups_.size()) ++topic_count_.partitions[partition.group.value()];
    }
  }
  return topic_count_;
}

// A map's nodes do not move, so pointers into the catalog stay valid.
void ClusterView::view_topic(const catalog::Topic& topic) {
  TopicView view{&topic, resolve(defaults_, topic.overrides), flight::hash_topic(topic.name)};
  if (topic.name == wire::kCanaryTopic) keep_small(view.settings);
  if (catalog_.is_new_child(routed_child_)) {
    if (catalog::Topic routed = topic; catalog_.split()->reassign(routed))
      view.topic = &routed_topics_.insert_or_assign(topic.name, std::move(routed)).first->second;
  }
  const auto stored = views_.insert_or_assign(topic.name, std::move(view)).first;
  names_[stored->second.hash] = stored->first;
}

void ClusterView::route_split() {
  const catalog::Split* const split = catalog_.split();
  if (split == nullptr || split->child == routed_child_ || split->child.value() >= groups_.size() ||
      !groups_.had_leader(split->child))
    return;
  routed_child_ = split->child;
  refresh();
}

bool ClusterView::takes_access_settings() {
  catalog::Settings now = catalog_.policy().base;
  std::erase_if(now, [](const auto& setting) {
    const settings::Definition* const key = settings::find_overriding_key(setting.first);
    return key == nullptr || !key->decides_access;
  });
  for (const auto& setting : catalog_.settings_of(catalog::settings_of_all_nodes()))
    if (catalog::is_about_access(setting.first)) now.push_back(setting);
  if (now == access_settings_) return false;
  access_settings_ = std::move(now);
  return true;
}

void ClusterView::raise_group_count(std::uint32_t groups) {
  groups_.resize(groups);
  place_replicas();
}

void ClusterView::place_replicas() {
  std::vector<NodeRecord> nodes;
  for (const NodeView& node : nodes_) nodes.push_back(node.record);
  for (RaftGroupId id(0); id.value() < groups_.size(); ++id)
    groups_.set_replicas(id, catalog::replicas_of(catalog_, nodes, id));
}

}  // namespace esc::broker
