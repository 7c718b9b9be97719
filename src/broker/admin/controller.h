// The catalog, on the core of group 0. Every node applies group 0's log, and broadcasts each change to its
// cores. The node that leads the group also carries out what changes it: see AdminQueue.
//
//   group 0 log -> committed, on every node -> broadcast -> each core: MetadataReceiver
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
#include "esc/broker/lifecycle.h"
#include "metadata_receiver.h"
#include "node_admin.h"
#include "upgrade.h"

namespace esc::broker {

class Controller {
 public:
  explicit Controller(CoreContext& context);
  ~Controller();

  // Committed or replayed. False: a command of a later release.
  [[nodiscard]] bool on_metadata(Index index, ByteView command);
  void save(std::vector<std::byte>& out) const { master_.save(out); }
  // As one state record, unless the catalog is unchanged since the last call.
  void save(StateRecords& out, bool everything);
  [[nodiscard]] Status load(ByteView state);
  // Every core is up: tells all of them the whole cluster view. ready() turns true when they have it.
  void start();
  [[nodiscard]] bool live() const { return live_; }
  [[nodiscard]] bool ready() const { return ready_; }
  [[nodiscard]] Nanos started_at() const { return started_at_; }
  // See lifecycle.h.
  [[nodiscard]] std::optional<OtherRaftGroups> other_groups() const;
  [[nodiscard]] AdminQueue& queue() { return queue_; }
  [[nodiscard]] NodeAdmin& node_admin() { return node_admin_; }
  [[nodiscard]] Upgrade& upgrade() { return upgrade_; }
  [[nodiscard]] AdminRelay& relay() { return relay_; }
  [[nodiscard]] AuthorizationWatch& authorization() { return authorization_; }
  // Of another node's controller.
  void on_admin_requests(NodeId from, std::uint64_t tag, ByteView payload);
  void on_requested_changes(ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  struct Broadcast;

  void broadcast(MetadataChange change);
  void broadcast_done(Broadcast& sent);
  void watch_nodes(Nanos now);
  void watch_age(Nanos now);
  void notify_leader();
  void compare_nodes();
  std::uint32_t relay_work(Nanos now);
  [[nodiscard]] AdminRelay::Hooks relay_hooks();

  CoreContext& context_;
  replica::Catalog master_;
  Index saved_{0};  // the catalog index of the last state record
  NodeWatch watch_;
  CatalogAge age_;
  bool has_caught_up_ = false;  // since the start
  NodeId reported_;             // the leader of group 0, up to where every core here knows the catalog
  Index reported_until_;
  Upgrade upgrade_;
  NodeAdmin node_admin_;
  std::vector<NodeId> watched_;  // kept for its memory
  Nanos next_watch_ = 0;
  bool live_ = false;
  bool ready_ = false;
  Nanos started_at_ = 0;
  AuthorizationWatch authorization_;
  AdminRelay relay_;
  AdminQueue queue_;
  std::uint32_t queued_changes_ = 0;                    // of other nodes
  std::deque<MetadataChange> changes_;                  // not broadcast yet
  std::vector<std::unique_ptr<Broadcast>> broadcasts_;  // under way
  Index finished_;                                      // broadcasts up to here have ended
};

}  // namespace esc::broker
