// A Shard runs one data core. It drives the core's event loop, Raft groups and broker, and exchanges messages
// with other cores through the mesh (a set of ring buffers).
//
// In production, a thread calls run(). The simulator calls start() and step() instead, so that one thread can
// drive the shards of several nodes. After an iteration without work, the idle strategy decides whether the
// core spins or sleeps. An iteration has these stages:
//   drain mesh -> broker -> Raft groups (submit, apply, checkpoint) -> flush mesh -> poll the loop
//
// NodeControl coordinates all shards through these phases:
//   recovering -> recovered -> serving -> handing over (leadership) -> draining (requests finish) ->
//   closing (last checkpoint) -> stopped
//
// Threading: the main thread constructs the Shard. Everything else runs on the thread that calls run() or
// step().
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "esc/broker/broker.h"
#include "esc/io/loop.h"
#include "esc/obs/metrics.h"
#include "esc/peer/node_links.h"
#include "esc/replica/raft_group.h"
#include "esc/ring/mesh.h"
#include "esc/shard/node_control.h"
#include "esc/shard/options.h"
#include "esc/shard/raft_group_manager.h"
#include "esc/shard/raft_group_placement.h"
#include "esc/shard/read_limit.h"
#include "esc/tls/tls_net.h"
#include "esc/tls/tls_transport.h"

namespace esc::shard {

class LayoutFile;
class Node;
struct PeerHandoff;
class PeerListener;
class RaftGroupGrowth;
class ReplicaMoves;
class ReplicaSplits;

enum class MessageKind : std::uint8_t { run, reply, adopt, peer };

struct Message {
  MessageKind kind = MessageKind::run;
  io::AcceptedSocket socket{};  // set for `adopt`
  union {
    broker::Call* call = nullptr;  // set for `run` and `reply`
    PeerHandoff* visit;            // set for `peer`; owned by the message
  };
};
using Mesh = ring::Mesh<Message>;

class Shard final : private broker::Router, private replica::RaftGroupOwner, private io::AcceptHandler {
 public:
  Shard(const ShardOptions& options, io::Loop& loop, Node& node, obs::LogSource log, obs::Scope& metrics);
  ~Shard() override;
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  // Pins the thread, calls start(), and then calls step() until the node stops or fails.
  void run();

  // Opens the Raft groups and blocks while they recover. Returns false on failure, and NodeControl::failure()
  // then gives the cause.
  [[nodiscard]] bool start();
  // Runs one iteration and polls the loop. If there is no work and the idle strategy does not spin, the poll
  // waits for the next deadline or a wake-up. Returns false once the shard has stopped or failed, after which
  // it must not be called again.
  [[nodiscard]] bool step();

  [[nodiscard]] const ShardOptions& options() const { return options_; }
  [[nodiscard]] broker::Broker& broker() { return broker_; }
  [[nodiscard]] const tls::TlsTransport& peer_transport() const { return links_; }
  [[nodiscard]] const peer::DatagramMetrics& datagram_metrics() const { return groups_.datagram_metrics(); }
  [[nodiscard]] CoreId core() const { return options_.core; }
  // Returns the iteration count. It increases even while the core is idle, so any thread can use it as a
  // liveness check.
  [[nodiscard]] std::uint64_t turns() const { return turns_.load(std::memory_order_relaxed); }
  [[nodiscard]] const std::vector<std::unique_ptr<replica::RaftGroup>>& groups() const {
    return groups_.all();
  }

  // RaftGroupGrowth, ReplicaMoves, ReplicaSplits and LayoutFile use the following functions.
  [[nodiscard]] RaftGroupManager& group_manager() { return groups_; }
  [[nodiscard]] ReplicaMoves& moves() { return *moves_; }
  [[nodiscard]] RaftGroupGrowth& growth() { return *growth_; }  // only on core 0
  [[nodiscard]] const RaftGroupPlacement& placement() const { return placement_; }
  [[nodiscard]] LeaderShare leader_share() const;
  // Calls RaftGroupPlacement::relieve() with the Raft groups that the catalog places on this node.
  bool relieve(RaftGroupPlacement& placement, RaftGroupId id, const catalog::Catalog& catalog) const;
  void raise_group_count(catalog::RaftGroupCount count, const RaftGroupPlacement& placement);
  // Runs the call on this core if `thread` is null.
  void run_on_side_thread(SideThreadPool* thread, broker::SideCall& call);

 private:
  enum class Phase : std::uint8_t { recovered, leading, serving, handing_over, draining, closing, stopped };

