// Blocking helpers that name, list, create and read the segment files in a WAL directory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/logfmt/frame.h"
#include "esc/logfmt/scan.h"

namespace esc::wal {

inline constexpr std::string_view kTemporarySuffix = ".tmp";
// The name of the file list (see file_list.h). It looks like an unfinished segment so that release 0.1.0,
// which does not maintain the list, deletes it instead of leaving it outdated. Real segment numbers start at
// 1.
inline constexpr std::string_view kFileListName = "wal-00000000.seg.tmp";

// Returns a name such as "wal-00000017.seg".
[[nodiscard]] std::string segment_name(std::uint64_t number);
[[nodiscard]] std::optional<std::uint64_t> segment_number(std::string_view name);

struct SegmentPath {
  std::string name;
  std::string path;
  std::uint64_t number = 0;
  std::uint64_t bytes = 0;
};
// Segment files by number, and the temporary files that an interrupted creation left behind.
struct DirectoryListing {
  std::vector<SegmentPath> segments;
  std::vector<std::string> temporaries;  // paths
};
[[nodiscard]] Result<DirectoryListing> list_segments(io::Files& files, const std::string& directory);

// Creates a zero-filled segment under a temporary name, syncs and renames it, and syncs the directory.
// Removes the temporary file if writing fails.
[[nodiscard]] Status create_segment(io::Files& files, const std::string& directory,
                                    logfmt::SegmentHeader header);

// A segment file opened for reading.
class FileSource final : public logfmt::SegmentSource {
 public:
  [[nodiscard]] static Result<std::unique_ptr<FileSource>> open(io::Files& files, const std::string& path,
                                                                io::OpenFlags flags = {});
  ~FileSource() override { files_.close(file_); }
  FileSource(const FileSource&) = delete;
  FileSource& operator=(const FileSource&) = delete;
  Result<std::uint64_t> read(std::uint64_t offset, ByteSpan into) override {
    return files_.read(file_, offset, into);
  }

 private:
  FileSource(io::Files& files, io::FileHandle file) : files_(files), file_(file) {}
  io::Files& files_;
  io::FileHandle file_;
};

}  // namespace esc::wal
