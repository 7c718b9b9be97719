// Reads and writes event id files (docs/formats/ids.md). An event id is a client-supplied key by which
// records are deduplicated. Each time slice ("generation") of a partition's deduplication window has one
// file, <group>/ids/<partition>-<slice>.ids.
//
// A file is append-only, has no header and stores 24 bytes per id. The checkpoint holds its valid length and
// checksum. Files are written before each checkpoint, read to distinguish a duplicate from a hash collision,
// and removed once no checkpoint references them.
//
// Threading: the Raft group's CPU core. Only the recovery functions block. Memory: a 1 MiB block cache, the
// unwritten ids and the lookups of the current batch.
#pragma once

#include <sys/uio.h>

#include <array>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/dedup/window.h"
#include "esc/io/disk.h"

namespace esc::replica {

class IdFiles {
 public:
  // A run of ids that is queued for writing to one file.
  struct Part {
    PartitionId partition;
    dedup::Unflushed what;
  };
  using Done = void (*)(void* context, Errc code);

  IdFiles(io::Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {
    for (Read& read : reads_) read.owner = this;
  }

  // Returns true if no I/O is in flight.
  [[nodiscard]] bool idle() const { return !writing_ && !removing_ && reads_in_flight_ == 0; }

  // --- writing -----------------------------------------------------------------------------------

  // Queues ids for the next write().
  void add(PartitionId partition, dedup::Unflushed what) { parts_.push_back({partition, std::move(what)}); }
  // Makes all queued ids durable and then calls `done`, immediately if there are none. Only one write() may
  // run at a time. After an error, the next write() retries the remaining ids.
  void write(Done done, void* context);
  void remove(PartitionId partition, std::uint64_t generation);

  // --- lookup ------------------------------------------------------------------------------------

  // Returns the event id entry at `place` if it is cached. Otherwise starts a disk read and returns null.
  const dedup::Entry* read(PartitionId partition, dedup::Place place);
  // Releases the lookup results once the current batch is processed or abandoned.
  void settle() { responses_.clear(); }
  // Returns and clears the last read error.
  [[nodiscard]] Errc take_read_error() { return std::exchange(read_error_, Errc::ok); }
  [[nodiscard]] std::uint64_t blocks_read() const { return blocks_read_; }

  // --- recovery, blocking ------------------------------------------------------------------------

  // Loads the ids into a window whose state was restored from the checkpoint.
  [[nodiscard]] Status load(io::Files& files, PartitionId partition, dedup::Window& window) const;
  // Finds the files that a crash left behind. Every file that is not listed in `named` counts as such a file.
  [[nodiscard]] Status find_orphan_files(io::Files& files, std::vector<std::string> named);
  // Removes the files that find_orphan_files() found. Call it at the end of recovery, so that a failed
  // startup deletes nothing.
  [[nodiscard]] Status remove_orphan_files(io::Files& files);

  [[nodiscard]] const std::string& directory() const { return directory_; }
  [[nodiscard]] static std::string name(PartitionId partition, std::uint64_t generation) {
    return std::to_string(partition.value()) + "-" + std::to_string(generation) + ".ids";
  }
  [[nodiscard]] std::string path(PartitionId partition, std::uint64_t generation) const {
    return directory_ + "/" + name(partition, generation);
  }

 private:
  static constexpr std::uint32_t kBlockEntries = 680;  // nearly 16 KiB
  static constexpr std::size_t kBlocksMax = 64;
  static constexpr std::size_t kReadsMax = 8;

  struct BlockKey {
    PartitionId partition;
    std::uint64_t generation = 0;
    std::uint32_t block = 0;
    auto operator<=>(const BlockKey&) const = default;
  };
  struct EntryKey {
    PartitionId partition;
    dedup::Place place;
    auto operator<=>(const EntryKey&) const = default;
    [[nodiscard]] BlockKey block() const {
      return {partition, place.generation, place.position / kBlockEntries};
    }
  };
  struct Block {
    BlockKey key;
    std::vector<dedup::Entry> entries;
  };
  enum class Step : std::uint8_t { open, transfer, sync, close, sync_directory };
  struct Read {
    IdFiles* owner = nullptr;
    bool busy = false;
    Step step = Step::open;
    BlockKey key;
    Errc error = Errc::ok;
    std::string path;
    io::DiskOp op;
    std::vector<dedup::Entry> entries;
  };

  [[nodiscard]] bool more_for_this_file() const;
  void write_step(Step step);
  void on_write_step();
  void finish_write(Errc code);
  void remove_next();
  void start_reads();
  void start_read(Read& read, const BlockKey& key);
  void on_read_step(Read& read);
  void finish_read(Read& read);

  io::Disk& disk_;
  std::string directory_;

  std::vector<std::string> orphans_;  // paths

  std::deque<Part> parts_;
  struct iovec piece_{};
  std::size_t written_ = 0;  // number of parts written to the open file
  bool writing_ = false;
  Step step_ = Step::open;
  Errc error_ = Errc::ok;
  std::string path_;
  io::DiskOp op_;
  io::FileHandle file_;
  Done done_ = nullptr;
  void* context_ = nullptr;

  std::deque<std::string> removals_;
  bool removing_ = false;
  io::DiskOp remove_op_;

  std::deque<Block> blocks_;  // newest last
  std::map<EntryKey, dedup::Entry> responses_;
  std::map<EntryKey, bool> wanted_;
  std::array<Read, kReadsMax> reads_;
  std::size_t reads_in_flight_ = 0;
  Errc read_error_ = Errc::ok;
  std::uint64_t blocks_read_ = 0;
};

}  // namespace esc::replica
