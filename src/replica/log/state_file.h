// Writes and removes state files asynchronously. A state file is append-only and holds the key-value records
// of incremental checkpoints. Its name contains a number, the generation. The owner starts one operation at a
// time and polls idle().
//
// Threading: one CPU core.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "esc/io/disk.h"

namespace esc::replica {

class StateFile {
 public:
  StateFile(io::Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}
  StateFile(const StateFile&) = delete;
  StateFile& operator=(const StateFile&) = delete;

  [[nodiscard]] bool idle() const { return !busy_; }
  [[nodiscard]] bool is_open() const { return file_.valid(); }
  [[nodiscard]] bool has_error() const { return error_ != Errc::ok; }
  // Returns the first error since the last call.
  [[nodiscard]] Errc take_error() { return std::exchange(error_, Errc::ok); }

  // Writes `bytes` at `offset` and leaves the vector empty. The file stays open until close().
  void append(std::uint64_t generation, std::uint64_t offset, std::vector<std::byte>& bytes);
  // Makes the appended bytes and the name of the file durable.
  void close();
  // Removes a file. Errors are ignored because the next start removes leftover files.
  void remove(std::uint64_t generation);

 private:
  void submit(io::DiskOp::Kind kind);
  void on_done();

  io::Disk& disk_;
  std::string directory_;
  std::string path_;
  bool busy_ = false;
  Errc error_ = Errc::ok;
  io::DiskOp op_;
  io::FileHandle file_;
  std::uint64_t offset_ = 0;
  bool created_ = false;
  std::vector<std::byte> bytes_;
};

}  // namespace esc::replica
