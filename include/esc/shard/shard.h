// One data core: its loop, its groups, its broker, and its end of the mesh. An agent: run() is the body of a
// pinned thread, start() and step() let anybody else drive it (the simulator owns the shards of several
// nodes in one thread); what to do when a turn found no work is the idle strategy's business.
//
//   turn:  drain mesh -> broker -> groups (submit, apply, checkpoint) -> flush mesh -> loop (wait, callbacks)
//
// Lifecycle, driven by the node through NodeControl, each step a barrier over all shards:
//   recovering -> recovered -> serving -> handing over (leadership) -> draining (requests end) ->
//   closing (last checkpoint) -> stopped
//
// Threading: constructed by the main thread, then everything happens on the thread of run() or step().
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "esc/broker/broker.h"
#include "esc/io/loop.h"
#include "esc/obs/metrics.h"
#include "esc/replica/raft_group.h"
#include "esc/ring/mesh.h"
#include "esc/store/resources.h"
#include "esc/tls/tls_net.h"
#include "esc/tls/tls_transport.h"

namespace esc::shard {

struct PeerHandoff;
class PeerListener;
class SideThread;

enum class MessageKind : std::uint8_t { run, reply, adopt, peer };

struct Message {
  MessageKind kind = MessageKind::run;
  io::AcceptedSocket socket{};  // adopt
  union {
    broker::Call* call = nullptr;  // run, reply
    PeerHandoff* visit;            // peer: owned by the message
  };
};
using Mesh = ring::Mesh<Message>;

// What the node and its shards tell each other. Cold; every field is an atomic or under the mutex.
struct NodeControl {
  std::atomic<std::uint32_t> shards_recovered{0};
  std::atomic<bool> all_recovered{false};     // set by the main thread
  std::atomic<std::uint32_t> listen_port{0};  // set by shard 0 when the node serves
  std::atomic<bool> serves{false};            // set by shard 0: clients find leaders with this node's help
  std::atomic<bool> authorization_enforced{
      false};                     // set by shard 0: kafka.rights is on; first as of the last run
  std::atomic<bool> stop{false};  // set by the main thread
  std::atomic<std::uint32_t> shards_drained{0};
  std::atomic<std::uint32_t> shards_stopped{0};
  std::atomic<bool> failed{false};
  // With `failed`: damaged data are marked, and a new start of the process puts them aside.
  std::atomic<bool> restarts{false};
  // The next start is to open so many groups, like the cluster, the last of them come after its foundation.
  // 0: as many as this one.
  std::atomic<std::uint32_t> groups_wanted{0};
  std::atomic<std::uint32_t> later_groups_wanted{0};
  // Where the clocks of the nodes that are heard stand, as their distance from the monotonic one.
  static constexpr WallMs kOwnClock = INT64_MIN;
  std::atomic<WallMs> clocks{kOwnClock};   // set by the core of group 0
  SideThread* side_thread = nullptr;       // of the node; without one such calls run on the cores
  SideThread* handshake_thread = nullptr;  // the same for TLS, so that clients that dial delay no events
  SideThread* link_thread = nullptr;       // the same for TLS between nodes, which wait for no client
  // The main thread sleeps on an eventfd; shards write it on every change above. -1: nobody sleeps.
  int main_wake_fd = -1;

  // What time it is, for stamps. `own`: by this node's clock.
  [[nodiscard]] WallMs time(WallMs own, Nanos now) const {
    const WallMs distance = clocks.load(std::memory_order_relaxed);
    return distance == kOwnClock ? own : distance + now / kMillisecond;
  }
  void wake_main() const;
  // The main thread's part of the start: once all `cores` have recovered, lets them go on. True when that
  // happened in this call: wake the loops.
  [[nodiscard]] bool release_recovered(std::uint32_t cores);
  void fail(const std::string& what);
  [[nodiscard]] std::string failure();

 private:
  std::mutex mutex_;
  std::string failure_;
};

enum class Idle : std::uint8_t { park, adaptive, spin };

// Where clients come in.
struct ListenAddress {
  std::string host;
  std::uint16_t port = 0;
};

using PeerAddress = peer::PeerAddress;  // of another node's peer port

struct ShardOptions {
  CoreId core{0};
  std::uint32_t groups = 1;          // of the node; this core owns those with id % cores == core
  std::uint32_t later_groups = 0;    // of these, come after the cluster's foundation
  bool takes_group_count = false;    // a new node begins anew with the number that its cluster began with
  std::optional<std::uint32_t> cpu;  // pin to it
  Idle idle = Idle::adaptive;
  Nanos idle_spin = 20 * kMicrosecond;
  std::uint64_t frame_arena_bytes = 24 * kMiB;  // shared by the core's groups; mapped by start()
  std::string listen_host;
  std::uint16_t listen_port = 0;
  std::vector<ListenAddress> more_listeners;           // by ListenerId, from 1 on
  std::string own_socket;                              // a path, for the node's administrators; empty: none
  std::vector<tls::ListenerTls> listener_tls;          // by ListenerId
  std::vector<tls::ReportedCertificate> certificates;  // all that the node uses; empty: no TLS
  std::vector<PeerAddress> peers;                      // the other nodes; empty: a single node
  std::string peer_listen_host;
  std::uint16_t peer_listen_port = 0;
  std::string cluster_secret;           // shared by all nodes, proves membership in the handshake
  std::string previous_cluster_secret;  // still accepted; empty: none
  tls::LinkPolicy peer_tls = tls::LinkPolicy::off;
  std::string data_directory;
  std::string wal_directory;
  replica::RaftGroupOptions group;  // template: directories, id and memory are filled per group
  broker::BrokerOptions broker;
  std::uint64_t seed = 1;
};

class Shard final : private broker::Router, private replica::RaftGroupOwner, private io::AcceptHandler {
 public:
  Shard(const ShardOptions& options, io::Loop& loop, io::Files& files, Mesh& mesh, obs::LogSource log,
        obs::Scope& metrics, NodeControl& control);
  ~Shard() override;
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  // Pins the thread, then start() and step() until the node stops or fails.
  void run();

