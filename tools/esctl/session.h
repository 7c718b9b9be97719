// A command's connections to a cluster. The session reuses connections, learns the addresses of all nodes,
// and retries operations while leaders and coordinators move.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster_client.h"
#include "outcome.h"
#include "topic_partition.h"

namespace esc::esctl {

class Session {
 public:
  using Duration = Deadline::duration;

  // All operations share one deadline, which is `timeout` from now.
  Session(Bootstrap bootstrap, Duration timeout, ClusterAccess access = {});
  // Limits each request to a part of the timeout, which leaves time to replace a node that hangs. All
  // requests must then be idempotent.
  void limit_request_time();
  // Starts the timeout again. A long command calls this before each unit of work.
  void renew();
  // Extends the timeouts by the throttle time of a response, during which the node serves no request.
  void note_throttle(std::int32_t milliseconds);
  [[nodiscard]] Deadline deadline() const { return deadline_; }
  // Returns the deadline for a request that is sent now.
  [[nodiscard]] Deadline request_deadline() const;

  // Calls `attempt`, which returns a Result, until it succeeds, fails permanently or reaches the deadline.
  // In the last case, the first failure determines the error code, so retries do not change an exit code.
  template <class Attempt>
  [[nodiscard]] auto retry(const Attempt& attempt) {
    auto result = attempt();
    const Errc first = result ? Errc::ok : result.error().code;
    for (int failures = 1; !result && is_transient(result.error()) && back_off(failures); ++failures) {
      auto next = attempt();
      // The previous error says more than that of an attempt which the deadline has cut short.
      if (next || !is_transient(next.error()) || Deadline::clock::now() < deadline_) result = std::move(next);
    }
    if (!result && is_transient(result.error())) result.error().code = first;
    return result;
  }

  // Opens a connection that the caller owns.
  [[nodiscard]] Result<Client> connect(const std::string& address) const;
  // These functions return a shared connection, which is valid until the next retry or avoid().
  [[nodiscard]] Result<Client*> node(const std::string& address);
  [[nodiscard]] Result<Client*> any();
  // Closes the connection to a node that has failed, and makes any() prefer other nodes for a while.
  void avoid(const std::string& address);
  // Makes any() choose another node. The current one may be isolated, and then reports no leaders.
  void change_node();

  // These functions retry. metadata() reports errors per topic, whereas leaders() fails at the first one.
  [[nodiscard]] Result<Reply<wire::MetadataResponse>> metadata(const std::vector<std::string>& topics);
  [[nodiscard]] Result<TopicMaps> leaders(const std::vector<std::string>& topics);
  [[nodiscard]] Result<std::vector<std::string>> topic_names();

 private:
  // Waits before a retry. Returns false if there must be no retry.
  [[nodiscard]] bool back_off(int failures);

  ClusterAccess access_;
  client::BlockingCluster cluster_;
  std::map<std::string, Client> connections_;  // by address
  std::string any_address_;
  bool reached_ = false;  // a node has responded, so the bootstrap servers and credentials are right
  Duration timeout_;
  Duration request_timeout_;
  Deadline deadline_;
  Deadline throttled_until_;
};

// Returns the address of a partition's leader, or a transient error.
[[nodiscard]] Result<std::string> leader_address(const TopicMaps& leaders, const TopicPartition& partition);

}  // namespace esc::esctl
