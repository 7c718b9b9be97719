// A FetchCall is the part of a Fetch request that covers the partitions of one core. That core is called the
// owner, and the core of the client's connection is called the origin. The origin sends the call to the owner
// in two steps. In the first step, the owner waits until enough data is committed. In the second step, the
// owner reads batches into a buffer that the origin provides. They come from the segment files or from the
// tail cache, which keeps the newest batches in memory.
//
// A read may yield only batches without any record that is visible to the client. The owner then searches for
// the next batch with a visible record, and repeats the read from there.
#pragma once

#include <span>
#include <vector>

#include "../core/scatter.h"
#include "client_rack.h"
#include "esc/wire/api/fetch.h"

namespace esc::broker {

using AbortedRange = wire::FetchResponse::AbortedTransaction;

// A slot is the index of a partition in its fetch session.
inline constexpr std::uint32_t kNoSlot = UINT32_MAX;

// The part of a partition that a client requests.
struct FetchPosition {
  PartitionId partition;
  RaftGroupId group;
  Offset offset{0};
  std::int32_t leader_epoch = -1;  // sent by the client; -1 if unknown
  std::uint32_t bytes_max = 0;
};

// One partition of a Fetch request, with the result of reading it.
struct FetchItem : FetchPosition {
  [[nodiscard]] const FetchPosition& position() const { return *this; }
  // Returns true if the client must act on the response for this partition, so that the fetch must not wait.
  [[nodiscard]] bool declined() const { return code != wire::ErrorCode::none || read_replica != NodeId(0); }

  replica::RaftGroup* replica = nullptr;  // only the owner may use it
  std::uint32_t slot = kNoSlot;
  wire::ErrorCode code = wire::ErrorCode::none;
  // True if the first step found no records and the partition did not change during the wait. The second step
  // skips such an item.
  bool idle = false;
  NodeId read_replica{0};  // the node from which the client should fetch instead, if any
  Offset high_watermark{-1};
  Offset last_stable{-1};
  Offset log_start{-1};
  Offset until{-1};           // read limit: high_watermark, or last_stable for read_committed
  Offset skip_to{-1};         // the search found no visible record before this offset; -1 if not searched
  Offset first_event_id{-1};  // only with FetchCall::wants_dedup_window
  ByteView records;
  // The aborted transactions that overlap `records`. The array is in the request's memory.
  std::span<const AbortedRange> aborted;
  // The size of the first batch. It is set only if that batch was too large for the available buffer space.
  std::uint32_t first_batch_bytes = 0;
  FetchItem* next = nullptr;  // next item for the same core
};

struct CoreWatch;
struct FetchCall;
class Fetches;

// A read of one partition.
struct FetchRead {
  replica::PartitionRead op;
  FetchCall* call = nullptr;
  FetchItem* item = nullptr;  // null if this slot is idle
};

inline constexpr std::size_t kFetchReadsMax = 8;  // concurrent file reads per call
// The maximum number of bytes that a call scans in search of a visible record. The limit lets the response
// arrive before the client's timeout. At the limit, the response contains the batches that were scanned last,
// so the client's next Fetch starts after them.
inline constexpr std::uint64_t kFetchSearchBytesMax = 64 * kMiB;

struct FetchCall : Part<FetchItem, Fetches>, ListNode<FetchCall> {
  // Keeps the items without a replica, because the wait and the session must see their error.
  [[nodiscard]] bool resolve(const Router& router) {
    for (FetchItem* item = first; item != nullptr; item = item->next) resolve_item(router, *item);
    return true;
  }

  Request* request = nullptr;
  std::span<replica::FetchWaiter> waiters;  // one per item of this call; empty with a session
  CoreWatch* watch = nullptr;               // the session's waiters, or null without a session
  std::uint64_t bytes_wanted = 0;           // the wait ends when this many bytes are ready
  replica::Readers reader = replica::Readers::of_uncommitted;
  bool wants_dedup_window = false;
  ClientRack rack;
  // State of the wait for records.
  std::uint64_t bytes_ready = 0;
  bool any_declined = false;
  bool has_waited = false;
  std::uint32_t changed = kNoSlot;  // the head of the list of the session's changed partitions
  // True while the call waits on its partitions. Only the owner uses this field.
  bool parked = false;
  bool hurried = false;  // True if the origin has requested that the wait end early (see EndWaitCall).
  // True from when the origin sends the call for the first step until the owner replies. Only the origin uses
  // this field.
  bool out = false;
  // Read state.
  std::span<FetchRead> reads;  // for concurrent reads; empty if all items are idle
  std::uint32_t reading = 0;   // file reads in flight
  bool starting = false;       // true inside the loop that starts reads
  FetchItem* cursor = nullptr;
  ByteSpan buffer;
  std::uint32_t taken = 0;         // buffer bytes assigned to the items before the cursor
  std::uint64_t bytes_read = 0;    // total size of the batches read
  std::uint32_t bytes_needed = 0;  // buffer size required if the first batch did not fit
  // Search state for the item at the cursor.
  // The buffer that the search reads into. It comes from the response pool of the owner's core.
  ByteSpan scratch;
  Offset search_from;  // the first offset that has not been searched
  std::uint64_t bytes_searched = 0;
  // The aborted transactions of each item, or null if there are none. The owner allocates the list with
  // `new`. The origin copies it into the request's memory and deletes it.
  std::vector<std::pair<FetchItem*, std::vector<AbortedRange>>>* aborted = nullptr;
};

// Requests that the owner stop waiting for records. The origin cannot use the FetchCall for this, because the
// owner has exclusive access to it during the wait. The request must stay alive until the owner has replied
// to the EndWaitCall.
struct EndWaitCall : Call {
  FetchCall* fetch = nullptr;
};

// Runs the calls of Fetch requests on the owner's core.
class Fetches {
 public:
  Fetches(CoreContext& context, BufferPool& response_pool)
      : context_(context), response_pool_(response_pool) {}

  // Waits until enough data is committed. This is the first step of a FetchCall.
  void wait_for_records(FetchCall& call);
  // Reads the records into the call's buffer. This is the second step.
  void read_records(FetchCall& call);
  void stop_waiting(EndWaitCall& end);
  // Unregisters the waiters of a session and ends the wait of its FetchCall.
  void stop_watching(CoreWatch& watch);
  // Ends the call's wait in the next do_work(). It is not safe to unlink the call's `waiters` from their
  // partitions while a Raft group processes a commit.
  void end_wait_soon(FetchCall& call);
  std::uint32_t do_work();

  [[nodiscard]] CoreContext& context() { return context_; }
  [[nodiscard]] BufferPool& response_pool() { return response_pool_; }

 private:
  CoreContext& context_;
  BufferPool& response_pool_;
  IntrusiveList<FetchCall> ended_;
};

[[nodiscard]] inline replica::PartitionReader reader_of(const FetchItem& item) {
  return item.replica->reader(item.partition);
}
// Fills in the item's offsets, error and read replica. Returns the bytes that a read would find, up to
// `limit`.
std::uint64_t inspect_item(CoreContext& context, const FetchCall& call, FetchItem& item, std::uint64_t limit);

}  // namespace esc::broker
