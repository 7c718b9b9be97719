// The order, memory and limit of the service messages that wait for a link.
#include "esc/peer/service_queue.h"

#include <gtest/gtest.h>

#include <string>

#include "esc/base/prng.h"
#include "esc/base/units.h"

namespace esc::peer {
namespace {

std::string payload_of(std::uint64_t tag) {
  std::string payload(tag * 37 % 300, static_cast<char>('a' + tag % 26));
  return payload;
}

TEST(ServiceQueue, keeps_the_order_and_the_payloads_of_a_send_while_messages_arrive) {
  ServiceQueue queue(kMiB);
  Prng prng(5);
  std::uint64_t pushed = 0;
  std::uint64_t expected = 0;
  const auto push_some = [&] {
    for (std::uint64_t count = pushed < 20'000 ? prng.next() % 8 : 0; count > 0; --count, ++pushed)
      EXPECT_TRUE(queue.push({.kind = 64, .tag = pushed}, as_bytes(payload_of(pushed))));
  };
  while (pushed < 20'000 || !queue.empty()) {
    std::vector<ServiceQueue::Message> in_flight;
    for (std::uint64_t room = prng.next() % 48; room > 0; --room) {
      if (const auto message = queue.take()) in_flight.push_back(*message);
      if (room % 16 == 0) push_some();
    }
    push_some();
    for (const ServiceQueue::Message& message : in_flight) {
      ASSERT_EQ(message.service, (Service{.kind = 64, .tag = expected}));
      ASSERT_EQ(as_text(message.payload), payload_of(expected++));
    }
    queue.sent();
  }
  EXPECT_EQ(expected, pushed);
}

TEST(ServiceQueue, large_messages_leave_room_for_small_ones) {
  ServiceQueue queue(4 * kMiB);
  const std::vector<std::byte> large(kMiB);
  int accepted = 0;
  while (queue.push({}, large)) ++accepted;
  EXPECT_EQ(accepted, 2);
  for (int i = 0; i < 1'000; ++i) ASSERT_TRUE(queue.push({}, ByteView(large).first(kKiB)));
}

TEST(ServiceQueue, limits_empty_messages_and_accepts_more_after_a_send) {
  ServiceQueue queue(4 * kKiB);
  std::size_t accepted = 0;
  while (accepted < 4 * kKiB && queue.push({}, {})) ++accepted;
  EXPECT_LT(accepted, 4 * kKiB);
  ASSERT_TRUE(queue.take());
  queue.sent();
  EXPECT_TRUE(queue.push({}, {}));
}

TEST(ServiceQueue, clear_drops_taken_and_waiting_messages) {
  ServiceQueue queue(kMiB);
  for (const std::uint64_t tag : {1u, 2u}) ASSERT_TRUE(queue.push({.tag = tag}, {}));
  ASSERT_TRUE(queue.take());
  ASSERT_TRUE(queue.push({.tag = 3}, {}));
  queue.clear();
  EXPECT_TRUE(queue.empty());
  ASSERT_TRUE(queue.push({.tag = 4}, {}));
  EXPECT_EQ(queue.take()->service.tag, 4u);
}

}  // namespace
}  // namespace esc::peer
