// What commands need of a cluster of several nodes: any node that answers, the controller, leaders, one
// produced batch. Blocking, by deadline.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client.h"
#include "esc/wire/error_code.h"

namespace esc::esctl {

// The first that answers, if possible one that knows a controller.
[[nodiscard]] Result<Client> connect_any(const Bootstrap& bootstrap, Deadline deadline);
// The node that creates and deletes topics.
[[nodiscard]] Result<Client> connect_controller(const Bootstrap& bootstrap, Deadline deadline);

using client::TopicMap;
// Who leads the partitions, as one node sees it. Errc::not_found: no such topic.
[[nodiscard]] Result<TopicMap> find_leaders(const Bootstrap& bootstrap, std::string_view topic,
                                            Deadline deadline);
// The same as all nodes together see it: one names no leader that it does not reach itself.
[[nodiscard]] Result<TopicMap> find_leaders_anywhere(const Bootstrap& bootstrap, std::string_view topic,
                                                     Deadline deadline);
// Of many topics, by one request; one that does not exist is missing.
using TopicMaps = std::map<std::string, TopicMap>;
[[nodiscard]] Result<TopicMaps> find_leaders_of(const Bootstrap& bootstrap,
                                                const std::vector<std::string>& topics, Deadline deadline);

// Creates the topic unless it exists, and waits until every partition has a leader; retries what time heals.
struct RequestedTopic {
  std::string_view name;
  std::int32_t partitions = 1;
  std::vector<std::pair<std::string, std::string>> configs;
};
[[nodiscard]] Result<TopicMap> ensure_topic(const Bootstrap& bootstrap, const RequestedTopic& requested,
                                            Deadline deadline);

// Cleaning up: what fails is left.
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
// One batch, acks=all. A failure means that nobody knows whether it was appended.
[[nodiscard]] Result<Produced> produce(Client& client, const ProduceTarget& target, ByteView batch);

}  // namespace esc::esctl
