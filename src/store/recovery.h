// Loads a partition log from its checkpointed state and files, using blocking I/O. The LogParts must be newly
// constructed, and must be discarded after an error.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "log_parts.h"

namespace esc::store {

class Recovery {
 public:
  // `notes` receives a message for each unexpected file that recovery ignores.
  Recovery(io::Files& files, LogParts& log, const PartitionState& state, std::vector<std::string>& notes)
      : files_(files), log_(log), state_(state), notes_(notes) {}
  [[nodiscard]] Status run();

 private:
  [[nodiscard]] Status list_files();
  [[nodiscard]] Status find_segment(std::size_t at);
  [[nodiscard]] Status open_segment(std::size_t at, std::uint64_t file_bytes);
  [[nodiscard]] Status sort_rest();
  [[nodiscard]] bool left_behind(SegmentName name) const;
  [[nodiscard]] std::string path(SegmentName name) const;

  io::Files& files_;
  LogParts& log_;
  const PartitionState& state_;
  std::vector<std::string>& notes_;
  std::map<SegmentName, std::uint64_t> present_;  // segments found on disk, with their .log sizes
};

}  // namespace esc::store
