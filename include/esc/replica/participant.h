// A group as a participant in transactions, while this node leads it. It takes a transaction's records and
// offsets at once, and asks the coordinator meanwhile whether they count. The protocol is in
// src/txn/README.md.
//
// Threading: the group's core.
#pragma once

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
  [[nodiscard]] virtual std::optional<wire::ErrorCode> standing(std::int64_t producer, Index share) const = 0;

  // From a coordinator. What cannot be done now is dropped: it comes again.
  virtual void receive(const txn::Message& message) = 0;
  // For coordinators. Also writes the markers that have found no room so far.
  [[nodiscard]] virtual std::vector<txn::Message> take_messages(Nanos now) = 0;
};

}  // namespace esc::replica
