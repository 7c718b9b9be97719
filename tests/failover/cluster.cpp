#include "cluster.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <stdexcept>

#include "esc/app/config.h"
#include "faults/faults.h"

namespace esc::failover {
namespace {

// The clock of the cluster that was created last, for the time stamps of log lines.
const sim::SimClock* log_clock = nullptr;

Nanos log_time() {
  return log_clock == nullptr ? 0 : log_clock->now();
}

escsim::Scenario scenario_for(const ClusterOptions& options) {
  escsim::Scenario scenario;
  scenario.nodes = options.nodes;
  scenario.cores = options.cores;
  scenario.groups = options.groups;
  scenario.later_groups = options.later_groups;
  scenario.automatic_group_count = options.later_groups > 0;
  scenario.frame_arena_bytes = 256 * kKiB * ((options.groups + options.cores - 1) / options.cores);
  scenario.network.latency_min = scenario.network.latency_max = kRoundTrip / 2;
  scenario.network.split_one_in = 0;
  scenario.network.retransmit_max = 10 * kMillisecond;
  scenario.loop.disk = {kWrite, kWrite};
  scenario.loop.iteration_max = 2 * kMicrosecond;
  scenario.loop.connections_max = std::max(scenario.loop.connections_max, 8 * options.nodes);
  return scenario;
}

// Memory and files stay as small as escsim makes them. Every timing is the default of escd.
void use_default_timings(shard::ShardOptions& options) {
  const app::TuningConfig tuning;
  const replica::RaftGroupOptions defaults;
  replica::RaftGroupOptions& group = options.group;
  group.timeouts = {.heartbeat_interval = tuning.raft.heartbeat_ms * kMillisecond,
                    .election_timeout_min = tuning.raft.election_min_ms * kMillisecond,
                    .election_timeout_max = tuning.raft.election_max_ms * kMillisecond,
                    .disk_stall = tuning.raft.disk_stall_ms * kMillisecond};
  group.batch_events_max = tuning.batch.events_max;
  group.batch_delay = tuning.batch.delay_us * kMicrosecond;
  group.checkpoint_interval = tuning.checkpoint.interval_ms * kMillisecond;
  group.retention_interval = tuning.retention_check_interval_ms * kMillisecond;
  group.rebalance_after = defaults.rebalance_after;
  options.broker.copy_bytes_per_second = defaults.copy_bytes_per_second;
  options.broker.leader_timeout =
      std::max(options.broker.leader_timeout, 2 * group.timeouts.election_timeout_max);
}

}  // namespace

Cluster::Cluster(const ClusterOptions& options)
    : scenario_(scenario_for(options)),
      prng_(options.seed),
      network_(clock_, prng_.fork(1000), scenario_.network),
      datagrams_(clock_, network_, prng_.fork(1001), {}),
      log_fd_(::memfd_create("server-logs", MFD_CLOEXEC)),
      logger_({.fd = log_fd_, .wall_nanos = &log_time}),
      world_{.scenario = scenario_,
             .clock = clock_,
             .network = network_,
             .datagrams = datagrams_,
             .trace = trace_,
             .model = model_,
             .logger = &logger_,
             .moment = [](Host&, escsim::Moment) {},
             .configure =
                 [this](const Host& host, shard::ShardOptions& shard) {
                   use_default_timings(shard);
                   if (configure) configure(host, shard);
                 }},
      outsiders_world_{scenario_,        clock_,  network_, datagrams_,    trace_,
                       outsiders_model_, nullptr, &logger_, world_.moment, world_.configure} {
  ESC_ASSERT(log_fd_ >= 0);
  log_clock = &clock_;
  for (std::uint32_t number = 1; number <= options.nodes; ++number)
    hosts_.push_back(std::make_unique<Host>(world_, number, prng_.fork(number)));
}

Cluster::~Cluster() {
  outsiders_.clear();
  hosts_.clear();
  if (log_clock == &clock_) log_clock = nullptr;
  ::close(log_fd_);
}

Host& Cluster::add_outsider(std::uint32_t number) {
  return *outsiders_.emplace_back(std::make_unique<Host>(outsiders_world_, number, prng_.fork(100 + number)));
}

Host* Cluster::leader(RaftGroupId group) const {
  Host* found = nullptr;
  for (const auto& host : hosts_) {
    const replica::RaftGroup* const replica = host->group(group);
    if (replica == nullptr || !replica->leading()) continue;
    if (found == nullptr || replica->term() > found->group(group)->term()) found = host.get();
  }
  return found;
}

bool Cluster::healthy() const {
  for (const auto& host : hosts_) {
    if (!host->serving()) return false;
  }
  for (RaftGroupId group(0); group < RaftGroupId(scenario_.groups); ++group) {
    const Host* const leading = leader(group);
    if (leading == nullptr) return false;
    for (const auto& host : hosts_) {
      if (!host->is_placed(group)) continue;
      if (host->group(group) == nullptr) return false;
      const replica::RaftGroup& replica = *host->group(group);
      if (replica.leader() != leading->node()) return false;
      if (replica.commit_index() != leading->group(group)->core().last_index()) return false;
    }
  }
  return escsim::unsettled(scenario_, hosts_).empty();
}

void Cluster::step() {
  clock_.step();
  if (model_.failed()) throw std::runtime_error(model_.failure());
  for (const auto& host : hosts_) {
    if (host->wants_restart()) host->boot();
  }
}

void Cluster::run_for(Nanos duration) {
  const Nanos end = now() + duration;
  clock_.schedule(end, [] {});
  while (now() < end) step();
}

Nanos Cluster::run_until(std::string_view what, const std::function<bool()>& condition, Nanos limit) {
  const Nanos start = now();
  clock_.schedule(start + limit, [] {});
  while (!condition()) {
    if (now() - start >= limit)
      throw std::runtime_error(fmt::format("not within {} ms: {}", limit / kMillisecond, what));
    step();
  }
  return now() - start;
}

std::string Cluster::log() const {
  std::string text(static_cast<std::size_t>(::lseek(log_fd_, 0, SEEK_END)), '\0');
  const ssize_t read = ::pread(log_fd_, text.data(), text.size(), 0);
  ESC_ASSERT(read == static_cast<ssize_t>(text.size()));
  return text;
}

std::size_t Cluster::count_log(const Host& host, std::string_view event, std::string_view detail) const {
  const std::string source = " " + host.name() + ".";
  std::istringstream lines(log());
  std::size_t count = 0;
  for (std::string line; std::getline(lines, line);) {
    if (line.contains(source) && line.contains(event) && line.contains(detail)) ++count;
  }
  return count;
}

}  // namespace esc::failover
