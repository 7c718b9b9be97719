#include "simulation.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "checks/file_checks.h"
#include "checks/move_checks.h"
#include "checks/report_checks.h"
#include "clients/authenticating_producer.h"
#include "clients/client.h"
#include "clients/compacted_producer.h"
#include "clients/group_member.h"
#include "clients/jobs.h"
#include "clients/lag_watcher.h"
#include "clients/retention_producer.h"
#include "clients/short_lived_producers.h"
#include "clients/stale_client.h"
#include "clients/topic_recreator.h"
#include "faults/faults.h"
#include "mirror/mirror_target.h"
#include "operators/acl_administrator.h"
#include "operators/cleanup_changer.h"
#include "operators/configurer.h"
#include "operators/final_outage.h"
#include "operators/growth.h"
#include "operators/node_operator.h"
#include "operators/raft_group_adder.h"
#include "operators/replica_mover.h"
#include "operators/upgrader.h"
#include "world/config_files.h"
#include "world/host.h"
#include "world/topics.h"

namespace esc::escsim {
namespace {

constexpr Nanos kTick = 5 * kMillisecond;
constexpr std::uint32_t kFirstClient = 101;
// The log lines of the nodes carry virtual time; there is one simulation at a time in a process.
const sim::SimClock* log_clock = nullptr;
Nanos log_time() {
  return log_clock == nullptr ? 0 : log_clock->now();
}

enum class Phase : std::uint8_t { chaos, heal, quiet, audit, done };
const char* to_string(Phase phase) {
  switch (phase) {
    case Phase::chaos: return "chaos";
    case Phase::heal: return "heal";
    case Phase::quiet: return "quiet";
    case Phase::audit: return "audit";
    case Phase::done: return "done";
  }
  return "";
}

class Simulation {
 public:
  explicit Simulation(const SimulationOptions& options);
  ~Simulation() { log_clock = nullptr; }
  SimulationReport run();

 private:
  void add_catalog_clients();
  void tick();
  void enter(Phase phase, Nanos limit);
  void note_audited();
  [[nodiscard]] bool consumers_have_all() const;
  [[nodiscard]] bool phase_complete();
  void advance();
  [[nodiscard]] std::string unhealthy() const;
  [[nodiscard]] std::string unhealed() const;
  [[nodiscard]] std::string_view unfinished() const;
  [[nodiscard]] std::uint64_t commits() const;  // of the group
  [[nodiscard]] std::string converged() const;
  [[nodiscard]] std::string incomplete_topic() const;

