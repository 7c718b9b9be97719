// The part of one fetch request that concerns one core's groups. Two rounds: wait until enough is committed,
// then read into a buffer of the origin, from the tail in memory or the segment files.
//
// If the batches that a partition yields have no record for the client, a search finds the next batch that
// has one, and the read is repeated from there.
#pragma once

#include <span>
#include <vector>

#include "../core/scatter.h"
#include "esc/wire/api/fetch.h"

namespace esc::broker {

using AbortedRange = wire::FetchResponse::AbortedTransaction;

struct FetchItem {
  PartitionId partition;
  RaftGroupId group;
  Offset offset{0};
  std::int32_t leader_epoch = -1;  // as the client knows it, -1: unknown
  std::uint32_t bytes_max = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  Offset high_watermark{-1};
  Offset last_stable{-1};
  Offset log_start{-1};
  Offset until{-1};    // one of the first two: where this reader's records end
  Offset skip_to{-1};  // result of the search: no record for this reader lies before it; -1: no search
  ByteView records;
  std::span<const AbortedRange> aborted;  // that the records have a part of, in the request's memory
  std::uint32_t first_batch_bytes = 0;    // no records, because this first batch did not fit
  FetchItem* next = nullptr;              // of the same core
};

struct FetchCall;

// A read of one partition's files.
struct FetchRead {
  store::ReadOp op;
  FetchCall* call = nullptr;
  FetchItem* item = nullptr;  // null: idle
};

inline constexpr std::size_t kFetchReadsMax = 8;  // of one call, side by side
// The searches of one call end after so many bytes, so that the response arrives before the client's timeout.
// The response then has the last batches searched, and the client continues after them.
inline constexpr std::uint64_t kFetchSearchBytesMax = 64 * kMiB;

struct FetchCall : Part<FetchItem> {
  Request* request = nullptr;
  std::span<replica::FetchWaiter> waiters;  // one per item of this call
  std::uint64_t bytes_wanted = 0;           // before the wait ends
  replica::Readers reader = replica::Readers::of_uncommitted;
  // The wait. `parked` belongs to the owner's core; `out` to the origin's.
  std::uint64_t bytes_ready = 0;
  bool any_error = false;
  bool parked = false;
  bool hurried = false;  // an early end was asked for
  bool out = false;
  // The read.
  std::span<FetchRead> reads;  // at least one
  std::uint32_t reading = 0;   // of them
  bool starting = false;       // more of them, right now
  FetchItem* cursor = nullptr;
  ByteSpan buffer;
  std::uint32_t taken = 0;         // of the buffer, by the items before the cursor
  std::uint64_t bytes_read = 0;    // of records
  std::uint32_t bytes_needed = 0;  // the first batch is larger than the buffer: give me this much
  // The search, for the item at the cursor.
  ByteSpan scratch;    // from the response pool of the owner's core
  Offset search_from;  // the first offset that has not been searched
  std::uint64_t bytes_searched = 0;
  // Of `new`, for the origin to put into the request's memory; null: no item has any.
  std::vector<std::pair<FetchItem*, std::vector<AbortedRange>>>* aborted = nullptr;
};

// Ends a wait early. Travels separately, because the call itself is with the owner; comes back before the
// request may be forgotten.
struct EndWaitCall : Call {
  FetchCall* fetch = nullptr;
};

// Waits that ended inside a commit. Their calls are replied to in the next turn: only then may all waiters
// leave their partitions.
class EndedWaits {
 public:
  void add(FetchCall& call) { calls_.push_back(call); }
  std::uint32_t do_work(Router& router);

 private:
  IntrusiveList<Call> calls_;
};

// What a FetchCall runs on the owner's core.
void wait_for_records(Call& call, Broker& broker);
void read_records(Call& call, Broker& broker);
// What a EndWaitCall runs there.
void stop_waiting(Call& call, Broker& broker);
// Takes the call off the partitions it waits for.
void unpark(FetchCall& call);

}  // namespace esc::broker
