#include "canary.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <thread>

#include "esc/wire/api/create_partitions.h"
#include "esc/wire/record_batch.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kCanaryPause = std::chrono::milliseconds(10);
// Longer than a round trip and a flush, shorter than it takes to be annoyed.
constexpr auto kAttempt = std::chrono::milliseconds(1000);

constexpr std::string_view kNoLeader = "no leader";

// Lets the nodes write canaries, each into the groups that it leads.
class Asker {
 public:
  Asker(Bootstrap nodes, Deadline deadline, RaftGroupCount count)
      : nodes_(std::move(nodes)), deadline_(deadline), count_(count) {}

  // One round over what has not committed yet. False: a node is of release 0.2.0 or older, and writes none.
  [[nodiscard]] bool ask(CanaryResult& result) {
    for (auto& group : result.partitions) group.failure = kNoLeader;
    for (std::size_t i = 0; i < nodes_.size() && !result.all(); ++i) {
      const auto now = Clock::now();
      // A mute node leaves the others their part of the time.
      const Clock::duration part = (deadline_ - now) / static_cast<std::int64_t>(nodes_.size() - i);
      if (!ask_node(nodes_[i], now + std::min<Clock::duration>(kAttempt, part), result)) return false;
    }
    return true;
  }

 private:
  [[nodiscard]] bool ask_node(const std::string& address, Deadline until, CanaryResult& result) {
    auto found = connections_.find(address);
    if (found == connections_.end()) {
      auto client = connect_to(address, until);
      if (!client) return blame(result, client.error().message);
      found = connections_.emplace(address, std::move(*client)).first;
    }
    found->second.set_deadline(until);
    std::vector<std::int32_t> wanted;
    for (std::size_t i = 0; i < result.partitions.size(); ++i) {
      if (!result.partitions[i].committed) wanted.push_back(static_cast<std::int32_t>(i));
    }
    // The answer has to come in time. What is under way by then is what the next question hears of.
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(until - Clock::now()).count() / 2;
    const auto reply = found->second.call<wire::NodeStatusResponse>(
        wire::NodeStatusRequest{.canary_groups = wanted, .canary_ms = static_cast<std::int32_t>(left)});
    if (!reply) {
      connections_.erase(found);
      return blame(result, reply.error().message);
    }
    const wire::NodeStatusResponse& told = reply->message;
    if (told.error_code != wire::ErrorCode::none)
      return blame(result, fmt::format("node {}: {}", told.node_id, wire::to_string(told.error_code)));
    const bool writes = std::ranges::all_of(
        told.groups, [&](const auto& group) { return take(told.node_id, group, result); });
    reported_ = std::max({reported_, told.cluster_groups, static_cast<std::int32_t>(told.groups.size())});
    if (count_ == RaftGroupCount::as_reported && reported_ > 0)
      result.partitions.resize(static_cast<std::size_t>(reported_), {.failure = std::string(kNoLeader)});
    return writes;
  }

  // False: the node has written nothing.
  static bool take(std::int32_t node, const wire::NodeStatusResponse::Group& group, CanaryResult& result) {
    const auto index = static_cast<std::size_t>(group.group_id);
    if (index >= result.partitions.size() || result.partitions[index].committed) return true;
    if (group.canary_us < 0) return false;
    if (group.canary_error == wire::ErrorCode::not_leader_or_follower) return true;
    auto& outcome = result.partitions[index];
    outcome.leader = node;
    outcome.committed = group.canary_error == wire::ErrorCode::none;
    outcome.milliseconds = static_cast<double>(group.canary_us) / 1000;
    outcome.failure = fmt::format("node {}: {}", node, wire::to_string(group.canary_error));
    if (!group.canary_message.empty()) outcome.failure += fmt::format(", {}", group.canary_message);
    return true;
  }

  // Attributes Raft groups without a known leader to an unresponsive node, which may be their leader.
  static bool blame(CanaryResult& result, const std::string& failure) {
    for (auto& group : result.partitions) {
      if (group.failure == kNoLeader) group.failure = failure;
    }
    return true;
  }

  Bootstrap nodes_;
  Deadline deadline_;
  RaftGroupCount count_;
  std::int32_t reported_ = 0;                  // the highest number of Raft groups that a node has reported
  std::map<std::string, Client> connections_;  // by address
};

// Writes them itself, as a client does.
class Sender {
 public:
  Sender(Bootstrap bootstrap, Deadline deadline) : bootstrap_(std::move(bootstrap)), deadline_(deadline) {
    wire::BatchBuilder builder(buffer_);
    static constexpr std::string_view kText = "canary";
    // Without a time: this machine's clock says nothing about the cluster.
    if (builder.append(wire::kNoTimestamp, std::nullopt, std::as_bytes(std::span(kText))))
      batch_ = builder.finish();
  }

