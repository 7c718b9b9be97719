#include "esc/client/cluster.h"

#include <algorithm>

#include "esc/auth/acl.h"

namespace esc::client {

std::string address_text(std::string_view host, std::int32_t port) {
  const bool bare = host.contains(':') && !host.starts_with('[');
  std::string text = bare ? "[" : "";
  text.append(host).append(bare ? "]:" : ":").append(std::to_string(port));
  return text;
}

std::string address_in(const wire::MetadataResponse& metadata, std::int32_t node) {
  for (const auto& broker : metadata.brokers) {
    if (broker.node_id == node) return address_text(broker.host, broker.port);
  }
  return {};
}

const Node* TopicMap::node(std::int32_t id) const {
  const auto found = std::ranges::find(nodes, id, &Node::id);
  return found == nodes.end() ? nullptr : &*found;
}

const Node* TopicMap::leader(std::int32_t partition) const {
  const auto index = static_cast<std::size_t>(partition);
  return index < leaders.size() ? node(leaders[index]) : nullptr;
}

bool TopicMap::complete() const {
  return !leaders.empty() &&
         std::ranges::all_of(leaders, [this](std::int32_t leader) { return node(leader) != nullptr; });
}

void TopicMap::add(const TopicMap& seen_by_another) {
  if (seen_by_another.leaders.size() != leaders.size()) return;
  for (std::size_t i = 0; i < leaders.size(); ++i) {
    if (node(leaders[i]) != nullptr) continue;
    const Node* const leader = seen_by_another.leader(static_cast<std::int32_t>(i));
    if (leader == nullptr) continue;
    leaders[i] = leader->id;
    if (node(leader->id) == nullptr) nodes.push_back(*leader);
  }
}

TopicMap map_of(const wire::MetadataResponse& metadata, const wire::MetadataResponse::Topic& topic) {
  TopicMap map{.error = topic.error_code, .nodes = {}, .leaders = {}, .topic_id = topic.topic_id};
  map.dedup_id = topic.dedup_id;
  for (const auto& broker : metadata.brokers)
    map.nodes.push_back({broker.node_id, address_text(broker.host, broker.port)});
  map.leaders.assign(topic.partitions.size(), -1);
  for (const auto& partition : topic.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (index < map.leaders.size()) map.leaders[index] = partition.leader_id;
  }
  return map;
}

wire::FindCoordinatorRequest ask_for_coordinator(const wire::String& name, KeyType type) {
  return {.key = name, .key_type = static_cast<std::int8_t>(type), .coordinator_keys = {&name, 1}};
}

Coordinator coordinator_in(const wire::FindCoordinatorResponse& answer) {
  const auto read = [](const auto& told) {
    if (told.error_code != wire::ErrorCode::none) return Coordinator{.error = told.error_code};
    return Coordinator{.address = address_text(told.host, told.port)};
  };
  return answer.coordinators.empty() ? read(answer) : read(answer.coordinators[0]);
}

wire::DescribeClusterRequest authorized_operations_request() {
  return {.include_cluster_authorized_operations = true};
}

bool may_describe_cluster(const wire::DescribeClusterResponse& answer) {
  const std::int32_t operations = answer.cluster_authorized_operations;
  return (static_cast<std::uint32_t>(operations) & auth::bit(auth::Operation::describe)) != 0;
}

void Contacts::update_from_metadata(const wire::MetadataResponse& metadata) {
  for (const auto& broker : metadata.brokers) {
    std::string address = address_text(broker.host, broker.port);
    std::erase(nodes_, address);
    nodes_.insert(nodes_.begin(), std::move(address));
  }
  nodes_.resize(std::min(nodes_.size(), kNodesMax));
}

void Contacts::avoid(const std::string& address, Time now) {
  std::erase_if(avoided_until_, [now](const auto& entry) { return entry.second <= now; });
  avoided_until_[address] = now + kAvoided;
}

std::vector<std::string> Contacts::in_order(std::span<const std::string> first, Time now) const {
  std::vector<std::string> addresses(first.begin(), first.end());
  for (const std::string& address : nodes_) {
    if (std::ranges::find(first, address) == first.end()) addresses.push_back(address);
  }
  std::ranges::stable_partition(addresses, [&](const std::string& address) {
    const auto avoided = avoided_until_.find(address);
    return avoided == avoided_until_.end() || avoided->second <= now;
  });
  return addresses;
}

}  // namespace esc::client
