// The cold half of a Kafka client: metadata, topic creation, offsets. Blocking; any failure is a sentence.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/client/blocking_cluster.h"
#include "options.h"
#include "workload.h"

namespace esc::bench {

using client::TopicMap;

inline constexpr std::string_view kClientId = "esc-bench";

// For the load itself. `address` is HOST:PORT or [IPV6]:PORT.
[[nodiscard]] Result<std::unique_ptr<client::BlockingClient>> open_session(const std::string& address);
// Renews the SASL session if it is about to expire. No request may be in flight. A failure closes the socket.
[[nodiscard]] Status renew_session(client::BlockingClient& session);
// Requests the id of a new idempotent producer, and retries after retriable errors.
[[nodiscard]] Result<ProducerIdentity> init_producer_id(client::BlockingClient& session);

class ClusterClient {
 public:
  // `known`: its nodes are asked, too, when those of the command line do not answer.
  explicit ClusterClient(const Options& options, const TopicMap& known = {});

  // As the nodes see the topic together. not_found: no such topic.
  [[nodiscard]] Result<TopicMap> find_topic(Nanos time_limit);
  // already_exists is not an error.
  [[nodiscard]] Status create_topic();
  // Waits up to 30 seconds until every partition has a leader. An unknown topic is an error after
  // `topic_timeout`.
  [[nodiscard]] Result<TopicMap> wait_for_leaders(Nanos topic_timeout);

 private:
  [[nodiscard]] Status create_topic_once();

  const Options& options_;
  client::BlockingCluster cluster_;
};

// Returns one offset for each partition in `known`, from its current leader. `timestamp` is -1 for the latest
// and -2 for the earliest offset.
[[nodiscard]] Result<std::vector<std::int64_t>> list_offsets(const Options& options, const TopicMap& known,
                                                             std::int64_t timestamp);

}  // namespace esc::bench
