// Tests the rules for mirrors and their topics, and how the catalog stores them.
#include <gtest/gtest.h>

#include "esc/catalog/topic_keys.h"
#include "esc/catalog/validation.h"

namespace esc::catalog {
namespace {

class Mirrors : public testing::Test {
 protected:
  using Code = wire::ErrorCode;
  using Action = wire::MirrorAction;

  Mirrors() { options_.cluster_id = "here"; }

  Code submit(CatalogRequest::Asked asked, FeatureLevel level = kLevelOfMirrors) {
    CatalogRequest request{.asked = std::move(asked)};
    const ValidationContext context{.options = options_,
                                    .file_options = options_,
                                    .level = level,
                                    .groups_in_use = {kCatalogGroup},
                                    .reports = [] { return ClusterReports(); },
                                    .prng = prng_};
    if (const auto command = validate_request(context, catalog_, request))
      catalog_.apply(catalog_.applied().next(), encode(*command));
    return request.outcome.code;
  }
  static ChangeMirror creation() {
    return {.action = Action::create,
            .mirror = {.name = "m", .source = "a:1,[::1]:2", .topics = {{"*"}}, .groups = {{"*"}}},
            .open = true};
  }
  Code change(Action action, std::string cluster_id = {}) {
    return submit(
        ChangeMirror{.action = action, .mirror = {.name = "m", .cluster_id = std::move(cluster_id)}});
  }
  void start() {
    ASSERT_EQ(submit(creation()), Code::none);
    ASSERT_EQ(change(Action::start, "there"), Code::none);
  }
  Code copy(const std::string& topic, std::int32_t partitions = 2, TopicOverrides settings = {}, int id = 1) {
    return submit(CopyTopic{"m", topic, {static_cast<std::byte>(id)}, partitions, std::move(settings)});
  }
  Code promote(const Promotion& promotion) {
    return submit(ChangeMirror{.action = Action::promote, .mirror = {.name = "m"}, .promotion = promotion});
  }
  const Topic& topic(std::string_view name) { return *catalog_.find(name); }

