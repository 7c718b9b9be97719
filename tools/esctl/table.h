// Formats a text table with a header and aligned columns. If it is too wide for the terminal, optional
// columns are dropped first, and then the widest cells are wrapped.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "terminal.h"

namespace esc::esctl {

class Table {
 public:
  enum class Align { left, right };
  struct Column {
    std::string title;
    Align align = Align::left;
    bool may_be_dropped = false;
  };

  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}
  // Adds a row with one cell per column. Cells may contain any characters.
  void add(std::vector<std::string> cells, Tone tone = Tone::plain);
  [[nodiscard]] bool empty() const { return rows_.empty(); }
  // Formats the table for standard output. Each line ends with a newline and has no trailing spaces.
  [[nodiscard]] std::string text() const { return text(line_width()); }
  // Formats the table to fit `width` characters if possible. A width of 0 means no limit.
  [[nodiscard]] std::string text(std::size_t width) const;

 private:
  struct Row {
    std::vector<std::string> cells;
    Tone tone = Tone::plain;
  };
  [[nodiscard]] std::vector<std::size_t> widths(std::size_t width) const;

  std::vector<Column> columns_;
  std::vector<Row> rows_;
};

}  // namespace esc::esctl
