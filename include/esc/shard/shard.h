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
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "esc/broker/broker.h"
#include "esc/io/loop.h"
#include "esc/obs/metrics.h"
#include "esc/replica/raft_group.h"
#include "esc/ring/mesh.h"
#include "esc/shard/read_limit.h"
#include "esc/store/resources.h"
#include "esc/tls/tls_net.h"
#include "esc/tls/tls_transport.h"

namespace esc::shard {

struct PeerHandoff;
class PeerListener;
class SideThreadPool;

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

// State shared by the main thread and the shards. It changes rarely. Fields that change at run time are
// atomic or guarded by the mutex.
struct NodeControl {
  std::atomic<std::uint32_t> shards_recovered{0};
  std::atomic<bool> all_recovered{false};     // set by the main thread
  std::atomic<std::uint32_t> listen_port{0};  // set by shard 0 when the node serves
  std::atomic<bool> serves{false};            // set by shard 0 while the node can direct clients to leaders
  // True while kafka.authorization is "on". The node saves the value for its next start. Shard 0 updates the
  // flag. It sets the flag to false only when this node's cluster metadata is up to date.
  std::atomic<bool> authorization_enforced{false};
  std::atomic<bool> stop{false};  // set by the main thread
  std::atomic<std::uint32_t> shards_drained{0};
  std::atomic<std::uint32_t> shards_stopped{0};
  std::atomic<Nanos> wal_slow_at{0};  // see ReadLimit
  std::atomic<bool> failed{false};
  // Set together with `failed` to request a process restart, either to quarantine corrupt data or to change
  // the number of Raft groups.
  std::atomic<bool> restarts{false};
  // The number of Raft groups to open at the next start (0 means unchanged), and how many of them were added
  // after cluster bootstrap.
  std::atomic<std::uint32_t> groups_wanted{0};
  std::atomic<std::uint32_t> later_groups_wanted{0};
  // `clocks` converts this node's monotonic time to the cluster's wall time, which is the median of the
  // connected nodes' clocks. It holds the difference between the two, or kOwnClock if the node uses its own
  // wall clock.
  static constexpr WallMs kOwnClock = INT64_MIN;
  std::atomic<WallMs> clocks{kOwnClock};  // set by the core that owns Raft group 0
  SideThreadPool* side_thread = nullptr;  // runs slow calls; if null, they run on the data cores
  // Runs the TLS handshakes of clients, which would otherwise delay requests on the data cores.
  SideThreadPool* handshake_thread = nullptr;
  // Runs the TLS handshakes with other nodes, so that these do not queue behind client handshakes.
  SideThreadPool* link_thread = nullptr;
  // The eventfd on which the main thread sleeps, or -1 if there is none. Shards write to it to report state
  // changes.
  int main_wake_fd = -1;

  // Returns the wall time to use for timestamps. `own` is the reading of this node's wall clock.
  [[nodiscard]] WallMs time(WallMs own, Nanos now) const {
    const WallMs distance = clocks.load(std::memory_order_relaxed);
    return distance == kOwnClock ? own : distance + now / kMillisecond;
  }
  void wake_main() const;
  // Lets the shards proceed once all `cores` have recovered. The main thread calls it. Returns true if this
  // call released them, in which case the caller must wake their loops.
  [[nodiscard]] bool release_recovered(std::uint32_t cores);
  void fail(const std::string& what);
  [[nodiscard]] std::string failure();

 private:
  std::mutex mutex_;
  std::string failure_;
};

enum class Idle : std::uint8_t { park, adaptive, spin };

// The bind address of a client listener.
struct ListenAddress {
  std::string host;
  std::uint16_t port = 0;
};

using PeerAddress = peer::PeerAddress;  // the address of another node's peer port

struct ShardOptions {
  CoreId core{0};
  std::uint32_t groups = 1;        // Raft groups on the node; group g runs on core g % cores
  std::uint32_t later_groups = 0;  // how many of them were added after cluster bootstrap
  // True if this node is new and may restart to adopt the cluster's number of Raft groups.
  bool takes_group_count = false;
  std::optional<std::uint32_t> cpu;  // if set, the thread is pinned to this CPU
  Idle idle = Idle::adaptive;
  Nanos idle_spin = 20 * kMicrosecond;
  // The size of this core's memory for frames (the units in which the WAL is written). start() maps it.
  std::uint64_t frame_arena_bytes = 24 * kMiB;
  std::string listen_host;
  std::uint16_t listen_port = 0;
  std::vector<ListenAddress> more_listeners;           // element i has ListenerId i + 1
  std::string own_socket;                              // path of the admin socket; empty disables it
  std::vector<tls::ListenerTls> listener_tls;          // indexed by ListenerId
  std::vector<tls::ReportedCertificate> certificates;  // all server certificates; empty without TLS
  std::vector<PeerAddress> peers;                      // the other nodes; empty on a single node
  std::string peer_listen_host;
  std::uint16_t peer_listen_port = 0;
  std::string cluster_secret;           // shared by all nodes, proves membership in the handshake
  std::string previous_cluster_secret;  // also accepted during a secret rotation; may be empty
  tls::LinkPolicy peer_tls = tls::LinkPolicy::off;
  std::string data_directory;
  std::string wal_directory;
  replica::RaftGroupOptions group;  // template; the shard sets each Raft group's id, paths and memory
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
  [[nodiscard]] const peer::DatagramMetrics& datagram_metrics() const { return datagram_metrics_; }
  [[nodiscard]] CoreId core() const { return options_.core; }
  // Returns the iteration count. It increases even while the core is idle, so any thread can use it as a
  // liveness check.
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

  // io::AcceptHandler. Core 0 distributes connections to the cores round-robin.
  void on_accepted(io::AcceptedSocket socket) override;

  void pin();
  [[nodiscard]] io::Env env_of_clients();
  void run_on_side_thread(SideThreadPool* thread, broker::SideCall& call);
  // Runs one step of a TLS handshake on `thread`.
  void give_away(SideThreadPool* thread, tls::Step& step);
  [[nodiscard]] Status open_groups();
  // Compares this node's Raft group count with the cluster's. Returns false if the process must restart now.
  [[nodiscard]] bool follow_group_count();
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
  tls::TlsTransport links_;  // connections to other nodes, with or without TLS
  io::Env env_;
  std::unique_ptr<tls::TlsNet> tls_;  // null unless a listener uses TLS
  obs::Gauge& quarantined_;
  peer::DatagramMetrics datagram_metrics_;
  broker::Broker broker_;
  std::unique_ptr<store::Resources> resources_;  // must outlive groups_
  std::vector<std::unique_ptr<replica::RaftGroup>> groups_;
  std::unique_ptr<PeerListener> peer_listener_;  // set only on core 0 of a node that has peers
  ByteSpan arena_;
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
  Nanos last_work_ = 0;
  Nanos last_iteration_ = 0;
  Nanos drain_deadline_ = 0;
  ReadLimit read_limit_;
  Nanos next_disk_watch_ = 0;
  Nanos disk_hangs_since_ = 0;  // start of the current disk stall, or 0 if there is none
  // The last time at which at least one Raft group had a leader, or 0 if none has had one. Only core 0 uses
  // it.
  Nanos served_at_ = 0;
  std::uint32_t next_core_ = 0;
  bool looked_for_users_ = false;
};

}  // namespace esc::shard
