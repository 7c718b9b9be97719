// A FetchCall is the part of a Fetch request for the partitions of one core. The connection's core (the
// origin) sends it to that core (the owner) twice. The first call waits until enough data is committed. The
// second reads from the in-memory tail cache or the segment files into a buffer of the origin.
//
// If the batches read contain no record that is visible to the client, the owner searches for the next batch
// that does and repeats the read from there.
#pragma once

#include <span>
#include <vector>

#include "../core/scatter.h"
#include "esc/wire/api/fetch.h"

namespace esc::broker {

using AbortedRange = wire::FetchResponse::AbortedTransaction;

// One partition of a Fetch request, with the result of reading it.
struct FetchItem {
  PartitionId partition;
  RaftGroupId group;
  Offset offset{0};
  std::int32_t leader_epoch = -1;  // sent by the client; -1 if unknown
  std::uint32_t bytes_max = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  Offset high_watermark{-1};
  Offset last_stable{-1};
  Offset log_start{-1};
  Offset until{-1};    // read limit: high_watermark, or last_stable for read_committed
  Offset skip_to{-1};  // the search found no visible record before this offset; -1 if not searched
  ByteView records;
  std::span<const AbortedRange> aborted;  // overlapping `records`; in the request's memory
  std::uint32_t first_batch_bytes = 0;    // size of the first batch, if it did not fit
  FetchItem* next = nullptr;              // next item for the same core
};

struct FetchCall;

// A read of one partition's files.
struct FetchRead {
  store::ReadOp op;
  FetchCall* call = nullptr;
  FetchItem* item = nullptr;  // null if this slot is idle
};

inline constexpr std::size_t kFetchReadsMax = 8;  // concurrent file reads per call
// A call stops searching after this many bytes, so that the response arrives before the client's timeout. The
// response then contains the last batches searched, and the client continues after them.
inline constexpr std::uint64_t kFetchSearchBytesMax = 64 * kMiB;

struct FetchCall : Part<FetchItem> {
  Request* request = nullptr;
  std::span<replica::FetchWaiter> waiters;  // one per item of this call
  std::uint64_t bytes_wanted = 0;           // the wait ends when this many bytes are ready
  replica::Readers reader = replica::Readers::of_uncommitted;
  // State of the wait for records.
  std::uint64_t bytes_ready = 0;
  bool any_error = false;
  // True while the call waits on its partitions. Only the owner uses this field.
  bool parked = false;
  bool hurried = false;  // the origin has requested an early end
  // True while the origin awaits the reply to the wait. Only the origin uses this field.
  bool out = false;
  // Read state.
  std::span<FetchRead> reads;  // slots for file reads; at least one
  std::uint32_t reading = 0;   // file reads in flight
  bool starting = false;       // true inside the loop that starts reads
  FetchItem* cursor = nullptr;
  ByteSpan buffer;
  std::uint32_t taken = 0;         // buffer bytes assigned to the items before the cursor
  std::uint64_t bytes_read = 0;    // total size of the batches read
  std::uint32_t bytes_needed = 0;  // buffer size required if the first batch did not fit
  // Search state for the item at the cursor.
  ByteSpan scratch;    // from the response pool of the owner's core
  Offset search_from;  // the first offset that has not been searched
  std::uint64_t bytes_searched = 0;
  // The aborted transactions of each item, or null if there are none. The owner allocates the list with
  // `new`. The origin copies it into the request's memory and deletes it.
  std::vector<std::pair<FetchItem*, std::vector<AbortedRange>>>* aborted = nullptr;
};

// Ends a wait early. This is a separate call because the owner still holds the FetchCall. The request must
// stay alive until this call returns.
struct EndWaitCall : Call {
  FetchCall* fetch = nullptr;
};

// Collects calls whose wait ended during a commit and replies to them in the next event loop iteration, when
// it is safe to unlink all their waiters.
class EndedWaits {
 public:
  void add(FetchCall& call) { calls_.push_back(call); }
  std::uint32_t do_work(Router& router);

 private:
  IntrusiveList<Call> calls_;
};

// Waits until enough data is committed. This is the first step of a FetchCall and runs on the owner's core.
void wait_for_records(Call& call, Broker& broker);
// Reads the records into the call's buffer. This is the second step and also runs on the owner's core.
void read_records(Call& call, Broker& broker);
// Runs an EndWaitCall on the owner's core.
void stop_waiting(Call& call, Broker& broker);
// Removes the call's waiters from their partitions.
void unpark(FetchCall& call);

}  // namespace esc::broker
