// Sends the private requests for mirrors to this cluster.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "commands.h"
#include "mirror_checks.h"

namespace esc::esctl {

inline constexpr auto kMirrorNodeWait = std::chrono::seconds(3);

// Sleeps between polls, for 20 ms at first and at most 250 ms.
class MirrorPollPause {
 public:
  // Returns false without sleeping if the deadline would pass.
  [[nodiscard]] bool sleep(Deadline deadline) {
    if (Deadline::clock::now() + pause_ >= deadline) return false;
    std::this_thread::sleep_for(pause_);
    pause_ = std::min(pause_ * 5 / 4, std::chrono::milliseconds(250));
    return true;
  }

 private:
  std::chrono::milliseconds pause_{20};
};

// Returns the deadline of --timeout, unless that is shorter than `at_least`.
[[nodiscard]] inline Deadline mirror_deadline(const Options& options, Deadline::clock::duration at_least) {
  return std::max(options.deadline(), Deadline::clock::now() + at_least);
}

// A mirror, and the response that owns its texts.
struct FoundMirror : DescribedMirror {
  std::shared_ptr<const Reply<wire::DescribeMirrorsResponse>> reply;
};
// The reports of all nodes, and the responses that own them.
struct MirrorReports {
  std::vector<NodeMirrorReport> nodes;
  std::vector<std::unique_ptr<Reply<wire::MirrorProgressResponse>>> replies;
};
// The rounds that one controller has run on request. Only the last can be unfinished.
struct RequestedRounds {
  std::vector<MirrorRound> rounds;
  std::vector<Reply<wire::MirrorProgressResponse>> replies;  // own the texts of `rounds`
};

// Each call has its own timeout.
class MirrorClient {
 public:
  // Connects as an administrator, and reads the list of nodes.
  [[nodiscard]] static Result<MirrorClient> open(const Options& options);

  [[nodiscard]] Result<Reply<wire::DescribeMirrorsResponse>> describe();
  [[nodiscard]] Result<FoundMirror> find(const std::string& name);
  // Retries while the cluster has no controller. `verb` names the action in an error message.
  [[nodiscard]] Status alter(wire::MirrorAction action, std::string_view verb,
                             wire::AlterMirrorRequest request);
  // Queries all nodes in parallel.
  [[nodiscard]] MirrorReports reports(std::int64_t mirror_id) const;
  // Requests `count` rounds with a pause between them, and starts again if the controller changes.
  [[nodiscard]] Result<RequestedRounds> run_rounds(const wire::MirrorDefinition& mirror, std::size_t count);
  // Returns a session for the Kafka listeners of this cluster.
  [[nodiscard]] Session session() const;

 private:
  struct Node {
    std::int32_t id = -1;
    std::string address;  // the admin socket for the node that has it
    bool gone = false;
  };

  MirrorClient(const Options& options, Client connection)
      : options_(&options), connection_(std::move(connection)) {}
  // Calls `attempt` with a connection until it succeeds, fails permanently or reaches the timeout.
  template <class Attempt>
  [[nodiscard]] auto retry(const Attempt& attempt);
  [[nodiscard]] Status try_rounds(const wire::MirrorDefinition& mirror, std::size_t count,
                                  RequestedRounds& result);

  const Options* options_;
  Client connection_;
  std::vector<Node> nodes_;
  Bootstrap listeners_;
};

}  // namespace esc::esctl
