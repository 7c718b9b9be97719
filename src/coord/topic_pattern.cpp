#include "esc/coord/topic_pattern.h"

#include <re2/re2.h>

namespace esc::coord {
namespace {

// The memory limit for a compiled expression. RE2 rejects larger ones.
constexpr std::int64_t kMemoryMax = 1 << 20;

RE2::Options options() {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kMemoryMax);
  return options;
}

re2::StringPiece piece(std::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace

TopicPattern::TopicPattern(std::string_view text)
    : expression_(std::make_unique<RE2>(piece(text), options())) {}
TopicPattern::~TopicPattern() = default;
TopicPattern::TopicPattern(TopicPattern&&) noexcept = default;
TopicPattern& TopicPattern::operator=(TopicPattern&&) noexcept = default;

std::string TopicPattern::error() const {
  return expression_->ok() ? std::string() : expression_->error();
}

bool TopicPattern::matches(std::string_view topic) const {
  return expression_->ok() && RE2::FullMatch(piece(topic), *expression_);
}

}  // namespace esc::coord
