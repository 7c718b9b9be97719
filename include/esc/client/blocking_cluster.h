// A blocking client that finds the right node of a cluster for a request and connects to it.
//
// Every call returns by its deadline. The remaining time is divided equally among the nodes still to be
// tried, so one unresponsive node cannot use all of it.
//
// Threading: single owner.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/client/blocking_client.h"
#include "esc/client/cluster.h"

namespace esc::client {

// Requests the metadata of these topics without auto-creating them. An empty list requests no topics.
[[nodiscard]] Result<Reply<wire::MetadataResponse>> metadata_of(BlockingClient& client,
                                                                std::span<const std::string> topics);

class BlockingCluster {
 public:
  // `addresses` are the bootstrap servers.
  BlockingCluster(std::vector<std::string> addresses, const ClientProgram& speaker)
      : addresses_(std::move(addresses)), client_program_(speaker) {}

  // Connects to any responsive node. A node that reports no controller may be isolated, so it is the last
  // choice.
  [[nodiscard]] Result<BlockingClient> any(Deadline deadline);
  // Connects to the controller. If the cluster has no controller, the function connects to any node. That
  // node will reject requests that only the controller can serve.
  [[nodiscard]] Result<BlockingClient> controller(Deadline deadline);
  // Returns the nodes that are tried in addition to the bootstrap servers.
  [[nodiscard]] Contacts& contacts() { return contacts_; }
  // Selects whether find_topic() queries one node or merges the metadata of all nodes. The results can
  // differ, because a node reports only leaders that it can reach.
  enum class View : std::uint8_t { of_one, of_all };
  [[nodiscard]] Result<TopicMap> find_topic(std::string_view topic, Deadline deadline, View view);

 private:
  // Connects to one node after another until `use` succeeds. Returns the last error if all attempts fail.
  template <class Use>
  [[nodiscard]] Status visit(Deadline deadline, Use use);
  [[nodiscard]] Result<TopicMap> look(BlockingClient& client, const std::string& topic);

  std::vector<std::string> addresses_;
  ClientProgram client_program_;
  Contacts contacts_;
};

}  // namespace esc::client
