#include "host.h"

#include <algorithm>
#include <array>
#include <utility>

#include "esc/base/crc32c.h"
#include "esc/replica/raft_group_directory.h"
#include "esc/wire/record_batch.h"
#include "topics.h"

namespace esc::escsim {
namespace {

constexpr std::uint32_t kMeshCapacity = 64;                // small, so that full rings happen
constexpr const char* kLaterGroupsFile = "/later_groups";  // escd keeps this number in node.toml

// Returns the checksum of a Raft log entry, or nullopt if the ring does not hold it.
std::optional<std::uint32_t> checksum_of(const replica::FrameRing& ring, Index index) {
  if (!ring.holds(index)) return std::nullopt;
  const replica::FrameRing::Slice entry = ring.slice(index, index);
  return crc32c(ByteView(entry.data, entry.bytes));
}

// Returns true if Raft counts an entry as durable although the write of its frame has not completed.
bool counts_unwritten_entry(const replica::RaftGroup& group) {
  const Index durable = group.core().durable_index();
  return durable > group.core().log().snapshot_index() && durable >= group.wal().first_available() &&
         !group.wal().has(durable);
}

// Returns true if the WAL has released a batch whose segment write has not begun.
bool released_unwritten_batch(const replica::RaftGroup& group) {
  return std::ranges::any_of(group.partitions(), [&](replica::Partition* partition) {
    const std::uint64_t first = partition->backlog().first;
    return first != replica::kNoEntry &&
           group.ring().entry(first).index <= group.core().log().snapshot_index();
  });
}

void size_buffers(const Scenario& s, broker::BrokerOptions& broker) {
  broker.request_pool_bytes = 1 * kMiB;
  broker.response_pool_bytes = (s.wide_requests ? 9 : 1) * kMiB;  // for lookups by time, one or two
  broker.request_bytes_max = 256 * 1024;
  broker.connection_bytes_max = 256 * 1024;
  broker.receive_buffers = s.loop.receive_buffers;
  // Some nodes send the catalog in many parts, and soon forget its commands.
  if (broker.node.value() % 2 == 0) broker.catalog_transfer = {.response_bytes = 256, .retained_bytes = 512};
}

// A ring shrinks if a node starts with more replicas than before.
void size_frames(const Scenario& s, std::uint32_t node, std::uint64_t boots, shard::ShardOptions& options) {
  const bool is_small = s.frames_differ && node % 2 == 0;
  options.group.frame_bytes_max = s.frame_bytes_max / (is_small ? 4 : 1);
  options.frame_arena_bytes = s.frame_arena_bytes / (is_small && boots % 2 == 1 ? 4 : 1);
}

void size_log(const Scenario& s, replica::RaftGroupOptions& group) {
  group.store.punch_bytes = 8 * kKiB;       // segments are small here
  group.store.direct_bytes_min = 4 * kKiB;  // and so are appends
  group.store.direct_read_bytes_min = 12 * kKiB;
  group.store.direct_bytes_max = s.direct_bytes_max;
  if (s.defers_writes) group.defer_partitions_min = 1;
  group.wal.cluster_id = kClusterNumber;
  group.wal.node = group.node;
  group.wal.segment_bytes = s.wal_segment_bytes;
  group.wal.initial_segment_bytes = s.wal_segment_bytes;
  group.wal.bytes_max = s.wal_bytes_max;
  group.wal.depth = s.wal_depth;
  group.wal.replicated_watermark_after = s.idle_watermark_delay;
}

void configure_cleanup(const Scenario& s, std::uint32_t number, replica::RaftGroupOptions& group) {
  group.checkpoint_interval = s.checkpoint_interval;
  group.checkpoint_bytes = s.checkpoint_bytes;
  // Small steps let the state change while a checkpoint saves it, and put small states into files.
  if (number % 3 != 0) group.checkpoint_step_bytes = number % 3 == 1 ? 512 : 4096;
  if (s.forgets || s.expires_after > 0 || s.output_compacted || s.is_target)
    group.retention_interval = 100 * kMillisecond;
  // A small key map ends compaction in the middle of a segment.
  if (number % 3 == 2) group.compaction_memory_bytes = 256;
}

// Short windows make connections move often. The seeds of the injected bugs assume that connections stay.
void configure_moves(const World& world, broker::BrokerOptions& broker) {
  broker.connections_max = world.scenario.loop.connections_max;
  broker.move_window = {.duration = world.injected_bug == nullptr ? kMillisecond : 0, .calls = 1};
}

void configure_placement(const Scenario& s, broker::BrokerOptions& broker) {
  if (s.racks) broker.rack = rack_of(s, broker.node.value());
  if (!s.scaled()) return;
  broker.replication_factor = 3;
  broker.balance_delay = s.balance_delay;
}

// For those who log in, and for administrators.
void add_listeners(shard::ShardOptions& options) {
  options.more_listeners = {{.host = options.listen_host, .port = kLoginPort},
                            {.host = options.listen_host, .port = kOfficePort}};
  options.broker.more_listeners.resize(options.more_listeners.size());
  options.broker.listener_rules = {
      {}, {.requires_authentication = true}, {.is_private = true, .of_administrators = true}};
}

}  // namespace

std::string directory_of(std::uint32_t number) {
  return "/node-" + std::to_string(number);
}

std::string rack_of(const Scenario& scenario, std::uint32_t number) {
  return "rack-" + std::to_string(scenario.scaled() ? (number - 1) / 3 : number);
}

Host::Host(World& world, std::uint32_t number, Prng prng)
    : world_(world),
      number_(number),
      name_((world.scenario.is_target ? "target" : "node") + std::to_string(number)),
      prng_(prng),
      files_(prng.fork(1)),
      read_buffer_(256 * 1024) {
  if (world.scenario.clock_offset_max > 0)
    host_clock_.offset = prng_.between(0, world.scenario.clock_offset_max);
  // Time-based retention requires all clocks but one to be correct.
  if (world.scenario.expires_after > 0) host_clock_.wall_start_ms -= host_clock_.offset / kMillisecond;
  if (world.scenario.drift_ppm_max > 0)
    host_clock_.drift_ppm = prng_.between(-world.scenario.drift_ppm_max, world.scenario.drift_ppm_max);
}

Host::~Host() {
  if (running()) take_down();
}

shard::ShardOptions Host::shard_options(std::uint32_t core) {
  const Scenario& s = world_.scenario;
  shard::ShardOptions options;
  options.core = CoreId(core);
  options.idle = shard::Idle::park;
  size_frames(s, number_, boots_, options);
  options.listen_host = sim::address_of(number_);
  options.listen_port = kKafkaPort;
  const bool lists_others = s.nodes > 1 && booted_as_ != Role::alone;
  const std::uint32_t listed = listed_ == 0 ? s.nodes : listed_;
  for (std::uint32_t other = 1; lists_others && other <= listed; ++other) {
    if (other == number_) continue;
    options.peers.push_back({NodeId(other), sim::address_of(other), kPeerPort});
  }
  options.peer_listen_host = sim::address_of(number_);
  options.peer_listen_port = kPeerPort;
  options.cluster_secret = "one secret for all";
  options.data_directory = directory_of(number_);
  options.wal_directory = directory_of(number_);
  options.seed = prng_.next();

  replica::RaftGroupOptions& group = options.group;
  group.node = node();
  group.level_max = ran_;
  const std::uint32_t voters = lists_others && booted_as_ != Role::joining ? listed : 0;
  for (std::uint32_t member = 1; member <= voters && !group.members.voters.full(); ++member)
    group.members.voters.push_back(NodeId(member));
  group.began_alone = began_alone_;
  group.cluster_id = kClusterNumber;
  group.retain_bytes = s.retain_bytes;
  group.rebalance_after = s.rebalance_after;
  group.batch_events_max = s.batch_events_max;
  group.batch_delay = s.batch_delay;
  configure_cleanup(s, number_, group);
  if (s.start_renewal > 0) group.start_renewal = s.start_renewal;
  if (core < ports_.size()) group.datagram_path.port = ports_[core].get();
  size_log(s, group);

  broker::BrokerOptions& broker = options.broker;
  broker.node = node();
  broker.cluster_id = kClusterId;
  configure_placement(s, broker);
  broker.copy_bytes_per_second = s.copy_bytes_per_second;
  for (std::uint32_t member = 1; lists_others && member <= listed; ++member)
    broker.nodes.push_back({.node = NodeId(member),
                            .host = sim::address_of(member),
                            .port = kKafkaPort,
                            .peer_host = sim::address_of(member),
                            .peer_port = kPeerPort});
  broker.advertised_host = sim::address_of(number_);
  broker.advertised_port = kKafkaPort;
  broker.auto_create_topics = false;
  broker.topic_defaults = {-1, -1, static_cast<std::int64_t>(s.segment_bytes), 16 * 1024};
  broker.later_groups = saved_later_groups();
  broker.groups = s.groups - s.later_groups + broker.later_groups;
  broker.automatic_group_count = s.automatic_group_count;
  size_buffers(s, broker);
  broker.groups_options.initial_rebalance_delay = 100 * kMillisecond;
  broker.groups_options.session_timeout_ms_min = 100;
  broker.groups_options.command_bytes_max = group.frame_bytes_max / 2;
  configure_moves(world_, broker);
  if (s.secured || s.is_target) add_listeners(options);
  if (world_.injected_bug != nullptr && world_.injected_bug->apply != nullptr)
    world_.injected_bug->apply(options);
  if (world_.configure) world_.configure(*this, options);
  return options;
}

std::uint32_t Host::saved_later_groups() {
  if (world_.scenario.later_groups == 0) return 0;
  const auto saved = io::read_whole_file(*sim_files_, directory_of(number_) + kLaterGroupsFile, 1);
  return saved ? std::to_integer<std::uint32_t>(saved->at(0)) : 0;
}

void Host::build() {
  const Scenario& s = world_.scenario;
  sim_files_ = std::make_unique<sim::SimFiles>(files_);
  registry_ = std::make_unique<obs::Registry>();
  control_ = std::make_unique<shard::NodeControl>();
  control_->save_group_count = [this](catalog::RaftGroupCount count) {
    return io::write_file_atomically(*sim_files_, directory_of(number_) + kLaterGroupsFile,
                                     std::array{static_cast<std::byte>(count.later)});
  };
  for (std::uint32_t core = 0; core < s.cores; ++core) {
    sim::SimLoopOptions options = s.loop;
    options.host = number_;
    loops_.push_back(std::make_unique<sim::SimLoop>(world_.clock, world_.network, files_, host_clock_,
                                                    prng_.fork(boots_ * 16 + core + 2), options));
  }
  if (s.datagram_paths && !prng_.chance(1, 8)) {
    constexpr std::array<std::uint32_t, 4> kRooms = {576, 1472, 1472, 8972};
    const std::uint32_t room = kRooms[prng_.below(kRooms.size())];
    for (std::uint32_t core = 0; core < s.cores; ++core) {
      ports_.push_back(std::make_unique<sim::SimPort>(world_.datagrams, *loops_[core], number_,
                                                      static_cast<std::uint16_t>(kPeerPort + core), room));
    }
  }
  node_ = std::make_unique<shard::Node>(*control_, *sim_files_, s.cores, kMeshCapacity);
  for (std::uint32_t core = 0; core < s.cores; ++core) {
    obs::Scope& metrics = registry_->scope({{"core", std::to_string(core)}});
    const std::string source = name_ + "." + std::to_string(core);
    node_->add_core(shard_options(core), *loops_[core],
                    world_.logger == nullptr ? obs::LogSource() : world_.logger->source(source), metrics);
  }
  finished_.assign(s.cores, false);
}

void Host::boot() {
  ESC_ASSERT(!running());
  ++boots_;
  booted_at_ = world_.clock.now();
  catalog_seen_ = {.newest_at_boot = world_.catalogs.newest()};
  booted_as_ = role_;
  ran_ = installed_;
  if (std::exchange(blank_disk_, false)) began_alone_ = role_ == Role::alone;
  powered_ = true;
  paused_ = false;
  world_.trace.event(name_, "boots, number {}", boots_);
  world_.network.boot(number_);
  if (makes_mistake(Mistake::at_every_start)) static_cast<void>(request_reconfigurations());
  if (world_.process) world_.process(*this, ProcessEvent::started);
  build();
  // A start does not know what the process before it has met.
  if (latent_ && latent_->armed) arm_unreadable();
  if (fuse_ > 0) files_.break_after(std::exchange(fuse_, 0));
  starting_ = true;
  for (auto& loop : loops_) loop->set_blocking(true);
  bool ok = true;
  for (const auto& shard : shards()) ok = ok && shard->start();
  for (auto& loop : loops_) loop->set_blocking(false);
  starting_ = false;
  const bool fused = files_.broken();
  files_.heal();
  if (crash_pending_ || fused) return crash(crash_pending_.value_or(sim::CrashKind::power));
  if (!ok) return exit_process(control_->failure());
  for (std::uint32_t core = 0; core < loops_.size(); ++core) {
    loops_[core]->set_run([this, core] { run_core(core); });
    loops_[core]->start();
  }
}

void Host::run_core(std::uint32_t core) {
  if (finished_[core]) return;
  const std::uint32_t work = loops_[core]->deliver();
  world_.trace.fold(number_ * 16 + core, work, files_.operations());
  if (!shards()[core]->step()) finished_[core] = true;
  after_step(core);
}

void Host::after_step(std::uint32_t core) {
  node_->release_recovered();
  // Also of a node that has just failed: what it acknowledged before is on its way.
  for (const auto& group : shards()[core]->groups()) observe_group(*shards()[core], *group);
  observe_closed_replicas();
  if (core == 0) observe_catalog();
  if (core == 0 && world_.scenario.secured) observe_lease();
  // Raft would get over it.
  if (shards()[core]->datagram_metrics().broken.value() > 0)
    world_.model.fail(fmt::format("{} received invalid data on a link with a datagram path", name_));
  const bool failed = control_->failed.load();
  if (!failed && !std::ranges::all_of(finished_, [](bool done) { return done; })) return;
  // Not from inside the loop's own callback.
  world_.clock.schedule(world_.clock.now(), [this, failed, number = boots_] {
    if (number != boots_ || !running()) return;
    if (failed) return exit_process(control_->failure());
    world_.trace.event(name_, "has stopped");
    last_failure_.clear();
    take_down();
    files_.crash(sim::CrashKind::process);
  });
}

void Host::exit_process(const std::string& why) {
  static_cast<void>(control_->prepare_restart());  // after a failure, the next boot requests it again
  const bool follows_cluster = why.ends_with("to open all of them");
  if (control_->restarts.load() && !follows_cluster && !rotten() && excused_.empty())
    world_.model.fail(fmt::format("{} reports damage, but none was injected: {}", name_, why));
  if (why.find("start the newer release") != std::string::npos)
    world_.model.fail(fmt::format("{} found data that its release cannot read: {}", name_, why));
  world_.trace.event(name_, "exits: {}", why);
  last_failure_ = why;
  crash(sim::CrashKind::process);
}

void Host::crash(sim::CrashKind kind) {
  if (!running()) {
    if (kind == sim::CrashKind::power && powered_) {
      powered_ = false;
      files_.crash(kind);
      world_.network.kill(number_, true);
    }
    return;
  }
  if (starting_) {
    // Recovery is on the stack below us: everything it touches fails from now on, and it unwinds.
    if (!crash_pending_ || kind == sim::CrashKind::power) crash_pending_ = kind;
    files_.break_after(0);
    return;
  }
  crash_pending_.reset();
  world_.trace.event(name_, "{}", kind == sim::CrashKind::power ? "loses power" : "is killed");
  for (auto& loop : loops_) loop->crash(kind);
  powered_ = kind != sim::CrashKind::power;
  world_.network.kill(number_, !powered_);
  files_.crash(kind);
  take_down();
}

void Host::take_down() {
  for (auto& loop : loops_) loop->crash(sim::CrashKind::process);
  world_.network.kill(number_, !powered_);
  if (world_.process) world_.process(*this, ProcessEvent::ended);
  node_.reset();
  ports_.clear();
  loops_.clear();
  registry_.reset();
  seen_.clear();
  paused_ = false;
}

void Host::terminate() {
  if (!running() || starting_ || stopping()) return;
  world_.trace.event(name_, "gets SIGTERM");
  node_->stop();
}

void Host::pause(bool paused) {
  if (!running() || paused == paused_) return;
  paused_ = paused;
  if (latent_) latent_->met = false;
  world_.trace.event(name_, "{}", paused ? "is stopped (SIGSTOP)" : "continues");
  for (auto& loop : loops_) loop->pause(paused);
  if (world_.process) world_.process(*this, ProcessEvent::paused_or_resumed);
}

// --- faults ---

void Host::stall_disk(Nanos until, const std::string& path_part) {
  stalled_until_ = until;
  for (auto& loop : loops_) loop->disk().stall_until(until, path_part);
}

void Host::break_disk(std::uint64_t after) {
  const bool wal = prng_.chance(1, 2);
  files_.inject({.kind = prng_.chance(1, 4) ? io::DiskOp::Kind::sync_data : io::DiskOp::Kind::write,
                 .path_part = wal ? "/wal" : "/partitions",
                 .os_error = 5,
                 .skip = after,
                 .count = 1});
}

void Host::fill_disk(bool full) {
  files_.set_capacity(full ? files_.used_bytes() + prng_.below(64 * 1024) : UINT64_MAX);
}

// Nothing that this node has promised binds the next one.
void Host::replace_disk() {
  ESC_ASSERT(!running());
  world_.trace.event(name_, "gets a blank disk");
  files_.wipe();
  blank_disk_ = true;
  promises_.clear();
  incarnations_.clear();
  rotten_.clear();
  latent_.reset();
  excused_.clear();
  old_.clear();
}

Host::Starts Host::starts() const {
  Starts newest;
  for (std::uint32_t id = 0; id < world_.scenario.groups; ++id) {
    if (const replica::RaftGroup* own = group(RaftGroupId(id)))
      newest[RaftGroupId(id)] = own->newest_start(node());
  }
  return newest;
}

void Host::copy_disk(Starts last) {
  world_.trace.event(name_, "its disk is copied{}", running() ? " while it runs" : "");
  copied_ = Copied{files_.copy(), incarnations_, boots_, running(), std::move(last)};
}

bool Host::copy_is_old(const std::vector<std::unique_ptr<Host>>& hosts) const {
  if (!copied_ || copied_->incarnations != incarnations_) return false;
  return std::ranges::all_of(hosts, [this](const auto& other) {
    return other.get() == this || std::ranges::all_of(copied_->starts, [&](const auto& start) {
             const replica::RaftGroup* const group = other->group(start.first);
             return group != nullptr && group->newest_start(node()) > start.second;
           });
  });
}

// What this node has promised since is gone. It must notice, put the data aside, and learn them again.
void Host::put_back_copy() {
  ESC_ASSERT(!running() && copied_);
  world_.trace.event(name_, "its disk is restored from a copy taken {} boot {}",
                     copied_->ran ? "during" : "after", copied_->boots);
  files_.put_back(copied_->disk);
  promises_.clear();
  rotten_.clear();
  latent_.reset();
  incarnations_ = copied_->incarnations;
  old_ = excused_ = incarnations_;
  copied_.reset();
}

raft::Incarnation Host::incarnation(RaftGroupId id) const {
  const auto found = incarnations_.find(id);
  return found == incarnations_.end() ? raft::Incarnation(0) : found->second;
}

void Host::heal() {
  files_.clear_faults();
  files_.set_capacity(UINT64_MAX);
  fuse_ = 0;
  if (latent_ && latent_->unreadable) calm_unreadable();
  if (paused_) pause(false);
}

// --- observation ---

replica::RaftGroup* Host::group(RaftGroupId id) const {
  for (const auto& shard : shards()) {
    for (const auto& group : shard->groups())
      if (group->id() == id) return group.get();
  }
  return nullptr;
}

std::string Host::state() const {
  std::string text = fmt::format("{}:{}{}{}", name_, running() ? "" : " off", paused_ ? " paused" : "",
                                 stopping() ? " stopping" : "");
  for (std::size_t core = 0; core < loops_.size(); ++core) {
    text += fmt::format(" core {}: {} disk operations, {} connections, {} buffers lent;", core,
                        loops_[core]->disk_ops_in_flight(), loops_[core]->connections_open(),
                        loops_[core]->receive_buffers_lent());
    for (const auto& group : shards()[core]->groups()) {
      text += fmt::format(
          " Raft group {}: {} commit {} last {} durable {} wal in flight {} live {} space {}{};",
          group->id().value(), to_string(group->accepting()), group->commit_index().value(),
          group->core().last_index().value(), group->core().durable_index().value(), group->wal().in_flight(),
          group->wal().live_bytes(), group->wal().space() == wal::Space::ok ? "ok" : "low",
          group->wal().can_write(kBlockBytes) ? "" : " cannot write");
      if (group->stats().appends_dropped > 0) {
        text +=
            fmt::format(" {} appends dropped; free in memory: {} of {} bytes, {} entries, {} frames;",
                        group->stats().appends_dropped, group->ring().bytes_free(), group->ring().capacity(),
                        group->ring().entries_free(), group->ring().frames_free());
      }
      for (const raft::Progress& peer : group->core().peers()) {
        text += fmt::format(" node {}: state {} match {} received {} next {} in flight {};",
                            peer.node.value(), static_cast<int>(peer.state), peer.match.value(),
                            peer.received.value(), peer.next.value(), peer.inflight.count());
      }
    }
  }
  return text;
}

void Host::observe() {
  for (const auto& shard : shards()) {
    for (const auto& group : shard->groups()) observe_group(*shard, *group);
  }
}

Host::View Host::view_of(const replica::RaftGroup& group) {
  const raft::Core& core = group.core();
  return {.hard_state = core.hard_state(),
          .durable_hard_state = core.durable_hard_state(),
          .incarnation = group.incarnation(),
          .leader = core.leader(),
          .is_leader = core.is_leader(),
          .leading = group.leading(),
          .last = core.last_index(),
          .last_term = core.log().last_term(),
          .durable = core.durable_index(),
          .snapshot = core.log().snapshot_index(),
          .commit = group.commit_index()};
}

void Host::observe_group(shard::Shard& shard, replica::RaftGroup& group) {
  const raft::Core& core = group.core();
  auto [entry, fresh] = seen_.try_emplace(group.id());
  Seen& seen = entry->second;
  const View view = view_of(group);
  if (!fresh && view == seen.view) return;
  if (view.snapshot != seen.view.snapshot && released_unwritten_batch(group))
    world_.model.fail(fmt::format("{}: a checkpoint of Raft group {} covers an unwritten batch", name_,
                                  group.id().value()));
  if (counts_unwritten_entry(group))
    world_.model.fail(
        fmt::format("{}: Raft group {} counts an unwritten entry as durable", name_, group.id().value()));
  seen.view = view;
  if (core.is_leader()) world_.model.leader(group.id(), core.term(), node(), boots_);
  if (world_.scenario.drops_forbidden && group.stats().appends_dropped > 0)
    world_.model.fail(
        fmt::format("{}: Raft group {} dropped entries for lack of memory", name_, group.id().value()));
  if (fresh) check_repair(group);
  incarnations_[group.id()] = group.incarnation();
  if (fresh) compare_with_promise(group);
  if (core.term() < seen.term)
    world_.model.fail(fmt::format("{}: the term of Raft group {} went back", name_, group.id().value()));
  if (core.leader() != seen.leader || core.term() != seen.term || group.leading() != seen.leading || fresh) {
    world_.trace.event(name_, "Raft group {}: term {} leader {}{} last {} commit {}", group.id().value(),
                       core.term().value(), core.leader().value(), group.leading() ? " (leading)" : "",
                       core.last_index().value(), group.commit_index().value());
  }
  seen.leader = core.leader();
  seen.term = core.term();
  seen.leading = group.leading();
  const bool led_before = core.is_leader() && seen.led == core.term();
  observe_members(group, seen);
  observe_log(group);
  const Index commit = group.commit_index();
  const raft::Configuration before = std::exchange(seen.members, core.configuration());
  const Index known = std::exchange(seen.core_commit, core.commit_index());
  if (commit == seen.commit) return;
  // Raft 5.4.2: what a leader commits by counting is of its own term.
  // A split defers entries, which the replica may apply only after it has become the leader.
  const bool has_counted = led_before && commit == core.commit_index() && commit > known;
  if (has_counted && core.log().term_at(commit) != core.term()) {
    world_.model.fail(fmt::format(
        "{}: Raft group {}: the leader of term {} has committed entry {} of term {}", name_,
        group.id().value(), core.term().value(), commit.value(), core.log().term_at(commit).value()));
  }
  if (has_counted) world_.model.counted(group.id(), commit, core.term(), node(), seen.members, before);
  if (commit < seen.commit)
    world_.model.fail(
        fmt::format("{}: the commit index of Raft group {} went back", name_, group.id().value()));
  world_.trace.fold(number_, group.id().value(), commit.value());
  for (Index at = std::max(seen.commit.next(), core.log().snapshot_index().next()); at <= commit; ++at) {
    world_.model.committed_entry(group.id(), at, core.log().term_at(at), checksum_of(group.ring(), at),
                                 node(), core.term());
  }
  seen.commit = commit;
  if (world_.committed) world_.committed(shard, group);
  if (world_.scenario.is_target) return;  // MirrorChecks compares the batches of copies
  for (replica::Partition* partition : group.partitions()) {
    if (is_whole(partition->identity().topic)) observe_partition(group, *partition);
  }
}

void Host::observe_files() {
  for (const auto& shard : shards()) {
    for (const auto& group : shard->groups()) {
      const std::string parent =
          fmt::format("{}/{}/partitions", directory_of(number_), replica::group_directory(group->id()));
      for (const replica::Partition* partition : group->partitions()) {
        if (!is_whole(partition->identity().topic)) continue;
        const std::string directory = fmt::format("{}/{}-{}-{}", parent, partition->id().value(),
                                                  partition->identity().topic, partition->identity().index);
        observe_segments(directory, *partition);
      }
    }
  }
}

void Host::observe_segments(const std::string& directory, const replica::Partition& partition) {
  std::vector<io::DirectoryEntry> entries;
  const std::int64_t end = partition.log().next_offset().value();
  if (end <= partition.log_start_offset().value()) return;  // there need not be a directory yet
  if (files_.list(directory, entries) != 0) return world_.model.fail(directory + " does not exist");
  std::map<std::string, std::uint64_t> segments;  // names begin with the base offset
  for (const io::DirectoryEntry& entry : entries)
    if (entry.name.ends_with(".log")) segments.emplace(entry.name, entry.bytes);
  std::int64_t next = -1;
  for (const auto& [name, size] : segments) {
    if (read_buffer_.size() < size) read_buffer_.resize(size);
    std::uint64_t read = 0;
    io::FileHandle file;
    const bool ok = files_.open(directory + "/" + name, {}, file) == 0 &&
                    files_.read(file.fd, 0, read_buffer_, read) == 0;
    if (file.valid()) (void)files_.close(file.fd);
    if (!ok) return world_.model.fail(directory + "/" + name + " cannot be read");
    wire::BatchIterator batches(ByteView(read_buffer_).first(read));
    while (const auto batch = batches.next()) {
      // After a power cut, data beyond the partition's end may be torn, including its base offset, which no
      // checksum covers. WAL replay overwrites it.
      if (next >= end || batch->base_offset() >= end) break;
      if (next >= 0 && batch->base_offset() != next)
        return world_.model.fail(
            fmt::format("{}/{}: offset {} follows {}", directory, name, batch->base_offset(), next - 1));
      world_.model.committed_batch(world_.model.number_of(partition.identity()), *batch, name_ + " (files)");
      next = batch->next_offset();
    }
  }
  if (next < end)
    world_.model.fail(fmt::format("{}: the files end at offset {}, not {}", directory, next, end));
}

std::vector<std::byte> Host::stored(std::string_view topic, std::int32_t index) const {
  std::vector<std::byte> all;
  for (const auto& shard : shards()) {
    for (const auto& group : shard->groups()) {
      for (const replica::Partition* partition : group->partitions()) {
        if (partition->identity().topic != topic || partition->identity().index != index) continue;
        store::PartitionState state;
        partition->log().snapshot(state);
        const std::string directory =
            fmt::format("{}/{}/partitions/{}-{}-{}", directory_of(number_),
                        replica::group_directory(group->id()), partition->id().value(), topic, index);
        for (const auto& segment : state.segments) {
          const std::string generation =
              segment.generation == 0 ? "" : fmt::format(".{}", segment.generation);
          const std::string path =
              fmt::format("{}/{:020}{}.log", directory, segment.base_offset.value(), generation);
          sim::SimFiles files(const_cast<sim::FileSystem&>(files_));
          const auto bytes = io::read_whole_file(files, path, 64 * kMiB);
          if (!bytes) world_.model.fail(path + " cannot be read");
          if (bytes)
            all.insert(all.end(), bytes->begin(),
                       bytes->begin() + static_cast<std::ptrdiff_t>(segment.bytes));
        }
        std::vector<std::byte> tail(64 * kKiB);
        for (Offset at = state.next_offset; at < partition->high_watermark();) {
          const auto read = group->read_tail_cache(*partition, at, tail);
          if (read.bytes == 0) return all;
          all.insert(all.end(), tail.begin(), tail.begin() + static_cast<std::ptrdiff_t>(read.bytes));
          at = read.next;
        }
      }
    }
  }
  return all;
}

// Checks leader completeness (Raft 5.4.3). A new leader must have all entries committed in earlier terms.
void Host::observe_log(replica::RaftGroup& group) {
  const raft::Core& core = group.core();
  Seen& seen = seen_[group.id()];
  const raft::TermRuns& log = core.log();
  const bool truncated = core.last_index() < seen.last ||
                         (seen.last > log.snapshot_index() && log.term_at(seen.last) != seen.last_term);
  seen.last = core.last_index();
  seen.last_term = log.last_term();
  promises_[group.id()] = {
      core.durable_hard_state(), core.durable_index(),
      core.durable_index() > log.snapshot_index() ? log.term_at(core.durable_index()) : Term(0)};
  const Index durable = core.durable_index();
  if (durable >= log.snapshot_index())
    world_.model.durable(group.id(), node(), durable, log.term_at(durable));
  if (truncated) world_.moment(*this, Moment::truncated);
  if (!core.is_leader() || seen.led == core.term()) return;
  seen.led = core.term();
  world_.model.complete(group.id(), core.term(), node(), log);
  world_.moment(*this, Moment::elected);
}

// After a boot: neither a vote nor an entry that was called durable is forgotten.
void Host::compare_with_promise(const replica::RaftGroup& group) {
  const auto found = promises_.find(group.id());
  if (found == promises_.end()) return;
  const Promise& promise = found->second;
  const raft::Core& core = group.core();
  const raft::HardState now = core.hard_state();
  const raft::HardState then = promise.hard_state;
  if (now.term < then.term || (now.term == then.term && then.vote != NodeId(0) && now.vote != then.vote)) {
    return world_.model.fail(fmt::format(
        "{}: Raft group {}: the vote for node {} in term {} was durable, now it is node {} in term {}", name_,
        group.id().value(), then.vote.value(), then.term.value(), now.vote.value(), now.term.value()));
  }
  const bool known = promise.index > core.log().snapshot_index();
  if (core.last_index() < promise.index ||
      (known && promise.term != Term(0) && core.log().term_at(promise.index) != promise.term)) {
    world_.model.fail(
        fmt::format("{}: Raft group {}: entry {} of term {} was durable and is not there any more", name_,
                    group.id().value(), promise.index.value(), promise.term.value()));
  }
}

// What was committed since the last look, as long as it is in the tail; consumers see the rest.
void Host::observe_partition(replica::RaftGroup& group, replica::Partition& partition) {
  const Offset end = partition.high_watermark();
  // What was deleted may be known before the records are: from a snapshot that was given up.
  const Offset begin = std::min(partition.log_start_offset(), end);
  Offset& at = seen_[group.id()].offsets.try_emplace(partition.id(), begin).first->second;
  if (end < at) {
    world_.model.fail(fmt::format("{}: the high watermark of partition {} of {} went back from {} to {}",
                                  name_, partition.identity().index, partition.identity().topic, at.value(),
                                  end.value()));
    return;
  }
  const std::int32_t number = world_.model.number_of(partition.identity());
  world_.model.set_high_watermark(node(), number, end.value());
  while (at < end) {
    if (!group.in_tail_cache(partition, at)) {
      // Recovered into the files already.
      at = at.next();
      continue;
    }
    const auto read = group.read_tail_cache(partition, at, read_buffer_);
    if (read.bytes == 0) break;
    wire::BatchIterator batches(ByteView(read_buffer_).first(read.bytes));
    while (const auto batch = batches.next()) world_.model.committed_batch(number, *batch, name_);
    at = read.next;
  }
}

}  // namespace esc::escsim
