// The interface through which the leader of a Raft group participates in transactions. A transaction's branch
// consists of the records and consumer offsets that it writes to one Raft group. The leader appends them
// immediately and, in parallel, requests confirmation of the branch from the transaction coordinator.
// src/txn/README.md describes the protocol.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <array>
#include <expected>
#include <optional>
#include <vector>

#include "esc/base/result.h"
#include "esc/txn/message.h"

namespace esc::replica {

class Participant {
 public:
  virtual ~Participant() = default;

  // Returns true if the writer must wait for the producer's previous transaction to end in this Raft group.
  [[nodiscard]] virtual bool holds_up(const txn::Writer& writer) const = 0;
  // Returns the index of the entry that began the writer's branch, and appends that entry if necessary. Fails
  // with the errors of RaftGroup::append_command(), or with:
  //   timeout      holds_up() is true.
  //   stale_epoch  A newer producer epoch has fenced the writer.
  //   no_space     There are too many open or aborted transactions.
  [[nodiscard]] virtual std::expected<Index, Errc> enter(const txn::Writer& writer) = 0;
  // Returns the coordinator's response to the request to confirm a branch, or nullopt if there is no response
  // yet. `branch` is the index that enter() returned, and that entry must be committed. ErrorCode::none means
  // that the coordinator has accepted the branch as part of the transaction.
  [[nodiscard]] virtual std::optional<wire::ErrorCode> branch_status(std::int64_t producer,
                                                                     Index branch) const = 0;

  // Handles a message from a transaction coordinator. If this node cannot handle the message now, for example
  // because it is not the leader, it drops the message. Dropping is safe because the coordinator resends
  // unconfirmed decisions and the leader repeats unanswered requests.
  virtual void receive(const txn::Message& message) = 0;
  // Returns the messages to send to coordinators. Also tries again to append the abort markers for which the
  // Raft log had no space earlier.
  [[nodiscard]] virtual std::vector<txn::Message> take_messages(Nanos now) = 0;

  // The usage of one of the Raft group's transaction limits.
  struct Use {
    std::uint64_t used = 0;
    std::uint64_t maximum = 0;
    std::uint64_t rejections = 0;
    std::int64_t rejected = -1;  // producer id of the last rejected request
  };
  // One element per limit, in this order: the open transactions, and their event ids (record deduplication
  // keys).
  using Uses = std::array<Use, 2>;
  // Returns the usage of each transaction limit and resets the rejection counts.
  [[nodiscard]] virtual Uses take_uses() = 0;
  // Returns the producer id of the open transaction with the most event ids, or -1 if none is open. The
  // oldest transaction wins a tie.
  [[nodiscard]] virtual std::int64_t largest_open() const = 0;
};

}  // namespace esc::replica
