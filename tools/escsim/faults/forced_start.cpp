// The disks of all nodes but one are lost for good, and an operator lets that one go on with what it has, as
// docs/operations.md says it. What is given up with the lost disks the model could not tell from what a bug
// has lost: the one that goes on has everything that was committed.
#include <algorithm>

#include "esc/replica/raft_group_directory.h"
#include "faults.h"

namespace esc::escsim {
namespace {

constexpr Nanos kForgottenMax = 1500 * kMillisecond;

}  // namespace

replica::ReplicaLocation Host::location_of(std::uint32_t group) const {
  const std::string directory = directory_of(number_) + "/" + replica::group_directory(RaftGroupId(group));
  return {.data_directory = directory,
          .wal = {.directory = directory + "/wal",
                  .cluster_id = kClusterNumber,
                  .node = node(),
                  .group = RaftGroupId(group)}};
}

Host::Rest Host::evaluate_rest() {
  ESC_ASSERT(!running());
  // Nobody meets here what a start would have to meet.
  if (rotten() || !excused_.empty()) return Rest::useless;
  sim::SimFiles files(files_);
  Rest rest = Rest::complete;
  for (std::uint32_t id = 0; id < world_.scenario.groups; ++id) {
    const auto report = replica::inspect_reconfiguration(files, location_of(id));
    if (!report) return Rest::useless;
    if (!world_.model.is_complete(RaftGroupId(id), report->last_term, report->last_index))
      rest = Rest::incomplete;
  }
  return rest;
}

Status Host::request_reconfigurations() {
  sim::SimFiles files(files_);
  for (std::uint32_t id = 0; id < world_.scenario.groups; ++id)
    if (Status wanted = replica::request_reconfiguration(files, location_of(id)); !wanted) return wanted;
  return {};
}

void Host::go_on_alone() {
  ESC_ASSERT(!running());
  world_.trace.event(name_, "is chosen for a forced start");
  heal();  // the operator sees to it that the disk works
  if (const Status wanted = request_reconfigurations(); !wanted)
    return world_.model.fail(name_ + " cannot prepare a forced start: " + wanted.error().message);
  // The node will be another member.
  for (RaftGroupId id(0); id.value() < world_.scenario.groups; ++id) observer_.forget_incarnation(id);
}

void Faults::force_start() {
  if (force_at_ == 0 || world_.clock.now() < force_at_) return;
  force_at_ = world_.clock.now() + force_again_after_;
  // In the middle of recovery a node has yet to unwind.
  const auto there = [](const auto& host) { return host->present() && !host->starting(); };
  if (!std::ranges::all_of(hosts_, there)) return;
  for (const auto& host : hosts_) host->crash(sim::CrashKind::power);
  force_again_after_ += kSecond;  // the nodes may need time to finish a snapshot between two attempts
  const bool wrong =
      world_.injected_bug != nullptr && world_.injected_bug->mistake == Mistake::wrong_survivor;
  std::vector<Host*> fit;
  for (const auto& host : hosts_)
    if (host->evaluate_rest() == (wrong ? Host::Rest::incomplete : Host::Rest::complete))
      fit.push_back(host.get());
  if (fit.empty()) return;
  force_at_ = 0;
  give_up_others(*fit[prng_.below(fit.size())]);
}

// Now and then an operator forgets to empty one of them: it must be kept out.
void Faults::give_up_others(Host& left) {
  left.go_on_alone();
  const std::uint64_t forgotten = prng_.chance(1, 2) ? 0 : 1 + prng_.below(hosts_.size());
  for (const auto& host : hosts_) {
    if (host.get() == &left) continue;
    if (host->number() != forgotten) {
      host->replace_disk();
      continue;
    }
    world_.trace.event(host->name(), "is left out of the forced start and keeps its data");
    states_[host->number() - 1].empty_at = world_.clock.now() + prng_.between(1, kForgottenMax);
  }
}

// Groups that it had nothing of may have taken it in: without it they need the others.
void Faults::empty_forgotten(Host& host) {
  Nanos& empty_at = states_[host.number() - 1].empty_at;
  if (empty_at == 0 || (active_ && world_.clock.now() < empty_at) || host.starting() || !whole(&host)) return;
  empty_at = 0;
  host.crash(sim::CrashKind::power);
  host.replace_disk();
}

}  // namespace esc::escsim
