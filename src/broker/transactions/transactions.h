// The transactions of this core: one txn::Coordinator per Raft group it owns, between the log and the
// requests, and the messages between coordinators and the groups that have shares. A transactional id belongs
// to the Raft group that a hash of its name picks, as a consumer group does.
//
//   request -> TransactionCall to the group's core -> Coordinator -> command into the log -> committed
//           -> answer -> call returns to the request's core
//
// Threading: the core of the broker.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "../groups/coordinators.h"
#include "esc/txn/coordinator.h"
#include "transaction_metrics.h"
#include "transaction_router.h"

namespace esc::broker {

struct TransactionCall : Call {
  RaftGroupId group;
  txn::Request request;
  txn::Response answer;
  std::function<void(Broker& origin, const txn::Response&)> finish;
};

[[nodiscard]] inline RaftGroupId home_of_transactions(const CoreContext& context, std::string_view id) {
  return Coordinators::home(id, context.options().first_groups());
}
// `finish` runs on this core.
void ask_coordinator(CoreContext& context, txn::Request request,
                     std::function<void(Broker&, const txn::Response&)> finish);

class Transactions {
 public:
  Transactions(CoreContext& context, Coordinators& groups, obs::Scope& metrics);

  void begin(TransactionCall& call);
  // What a node says for an id of this Raft group: none where it is coordinated.
  [[nodiscard]] wire::ErrorCode check(RaftGroupId group);
  // On every member; only a leader's knows more than the committed log.
  [[nodiscard]] txn::Coordinator& of(RaftGroupId group) { return machine(group).coordinator; }

  // To whoever leads its group, from any core.
  void send(txn::Message message);
  void on_service(RaftGroupId group, ByteView payload);

  // --- the log ---
  // False: a command of a later release.
  [[nodiscard]] bool on_committed(RaftGroupId group, Index index, WallMs timestamp, ByteView command);
  void save(RaftGroupId group, std::vector<std::byte>& out) { machine(group).coordinator.save(out); }
  void begin_saving(RaftGroupId group, StateRecords& out, bool everything) {
    machine(group).coordinator.begin_saving(out, everything);
  }
  [[nodiscard]] bool save_some(RaftGroupId group) { return machine(group).coordinator.save_some(); }
  [[nodiscard]] Status load(RaftGroupId group, ByteView state) {
    return machine(group).coordinator.load(state);
  }

  std::uint32_t do_work(Nanos now);
  // Requests that wait are answered not_coordinator, and so is everything that comes later.
  void begin_shutdown() { do_work(context_.env().clock.now()); }

 private:
  struct Machine {
    RaftGroupId group;
    Term term;  // of our leadership; 0: not led here
    txn::Coordinator coordinator;
  };
  [[nodiscard]] Machine& machine(RaftGroupId group);
  // Follows the Raft group's leadership, and the time. False: it is not coordinated here.
  bool follow(Machine& machine);
  // Commands into the log, answers to their calls, messages on their way.
  std::uint32_t flush(Machine& machine);
  void deliver(const txn::Message& message);

  CoreContext& context_;
  Coordinators& groups_;
  TransactionRouter post_;
  TransactionMetrics metrics_;
  std::vector<std::unique_ptr<Machine>> machines_;  // by Raft group; null until the group is known here
};

}  // namespace esc::broker
