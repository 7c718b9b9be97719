// The most recent lines of the server log, kept in memory for debug bundles.
//
// Threading: any thread, under a mutex. Data cores do not call it, because they only queue their lines.
#pragma once

#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

namespace esc::obs {

class RecentLog {
 public:
  static constexpr std::size_t kBytesMax = 256 * 1024;

  // Adds a line with its newline, and drops the oldest lines that no longer fit.
  void add(std::string_view line);
  // Returns the lines, oldest first.
  [[nodiscard]] std::string text() const;

 private:
  mutable std::mutex mutex_;
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;
};

}  // namespace esc::obs
