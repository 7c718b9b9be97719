// A queue with random access that allocates nothing while it is empty. An empty std::deque takes about
// 700 bytes, which is too much for a rarely used member of a numerous object.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>

namespace esc {

template <class T>
class LazyDeque {
 public:
  using value_type = T;
  using allocator_type = std::allocator<T>;  // fields.h recognizes lists by this name
  using const_iterator = typename std::deque<T>::const_iterator;

  [[nodiscard]] bool empty() const { return items_ == nullptr; }
  [[nodiscard]] std::size_t size() const { return empty() ? 0 : items_->size(); }
  [[nodiscard]] const_iterator begin() const { return empty() ? const_iterator() : items_->cbegin(); }
  [[nodiscard]] const_iterator end() const { return empty() ? const_iterator() : items_->cend(); }

  void push_back(const T& value) {
    if (empty()) items_ = std::make_unique<std::deque<T>>();
    items_->push_back(value);
  }
  void erase_before(const const_iterator& kept) {
    if (kept == end()) return items_.reset();
    items_->erase(begin(), kept);
  }

 private:
  std::unique_ptr<std::deque<T>> items_;
};

}  // namespace esc
