// Formats the records that `esctl topic consume` prints. esctl(1) documents the formats.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/wire/record_batch.h"
#include "topic_partition.h"

namespace esc::esctl {

// A view of a record in a Fetch response.
struct FetchedRecord {
  const TopicPartition& partition;
  std::int64_t offset = 0;
  std::int64_t timestamp = wire::kNoTimestamp;
  wire::Record content;
};

class RecordFormat {
 public:
  // Parses "json" or a format string. For a terminal, the control characters in records are escaped.
  [[nodiscard]] static Result<RecordFormat> parse(std::string_view text, bool for_terminal);
  void append(std::string& out, const FetchedRecord& record) const;

 private:
  enum class Style : std::uint8_t { plain, hex, base64, iso };
  // Literal text, and the field that follows it.
  struct Piece {
    std::string text;
    char field = 0;  // the letter after '%', or 0 in the last piece
    Style style = Style::plain;
  };
  [[nodiscard]] static Result<Style> take_style(char field, std::string_view& text);
  void append_field(std::string& out, const Piece& piece, const FetchedRecord& record) const;
  void append_bytes(std::string& out, Style style, wire::NullableBytes bytes) const;

  std::vector<Piece> pieces_;  // empty for JSON
  bool for_terminal_ = false;
};

// Replaces \n, \r, \t, \0, \\ and \xHH. Any other backslash stays.
[[nodiscard]] std::string expand_escapes(std::string_view text);

// Returns the time in UTC, such as "2026-01-02T03:04:05.678Z", or "-" if it is negative.
[[nodiscard]] std::string iso_time(std::int64_t time_ms);

}  // namespace esc::esctl
