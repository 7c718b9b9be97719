#include "session.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "interruption.h"

namespace esc::esctl {

namespace {

constexpr auto kBackoffStep = std::chrono::milliseconds(20);
constexpr int kBackoffStepsMax = 10;
constexpr int kRequestsPerTimeout = 3;

}  // namespace

Session::Session(Bootstrap bootstrap, Duration timeout, ClusterAccess access)
    : access_(access),
      cluster_(cluster_at(std::move(bootstrap), access)),
      timeout_(timeout),
      request_timeout_(timeout) {
  renew();
}

void Session::limit_request_time() {
  request_timeout_ = timeout_ / kRequestsPerTimeout;
}

void Session::renew() {
  deadline_ = std::max(Deadline::clock::now(), throttled_until_) + timeout_;
}

void Session::note_throttle(std::int32_t milliseconds) {
  if (milliseconds <= 0) return;
  throttled_until_ =
      std::max<Deadline>(throttled_until_, Deadline::clock::now() + std::chrono::milliseconds(milliseconds));
  renew();
}

Deadline Session::request_deadline() const {
  return std::min(deadline_, std::max(Deadline::clock::now(), throttled_until_) + request_timeout_);
}

bool Session::back_off(int failures) {
  const auto pause = kBackoffStep * std::min(failures, kBackoffStepsMax);
  if (!reached_ || Deadline::clock::now() + pause >= deadline_) return false;
  if (interrupted() && failures > kBackoffStepsMax) return false;
  std::this_thread::sleep_for(pause);
  change_node();
  return true;
}

void Session::avoid(const std::string& address) {
  cluster_.contacts().avoid(address, Deadline::clock::now());
  connections_.erase(address);
}

void Session::change_node() {
  std::vector<std::string> avoided = {std::exchange(any_address_, "")};
  for (const auto& [address, connection] : connections_) {
    if (connection.socket() == nullptr) avoided.push_back(address);
  }
  for (const std::string& address : avoided) avoid(address);
}

Result<Client> Session::connect(const std::string& address) const {
  return connect_to(address, request_deadline(), access_);
}

Result<Client*> Session::node(const std::string& address) {
  auto found = connections_.find(address);
  if (found == connections_.end() || found->second.socket() == nullptr) {
    auto opened = connect(address);
    if (!opened) {
      avoid(address);
      return std::unexpected(opened.error());
    }
    reached_ = true;
    found = connections_.insert_or_assign(address, std::move(*opened)).first;
  }
  found->second.set_deadline(request_deadline());
  return &found->second;
}

Result<Client*> Session::any() {
  if (!connections_.contains(any_address_)) {
    auto opened = cluster_.any(reached_ ? request_deadline() : deadline_);
    if (!opened) return std::unexpected(opened.error());
    const auto nodes = metadata_of(*opened, {});
    if (!nodes) return std::unexpected(nodes.error());
    cluster_.contacts().update_from_metadata(nodes->message);
    reached_ = true;
    any_address_ = opened->address();
    connections_.insert_or_assign(any_address_, std::move(*opened));
  }
  return node(any_address_);
}

Result<Reply<wire::MetadataResponse>> Session::metadata(const std::vector<std::string>& topics) {
  return retry([&]() -> Result<Reply<wire::MetadataResponse>> {
    const auto connection = any();
    if (!connection) return std::unexpected(connection.error());
    auto reply = metadata_of(**connection, topics);
    if (reply) cluster_.contacts().update_from_metadata(reply->message);
    return reply;
  });
}

Result<TopicMaps> Session::leaders(const std::vector<std::string>& topics) {
  return retry([&]() -> Result<TopicMaps> {
    const auto reply = metadata(topics);
    if (!reply) return std::unexpected(reply.error());
    TopicMaps maps;
    for (const auto& topic : reply->message.topics)
      maps.emplace(topic.name.value_or(""), client::map_of(reply->message, topic));
    for (const std::string& name : topics) {
      const TopicMap& map = maps[name];
      const bool unknown = map.error == wire::ErrorCode::unknown_topic_or_partition;
      if (map.error != wire::ErrorCode::none)
        return std::unexpected(server_error("topic " + name, map.error,
                                            unknown ? "to see all topics, run esctl topic list" : ""));
      if (map.leaders.empty()) return fail(Errc::corruption, "the response does not include the topic");
    }
    return maps;
  });
}

Result<std::vector<std::string>> Session::topic_names() {
  return retry([&]() -> Result<std::vector<std::string>> {
    const auto connection = any();
    if (!connection) return std::unexpected(connection.error());
    const auto reply = (*connection)->call<wire::MetadataResponse>(wire::MetadataRequest{});
    if (!reply) return std::unexpected(reply.error());
    std::vector<std::string> names;
    for (const auto& topic : reply->message.topics) names.emplace_back(topic.name.value_or(""));
    return names;
  });
}

Result<std::string> leader_address(const TopicMaps& leaders, const TopicPartition& partition) {
  const auto map = leaders.find(partition.topic);
  const client::Node* const leader = map == leaders.end() ? nullptr : map->second.leader(partition.index);
  if (leader != nullptr) return leader->address;
  return fail(Errc::timeout, fmt::format("partition {} has no leader. For details, run esctl cluster status",
                                         partition.text()));
}

}  // namespace esc::esctl
