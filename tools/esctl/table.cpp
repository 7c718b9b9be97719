#include "table.h"

#include <algorithm>

#include "esc/base/text.h"

namespace esc::esctl {

namespace {

// A longer cell moves the rest of its row only.
constexpr std::size_t kWidthMax = 60;
constexpr std::size_t kWrappedMin = 12;
constexpr std::string_view kBetween = "  ";

// Counts the code points of UTF-8 text.
std::size_t characters(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

void put_cell(std::string& line, std::string_view cell, std::size_t width, Table::Align align) {
  const std::size_t used = characters(cell);
  const std::string blanks(width > used ? width - used : 0, ' ');
  if (align == Table::Align::right) line += blanks;
  line += cell;
  if (align == Table::Align::left) line += blanks;
}

// Takes what fits from the front of the cell, whole words if there are any.
std::string_view take_line(std::string_view& cell, std::size_t width) {
  std::size_t end = 0;
  for (std::size_t used = 0; end < cell.size(); ++end) {
    const bool begins = (static_cast<unsigned char>(cell[end]) & 0xc0) != 0x80;
    if (begins && used++ == width) break;
  }
  std::size_t next = end;
  if (end < cell.size() && cell[end] != ' ') {
    const std::size_t blank = cell.substr(0, end).rfind(' ');
    if (blank != std::string_view::npos && blank > 0) end = next = blank;
  }
  while (next < cell.size() && cell[next] == ' ') ++next;
  const std::string_view line = cell.substr(0, end);
  cell.remove_prefix(next);
  return line;
}

std::size_t total(const std::vector<std::size_t>& widths) {
  std::size_t sum = 0;
  for (const std::size_t width : widths) sum += width == 0 ? 0 : width + kBetween.size();
  return sum == 0 ? 0 : sum - kBetween.size();
}

}  // namespace

void Table::add(std::vector<std::string> cells, Tone tone) {
  for (std::string& cell : cells) cell = shown(cell);
  rows_.push_back({std::move(cells), tone});
}

// 0: the column is left out.
std::vector<std::size_t> Table::widths(std::size_t width) const {
  std::vector<std::size_t> widths;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    std::size_t widest = columns_[i].title.size();
    for (const Row& row : rows_) {
      const std::size_t cell = characters(row.cells[i]);
      widest = std::max(widest, width == 0 ? std::min(cell, kWidthMax) : cell);
    }
    widths.push_back(widest);
  }
  for (std::size_t i = columns_.size(); width > 0 && i-- > 0 && total(widths) > width;)
    if (columns_[i].may_be_dropped) widths[i] = 0;
  while (width > 0 && total(widths) > width) {
    std::size_t widest = columns_.size();
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      const bool can_wrap =
          columns_[i].align == Align::left && widths[i] > std::max(kWrappedMin, columns_[i].title.size());
      if (can_wrap && (widest == columns_.size() || widths[i] > widths[widest])) widest = i;
    }
    if (widest == columns_.size()) break;
    --widths[widest];
  }
  return widths;
}

std::string Table::text(std::size_t width) const {
  const std::vector<std::size_t> columns = widths(width);
  std::string out;
  const auto put_row = [&](const std::vector<std::string>& cells, Tone tone) {
    std::vector<std::string_view> rest(cells.begin(), cells.end());
    do {
      std::string line;
      for (std::size_t i = 0; i < columns.size(); ++i) {
        if (columns[i] == 0) continue;
        if (!line.empty()) line += kBetween;
        const bool wraps = width > 0 && columns_[i].align == Align::left;
        const std::string_view cell = wraps ? take_line(rest[i], columns[i]) : std::exchange(rest[i], {});
        put_cell(line, cell, columns[i], columns_[i].align);
      }
      line.erase(line.find_last_not_of(' ') + 1);
      out += paint(line, tone) + "\n";
    } while (std::ranges::any_of(rest, [&](const auto& cell) {
      return !cell.empty() && columns[static_cast<std::size_t>(&cell - rest.data())] > 0;
    }));
  };
  std::vector<std::string> titles;
  for (const Column& column : columns_) titles.push_back(column.title);
  put_row(titles, Tone::plain);
  for (const Row& row : rows_) put_row(row.cells, row.tone);
  return out;
}

}  // namespace esc::esctl
