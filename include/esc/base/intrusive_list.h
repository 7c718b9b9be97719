// An intrusive doubly linked list with O(1) removal and no allocation.
//
//   struct Waiter : ListNode<Waiter> { ... };
//   IntrusiveList<Waiter> waiters;
//
// An element is in at most one list per ListNode base, and the list does not own it. Unlink an element before
// destroying it. ListNode does not do so, because it must be trivially destructible to live in an Arena.
//
// A list and its elements may also be destroyed together in any order, because the list's destructor accesses
// no element. Shutdown relies on this, since one core's lists can hold requests in another core's memory.
#pragma once

#include <cstddef>

#include "esc/base/assert.h"

namespace esc {

template <class T>
class IntrusiveList;

template <class T>
class ListNode {
 public:
  ListNode() = default;
  ListNode(const ListNode&) = delete;
  ListNode& operator=(const ListNode&) = delete;
  [[nodiscard]] bool linked() const { return next_ != nullptr; }
  // Removes the element from whichever list holds it.
  void unlink() {
    ESC_ASSERT(linked());
    prev_->next_ = next_;
    next_->prev_ = prev_;
    next_ = prev_ = nullptr;
  }

 private:
  friend class IntrusiveList<T>;
  ListNode* next_ = nullptr;
  ListNode* prev_ = nullptr;
};

template <class T>
class IntrusiveList {
 public:
  IntrusiveList() { head_.next_ = head_.prev_ = &head_; }
  IntrusiveList(const IntrusiveList&) = delete;
  IntrusiveList& operator=(const IntrusiveList&) = delete;

  [[nodiscard]] bool empty() const { return head_.next_ == &head_; }
  [[nodiscard]] T& front() {
    ESC_ASSERT(!empty());
    return static_cast<T&>(*head_.next_);
  }
  void push_back(T& element) {
    ListNode<T>& node = element;
    ESC_ASSERT(!node.linked());
    node.prev_ = head_.prev_;
    node.next_ = &head_;
    head_.prev_->next_ = &node;
    head_.prev_ = &node;
  }
  void push_front(T& element) {
    ListNode<T>& node = element;
    ESC_ASSERT(!node.linked());
    node.next_ = head_.next_;
    node.prev_ = &head_;
    head_.next_->prev_ = &node;
    head_.next_ = &node;
  }
  T& pop_front() {
    T& element = front();
    static_cast<ListNode<T>&>(element).unlink();
    return element;
  }
  // Calls f(T&) for each element. `f` may unlink the current element, but no other element.
  template <class F>
  void for_each(F&& f) {
    for (ListNode<T>* node = head_.next_; node != &head_;) {
      ListNode<T>* next = node->next_;
      f(static_cast<T&>(*node));
      node = next;
    }
  }
  // Returns the first element for which f(T&) is true, or null.
  template <class F>
  [[nodiscard]] T* find_if(F&& f) {
    for (ListNode<T>* node = head_.next_; node != &head_; node = node->next_) {
      if (f(static_cast<T&>(*node))) return static_cast<T*>(node);
    }
    return nullptr;
  }

 private:
  ListNode<T> head_;
};

}  // namespace esc
