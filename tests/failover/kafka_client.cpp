#include "kafka_client.h"

#include <algorithm>
#include <utility>

#include "esc/catalog/node_settings.h"
#include "esc/client/reply.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/delete_records.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/elect_leaders.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/api/split_raft_group.h"
#include "esc/wire/record_batch.h"

namespace esc::failover {
namespace {

constexpr Nanos kOneDay = 24 * 3600 * kSecond;
constexpr std::int32_t kBrokerTimeoutMs = 30'000;  // the default of stock clients

wire::ErrorCode read_outcome(const auto& outcome, Response& response) {
  response.message = outcome.error_message.value_or("");
  return outcome.error_code;
}

}  // namespace

ClientMachine::ClientMachine(Cluster& cluster) : cluster_(cluster), number_(cluster.next_client_number()) {
  sim::SimLoopOptions options = cluster.world().scenario.loop;
  options.host = number_;
  loop_ = std::make_unique<sim::SimLoop>(cluster.world().clock, cluster.network(), files_, clock_,
                                         Prng(number_), options);
  loop_->set_run([this] { loop_->poll(cluster_.now() + kOneDay); });
}

ClientMachine::~ClientMachine() {
  loop_->crash(sim::CrashKind::process);
  cluster_.network().kill(number_, false);
}

// `read` copies the fields of the reply into the response, and returns the error code.
template <class Reply, class Message, class Reader>
Request KafkaClient::send(const Host& node, const Message& message, std::int16_t version, Reader read) {
  if (!connected(node)) {
    links_.push_back(std::make_unique<client::Link>(machine_.loop(), sim::address_of(node.number()),
                                                    escsim::kKafkaPort, "failover"));
    newest_links_[node.number()] = links_.back().get();
  }
  auto request = std::make_shared<Response>();
  request->node = node.number();
  request->sent_at = cluster_.now();
  newest_links_[node.number()]->call(message, version, kOneDay, [=, this](const ByteView* body) {
    request->received_at = cluster_.now();
    request->outcome = kNoResponse;
    if (body != nullptr) {
      const client::Reply<Reply> reply(*body, version);
      ESC_ASSERT_MSG(static_cast<bool>(reply), "a response cannot be decoded");
      request->outcome = wire::to_string(read(reply.message, *request));
    }
    if (request->on_done) request->on_done(*request);
  });
  return request;
}

Request KafkaClient::produce(const Host& node, TopicPartition partition, std::size_t bytes,
                             std::optional<WallMs> timestamp) {
  const std::uint64_t record = std::uint64_t{number()} << 32 | ++records_;
  std::vector<std::byte> value(bytes);
  store_le(value.data(), record);
  std::vector<std::byte> batch(bytes + 256);
  wire::BatchBuilder builder(batch, {});
  const WallMs now_ms = sim::HostClock().wall_start_ms + cluster_.now() / kMillisecond;
  ESC_ASSERT(builder.append(timestamp.value_or(now_ms), std::nullopt, ByteView(value)));
  const wire::ProduceRequest::Partition partitions[] = {
      {.index = partition.index, .records = wire::NullableBytes(builder.finish())}};
  const wire::ProduceRequest::Topic topics[] = {{.name = partition.topic, .partition_data = partitions}};
  wire::ProduceRequest message;
  message.acks = -1;
  message.timeout_ms = kBrokerTimeoutMs;
  message.topic_data = topics;
  cluster_.world().model.sent(record);
  return send<wire::ProduceResponse>(node, message, 8, [=, this](const auto& reply, Response& response) {
    const auto& result = reply.responses[0].partition_responses[0];
    response.offset = result.base_offset;
    response.append_time = result.log_append_time_ms;
    if (result.error_code == wire::ErrorCode::none && partition.topic == escsim::kTopic)
      cluster_.world().model.acknowledged(partition.index, result.base_offset, record);
    return result.error_code;
  });
}

Request KafkaClient::fetch(const Host& node, TopicPartition partition, std::int64_t offset,
                           std::string_view rack, std::int32_t wait_ms) {
  const wire::FetchRequest::Partition partitions[] = {
      {.partition = partition.index, .fetch_offset = offset, .partition_max_bytes = 64 * 1024}};
  const wire::FetchRequest::Topic topics[] = {{.topic = partition.topic, .partitions = partitions}};
  wire::FetchRequest message;
  message.rack_id = rack;
  message.max_wait_ms = wait_ms;
  message.min_bytes = 1;
  message.max_bytes = 64 * 1024;
  message.topics = topics;
  return send<wire::FetchResponse>(node, message, 11, [=, this](const auto& reply, Response& response) {
    const auto& result = reply.responses[0].partitions[0];
    response.high_watermark = result.high_watermark;
    response.read_replica = result.preferred_read_replica;
    response.offset = offset;
    wire::BatchIterator batches(result.records.bytes);
    while (const auto batch = batches.next()) {
      if (partition.topic == escsim::kTopic) cluster_.world().model.fetched(partition.index, *batch);
      if (batch->base_offset() != response.offset) cluster_.world().model.fail("a fetch skips offsets");
      response.offset = batch->next_offset();
    }
    return result.error_code;
  });
}

Request KafkaClient::fetch_in_session(const Host& node, TopicPartition partition, std::int32_t id,
                                      std::int32_t epoch) {
  const wire::FetchRequest::Partition partitions[] = {{.partition = partition.index}};
  const wire::FetchRequest::Topic topics[] = {{.topic = partition.topic, .partitions = partitions}};
  wire::FetchRequest message;
  message.session_id = id;
  message.session_epoch = epoch;
  if (id == 0) message.topics = topics;
  return send<wire::FetchResponse>(node, message, 11, [](const auto& reply, Response& response) {
    response.session = reply.session_id;
    return reply.responses.empty() ? reply.error_code : reply.responses[0].partitions[0].error_code;
  });
}

Request KafkaClient::metadata(const Host& node, TopicPartition partition) {
  const wire::MetadataRequest::Topic topics[] = {{.topic_id = {}, .name = partition.topic}};
  wire::MetadataRequest message;
  message.topics = wire::Array<wire::MetadataRequest::Topic>(topics);
  message.allow_auto_topic_creation = false;
  return send<wire::MetadataResponse>(node, message, 9, [=](const auto& reply, Response& response) {
    for (const auto& broker : reply.brokers) response.brokers.push_back(broker.node_id);
    if (reply.topics[0].error_code != wire::ErrorCode::none) return reply.topics[0].error_code;
    const auto& result = reply.topics[0].partitions[static_cast<std::size_t>(partition.index)];
    response.leader = result.leader_id;
    return result.error_code;
  });
}

Request KafkaClient::create_topic(const Host& node, std::string_view topic, std::int32_t partitions,
                                  std::span<const wire::CreateTopicsRequest::Config> configs) {
  wire::CreateTopicsRequest::Topic topics[] = {{}};
  topics[0].name = topic;
  topics[0].num_partitions = partitions;
  topics[0].replication_factor = -1;
  topics[0].configs = configs;
  wire::CreateTopicsRequest message;
  message.topics = topics;
  message.timeout_ms = kBrokerTimeoutMs;
  return send<wire::CreateTopicsResponse>(node, message, 5, [](const auto& reply, Response& response) {
    return read_outcome(reply.topics[0], response);
  });
}

Request KafkaClient::delete_topic(const Host& node, std::string_view topic) {
  const wire::String names[] = {topic};
  wire::DeleteTopicsRequest message;
  message.topic_names = names;
  message.timeout_ms = kBrokerTimeoutMs;
  return send<wire::DeleteTopicsResponse>(node, message, 5, [](const auto& reply, Response& response) {
    return read_outcome(reply.responses[0], response);
  });
}

Request KafkaClient::configure(const Host& node, std::string_view topic, std::string_view key,
                               std::string_view value) {
  using Message = wire::IncrementalAlterConfigsRequest;
  const Message::Resource::Config config{.name = key, .value = value};
  const Message::Resource resource{
      .resource_type = catalog::kResourceTopic, .resource_name = topic, .configs = {&config, 1}};
  Message message;
  message.resources = {&resource, 1};
  return send<wire::IncrementalAlterConfigsResponse>(
      node, message, 1,
      [](const auto& reply, Response& response) { return read_outcome(reply.responses[0], response); });
}

Request KafkaClient::delete_records(const Host& node, TopicPartition partition, std::int64_t before) {
  const wire::DeleteRecordsRequest::Partition partitions[] = {{partition.index, before}};
  const wire::DeleteRecordsRequest::Topic topics[] = {{.name = partition.topic, .partitions = partitions}};
  wire::DeleteRecordsRequest message;
  message.topics = topics;
  message.timeout_ms = kBrokerTimeoutMs;
  return send<wire::DeleteRecordsResponse>(node, message, 2, [](const auto& reply, Response&) {
    return reply.topics[0].partitions[0].error_code;
  });
}

Request KafkaClient::elect_leader(const Host& node, TopicPartition partition, std::int32_t timeout_ms) {
  const wire::ElectLeadersRequest::Topic topic{.topic = partition.topic, .partitions = {&partition.index, 1}};
  wire::ElectLeadersRequest message;
  message.topic_partitions = wire::Array<wire::ElectLeadersRequest::Topic>(&topic, 1);
  message.timeout_ms = timeout_ms;
  return send<wire::ElectLeadersResponse>(node, message, 2, [](const auto& reply, Response&) {
    return reply.replica_election_results[0].partition_result[0].error_code;
  });
}

Request KafkaClient::remove_node(const Host& controller, const Host& removed) {
  wire::AlterNodesRequest message;
  message.action = wire::AlterNodesRequest::kRemove;
  message.reduces_replicas = true;
  message.node_id = static_cast<std::int32_t>(removed.number());
  return send<wire::AlterNodesResponse>(controller, message, 0,
                                        [](const auto& reply, Response&) { return reply.error_code; });
}

Request KafkaClient::add_node(const Host& controller, const Host& added) {
  const std::string address = sim::address_of(added.number());
  const wire::AlterNodesRequest message{.action = wire::AlterNodesRequest::kAdd,
                                        .node_id = static_cast<std::int32_t>(added.number()),
                                        .host = address,
                                        .port = escsim::kKafkaPort,
                                        .peer_host = address,
                                        .peer_port = escsim::kPeerPort};
  return send<wire::AlterNodesResponse>(controller, message, 0,
                                        [](const auto& reply, Response&) { return reply.error_code; });
}

Request KafkaClient::move(const Host& node, RaftGroupId group, const std::vector<std::int32_t>& nodes) {
  const wire::MoveReplicasRequest message{.raft_group = static_cast<std::int32_t>(group.value()),
                                          .nodes = nodes};
  return send<wire::MoveReplicasResponse>(node, message, 0,
                                          [](const auto& reply, Response&) { return reply.error_code; });
}

Request KafkaClient::split(const Host& node, RaftGroupId parent, RaftGroupId child) {
  const std::array<wire::String, 1> topics{escsim::kTopic};
  const wire::SplitRaftGroupRequest message{.parent = static_cast<std::int32_t>(parent.value()),
                                            .child = static_cast<std::int32_t>(child.value()),
                                            .topics = topics};
  return send<wire::SplitRaftGroupResponse>(node, message, 0,
                                            [](const auto& reply, Response&) { return reply.error_code; });
}

Response KafkaClient::await(const Request& request) {
  cluster_.run_until("a request has its outcome", [&] { return !request->outcome.empty(); });
  return *request;
}

bool KafkaClient::connected(const Host& node) const {
  const auto found = newest_links_.find(node.number());
  return found != newest_links_.end() && !found->second->dead();
}

void KafkaClient::disconnect(std::uint32_t node) {
  newest_links_.at(node)->close();
}

Producer::Producer(Cluster& cluster, TopicPartition partition)
    : cluster_(cluster), client_(cluster), partition_(partition) {}

void Producer::start(const Host& leader) {
  ESC_ASSERT(!active_);
  node_ = leader.number();
  wanted_ = active_ = true;
  waiting_since_ = 0;
  produce();
}

void Producer::stop() {
  wanted_ = false;
  cluster_.run_until("the producer stops", [this] { return !active_; });
}

Response Producer::await_acknowledgement() {
  const Nanos start = cluster_.now();
  cluster_.run_until("the producer gets an acknowledgement",
                     [&] { return !acknowledgements_.empty() && acknowledgements_.back().sent_at >= start; });
  return acknowledgements_.back();
}

void Producer::after(Nanos delay, void (Producer::*action)()) {
  cluster_.world().clock.schedule(cluster_.now() + delay, [this, action] {
    active_ = wanted_;
    if (active_) (this->*action)();
  });
}

void Producer::watch(const Request& request, void (Producer::*handler)(const Response&)) {
  request->on_done = [this, handler](const Response& response) { (this->*handler)(response); };
  cluster_.world().clock.schedule(cluster_.now() + kRequestTimeout, [this, request] {
    if (request->outcome.empty()) client_.disconnect(request->node);
  });
}

void Producer::produce() {
  if (waiting_since_ == 0) waiting_since_ = cluster_.now();
  watch(client_.produce(cluster_.node(node_), partition_), &Producer::on_produced);
}

void Producer::on_produced(const Response& response) {
  if (response.outcome != kSuccess) {
    failures_.push_back(response);
    return after(kBackoff, &Producer::find_leader);
  }
  acknowledgements_.push_back(response);
  longest_wait_ = std::max(longest_wait_, cluster_.now() - std::exchange(waiting_since_, 0));
  after(kInterval, &Producer::produce);
}

void Producer::find_leader() {
  node_ = node_ % static_cast<std::uint32_t>(cluster_.nodes().size()) + 1;
  watch(client_.metadata(cluster_.node(node_), partition_), &Producer::on_metadata);
}

void Producer::on_metadata(const Response& response) {
  if (response.leader <= 0) return after(kBackoff, &Producer::find_leader);
  node_ = static_cast<std::uint32_t>(response.leader);
  after(0, &Producer::produce);
}

}  // namespace esc::failover
