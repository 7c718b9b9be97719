// Buffers the output of a consumer, and tracks which offsets have been delivered. Bytes are delivered when
// they have been written to a file or terminal, or when the reader of a pipe has read them.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "topic_partition.h"

namespace esc::esctl {

class RecordOutput {
 public:
  // SIGPIPE must be ignored.
  explicit RecordOutput(int fd);

  // Returns the buffer to which the caller appends.
  [[nodiscard]] std::string& buffer() { return buffer_; }
  // Notes that the buffer ends with a complete record. Writes end at such positions where possible.
  void end_record() {
    if (record_ends_.empty() || record_ends_.back() != buffer_.size()) record_ends_.push_back(buffer_.size());
  }
  // Returns true if only a part of a record has been written.
  [[nodiscard]] bool within_record() const;
  // Notes that the partition may resume at `offset` once everything appended so far has been delivered.
  void mark(const TopicPartition& partition, std::int64_t offset);
  // Returns the marks that have been delivered since the last call.
  [[nodiscard]] PartitionOffsets take_delivered();

  // Writes a part of the buffer. It waits only briefly for a slow reader, so that the caller can send
  // heartbeats.
  void write_some();
  // Returns true if the buffer is empty and all marks have been delivered.
  [[nodiscard]] bool drained();
  // Returns true after a write error, or if the reader has closed the pipe. The latter is not an error.
  [[nodiscard]] bool closed() const { return closed_; }
  [[nodiscard]] const Status& status() const { return status_; }

 private:
  struct Mark {
    std::uint64_t position = 0;  // in the output
    PartitionOffsets::iterator partition;
    std::int64_t offset = 0;
  };
  void collect_marks();
  [[nodiscard]] std::size_t write_end() const;

  int fd_;
  bool is_pipe_ = false;
  bool may_block_ = false;
  bool closed_ = false;
  Status status_;
  std::string buffer_;
  std::uint64_t buffer_position_ = 0;     // of the buffer's first byte in the output
  std::size_t written_ = 0;               // the bytes of the buffer that have been written
  std::vector<std::size_t> record_ends_;  // in the buffer
  std::deque<Mark> marks_;
  PartitionOffsets delivered_;  // -1 if take_delivered() has returned the latest offset
};

}  // namespace esc::esctl
