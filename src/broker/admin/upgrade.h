// Brings the cluster from one level to the next (esc/base/feature_level.h). Group 0's log says which level
// the cluster has; whoever leads another group brings that group's log to it (MetadataReceiver).
//
// An operator asks for it, and every node must be able to follow, also one that is down: each node remembers
// what the others could do when there was a link last, and tells those it has a link to about those it has
// none to. A cluster whose log began with this release gets its level by itself, without waiting for nodes
// that have never come: there is no older release to go back to.
//
// Threading: the core of group 0. Memory: a few words per node.
#pragma once

#include <string>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct Request;

// What a node can do, and when that was so.
struct NodeFeatureLevel {
  NodeId node;
  FeatureLevel level_max;  // 0: not known
  Nanos seen_at = 0;
};

struct FeatureLevelRequest : Call, ListNode<FeatureLevelRequest> {
  Request* request = nullptr;
  bool finalize = false;
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message;
  std::vector<NodeFeatureLevel> nodes;  // of the cluster, ascending
};

class Upgrade {
 public:
  Upgrade(CoreContext& context, const replica::Catalog& master) : context_(context), master_(master) {}

  std::uint32_t do_work(Nanos now);
  // Its log has another level: tells every core.
  void on_level(FeatureLevel level);
  // Its log is new, and is about to get its level: what depends on that is decided afterwards. Not when the
  // catalog has something: whoever leads has decided.
  [[nodiscard]] bool new_log_waits() const;
  void enqueue(FeatureLevelRequest& admin_request) { admin_requests_.push_back(admin_request); }
  // What another node knows of those that it has no link to.
  void on_heard(ByteView payload);

 private:
  void look(Nanos now);
  void notify(Nanos now);
  [[nodiscard]] std::uint32_t respond();
  [[nodiscard]] bool apply_change(FeatureLevelRequest& admin_request);
  // What everybody can do who was ever seen.
  [[nodiscard]] FeatureLevel level_of_seen() const;
  // Who keeps the cluster from this level, as a sentence; empty: nobody.
  [[nodiscard]] std::string describe_blockers(FeatureLevel level) const;

  CoreContext& context_;
  const replica::Catalog& master_;        // what group 0 has committed
  std::vector<NodeFeatureLevel> nodes_;   // ascending
  std::vector<NodeFeatureLevel> looked_;  // kept for its memory,
  std::vector<std::byte> reported_;       // likewise
  IntrusiveList<FeatureLevelRequest> admin_requests_;
  FeatureLevel known_level_;  // to every core
  Nanos next_look_ = 0;
  Nanos next_report_ = 0;
};

}  // namespace esc::broker
