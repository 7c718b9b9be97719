#include "../../src/broker/core/settings.h"
#include "esc/settings/value.h"
#include "world.h"

namespace esc::broker {
namespace {

Status apply_override(settings::TopicSettings& topic, std::string_view key, std::string_view value) {
  return set_value(*settings::find_topic_key(key), topic, value);
}

TEST(TopicSettings, a_partition_does_what_its_topic_says) {
  settings::TopicSettings settings;
  for (const auto& [key, value] :
       {std::pair("retention.ms", "1001"), std::pair("retention.bytes", "1002"),
        std::pair("delete.retention.ms", "1003"), std::pair("min.compaction.lag.ms", "1004"),
        std::pair("max.compaction.lag.ms", "1005"), std::pair("min.cleanable.dirty.ratio", "0.25"),
        std::pair("message.timestamp.type", "LogAppendTime"), std::pair("cleanup.policy", "compact,delete")})
    ASSERT_TRUE(apply_override(settings, key, value)) << key;
  test::World world(1);
  world.lead();
  ASSERT_EQ(world.create_topic("orders", 1), wire::ErrorCode::none);
  replica::Partition& partition = *world.groups[1]->find(PartitionId(1));
  apply_to(settings, partition);
  EXPECT_EQ(partition.retention(), (replica::Retention{.ms = 1001, .bytes = 1002}));
  EXPECT_TRUE(partition.log_append_time());
  ASSERT_TRUE(partition.compaction());
  EXPECT_EQ(partition.compaction()->delete_retention_ms, 1003);
  EXPECT_EQ(partition.compaction()->min_lag_ms, 1004);
  EXPECT_EQ(partition.compaction()->max_lag_ms, 1005);
  EXPECT_EQ(partition.compaction()->dirty_permille, 250u);

  ASSERT_TRUE(apply_override(settings, "cleanup.policy", "delete"));
  apply_to(settings, partition);
  EXPECT_FALSE(partition.compaction());
  ASSERT_TRUE(apply_override(settings, "cleanup.policy", "compact"));
  apply_to(settings, partition);
  EXPECT_EQ(partition.retention(), replica::Retention{}) << "it is kept whole";
}

TEST(TopicSettings, a_compacted_topic_rolls_in_time_for_its_largest_lag) {
  settings::TopicSettings settings;
  ASSERT_TRUE(apply_override(settings, "segment.ms", "60000"));
  ASSERT_TRUE(apply_override(settings, "max.compaction.lag.ms", "5000"));
  EXPECT_EQ(roll_rules(settings).ms, 60000);
  ASSERT_TRUE(apply_override(settings, "cleanup.policy", "compact"));
  EXPECT_EQ(roll_rules(settings).ms, 5000);
  ASSERT_TRUE(apply_override(settings, "segment.ms", "2000"));
  EXPECT_EQ(roll_rules(settings).ms, 2000);
  for (const char* key : {"segment.ms", "max.compaction.lag.ms"}) {
    EXPECT_FALSE(apply_override(settings, key, "999")) << key;
    EXPECT_FALSE(apply_override(settings, key, "-1")) << key;
    EXPECT_TRUE(apply_override(settings, key, "9223372036854775807")) << "Kafka's way to say never";
  }
}

}  // namespace
}  // namespace esc::broker
