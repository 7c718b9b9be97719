// Controller owns this node's committed copy of the catalog, the cluster metadata that Raft group 0
// replicates. It runs on every node, applies committed changes and broadcasts them to all cores. On the
// leader of Raft group 0, it also proposes changes (see AdminQueue).
//
//   log of Raft group 0 -> Controller on each node -> MetadataReceiver on each core
//
// Threading: the core of Raft group 0.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../cluster/node_watch.h"
#include "admin_call.h"
#include "admin_queue.h"
#include "admin_relay.h"
#include "authorization_watch.h"
#include "catalog_age.h"
#include "esc/broker/core_context.h"
#include "initial_sizing.h"
#include "metadata_receiver.h"
#include "node_admin.h"
#include "upgrade.h"

namespace esc::broker {

class Controller {
 public:
  explicit Controller(CoreContext& context);
  ~Controller();

  // Applies a catalog command that was just committed or is replayed from the WAL. Returns false if the
  // command is unknown because a later release wrote it.
  [[nodiscard]] bool on_metadata(Index index, ByteView command);
  void save(std::vector<std::byte>& out) const { master_.save(out); }
  // Writes the whole catalog to the checkpoint `out` as one entry. If `everything` is false, the write is
  // skipped when the catalog has not changed since the previous call.
  void save(StateRecords& out, bool everything);
  [[nodiscard]] Status load(ByteView state);
  // Sends the whole catalog to all cores. Call it only after all cores have started. ready() returns true
  // once every core has received the catalog.
  void start();
  [[nodiscard]] bool live() const { return live_; }
  [[nodiscard]] bool ready() const { return ready_; }
  [[nodiscard]] Nanos started_at() const { return started_at_; }
  [[nodiscard]] const replica::Catalog& catalog() const { return master_; }
  [[nodiscard]] InitialSizing& sizing() { return sizing_; }
  [[nodiscard]] AdminQueue& queue() { return queue_; }
  [[nodiscard]] NodeAdmin& node_admin() { return node_admin_; }
  [[nodiscard]] Upgrade& upgrade() { return upgrade_; }
  [[nodiscard]] AdminRelay& relay() { return relay_; }
  [[nodiscard]] AuthorizationWatch& authorization() { return authorization_; }
  // Handles kServiceAdmin, in which another node forwards admin requests.
  void on_admin_requests(NodeId from, std::uint64_t tag, ByteView payload);
  // Handles kServiceCreateTopics, in which another node requests the creation of topics.
  void on_requested_changes(ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  void broadcast(MetadataChange change);
  void on_requested_changes_done(const AdminCall&) { --queued_changes_; }
  void watch_nodes(Nanos now);
  void watch_age(Nanos now);
  // Reports to the leader of Raft group 0 how far all local cores have applied the catalog (`finished_`).
  void notify_leader();
  // Warns if the configuration file and the catalog list different nodes.
  void compare_nodes();
  std::uint32_t relay_work(Nanos now);
  [[nodiscard]] AdminRelay::Hooks relay_hooks();

  CoreContext& context_;
  // The committed catalog.
  replica::Catalog master_;
  // The Raft index up to which the catalog was applied when it was last written to a checkpoint.
  Index saved_{0};
  NodeWatch watch_;
  CatalogAge age_;
  NodeId reported_;  // the leader to which this node reported the index `reported_until_`
  Index reported_until_;
  Upgrade upgrade_;
  NodeAdmin node_admin_;
  std::vector<NodeId> watched_;  // a scratch buffer, reused to avoid allocations
  Nanos next_watch_ = 0;
  bool live_ = false;
  bool ready_ = false;
  Nanos started_at_ = 0;
  AuthorizationWatch authorization_;
  InitialSizing sizing_;
  AdminRelay relay_;
  AdminQueue queue_;
  std::uint32_t queued_changes_ = 0;    // pending kServiceCreateTopics calls
  std::deque<MetadataChange> changes_;  // changes that are not yet broadcast
  Index finished_;                      // the index that all cores have applied
};

}  // namespace esc::broker
