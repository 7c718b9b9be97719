#include "mirror_target.h"

#include <algorithm>

#include "esc/wire/api/alter_mirror.h"
#include "esc/wire/api/upgrade.h"
#include "operators/raft_group_adder.h"
#include "operators/replica_mover.h"

namespace esc::escsim {
namespace {

constexpr std::string_view kMirrorName = "standby";
constexpr Nanos kHealedRoundEvery = 300 * kMillisecond;

}  // namespace

// Creates and starts the mirror. In some seeds, it then promotes all copies at a random time.
class MirrorTarget::Operator final : public Client {
 public:
  Operator(MirrorTarget& target, std::uint32_t host_number)
      : Client(target.world_, host_number, "mirrors", target.prng_.fork(host_number)), target_(target) {
    port_ = kOfficePort;
    if (target.promotes_) actions_.push_back(wire::MirrorAction::promote);
    for (std::uint32_t node = 1; node <= target.source_.scenario.nodes; ++node)
      source_ += fmt::format("{}{}:{}", node == 1 ? "" : ",", sim::address_of(node), kKafkaPort);
  }
  [[nodiscard]] bool quiet() const override { return actions_.empty(); }

 private:
  Nanos work(Nanos now) override {
    if (asking_ || quiet()) return INT64_MAX;
    if (now < next_) return next_;
    if (actions_.front() == wire::MirrorAction::promote) target_.checks_.promotion_requested();
    const std::array<wire::String, 1> all = {"*"};
    const wire::AlterMirrorRequest request{
        .action = std::to_underlying(actions_.front()),
        .mirror = {.name = kMirrorName,
                   .source = source_,
                   .cluster_id = kClusterId,
                   .topics = all,
                   .groups = all,
                   .delete_delay_ms = target_.delete_delay_ / kMillisecond},
        .open = true,
        .gap = target_.gap_};
    asking_ = true;
    any_link()->call(request, 0, kCallTimeout, [this](const ByteView* body) { on_response(body); });
    return now + kErrorPause;
  }

  void on_response(const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + kErrorPause;
    if (body == nullptr) return;
    const Reply<wire::AlterMirrorResponse> reply(*body, 0);
    if (!reply) return world_.model.fail(name_ + ": malformed AlterMirror response");
    world_.trace.event(name_, "AlterMirror action {}: {} {}", std::to_underlying(actions_.front()),
                       wire::to_string(reply->error_code), reply->error_message);
    if (reply->error_code != wire::ErrorCode::none) return;
    if (actions_.front() == wire::MirrorAction::start) {
      next_ += prng_.between(0, world_.scenario.chaos_time);
      if (!target_.has_early_faults_ && !target_.is_healed_) target_.faults_->begin();
    }
    actions_.pop_front();
  }

  MirrorTarget& target_;
  std::string source_;
  std::deque<wire::MirrorAction> actions_ = {wire::MirrorAction::create, wire::MirrorAction::start};
  bool asking_ = false;
  Nanos next_ = 0;
};

// Tries to write to the copy of kTopic from the start. It ends with its first acknowledgment after stop().
class MirrorTarget::Writer final : public Sender {
 public:
  Writer(MirrorTarget& target, std::uint32_t host_number)
      : Sender(target.world_, host_number, "writer", target.prng_.fork(host_number)), target_(target) {}
  // The promotion may precede the creation of the copy, which then never exists.
  [[nodiscard]] bool quiet() const override {
    const auto has_copy = [](const auto& host) {
      return host->shards().front()->broker().context().cluster().catalog().find(kTopic) != nullptr;
    };
    return is_done_ || std::ranges::none_of(target_.hosts_, has_copy);
  }

 private:
  Nanos work(Nanos now) override {
    if (asking_ || is_done_) return INT64_MAX;
    if (now < next_) return next_;
    next_ = now + prng_.between(1, 30) * kMillisecond;
    const auto partition =
        static_cast<std::int32_t>(prng_.between(0, target_.source_.scenario.partitions - 1));
    if (leader_link(partition) == nullptr) return next_;
    const std::string value = std::to_string(++sent_);
    wire::BatchBuilder builder(scratch_, {});
    const bool fits = builder.append(loop_->wall_ms(), as_bytes(kLocalKey), as_bytes(value));
    ESC_ASSERT(fits);
    asking_ = true;
    send(partition, builder.finish(), [this, partition, value](const ByteView* body) {
      asking_ = false;
      const auto result = body == nullptr ? std::nullopt : outcome(*body);
      if (result && result->code == wire::ErrorCode::policy_violation) return;
      if (!result || result->code != wire::ErrorCode::none) return forget_leaders();
      world_.trace.event(name_, "partition {}: acknowledged at offset {}", partition, result->base_offset);
      target_.checks_.acknowledged(partition, result->base_offset, value);
      ++acknowledged_;
      is_done_ = stopping();
    });
    return next_;
  }

