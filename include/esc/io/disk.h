// The disk interfaces. Disk runs asynchronous file operations, and Files provides blocking access for startup
// and offline tools.
//
// KernelLoop implements Disk with io_uring or with threads, and sim::SimDisk implements it for tests and the
// simulator. Higher layers depend only on this header.
//
// Threading: a Disk belongs to one core, on which submit() and all completions run.
//
// Errors: a failed operation sets `error`, and stores errno in `os_error` for use in messages.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"

namespace esc::io {

struct FileHandle {
  int fd = -1;
  bool direct = false;   // opened with O_DIRECT
  bool durable = false;  // also opened with O_DSYNC, as only the WAL is
  [[nodiscard]] bool valid() const { return fd >= 0; }
};

// Options for opening a file. `direct` means O_DIRECT, and `direct_dsync` means O_DIRECT|O_DSYNC. With either
// one, buffers, offsets and lengths must be aligned to kBlockBytes. With `direct_dsync`, a completed write is
// durable.
struct OpenFlags {
  bool write = false;
  bool create = false;     // create the file if it is missing (mode 0640)
  bool exclusive = false;  // with `create`, fail if the file exists
  bool direct = false;
  bool random = false;  // disable read-ahead
  bool direct_dsync = false;
};

// One asynchronous operation. The caller must keep it, and everything it points to, alive until `done` runs.
// The event loop calls `done` on the owning core, never from inside submit(). `done` may submit the same
// object again.
struct DiskOp {
  enum class Kind : std::uint8_t {
    open,   // opens `path` with `flags` and sets `file`
    close,  // closes `file`
    // Reads from `file` at `offset` into `buffer`. It fills the whole buffer unless the file ends first.
    read,
    write,  // writes all of `buffer` or `pieces` to `file` at `offset`, or fails
    // Calls fdatasync on `file`. If `uncached` is set, the operation then evicts `length` bytes, starting at
    // `offset`, from the page cache.
    sync_data,
    sync_range,  // starts write-back of `length` bytes at `offset`; does not make them durable
    truncate,    // sets the size of `file` to `length`
    allocate,    // allocates `length` bytes at `offset`, growing the file; new space reads as zeros
    punch,       // deallocates `length` bytes at `offset`, which then read as zeros
    rename,      // renames `path` to `path2`
    remove,      // removes the file `path`
    make_dir,    // creates the directory `path`; succeeds if it exists
    sync_dir,    // fsync on the directory `path`; makes creations, renames and removals durable
  };
  using Done = void (*)(DiskOp&);

  Kind kind = Kind::read;
  OpenFlags flags{};
  FileHandle file{};
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  // A hint to evict the data from the page cache once it is on disk. It applies to `write` and `sync_data`. A
  // write operation resets this flag to false if the kernel does not support uncached writes (RWF_DONTCACHE).
  bool uncached = false;
  ByteSpan buffer{};  // read target, or write source (not modified)
  // The data to write if `buffer` is empty. The list has at most IOV_MAX elements.
  std::span<const struct iovec> pieces{};
  const char* path = nullptr;  // NUL-terminated
  const char* path2 = nullptr;
  Done done = nullptr;
  void* context = nullptr;  // for the caller

  // The results of the operation. They are valid when `done` is called.
  Errc error = Errc::ok;
  int os_error = 0;
  std::uint64_t transferred = 0;

  // Private to the implementation while in flight.
  std::uint64_t progress = 0;
  DiskOp* next = nullptr;
  bool in_flight = false;
};

class Disk {
 public:
  virtual ~Disk() = default;
  // Queues the operation. The call never blocks or fails. If the kernel transfers only part of the data, the
  // implementation submits the rest automatically. Operations on the same file may complete in any order.
  virtual void submit(DiskOp& op) = 0;
  // Registers a memory region that holds the data for O_DIRECT writes. The kernel then pins the region once
  // instead of for every write. The call blocks for that time. Registration is a hint and may fail
  // silently if locked memory is limited.
  virtual void register_memory(ByteSpan region) = 0;
};

struct DirectoryEntry {
  std::string name;  // without the directory
  std::uint64_t bytes = 0;
  bool is_directory = false;
};

// Blocking file access for startup and offline tools. Error messages include the path.
//
// The kernel may still be executing the O_DIRECT writes of a process that was killed. When open() opens an
// existing file for writing, it waits until such writes have finished.
class Files {
 public:
  virtual ~Files() = default;
  [[nodiscard]] virtual Result<std::vector<DirectoryEntry>> list(
      const std::string& directory) = 0;  // sorted by name
  [[nodiscard]] virtual Status make_directories(const std::string& path) = 0;
  [[nodiscard]] virtual Result<FileHandle> open(const std::string& path, OpenFlags flags) = 0;
  virtual void close(FileHandle file) = 0;
  [[nodiscard]] virtual Result<std::uint64_t> size(FileHandle file) = 0;
  // Returns the number of bytes read, which is less than requested only at the end of the file.
  [[nodiscard]] virtual Result<std::uint64_t> read(FileHandle file, std::uint64_t offset, ByteSpan into) = 0;
  [[nodiscard]] virtual Status write(FileHandle file, std::uint64_t offset, ByteView from) = 0;
  [[nodiscard]] virtual Status truncate(FileHandle file, std::uint64_t bytes) = 0;
  [[nodiscard]] virtual Status sync(FileHandle file) = 0;
  [[nodiscard]] virtual Status sync_directory(const std::string& path) = 0;
  [[nodiscard]] virtual Status rename(const std::string& from, const std::string& to) = 0;
  [[nodiscard]] virtual Status remove(const std::string& path) = 0;
  // Removes an empty directory.
  [[nodiscard]] virtual Status remove_directory(const std::string& path) = 0;
  [[nodiscard]] virtual Result<bool> exists(const std::string& path) = 0;
};

// Replaces a file atomically. The function writes and syncs a temporary file, renames it, and syncs the
// directory. On success, the new contents are durable. After a crash, the file has either the old or the new
// contents. The call blocks.
[[nodiscard]] Status write_file_atomically(Files& files, const std::string& path, ByteView contents);
[[nodiscard]] Result<std::vector<std::byte>> read_whole_file(Files& files, const std::string& path,
                                                             std::uint64_t bytes_max);

}  // namespace esc::io
