// The simulated disk. SimDisk runs asynchronous operations with virtual latency, and SimFiles provides
// blocking access. Both operate on a FileSystem.
//
// An operation takes effect only when it completes, and operations may complete out of order. A crash drops
// all operations in flight without calling `done`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "esc/base/prng.h"
#include "esc/io/disk.h"
#include "esc/sim/clock.h"
#include "esc/sim/file_system.h"

namespace esc::sim {

struct DiskLatency {
  Nanos min = 50 * kMicrosecond;
  Nanos max = 400 * kMicrosecond;
};

class SimDisk final : public io::Disk {
 public:
  SimDisk(SimClock& clock, FileSystem& file_system, Prng prng, DiskLatency latency = {});
  ~SimDisk() override;

  void submit(io::DiskOp& op) override;
  void register_memory(ByteSpan) override {}

  // Delays completions until `until`. A non-empty `path_part` limits the stall to paths that contain it.
  void stall_until(Nanos until, std::string path_part = {}) {
    stalled_until_ = until;
    stalled_part_ = std::move(path_part);
  }
  // Drops the operations in flight and reports interrupted writes to the file system. The objects that
  // submitted the operations may then be destroyed. If several disks share one file system, call this
  // function on each disk and then call FileSystem::crash() once.
  void interrupt(CrashKind kind);
  // Simulates a power failure or a killed process by calling interrupt() and then FileSystem::crash().
  void crash(CrashKind kind);
  // Passes completed operations to `deliver` instead of calling `done`, so that an event loop can call `done`
  // in its next iteration.
  void set_deliver(std::function<void(io::DiskOp&)> deliver) { deliver_ = std::move(deliver); }
  [[nodiscard]] io::DiskSpace space() const { return file_system_.reported_space(); }
  [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }
  [[nodiscard]] std::uint64_t completed() const { return completed_; }

 private:
  struct InFlight {
    io::DiskOp* op = nullptr;
    bool write = false;
    int fd = -1;
    std::uint64_t offset = 0;
    std::vector<std::byte> bytes;  // copy of a write's data, which must survive a crash of the caller
  };
  void complete(std::uint64_t id);
  int perform(io::DiskOp& op, ByteView bytes);

  SimClock& clock_;
  FileSystem& file_system_;
  Prng prng_;
  DiskLatency latency_;
  Nanos stalled_until_ = 0;
  std::string stalled_part_;
  std::uint64_t next_id_ = 1;
  std::uint64_t completed_ = 0;
  std::map<std::uint64_t, InFlight> in_flight_;
  std::function<void(io::DiskOp&)> deliver_;
  // Scheduled events can outlive the disk, so they check this flag first.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

class SimFiles final : public io::Files {
 public:
  explicit SimFiles(FileSystem& file_system) : file_system_(file_system) {}
  Result<std::vector<io::DirectoryEntry>> list(const std::string& directory) override;
  Status make_directories(const std::string& path) override;
  Result<io::FileHandle> open(const std::string& path, io::OpenFlags flags) override;
  void close(io::FileHandle file) override { (void)file_system_.close(file.fd); }
  Result<std::uint64_t> size(io::FileHandle file) override;
  Result<std::uint64_t> read(io::FileHandle file, std::uint64_t offset, ByteSpan into) override;
  Status write(io::FileHandle file, std::uint64_t offset, ByteView from) override;
  Status truncate(io::FileHandle file, std::uint64_t bytes) override;
  Status sync(io::FileHandle file) override;
  Status sync_directory(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_directory(const std::string& path) override;
  Result<bool> exists(const std::string& path) override { return file_system_.exists(path); }

 private:
  FileSystem& file_system_;
};

}  // namespace esc::sim
