#include "esc/catalog/topic_name.h"

#include <gtest/gtest.h>

#include <string>

namespace esc::catalog {
namespace {

TEST(TopicNames, follow_kafkas_rules) {
  EXPECT_EQ(topic_name_problem("orders.v1_final-2"), nullptr);
  EXPECT_EQ(topic_name_problem(std::string(249, 'a')), nullptr);
  for (const std::string& name : {std::string(), std::string("."), std::string(".."), std::string("a b"),
                                  std::string("a/b"), std::string(250, 'a'), std::string("caf\xc3\xa9")}) {
    EXPECT_NE(topic_name_problem(name), nullptr) << name;
  }
}

}  // namespace
}  // namespace esc::catalog
