// Cluster operations that several commands share, such as finding leaders and producing a batch. Each call
// blocks until its deadline at most.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client.h"
#include "esc/wire/error_code.h"

namespace esc::esctl {

// Connects to a responsive node, preferring one that reports a controller.
[[nodiscard]] Result<Client> connect_any(const Bootstrap& bootstrap, Deadline deadline);
// Connects to the controller. If it has failed, waits for an election during a part of the remaining time.
[[nodiscard]] Result<Client> connect_controller(const Bootstrap& bootstrap, Deadline deadline);

using client::TopicMap;
// Returns the partition leaders that one node reports. Fails with Errc::not_found for an unknown topic.
[[nodiscard]] Result<TopicMap> find_leaders(const Bootstrap& bootstrap, std::string_view topic,
                                            Deadline deadline);
// find_leaders_of() looks up several topics with one request, and omits those that do not exist.
using TopicMaps = std::map<std::string, TopicMap>;
[[nodiscard]] Result<TopicMaps> find_leaders_of(const Bootstrap& bootstrap,
                                                const std::vector<std::string>& topics, Deadline deadline);
// Returns the leaders of the topics that have no error in `metadata`.
[[nodiscard]] TopicMaps leaders_in(const wire::MetadataResponse& metadata);

// ensure_topic() creates this topic if it is missing, and waits until every partition has a leader. It
// retries after retriable errors.
struct RequestedTopic {
  std::string_view name;
  std::int32_t partitions = 1;
};
[[nodiscard]] Result<TopicMap> ensure_topic(const Bootstrap& bootstrap, const RequestedTopic& requested,
                                            Deadline deadline);

// Deletes a topic during cleanup, ignoring errors.
void delete_topic(const Bootstrap& bootstrap, std::string_view topic, Deadline deadline);

struct Produced {
  wire::ErrorCode error = wire::ErrorCode::none;
  std::int64_t base_offset = -1;
};
struct ProduceTarget {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int32_t timeout_ms = 1000;
};
// Produces one batch with acks=all. If the call fails, the batch may or may not have been appended.
[[nodiscard]] Result<Produced> produce(Client& client, const ProduceTarget& target, ByteView batch);

}  // namespace esc::esctl
