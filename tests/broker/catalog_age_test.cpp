#include "../../src/broker/admin/catalog_age.h"

#include <gtest/gtest.h>

namespace esc::broker {
namespace {

using Look = CatalogAge::Look;

TEST(CatalogAge, is_current_when_every_core_has_what_was_committed_before_it_had_caught_up) {
  CatalogAge age;
  EXPECT_FALSE(age.look({.now = 1,
                         .leader_known = false,
                         .caught_up = false,
                         .committed_change = Index(5),
                         .known = Index(5)}));
  EXPECT_FALSE(age.look(
      {.now = 2, .leader_known = true, .caught_up = false, .committed_change = Index(5), .known = Index(5)}));
  EXPECT_FALSE(age.current()) << "the leader may know more";
  EXPECT_FALSE(age.look(
      {.now = 3, .leader_known = true, .caught_up = true, .committed_change = Index(9), .known = Index(5)}));
  EXPECT_TRUE(age.look({.now = 4,
                        .leader_known = true,
                        .caught_up = false,
                        .committed_change = Index(12),
                        .known = Index(9)}));
  EXPECT_TRUE(age.current());
}

TEST(CatalogAge, an_election_changes_nothing_and_a_second_without_a_leader_does) {
  CatalogAge age;
  const auto look = [&](Nanos now, bool leader, bool caught_up) {
    age.look({.now = now,
              .leader_known = leader,
              .caught_up = caught_up,
              .committed_change = Index(1),
              .known = Index(1)});
    return age.current();
  };
  ASSERT_TRUE(look(kSecond, true, true));
  EXPECT_TRUE(look(2 * kSecond, false, false));
  EXPECT_TRUE(look(2 * kSecond + 300 * kMillisecond, true, false)) << "the same old topics, and a new leader";
  EXPECT_TRUE(look(3 * kSecond, false, false));
  EXPECT_TRUE(look(9 * kSecond, false, false)) << "there is nobody who knows more";
  EXPECT_FALSE(look(10 * kSecond, true, false));
  EXPECT_TRUE(look(11 * kSecond, true, true));
}

}  // namespace
}  // namespace esc::broker
