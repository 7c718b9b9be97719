#include "host.h"

#include <algorithm>
#include <array>
#include <utility>

#include "config_files.h"

namespace esc::escsim {
namespace {

constexpr std::uint32_t kMeshCapacity = 64;  // small, so that full rings happen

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
      files_(prng.fork(1)) {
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
  observer_.process_started();
  booted_as_ = role_;
  ran_ = installed_;
  if (world_.config_files != nullptr) world_.config_files->edit(*this, blank_disk_);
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
  observer_.after_step(core);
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
  observer_.process_ended();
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
  observer_.disk_replaced({});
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
  copied_ = Copied{files_.copy(), observer_.incarnations(), boots_, running(), std::move(last)};
}

bool Host::copy_is_old(const std::vector<std::unique_ptr<Host>>& hosts) const {
  if (!copied_ || copied_->incarnations != observer_.incarnations()) return false;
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
  observer_.disk_replaced(copied_->incarnations);
  rotten_.clear();
  latent_.reset();
  old_ = excused_ = copied_->incarnations;
  copied_.reset();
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

const Placement& Host::placement(RaftGroupId id) const {
  static const Placement kOnAllNodes;
  if (!running()) return kOnAllNodes;
  const broker::ClusterView& first = shards().front()->broker().context().cluster();
  if (id.value() >= first.group_count()) return kOnAllNodes;
  const CoreId core = first.group(id).core.value_or(CoreId(0));
  const Placement* const known = shards()[core.value()]->broker().context().cluster().catalog().placement(id);
  return known == nullptr ? kOnAllNodes : *known;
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

}  // namespace esc::escsim
