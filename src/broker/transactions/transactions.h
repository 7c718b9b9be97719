// Passes transaction requests to the coordinators of this core, and returns their responses. A core has one
// txn::Coordinator for each of its Raft groups.
//
// This class also carries the messages between coordinators and transaction branches. A branch is the part of
// a transaction that one Raft group stores.
//
// Threading: the broker's core.
#pragma once

#include <functional>
#include <memory>

#include "../core/coordinator_table.h"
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
  return coordinator_group(id, context.options().first_groups());
}
// Sends the request to its transaction coordinator. `finish` receives the response on the calling core.
void ask_coordinator(CoreContext& context, txn::Request request,
                     std::function<void(const txn::Response&)> finish);

class Transactions {
 public:
  using Host = CoordinatorHost<txn::Coordinator>;

  Transactions(CoreContext& context, peer::Rpc& rpc, obs::Scope& metrics);

  [[nodiscard]] Host& host(RaftGroupId group) { return hosts_[group]; }
  [[nodiscard]] txn::Coordinator& of(RaftGroupId group) { return hosts_[group].coordinator(); }
  [[nodiscard]] wire::ErrorCode check(RaftGroupId group) { return hosts_.check(group); }
  void begin(TransactionCall& call);
  // Drops the coordinator of a replica that is destroyed.
  void forget(RaftGroupId group) {
    hosts_.erase(group);
    metrics_.hide(group);
  }

  // Sends the message to the leader of its destination Raft group, which may belong to any core.
  void send(const txn::Message& message);
  // Handles kServiceTransactions for a replica of this core.
  void on_messages(replica::RaftGroup& group, ByteView payload);

  std::uint32_t do_work(Nanos now);
  // Fails all waiting and future requests with NOT_COORDINATOR (16).
  void begin_shutdown() { do_work(context_.env().clock.now()); }

 private:
  [[nodiscard]] std::unique_ptr<Host> create_host(RaftGroupId group) const;
  // Appends pending commands to the Raft log and sends pending messages and responses.
  std::uint32_t flush(replica::RaftGroup& group, Host& host);
  void deliver(replica::RaftGroup& group, const txn::Message& message);

  CoreContext& context_;
  TransactionRouter transaction_router_;
  TransactionMetrics metrics_;
  CoordinatorTable<Host> hosts_;
};

}  // namespace esc::broker
