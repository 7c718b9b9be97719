// Client-side cluster metadata: partition leaders, coordinators, and the order in which to try nodes. This
// code does no I/O. The caller sends the requests and passes in the responses.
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

// Returns "host:port", with brackets around an IPv6 address.
[[nodiscard]] std::string address_text(std::string_view host, std::int32_t port);
// Returns the address of `node`, or an empty string if the metadata does not list it (for example, id -1).
[[nodiscard]] std::string address_in(const wire::MetadataResponse& metadata, std::int32_t node);

struct Node {
  std::int32_t id = -1;
  std::string address;
};

// The partition leaders of a topic, as reported in a Metadata response.
struct TopicMap {
  wire::ErrorCode error = wire::ErrorCode::none;  // the topic's error code
  std::vector<Node> nodes;                        // the nodes of the cluster
  std::vector<std::int32_t> leaders;              // node id for each partition, or -1 without a leader
  wire::Uuid topic_id{};
  std::string dedup_id{};  // see wire::MetadataResponse::Topic

  // Returns null if the node does not exist.
  [[nodiscard]] const Node* node(std::int32_t id) const;
  // Returns null if the partition has no leader or does not exist.
  [[nodiscard]] const Node* leader(std::int32_t partition) const;
  // Returns true if the topic has partitions and each has a leader.
  [[nodiscard]] bool complete() const;
  // Fills in missing leaders from another node's metadata. A node reports only leaders that it can reach.
  void add(const TopicMap& seen_by_another);
};
[[nodiscard]] TopicMap map_of(const wire::MetadataResponse& metadata,
                              const wire::MetadataResponse::Topic& topic);

// The key type of a FindCoordinator request.
enum class KeyType : std::int8_t { group = 0, transactional_id = 1 };
// Builds a FindCoordinator request. `name` must outlive the request.
[[nodiscard]] wire::FindCoordinatorRequest ask_for_coordinator(const wire::String& name,
                                                               KeyType type = KeyType::group);
struct Coordinator {
  wire::ErrorCode error = wire::ErrorCode::none;  // set if no coordinator was found
  std::string address{};
};
[[nodiscard]] Coordinator coordinator_in(const wire::FindCoordinatorResponse& answer);

// Builds a request that returns the operations that the client may perform on the cluster. Tools use the
// result to skip optional requests that would be denied, because each denial would appear in the server log,
// the metrics and the audit log.
[[nodiscard]] wire::DescribeClusterRequest authorized_operations_request();
[[nodiscard]] bool may_describe_cluster(const wire::DescribeClusterResponse& answer);

// Chooses the order in which to try nodes, for requests that any node can serve. Threading: single owner.
class Contacts {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::size_t kNodesMax = 64;  // the number of remembered addresses
  static constexpr std::chrono::seconds kAvoided{1};

  // Adds the nodes in `metadata`. Known nodes that are missing from `metadata` are kept, because the response
  // may come from an isolated node, which lists only itself.
  void update_from_metadata(const wire::MetadataResponse& metadata);
  // Moves a node to the end of the order for the duration kAvoided. Call it after a failed request.
  void avoid(const std::string& address, Time now);
  // Returns the addresses in `first`, followed by those learned from metadata. Avoided nodes come last.
  [[nodiscard]] std::vector<std::string> in_order(std::span<const std::string> first, Time now) const;

 private:
  std::vector<std::string> nodes_;  // most recently learned first
  std::map<std::string, Time> avoided_until_;
};

}  // namespace esc::client
