#include "upgrader.h"

#include <algorithm>

#include "esc/wire/api/upgrade.h"

namespace esc::escsim {
namespace {

constexpr Nanos kUpgradeRetry = 50 * kMillisecond;
constexpr std::int16_t kUpgradeVersion = 0;

}  // namespace

Upgrader::Upgrader(World& world, std::uint32_t host_number, std::string name, Prng prng,
                   std::vector<std::unique_ptr<Host>>& hosts)
    : Client(world, host_number, std::move(name), prng),
      hosts_(hosts),
      turns_(prng_.chance(1, 2) ? 2 * prng_.between(1, 2) : 0),
      // A downgraded node counts with its previous release until it reports. A removed node does not count.
      may_ask_early_(turns_ == 0 && !world.scenario.nodes_change && prng_.chance(1, 2)) {
  for (const auto& host : hosts_) host->install(kFeatureLevelMin);
}

Nanos Upgrader::work(Nanos now) {
  if (asking_ || finalized_) return INT64_MAX;
  if (next_ == 0) next_ = now + prng_.between(100, 1000) * kMillisecond;
  if (stopping()) {
    turns_ = 0;
    goal_ = kFeatureLevelMax;
  }
  // A log that begins with the new release belongs to a cluster that was never older.
  if (now < next_ || world_.model.committed_end(RaftGroupId(0)) == 0)
    return std::max(next_, now + kUpgradeRetry);
  next_ = now + prng_.between(0, stopping() ? 100 : 600) * kMillisecond;
  if (!all_replaced()) {
    if (may_ask_early_ && prng_.chance(1, 4)) {
      ask();
    } else {
      replace_one();
    }
  } else if (turns_ > 0) {
    turn();
  } else {
    ask();
  }
  return next_;
}

bool Upgrader::all_replaced() const {
  return std::ranges::all_of(hosts_, [this](const auto& host) { return host->runs(goal_); });
}

void Upgrader::turn() {
  --turns_;
  goal_ = goal_ == kFeatureLevelMax ? kFeatureLevelMin : kFeatureLevelMax;
}

// A restart, or whatever ends the process that runs, makes it another one. Now and then the way back begins
// before all are up.
void Upgrader::replace_one() {
  if (turns_ > 0 && prng_.chance(1, 8)) turn();
  std::vector<Host*> left;
  for (const auto& host : hosts_)
    if (!host->runs(goal_)) left.push_back(host.get());
  if (left.empty()) return;
  Host& host = *left[prng_.below(left.size())];
  host.install(goal_);
  world_.trace.event(name_, "{} gets the release that supports feature level {}", host.name(), goal_.value());
  host.terminate();
}

// The cluster adopts its policy right after the finalization.
void Upgrader::crash_one_soon() {
  Host& host = *hosts_[prng_.below(hosts_.size())];
  const sim::CrashKind kind = prng_.chance(1, 2) ? sim::CrashKind::power : sim::CrashKind::process;
  world_.clock.schedule(world_.clock.now() + prng_.between(0, 20'000) * kMicrosecond, [this, &host, kind] {
    if (!stopping()) host.crash(kind);
  });
}

void Upgrader::ask() {
  if (world_.scenario.files_differ && all_replaced() && prng_.chance(1, 2)) crash_one_soon();
  asking_ = true;
  const wire::UpgradeRequest request{.finalize = true, .confirmed = true};
  any_link()->call(request, kUpgradeVersion, kCallTimeout, [this](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + kUpgradeRetry;
    if (body == nullptr) return;
    const Reply<wire::UpgradeResponse> answer(*body, kUpgradeVersion);
    if (!answer) return world_.model.fail(name_ + ": malformed response");
    answered(answer->error_code, FeatureLevel(static_cast<std::uint16_t>(answer->level)));
  });
}

void Upgrader::answered(wire::ErrorCode code, FeatureLevel level) {
  world_.trace.event(name_, "finalize: {}, feature level {}", wire::to_string(code), level.value());
  // A release before does not know the question, or how far this one goes.
  if (code != wire::ErrorCode::none || level < kFeatureLevelMax) return;
  if (!all_replaced())
    return world_.model.fail(name_ + ": the upgrade was finalized before every node supported it");
  finalized_ = true;
}

}  // namespace esc::escsim
