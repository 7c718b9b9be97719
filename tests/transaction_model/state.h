// A model checker for the transaction protocol, which explores every interleaving within small bounds. Change
// the model before changing the protocol. This file defines the state, protocol.cpp the transitions, and
// checks.cpp the invariants.
//
// The model has one transactional id with one producer id. Two producers initialize it in either order, and
// the first continues as a zombie. Raft group 0 hosts the coordinator, "C". Raft groups 0, 1 and 2 have one
// partition each. A transaction writes a record to each of two partitions. A pending offset commit behaves
// like an uncommitted record, so it is not modeled separately.
//
// The network may lose, delay or duplicate any message. However, C reads a request only once per connection,
// and a client retries on a new connection. The state is the committed Raft log, so an entry is either
// present or lost. A leader validates against the entries that it has appended, and responds when they are
// committed.
//
// The model omits compaction, retention, event ids, checkpoints (except for one injected bug), multiple
// records per partition, and the new producer id after epoch 32766. Clients that keep their epoch after a
// batch without a response (kafkajs, aiokafka) count as a bug. Kafka fails with them too, because a late
// batch is committed with the next transaction. Their acknowledged commits must still be visible (see
// Bounds::keeps_epoch).
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <cstring>
#include <type_traits>

#include "esc/base/assert.h"

namespace esc::transaction_model {

using u8 = std::uint8_t;
constexpr u8 small(int value) {
  return static_cast<u8>(value);
}
constexpr u8 bit(u8 group) {
  return small(1 << group);
}

inline constexpr u8 kAbort = 0;
inline constexpr u8 kCommit = 1;
inline constexpr u8 kNone = 255;
inline constexpr u8 kThisTerm = 0;  // of the leader that sent a join
inline constexpr u8 kOtherTerm = 1;
inline constexpr u8 kGroups = 3;
inline constexpr u8 kOfSecond = 7;  // the one transaction of producer 1; those of producer 0 count from 0

// A list without a heap. What is not in use is zero, so that equal states have equal bytes.
template <class Item, std::size_t kRoom>
struct Few {
  u8 size = 0;
  std::array<Item, kRoom> items{};

  Item* begin() { return items.data(); }
  Item* end() { return begin() + size; }
  const Item* begin() const { return items.data(); }
  const Item* end() const { return begin() + size; }
  void insert(Item* at, const Item& item) {
    ESC_ASSERT_MSG(size < kRoom, "the bounds are too wide for the model");
    std::copy_backward(at, end(), end() + 1);
    *at = item;
    ++size;
  }
  void add(const Item& item) { insert(end(), item); }
  void erase(Item* at) {
    std::copy(at + 1, end(), at);
    items[--size] = {};
  }
};

enum class Fate : u8 { open, aborting /* its marker is not written yet */, aborted, committed, marker };

struct Record {
  Fate fate = Fate::open;
  u8 epoch = 0;
  u8 after = 0;        // the last end that the group had applied when the transaction began here
  u8 transaction = 0;  // the writer, used only by the checks; for a marker, the first aborted offset
  u8 branch = 0;       // its index: where in the log the transaction began here
};

struct Partition {
  Few<Record, 12> log;
  u8 epoch = 0;  // of the producer
  u8 next_sequence = 0;
  u8 ended = 0;  // the last end of C that was applied: one number for each C, it outlives the producer
};

struct End {
  u8 number = 0;
  u8 epoch = 0;
  u8 next_epoch = 0;
  u8 verdict = 0;
  u8 waiting = 0;  // groups that have not confirmed
};

struct Coordinator {
  u8 epoch = 0;
  bool is_open = false;
  u8 groups = 0;
  u8 again = kNone;  // the epoch whose owner may repeat its last request
  u8 verdict = 0;    // how that transaction ended
  u8 ends = 0;       // counts them
  Few<End, 8> unconfirmed;
  u8 connection = 0;  // the newest that has spoken for the id
};

enum class Phase : u8 { initialising, working, ending, renewing, gone };
enum class Batches : u8 { unsent, sent, in_doubt };

struct Producer {
  Phase phase = Phase::initialising;
  u8 epoch = 0;
  u8 transaction = 0;
  Batches batches = Batches::unsent;
  u8 connection = 0;
  std::array<u8, kGroups> sequence{};
};

enum class Kind : u8 {
  init,       // producer
  init_ok,    // producer, epoch
  renew,      // producer, epoch: InitProducerId with id and epoch
  renew_ok,   // producer, epoch, next epoch
  add,        // transaction, epoch, connection: AddPartitionsToTxn
  add_ok,     // transaction
  produce,    // transaction, group, epoch, sequence; for its answer see Protocol::answered
  end_txn,    // transaction, epoch, verdict, connection
  end_ok,     // transaction, verdict, next epoch, connection
  end_wrong,  // transaction
  fenced,     // transaction
  join,       // group, epoch, share, term: between groups, as is what follows
  joined,     // group, epoch, share
  over,       // group, epoch, share, term
  txn_end,    // group, epoch, next epoch, verdict, number
  confirm,    // group, number
  none,       // group: for the report of what is no message
};

struct Message {
  Kind kind = Kind::init;
  u8 a = 0;
  u8 b = 0;
  u8 c = 0;
  u8 d = 0;
  u8 e = 0;
  friend auto operator<=>(const Message&, const Message&) = default;
};

// Sorted, each once.
struct Network : Few<Message, 64> {
  [[nodiscard]] bool has(Message message) const { return std::binary_search(begin(), end(), message); }
  void send(Message message) {
    Message* const at = std::lower_bound(begin(), end(), message);
    if (at == end() || *at != message) insert(at, message);
  }
  void take(Message message) { erase(std::lower_bound(begin(), end(), message)); }
};

struct State {
  Coordinator c;
  std::array<Partition, kGroups> partitions{};
  std::array<Producer, 2> producers{};
  u8 faults = 0;  // that are left
  u8 timeouts = 0;
  Network net;
};
static_assert(std::has_unique_object_representations_v<State>, "hashed and compared as bytes");

[[nodiscard]] inline bool same(const State& one, const State& other) {
  return std::memcmp(&one, &other, sizeof one) == 0;
}

}  // namespace esc::transaction_model
