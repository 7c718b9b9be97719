// Publishes the statistics of this core's transaction coordinators as metrics.
#pragma once

#include <map>
#include <string>

#include "esc/obs/metrics.h"
#include "esc/txn/coordinator.h"

namespace esc::broker {

class TransactionMetrics {
 public:
  explicit TransactionMetrics(obs::Scope& scope)
      : scope_(scope),
        committed_(scope.counter("esc_transactions_committed_total", "Transactions that were committed.")),
        aborted_(scope.counter("esc_transactions_aborted_total",
                               "Transactions that were aborted for any reason.")),
        timed_out_(scope.counter("esc_transactions_timed_out_total",
                                 "Transactions that were aborted because they timed out.")) {}

  // Updates the metrics of one Raft group, at most once a second.
  void show(RaftGroupId group, const txn::Coordinator& coordinator, bool leading, Nanos now) {
    Shown& shown = groups_.try_emplace(group, scope_, group).first->second;
    if (now < shown.next) return;
    shown.next = now + kSecond;
    shown.open.set(static_cast<std::int64_t>(coordinator.open()));
    shown.oldest.set(coordinator.oldest_open_ms() / 1000);
    shown.ids.set(leading ? static_cast<std::int64_t>(coordinator.state().by_use().size()) : 0);
    const txn::Stats before = std::exchange(shown.counted, coordinator.stats());
    committed_.add(shown.counted.committed - before.committed);
    aborted_.add(shown.counted.aborted - before.aborted);
    timed_out_.add(shown.counted.timed_out - before.timed_out);
  }
  // Stops exporting the gauges of a Raft group until the next show().
  void hide(RaftGroupId group) {
    const auto found = groups_.find(group);
    if (found == groups_.end()) return;
    Shown& shown = found->second;
    for (obs::Gauge* const gauge : {&shown.open, &shown.oldest, &shown.ids}) gauge->set_unknown();
    shown.counted = {};
  }

 private:
  struct Shown {
    Shown(obs::Scope& scope, RaftGroupId group)
        : Shown(scope, {{"raft_group", std::to_string(group.value())}}) {}
    Shown(obs::Scope& scope, const obs::Labels& labels)
        : open(scope.gauge("esc_transactions_open", "Open transactions that this node coordinates.", labels)),
          oldest(scope.gauge("esc_transaction_oldest_open_seconds",
                             "Age of the oldest open transaction that this node coordinates.", labels)),
          ids(scope.gauge("esc_transactional_ids", "Transactional ids that this node coordinates.", labels)) {
    }
    obs::Gauge& open;
    obs::Gauge& oldest;
    obs::Gauge& ids;
    txn::Stats counted;
    Nanos next = 0;
  };

  obs::Scope& scope_;
  obs::Counter& committed_;
  obs::Counter& aborted_;
  obs::Counter& timed_out_;
  std::map<RaftGroupId, Shown> groups_;
};

}  // namespace esc::broker
