// Connects transaction requests to the Raft log. A core has one txn::Coordinator for each Raft group that it
// owns. A hash of the transactional id selects the Raft group, as for consumer groups.
//
//   request -> TransactionCall to the Raft group's core -> Coordinator -> Raft log -> commit
//           -> response -> the call returns to the request's core
//
// This class also carries the messages between coordinators and transaction branches. A branch is the part of
// a transaction that one Raft group stores.
//
// Threading: the broker's core.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "../groups/coordinators.h"
#include "esc/txn/coordinator.h"
#include "transaction_metrics.h"
#include "transaction_router.h"

namespace esc::broker {

struct TransactionCall : RaftGroupCall, RouterOwned {
  txn::Request request;
  txn::Response answer;
  std::function<void(const txn::Response&)> finish;
};

[[nodiscard]] inline RaftGroupId home_of_transactions(const CoreContext& context, std::string_view id) {
  return Coordinators::home(id, context.options().first_groups());
}
// Sends the request to its transaction coordinator. `finish` receives the response on the calling core.
void ask_coordinator(CoreContext& context, txn::Request request,
                     std::function<void(const txn::Response&)> finish);

class Transactions {
 public:
  Transactions(CoreContext& context, peer::Rpc& rpc, Coordinators& groups, obs::Scope& metrics);

  void on_group_added(replica::RaftGroup& group) { machine(group.id()).replica = &group; }
  void begin(TransactionCall& call);
  // Returns NONE if this node coordinates the transactional ids that map to the Raft group. Otherwise returns
  // the error code to send to the client.
  [[nodiscard]] wire::ErrorCode check(RaftGroupId group);
  // Returns the Raft group's coordinator. On a follower it has only the committed state.
  [[nodiscard]] txn::Coordinator& of(RaftGroupId group) { return machine(group).coordinator; }

  // Sends the message to the leader of its destination Raft group, which may belong to any core.
  void send(const txn::Message& message);
  // Handles kServiceTransactions for a replica of this core.
  void on_messages(RaftGroupId group, ByteView payload);

  // Applies a committed command. Returns false if the command is from a later release and is not understood.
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
  // Fails all waiting and future requests with NOT_COORDINATOR (16).
  void begin_shutdown() { do_work(context_.env().clock.now()); }

 private:
  struct Machine {
    replica::RaftGroup* replica = nullptr;  // null while the replica replays its WAL
    Term term;                              // the term in which this node leads, or 0 if it is not the leader
    txn::Coordinator coordinator;
  };
  [[nodiscard]] Machine& machine(RaftGroupId group);
  // Passes the current time and any leadership change to `machine.coordinator`. Returns true if this node is
  // now the active transaction coordinator for the Raft group.
  bool follow(Machine& machine);
  // Appends pending commands to the Raft log and sends pending messages and responses.
  std::uint32_t flush(Machine& machine);
  void deliver(Machine& target, const txn::Message& message);

  CoreContext& context_;
  Coordinators& groups_;
  TransactionRouter transaction_router_;
  TransactionMetrics metrics_;
  // The coordinators, indexed by Raft group. An element is null until this core knows that Raft group.
  std::vector<std::unique_ptr<Machine>> machines_;
};

}  // namespace esc::broker
