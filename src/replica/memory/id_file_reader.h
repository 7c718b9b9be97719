// Reads a run of entries from an event id file (id_files.h) without blocking.
//
// Threading: one CPU core, one read at a time.
#pragma once

#include <functional>
#include <string>

#include "esc/io/disk.h"

namespace esc::replica {

class IdFileReader {
 public:
  struct Read {
    std::string path;
    std::uint32_t position = 0;  // of the first entry
    ByteSpan buffer;
    bool sync = false;  // makes the file durable first
    // Receives whole entries in `buffer`. There are none after an error or at the end of the file.
    std::function<void(ByteView entries)> done;
  };

  explicit IdFileReader(io::Disk& disk) : disk_(disk) {}
  IdFileReader(const IdFileReader&) = delete;
  IdFileReader& operator=(const IdFileReader&) = delete;

  // Requires idle().
  void read(Read read);
  [[nodiscard]] bool idle() const { return read_.done == nullptr; }

 private:
  void submit(io::DiskOp::Kind kind);
  void on_step();

  io::Disk& disk_;
  Read read_;
  io::DiskOp op_;
  io::FileHandle file_;
  std::size_t bytes_ = 0;
};

}  // namespace esc::replica
