// An in-memory file system that models which data survives a crash. SimDisk and SimFiles provide access to
// it.
//
// Each file has a visible image and a stable (durable) image. A write becomes stable when the file is synced,
// or immediately with direct_dsync. Creations, renames and removals become stable in order when their
// directory is synced, as in a journaling file system. New directories are stable immediately.
//
// In a power failure, each 512-byte sector of an unsynced write is independently persisted, lost or torn.
//
// The class is single-threaded. It is deterministic, because all random choices come from the given Prng.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/prng.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/io/disk_report.h"
#include "esc/sim/file_image.h"

namespace esc::sim {

inline constexpr std::uint64_t kSectorBytes = 512;

enum class CrashKind : std::uint8_t {
  power,  // power failure; unsynced writes and directory changes may be partly lost
  // SIGKILL. Written data stays visible but does not become stable. Direct writes in flight may complete much
  // later.
  process,
};

// An injected fault for operations of `kind` on paths that contain `path_part`. The first `skip` such
// operations succeed, and the next `count` fail with `os_error`.
struct Fault {
  io::DiskOp::Kind kind = io::DiskOp::Kind::write;
  std::string path_part;
  int os_error = 5;  // EIO
  std::uint64_t skip = 0;
  std::uint64_t count = UINT64_MAX;
};

class FileSystem {
 public:
  explicit FileSystem(Prng prng);
  ~FileSystem();
  FileSystem(const FileSystem&) = delete;
  FileSystem& operator=(const FileSystem&) = delete;

  // --- fault injection ---
  void inject(Fault fault) { faults_.push_back(std::move(fault)); }
  void clear_faults() { faults_.clear(); }
  // Allows `operations` more operations and then fails all others with EIO until heal(). This simulates a
  // crash inside blocking code, which the simulator cannot interrupt.
  void break_after(std::uint64_t operations) { fuse_ = operations; }
  [[nodiscard]] bool broken() const { return fuse_ == 0; }
  void heal() { fuse_ = UINT64_MAX; }
  // Returns the number of operations started so far.
  [[nodiscard]] std::uint64_t operations() const { return operations_; }
  // Limits the total size of all files. A write that would exceed it fails with ENOSPC.
  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  [[nodiscard]] std::uint64_t used_bytes() const;
  // Sets the size and the free space that the node sees, which are otherwise unknown. They limit no write.
  void report_space(io::DiskSpace space) { reported_space_ = space; }
  [[nodiscard]] io::DiskSpace reported_space() const { return reported_space_; }
  [[nodiscard]] std::size_t open_handles() const { return handles_.size(); }
  // Simulates bit rot by flipping bits of one byte in both images. Asserts that `offset` is inside the file.
  void corrupt(const std::string& path, std::uint64_t offset, std::uint8_t xor_mask);
  // Simulates a crash and invalidates all handles.
  void crash(CrashKind kind);
  // Simulates replacing the disk with an empty one. No file may be open.
  void wipe();
  // A snapshot of the stable contents. copy() takes it, and put_back() restores it while no file is open.
  struct Copy {
    std::map<std::string, FileImage> files;
    std::set<std::string> directories;
  };
  [[nodiscard]] Copy copy() const;
  void put_back(const Copy& copy);
  // Simulates a file system without O_DIRECT, on which opening with direct_dsync fails with EINVAL.
  void reject_direct(bool reject) { reject_direct_ = reject; }

  // --- operations for SimDisk and SimFiles; an int result is 0 or an errno ---
  //
  // Consumes a matching injected fault and returns its errno.
  [[nodiscard]] int fault_for(io::DiskOp::Kind kind, const std::string& path);
  [[nodiscard]] int open(const std::string& path, io::OpenFlags flags, io::FileHandle& file);
  // Completes the direct writes to this file that a killed process left in flight.
  void settle(int fd);
  int close(int fd);
  [[nodiscard]] const std::string& path_of(int fd) const;
  [[nodiscard]] int read(int fd, std::uint64_t offset, ByteSpan into, std::uint64_t& transferred) const;
  [[nodiscard]] int write(int fd, std::uint64_t offset, ByteView bytes);
  // Simulates a write that a crash interrupted. A random part of the data reaches the disk.
  void write_interrupted(int fd, std::uint64_t offset, ByteView bytes, CrashKind kind);
  [[nodiscard]] int truncate(int fd, std::uint64_t bytes);
  [[nodiscard]] int allocate(int fd, std::uint64_t offset, std::uint64_t length);
  [[nodiscard]] int punch(int fd, std::uint64_t offset, std::uint64_t length);
  [[nodiscard]] int sync(int fd);
  [[nodiscard]] int size(int fd, std::uint64_t& bytes) const;
  [[nodiscard]] int make_directory(const std::string& path);
  [[nodiscard]] int sync_directory(const std::string& path);
  [[nodiscard]] int rename(const std::string& from, const std::string& to);
  [[nodiscard]] int remove(const std::string& path);
  [[nodiscard]] int remove_directory(const std::string& path);
  [[nodiscard]] bool exists(const std::string& path) const;
  [[nodiscard]] int list(const std::string& directory, std::vector<io::DirectoryEntry>& entries) const;

 private:
  // A write or truncation that is not stable yet.
  struct Unstable {
    std::uint64_t offset = 0;
    std::vector<std::byte> bytes;
    bool truncation = false;  // if true, the file is truncated to `offset` bytes
  };
  struct Inode {
    FileImage seen;
    FileImage stable;
    std::vector<Unstable> unstable;
  };
  // An O_DIRECT write that was in flight when its process was killed. The write completes when operations()
  // reaches `at`.
  struct LateWrite {
    std::shared_ptr<Inode> inode;
    std::uint64_t offset = 0;
    std::vector<std::byte> bytes;
    std::uint64_t at = 0;
  };
  struct Handle {
    std::shared_ptr<Inode> inode;
    std::string path;
    io::OpenFlags flags;
  };
  // An unsynced directory change. It links `path` to `inode`, or unlinks `path` if `inode` is null. A rename
  // also unlinks `from`.
  struct NameChange {
    std::string directory;
    std::string path;
    std::string from;
    std::shared_ptr<Inode> inode;
  };
  using Names = std::map<std::string, std::shared_ptr<Inode>>;

  static void apply(Names& names, const NameChange& change);
  // Applies a late write to both the visible and the stable image.
  void land(const LateWrite& write);
  void change_names(NameChange change);
  void rename_directory(const std::string& from, const std::string& to);
  // Simulates a power failure by undoing a random number of the newest unsynced directory renames.
  void cut_directory_renames();
  // Applies a random subset of the write's sectors to `image`, some of them only partly.
  void scatter(FileImage& image, const Unstable& write);
  void cut_power(Inode& inode);
  // Simulates a power failure by keeping a random prefix of each directory's unsynced changes.
  void cut_names();
  [[nodiscard]] const Handle* handle(int fd) const;

  mutable Prng prng_;
  Names names_;
  Names stable_names_;
  std::deque<NameChange> name_changes_;
  std::set<std::string> directories_;
  std::vector<std::pair<std::string, std::string>> directory_renames_;  // unsynced; from and to
  std::map<int, Handle> handles_;
  std::vector<LateWrite> late_writes_;
  int next_fd_ = 1000;
  std::uint64_t capacity_ = UINT64_MAX;
  io::DiskSpace reported_space_;
  // The number of operations left before all fail; see break_after().
  std::uint64_t fuse_ = UINT64_MAX;
  std::uint64_t operations_ = 0;
  bool reject_direct_ = false;
  std::vector<Fault> faults_;
};

}  // namespace esc::sim
