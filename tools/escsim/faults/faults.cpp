#include "faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checks/move_checks.h"

namespace esc::escsim {
namespace {

constexpr Nanos kBootDelayMin = 5 * kMillisecond;
constexpr std::uint32_t kLastClient = 125;
constexpr Nanos kBootDelayMax = 1200 * kMillisecond;
constexpr Nanos kHealBootMax = 100 * kMillisecond;

}  // namespace

Faults::Faults(World& world, std::vector<std::unique_ptr<Host>>& hosts, Prng prng)
    : world_(world), hosts_(hosts), prng_(prng), states_(hosts.size()) {
  for (State& state : states_) state.boot_at = world.clock.now() + prng_.between(0, 50) * kMillisecond;
}

void Faults::begin() {
  active_ = true;
  const Scenario& s = world_.scenario;
  if (s.forced_after > 0) force_at_ = world_.clock.now() + s.forced_after;
  every(s.crash_every, &Faults::kill, Fault::kill);
  every(s.power_every, &Faults::cut_power, Fault::power);
  every(s.stop_every, &Faults::terminate, Fault::stop);
  every(s.pause_every, &Faults::pause, Fault::pause);
  every(s.partition_every, &Faults::partition, Fault::network);
  every(s.reset_every, &Faults::reset, Fault::network);
  every(s.stall_every, &Faults::stall, Fault::disk_stall);
  every(s.eio_every, &Faults::break_disk, Fault::disk_error);
  every(s.full_every, &Faults::fill_disk, Fault::disk_full);
  every(s.wall_every, &Faults::shift_wall, Fault::clock);
  every(s.fuse_every, &Faults::fuse, Fault::kill);
  every(s.replace_every, &Faults::replace, Fault::data_loss);
  every(s.rot_every, &Faults::rot, Fault::data_loss);
  every(s.renew_every, &Faults::renew, Fault::data_loss);
  every(s.unreadable_every, &Faults::spoil, Fault::disk_error);
  every(s.copy_every, &Faults::copy, Fault::data_loss);
  every(s.all_full_every, &Faults::fill_disks, Fault::disk_full);
  every(s.sever_every, &Faults::sever, Fault::network);
  every(s.datagram_cut_every, &Faults::cut_datagram_path, Fault::network);
  every(s.long_cut_every, &Faults::cut_links, Fault::network);
}

void Faults::every(Nanos mean, Strike strike, Fault fault) {
  if (mean == 0) return;
  kinds_.emplace_back(strike, fault);
  schedule(mean, strike, fault);
}

void Faults::schedule(Nanos mean, Strike strike, Fault fault) {
  world_.clock.schedule(world_.clock.now() + prng_.between(mean / 4, mean * 7 / 4),
                        [this, mean, strike, fault] {
                          if (!active_) return;
                          inject(strike, fault);
                          schedule(mean, strike, fault);
                        });
}

// A fault that finds no victim leaves no event in the trace.
void Faults::inject(Strike strike, Fault fault) {
  const std::uint64_t events = world_.trace.events();
  (this->*strike)();
  if (world_.trace.events() != events) world_.model.probes().strike(fault);
}

void Faults::on_stages(Stages stages) {
  Stages begun = stages & ~std::exchange(stages_, stages);
  begun.reset(std::to_underlying(Stage::election))
      .reset(std::to_underlying(Stage::transaction));  // these are frequent
  if (!active_ || !world_.scenario.stage_faults || begun.none() || kinds_.empty() || !prng_.chance(1, 2))
    return;
  const auto [strike, fault] = kinds_[prng_.below(kinds_.size())];
  inject(strike, fault);
}

void Faults::later(Nanos delay, void (Faults::*what)(Host&), Host& host) {
  world_.clock.schedule(world_.clock.now() + delay, [this, what, &host] {
    if (active_) (this->*what)(host);
  });
}

bool Faults::disturbed(const Host& host) const {
  return !host.running() || host.paused() || states_[host.number() - 1].isolated;
}

Host* Faults::victim() {
  const auto count =
      std::ranges::count_if(hosts_, [this](const auto& host) { return host->present() && disturbed(*host); });
  if (count >= static_cast<std::ptrdiff_t>(world_.scenario.down_max)) return nullptr;
  Host& host = *hosts_[prng_.below(hosts_.size())];
  return disturbed(host) ? nullptr : &host;
}

void Faults::supervise() {
  force_start();
  for (const auto& host : hosts_) {
    State& state = states_[host->number() - 1];
    if (!host->present()) continue;
    empty_forgotten(*host);
    if (host->running()) {
      if (!active_) host->calm();
      state.was_running = true;
      continue;
    }
    if (state.was_running) {
      state.was_running = false;
      const bool soon = !active_ || std::exchange(state.boots_soon, false);
      state.boot_at = world_.clock.now() + prng_.between(kBootDelayMin, soon ? kHealBootMax : kBootDelayMax);
    }
    if (world_.clock.now() < state.boot_at || state.held_down) continue;
    state.was_running = true;  // also when it fails at once
    host->boot();
  }
}

void Faults::heal() {
  active_ = false;
  world_.trace.event("faults", "all faults end");
  world_.network.unblock_all();
  world_.datagrams.heal_all();
  if (wrong_by_ != 0) set_clock_right(*wrong_clock_);
  for (const auto& host : hosts_) {
    host->heal();
    states_[host->number() - 1].isolated = false;
    states_[host->number() - 1].boot_at = world_.clock.now();
  }
}

void Faults::hold_down(Host& host) {
  states_[host.number() - 1].held_down = true;
  host.crash(sim::CrashKind::process);
}

// --- ambushes ---

void Faults::on_moment(Host& host, Moment moment) {
  if (moment == Moment::fenced) {
    if (world_.scenario.stops_at_fences && prng_.chance(1, 2)) later(0, &Faults::stop_leader, host);
    return;
  }
  if (!active_ || !ambush()) return;
  // With a leader of whom not everybody has heard.
  const Nanos now = world_.clock.now();
  if (force_at_ != 0 && force_at_ - now < kSecond / 2 && moment == Moment::elected) force_at_ = now;
  const Nanos delay = prng_.between(0, world_.scenario.ambush_delay_max);
  switch (prng_.below(moment == Moment::elected ? 8 : 2)) {
    case 0: return later(delay, &Faults::cut_power_briefly, host);
    case 1: later(delay, &Faults::cut_power_briefly, another(host)); [[fallthrough]];
    case 2:
    case 3:
    case 4: return later(delay, &Faults::isolate, host);
    case 5: later(delay, &Faults::isolate, host); [[fallthrough]];
    case 6: return later(delay, &Faults::stall_ambushed, host);
    default: return later(delay, &Faults::stall_ambushed, another(host));
  }
}

// The next leader is elected before the catalog has reached a node that lacks the controller.
void Faults::stop_leader(Host& host) {
  states_[host.number() - 1].boots_soon = true;
  host.terminate();
}

Host& Faults::another(const Host& host) {
  return *hosts_[(host.number() + prng_.below(hosts_.size() - 1)) % hosts_.size()];
}

// From the other nodes, not from clients: what they produce becomes a tail that nobody else has.
void Faults::isolate(Host& host) {
  State& state = states_[host.number() - 1];
  if (!host.running() || state.isolated) return;
  state.isolated = true;
  for (std::uint32_t peer = 1; peer <= hosts_.size(); ++peer) {
    if (peer == host.number()) continue;
    world_.network.block(peer, host.number());
    world_.network.block(host.number(), peer);
  }
  world_.trace.event(host.name(), "is isolated from the other nodes");
  later(prng_.between(50, 1200) * kMillisecond, &Faults::reconnect, host);
}

void Faults::cut_power_briefly(Host& host) {
  if (!host.running()) return;
  states_[host.number() - 1].boots_soon = true;
  host.crash(sim::CrashKind::power);
}

// Power is cut in the middle, or when what was held up has just been written.
void Faults::stall_ambushed(Host& host) {
  if (!host.running()) return;
  const Nanos time = prng_.between(20, prng_.chance(1, 2) ? 2500 : 500) * kMillisecond;
  const bool wal = prng_.chance(1, 2);
  world_.trace.event(host.name(), "its {} stalls for {} ms", wal ? "WAL device" : "disk",
                     time / kMillisecond);
  host.stall_disk(world_.clock.now() + time, wal ? "/wal" : "");
  const std::uint64_t draw = prng_.below(3);
  const Nanos after = prng_.between(0, 2 * world_.scenario.loop.disk.max);
  if (draw == 0) later(prng_.between(0, time), &Faults::cut_power_briefly, host);
  if (draw == 1) later(time + after, &Faults::cut_power_briefly, host);
}

// --- one fault each ---

void Faults::kill() {
  if (Host* host = victim()) host->crash(sim::CrashKind::process);
}

void Faults::cut_power() {
  if (Host* host = victim()) host->crash(sim::CrashKind::power);
}

void Faults::terminate() {
  if (Host* host = victim()) host->terminate();
}

void Faults::pause() {
  Host* const host = victim();
  if (host == nullptr) return;
  host->pause(true);
  later(prng_.between(10, 1500) * kMillisecond, &Faults::resume, *host);
}

void Faults::resume(Host& host) {
  host.pause(false);
  cut_off_until_ = world_.clock.now();
}

// Beside every other fault: it must not count as one.
void Faults::cut_datagram_path() {
  if (hosts_.size() < 2) return;
  const Host& from = *hosts_[prng_.below(hosts_.size())];
  const Host& to = another(from);
  world_.trace.event(from.name(), "its datagrams do not reach {}", to.name());
  world_.datagrams.cut(from.number(), to.number());
  world_.clock.schedule(world_.clock.now() + prng_.between(1, 1500) * kMillisecond,
                        [this, &from, &to] { world_.datagrams.heal(from.number(), to.number()); });
}

void Faults::partition() {
  Host* const host = victim();
  if (host == nullptr || hosts_.size() < 2) return;
  const std::uint64_t kind = prng_.below(4);  // 0: in, 1: out, 2 and 3: both
  const bool alone = prng_.chance(2, 3);      // from everybody, or from one other node
  const bool clients = alone && prng_.chance(1, 2);
  const auto other = static_cast<std::uint32_t>(1 + prng_.below(hosts_.size()));
  const std::uint32_t last = clients ? kLastClient : static_cast<std::uint32_t>(hosts_.size());
  for (std::uint32_t peer = 1; peer <= last; ++peer) {
    if (peer == host->number() || (!alone && peer != other)) continue;
    if (kind != 1) world_.network.block(peer, host->number());
    if (kind != 0) world_.network.block(host->number(), peer);
  }
  states_[host->number() - 1].isolated = true;
  world_.trace.event(host->name(), "is isolated {} {}{}",
                     kind == 0   ? "(inbound)"
                     : kind == 1 ? "(outbound)"
                                 : "(both ways)",
                     alone ? "from all nodes" : "from one node", clients ? " and from clients" : "");
  later(prng_.between(20, 2500) * kMillisecond, &Faults::reconnect, *host);
}

void Faults::reconnect(Host& host) {
  states_[host.number() - 1].isolated = false;
  cut_off_until_ = world_.clock.now();
  world_.trace.event(host.name(), "is reachable again");
  for (std::uint32_t peer = 1; peer <= kLastClient; ++peer) {
    world_.network.unblock(peer, host.number());
    world_.network.unblock(host.number(), peer);
  }
}

void Faults::reset() {
  const auto a = static_cast<sim::HostNumber>(1 + prng_.below(hosts_.size()));
  const bool client = hosts_.size() == 1 || prng_.chance(1, 3);
  const auto b = static_cast<sim::HostNumber>(client ? 101 + prng_.below(5) : 1 + prng_.below(hosts_.size()));
  if (!client && prng_.chance(1, 2)) {
    // The node link and the links of the Raft groups can fail separately.
    const std::size_t position = prng_.below(world_.scenario.groups + 1);
    world_.trace.event("faults", "connection {} between {} and {} is reset", position, a, b);
    return world_.network.reset_one(a, b, position);
  }
  world_.trace.event("faults", "connections between {} and {} are reset", a, b);
  world_.network.reset(a, b);
}

void Faults::stall() {
  Host& host = *hosts_[prng_.below(hosts_.size())];
  if (!host.running()) return;
  const Nanos time = prng_.between(10, prng_.chance(1, 4) ? 3000 : 400) * kMillisecond;
  world_.trace.event(host.name(), "its disk stalls for {} ms", time / kMillisecond);
  host.stall_disk(world_.clock.now() + time);
}

void Faults::break_disk() {
  Host* const host = victim();
  if (host == nullptr) return;
  world_.trace.event(host->name(), "a write or sync will fail");
  host->break_disk(prng_.below(10));
}

void Faults::fill_disk() {
  Host* const host = victim();
  if (host == nullptr) return;
  world_.trace.event(host->name(), "its disk is full");
  host->fill_disk(true);
  later(prng_.between(100, 1500) * kMillisecond, &Faults::empty_disk, *host);
}

bool Faults::remembered(const Host& host) const {
  // What they have heard may be on no disk yet.
  if (std::ranges::any_of(hosts_, [](const auto& each) { return each->disk_stalls(); })) return false;
  constexpr Nanos kRecent = 60 * kMillisecond;  // by the leader's own clock
  if (world_.clock.now() - host.booted_at() < 3 * kRecent) return false;
  for (std::uint32_t id = 0; id < world_.scenario.groups; ++id) {
    const replica::RaftGroup* const own = host.group(RaftGroupId(id));
    const bool heard = std::ranges::any_of(hosts_, [&](const auto& other) {
      const replica::RaftGroup* const group = other->group(RaftGroupId(id));
      if (group == nullptr || !group->leading() || !group->linked(host.node())) return false;
      const auto& peers = group->core().peers();
      const auto peer = std::ranges::find(peers, host.node(), &raft::Progress::node);
      return peer != peers.end() && std::ranges::all_of(peers, [&](const raft::Progress& each) {
               return each.last_contact - peer->last_contact < kRecent;
             });
    });
    if (own == nullptr || (!own->leading() && !heard)) return false;
  }
  return true;
}

void Faults::fill_disks() {
  world_.trace.event("faults", "the disks are full");
  for (const auto& host : hosts_) {
    if (!host->running() || prng_.chance(1, 4)) continue;
    host->fill_disk(true);
    later(prng_.between(500, 4000) * kMillisecond, &Faults::empty_disk, *host);
  }
}

void Faults::empty_disk(Host& host) {
  world_.trace.event(host.name(), "its disk has free space again");
  host.fill_disk(false);
}

void Faults::shift_wall() {
  Host& host = *hosts_[prng_.below(hosts_.size())];
  if (world_.scenario.days_wrong && wrong_clock_ == nullptr) return shift_by_days(host);
  if (world_.scenario.expires_after > 0) return;  // the others are right
  const WallMs by = prng_.between(-3'600'000, 3'600'000);
  world_.trace.event(host.name(), "its wall clock jumps by {} ms", by);
  host.shift_wall(by);
}

// Shifts only one node's clock at a time, so that a majority has the correct time.
void Faults::shift_by_days(Host& host) {
  constexpr WallMs kHour = 3'600'000;
  wrong_clock_ = &host;
  // A Raft group that begins during a step sees the correction as a backward step, which delays expiry for an
  // hour (docs/reference/failures.md, "Wrong clocks").
  const bool may_step =
      world_.scenario.clocks_step && !world_.scenario.append_time && world_.has_expiring_records;
  if (may_step && prng_.chance(1, 2)) return step_clocks(host);
  wrong_by_ = prng_.between(2, 4000) * 24 * kHour * (prng_.chance(1, 3) ? -1 : 1);
  if (world_.scenario.expires_after > 0 && prng_.chance(1, 3)) wrong_by_ /= 24;
  world_.trace.event(host.name(), "its wall clock is wrong by {} hours", wrong_by_ / kHour);
  host.shift_wall(wrong_by_);
  later(prng_.between(200, 3000) * kMillisecond, &Faults::set_clock_right, host);
}

// A restart of all nodes may follow. Expiry then pauses only if the step exceeds an hour, and event ids last
// only if it is shorter than their window of a day.
void Faults::step_clocks(Host& host) {
  all_wrong_ = true;
  wrong_by_ = prng_.between(2, 12) * 3'600'000;
  world_.trace.event("faults", "all wall clocks step forward by {} ms", wrong_by_);
  for (const auto& each : hosts_) each->shift_wall(wrong_by_);
  later(prng_.between(200, 3000) * kMillisecond, &Faults::set_clock_right, host);
}

void Faults::set_clock_right(Host& host) {
  for (const auto& each : hosts_) {
    if (!all_wrong_ && each.get() != &host) continue;
    world_.trace.event(each->name(), "its wall clock is corrected");
    each->shift_wall(-wrong_by_);
  }
  wrong_by_ = 0;
  all_wrong_ = false;
  later(kSecond, &Faults::trust_clock, host);
}

// Trusts the corrected clock once no node has been paused, down or isolated for a second. Before that, a node
// could see two wrong clocks, and the guarantees cover only one.
void Faults::trust_clock(Host& host) {
  const Nanos settled = world_.clock.now() - kSecond;
  const bool all_know = cut_off_until_ <= settled && std::ranges::all_of(hosts_, [&](const auto& each) {
                          return !each->present() || (!disturbed(*each) && each->booted_at() <= settled);
                        });
  if (!all_know) return later(kSecond / 4, &Faults::trust_clock, host);
  wrong_clock_ = nullptr;
}

// As with lost disks. A copy is taken first, and put back once the others have had to do with what came after
// it.
void Faults::copy() {
  Host* const host = victim();
  if (host == nullptr || !whole() || !remembered(*host)) return;
  const bool old = host->copy_is_old(hosts_);
  const Host::Starts starts = host->starts();
  if (!old && world_.scenario.start_renewal > 0 && prng_.chance(2, 3)) return host->copy_disk(starts);
  host->crash(sim::CrashKind::power);
  if (host->running()) return;  // in the middle of recovery, which has yet to unwind
  if (old) {
    host->put_back_copy();
  } else {
    host->copy_disk(starts);
  }
}

// Killed, and killed again while it recovers.
void Faults::fuse() {
  Host* const host = victim();
  if (host == nullptr) return;
  host->crash(prng_.chance(1, 2) ? sim::CrashKind::power : sim::CrashKind::process);
  host->arm_fuse(1 + prng_.below(60));
}

// Only when every group has taken in what was replaced before: two disks at once may be a majority.
void Faults::replace() {
  Host* const host = victim();
  if (host == nullptr || !whole()) return;
  host->crash(sim::CrashKind::power);
  if (host->running()) return;  // in the middle of recovery, which has yet to unwind
  host->replace_disk();
}

// The cluster does not depend on the data of a node that is not a member.
void Faults::renew() {
  for (const auto& host : hosts_) {
    if (!host->running() || !is_out(*host)) continue;
    host->crash(sim::CrashKind::power);
    if (host->running()) return;
    return host->replace_disk();
  }
}

bool Faults::is_out(const Host& host) const {
  for (std::uint32_t id = 0; id < world_.scenario.groups; ++id) {
    bool led = false;
    for (const auto& other : hosts_) {
      if (other->number() == host.number()) continue;
      const replica::RaftGroup* const group = other->group(RaftGroupId(id));
      if (group == nullptr || group->core().configuration().contains(host.node())) return false;
      const raft::Core& core = group->core();
      led = led || (group->leading() && core.configurations().current_index() <= core.commit_index());
    }
    if (!led) return false;
  }
  return true;
}

// Likewise: what is damaged counts as lost.
void Faults::rot() {
  Host* const host = victim();
  if (host == nullptr || !whole()) return;
  host->crash(sim::CrashKind::power);  // what is not stable could still turn into something older
  if (host->running()) return;         // as above
  host->rot();
  later(prng_.between(100, 3000) * kMillisecond, &Faults::calm, *host);
}

// Likewise. The node runs: its readers meet it, or its next start.
void Faults::spoil() {
  Host* const host = victim();
  if (host == nullptr || !whole()) return;
  host->spoil();
  later(prng_.between(100, 3000) * kMillisecond, &Faults::calm, *host);
}

void Faults::calm(Host& host) {
  host.calm();
  if (host.rotten()) later(500 * kMillisecond, &Faults::calm, host);
}

bool Faults::whole(const Host* but_for) const {
  return unsettled(world_.scenario, hosts_, but_for).empty() &&
         std::ranges::none_of(hosts_, [](const auto& host) { return host->rotten(); });
}

std::string unsettled(const Scenario& scenario, const std::vector<std::unique_ptr<Host>>& hosts,
                      const Host* but_for) {
  if (scenario.nodes == 1) return {};
  for (std::uint32_t id = 0; id < scenario.groups; ++id) {
    if (std::string why = unfinished_move(hosts, RaftGroupId(id)); !why.empty()) return why;
    const bool settled = std::ranges::any_of(hosts, [&](const auto& host) {
      const replica::RaftGroup* const group = host->group(RaftGroupId(id));
      if (group == nullptr || !group->leading()) return false;
      const raft::Core& core = group->core();
      const raft::Configuration& members = core.configuration();
      return core.configurations().current_index() <= core.commit_index() &&
             std::ranges::all_of(hosts, [&](const auto& member) {
               if (!member->is_placed(RaftGroupId(id))) return !members.contains(member->node());
               const raft::Incarnation shown = member->incarnation(RaftGroupId(id));
               return member.get() == but_for ||
                      (shown != raft::Incarnation(0) && members.is_voter(member->node()) &&
                       (members.incarnations.empty() || members.incarnation_of(member->node()) == shown));
             });
    });
    if (!settled)
      return fmt::format("Raft group {}: not every node is a voter with its current incarnation", id);
  }
  return {};
}

}  // namespace esc::escsim
