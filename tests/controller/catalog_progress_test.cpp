#include "../../src/controller/catalog_progress.h"

#include <gtest/gtest.h>

namespace esc::controller {
namespace {

TEST(CatalogProgress, a_node_that_does_not_speak_is_waited_for_once) {
  CatalogProgress news;
  news.hear(NodeId(2), Index(4));
  EXPECT_TRUE(news.has(NodeId(2), Index(4), kSecond, kSecond));
  EXPECT_FALSE(news.has(NodeId(2), Index(5), kSecond, kSecond));
  EXPECT_TRUE(news.has(NodeId(2), Index(5), kSecond, kSecond + CatalogProgress::kTimeout));
  EXPECT_TRUE(news.has(NodeId(2), Index(6), 2 * kSecond, 2 * kSecond)) << "it has had its chance";
  news.hear(NodeId(2), Index(6));
  EXPECT_FALSE(news.has(NodeId(2), Index(7), 3 * kSecond, 3 * kSecond));
}

}  // namespace
}  // namespace esc::controller
