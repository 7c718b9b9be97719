#include "esc/obs/recent_log.h"

namespace esc::obs {

void RecentLog::add(std::string_view line) {
  const std::scoped_lock lock(mutex_);
  bytes_ += lines_.emplace_back(line).size();
  for (; bytes_ > kBytesMax; lines_.pop_front()) bytes_ -= lines_.front().size();
}

std::string RecentLog::text() const {
  const std::scoped_lock lock(mutex_);
  std::string text;
  text.reserve(bytes_);
  for (const std::string& line : lines_) text += line;
  return text;
}

}  // namespace esc::obs
