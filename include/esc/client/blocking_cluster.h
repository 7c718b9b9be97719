// The nodes of a cluster for programs that have time to wait: finds who can answer, and connects.
//
// Threading: single owner. Every call ends by its deadline. A mute node gets an equal part of the time, so
// that it does not use up that of the others.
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

// Metadata of these topics, which are not created; of none without names.
[[nodiscard]] Result<Reply<wire::MetadataResponse>> metadata_of(BlockingClient& client,
                                                                std::span<const std::string> topics);

class BlockingCluster {
 public:
  // At least one of the addresses should answer.
  BlockingCluster(std::vector<std::string> addresses, const ClientProgram& speaker)
      : addresses_(std::move(addresses)), speaker_(speaker) {}

  // A node that answers. One that knows no controller is cut off, and taken only when there is no other.
  [[nodiscard]] Result<BlockingClient> any(Deadline deadline);
  // Who creates and deletes topics. While there is no controller any node, which says so.
  [[nodiscard]] Result<BlockingClient> controller(Deadline deadline);
  [[nodiscard]] Result<Coordinator> coordinator_of(std::string_view name, Deadline deadline,
                                                   KeyType type = KeyType::group);
  // As one node sees the topic, or as the nodes see it together: one names no leader that it does not reach.
  enum class View : std::uint8_t { of_one, of_all };
  [[nodiscard]] Result<TopicMap> find_topic(std::string_view topic, Deadline deadline, View view);

 private:
  // Connects to nodes until `use` succeeds with one. Otherwise says why the last one was of no use.
  template <class Use>
  [[nodiscard]] Status visit(Deadline deadline, Use use);
  [[nodiscard]] Result<TopicMap> look(BlockingClient& client, const std::string& topic);

  std::vector<std::string> addresses_;
  ClientProgram speaker_;
  Contacts contacts_;
};

}  // namespace esc::client