  // One round over what has not committed yet.
  void send(CanaryResult& result) {
    const auto leaders = find_leaders_anywhere(bootstrap_, kCanaryTopic, attempt_end());
    for (std::size_t i = 0; i < result.partitions.size(); ++i) {
      auto& partition = result.partitions[i];
      if (partition.committed) continue;
      if (!leaders) {
        partition.failure = leaders.error().message;
        continue;
      }
      const auto index = static_cast<std::int32_t>(i);
      const client::Node* const leader = leaders->leader(index);
      if (leader == nullptr) partition.failure = kNoLeader;
      if (leader != nullptr) send_one(index, *leader, partition);
    }
  }

 private:
  [[nodiscard]] Deadline attempt_end() const { return std::min(deadline_, Clock::now() + kAttempt); }

  void send_one(std::int32_t index, const client::Node& leader, CanaryResult::Partition& partition) {
    auto found = connections_.find(leader.id);
    if (found == connections_.end()) {
      auto client = connect_to(leader.address, attempt_end());
      if (!client) {
        partition.failure = client.error().message;
        return;
      }
      found = connections_.emplace(leader.id, std::move(*client)).first;
    }
    found->second.set_deadline(attempt_end());
    const auto began = Clock::now();
    const auto produced = produce(found->second, {.topic = kCanaryTopic, .partition = index}, batch_);
    partition.milliseconds = std::chrono::duration<double, std::milli>(Clock::now() - began).count();
    partition.leader = leader.id;
    partition.committed = produced && produced->error == wire::ErrorCode::none;
    if (!produced) {
      partition.failure = produced.error().message;
      connections_.erase(found);
    } else if (!partition.committed) {
      partition.failure = fmt::format("node {}: {}", leader.id, wire::to_string(produced->error));
    }
  }

  Bootstrap bootstrap_;
  Deadline deadline_;
  std::array<std::byte, 256> buffer_{};
  ByteView batch_;
  std::map<std::int32_t, Client> connections_;
};

// For groups that the cluster got later. When it fails the canary does without them.
void add_partitions(const Bootstrap& bootstrap, std::int32_t count, Deadline deadline) {
  auto client = connect_any(bootstrap, deadline);
  if (!client) return;
  const wire::CreatePartitionsRequest::Topic topic{
      .name = kCanaryTopic, .count = count, .assignments = std::nullopt};
  static_cast<void>(client->call<wire::CreatePartitionsResponse>(
      wire::CreatePartitionsRequest{.topics = {&topic, 1}, .timeout_ms = 1000}));
}

// Where some node does not write canaries.
Result<CanaryResult> write_canaries(const Bootstrap& bootstrap, std::uint32_t groups, Deadline deadline) {
  RequestedTopic requested{
      .name = kCanaryTopic, .partitions = static_cast<std::int32_t>(groups), .configs = {}};
  for (const auto& [key, value] : wire::kCanarySettings) requested.configs.emplace_back(key, value);
  auto leaders = find_leaders_anywhere(bootstrap, kCanaryTopic, deadline);
  if (leaders && leaders->leaders.size() < groups) {
    add_partitions(bootstrap, requested.partitions, deadline);
    leaders = find_leaders_anywhere(bootstrap, kCanaryTopic, deadline);
  }
  if (!leaders) leaders = ensure_topic(bootstrap, requested, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  CanaryResult result;
  result.of = "partition";
  result.partitions.resize(leaders->leaders.size());
  Sender sender(bootstrap, deadline);
  while (true) {
    sender.send(result);
    if (result.all() || Clock::now() + kCanaryPause >= deadline) return result;
    std::this_thread::sleep_for(kCanaryPause);
  }
}

}  // namespace

bool CanaryResult::all() const {
  return committed() == partitions.size();
}

std::size_t CanaryResult::committed() const {
  return static_cast<std::size_t>(
      std::count_if(partitions.begin(), partitions.end(), [](const Partition& p) { return p.committed; }));
}

std::string CanaryResult::first_error() const {
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (!partitions[i].committed) return fmt::format("{} {}: {}", of, i, partitions[i].failure);
  }
  return {};
}

Result<CanaryResult> commit_canary(const Bootstrap& bootstrap, std::uint32_t groups, Deadline deadline,
                                   RaftGroupCount count) {
  CanaryResult result;
  result.partitions.resize(groups);
  Asker nodes(bootstrap, deadline, count);
  while (nodes.ask(result)) {
    if (result.all() || Clock::now() + kCanaryPause >= deadline) return result;
    std::this_thread::sleep_for(kCanaryPause);
  }
  return write_canaries(bootstrap, static_cast<std::uint32_t>(result.partitions.size()), deadline);
}

}  // namespace esc::esctl
