#include "esc/controller/controller.h"
#include "world.h"

namespace esc::broker::test {
namespace {

TEST(CatalogFollower, keeps_the_nodes_catalog_while_the_replica_is_behind_it) {
  World world(3);
  const ClusterView& cluster = world.broker->context().cluster();
  const catalog::Catalog& of_replica = world.broker->controller()->committed();
  world.apply_topic("first", {1});
  std::vector<std::byte> older;
  of_replica.save(older);
  world.apply_topic("second", {2});
  world.apply_deletion("first");
  const std::uint64_t version = cluster.topics_version();

  ASSERT_TRUE(world.catalog_machine().load(older).has_value());
  world.metadata_index -= 2;
  world.turn();
  world.apply_topic("second", {2});
  EXPECT_NE(of_replica.find(std::string_view("first")), nullptr);
  EXPECT_EQ(cluster.find("first"), nullptr);
  EXPECT_EQ(cluster.topics_version(), version);

  const TopicId first = of_replica.find(std::string_view("first"))->id;
  world.apply_metadata(catalog::command::DeleteTopic{first});
  world.apply_topic("third", {3});
  EXPECT_EQ(cluster.topics().size(), 2u);
  EXPECT_NE(cluster.find("third"), nullptr);
}

}  // namespace
}  // namespace esc::broker::test
