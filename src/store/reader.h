// Reads and verifies whole batches from a partition log. A request usually takes one disk read, or more if
// the nearest index entry is far from the offset. Any number of reads may be in flight on the owning core.
#pragma once

#include "log_parts.h"

namespace esc::store {

class Reader {
 public:
  explicit Reader(LogParts& log);
  void read(ReadOp& op);
  // Returns how many bytes one read() at `from` would use in an unlimited buffer.
  [[nodiscard]] std::uint64_t readable_bytes(Offset from) const;

 private:
  // The file position and base offset of the batch where a scan for an offset starts.
  struct Place {
    std::uint64_t position;
    Offset batch;
    bool remembered;  // found in ReadPositions, so this batch contains the offset
  };
  [[nodiscard]] Place place_of(const Segment& segment, Offset offset) const;
  void begin(ReadOp& op, Segment& segment);
  [[nodiscard]] bool goes_direct(const ReadOp& op) const;
  void open(ReadOp& op);
  void opened(ReadOp& op, Errc error, int os_error);
  void continue_buffered(ReadOp& op, ByteView beginning);
  void submit(ReadOp& op);
  void read_piece(ReadOp& op);
  void piece_arrived(ReadOp& op);
  void arrived(ReadOp& op);
  void remember(const ReadOp& op, std::uint64_t position);
  void finish(ReadOp& op, Errc error);

  LogParts& log_;
};

}  // namespace esc::store
