// What Raft groups tell each other about transactions (docs/formats/peer.md). A message goes to whoever leads
// its group. It may be lost, late or doubled: who needs an answer asks again.
//
//   the group that has a share             the group that coordinates
//     join ------------------------------->  "this producer writes here"
//          <------------------------ joined  the coordinator's log says so
//          <-------------------------- over  that transaction is not open: abort the share
//          <--------------------------- end  the decision, with its number
//     confirm ---------------------------->  the share's log has it
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/dedup/id.h"
#include "esc/wire/error_code.h"

namespace esc::txn {

inline constexpr FeatureLevel kSince{3};
inline constexpr Nanos kAskAgainAfter = 100 * kMillisecond;
// A request that meets the end of the transaction before waits this long for it.
inline constexpr Nanos kTimeout = 2 * kSecond;

// A producer id is the number of the group that gave it, and a count.
inline constexpr std::uint32_t kProducerCountBits = 40;
[[nodiscard]] constexpr RaftGroupId coordinator_of(std::int64_t producer) {
  return RaftGroupId(static_cast<std::uint32_t>(static_cast<std::uint64_t>(producer) >> kProducerCountBits));
}

// Stands for a transactional id in other groups: who may use one id cannot write in the name of another.
[[nodiscard]] inline dedup::Id hash_of(std::string_view id) {
  return dedup::make_id({}, as_bytes(id));
}

struct Owner {
  std::int64_t producer = -1;
  std::int16_t epoch = -1;
  bool operator==(const Owner&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.producer, self.epoch); }
};

// Who writes records or offsets in a transaction.
struct Writer {
  Owner owner;
  dedup::Id id;                 // hash_of() its transactional id
  bool second_version = false;  // KIP-890: it has not told the coordinator, and each transaction has an epoch
  [[nodiscard]] bool is(const Writer& other) const { return owner == other.owner && id == other.id; }
  static void describe(auto& fields, auto& self) {
    fields(self.owner, self.id.high, self.id.low, self.second_version);
  }
};

// Values are stored, and are the protocol: never renumber.
enum class Verdict : std::uint8_t { none = 0, abort = 1, commit = 2 };

struct Message {
  // `abort` is an operator's, and has only the owner.
  enum class Kind : std::uint8_t { join = 1, joined = 2, over = 3, end = 4, confirm = 5, abort = 6 };
  static constexpr std::size_t kPartitionsMax = 512;

  Kind kind = Kind::join;
  RaftGroupId group;  // that has the share
  Writer writer;
  // end, confirm: counts the ends of the coordinator. join: the last one that the group had when the share
  // began.
  std::uint64_t number = 0;
  Index branch{0};  // join, joined, over: the entry with which it began
  Term term{0};     // join, joined, over: which join, of which leader
  std::uint64_t question = 0;
  Verdict verdict = Verdict::none;               // end
  wire::ErrorCode code = wire::ErrorCode::none;  // over: what the producer is told
  std::vector<PartitionId> partitions{};         // join: for those who ask what is open

  [[nodiscard]] bool is_for_coordinator() const {
    return kind == Kind::join || kind == Kind::confirm || kind == Kind::abort;
  }
  [[nodiscard]] RaftGroupId to() const {
    return is_for_coordinator() ? coordinator_of(writer.owner.producer) : group;
  }
  static void describe(auto& fields, auto& self) {
    fields(self.kind, self.group, self.writer, self.number, self.branch, self.term, self.question,
           self.verdict, self.code, self.partitions);
  }
};

}  // namespace esc::txn
