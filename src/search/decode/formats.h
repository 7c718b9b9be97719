// Converters from binary formats to JSON, and the functions that they share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace esc::search {

inline constexpr int kFormatDepthMax = 32;

// Each converter returns one line of valid JSON, or nullopt if the bytes are not exactly one value.
[[nodiscard]] std::optional<std::string> message_pack_json(std::string_view bytes);
[[nodiscard]] std::optional<std::string> cbor_json(std::string_view bytes);
[[nodiscard]] std::optional<std::string> protobuf_json(std::string_view bytes, int depth = 0);

// Returns the strings of an Avro record on one line, separated by spaces.
[[nodiscard]] std::string avro_strings(std::string_view bytes);
// Replaces each run of whitespace with one space.
[[nodiscard]] std::string collapse_whitespace(std::string_view text);

// Reads binary data. After a failure, every read returns zero or no bytes.
class FormatReader {
 public:
  explicit FormatReader(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  void fail() {
    ok_ = false;
    rest_ = {};
  }

  std::string_view take(std::uint64_t size);
  // These functions read a big-endian integer of 1 to 8 bytes.
  std::uint64_t take_unsigned(unsigned size);
  std::int64_t take_signed(unsigned size);
  std::uint64_t take_varint();

 private:
  std::string_view rest_;
  bool ok_ = true;
};

// Returns the length of the longest prefix that is UTF-8 without control characters other than tab, line feed
// and carriage return.
[[nodiscard]] std::size_t printable_prefix(std::string_view bytes);
[[nodiscard]] inline bool is_printable(std::string_view bytes) {
  return printable_prefix(bytes) == bytes.size();
}

// Returns true if the magnitude suggests that the bits are a floating-point number and not an integer.
[[nodiscard]] bool is_plausible_float(double number);

// These functions return a JSON value. Bytes, times, NaN and infinity become strings.
[[nodiscard]] std::string string_literal(std::string_view printable);
[[nodiscard]] std::string hex_literal(std::string_view bytes);
[[nodiscard]] std::string float_literal(double number);
[[nodiscard]] std::string float_literal(float number);
[[nodiscard]] std::string time_literal(double seconds);

// Turns the JSON value at `begin`, the last one in `json`, into a member name and appends the colon. Returns
// false for an object or an array.
[[nodiscard]] bool finish_member_name(std::string& json, std::size_t begin);

}  // namespace esc::search
