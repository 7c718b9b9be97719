// A page of a long list: what `filter` finds, in capitals or not, from `offset` on, at most `limit`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "../call.h"
#include "../names.h"
#include "esc/base/sorting.h"

namespace esc::http {

// The order of a list: sort=bytes, or sort=-bytes for the largest first.
struct RowOrder {
  std::string by{};
  bool falls = false;

  // The first of the names is the order that a list has without being asked.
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
  // `key` is what a row is sorted by. Rows with the same one stay as they are.
  template <class Row, class Key>
  void sort(std::vector<Row>& rows, Key key) const {
    if (falls) sort_by(rows, std::greater(), key);
    if (!falls) sort_by(rows, std::less(), key);
  }
};

struct Page {
  static constexpr std::int64_t kLimit = 50;
  static constexpr std::int64_t kLimitMax = 200;

  // As the address of a request says.
  [[nodiscard]] static Page in(Fields& query) {
    return {.filter = query.text("filter").value_or(""),
            .offset = query.number("offset").value_or(0),
            .limit = std::min(query.number("limit", 1).value_or(kLimit), kLimitMax)};
  }
  // Of one that says nothing else.
  [[nodiscard]] static Outcome<Page> wanted(const Call& call) {
    Fields query(call.query);
    Page page = in(query);
    if (const auto read = query.check(); !read) return std::unexpected(read.error());
    return page;
  }

  // The rows of the page; `found` counts all that the filter lets through.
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
  // The row with this number, from 0 on.
  [[nodiscard]] bool has(std::int64_t row) const { return row >= offset && row - offset < limit; }
  [[nodiscard]] bool fits(std::string_view name) const {
    const auto small = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return filter.empty() || !std::ranges::search(name, filter, {}, small, small).empty();
  }

  std::string filter{};
  std::int64_t offset = 0;
  std::int64_t limit = kLimit;
  std::int64_t found = 0;
};

}  // namespace esc::http
