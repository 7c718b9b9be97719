#include "esc/shard/shard.h"

#include <pthread.h>
#include <sched.h>

#include <algorithm>
#include <set>

#include "esc/broker/lifecycle.h"
#include "esc/catalog/placement.h"
#include "esc/replica/absent_replica.h"
#include "esc/shard/side_thread.h"
#include "layout_file.h"
#include "peer_listener.h"
#include "raft_group_growth.h"
#include "replica_moves.h"
#include "replica_splits.h"

namespace esc::shard {
namespace {

constexpr std::uint32_t kMeshBudget = 256;  // messages per loop iteration
constexpr Nanos kDrainTimeout = 5 * kSecond;
constexpr Nanos kSleepMax = 50 * kMillisecond;
constexpr ListenerId kClientListener{0};
constexpr Nanos kWithoutLeaders = kSecond;  // longer than elections take

}  // namespace

Shard::Shard(const ShardOptions& options, io::Loop& loop, Node& node, obs::LogSource log, obs::Scope& metrics)
    : options_(options),
      loop_(loop),
      node_(node),
      mesh_(node.mesh()),
      log_(log),
      control_(node.control()),
      prng_(options.seed),
      links_(loop.transport(), loop, log,
             {.policy = options.broker.peer_tls,
              .secret = options.cluster_secret,
              .previous_secret = options.previous_cluster_secret},
             [this](tls::Step& step) { give_away(control_.link_thread, step); }),
      env_{loop, node.files(), loop, links_, loop, prng_},
      placement_(mesh_.cores()),
      broker_(env_of_clients(), log, metrics, options.broker, *this),
      groups_(options_, loop, env_, log, metrics, broker_, *this,
              [this](replica::RaftGroup& group) { broker_.add_group(group); }),
      moves_(std::make_unique<ReplicaMoves>(node, *this, log)),
      splits_(std::make_unique<ReplicaSplits>(node, *this)) {
  outbox_.reserve(1024);
  placement_.extend(options.broker.groups, leader_share());
  if (!options.peers.empty() && mesh_.cores() > 1) spread_replicas();
  route_groups();
}

// After a failure, peer connections may still be in transit between the cores.
Shard::~Shard() {
  const auto drop = [](CoreId, const Message& message) {
    if (message.kind != MessageKind::peer) return;
    const std::unique_ptr<PeerHandoff> visit(message.visit);
    tls::TlsTransport::abandon(visit->socket);
  };
  mesh_.drain(options_.core, UINT32_MAX, drop);
  for (const auto& [to, message] : outbox_) drop(to, message);
}

// --- the mesh -----------------------------------------------------------------------------------------

void Shard::post(CoreId to, const Message& message) {
  // Preserve the order of messages that are already queued.
  if (!outbox_.empty() || !mesh_.try_send(options_.core, to, message)) outbox_.push_back({to, message});
}

std::uint32_t Shard::flush_outbox() {
  std::size_t sent = 0;
  while (sent < outbox_.size() && mesh_.try_send(options_.core, outbox_[sent].to, outbox_[sent].message))
    ++sent;
  outbox_.erase(outbox_.begin(), outbox_.begin() + static_cast<std::ptrdiff_t>(sent));
  return static_cast<std::uint32_t>(sent);
}

void Shard::send(broker::Call& call) {
  call.origin = options_.core;
  if (call.target == options_.core) {
    call.run(call, broker_);
  } else {
    post(call.target, {.kind = MessageKind::run, .call = &call});
  }
}

void Shard::send_reply(broker::Call& call) {
  if (call.origin == options_.core) {
    call.done(call, broker_);
  } else {
    post(call.origin, {.kind = MessageKind::reply, .call = &call});
  }
}

// Work for unauthenticated clients runs on the TLS handshake thread, so that it cannot delay other calls.
// Without TLS, such clients are expected to be local.
void Shard::send_to_side_thread(broker::SideCall& call) {
  if (call.on_file_thread) return run_on_side_thread(control_.file_thread, call);
  const bool apart = call.unauthenticated && control_.handshake_thread != nullptr;
  run_on_side_thread(apart ? control_.handshake_thread : control_.side_thread, call);
}

void Shard::run_on_side_thread(SideThreadPool* thread, broker::SideCall& call) {
  if (thread != nullptr) return thread->give(options_.core, loop_, call);
  call.run(call);
  call.done(call, broker_);
}

std::uint32_t Shard::take_side_calls() {
  std::uint32_t work = 0;
  for (SideThreadPool* const thread :
       {control_.side_thread, control_.handshake_thread, control_.link_thread, control_.file_thread}) {
    if (thread == nullptr) continue;
    for (broker::SideCall* call : thread->take(options_.core)) {
      call->done(*call, broker_);
      ++work;
    }
  }
  return work;
}

// --- TLS ------------------------------------------------------------------------------------------------

// Returns the Env for client connections, with a TlsNet if any listener uses TLS.
io::Env Shard::env_of_clients() {
  if (options_.certificates.empty()) return env_;
  tls_ = std::make_unique<tls::TlsNet>(loop_, loop_, log_,
                                       tls::TlsNetOptions{.listeners = options_.listener_tls,
                                                          .reported = options_.certificates,
                                                          .give_away = [this](tls::Step& step) {
                                                            give_away(control_.handshake_thread, step);
                                                          }});
  return {.disk = env_.disk,
          .files = env_.files,
          .net = *tls_,
          .transport = env_.transport,
          .clock = env_.clock,
          .prng = env_.prng};
}

void Shard::give_away(SideThreadPool* thread, tls::Step& step) {
  struct Handshake : broker::SideCall, broker::RouterOwned {
    tls::Step* step = nullptr;
  };
  Handshake& call = keep(std::make_unique<Handshake>());
  call.step = &step;
  call.run = [](broker::SideCall& self) { static_cast<Handshake&>(self).step->run(); };
  call.done = [](broker::SideCall& self, broker::Broker&) {
    reclaim(static_cast<Handshake&>(self))->step->done();
  };
  run_on_side_thread(thread, call);
}

void Shard::handle(const Message& message) {
  switch (message.kind) {
    case MessageKind::run: message.call->run(*message.call, broker_); break;
    case MessageKind::reply: message.call->done(*message.call, broker_); break;
    case MessageKind::adopt: broker_.adopt(message.socket); break;
    case MessageKind::peer: receive_peer(message.visit); break;
  }
}

void Shard::on_accepted(io::AcceptedSocket socket) {
  const CoreId target(next_core_);
  next_core_ = next_core_ + 1 == mesh_.cores() ? 0 : next_core_ + 1;
  if (target == options_.core) {
    broker_.adopt(socket);
  } else {
    post(target, {.kind = MessageKind::adopt, .socket = socket});
  }
}

// --- peers ------------------------------------------------------------------------------------------------

void Shard::open_peer_listener() {
  if (options_.core != CoreId(0) || options_.peers.empty()) return;
  open_node_links();
  peer_listener_ = std::make_unique<PeerListener>(env_, log_, [this](std::unique_ptr<PeerHandoff> visit) {
    const RaftGroupId group = visit->hello.group;
    if (group == peer::kNodeLink && node_links_ != nullptr)
      return node_links_->accept(visit->hello, visit->socket);
    const CoreId target = placement_.core_of(group.value() < growth_->opened() ? group : RaftGroupId(0));
    if (target == options_.core) return receive_peer(visit.release());
    post(target, {.kind = MessageKind::peer, .visit = visit.release()});
  });
  if (Status status = peer_listener_->listen(options_.peer_listen_host, options_.peer_listen_port); !status) {
    control_.fail(status.error().message);
  }
}

void Shard::open_node_links() {
  const auto deliver = [this](const peer::RpcCaller& sender, ByteView payload) {
    broker_.on_service(sender.address.group, sender.address.node, sender.service, payload);
  };
  node_links_ = std::make_unique<peer::NodeLinks>(
      env_, log_, replica::shared_link_options(groups_.options_of(RaftGroupId(0))), options_.peers, deliver,
      broker_.context().metrics().node_links);
  broker_.use_node_links(*node_links_);
}

std::uint32_t Shard::run_node_links(Nanos now) {
  const broker::ClusterView& cluster = broker_.context().cluster();
  if (std::exchange(linked_nodes_version_, cluster.nodes_version()) != cluster.nodes_version())
    node_links_->set_nodes(cluster.catalog().nodes());
  node_links_->set_level(cluster.level());
  if (now >= next_stand_in_) stand_in_for_catalog_group(now);
  return node_links_->do_work(now);
}

// A replica of a moved Raft group 0 has links only to its members.
void Shard::stand_in_for_catalog_group(Nanos now) {
  next_stand_in_ = now + 100 * kMillisecond;
  node_links_->set_warns_of_outages(
      !catalog::is_on_all_nodes(broker_.context().cluster().catalog(), catalog::kCatalogGroup));
  if (groups_.find(catalog::kCatalogGroup) != nullptr) return;
  if (const auto offset = broker::reported_clock(broker_)) return on_clocks(catalog::kCatalogGroup, offset);
  next_stand_in_ = now + kMillisecond;  // until then, the node stamps records by its own clock
}

// Core 0 sends the rejection if this node has no replica of the requested Raft group.
void Shard::receive_peer(PeerHandoff* visit) {
  replica::RaftGroup* target = groups_.find(visit->hello.group);
  if (target == nullptr) target = groups_.find(RaftGroupId(0));
  if (target == nullptr && options_.core != CoreId(0))
    return post(CoreId(0), {.kind = MessageKind::peer, .visit = visit});
  const std::unique_ptr<PeerHandoff> owned(visit);
  if (target == nullptr) return node_links_->accept(owned->hello, owned->socket);
  target->accept(owned->hello, owned->socket);
}

// --- RaftGroupOwner ---

// Only Raft group 0 sets the node's clock offset.
void Shard::on_clocks(RaftGroupId group, std::optional<WallMs> distance) {
  if (group == RaftGroupId(0))
    control_.clocks.store(distance.value_or(NodeControl::kOwnClock), std::memory_order_relaxed);
}

void Shard::on_failed(RaftGroupId group, const std::string& what) {
  log_.error("group_failed",
             {{"group", group},
              {"what", what},
              {"fix", "look up the message exiting, which follows, in docs/reference/log-messages.md"}});
  control_.fail(what);
}

void Shard::on_damaged(RaftGroupId group, const std::string& what) {
  log_.error("group_damaged", {{"group", group},
                               {"what", what},
                               {"next",
                                "the process restarts, quarantines the Raft group's data and resynchronizes "
                                "it from the other nodes"}});
  control_.restart(what);
}

bool Shard::on_other_group_count(std::uint16_t groups) {
  if (!options_.broker.automatic_group_count) return false;
  control_.restart_with({.groups = groups},
                        "the cluster was bootstrapped with " + std::to_string(groups) +
                            " Raft groups, so this new node restarts with the same number");
  return true;
}

// --- Raft groups ---

LeaderShare Shard::leader_share() const {
  const auto& nodes = broker_.context().cluster().nodes();
  const auto lower = std::ranges::count_if(
      nodes, [this](const broker::NodeView& node) { return node.record.node < options_.broker.node; });
  return {.rank = static_cast<std::uint32_t>(lower), .nodes = static_cast<std::uint32_t>(nodes.size())};
}

// No file changes while the shards are constructed, so all cores get the same result.
void Shard::spread_replicas() {
  std::set<RaftGroupId> present;
  for (RaftGroupId id(0); id.value() < placement_.size(); ++id) {
    if (!replica::is_absent(env_.files, groups_.options_of(id).data_directory).value_or(false))
      present.insert(id);
  }
  for (auto id = present.rbegin(); id != present.rend(); ++id)
    placement_.relieve(*id, options_.broker.first_groups(),
                       [&](RaftGroupId each) { return present.contains(each); });
}

bool Shard::relieve(RaftGroupPlacement& placement, RaftGroupId id, const catalog::Catalog& catalog) const {
  const auto is_placed = [&](RaftGroupId each) {
    return catalog::is_placed(catalog, each, options_.broker.node);
  };
  return is_placed(id) && placement.relieve(id, options_.broker.first_groups(), is_placed);
}

void Shard::raise_group_count(catalog::RaftGroupCount count, const RaftGroupPlacement& placement) {
  placement_ = placement;
  broker_.context().raise_group_count(count);
  route_groups();
}

void Shard::route_groups() {
  for (RaftGroupId id(0); id.value() < placement_.size(); ++id)
    group_table().set_core(id, placement_.core_of(id));
}

// --- the main loop ---

void Shard::pin() {
  if (!options_.cpu) return;
  cpu_set_t set;
  CPU_ZERO(&set);
  CPU_SET(*options_.cpu, &set);
  if (::pthread_setaffinity_np(::pthread_self(), sizeof set, &set) != 0) {
    log_.warn("pin_failed",
              {{"core", options_.core},
               {"cpu", *options_.cpu},
               {"fix", "check which CPUs the service may use; the kernel schedules this data core freely"}});
  }
}

void Shard::run() {
  pin();
  if (!start()) return;
  while (step()) {
  }
}

bool Shard::start() {
  loop_.poll(0);  // binds the loop to this thread
  if (options_.core == CoreId(0)) growth_ = std::make_unique<RaftGroupGrowth>(node_, log_);
  if (options_.core == CoreId(0) && !options_.peers.empty()) {
    layout_file_ = std::make_unique<LayoutFile>(node_, *this, log_);
    layout_file_->restore();
  }
  if (Status status = groups_.recover(placement_.groups_of(options_.core)); !status) {
    control_.fail(status.error().message);
    return false;
  }
  for (const RaftGroupId id : placement_.groups_of(options_.core)) {
    if (groups_.find(id) == nullptr) moves_->add_absent(id);
  }
  control_.shards_recovered.fetch_add(1, std::memory_order_acq_rel);
  control_.wake_main();
  return true;
}

bool Shard::step() {
  turns_.store(turns_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);  // the only writer
  const bool woke = std::exchange(asleep_, false);
  if (woke) mesh_.end_sleep(options_.core);
  if (!control_.failed.load(std::memory_order_relaxed)) {
    const Nanos now = loop_.now();
    if (std::exchange(spun_, false)) broker_.context().add_idle_spin(now - last_iteration_);
    std::uint32_t work = turn(now);
    // A core may sleep only after an iteration without work. If that iteration precedes the poll, one system
    // call both submits and waits. A core that was already busy submits first.
    if (work > 0 && woke && options_.idle == Idle::park && phase_ == Phase::serving &&
        !control_.failed.load(std::memory_order_relaxed))
      work = turn(now);
    if (phase_ != Phase::stopped) {
      wait(work, now);
      return true;
    }
  }
  control_.shards_stopped.fetch_add(1, std::memory_order_acq_rel);
  control_.wake_main();
  return false;
}

std::uint32_t Shard::turn(Nanos now) {
  std::uint32_t work = 0;
  if (std::exchange(last_iteration_, now) + broker::RequestManager::kPause <= now)
    work += let_groups_work(now);
  work += flush_outbox() + take_side_calls();
  work +=
      mesh_.drain(options_.core, kMeshBudget, [this](CoreId, const Message& message) { handle(message); });
  if (growth_ != nullptr) work += growth_->do_work(now);
  if (growth_ != nullptr && !check_catalog()) {
    mesh_.flush(options_.core);
    return work;
  }
  work += advance_phase(now);
  if (phase_ == Phase::stopped) return work;
  work += broker_.do_work(now);
  links_.set_policy(broker_.context().options().peer_tls);
  work += let_groups_work(now);
  if (layout_file_ != nullptr && phase_ < Phase::draining) layout_file_->do_work(now);
  if (phase_ != Phase::recovered) {
    work += splits_->do_work(now);
    work += moves_->do_work(now);
  }
  if (node_links_ != nullptr) work += run_node_links(now);
  if (peer_listener_ != nullptr) work += peer_listener_->do_work(now);
  if (options_.core == CoreId(0) && phase_ == Phase::serving) {
    report_whether_serving(now);
    look_for_users();
  }
  watch_disk(now);
  mesh_.flush(options_.core);
  return work;
}

bool Shard::check_catalog() {
  if (!broker::catalog_is_abandoned(broker_)) return growth_->check_catalog();
  control_.restart(
      "Raft group 0 has had a forced reconfiguration; the node restarts to load its cluster metadata");
  return false;
}

// Nothing is written until all of the node's Raft groups have recovered, so a failed start changes no file.
std::uint32_t Shard::let_groups_work(Nanos now) {
  if (!control_.all_recovered.load(std::memory_order_acquire)) return 0;
  std::uint32_t work = 0;
  for (const auto& group : groups()) work += group->do_work(now);
  return work;
}

std::uint32_t Shard::advance_phase(Nanos now) {
  // Broadcasts require all cores to be running.
  if (!control_.all_recovered.load(std::memory_order_acquire)) return 0;
  // A stop request skips the remaining startup waits, such as the wait for a leader.
  const bool starts = phase_ == Phase::recovered || phase_ == Phase::leading;
  if (starts && control_.stop.load(std::memory_order_acquire)) phase_ = Phase::serving;
  switch (phase_) {
    case Phase::recovered:
      if (peer_listener_ == nullptr) open_peer_listener();
      if (options_.core != CoreId(0)) {
        phase_ = Phase::serving;
      } else if (broker::controller_may_start(broker_)) {
        broker::start_controller(broker_);
        phase_ = Phase::leading;
      }
      return 1;
    case Phase::leading:
      if (!broker::controller_ready(broker_, now)) return 0;
      begin_serving();
      return 1;
    case Phase::serving:
      if (!control_.stop.load(std::memory_order_acquire)) return 0;
      phase_ = Phase::handing_over;
      return 1;
    case Phase::handing_over:
      for (const auto& group : groups()) group->begin_handover();  // includes replicas that have just opened
      // During the handover, the node still directs clients to the new leaders.
      if (!std::ranges::all_of(groups(), [](const auto& group) { return group->handed_over(); })) return 0;
      phase_ = Phase::draining;
      if (options_.core == CoreId(0)) loop_.stop_listening();
      if (peer_listener_ != nullptr) peer_listener_->shutdown();
      broker_.begin_shutdown();
      drain_deadline_ = now + kDrainTimeout;
      return 1;
    case Phase::draining:
      if (!broker::drained(broker_, now) && now < drain_deadline_) return 0;
      if (moves_->busy() || splits_->busy() || (growth_ != nullptr && growth_->busy())) return 0;
      if (layout_file_ != nullptr && layout_file_->busy()) return 0;
      broker_.close_all();
      control_.shards_drained.fetch_add(1, std::memory_order_acq_rel);
      phase_ = Phase::closing;
      return 1;
    case Phase::closing:
      // Core 0 may have assigned one more connection before it stopped listening.
      if (broker_.connection_count() > 0) broker_.close_all();
      // Other cores may need this core's Raft groups until they have drained too.
      if (control_.shards_drained.load(std::memory_order_acquire) < mesh_.cores()) return 0;
      for (const auto& group : groups()) group->begin_shutdown();
      if (node_links_ != nullptr) node_links_->shutdown();
      if (!std::ranges::all_of(groups(), [](const auto& group) { return group->stopped(); })) return 0;
      if (loop_.disk_ops_in_flight() > 0 || broker_.connection_count() > 0) return 0;
      if (peer_listener_ != nullptr && !peer_listener_->stopped()) return 0;
      if (node_links_ != nullptr && !node_links_->stopped()) return 0;
      phase_ = Phase::stopped;
      return 1;
    case Phase::stopped: return 0;
  }
  ESC_UNREACHABLE("phase");
}

void Shard::begin_serving() {
  auto port = loop_.listen(options_.listen_host, options_.listen_port, kClientListener, *this);
  if (!port) {
    control_.fail(port.error().message);
    return;
  }
  for (std::uint32_t i = 0; i < options_.more_listeners.size(); ++i) {
    const ListenAddress& more = options_.more_listeners[i];
    const auto opened = loop_.listen(more.host, more.port, ListenerId(i + 1), *this);
    if (!opened) return control_.fail(opened.error().message);
  }
  open_own_socket();
  phase_ = Phase::serving;
  report_whether_serving(loop_.now());
  control_.listen_port.store(*port, std::memory_order_release);
  broker::announce_port(broker_, *port);
  control_.wake_main();
}

// Opens the admin socket as the last listener. If that fails, the node still serves clients.
void Shard::open_own_socket() {
  if (options_.own_socket.empty()) return;
  const auto listener = static_cast<std::uint32_t>(options_.more_listeners.size() + 1);
  const auto opened = loop_.listen(options_.own_socket, 0, ListenerId(listener), *this);
  if (opened) return;
  log_.warn("no_own_socket", {{"cause", opened.error().message},
                              {"fix",
                               "put data_dir on a file system that supports Unix sockets; until then, only "
                               "authenticated administrators can change users"}});
}

// Warns if authentication is required but no user exists. The check runs once, when the user list is first
// known.
void Shard::look_for_users() {
  if (looked_for_users_) return;
  const std::optional<bool> present = broker::has_users(broker_);
  if (!present) return;
  looked_for_users_ = true;
  const broker::BrokerOptions& options = broker_.context().options();
  const bool needed =
      options.authorization == settings::AuthorizationMode::on ||
      std::ranges::any_of(options.listener_rules, &broker::ListenerRules::requires_authentication);
  if (!needed || *present || options.token_may_administer()) return;
  const std::string fix =
      "run this command on this machine, as root or as the user that runs escd: esctl user --socket " +
      options_.own_socket + " create NAME --administrator";
  log_.warn("no_users", {{"cause", "authentication is required, but no user exists yet"}, {"fix", fix}});
}

void Shard::report_whether_serving(Nanos now) {
  // Report authorization as off only when the catalog is up to date.
  const bool authorization_enforced =
      broker_.context().options().authorization == settings::AuthorizationMode::on;
  if (authorization_enforced != control_.authorization_enforced.load(std::memory_order_relaxed) &&
      (authorization_enforced || broker_.context().cluster().current())) {
    control_.authorization_enforced.store(authorization_enforced, std::memory_order_relaxed);
    control_.wake_main();
  }
  if (broker::serves(broker_)) served_at_ = now;
  const bool serves = served_at_ != 0 && now - served_at_ < kWithoutLeaders;
  if (serves == control_.serves.load(std::memory_order_relaxed)) return;
  control_.serves.store(serves, std::memory_order_relaxed);
  control_.wake_main();
}

// Adapts the read limit and logs disk stalls. A leader with a stalled disk transfers leadership without
// logging the cause, so this message identifies the node and the disk.
void Shard::watch_disk(Nanos now) {
  if (now < next_disk_watch_) return;
  next_disk_watch_ = now + ReadLimit::kSampleInterval;
  const Nanos waits = loop_.oldest_log_write();
  if (waits > ReadLimit::kSampleInterval) control_.wal_slow_at.store(now, std::memory_order_relaxed);
  if (store::Resources* const resources = groups_.resources())
    resources->scale_read_limit(read_limit_.sample(now, loop_.wal_writes(), control_.wal_slow_at));
  const Nanos stall = options_.group.timeouts.disk_stall;
  if (waits < stall && disk_hangs_since_ != 0) {
    log_.info("disk_answers", {{"directory", options_.wal_directory},
                               {"after_ms", (now - disk_hangs_since_) / kMillisecond}});
    disk_hangs_since_ = 0;
  } else if (stall > 0 && waits >= stall && disk_hangs_since_ == 0) {
    disk_hangs_since_ = now - waits;
    log_.warn(
        "disk_hangs",
        {{"cause", "the disk of this node has not completed a WAL write for " +
                       std::to_string(waits / kMillisecond) + " ms"},
         {"node", options_.group.node},
         {"directory", options_.wal_directory},
         {"fix", "check the device (dmesg, SMART); another node takes over leadership in the meantime"}});
  }
}

Nanos Shard::next_deadline(Nanos now) const {
  Nanos deadline = now + kSleepMax;
  for (const auto& group : groups()) deadline = std::min(deadline, group->next_deadline());
  if (peer_listener_ != nullptr) deadline = std::min(deadline, peer_listener_->next_deadline());
  if (node_links_ != nullptr) deadline = std::min(deadline, node_links_->next_deadline());
  return deadline;
}

// Polls the loop, without waiting if there was work. Otherwise, the idle strategy chooses between spinning
// and sleeping. With NAPI busy polling, the core spins inside the kernel's wait.
void Shard::wait(std::uint32_t work, Nanos now) {
  if (work > 0) {
    last_work_ = now;
    loop_.note_work();
  }
  const bool spin = options_.idle == Idle::spin ||
                    (options_.idle == Idle::adaptive && now - last_work_ < options_.idle_spin);
  if (work > 0 || (spin && !loop_.polls_card()) || !outbox_.empty()) {
    const bool completed = loop_.poll(0) > 0;
    if (completed) last_work_ = now;
    spun_ = work == 0 && !completed;
    return;
  }
  asleep_ = mesh_.prepare_sleep(options_.core);  // until the next step begins
  if (loop_.poll(asleep_ ? next_deadline(now) : 0) > 0) last_work_ = loop_.now();
}

}  // namespace esc::shard
