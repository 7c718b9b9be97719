// The on-disk list of a WAL's segment files and its durable LSN. Without it, recovery would mistake a missing
// or outdated file for a shorter WAL. See docs/formats/wal.md, "List of files".
//
// A file is listed before its first frame is written and unlisted before it is deleted, so every listed file
// exists after a crash. Updates alternate between two blocks, so one of them is always intact.
//
// Only the core that owns the WAL uses the list, which needs one block of memory. read_file_list() and
// create_file_list() are blocking calls.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "aligned_memory.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"

namespace esc::wal {

struct ListedFiles {
  Lsn durable;                         // every frame up to this one was durable
  std::vector<std::uint64_t> numbers;  // segment file numbers, in the order they were added
};

[[nodiscard]] std::string file_list_path(const std::string& directory);
// Returns nullopt if the list is missing or invalid. Recovery can proceed without it.
[[nodiscard]] Result<std::optional<ListedFiles>> read_file_list(io::Files& files,
                                                                const std::string& directory);
[[nodiscard]] Status create_file_list(io::Files& files, const std::string& directory,
                                      const ListedFiles& listed);

// The list of an open WAL. It encodes updates for the file that create_file_list() created.
class FileList {
 public:
  explicit FileList(std::size_t files_max) { listed_.numbers.reserve(files_max); }
  void add(std::uint64_t number) { listed_.numbers.push_back(number); }
  void drop(std::uint64_t number) { std::erase(listed_.numbers, number); }
  [[nodiscard]] Lsn durable() const { return listed_.durable; }
  // Encodes the next block, to be written at offset(). The bytes stay valid until the next call.
  [[nodiscard]] ByteSpan seal(Lsn durable);
  [[nodiscard]] std::uint64_t offset() const { return sequence_ % 2 * kBlockBytes; }

 private:
  ListedFiles listed_;
  std::uint64_t sequence_ = 0;
  AlignedMemory block_{kBlockBytes};
};

}  // namespace esc::wal
