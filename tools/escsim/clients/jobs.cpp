#include "jobs.h"

#include <fmt/format.h>

#include <algorithm>

namespace esc::escsim {

Jobs::Jobs(World& world, std::uint32_t first_host, const Prng& prng)
    : ledger_(world.model, world.scenario),
      reader_(world, first_host, "reader", prng.fork(first_host), ledger_) {
  std::uint32_t host = first_host;
  const auto make = [&](std::string_view role, std::uint32_t job) {
    ++host;
    return std::make_unique<Mover>(world, host, fmt::format("{}{}", role, job), prng.fork(host), ledger_,
                                   job);
  };
  for (std::uint32_t job = 0; job < world.scenario.jobs; ++job) movers_.push_back(make("mover", job));
  for (std::uint32_t job = 0; job < world.scenario.rivals; ++job) rivals_.push_back(make("rival", job));
}

void Jobs::start() {
  reader_.start();
  for (const auto& mover : movers_) mover->start();
  for (const auto& rival : rivals_) rival->start();
}

void Jobs::heal() {
  for (const auto& rival : rivals_) rival->stop();
  for (const auto& mover : movers_) {
    mover->heal();
    commits_at_heal_.push_back(mover->commits());
  }
}

std::string Jobs::unhealed() const {
  if (!reader_.quiet()) return "the output topic of the jobs does not exist";
  for (const auto& mover : movers_) {
    if (mover->commits() <= commits_at_heal_[mover->job()])
      return fmt::format("job {} commits no transaction", mover->job());
  }
  return {};
}

void Jobs::stop() {
  for (const auto& mover : movers_) mover->stop();
}

bool Jobs::quiet() const {
  return std::ranges::all_of(movers_, &Mover::quiet) && std::ranges::all_of(rivals_, &Mover::quiet);
}

void Jobs::begin_audit() {
  reader_.begin_audit();
  for (const auto& mover : movers_) mover->begin_audit();
}

std::string Jobs::unaudited() const {
  for (const auto& mover : movers_)
    if (!mover->audited()) return fmt::format("the offset of job {} is not stable", mover->job());
  return reader_.unread();
}

void Jobs::check() {
  for (const auto& mover : movers_) ledger_.check(mover->job(), *mover->audited(), reader_.output());
}

}  // namespace esc::escsim
