// The recorder's files, which docs/formats/flight.md describes. The oldest file is removed at a size limit.
//
// Threading: one thread appends, and any thread may read meanwhile.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "esc/base/result.h"
#include "esc/flight/core_recorder.h"

namespace esc::flight {

struct Block {
  std::uint64_t id = 0;  // tells a reader that it has seen the block in memory
  WallMs at = 0;         // no request of the block ended later
  std::vector<CountedBudget> counts{};
  std::vector<RecordedRequest> requests{};

  static void describe(auto& fields, auto& self) { fields(self.id, self.at, self.counts, self.requests); }
};

class Archive {
 public:
  static constexpr std::uint64_t kBytesMax = 96 * kMiB;

  explicit Archive(std::string directory, std::uint64_t bytes_max = kBytesMax)
      : directory_(std::move(directory)), bytes_max_(bytes_max) {}

  [[nodiscard]] Status append(const Block& block);
  // Visits the blocks with `at` in [from, to]. A damaged block ends its file. Returns the time of the oldest
  // block, or 0 if there is none.
  WallMs read(WallMs from, WallMs to, const std::function<void(Block&)>& visit) const;

 private:
  [[nodiscard]] std::vector<std::uint64_t> file_numbers() const;
  [[nodiscard]] std::string path_of(std::uint64_t number) const;
  void begin_file();

  std::string directory_;
  std::uint64_t bytes_max_;
  std::string current_;  // empty before the first append and after an error
  std::uint64_t current_bytes_ = 0;
};

}  // namespace esc::flight
