// Measures consumer lag by querying the cores that own the partitions. A follower's end offset is at most one
// heartbeat old. The leader measures the partitions of a Raft group that has been moved (lag_service.h),
// because this node may lack the replica or may still be copying it.
//
// The time lag is the current time minus the timestamp of the batch with the first unconsumed record.
//
// Threading: measure() and done() run on the broker's core, and other cores own the items in between. Memory:
// read buffers come from the pool passed to measure(). If it is exhausted, the time lag is unknown.
#pragma once

#include <string>
#include <vector>

#include "../core/scatter.h"
#include "esc/base/ids.h"
#include "esc/broker/buffer_pool.h"
#include "esc/broker/core_context.h"
#include "esc/coord/state.h"
#include "esc/peer/rpc.h"
#include "esc/replica/partition_reader.h"
#include "esc/wire/error_code.h"
#include "lag_messages.h"

namespace esc::broker {

// Larger batches are never read, so their time lag is unknown.
inline constexpr std::size_t kLagReadBytesMax = 2 * kMiB;

// One partition of a consumer group, with its measured lag.
struct LagItem : PartitionItem, MeasuredLag {
  std::string topic;
  std::int32_t index = 0;
  // If the consumer group has committed no offset for the partition, the offset is -1 and the lag counts from
  // the log start offset.
  coord::CommittedOffset committed;
  LagItem* next = nullptr;  // next item for the same core
};

// Returns an item for each partition that has a committed offset or is assigned to a member, sorted by topic
// and partition.
[[nodiscard]] std::vector<LagItem> lag_items(CoreContext& context, const coord::StoredGroup& group);

class LagSurvey {
 public:
  virtual ~LagSurvey() = default;
  LagSurvey() = default;
  LagSurvey(const LagSurvey&) = delete;
  LagSurvey& operator=(const LagSurvey&) = delete;

  // Fills in the results in `items` and then calls done(), possibly before returning. Measuring the time lag
  // requires reading the batch with the first unconsumed record. If that batch is larger than
  // `batch_bytes_max`, the item's time lag stays unknown.
  void measure(CoreContext& context, peer::Rpc& rpc, BufferPool& room, std::size_t batch_bytes_max);
  // Works like measure(), for items whose partition and Raft group are set and are local.
  void measure_locally(CoreContext& context, BufferPool& room, std::size_t batch_bytes_max);
  std::vector<LagItem> items;

 private:
  // The items of one core, which are measured sequentially.
  struct CorePart : Part<LagItem> {
    LagItem* cursor = nullptr;
    ByteSpan scratch;
    replica::PartitionRead read;
  };

  virtual void done() = 0;  // Called when all items are measured. The implementation may delete this object.
  void begin(BufferPool& room);
  // Starts the measurements of the items without an error.
  void send_to_cores(CoreContext& context, std::size_t batch_bytes_max);
  void ask_leader(peer::Rpc& rpc, std::vector<LagItem*> asked, std::size_t batch_bytes_max);
  static void run_part(CoreContext& owner, CorePart& part);
  static void go_on(CorePart& part);
  // Measures one item. Returns false if it has started an asynchronous file read.
  [[nodiscard]] static bool look_at(CorePart& part, LagItem& item);
  // Reads the first unconsumed batch of the item at the cursor. The result is as for look_at().
  [[nodiscard]] static bool read_batch(CorePart& part, std::size_t bytes);
  static void on_read(replica::PartitionRead& read, Errc code);
  // Evaluates the read, and repeats it if the batch did not fit. The result is as for look_at().
  [[nodiscard]] static bool take_time(CorePart& part);

  std::vector<CorePart> parts_;  // by core
  Gather gather_;
  BufferPool* room_ = nullptr;
};

}  // namespace esc::broker
