// Starts writeback of a segment's dirty pages as it grows, so that a checkpoint does not flush them all at
// once.
#pragma once

#include "log_parts.h"

namespace esc::store {

class WriteBack {
 public:
  explicit WriteBack(LogParts& log) : log_(log) {}
  // Starts writeback if the segment has grown enough. Errors are ignored, because the next sync reports them.
  void start(Segment& segment);
  [[nodiscard]] bool busy() const { return segment_ != nullptr; }

 private:
  void done();

  LogParts& log_;
  Segment* segment_ = nullptr;
  io::DiskOp op_{};
  detail::FileWaiter waiter_{};
};

}  // namespace esc::store
