// A group as a participant in transactions, while this node leads it. It takes a transaction's records and
// offsets at once, and asks the coordinator meanwhile whether they count. The protocol is in
// src/txn/README.md.
//
// Threading: the group's core.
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

  // Whether the producer's transaction before this one has yet to end here.
  [[nodiscard]] virtual bool holds_up(const txn::Writer& writer) const = 0;
  // The entry with which the writer's share began, now if need be. timeout: see holds_up(). stale_epoch: a
  // newer owner writes. no_space: too many transactions are open, or aborted. Else as Group::append_command.
  [[nodiscard]] virtual std::expected<Index, Errc> enter(const txn::Writer& writer) = 0;
  // What the coordinator says of that share, once it is committed. none: it belongs to the transaction.
  // Nothing: no word yet.
  [[nodiscard]] virtual std::optional<wire::ErrorCode> standing(std::int64_t producer,
                                                                Index branch) const = 0;

  // From a coordinator. What cannot be done now is dropped: it comes again.
  virtual void receive(const txn::Message& message) = 0;
  // For coordinators. Also writes the markers that have found no room so far.
  [[nodiscard]] virtual std::vector<txn::Message> take_messages(Nanos now) = 0;

  struct Use {
    std::uint64_t used = 0;
    std::uint64_t maximum = 0;  // 0: there is no limit
    std::uint64_t rejections = 0;
    std::int64_t rejected = -1;  // the producer id of the last one
  };
  using Uses = std::array<Use, 3>;  // open transactions, their event ids, aborted transactions
  // Resets the rejections.
  [[nodiscard]] virtual Uses take_uses() = 0;
  // The producer id whose open transaction has the most event ids, and among equals the oldest; -1: none.
  [[nodiscard]] virtual std::int64_t largest_open() const = 0;
};

}  // namespace esc::replica
