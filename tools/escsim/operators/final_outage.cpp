#include "final_outage.h"

#include <fmt/format.h>

#include <algorithm>

#include "node_operator.h"

namespace esc::escsim {

FinalOutage::FinalOutage(World& world, std::uint32_t host_number, Prng prng,
                         std::vector<std::unique_ptr<Host>>& hosts, Faults& faults)
    : Client(world, host_number, "outage", prng), hosts_(hosts), faults_(faults) {}

void FinalOutage::begin() {
  const Scenario& s = world_.scenario;
  const Host& chosen = *hosts_[prng_.below(hosts_.size())];
  for (const auto& host : hosts_) {
    if (rack_of(s, host->number()) != rack_of(s, chosen.number())) {
      witness_ = host.get();
    } else if (host.get() == &chosen || s.outage == Outage::rack_fails) {
      victims_.push_back(host.get());
    }
  }
  world_.trace.event(name_, "begins at {}", chosen.name());
  began_at_ = world_.clock.now();
  replicas_before_ = replicas_of_victims();
  stage_ = s.outage == Outage::node_leaves ? Stage::removing : Stage::down;
  if (stage_ == Stage::down) {
    for (Host* const host : victims_) faults_.hold_down(*host);
  }
  start();
}

Nanos FinalOutage::work(Nanos now) {
  using Request = wire::AlterNodesRequest;
  if (asking_ || quiet()) return INT64_MAX;
  if (now < next_ || !witness_->serving()) return now + kErrorPause;
  if (stage_ == Stage::down) watch_failure();
  if (stage_ == Stage::removing) alter_nodes(Request::kRemove, Stage::draining);
  if (stage_ == Stage::draining &&
      std::ranges::count(catalog().nodes().removed, victims_.front()->node()) > 0)
    stage_ = Stage::adding;
  if (stage_ == Stage::adding) alter_nodes(Request::kAdd, Stage::idle);
  return now + kErrorPause;
}

void FinalOutage::watch_failure() {
  const bool of_rack = world_.scenario.outage == Outage::rack_fails;
  const Nanos delay = world_.scenario.balance_delay;
  const Nanos elapsed = world_.clock.now() - began_at_;
  const std::size_t replicas = replicas_of_victims();
  // The margin allows for the drift of the controller's clock.
  if (replicas < replicas_before_ && (of_rack || elapsed < delay * 9 / 10)) {
    world_.model.fail(fmt::format("a failed {} is replaced after {} ms", of_rack ? "rack" : "node",
                                  elapsed / kMillisecond));
  }
  const auto moves = [](const auto& entry) { return entry.second.moving(); };
  const bool is_rebuilt = replicas == 0 && std::ranges::none_of(catalog().placements(), moves);
  if (of_rack ? elapsed < delay + 2 * kSecond : !is_rebuilt) return;
  for (const Host* const host : victims_) faults_.release(*host);
  stage_ = Stage::idle;
}

void FinalOutage::alter_nodes(std::int8_t action, Stage next) {
  asking_ = true;
  call_alter_nodes(*any_link(), action, victims_.front()->number(), kCallTimeout,
                   [this, next](const ByteView* body) {
                     asking_ = false;
                     next_ = loop_->now() + kErrorPause;
                     if (body == nullptr) return;
                     const Reply<wire::AlterNodesResponse> answer(*body, kAlterNodesVersion);
                     if (!answer) return world_.model.fail(name_ + ": malformed response");
                     world_.trace.event(name_, "alters the nodes: {} {}", wire::to_string(answer->error_code),
                                        answer->error_message);
                     if (answer->error_code == wire::ErrorCode::none) stage_ = next;
                   });
}

const catalog::Catalog& FinalOutage::catalog() const {
  return witness_->shards().front()->broker().context().cluster().catalog();
}

std::size_t FinalOutage::replicas_of_victims() const {
  std::size_t replicas = 0;
  for (const auto& [group, placement] : catalog().placements()) {
    for (const Host* const host : victims_) replicas += placement.includes(host->node()) ? 1 : 0;
  }
  return replicas;
}

std::string FinalOutage::unfinished() const {
  switch (stage_) {
    case Stage::idle: return {};
    case Stage::down: return "a failed node still has replicas";
    case Stage::removing:
    case Stage::draining: return "a removed node has not left the cluster";
    case Stage::adding: return "a removed node cannot be added again";
  }
  return {};
}

}  // namespace esc::escsim
