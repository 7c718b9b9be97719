#include "esc/async/task.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace esc::async {
namespace {

// Operations that end when the test says so.
struct Operations {
  std::vector<std::function<void(int)>> open;

  Task<int> next() {
    co_return co_await ended<int>([&](auto done) { open.push_back(done); });
  }
};

Task<void> sum(Operations& operations, int& total, std::shared_ptr<int> alive) {
  for (int i = 0; i < 2; ++i) total += co_await operations.next();
  total += *alive;
}

TEST(Task, goes_on_where_it_waited) {
  Operations operations;
  Tasks tasks;
  int total = 0;
  const auto alive = std::make_shared<int>(100);
  tasks.run(sum(operations, total, alive));
  EXPECT_EQ(tasks.count(), 1u);
  operations.open.at(0)(1);
  EXPECT_EQ(total, 1);
  operations.open.at(1)(2);
  EXPECT_EQ(total, 103);
  EXPECT_EQ(tasks.count(), 0u);
  EXPECT_EQ(alive.use_count(), 1) << "what a coroutine had is gone with it";
}

TEST(Task, is_never_resumed_after_its_end) {
  Operations operations;
  int total = 0;
  const auto alive = std::make_shared<int>(100);
  {
    Tasks tasks;
    tasks.run(sum(operations, total, alive));
    tasks.run(sum(operations, total, alive));
    operations.open.at(0)(1);
  }
  EXPECT_EQ(alive.use_count(), 1);
  for (std::size_t i = 1; i < 3; ++i) operations.open.at(i)(5);
  EXPECT_EQ(total, 1);
}

Task<std::string> fails() {
  co_await std::suspend_never();
  throw std::runtime_error("no memory, say");
}

Task<void> catches(std::string& caught) {
  try {
    caught = co_await fails();
  } catch (const std::runtime_error& error) {
    caught = error.what();
  }
}

Task<void> does_not(bool& reached) {
  (void)co_await fails();
  reached = true;
}

TEST(Task, passes_exceptions_to_who_awaits_and_no_further) {
  Tasks tasks;
  std::string caught;
  tasks.run(catches(caught));
  EXPECT_EQ(caught, "no memory, say");
  bool reached = false;
  tasks.run(does_not(reached));
  EXPECT_FALSE(reached);
  EXPECT_EQ(tasks.count(), 0u);
}

}  // namespace
}  // namespace esc::async