  SimulationOptions options_;
  Scenario scenario_;
  Prng prng_;
  sim::SimClock clock_;
  Trace trace_;
  Model model_;
  sim::Network network_;
  sim::DatagramPaths datagrams_{clock_, network_, Prng(options_.seed).fork(32), scenario_.datagrams};
  obs::Logger logger_;
  World world_;
  ConfigFiles config_files_{world_, prng_.fork(11)};
  std::vector<std::unique_ptr<Host>> hosts_;
  Faults faults_;
  Admin admin_;
  std::vector<std::unique_ptr<Sender>> producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  std::vector<std::unique_ptr<GroupMember>> members_;
  std::unique_ptr<LagWatcher> watcher_;
  std::unique_ptr<NodeOperator> operator_;        // may be null
  std::unique_ptr<TopicRecreator> recreator_;     // likewise
  std::unique_ptr<Configurer> configurer_;        // likewise
  std::unique_ptr<Growth> growth_;                // likewise
  std::unique_ptr<Upgrader> upgrader_;            // likewise
  std::unique_ptr<CompactedProducer> compacted_;  // likewise
  std::unique_ptr<RetentionProducer> retention_;  // likewise
  std::unique_ptr<AclAdministrator> acls_;        // likewise
  std::unique_ptr<Jobs> jobs_;                    // likewise
  std::unique_ptr<RaftGroupAdder> adder_;         // likewise
  std::unique_ptr<ReplicaMover> replica_mover_;   // likewise
  std::unique_ptr<FinalOutage> outage_;           // likewise
  std::unique_ptr<MirrorTarget> target_;          // likewise
  // These clients start with the seed, stop after the heal phase, and must then become quiet.
  std::vector<std::unique_ptr<Client>> others_;
  Phase phase_ = Phase::chaos;
  Nanos phase_end_ = 0;
  std::vector<std::uint64_t> acknowledged_at_heal_;
  std::uint64_t commits_at_heal_ = 0;
  std::uint64_t changes_at_heal_ = 0;
  std::int64_t audited_ = 0;  // records that the audit has read
};

Scenario scenario_of(const SimulationOptions& options) {
  Scenario scenario = make_scenario(options.seed, options.nodes, options.features);
  if (options.surround != nullptr) options.surround(scenario);
  if (options.chaos_time > 0) scenario.chaos_time = options.chaos_time;
  return scenario;
}

std::vector<std::unique_ptr<Host>> make_hosts(World& world, const Prng& prng) {
  std::vector<std::unique_ptr<Host>> hosts;
  for (std::uint32_t number = 1; number <= world.scenario.nodes; ++number)
    hosts.push_back(std::make_unique<Host>(world, number, prng.fork(number)));
  return hosts;
}

Simulation::Simulation(const SimulationOptions& options)
    : options_(options),
      scenario_(scenario_of(options)),
      prng_(Prng(options.seed).fork(2)),
      trace_(clock_, options.print),
      network_(clock_, prng_.fork(1), scenario_.network),
      logger_({.level = obs::LogLevel::info, .wall_nanos = &log_time}),
      world_{scenario_,
             clock_,
             network_,
             datagrams_,
             trace_,
             model_,
             options.injected_bug,
             options.logs ? &logger_ : nullptr},
      hosts_(make_hosts(world_, prng_.fork(2))),
      faults_(world_, hosts_, prng_.fork(3)),
      admin_(world_, kFirstClient, "admin", prng_.fork(4)) {
  log_clock = &clock_;
  if (scenario_.files_differ) world_.config_files = &config_files_;
  world_.moment = [this](Host& host, Moment moment) { faults_.on_moment(host, moment); };
  std::uint32_t host = kFirstClient + 1;
  for (std::uint32_t i = 0; i < scenario_.consumers; ++i, ++host) {
    consumers_.push_back(
        std::make_unique<Consumer>(world_, host, "consumer" + std::to_string(i), prng_.fork(host)));
  }
  const auto pool = std::make_shared<EventPool>();
  pool->recent.resize(static_cast<std::size_t>(scenario_.partitions));
  for (std::uint32_t i = 0; i < scenario_.producers; ++i, ++host) {
    const std::uint64_t first_number = (i + 1) * 1'000'000ull;
    if (i < scenario_.idempotent_producers) {
      producers_.push_back(std::make_unique<IdempotentProducer>(
          world_, host, "idempotent" + std::to_string(i), prng_.fork(host), first_number));
    } else if (i < scenario_.idempotent_producers + scenario_.event_producers) {
      producers_.push_back(std::make_unique<EventProducer>(world_, host, "events" + std::to_string(i),
                                                           prng_.fork(host), first_number, pool));
    } else {
      producers_.push_back(std::make_unique<Producer>(world_, host, "producer" + std::to_string(i),
                                                      prng_.fork(host), first_number));
    }
  }
  for (std::uint32_t i = 0; i < scenario_.group_members; ++i, ++host) {
    members_.push_back(
        std::make_unique<GroupMember>(world_, host, "member" + std::to_string(i), prng_.fork(host)));
  }
  if (scenario_.nodes_change)
    operator_ = std::make_unique<NodeOperator>(world_, host, "operator", prng_.fork(host));
  if (++host; scenario_.lag_watcher)
    watcher_ = std::make_unique<LagWatcher>(world_, host, "watcher", prng_.fork(host));
  ++host;
  if (scenario_.topic_changes)
    recreator_ =
        std::make_unique<TopicRecreator>(world_, host, "recreator", prng_.fork(host), 900'000'000ull);
  if (++host; scenario_.rule_changes)
    configurer_ = std::make_unique<Configurer>(world_, host, "configurer", prng_.fork(host));
  if (++host; scenario_.grows_after > 0) growth_ = std::make_unique<Growth>(world_, hosts_, prng_.fork(host));
  if (++host; scenario_.upgrades)
    upgrader_ = std::make_unique<Upgrader>(world_, host, "upgrader", prng_.fork(host), hosts_);
  if (++host; scenario_.forgets)
    compacted_ = std::make_unique<CompactedProducer>(world_, host, "compacted", prng_.fork(host));
  if (++host; scenario_.expires_after > 0)
    retention_ = std::make_unique<RetentionProducer>(world_, host, "expiring", prng_.fork(host));
  if (++host; scenario_.secured) {
    const auto standing = std::make_shared<Standing>();
    acls_ = std::make_unique<AclAdministrator>(world_, host, "acls", prng_.fork(host), standing);
    ++host;
    producers_.push_back(std::make_unique<AuthenticatingProducer>(world_, host, "guest", prng_.fork(host),
                                                                  800'000'000ull, standing));
  }
  if (++host; scenario_.jobs > 0) jobs_ = std::make_unique<Jobs>(world_, host, prng_);
  if (scenario_.later_groups > 0)
    adder_ = std::make_unique<RaftGroupAdder>(world_, kFirstClient - 1, "adder", prng_.fork(5));
  if (scenario_.move_every > 0)
    replica_mover_ = std::make_unique<ReplicaMover>(world_, kFirstClient - 2, "placer", prng_.fork(6));
  if (scenario_.outage != Outage::none)
    outage_ = std::make_unique<FinalOutage>(world_, kFirstClient - 3, prng_.fork(7), hosts_, faults_);
  add_catalog_clients();
  if (scenario_.mirrored) target_ = std::make_unique<MirrorTarget>(world_, options.seed);
}

void Simulation::add_catalog_clients() {
  if (scenario_.stale_client)
    others_.push_back(
        std::make_unique<StaleClient>(world_, kFirstClient - 4, "stale", prng_.fork(8), 700'000'000ULL));
  if (scenario_.cleanup_changes)
    others_.push_back(std::make_unique<CleanupChanger>(world_, kFirstClient - 5, "cleanup", prng_.fork(9)));
  if (scenario_.short_lived_producers)
    others_.push_back(
        std::make_unique<ShortLivedProducers>(world_, kFirstClient - 6, "short", prng_.fork(10)));
}

void Simulation::enter(Phase phase, Nanos limit) {
  phase_ = phase;
  phase_end_ = clock_.now() + limit;
  trace_.event("phase", "{}", to_string(phase));
}

// An audit takes as long as its disks and the limits of its fetches make it; what must not happen is that
// it stands still.
void Simulation::note_audited() {
  std::int64_t read = 0;
  for (const auto& consumer : consumers_)
    for (const std::int64_t position : consumer->positions()) read += position;
  if (read > audited_) phase_end_ = clock_.now() + scenario_.heal_time;
  audited_ = read;
}

// A request that its producer has given up may arrive at any time, also behind the end that a consumer was
// told.
bool Simulation::consumers_have_all() const {
  for (std::uint32_t id = 0; id < scenario_.groups; ++id) {
    for (const replica::Partition* partition : any_replica(hosts_, RaftGroupId(id))->partitions()) {
      if (partition->identity().topic != kTopic) continue;
      const auto index = static_cast<std::size_t>(partition->identity().index);
      const auto is_behind = [&](const auto& consumer) {
        return index < consumer->positions().size() &&
               consumer->positions()[index] < partition->high_watermark().value();
      };
      if (std::ranges::any_of(consumers_, is_behind)) return false;
    }
  }
  return true;
}

void Simulation::tick() {
  if (growth_ != nullptr) growth_->advance(phase_ != Phase::chaos);
  faults_.supervise();
  if (target_ != nullptr) target_->supervise();
  Stages stages;
  for (const auto& host : hosts_) {
    stages |= host->observer().probe();
    if (const std::string why = wrong_reported_leader(*host, world_); !why.empty()) model_.fail(why);
    if (scenario_.forced_after == 0) host->observer().check_catalog_lag(hosts_);
  }
  model_.probes().enter(stages);
  faults_.on_stages(stages);
  if (phase_ == Phase::audit) note_audited();
  if (phase_complete()) {
    advance();
  } else if (clock_.now() >= phase_end_) {
    std::string why = outage_ == nullptr ? "" : outage_->unfinished();
    if (why.empty()) why = phase_ == Phase::heal ? unhealed() : unhealthy();
    if (why.empty() && phase_ == Phase::quiet) why = unfinished();
    if (why.empty()) why = converged();
    if (why.empty() && jobs_ != nullptr && phase_ == Phase::audit) why = jobs_->unaudited();
    if (why.empty() && target_ != nullptr) why = target_->unfinished(*hosts_.front());
    for (const auto& host : hosts_) trace_.note("stuck", "{}", host->state());
    for (const auto& producer : producers_) trace_.note("stuck", "{}", producer->state());
    for (const auto& consumer : consumers_) trace_.note("stuck", "{}", consumer->state());
    for (const auto& member : members_) trace_.note("stuck", "{}", member->state());
    if (recreator_ != nullptr) trace_.note("stuck", "{}", recreator_->state());
    model_.fail(fmt::format("no progress: phase '{}' did not end in {} s{}{}", to_string(phase_),
                            scenario_.heal_time / kSecond, why.empty() ? "" : ": ", why));
  }
  clock_.schedule(clock_.now() + kTick, [this] { tick(); });
}

bool Simulation::phase_complete() {
  switch (phase_) {
    case Phase::chaos: return clock_.now() >= phase_end_;
    case Phase::heal: return unhealed().empty();
    case Phase::quiet: return unfinished().empty() && converged().empty();
    case Phase::audit:
      return std::ranges::all_of(consumers_, [](const auto& c) { return c->at_end(); }) &&
             std::ranges::all_of(members_, [](const auto& m) { return m->audited(); }) &&
             (recreator_ == nullptr || recreator_->audited()) &&
             (jobs_ == nullptr || jobs_->unaudited().empty()) && converged().empty() &&
             consumers_have_all() && (target_ == nullptr || target_->unfinished(*hosts_.front()).empty());
    case Phase::done: return false;
  }
  return false;
}

void Simulation::advance() {
  switch (phase_) {
    case Phase::chaos:
      faults_.heal();
      if (target_ != nullptr) target_->heal();
      if (operator_ != nullptr) operator_->stop();
      if (replica_mover_ != nullptr) replica_mover_->stop();
      if (upgrader_ != nullptr) upgrader_->stop();
      if (configurer_ != nullptr) configurer_->stop();
      if (acls_ != nullptr) acls_->stop();
      for (const auto& producer : producers_) acknowledged_at_heal_.push_back(producer->acknowledged());
      if (jobs_ != nullptr) jobs_->heal();
      commits_at_heal_ = commits();
      if (recreator_ != nullptr) changes_at_heal_ = recreator_->changes();
      return enter(Phase::heal, scenario_.heal_time);
    case Phase::heal:
      for (const auto& producer : producers_) producer->stop();
      for (const auto& member : members_) member->stop();
      for (const auto& client : others_) client->stop();
      if (recreator_ != nullptr) recreator_->stop();
      if (watcher_ != nullptr) watcher_->stop();
      if (compacted_ != nullptr) compacted_->stop();
      if (retention_ != nullptr) retention_->stop();
      if (jobs_ != nullptr) jobs_->stop();
      return enter(Phase::quiet, scenario_.heal_time);
    case Phase::quiet:
      if (outage_ != nullptr && !outage_->has_begun()) {
        outage_->begin();
        return enter(Phase::quiet, scenario_.heal_time);
      }
      for (const auto& consumer : consumers_) consumer->rewind();
      for (const auto& member : members_) member->begin_audit();
      if (recreator_ != nullptr) recreator_->begin_audit();
      if (jobs_ != nullptr) jobs_->begin_audit();
      return enter(Phase::audit, scenario_.heal_time);
    case Phase::audit:
      for (const auto& host : hosts_) check_segment_files(*host, model_);
      for (const auto& consumer : consumers_) model_.check_final(consumer->positions());
      if (recreator_ != nullptr) recreator_->report();
      if (compacted_ != nullptr) compacted_->check(hosts_);
      if (jobs_ != nullptr) jobs_->check();
      if (target_ != nullptr) target_->check();
      return enter(Phase::done, scenario_.heal_time);
    case Phase::done: return;
  }
}

std::uint64_t Simulation::commits() const {
  std::uint64_t sum = 0;
  for (const auto& member : members_) sum += member->commits();
  return sum;
}

// Why the cluster does not serve, or nothing.
std::string Simulation::unhealthy() const {
  for (const auto& host : hosts_) {
    if (!host->serving())
      return host->name() + " does not serve" +
             (host->last_failure().empty() ? "" : ": " + host->last_failure());
  }
  return {};
}

// Returns why the cluster has not fully recovered, or an empty string if it has.
std::string Simulation::unhealed() const {
  if (std::string why = unhealthy(); !why.empty()) return why;
  if (!faults_.done()) return "the forced start has not happened";
  if (!admin_.quiet()) return "the topic does not exist";
  if (operator_ != nullptr && !operator_->quiet()) return "the operator is not done";
  if (upgrader_ != nullptr && !upgrader_->quiet()) return "the upgrade is not finalized";
  if (adder_ != nullptr && !adder_->quiet() && !scenario_.splits)
    return "the Raft groups have not been added";
  if (recreator_ != nullptr && recreator_->changes() <= changes_at_heal_)
    return "the recreated topic does not change";
  if (configurer_ != nullptr && !configurer_->quiet())
    return "the segment settings of the topic are still changing";
  if (acls_ != nullptr && !acls_->quiet()) return "the guest's permissions have not been restored";
  for (std::size_t i = 0; i < producers_.size(); ++i) {
    if (producers_[i]->acknowledged() <= acknowledged_at_heal_[i])
      return fmt::format("producer {} receives no acknowledgment", i);
  }
  if (!members_.empty() && commits() <= commits_at_heal_) return "no member commits its offsets";
  return jobs_ == nullptr ? "" : jobs_->unhealed();
}

// What the clients still wait for after they were told to stop, or nothing.
std::string_view Simulation::unfinished() const {
  const auto busy = [](const auto& client) { return client != nullptr && !client->quiet(); };
  if (std::ranges::any_of(producers_, busy)) return "a producer waits for a response";
  if (std::ranges::any_of(members_, busy)) return "a member of the consumer group waits for a response";
  if (std::ranges::any_of(others_, busy)) return "a client of another topic waits for a response";
  if (busy(replica_mover_)) return "a request to move a Raft group has no response";
  // A split needs all replicas in sync, and with a short WAL a replica may catch up only without load.
  if (busy(adder_)) return "the Raft groups have not been split";
  if (busy(outage_)) return "the final outage has not ended";
  if (busy(watcher_)) return "a request for consumer lag has no response";
  if (busy(compacted_)) return "the producer of the compacted topic is not done";
  if (busy(retention_)) return "expired records are not deleted";
  if (busy(recreator_)) return "the recreated topic is still changing";
  return busy(jobs_) ? "a transactional job is not done" : "";
}

// Why the replicas differ, or nothing.
std::string Simulation::converged() const {
  if (std::string why = unsettled(scenario_, hosts_); !why.empty()) return why;
  for (const auto& host : hosts_)
    if (host->rotten()) return host->name() + " still has damaged data";
  for (std::uint32_t id = 0; id < scenario_.groups; ++id) {
    const replica::RaftGroup* first = nullptr;
    for (const auto& host : hosts_) {
      if (!host->is_placed(RaftGroupId(id))) continue;
      const replica::RaftGroup* group = host->group(RaftGroupId(id));
      if (group == nullptr) return host->name() + " has no Raft group " + std::to_string(id);
      if (first == nullptr) first = group;
      if (group->commit_index() != first->commit_index()) {
        return fmt::format("Raft group {}: commit {} at node{}, {} at {}", id, first->commit_index().value(),
                           first->core().node().value(), group->commit_index().value(), host->name());
      }
      // A new cluster that loses its processes in its first moments may not have risen by itself.
      if (upgrader_ != nullptr && group->level() != kFeatureLevelMax)
        return fmt::format("Raft group {}: feature level {} at {}", id, group->level().value(), host->name());
      if (group->partitions().size() != first->partitions().size())
        return fmt::format("Raft group {}: replicas have different partitions", id);
      for (const replica::Partition* partition : group->partitions()) {
        const replica::Partition* twin = first->find(partition->id());
        if (twin == nullptr || twin->high_watermark() != partition->high_watermark() ||
            twin->log_start_offset() != partition->log_start_offset())
          return fmt::format("Raft group {}: partition {} differs at {}", id, partition->identity().index,
                             host->name());
        if (configurer_ != nullptr && !configurer_->holds(*partition))
          return fmt::format(
              "Raft group {}: partition {} has different segment settings at {}: {} bytes, {} ms", id,
              partition->identity().index, host->name(), partition->log().rolling().bytes,
              partition->log().rolling().ms);
      }
    }
  }
  if (std::string why = outdated_report(hosts_); !why.empty()) return why;
  if (std::string why = scenario_.scaled() ? unbalanced(scenario_, hosts_) : ""; !why.empty()) return why;
  if (std::string why = scenario_.files_differ ? config_files_.unsettled(hosts_) : ""; !why.empty())
    return why;
  if (recreator_ == nullptr) return {};
  if (!hosts_.front()->shards().front()->broker().context().cluster().catalog().deleted_topics().empty())
    return "the deletion of a topic is not confirmed";
  return incomplete_topic();
}

// Why it is neither there as a whole nor gone as a whole, or nothing. Replicas are equal.
std::string Simulation::incomplete_topic() const {
  std::int32_t partitions = 0;
  std::optional<TopicId> id;
  for (std::uint32_t group = 0; group < scenario_.groups; ++group) {
    for (const replica::Partition* partition : any_replica(hosts_, RaftGroupId(group))->partitions()) {
      if (partition->identity().topic != kRecreatedTopic) continue;
      if (id && *id != partition->identity().topic_id) return "partitions of a deleted topic are still there";
      id = partition->identity().topic_id;
      ++partitions;
    }
  }
  if (partitions == 0 || partitions == kRecreatedPartitions) return {};
  return fmt::format("only {} of {} partitions of the recreated topic exist", partitions,
                     kRecreatedPartitions);
}

SimulationReport Simulation::run() {
  trace_.note("seed", "{}: {}", options_.seed, scenario_.describe());
  enter(Phase::chaos, scenario_.chaos_time);
  admin_.start();
  for (const auto& consumer : consumers_) consumer->start();
  for (const auto& producer : producers_) producer->start();
  for (const auto& member : members_) member->start();
  for (const auto& client : others_) client->start();
  if (operator_ != nullptr) operator_->start();
  if (recreator_ != nullptr) recreator_->start();
  if (configurer_ != nullptr) configurer_->start();
  if (upgrader_ != nullptr) upgrader_->start();
  if (watcher_ != nullptr) watcher_->start();
  if (compacted_ != nullptr) compacted_->start();
  if (retention_ != nullptr) retention_->start();
  if (acls_ != nullptr) acls_->start();
  if (jobs_ != nullptr) jobs_->start();
  if (adder_ != nullptr) adder_->start();
  if (replica_mover_ != nullptr) replica_mover_->start();
  if (target_ != nullptr) target_->start();
  faults_.begin();
  tick();
  while (phase_ != Phase::done && !model_.failed()) clock_.step();
  SimulationReport report;
  report.ok = !model_.failed();
  report.reason = model_.failure();
  trace_.event("end", "{}", report.ok ? "ok" : report.reason);
  report.hash = trace_.hash();
  report.acknowledged = model_.acknowledgements();
  report.events = clock_.steps();
  report.virtual_time = clock_.now();
  for (const auto& host : hosts_) report.boots += host->boots();
  report.probes = model_.probes();
  report.leaders = model_.leaders().size();
  return report;
}

}  // namespace

SimulationReport simulate(const SimulationOptions& options) {
  return Simulation(options).run();
}

}  // namespace esc::escsim
