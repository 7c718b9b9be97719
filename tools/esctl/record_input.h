// Converts the options and input lines of `esctl topic produce` to records. esctl(1) documents the formats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/result.h"

namespace esc::esctl {

using NullableText = std::optional<std::string>;

struct NewRecord {
  NullableText key{};
  NullableText value{};
  std::vector<std::pair<std::string, NullableText>> headers{};
  std::optional<std::int32_t> partition{};  // chosen by the producer if unset
  std::optional<std::int64_t> timestamp{};  // the current time if unset
  std::size_t line = 0;                     // the number of the input line, or 0
};

struct RecordOptions {
  NullableText key{};
  NullableText value{};
  std::vector<std::string> headers{};  // NAME=VALUE, or NAME for a null value
  std::optional<std::int32_t> partition{};
  bool base64 = false;  // keys, values and header values are given in base64
  // The remaining options describe input lines.
  bool json = false;
  std::string key_separator{};  // empty if a line has no key
  bool empty_as_null = false;
  bool repartition = false;  // ignore the partition in a JSON line
};

// Returns the record that the options alone describe.
[[nodiscard]] Result<NewRecord> record_from_options(const RecordOptions& options);
// Adds the content of a line to `record`, which is a copy of the result of record_from_options().
[[nodiscard]] Status parse_record_line(std::string_view line, const RecordOptions& options,
                                       NewRecord& record);

}  // namespace esc::esctl
