// The commands of `esctl mirror` (docs/decisions/0071-mirrors.md). They fail with Errc::not_found for an
// unknown mirror. mirror_promote() and mirror_verify() print their findings even if they fail.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "commands.h"
#include "mirror_checks.h"

namespace esc::esctl {

struct MirrorCreateOptions {
  std::string name;
  std::string source;
  std::string credentials;
  NameFilter topics;
  NameFilter groups;
  std::int64_t bytes_per_second = 0;  // 0 for no limit
  std::int64_t delete_delay_ms = std::int64_t{24} * 3600 * 1000;
  bool open = false;
};
struct MirrorPromoteOptions {
  std::string name;
  MirrorSelection selection;
  bool dry_run = false;
  bool force = false;
  bool confirmed = false;
  std::optional<std::int64_t> gap;
  bool keep = false;
};
struct MirrorResyncOptions {
  std::string name;
  std::string topic;
  bool confirmed = false;
};
struct MirrorVerifyOptions {
  std::string name;
  NamePatterns topics;
  std::string source_config;  // an optional properties file for the source
};

[[nodiscard]] Status mirror_create(const Options& options, const MirrorCreateOptions& wanted);
[[nodiscard]] Status mirror_list(const Options& options);
[[nodiscard]] Status mirror_status(const Options& options, const std::string& name, bool shows_topics);
[[nodiscard]] Status mirror_promote(const Options& options, const MirrorPromoteOptions& wanted);
[[nodiscard]] Status mirror_pause(const Options& options, const std::string& name, bool force);
[[nodiscard]] Status mirror_resume(const Options& options, const std::string& name);
[[nodiscard]] Status mirror_resync(const Options& options, const MirrorResyncOptions& wanted);
[[nodiscard]] Status mirror_delete(const Options& options, const std::string& name);
[[nodiscard]] Status mirror_verify(const Options& options, const MirrorVerifyOptions& wanted);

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

// Sends the private requests for mirrors to this cluster. Each call has its own timeout.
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
  // Requests `count` rounds, one after another, and starts again if the controller changes.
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
