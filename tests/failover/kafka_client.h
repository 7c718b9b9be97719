// Kafka clients for scripted tests. Each one is a machine of its own on the simulated network.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster.h"
#include "esc/client/link.h"
#include "esc/wire/api/create_topics.h"

namespace esc::failover {

inline constexpr std::string_view kSuccess = "NONE";
inline constexpr std::string_view kNoResponse = "the connection ended without a response";

struct TopicPartition {
  std::string_view topic = escsim::kTopic;
  std::int32_t index = 0;
};

// The fields of all kinds of responses that the tests look at.
struct Response {
  std::string outcome;  // Kafka's name of the error code, or kNoResponse; empty while the request waits
  std::string message;  // of a change of a topic
  std::uint32_t node = 0;
  Nanos sent_at = 0;
  Nanos received_at = 0;
  WallMs append_time = -1;            // Produce
  std::int64_t offset = -1;           // Produce: of the record. Fetch: behind the last record that came
  std::int64_t high_watermark = -1;   // Fetch
  std::int32_t read_replica = -1;     // Fetch
  std::int32_t session = 0;           // Fetch
  std::int32_t leader = -1;           // Metadata
  std::vector<std::int32_t> brokers;  // Metadata
  std::function<void(const Response&)> on_done;
};
using Request = std::shared_ptr<Response>;

class ClientMachine {
 public:
  explicit ClientMachine(Cluster& cluster);
  ~ClientMachine();
  ClientMachine(const ClientMachine&) = delete;
  ClientMachine& operator=(const ClientMachine&) = delete;

  [[nodiscard]] sim::SimLoop& loop() { return *loop_; }
  [[nodiscard]] sim::HostNumber number() const { return number_; }

 private:
  Cluster& cluster_;
  sim::HostNumber number_;
  sim::HostClock clock_;
  sim::FileSystem files_{Prng(1)};
  std::unique_ptr<sim::SimLoop> loop_;
};

// Sends each request once, to the node that the test names. It keeps one connection to each node, and
// reports the records of escsim::kTopic that it sends, has acknowledged and fetches to the model.
class KafkaClient {
 public:
  explicit KafkaClient(Cluster& cluster) : cluster_(cluster), machine_(cluster) {}

  // One record with acks=all. Without `timestamp` it carries the correct time.
  Request produce(const Host& node, TopicPartition partition, std::size_t bytes = 100,
                  std::optional<WallMs> timestamp = {});
  Request fetch(const Host& node, TopicPartition partition, std::int64_t offset, std::string_view rack = {},
                std::int32_t wait_ms = 0);
  // Opens a fetch session for one partition, or sends an incremental request of the session `id`.
  Request fetch_in_session(const Host& node, TopicPartition partition, std::int32_t id = 0,
                           std::int32_t epoch = 0);
  Request metadata(const Host& node, TopicPartition partition);
  Request create_topic(const Host& node, std::string_view topic, std::int32_t partitions,
                       std::span<const wire::CreateTopicsRequest::Config> configs = {});
  Request delete_topic(const Host& node, std::string_view topic);
  Request configure(const Host& node, std::string_view topic, std::string_view key, std::string_view value);
  Request delete_records(const Host& node, TopicPartition partition, std::int64_t before);
  Request elect_leader(const Host& node, TopicPartition partition, std::int32_t timeout_ms);
  Request remove_node(const Host& controller, const Host& removed);
  Request add_node(const Host& controller, const Host& added);
  Request move(const Host& node, RaftGroupId group, const std::vector<std::int32_t>& nodes);
  // Passes the partitions of escsim::kTopic from `parent` to the new Raft group `child`.
  Request split(const Host& node, RaftGroupId parent, RaftGroupId child);
  // Runs the cluster until the request has its outcome.
  Response await(const Request& request);

  [[nodiscard]] bool connected(const Host& node) const;
  void disconnect(std::uint32_t node);
  [[nodiscard]] sim::HostNumber number() const { return machine_.number(); }

 private:
  template <class Reply, class Message, class Reader>
  Request send(const Host& node, const Message& message, std::int16_t version, Reader read);

  Cluster& cluster_;
  std::vector<std::unique_ptr<client::Link>> links_;  // the closed ones, too: the loop may still call them
  std::map<std::uint32_t, client::Link*> newest_links_;
  ClientMachine machine_;
  std::uint64_t records_ = 0;
};

// Produces to one partition in the background, one request at a time. After a failure it does what
// docs/reference/failures.md says of stock clients: it backs off, and asks the other nodes in turn for the
// leader.
class Producer {
 public:
  static constexpr Nanos kInterval = 37 * kMillisecond;  // out of step with the heartbeats
  static constexpr Nanos kBackoff = 100 * kMillisecond;
  static constexpr Nanos kRequestTimeout = kSecond;

  Producer(Cluster& cluster, TopicPartition partition);

  void start(const Host& leader);
  // Runs the cluster until the last request has its outcome.
  void stop();
  // Runs the cluster until a record that is sent from now on is acknowledged.
  Response await_acknowledgement();
  // Produce requests that were not acknowledged.
  [[nodiscard]] const std::vector<Response>& failures() const { return failures_; }
  [[nodiscard]] const std::vector<Response>& acknowledgements() const { return acknowledgements_; }
  // The longest time that the producer has needed, with all retries, to get a record acknowledged.
  [[nodiscard]] Nanos longest_wait() const { return longest_wait_; }
  [[nodiscard]] sim::HostNumber number() const { return client_.number(); }

 private:
  void after(Nanos delay, void (Producer::*action)());
  void watch(const Request& request, void (Producer::*handler)(const Response&));
  void produce();
  void on_produced(const Response& response);
  void find_leader();
  void on_metadata(const Response& response);

  Cluster& cluster_;
  KafkaClient client_;
  TopicPartition partition_;
  std::uint32_t node_ = 0;
  bool wanted_ = false;
  bool active_ = false;
  Nanos waiting_since_ = 0;
  Nanos longest_wait_ = 0;
  std::vector<Response> failures_;
  std::vector<Response> acknowledgements_;
};

}  // namespace esc::failover
