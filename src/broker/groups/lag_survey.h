// How far committed offsets are behind the ends of their partitions, asked of the cores that have these. This
// node has a replica of every partition: of one that is led elsewhere the end is what has arrived here, at
// most a heartbeat old.
//
// Seconds of lag: now minus the timestamp of the batch that holds the first record not consumed.
//
// Threading: `measure` and `done` on the core of the broker; between them items belong to other cores.
// Memory: of the pool that measure() gets, while it lasts: without it times are unknown.
#pragma once

#include <string>
#include <vector>

#include "../core/scatter.h"
#include "esc/base/ids.h"
#include "esc/broker/buffer_pool.h"
#include "esc/broker/core_context.h"
#include "esc/coord/state.h"
#include "esc/store/partition_log.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct LagItem {
  std::string topic;
  std::int32_t index = 0;
  coord::CommittedOffset committed;  // offset -1: none yet, so the lag counts from the log start offset
  // Answers; -1 is not known.
  PartitionId partition;
  RaftGroupId group;
  wire::ErrorCode code = wire::ErrorCode::none;
  Offset log_start{-1};
  Offset log_end{-1};
  std::int64_t lag_events = -1;
  std::int64_t lag_ms = -1;
  LagItem* next = nullptr;  // of the same core
};

// One item for each partition that has a committed offset or is assigned to a member, by topic and partition.
[[nodiscard]] std::vector<LagItem> lag_items(CoreContext& context, const coord::StoredGroup& group);

class LagSurvey {
 public:
  virtual ~LagSurvey() = default;
  LagSurvey() = default;
  LagSurvey(const LagSurvey&) = delete;
  LagSurvey& operator=(const LagSurvey&) = delete;

  // Answers `items`, then calls done(), perhaps inside this call. Batches larger than `batch_bytes_max` are
  // not read for their time.
  void measure(CoreContext& context, BufferPool& room, std::size_t batch_bytes_max);
  std::vector<LagItem> items;

 private:
  // The partitions of one core, one after the other.
  struct CorePart : Part<LagItem> {
    LagItem* cursor = nullptr;
    ByteSpan scratch;
    store::ReadOp read;
  };

  virtual void done() = 0;  // may delete this
  static void go_on(CorePart& part);
  [[nodiscard]] static bool look_at(CorePart& part, LagItem& item);
  static void read_file(CorePart& part, std::size_t bytes);
  static void on_read(store::ReadOp& read, Errc code);
  static void take_time(CorePart& part, LagItem& item, ByteView bytes);

  std::vector<CorePart> parts_;  // by core
  Gather gather_;
  BufferPool* room_ = nullptr;
};

}  // namespace esc::broker
