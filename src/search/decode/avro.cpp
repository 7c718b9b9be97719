// Finds the strings in an Avro record without its schema. A string is a zigzag-encoded length, followed by
// that many printable bytes.
#include <bit>

#include "formats.h"

namespace esc::search {

namespace {

constexpr std::size_t kAvroStringBytesMin = 3;  // shorter matches are usually parts of numbers
constexpr std::size_t kAvroNumberBytesMax = 8;
constexpr int kAvroStringsAheadMax = 8;

// Consumes the string at the start of `in`, whose bytes after the length must be printable. Returns an empty
// view if there is no string.
std::string_view take_avro_string(FormatReader& in) {
  const std::uint64_t zigzag = in.take_varint();
  const std::string_view text = in.take(zigzag / 2);
  const bool splits_character = !in.rest().empty() && (in.rest().front() & 0xc0) == 0x80;
  return zigzag % 2 != 0 || text.size() < kAvroStringBytesMin || splits_character ? std::string_view() : text;
}

// Returns the number of bytes that remain of `run` after the consecutive strings at its start.
std::size_t bytes_after_strings(std::string_view run) {
  FormatReader in(run);
  for (int i = 0; i < kAvroStringsAheadMax && !take_avro_string(in).empty(); ++i) run = in.rest();
  return run.size();
}

// Returns true if the bytes start with a double that has few decimal digits, such as a price.
bool starts_with_decimal(std::string_view bytes) {
  const auto number = std::bit_cast<double>(std::byteswap(FormatReader(bytes).take_unsigned(8)));
  return is_plausible_float(number) && float_literal(number).size() <= 10;
}

// A number before a string can resemble a length. The string then explains more of the printable run.
bool string_starts_later(std::string_view run) {
  const std::size_t left = bytes_after_strings(run);
  if (left == 0) return false;
  for (std::size_t skipped = 1; skipped <= kAvroNumberBytesMax && skipped < run.size(); ++skipped) {
    if (skipped > 1 && run[skipped - 1] != '@') continue;  // the last byte of a double from 2 to 131,072
    const std::size_t later = bytes_after_strings(run.substr(skipped));
    const bool has_string = later < run.size() - skipped;
    if (has_string && later < left && (later == 0 || left > kAvroNumberBytesMax)) return true;
  }
  return false;
}

}  // namespace

std::string avro_strings(std::string_view bytes) {
  std::string text;
  std::size_t run_end = 0;  // the end of the current run of printable bytes; each run is measured once
  for (std::size_t at = 0; at < bytes.size();) {
    if (bytes[at] != 0 && starts_with_decimal(bytes.substr(at))) {  // zeros can also be null fields
      at += kAvroNumberBytesMax;
      continue;
    }
    FormatReader length(bytes.substr(at));
    length.take_varint();
    const std::size_t begin = length.ok() ? bytes.size() - length.rest().size() : at;
    if (begin >= run_end) run_end = begin + printable_prefix(bytes.substr(begin));
    const std::string_view run = bytes.substr(at, run_end - at);
    FormatReader in(run);
    const std::string_view found = take_avro_string(in);
    if (found.empty() || starts_with_decimal(bytes.substr(begin)) ||
        (!starts_with_decimal(bytes.substr(begin + found.size())) && string_starts_later(run))) {
      ++at;
      continue;
    }
    text.append(text.empty() ? "" : " ").append(found);
    at = begin + found.size();
  }
  return collapse_whitespace(text);
}

}  // namespace esc::search
