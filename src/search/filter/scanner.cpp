#include "scanner.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "esc/base/saved_text.h"
#include "esc/json/json_string.h"
#include "expression.h"

namespace esc::search {

namespace {

using Symbols = std::span<const std::string_view>;

constexpr std::string_view kBlanks[] = {" ", "\t", "\n", "\r", "\u00a0", "\u202f", "\u3000"};
constexpr std::string_view kSignCharacters[] = {"=", "!", "<", ">", "≠", "≤", "≥"};
constexpr std::string_view kDelimiters[] = {"(", ")", "&&", "||"};
// Any mark of a group closes a typographic quote, because keyboards and languages pair them differently. An
// ASCII quote is closed only by itself.
constexpr std::string_view kDoubleQuotes[] = {"\"", "“", "”", "„", "«", "»"};
constexpr std::string_view kSingleQuotes[] = {"'", "‘", "’", "‚"};
constexpr std::string_view kBackquotes[] = {"`"};

// Returns the length of the symbol that `text` starts with, or 0.
std::size_t symbol_length(std::string_view text, Symbols symbols) {
  for (const std::string_view symbol : symbols) {
    if (!text.empty() && text.front() == symbol.front() && text.starts_with(symbol)) return symbol.size();
  }
  return 0;
}

}  // namespace

std::string FilterWord::text() const {
  return quoted ? json::unescaped(*quoted) : std::string(source);
}

std::optional<std::string> FilterWord::other_text() const {
  static const RE2 kSingleBackslash(R"((^|[^\\])\\[^\\"'])");
  static const RE2 kEscape(R"(\\(u[[:xdigit:]]{4}|[-+:/]))");
  if (!RE2::PartialMatch(re2_piece(source), quoted ? kSingleBackslash : kEscape)) return std::nullopt;
  return quoted ? std::string(*quoted) : json::unescaped(source);
}

bool FilterWord::is(std::string_view keyword) const {
  return equals_ignoring_case(source, keyword);
}

void FilterScanner::move_to(std::size_t at) {
  at_ = consumed_ = error_.empty() ? at : text_.size();
  while (const std::size_t blank = symbol_length(rest(), kBlanks)) at_ += blank;
}

bool FilterScanner::take(std::string_view symbol) {
  const bool found = rest().starts_with(symbol);
  if (found) move_to(at_ + symbol.size());
  return found;
}

bool FilterScanner::take_keyword(std::string_view keyword) {
  const FilterWord word{.source = rest().substr(0, keyword.size()), .at = at_};
  return word.is(keyword) && ends_word(word.end()) && take(word.source);
}

std::string_view FilterScanner::take_sign() {
  std::size_t size = 0;
  while (const std::size_t more = symbol_length(rest().substr(size), kSignCharacters)) size += more;
  if (rest().starts_with("=~") || rest().starts_with("!~")) size = 2;
  const std::string_view sign = rest().substr(0, size);
  if (size > 0) take(sign);
  return sign;
}

bool FilterScanner::ends_word(std::size_t at) const {
  const std::string_view text = text_.substr(at);
  return text.empty() || symbol_length(text, kBlanks) > 0 || symbol_length(text, kSignCharacters) > 0 ||
         symbol_length(text, kDelimiters) > 0;
}

std::optional<std::string_view> FilterScanner::pass_quoted(std::size_t& at) {
  for (const Symbols marks : {Symbols(kDoubleQuotes), Symbols(kSingleQuotes), Symbols(kBackquotes)}) {
    const std::size_t opening = symbol_length(text_.substr(at), marks);
    if (opening == 0) continue;
    const std::size_t begin = at + opening;
    for (std::size_t end = begin; end < text_.size(); end += text_[end] == '\\' ? 2 : 1) {
      const std::size_t closing = symbol_length(text_.substr(end), opening == 1 ? marks.first(1) : marks);
      if (closing == 0) continue;
      at = end + closing;
      return text_.substr(begin, end - begin);
    }
    fail("missing closing quotation mark", at);
  }
  return std::nullopt;
}

FilterWord FilterScanner::take_word(std::string_view stops) {
  FilterWord word{.at = at_};
  std::size_t end = at_;
  word.quoted = pass_quoted(end);
  while (error_.empty() && !ends_word(end) && !stops.contains(text_[end])) {
    word.quoted.reset();
    // The apostrophe in "don't" is not a quote, but the one in a['b c'] is.
    const bool opens = text_[end] == '"' || (end > word.at && text_[end - 1] == '[');
    if (!opens || !pass_quoted(end)) ++end;
  }
  word.source = text_.substr(word.at, end - word.at);
  if (!word.empty()) move_to(end);
  return word;
}

FilterWord FilterScanner::take_value() {
  FilterWord word = take_word();
  while (!word.empty() && !word.quoted && at_ == word.end()) {
    FilterScanner ahead = *this;
    if (!ahead.take("||") && !ahead.take("&&")) break;
    const FilterWord next = ahead.take_word();
    if (next.empty() || next.at != at_ + 2 || ahead.at_call() || !ahead.peek_sign().empty()) break;
    *this = ahead;
    word.source = since(word.at);
  }
  return word;
}

std::optional<std::string> FilterScanner::take_regex() {
  const std::string_view text = rest();
  if (!text.starts_with('/')) return std::nullopt;
  std::size_t slash = 1;
  while (slash < text.size() && text[slash] != '/') slash += text[slash] == '\\' ? 2 : 1;
  if (slash >= text.size()) return std::nullopt;
  const std::size_t end = std::min(text.find_first_not_of("gimsu", slash + 1), text.size());
  if (!ends_word(at_ + end)) return std::nullopt;
  std::string flags(text.substr(slash + 1, end - slash - 1));
  std::erase_if(flags, [](char flag) { return flag == 'g' || flag == 'u'; });  // these change nothing here
  move_to(at_ + end);
  return (flags.empty() ? flags : fmt::format("(?{})", flags)).append(text.substr(1, slash - 1));
}

void FilterScanner::fail(std::string_view why, std::size_t at) {
  if (!error_.empty()) return;
  const auto characters =
      std::ranges::count_if(text_.substr(0, at), [](char c) { return (c & 0xc0) != 0x80; });
  error_ = fmt::format("{} (at character {})", why, characters + 1);
  move_to(text_.size());
}

}  // namespace esc::search
