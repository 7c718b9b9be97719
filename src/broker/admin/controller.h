// Controller broadcasts the committed changes of the catalog to all cores. The catalog is the cluster
// metadata that Raft group 0 replicates. The controller runs on every node. On the leader of Raft group 0, it
// also proposes changes (see AdminQueue).
//
//   log of Raft group 0 -> CommittedCatalog -> Controller on each node -> MetadataReceiver on each core
//
// Threading: the core of Raft group 0.
#pragma once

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
#include "committed_catalog.h"
#include "esc/broker/core_context.h"
#include "initial_sizing.h"
#include "metadata_receiver.h"
#include "node_admin.h"
#include "upgrade.h"

namespace esc::broker {

class Controller {
 public:
  // `group` is the local replica of Raft group 0.
  Controller(CoreContext& context, peer::Rpc& rpc, replica::RaftGroup& group, CommittedCatalog& catalog);
  ~Controller();

  // Sends the whole catalog to all cores. Call it only after all cores have started. ready() returns true
  // once every core has received the catalog.
  void start();
  [[nodiscard]] bool live() const { return live_; }
  [[nodiscard]] bool ready() const { return ready_; }
  [[nodiscard]] Nanos started_at() const { return started_at_; }
  [[nodiscard]] InitialSizing& sizing() { return sizing_; }
  [[nodiscard]] AdminQueue& queue() { return queue_; }
  [[nodiscard]] NodeAdmin& node_admin() { return node_admin_; }
  [[nodiscard]] Upgrade& upgrade() { return upgrade_; }
  [[nodiscard]] AdminRelay& relay() { return relay_; }
  [[nodiscard]] AuthorizationWatch& authorization() { return authorization_; }
  // Handles kServiceAdmin, in which another node forwards admin requests.
  void on_admin_requests(const peer::RpcCaller& caller, ByteView payload);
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
  peer::Rpc& rpc_;
  replica::RaftGroup& group_;
  CommittedCatalog& committed_;
  const catalog::Catalog& master_;  // the state of `committed_`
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
  std::uint32_t queued_changes_ = 0;  // pending kServiceCreateTopics calls
  Index finished_;                    // the index that all cores have applied
};

}  // namespace esc::broker
