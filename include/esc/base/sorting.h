// A stable sort whose algorithm is compiled only once. The standard algorithms instantiate dozens of
// functions for each comparator type. They run faster, but the lists in API responses do not need that speed.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

namespace esc {

// Returns the indices from 0 to count - 1, stably sorted by `before`.
[[nodiscard]] std::vector<std::size_t> sorted_indices(
    std::size_t count, const std::function<bool(std::size_t, std::size_t)>& before);

// Has the effect of std::ranges::stable_sort.
template <class Rows, class Compare, class Key>
void sort_by(Rows& rows, Compare compare, Key key) {
  const auto before = [&](std::size_t a, std::size_t b) {
    return compare(std::invoke(key, rows[a]), std::invoke(key, rows[b]));
  };
  Rows sorted;
  for (const std::size_t index : sorted_indices(rows.size(), before))
    sorted.push_back(std::move(rows[index]));
  rows = std::move(sorted);
}

}  // namespace esc
