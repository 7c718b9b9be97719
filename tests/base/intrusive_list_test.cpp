#include "esc/base/intrusive_list.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <memory>

namespace esc {
namespace {

struct Element : ListNode<Element> {};

TEST(IntrusiveList, may_end_after_its_elements) {
  constexpr std::byte kOthers{0x5a};
  alignas(Element) std::array<std::byte, sizeof(Element)> memory{};
  auto list = std::make_unique<IntrusiveList<Element>>();
  list->push_back(*new (memory.data()) Element);
  memory.fill(kOthers);  // it is somebody else's now
  list.reset();
  EXPECT_EQ(std::ranges::count(memory, kOthers), std::ssize(memory));
}

}  // namespace
}  // namespace esc
