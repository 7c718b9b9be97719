// Appends batches to a partition log with one vectored write per segment. The batches become visible only
// after all writes succeed, so a full disk leaves the partition log unchanged. Only one append runs at a
// time.
#pragma once

#include <memory>
#include <vector>

#include "log_parts.h"
#include "write_back.h"

namespace esc::store {

class Appender {
 public:
  explicit Appender(LogParts& log);

  void append(AppendOp& op);
  [[nodiscard]] bool busy() const { return op_ != nullptr; }
  [[nodiscard]] const WriteBack& write_back() const { return write_back_; }
  // Frees the cached last block (Segment::tail) of segments not written since the last sync, for use by
  // others.
  void give_up_tails();
  // Returns the segments created by an append that failed with no_space. The retry reuses them.
  [[nodiscard]] std::vector<std::unique_ptr<Segment>>& prepared() { return prepared_; }
  // Deletes all prepared segments except the first `kept`.
  void drop_prepared(std::size_t kept = 0);
  [[nodiscard]] const std::vector<std::unique_ptr<Segment>>& prepared() const { return prepared_; }

 private:
  void start();
  void next();
  void plan();
  [[nodiscard]] bool goes_direct() const;
  void return_buffer();
  void opened(Errc error, int os_error);
  void write();
  void allocate();
  void allocated();
  void written();
  void remember_tail();
  void roll(Offset base);
  void cut(Errc error, int os_error);
  void was_cut();
  void open_new(Offset base);
  void directory_made();
  void publish();
  void finish(Errc error);

  LogParts& log_;
  AppendOp* op_ = nullptr;
  std::size_t cursor_ = 0;  // the first batch that is not written
  std::size_t stride_ = 0;  // number of batches in the current write
  std::uint64_t stride_bytes_ = 0;
  Segment* segment_ = nullptr;
  Extent extent_;                                   // the segment's extent, including this append
  CachedFile* file_ = nullptr;                      // the segment's buffered or O_DIRECT file
  ByteSpan buffer_;                                 // empty unless the current write uses O_DIRECT
  std::vector<std::unique_ptr<Segment>> prepared_;  // not yet published
  std::size_t prepared_used_ = 0;
  WriteBack write_back_;
};

}  // namespace esc::store
