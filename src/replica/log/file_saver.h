// Replaces a file atomically and asynchronously. The saver writes a temporary file, syncs it, renames it and
// syncs the directory. The temporary file may exist between saves, either because of a crash or because
// reserve() created it.
//
// Threading: one CPU core, one save at a time. Errors: the callback receives the first error. Nothing is
// retried.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/io/disk.h"

namespace esc::replica {

class FileSaver {
 public:
  explicit FileSaver(io::Disk& disk) : disk_(disk) {}
  FileSaver(const FileSaver&) = delete;
  FileSaver& operator=(const FileSaver&) = delete;

  enum class Step : std::uint8_t {
    open,
    write,
    truncate,
    sync,
    close,
    rename,
    sync_directory,
    reserve_open,
    reserve,
    reserve_close,
  };

  [[nodiscard]] bool idle() const { return !busy_; }
  // Returns the reusable buffer that save() writes. Requires idle().
  [[nodiscard]] std::vector<std::byte>& contents() { return contents_; }
  // Starts a save. Requires idle(). `done` runs from the event loop, and ok means that the new contents are
  // durable.
  void save(const std::string& directory, std::string_view name, void (*done)(void* context, Errc),
            void* context);
  // Preallocates up to `bytes` bytes in the temporary file, so that the next save succeeds even if the disk
  // is full. Requires idle() and a previous save().
  void reserve(std::uint64_t bytes);
  // Returns the last step performed, or the step at which the save failed.
  [[nodiscard]] Step step() const { return step_; }

 private:
  void submit(Step step);
  void on_step_done();
  void on_reserve_step_done();
  void finish(Errc code);

  io::Disk& disk_;
  bool busy_ = false;
  Step step_ = Step::open;
  Errc error_ = Errc::ok;
  io::DiskOp op_;
  io::FileHandle file_;
  std::string directory_;
  std::string path_;
  std::string temporary_;
  std::uint64_t reserve_bytes_ = 0;
  std::vector<std::byte> contents_;
  void (*done_)(void* context, Errc) = nullptr;
  void* context_ = nullptr;
};

}  // namespace esc::replica
