// What a client knows of a cluster: who leads, who coordinates, and whom to ask next. Whoever has connections
// asks, and tells what came. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "esc/wire/api/describe_cluster.h"
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/error_code.h"

namespace esc::client {

// "host:port"; an IPv6 address gets brackets.
[[nodiscard]] std::string address_text(std::string_view host, std::int32_t port);
// Of one node; empty when the metadata have no such node, as for the controller while there is none.
[[nodiscard]] std::string address_in(const wire::MetadataResponse& metadata, std::int32_t node);

struct Node {
  std::int32_t id = -1;
  std::string address;
};

// A topic as one node sees it.
struct TopicMap {
  wire::ErrorCode error = wire::ErrorCode::none;  // why nothing is known of it
  std::vector<Node> nodes;                        // of the cluster
  std::vector<std::int32_t> leaders;              // of each partition, by id; -1: none right now

  // Null when the node does not exist.
  [[nodiscard]] const Node* node(std::int32_t id) const;
  // Null when nobody leads the partition right now, or there is no such partition.
  [[nodiscard]] const Node* leader(std::int32_t partition) const;
  // There are partitions, and each has a leader.
  [[nodiscard]] bool complete() const;
  // A node names no leader that it does not reach itself: another one may.
  void add(const TopicMap& seen_by_another);
};
[[nodiscard]] TopicMap map_of(const wire::MetadataResponse& metadata,
                              const wire::MetadataResponse::Topic& topic);

// What a name is of, as FindCoordinator carries it.
enum class KeyType : std::int8_t { group = 0, transactional_id = 1 };
// `name` outlives the question.
[[nodiscard]] wire::FindCoordinatorRequest ask_for_coordinator(const wire::String& name,
                                                               KeyType type = KeyType::group);
struct Coordinator {
  wire::ErrorCode error = wire::ErrorCode::none;  // why there is none
  std::string address{};
};
[[nodiscard]] Coordinator coordinator_in(const wire::FindCoordinatorResponse& answer);

// Whoever is refused stands in the node's log, metrics and audit. So a tool asks this first when it would
// only like to show more.
[[nodiscard]] wire::DescribeClusterRequest authorized_operations_request();
[[nodiscard]] bool may_describe_cluster(const wire::DescribeClusterResponse& answer);

// Whom to ask what every node can answer. Threading: single owner.
class Contacts {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::size_t kNodesMax = 16;  // that are remembered
  static constexpr std::chrono::seconds kAvoided{1};

  // Takes over the nodes that are named. A node that is cut off names itself only: the others stay.
  void learn(const wire::MetadataResponse& metadata);
  // This one does not answer, or knows nothing right now: for a moment the others come first.
  void avoid(const std::string& address, Time now);
  // All, the best first: `first` as they stand there, then those that metadata have named.
  [[nodiscard]] std::vector<std::string> in_order(std::span<const std::string> first, Time now) const;

 private:
  std::vector<std::string> nodes_;  // the newest first
  std::map<std::string, Time> avoided_until_;
};

}  // namespace esc::client
