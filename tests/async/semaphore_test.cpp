#include "esc/async/semaphore.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace esc::async {
namespace {

struct Crowd {
  boost::asio::io_context context{};
  Semaphore turns{context, 2};
  std::vector<int> order{};
  std::size_t busy = 0;
  std::size_t busiest = 0;
};

Task<void> work(Crowd& crowd, int number) {
  Semaphore::Place place(crowd.turns);
  const bool has_come = co_await place.comes(600 * kSecond);
  EXPECT_TRUE(has_come);
  crowd.order.push_back(number);
  ++crowd.busy;
  crowd.busiest = std::max(crowd.busiest, crowd.busy);
  Alarm clock(crowd.context);
  co_await clock.wait(kMillisecond);
  --crowd.busy;
}

Task<void> wait_in_vain(Semaphore& turns, std::optional<bool>& came) {
  Semaphore::Place place(turns);
  const bool has_come = co_await place.comes(kMillisecond);
  came = has_come;
}

TEST(Semaphore, come_in_the_order_of_those_who_wait) {
  Crowd crowd;
  Tasks tasks;
  for (int number = 0; number < 8; ++number) tasks.run(work(crowd, number));
  crowd.context.run();
  EXPECT_EQ(crowd.order, (std::vector{0, 1, 2, 3, 4, 5, 6, 7}));
  EXPECT_EQ(crowd.busiest, 2U);
}

TEST(Semaphore, that_do_not_come_in_time_are_given_up) {
  Crowd crowd;
  const Semaphore::Place first(crowd.turns);
  std::optional<Semaphore::Place> second(std::in_place, crowd.turns);
  std::optional<bool> came;
  Tasks tasks;
  tasks.run(wait_in_vain(crowd.turns, came));
  crowd.context.run();
  EXPECT_EQ(came, std::optional(false));
  second.reset();
  tasks.run(work(crowd, 7));
  crowd.context.restart();
  crowd.context.run();
  EXPECT_EQ(crowd.order, std::vector{7});
}

}  // namespace
}  // namespace esc::async