  // Opens the groups, blocking in recovery. False: NodeControl::failed says why.
  [[nodiscard]] bool start();
  // One turn, and one poll of the loop: without waiting when there is work (or the idle strategy spins), else
  // until the next deadline or a wake-up. False: stopped or failed, do not call again.
  [[nodiscard]] bool step();

  [[nodiscard]] const ShardOptions& options() const { return options_; }
  [[nodiscard]] broker::Broker& broker() { return broker_; }
  [[nodiscard]] const tls::TlsTransport& peer_transport() const { return links_; }
  [[nodiscard]] const peer::DatagramMetrics& datagram_metrics() const { return datagram_metrics_; }
  [[nodiscard]] CoreId core() const { return options_.core; }
  // Any thread: as long as the core lives, it goes on growing, also without any work.
  [[nodiscard]] std::uint64_t turns() const { return turns_.load(std::memory_order_relaxed); }
  [[nodiscard]] const std::vector<std::unique_ptr<replica::RaftGroup>>& groups() const { return groups_; }

 private:
  enum class Phase : std::uint8_t { recovered, leading, serving, handing_over, draining, closing, stopped };

  // broker::Router
  void send(broker::Call& call) override;
  void reply(broker::Call& call) override;
  void send_to_side_thread(broker::SideCall& call) override;
  [[nodiscard]] WallMs time() const override { return control_.time(loop_.wall_ms(), loop_.now()); }
  [[nodiscard]] std::uint32_t cores() const override { return mesh_.cores(); }
  [[nodiscard]] CoreId self() const override { return options_.core; }

  // replica::RaftGroupOwner
  void on_failed(RaftGroupId group, const std::string& what) override;
  void on_damaged(RaftGroupId group, const std::string& what) override;
  void on_clocks(RaftGroupId group, std::optional<WallMs> distance) override;
  [[nodiscard]] bool on_other_group_count(std::uint16_t groups) override;

  // io::AcceptHandler, on core 0: connections are dealt out in turn
  void on_accepted(io::AcceptedSocket socket) override;

  void pin();
  [[nodiscard]] io::Env env_of_clients();
  void run_on_side_thread(SideThread* thread, broker::SideCall& call);
  void give_away(SideThread* thread, tls::Step& step);
  [[nodiscard]] Status open_groups();
  [[nodiscard]] bool follow_group_count();
  std::uint32_t turn(Nanos now);
  std::uint32_t let_groups_work(Nanos now);
  std::uint32_t advance_phase(Nanos now);
  void report_whether_serving(Nanos now);
  void watch_disk(Nanos now);
  void begin_serving();
  void open_own_socket();
  void look_for_users();
  void open_peer_listener();
  void receive_peer(PeerHandoff* visit);
  void post(CoreId to, const Message& message);
  std::uint32_t flush_outbox();
  std::uint32_t take_side_calls();
  void handle(const Message& message);
  void wait(std::uint32_t work, Nanos now);
  [[nodiscard]] Nanos next_deadline(Nanos now) const;

  ShardOptions options_;
  io::Loop& loop_;
  Mesh& mesh_;
  obs::LogSource log_;
  NodeControl& control_;
  io::Files& files_;
  Prng prng_;
  tls::TlsTransport links_;  // to other nodes, encrypted or not
  io::Env env_;
  std::unique_ptr<tls::TlsNet> tls_;  // where a listener has TLS
  obs::Gauge& quarantined_;
  peer::DatagramMetrics datagram_metrics_;
  broker::Broker broker_;
  std::unique_ptr<store::Resources> resources_;  // outlives the groups
  std::vector<std::unique_ptr<replica::RaftGroup>> groups_;
  std::unique_ptr<PeerListener> peer_listener_;  // core 0 of a cluster's node
  ByteSpan arena_;
  struct Pending {
    CoreId to;
    Message message;
  };
  // Messages that met a full ring; in order per target. Bounded by the requests and sockets in the process.
  std::vector<Pending> outbox_;
  std::atomic<std::uint64_t> turns_{0};
  Phase phase_ = Phase::recovered;
  bool asleep_ = false;  // the mesh was told so before the last poll
  Nanos last_work_ = 0;
  Nanos last_iteration_ = 0;
  Nanos drain_deadline_ = 0;
  Nanos next_disk_watch_ = 0;
  Nanos disk_hangs_since_ = 0;  // 0: it answers
  Nanos served_at_ = 0;         // core 0: when some group last had a leader; 0: never
  std::uint32_t next_core_ = 0;
  bool looked_for_users_ = false;
};

}  // namespace esc::shard