  NodeOptions options_;
  Catalog catalog_;
  Prng prng_{1};
};

TEST_F(Mirrors, the_creation_checks_the_definition) {
  EXPECT_EQ(submit(creation(), FeatureLevel(3)), Code::policy_violation);
  const auto rejects = [this](const auto& spoil) {
    ChangeMirror spoiled = creation();
    spoil(spoiled);
    return submit(spoiled) != Code::none && catalog_.mirrors().empty();
  };
  EXPECT_TRUE(rejects([](ChangeMirror& each) { each.open = false; }));
  EXPECT_TRUE(rejects([](ChangeMirror& each) { each.mirror.name = "a b"; }));
  EXPECT_TRUE(rejects([](ChangeMirror& each) { each.mirror.credentials = "a/b"; }));
  EXPECT_TRUE(rejects([](ChangeMirror& each) { each.mirror.delete_delay_ms = -1; }));
  for (const char* const source : {"", "a", "a:0", "a:65536", ":1", "a:1,", "/run/a:1", "a\n:1"})
    EXPECT_TRUE(rejects([&](ChangeMirror& each) { each.mirror.source = source; })) << source;
}

TEST_F(Mirrors, only_a_started_mirror_copies_and_keeps_its_name) {
  ASSERT_EQ(submit(creation()), Code::none);
  const Index first = catalog_.find_mirror("m")->id;
  EXPECT_EQ(copy("t"), Code::resource_not_found);
  EXPECT_EQ(change(Action::start, "here"), Code::invalid_request);
  start();
  EXPECT_GT(catalog_.find_mirror("m")->id, first);
  EXPECT_EQ(submit(creation()), Code::duplicate_resource);
  EXPECT_EQ(change(Action::start, "there"), Code::none) << "a retry";
  EXPECT_EQ(change(Action::start, "elsewhere"), Code::invalid_request);
  ASSERT_EQ(change(Action::pause), Code::none);
  EXPECT_EQ(copy("t"), Code::resource_not_found);
  ASSERT_EQ(change(Action::resume), Code::none);
  EXPECT_EQ(copy("t"), Code::none);
}

TEST_F(Mirrors, only_the_mirror_changes_a_following_topic) {
  start();
  ASSERT_EQ(copy("t", 2, {{"retention.ms", "604800000"}, {"max.message.bytes", "2000000000"}}), Code::none);
  EXPECT_EQ(topic("t").overrides, (Settings{{"max.message.bytes", "2000000000"}}));
  EXPECT_EQ(submit(DeleteTopic{.topic = "t"}), Code::policy_violation);
  EXPECT_EQ(submit(AddPartitions{"t", 3}), Code::policy_violation);
  EXPECT_EQ(submit(ConfigureTopic{.topic = "t"}), Code::policy_violation);
  EXPECT_EQ(change(Action::remove), Code::policy_violation);
  for (int step = 0; step < 2; ++step) ASSERT_EQ(copy("t", 5, {{"retention.ms", "7"}}), Code::none);
  EXPECT_EQ(topic("t").partitions.size(), 5U);
  EXPECT_EQ(topic("t").overrides, (Settings{{"retention.ms", "7"}}));
  EXPECT_EQ(copy("t", 5, {}, 2), Code::topic_already_exists) << "the source has recreated the topic";
  ASSERT_EQ(submit(ChangeMirror{.action = Action::resync, .mirror = {.name = "m"}, .topic = topic("t").id}),
            Code::none);
  EXPECT_EQ(copy("t", 5, {}, 2), Code::none);
}

TEST_F(Mirrors, a_topic_of_this_cluster_is_never_taken_over) {
  ASSERT_EQ(submit(CreateTopic{.topic = "own"}), Code::none);
  start();
  EXPECT_EQ(copy("own"), Code::topic_already_exists);
  EXPECT_EQ(submit(ChangeMirror{.action = Action::resync, .mirror = {.name = "m"}, .topic = topic("own").id}),
            Code::invalid_request);
  ASSERT_EQ(promote({.topics = {"*"}, .gap = 5, .keep = true}), Code::none);
  EXPECT_EQ(topic("own").source.since, Index(0));
  EXPECT_EQ(find_setting(topic("own").overrides, "retention.ms"), nullptr);
}

TEST_F(Mirrors, a_promotion_applies_once_and_survives_a_checkpoint) {
  start();
  for (const char* const name : {"a1", "b1"}) ASSERT_EQ(copy(name), Code::none);
  ASSERT_EQ(promote({.topics = {"a*"}, .groups = {"g"}, .gap = 9, .keep = true}), Code::none);
  const Index promoted_at = catalog_.applied();
  ASSERT_EQ(promote({.topics = {"a*"}, .gap = 1}), Code::none);
  std::vector<std::byte> saved;
  catalog_.save(saved);
  catalog_ = {};
  ASSERT_TRUE(catalog_.load(saved).has_value());
  EXPECT_FALSE(topic("a1").source.follows);
  EXPECT_EQ(topic("a1").source.since, promoted_at);
  EXPECT_EQ(topic("a1").source.gap, 9);
  EXPECT_EQ(resolve({}, topic("a1").overrides).retention_ms, -1);
  EXPECT_TRUE(topic("b1").source.follows);
  EXPECT_FALSE(catalog_.find_mirror("m")->groups.selects("g"));
  EXPECT_EQ(copy("a1"), Code::resource_not_found);
  EXPECT_EQ(submit(DeleteTopic{.topic = "a1"}), Code::none);
  EXPECT_EQ(copy("a1"), Code::resource_not_found);
  ASSERT_EQ(promote({.topics = {"*"}}), Code::none);
  ASSERT_EQ(change(Action::remove), Code::none);
  catalog_.save(saved = {});
  ASSERT_TRUE(catalog_.load(saved).has_value());
  EXPECT_GT(topic("b1").source.since, promoted_at) << "a leader may still have to write the mark";
}

}  // namespace
}  // namespace esc::catalog
