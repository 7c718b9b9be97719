#include "log_files.h"

#include <cerrno>
#include <utility>

namespace esc::store {

std::unique_ptr<Segment> LogFiles::new_segment(SegmentName name, std::uint32_t index_entries) {
  if (!std::exchange(indexed, true)) ++resources.indexed_logs();
  auto segment = std::make_unique<Segment>(resources.files(), resources.next_segment_number(), directory,
                                           name, options.index_interval_bytes);
  segment->index.reserve(index_entries);
  return segment;
}

void LogFiles::describe(const Segment& segment, std::uint64_t position, const std::string& what) {
  last_error = segment.path(".log") + " at byte " + std::to_string(position) + ": " + what;
}

Errc LogFiles::open_error(const Segment& segment, Errc error, int os_error, bool for_append) {
  if (os_error == EMFILE || os_error == ENFILE) {
    describe(segment, 0, "too many open files; raise the limit (LimitNOFILE, ulimit -n)");
    return for_append ? Errc::no_space : Errc::busy;
  }
  describe(segment, 0, "cannot be opened: " + std::string(to_string(error)));
  if (error == Errc::not_found) return Errc::corruption;  // the state names it, so it must exist
  return error == Errc::no_space ? Errc::no_space : Errc::io_error;
}

}  // namespace esc::store