  MirrorTarget& target_;
  std::uint64_t sent_ = 0;
  bool asking_ = false;
  bool is_done_ = false;
  Nanos next_ = 0;
};

MirrorTarget::MirrorTarget(World& source, std::uint64_t seed)
    : source_(source),
      prng_(Prng(seed).fork(80)),
      scenario_(make_target_scenario(source.scenario, seed)),
      network_(source.clock, prng_.fork(1), scenario_.network),
      world_{scenario_, source.clock,        network_,     source.datagrams, source.trace,
             model_,    source.injected_bug, source.logger} {
  world_.moment = [this](Host& host, Moment moment) { faults_->on_moment(host, moment); };
  world_.configure = [this](const Host& host, shard::ShardOptions& options) { configure(host, options); };
  world_.process = [this](const Host& host, ProcessEvent event) {
    threads_[host.number() - 1]->follow(host, event);
  };
  world_.committed = [this](shard::Shard& shard, replica::RaftGroup& group) {
    checks_.observe_target(shard, group);
  };
  source.committed = [this](shard::Shard& shard, replica::RaftGroup& group) {
    checks_.observe_source(shard, group);
  };
  for (std::uint32_t node = 1; node <= scenario_.nodes; ++node) {
    threads_.push_back(std::make_unique<MirrorThread>(world_, source.network, node, prng_.fork(10 + node)));
    hosts_.push_back(std::make_unique<Host>(world_, node, prng_.fork(20 + node)));
  }
  faults_ = std::make_unique<Faults>(world_, hosts_, prng_.fork(2));
  clients_.push_back(std::make_unique<Operator>(*this, 101));
  if (promotes_) clients_.push_back(std::make_unique<Writer>(*this, 102));
  if (scenario_.splits)
    clients_.push_back(std::make_unique<RaftGroupAdder>(world_, 103, "splitter", prng_.fork(3)));
  if (scenario_.move_every > 0)
    clients_.push_back(std::make_unique<ReplicaMover>(world_, 104, "replacer", prng_.fork(4)));
}

MirrorTarget::~MirrorTarget() = default;

void MirrorTarget::configure(const Host& host, shard::ShardOptions& options) {
  options.broker.cluster_id = "target";
  threads_[host.number() - 1]->configure(options.broker);
}

void MirrorTarget::start() {
  source_.trace.note("target", "promotes={} gap={} delete_delay={}ms {}", promotes_, gap_,
                     delete_delay_ / kMillisecond, scenario_.describe());
  for (const auto& client : clients_) client->start();
  if (has_early_faults_) faults_->begin();
  request_rounds();
  break_link();
}

// A request ends a round that is waiting for its copies, so some pauses must be long.
void MirrorTarget::request_rounds() {
  for (const auto& thread : threads_) (void)thread->request_round(kMirrorName);
  const Nanos mean = is_healed_ ? kHealedRoundEvery : round_every_;
  world_.clock.schedule(world_.clock.now() + prng_.between(mean / 10, 2 * mean),
                        [this] { request_rounds(); });
}

// Resets or blocks the connections from one or all nodes of the target to one node of the source.
void MirrorTarget::break_link() {
  if (is_healed_) return;
  const auto to = static_cast<sim::HostNumber>(prng_.between(1, source_.scenario.nodes));
  const std::int64_t only = prng_.between(0, scenario_.nodes);
  const Nanos time = prng_.chance(1, 2) ? 0 : prng_.between(20, 2500) * kMillisecond;
  const bool blocks_requests = prng_.chance(1, 2);
  for (std::uint32_t node = 1; node <= scenario_.nodes; ++node) {
    if (only != 0 && only != node) continue;
    const sim::HostNumber from = number_at_source(node);
    source_.trace.event("faults", "the link from target{} to node{} breaks for {} ms", node, to,
                        time / kMillisecond);
    if (time == 0) {
      source_.network.reset(from, to);
      continue;
    }
    const std::pair link = blocks_requests ? std::pair(from, to) : std::pair(to, from);
    source_.network.block(link.first, link.second);
    world_.clock.schedule(world_.clock.now() + time,
                          [this, link] { source_.network.unblock(link.first, link.second); });
  }
  world_.clock.schedule(world_.clock.now() + prng_.between(0, 2 * break_every_), [this] { break_link(); });
}

void MirrorTarget::supervise() {
  faults_->supervise();
  if (model_.failed()) source_.model.fail("in the target cluster: " + model_.failure());
}

void MirrorTarget::heal() {
  is_healed_ = true;
  faults_->heal();
  for (const auto& client : clients_) client->stop();
}

std::string MirrorTarget::unfinished(const Host& source) const {
  if (!source.running()) return source.name() + " is off";
  for (const auto& host : hosts_)
    if (!host->serving()) return host->name() + " does not serve: " + host->last_failure();
  for (const auto& client : clients_)
    if (!client->quiet()) return "a client of the target cluster is not done: " + client->state();
  if (const std::string why = unsettled(scenario_, hosts_); !why.empty())
    return "in the target cluster: " + why;
  if (std::string why = promotes_ ? "" : checks_.lagging_copy(source); !why.empty()) return why;
  return checks_.lagging_replica(hosts_);
}

}  // namespace esc::escsim
