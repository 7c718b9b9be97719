#include "esc/search/text_pattern.h"

#include <algorithm>
#include <utility>

#include "decode/formats.h"
#include "esc/base/text.h"
#include "esc/json/json_cursor.h"
#include "esc/json/json_string.h"

namespace esc::search {

namespace {

constexpr std::string_view kJsonPunctuation = "{}[],:";
constexpr std::size_t kFragmentWordsMax = 8;
constexpr std::size_t kBareHexDigitsMin = 8;  // fewer digits would match binary data by chance

std::string compact_json(std::string_view text) {
  const auto is_blank = [](char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; };
  std::string out;
  out.reserve(text.size());
  bool after_punctuation = false;
  for (const char c : text) {
    if (after_punctuation && is_blank(c)) continue;
    after_punctuation = kJsonPunctuation.contains(c);
    while (after_punctuation && !out.empty() && is_blank(out.back())) out.pop_back();
    out += c;
  }
  return out;
}

// A table row displays each run of whitespace as one space, and a search box turns each pasted line break
// into a space.
bool occurs_on_one_line(std::string_view text, std::string_view content) {
  const std::size_t space = text.find(' ');
  if (space == std::string_view::npos || !content.contains(text.substr(0, space)) ||
      !content.contains(text.substr(text.rfind(' ') + 1)))
    return false;
  if (content.contains('\n')) return collapse_whitespace(content).contains(collapse_whitespace(text));
  return (content.contains('\t') || content.contains("  ")) && collapse_whitespace(content).contains(text);
}

// Accepts the console's forms: 0xfffe, with an ellipsis if truncated, and the spaced digits of a hex dump.
std::string hex_digits_of(std::string_view text) {
  if (text.ends_with("...")) text.remove_suffix(3);
  const bool prefixed = text.starts_with("0x");
  std::string digits(text.substr(prefixed ? 2 : 0));
  std::erase(digits, ' ');
  if (!prefixed && digits.size() < kBareHexDigitsMin) return {};
  if (digits.find_first_not_of("0123456789abcdefABCDEF") != std::string::npos) return {};
  for (char& digit : digits) digit |= 0x20;
  return digits;
}

}  // namespace

TextPattern::TextPattern(std::string text) : text_(std::move(text)), hex_digits_(hex_digits_of(text_)) {
  if (text_.contains("\\x1b")) with_escape_ = typed(text_);
  const auto has_any = [this](std::string_view set) { return text_.find_first_of(set) != std::string::npos; };
  if (!has_any(kJsonPunctuation) || !has_any("\"{}[]\n")) return;
  compact_ = compact_json(text_);
  for (std::size_t at = 0; at < compact_.size() && words_.size() < kFragmentWordsMax;) {
    const std::size_t end = std::min(compact_.find_first_of("{}[],:\"", at), compact_.size());
    if (end > at) words_.push_back(compact_.substr(at, end - at));
    at = end + 1;
  }
}

bool TextPattern::occurs_in(DecodedRecord& record) const {
  if (occurs_in(record.key) || occurs_in(record.value)) return true;
  return std::ranges::any_of(record.headers(), [this](Payload& header) { return occurs_in(header); });
}

bool TextPattern::occurs_in(Payload& payload) const {
  if (payload.is_null()) return false;
  const std::string_view content = payload.content();
  if (occurs_in(content)) return true;
  if (content.data() != payload.raw().data() && payload.raw().contains(text_)) return true;
  return !hex_digits_.empty() && payload.decoded().format == Format::binary &&
         in_hex(content).contains(hex_digits_);
}

bool TextPattern::occurs_in(std::string_view content) const {
  if (content.contains(text_) || (!with_escape_.empty() && content.contains(with_escape_))) return true;
  if (occurs_on_one_line(text_, content)) return true;
  if (!json::starts_like_json(content)) return false;
  if (occurs_with_other_spacing(content)) return true;
  if (!content.contains('\\')) return false;
  const std::string plain = json::unescaped(content);
  return plain.contains(text_) || occurs_with_other_spacing(plain);
}

bool TextPattern::occurs_with_other_spacing(std::string_view json) const {
  return !compact_.empty() &&
         std::ranges::all_of(words_, [json](const std::string& word) { return json.contains(word); }) &&
         compact_json(json).contains(compact_);
}

}  // namespace esc::search
