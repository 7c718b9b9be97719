#include "offsets_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "esc/base/quantity.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

using CsvRow = std::vector<std::string>;

constexpr std::size_t kQuotedCellBytesMax = 60;

// The index of each column in a row.
struct OffsetColumns {
  std::optional<std::size_t> group;
  std::size_t topic = 0;
  std::size_t partition = 1;
  std::size_t offset = 2;
  std::size_t count = 3;
};

CsvRow split_row(std::string_view line, char separator) {
  CsvRow cells(1);
  bool quoted = false;
  char previous = separator;
  for (const char c : line) {
    if (c == '"') {
      if (!quoted && previous == '"') cells.back() += c;
      quoted = !quoted;
    } else if (c != separator || quoted) {
      cells.back() += c;
    } else if (separator != ' ' || previous != ' ') {
      cells.emplace_back();
    }
    previous = c;
  }
  for (std::string& cell : cells) cell = std::string(strip_blanks(cell));
  while (!cells.empty() && cells.back().empty()) cells.pop_back();
  return cells;
}

// Uses the first separator that results in an empty row or in enough columns.
CsvRow split_row(std::string_view line) {
  for (const char separator : {'\t', ';', ',', ' '}) {
    if (CsvRow cells = split_row(line, separator); cells.empty() || cells.size() >= 3) return cells;
  }
  return {std::string(line)};
}

std::optional<OffsetColumns> columns_of_header(const CsvRow& row) {
  const auto find = [&](std::string_view name) -> std::optional<std::size_t> {
    const auto found = std::ranges::find(row, name, lower_case);
    if (found == row.end()) return std::nullopt;
    return static_cast<std::size_t>(found - row.begin());
  };
  const auto topic = find("topic");
  const auto partition = find("partition");
  const auto offset = find("offset");
  if (!topic || !partition || !offset) return std::nullopt;
  return OffsetColumns{find("group"), *topic, *partition, *offset, row.size()};
}

// Adds the row's offset. Returns the error, or an empty string.
std::string add_offset_row(const CsvRow& row, const OffsetColumns& columns, std::string_view group,
                           PartitionOffsets& offsets) {
  const std::size_t last =
      std::max({columns.group.value_or(0), columns.topic, columns.partition, columns.offset});
  if (row.size() <= last || row.size() > columns.count || row[columns.topic].empty())
    return fmt::format(
        "expected {} columns that include the topic, partition and offset, as in orders,0,1500",
        columns.count);
  const auto invalid = [&](std::string_view name, std::size_t column) {
    return fmt::format("'{}' is not a valid {}. Write only digits, as in orders,0,1500",
                       shown(cut(row[column], kQuotedCellBytesMax)), name);
  };
  const std::int64_t index = parse_integer(row[columns.partition]).value_or(-1);
  if (index < 0 || index > INT32_MAX) return invalid("partition", columns.partition);
  const std::int64_t offset = parse_integer(row[columns.offset]).value_or(-1);
  if (offset < 0) return invalid("offset", columns.offset);
  if (columns.group && row[*columns.group] != group) return {};
  const TopicPartition partition{row[columns.topic], static_cast<std::int32_t>(index)};
  if (offsets.emplace(partition, offset).first->second == offset) return {};
  return fmt::format("an earlier line has another offset for {}. Remove one of the lines",
                     shown(partition.text()));
}

}  // namespace

Result<PartitionOffsets> parse_offsets_file(std::string_view saved, std::string_view group) {
  const auto decoded = decode_saved_text(saved);
  if (!decoded) return fail(Errc::invalid_argument, decoded.error());
  PartitionOffsets offsets;
  std::optional<OffsetColumns> columns;
  std::string_view rest = *decoded;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
    rest.remove_prefix(line.size());
    rest.remove_prefix(rest.starts_with("\r\n") ? 2 : rest.empty() ? 0 : 1);
    const CsvRow row = split_row(line);
    if (row.empty() || line.starts_with('#') || line.starts_with("sep=")) continue;  // Excel writes "sep=;"
    if (const auto named = columns_of_header(row)) {
      columns = named;
      continue;
    }
    if (!columns) columns = row.size() == 4 ? OffsetColumns{0, 1, 2, 3, 4} : OffsetColumns{};
    if (const std::string error = add_offset_row(row, *columns, group, offsets); !error.empty())
      return fail(Errc::invalid_argument, fmt::format("line {}: {}", number, error));
  }
  if (!offsets.empty()) return offsets;
  return fail(Errc::invalid_argument,
              fmt::format("the file has no offsets for consumer group {}. Write TOPIC,PARTITION,OFFSET or "
                          "GROUP,TOPIC,PARTITION,OFFSET in each line",
                          shown(group)));
}

}  // namespace esc::esctl
