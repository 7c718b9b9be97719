#include "canary.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <thread>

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

  // One round over what has not committed yet.
  void ask(CanaryResult& result) {
    for (auto& group : result.partitions) group.failure = kNoLeader;
    for (std::size_t i = 0; i < nodes_.size() && !result.all(); ++i) {
      const auto now = Clock::now();
      // A mute node leaves the others their part of the time.
      const Clock::duration part = (deadline_ - now) / static_cast<std::int64_t>(nodes_.size() - i);
      ask_node(nodes_[i], now + std::min<Clock::duration>(kAttempt, part), result);
    }
  }

 private:
  void ask_node(const std::string& address, Deadline until, CanaryResult& result) {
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
    for (const auto& group : told.groups) take(told.node_id, group, result);
    reported_ = std::max({reported_, told.cluster_groups, static_cast<std::int32_t>(told.groups.size())});
    if (count_ == RaftGroupCount::as_reported && reported_ > 0)
      result.partitions.resize(static_cast<std::size_t>(reported_), {.failure = std::string(kNoLeader)});
  }

  static void take(std::int32_t node, const wire::NodeStatusResponse::Group& group, CanaryResult& result) {
    const auto index = static_cast<std::size_t>(group.group_id);
    if (index >= result.partitions.size() || result.partitions[index].committed) return;
    if (group.canary_us < 0 || group.canary_error == wire::ErrorCode::not_leader_or_follower) return;
    auto& outcome = result.partitions[index];
    outcome.leader = node;
    outcome.committed = group.canary_error == wire::ErrorCode::none;
    outcome.milliseconds = static_cast<double>(group.canary_us) / 1000;
    outcome.failure = fmt::format("node {}: {}", node, wire::to_string(group.canary_error));
    if (!group.canary_message.empty()) outcome.failure += fmt::format(", {}", group.canary_message);
  }

  // Attributes Raft groups without a known leader to an unresponsive node, which may be their leader.
  static void blame(CanaryResult& result, const std::string& failure) {
    for (auto& group : result.partitions) {
      if (group.failure == kNoLeader) group.failure = failure;
    }
  }

  Bootstrap nodes_;
  Deadline deadline_;
  RaftGroupCount count_;
  std::int32_t reported_ = 0;                  // the highest number of Raft groups that a node has reported
  std::map<std::string, Client> connections_;  // by address
};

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
    if (!partitions[i].committed) return fmt::format("group {}: {}", i, partitions[i].failure);
  }
  return {};
}

CanaryResult commit_canary(const Bootstrap& bootstrap, std::uint32_t groups, Deadline deadline,
                           RaftGroupCount count) {
  CanaryResult result;
  result.partitions.resize(groups);
  Asker nodes(bootstrap, deadline, count);
  while (true) {
    nodes.ask(result);
    if (result.all() || Clock::now() + kCanaryPause >= deadline) return result;
    std::this_thread::sleep_for(kCanaryPause);
  }
}

}  // namespace esc::esctl
