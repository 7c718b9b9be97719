// The messages that Raft groups exchange about transactions (docs/formats/peer.md). A message goes to the
// current leader of the destination Raft group. It may be lost, delayed or duplicated, so a sender that needs
// a response retries.
//
// A transaction branch consists of the records and offsets that a transaction writes in one Raft group, which
// is called a participant.
//
//   participant            coordinator
//     join ----------------->           registers the branch
//          <----------------- joined    the registration is committed
//          <----------------- over      the transaction is not open, so the branch must abort
//          <----------------- end       the numbered decision to commit or abort
//     confirm -------------->           the participant's Raft log has the decision
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/dedup/id.h"
#include "esc/wire/error_code.h"

namespace esc::txn {

// The interval at which `join` and `end` messages are resent until a response arrives.
inline constexpr Nanos kTxnResendInterval = 100 * kMillisecond;
// The longest time that a request waits for the previous transaction to finish.
inline constexpr Nanos kTimeout = 2 * kSecond;

// The low bits of a producer id are a counter. The high bits identify the Raft group that issued the id.
inline constexpr std::uint32_t kProducerCountBits = 40;
[[nodiscard]] constexpr RaftGroupId coordinator_of(std::int64_t producer) {
  return RaftGroupId(static_cast<std::uint32_t>(static_cast<std::uint64_t>(producer) >> kProducerCountBits));
}

// Returns the hash that represents a transactional id in other Raft groups. The coordinator compares the hash
// in a `join` message with that of the producer's transactional id. A client that is authorized for one id
// therefore cannot write in a transaction of another id.
[[nodiscard]] inline dedup::Id hash_of(std::string_view id) {
  return dedup::make_id({}, as_bytes(id));
}

struct Owner {
  std::int64_t producer = -1;
  std::int16_t epoch = -1;
  bool operator==(const Owner&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.producer, self.epoch); }
};

// The producer that writes records or offsets in a transaction.
struct Writer {
  Owner owner;
  dedup::Id id;  // the result of hash_of() for the producer's transactional id
  // True for transaction version 2 (KIP-890), in which the producer does not register partitions with the
  // coordinator and each transaction has its own epoch.
  bool second_version = false;
  [[nodiscard]] bool is(const Writer& other) const { return owner == other.owner && id == other.id; }
  static void describe(auto& fields, auto& self) {
    fields(self.owner, self.id.high, self.id.low, self.second_version);
  }
};

// The values are stored on disk and sent between nodes. Never renumber them.
enum class Verdict : std::uint8_t { none = 0, abort = 1, commit = 2 };

struct Message {
  // `abort` is an operator's request to abort a transaction. It carries only writer.owner.
  enum class Kind : std::uint8_t { join = 1, joined = 2, over = 3, end = 4, confirm = 5, abort = 6 };
  static constexpr std::size_t kPartitionsMax = 512;

  Kind kind = Kind::join;
  RaftGroupId group;  // the participant
  Writer writer;
  // The sequence number that the coordinator has assigned to a decision. In `end` and `confirm` messages, it
  // identifies the decision that is delivered or confirmed. In a `join` message, it identifies the last
  // decision that the participant had received when the branch began.
  std::uint64_t number = 0;
  // The index in the participant's Raft log at which the branch began. It is set in `join`, `joined` and
  // `over` messages.
  Index branch{0};
  // The participant's Raft term when it sent the join. The response (joined or over) repeats the value.
  Term term{0};
  // The sequence number of the join. The response repeats it, so that the participant can ignore an outdated
  // rejection.
  std::uint64_t join_request_id = 0;
  Verdict verdict = Verdict::none;               // end only
  wire::ErrorCode code = wire::ErrorCode::none;  // In an `over` message, the error to return to the producer.
  // In a `join` message, the partitions of the branch. The coordinator lists them in DescribeTransactions.
  std::vector<PartitionId> partitions{};
  // In a `join` message, the Raft groups from which the participant descends by splits. In a `confirm`
  // message, the participant's child while the split is unfinished. describe() omits the field, because it
  // is encoded separately.
  std::vector<RaftGroupId> relatives{};

  [[nodiscard]] bool is_for_coordinator() const {
    return kind == Kind::join || kind == Kind::confirm || kind == Kind::abort;
  }
  [[nodiscard]] RaftGroupId to() const {
    return is_for_coordinator() ? coordinator_of(writer.owner.producer) : group;
  }
  static void describe(auto& fields, auto& self) {
    fields(self.kind, self.group, self.writer, self.number, self.branch, self.term, self.join_request_id,
           self.verdict, self.code, self.partitions);
  }
};

}  // namespace esc::txn
