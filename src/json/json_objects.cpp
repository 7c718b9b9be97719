#include "esc/json/json_objects.h"

#include <algorithm>
#include <utility>

namespace esc::json {

void JsonObjects::add(std::string_view part) {
  text_ += part;
  for (; seen_ < text_.size() && !broken_; ++seen_) {
    const char c = text_[seen_];
    if (escaped_) {
      escaped_ = false;
    } else if (quoted_) {
      escaped_ = c == '\\';
      quoted_ = c != '"';
    } else if (c == '{' || (c == '[' && depth_ > 0)) {
      ++depth_;
    } else if (depth_ > 0) {
      quoted_ = c == '"';
      if ((c == '}' || c == ']') && --depth_ == 0) whole_ = seen_ + 1;
    } else {
      broken_ = std::string_view(" \t\r\n").find(c) == std::string_view::npos;
    }
  }
  if (broken_) whole_ = text_.size();
}

std::string JsonObjects::take() {
  std::string objects = text_.substr(0, whole_);
  text_.erase(0, whole_);
  seen_ -= std::min(seen_, whole_);
  whole_ = 0;
  return objects;
}

std::string JsonObjects::take_rest() {
  seen_ = whole_ = 0;
  return std::exchange(text_, {});
}

}  // namespace esc::json