  // broker::Router
  void send(broker::Call& call) override;
  void send_reply(broker::Call& call) override;
  void send_to_side_thread(broker::SideCall& call) override;
  [[nodiscard]] WallMs time() const override { return control_.time(loop_.wall_ms(), loop_.now()); }
  [[nodiscard]] std::uint32_t cores() const override { return mesh_.cores(); }
  [[nodiscard]] CoreId self() const override { return options_.core; }

  // replica::RaftGroupOwner
  void on_failed(RaftGroupId group, const std::string& what) override;
  void on_damaged(RaftGroupId group, const std::string& what) override;
  void on_clocks(RaftGroupId group, std::optional<WallMs> distance) override;
  bool claim_copy(const replica::CopyClaim& claim) override { return control_.copy_slots.claim(claim); }
  [[nodiscard]] bool on_other_group_count(std::uint16_t groups) override;

  // io::AcceptHandler. Core 0 distributes connections to the cores round-robin.
  void on_accepted(io::AcceptedSocket socket) override;

  // Spreads the replicas that are on the disk over the cores, if some are absent.
  void spread_replicas();
  // Copies the cores of `placement_` to the router.
  void route_groups();
  void pin();
  [[nodiscard]] io::Env env_of_clients();
  // Runs one step of a TLS handshake on `thread`.
  void give_away(SideThreadPool* thread, tls::Step& step);
  std::uint32_t turn(Nanos now);
  std::uint32_t let_groups_work(Nanos now);
  std::uint32_t advance_phase(Nanos now);
  void report_whether_serving(Nanos now);
  void watch_disk(Nanos now);
  void begin_serving();
  void open_own_socket();
  // Warns once if authentication is required but no user exists.
  void look_for_users();
  void open_peer_listener();
  void open_node_links();
  std::uint32_t run_node_links(Nanos now);
  // Does for the whole node what a replica of Raft group 0 would do.
  void stand_in_for_catalog_group(Nanos now);
  // Returns false, and usually requests a restart, if the cores must not get the newest catalog.
  [[nodiscard]] bool check_catalog();
  void receive_peer(PeerHandoff* visit);
  void post(CoreId to, const Message& message);
  std::uint32_t flush_outbox();
  std::uint32_t take_side_calls();
  void handle(const Message& message);
  void wait(std::uint32_t work, Nanos now);
  [[nodiscard]] Nanos next_deadline(Nanos now) const;

  ShardOptions options_;
  io::Loop& loop_;
  Node& node_;
  Mesh& mesh_;
  obs::LogSource log_;
  NodeControl& control_;
  Prng prng_;
  tls::TlsTransport links_;  // connections to other nodes, with or without TLS
  io::Env env_;
  std::unique_ptr<tls::TlsNet> tls_;  // null unless a listener uses TLS
  RaftGroupPlacement placement_;
  broker::Broker broker_;
  RaftGroupManager groups_;
  std::unique_ptr<ReplicaMoves> moves_;
  std::unique_ptr<ReplicaSplits> splits_;
  std::unique_ptr<RaftGroupGrowth> growth_;      // set only on core 0
  std::unique_ptr<LayoutFile> layout_file_;      // set only on core 0 of a node that has peers
  std::unique_ptr<PeerListener> peer_listener_;  // likewise
  std::unique_ptr<peer::NodeLinks> node_links_;  // likewise
  std::uint64_t linked_nodes_version_ = 0;       // the node list that `node_links_` has
  struct Pending {
    CoreId to;
    Message message;
  };
  // Outgoing messages that did not fit in a mesh ring, in sending order. Each one belongs to a request or a
  // socket, so the queue cannot grow without bound.
  std::vector<Pending> outbox_;
  std::atomic<std::uint64_t> turns_{0};
  Phase phase_ = Phase::recovered;
  bool asleep_ = false;  // the core was marked as sleeping in the mesh before the last poll
  bool spun_ = false;    // the last iteration and its poll found no work and did not sleep
  Nanos last_work_ = 0;
  Nanos last_iteration_ = 0;
  Nanos drain_deadline_ = 0;
  ReadLimit read_limit_;
  Nanos next_disk_watch_ = 0;
  Nanos next_stand_in_ = 0;
  Nanos disk_hangs_since_ = 0;  // start of the current disk stall, or 0 if there is none
  // The last time at which at least one Raft group had a leader, or 0 if none has had one. Only core 0 uses
  // it.
  Nanos served_at_ = 0;
  std::uint32_t next_core_ = 0;
  bool looked_for_users_ = false;
};

}  // namespace esc::shard
