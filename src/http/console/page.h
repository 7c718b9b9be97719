// Sorting and pagination for the console's lists. A page has at most `limit` rows whose names contain
// `filter` (ignoring case), starting at row `offset`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "../call.h"
#include "../names.h"
#include "esc/base/saved_text.h"
#include "esc/base/sorting.h"

namespace esc::http {

// The sort order of a list. For example, sort=bytes is ascending and sort=-bytes is descending.
struct RowOrder {
  std::string by{};
  bool falls = false;

  // Reads the parameter `sort`. `names` lists the valid columns, and the first one is the default.
  [[nodiscard]] static RowOrder in(Fields& query, const std::vector<std::string_view>& names) {
    const std::string wanted = query.text("sort").value_or(std::string(names.front()));
    RowOrder order{.by = wanted, .falls = wanted.starts_with('-')};
    if (order.falls) order.by.erase(0, 1);
    if (std::ranges::find(names, order.by) == names.end()) {
      std::string all;
      for (const std::string_view name : names) all += (all.empty() ? "" : ", ") + std::string(name);
      query.reject_field("sort", "must be one of " + all + "; add the prefix - for descending order");
    }
    return order;
  }
  // Sorts the rows by `key`. The sort is stable.
  template <class Row, class Key>
  void sort(std::vector<Row>& rows, Key key) const {
    if (falls) sort_by(rows, std::greater(), key);
    if (!falls) sort_by(rows, std::less(), key);
  }
};

struct Page {
  static constexpr std::int64_t kLimit = 50;
  static constexpr std::int64_t kLimitMax = 200;

  // Reads the parameters `filter`, `offset` and `limit`.
  [[nodiscard]] static Page in(Fields& query) {
    return {.filter = lower_case(query.text("filter").value_or("")),
            .offset = query.number("offset").value_or(0),
            .limit = std::min(query.number("limit", 1).value_or(kLimit), kLimitMax)};
  }
  // Reads and validates the parameters of a request that has only these three.
  [[nodiscard]] static Outcome<Page> wanted(const Call& call) {
    Fields query(call.query);
    Page page = in(query);
    if (const auto read = query.check(); !read) return std::unexpected(read.error());
    return page;
  }

  // Returns the rows of this page, and sets `found` to the number of all rows that match the filter.
  template <class Row>
  [[nodiscard]] std::vector<const Row*> of(const std::vector<Row>& rows, std::string Row::* name) {
    std::vector<const Row*> page;
    found = 0;
    for (const Row& row : rows) {
      if (!fits(row.*name)) continue;
      if (has(found)) page.push_back(&row);
      ++found;
    }
    return page;
  }
  // Returns true if the row with this zero-based index is on the page.
  [[nodiscard]] bool has(std::int64_t row) const { return row >= offset && row - offset < limit; }
  [[nodiscard]] bool fits(std::string_view name) const {
    return filter.empty() || lower_case(name).contains(filter);
  }

  std::string filter{};  // in lower case
  std::int64_t offset = 0;
  std::int64_t limit = kLimit;
  std::int64_t found = 0;
};

}  // namespace esc::http
