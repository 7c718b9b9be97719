// Converts the batches of a read_committed Fetch response into batches for the copy, which have no gaps, no
// producers and no transactions (docs/decisions/0071-mirrors.md). This code does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/base/units.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/compression.h"

namespace esc::mirror {

inline constexpr std::size_t kBatchBytesMax = 64 * kMiB;
// The largest gap that a mirror fills. It takes 32,768 fillers.
inline constexpr std::int64_t kGapMax = std::int64_t{1} << 44;

struct Converted {
  std::int64_t end = 0;  // the offset after the last converted batch
  // The source's leader epoch at `end`. It is -1 if compaction has changed the last batch, whose offsets may
  // then reach into a later epoch.
  std::int32_t epoch = -1;
  WallMs newest_timestamp = -1;
  bool has_gap = false;   // an offset has no record in the source, so compaction may have removed one
  std::string problem{};  // the reason why the batch at `end` cannot be copied, if there is one
};

class BatchConverter {
 public:
  // Appends the batches that continue a copy which ends at `end`. Stops before `out` grows much beyond
  // kBatchBytesMax.
  [[nodiscard]] Converted convert(const wire::FetchResponse::Partition& fetched, std::int64_t end,
                                  std::vector<std::byte>& out);

 private:
  // Appends the batch's records from `end` on. Returns ok if it has appended them, and not_found if there are
  // none.
  [[nodiscard]] Errc append_records(wire::BatchView batch, std::int64_t end, std::vector<std::byte>& out);
  [[nodiscard]] Errc rewrite(wire::BatchView batch, std::int64_t end, std::vector<std::byte>& out);

  wire::PlainRecords plain_;
};

}  // namespace esc::mirror
