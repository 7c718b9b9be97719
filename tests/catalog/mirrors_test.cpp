// Tests the rules for mirrors and their topics, and how the catalog stores them.
#include <gtest/gtest.h>

#include "esc/catalog/mirror_access.h"
#include "esc/catalog/validation.h"

namespace esc::catalog {
namespace {

class Mirrors : public testing::Test {
 protected:
  using Code = wire::ErrorCode;
  using Action = wire::MirrorAction;

  Mirrors() { options_.cluster_id = "here"; }

  Code submit(CatalogRequest::Asked asked, FeatureLevel level = kFeatureLevelMin) {
    CatalogRequest request{.asked = std::move(asked)};
    const ValidationContext context{.options = options_,
                                    .file_options = options_,
                                    .level = level,
                                    .now = now_,
                                    .groups_in_use = {kCatalogGroup},
                                    .reports = [] { return ClusterReports(); },
                                    .prng = prng_,
                                    .on_limit = [](Limit, const std::string&) {}};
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
  void start(bool reverse = false) {
    ChangeMirror wanted = creation();
    wanted.mirror.reverse = reverse;
    wanted.mirror.delete_delay_ms = 100;
    ASSERT_EQ(submit(wanted), Code::none);
    ASSERT_EQ(change(Action::start, "there"), Code::none);
  }
  Code copy(const std::string& topic, std::int32_t partitions = 2, Settings settings = {}, int id = 1) {
    return submit(CopyTopic{"m", topic, {static_cast<std::byte>(id)}, partitions, std::move(settings)});
  }
  Code promote(const Promotion& promotion) {
    return submit(ChangeMirror{.action = Action::promote, .mirror = {.name = "m"}, .promotion = promotion});
  }
  const Topic& topic(std::string_view name) { return *catalog_.find(name); }
  void reload() {
    std::vector<std::byte> saved;
    catalog_.save(saved);
    catalog_ = {};
    ASSERT_TRUE(catalog_.load(saved).has_value());
  }
  // Submits plans until one is complete or a step fails, and keeps the notes of the last plan.
  Code copy_access(const AccessValues& source, bool may_grant = true, std::string_view mirror = "m") {
    for (AccessPlan plan{.is_complete = false}; !plan.is_complete;) {
      plan = plan_access_copy(catalog_, options_, *catalog_.find_mirror(mirror), source, may_grant);
      notes_ = plan.notes;
      for (const CopyAccess& step : plan.steps) {
        if (const Code code = submit(step); code != Code::none) return code;
      }
    }
    return Code::none;
  }
  static auth::Acl acl(const std::string& topic, auth::Permission permission = auth::Permission::allow) {
    return {auth::ResourceType::topic,
            auth::PatternType::literal,
            topic,
            "User:ann",
            "*",
            auth::Operation::read,
            permission};
  }
  std::set<auth::Acl> acls() { return catalog_.acls_of_principal("User:ann"); }

  WallMs now_ = 1000;
  std::vector<std::string> notes_;
  NodeOptions options_;
  Catalog catalog_;
  Prng prng_{1};
};

TEST_F(Mirrors, the_creation_checks_the_definition) {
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
  EXPECT_EQ(topic("t").overrides,
            (Settings{{"retention.ms", "604800000"}, {"max.message.bytes", "2000000000"}}));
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
  EXPECT_EQ(resolve(TopicSettings(), topic("a1").overrides).retention_ms, -1);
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

TEST_F(Mirrors, only_a_reverse_mirror_reclaims_a_topic_and_only_by_its_id) {
  ASSERT_EQ(submit(CreateTopic{.topic = "t", .partitions = 2}), Code::none);
  CopyTopic reclaim{"m", "t", {std::byte{5}}, 2, {}, topic("t").id};
  start();
  EXPECT_EQ(submit(reclaim), Code::topic_already_exists);
  ASSERT_EQ(change(Action::remove), Code::none);
  start(true);
  EXPECT_EQ(copy("t", 2, {}, 5), Code::topic_already_exists);
  ASSERT_EQ(submit(reclaim), Code::none);
  const Index since = catalog_.applied();
  reclaim.settings = {{"retention.ms", "7"}};
  ASSERT_EQ(submit(reclaim), Code::none);
  EXPECT_TRUE(topic("t").source.follows);
  EXPECT_EQ(topic("t").source.since, since);
  ASSERT_EQ(promote({.topics = {"t"}}), Code::none);
  EXPECT_EQ(submit(reclaim), Code::resource_not_found) << "a late request";
}

TEST_F(Mirrors, compaction_that_the_source_turns_on_waits_for_the_delay_or_the_promotion) {
  start();
  const Settings compact{{"cleanup.policy", "compact"}};
  ASSERT_EQ(copy("new", 2, compact), Code::none);
  EXPECT_EQ(topic("new").source.compacts_from, 0);
  for (const char* const name : {"kept", "undone", "promoted"}) {
    ASSERT_EQ(copy(name), Code::none);
    ASSERT_EQ(copy(name, 2, compact), Code::none);
  }
  now_ += 99;
  ASSERT_EQ(copy("kept", 2, compact), Code::none);
  ASSERT_EQ(copy("undone"), Code::none);
  ASSERT_EQ(promote({.topics = {"promoted"}}), Code::none);
  reload();
  EXPECT_EQ(topic("kept").source.compacts_from, 1100);
  ++now_;
  ASSERT_EQ(copy("kept", 2, compact), Code::none);
  for (const char* const name : {"kept", "undone", "promoted"})
    EXPECT_EQ(topic(name).source.compacts_from, 0) << name;
}

TEST_F(Mirrors, the_delete_delay_outlasts_the_promotion_and_the_mirror_and_keep_can_follow) {
  start();
  for (const char* const name : {"plain", "compacted"}) ASSERT_EQ(copy(name), Code::none);
  ASSERT_EQ(copy("compacted", 2, {{"cleanup.policy", "compact"}}), Code::none);
  const auto promote_now = [this](Promotion promotion) {
    return submit(
        ChangeMirror{.action = Action::promote, .mirror = {.name = "m"}, .promotion = std::move(promotion)},
        kLevelOfPromotionHolds);
  };
  ASSERT_EQ(promote_now({.topics = {"*"}, .gap = 5}), Code::none);
  const Index since = topic("plain").source.since;
  ASSERT_EQ(promote_now({.topics = {"plain"}, .gap = 7, .keep = true}), Code::none);
  ASSERT_EQ(change(Action::remove), Code::none);
  reload();
  EXPECT_EQ(topic("compacted").source.hold, (PromotionHold{.delay_ms = 100, .of_compaction = true}));
  EXPECT_EQ(topic("plain").source.hold, (PromotionHold{.delay_ms = 100, .keeps_deleted = true}));
  EXPECT_EQ(resolve(TopicSettings(), topic("plain").overrides).retention_ms, -1);
  EXPECT_EQ(topic("plain").source.since, since) << "the partitions skip no further offsets";
}

TEST_F(Mirrors, an_alteration_keeps_what_it_does_not_name_and_cannot_undo_a_promotion) {
  start();
  ASSERT_EQ(promote({.topics = {"a*"}}), Code::none);
  Mirror expected = *catalog_.find_mirror("m");
  const auto alter = [this](Mirror wanted) {
    wanted.name = "m";
    wanted.delete_delay_ms = -1;
    return submit(ChangeMirror{.action = Action::alter, .mirror = wanted});
  };
  EXPECT_EQ(alter({.topics = {{"ab"}}}), Code::invalid_request);
  EXPECT_EQ(alter({.credentials = "a/b"}), Code::invalid_request);
  ASSERT_EQ(alter({.bytes_per_second = 5, .copies_acls = true, .skips = {{{}, 1, 10}}}), Code::none);
  ASSERT_EQ(alter({.source = "b:2", .bytes_per_second = -1, .skips = {{{}, 1, 20}}}), Code::none);
  expected.source = "b:2";
  expected.bytes_per_second = 5;
  expected.copies_acls = true;
  expected.skips = {{{}, 1, 20}};
  EXPECT_EQ(*catalog_.find_mirror("m"), expected);
}

TEST_F(Mirrors, a_mirror_changes_only_the_access_entries_that_it_has_created) {
  const QuotaEntity own{QuotaEntity::kUser, "own"};
  const QuotaEntity ann{QuotaEntity::kUser, "ann"};
  ASSERT_EQ(submit(ChangeAcls{.added = {acl("own")}}), Code::none);
  ASSERT_EQ(submit(ChangeQuota{own, {{"producer_byte_rate", 1}}}), Code::none);
  ASSERT_EQ(submit(ChangeUser{.name = "own"}), Code::none);
  start();
  const QuotaValues rate{{"producer_byte_rate", 2}};
  const AccessValues source{{acl("own"), acl("copied")},
                            {{own, rate}, {ann, rate}},
                            {{{.name = "own", .locked = true}},
                             {{.name = "ann"}},
                             {{.name = "bob"}},
                             {{.name = "root", .administrator = true}}}};
  ASSERT_EQ(copy_access(source), Code::none);
  EXPECT_EQ(notes_.size(), 3U);
  EXPECT_EQ(acls().size(), 2U);
  EXPECT_EQ(catalog_.quotas(), (Catalog::Quotas{{own, {{"producer_byte_rate", 1}}}, {ann, rate}}));
  EXPECT_FALSE(catalog_.find_user("own")->locked);
  EXPECT_EQ(catalog_.find_user("root"), nullptr);
  ASSERT_EQ(submit(ChangeUser{.name = "bob", .locked = FlagChange::yes}), Code::none);
  const Index applied = catalog_.applied();
  reload();
  ASSERT_EQ(copy_access(source), Code::none);
  EXPECT_EQ(catalog_.applied(), applied) << "a lock in this cluster stays";
  ASSERT_EQ(copy_access({}), Code::none);
  EXPECT_EQ(acls(), std::set{acl("own")});
  EXPECT_EQ(catalog_.quotas().size(), 1U);
  EXPECT_EQ(catalog_.find_user("ann"), nullptr);
  EXPECT_EQ(catalog_.users().size(), 2U);
  ASSERT_EQ(promote({.topics = {"*"}, .groups = {"*"}}), Code::none);
  EXPECT_EQ(copy_access(source), Code::resource_not_found);
}

TEST_F(Mirrors, nothing_is_granted_while_a_deny_is_missing) {
  constexpr auto kDeny = auth::Permission::deny;
  start();
  ASSERT_EQ(copy_access({{acl("a"), acl("b", kDeny)}}), Code::none);
  ASSERT_EQ(copy_access({{acl("c"), acl("d", kDeny)}}, false), Code::none);
  EXPECT_EQ(acls(), (std::set{acl("b", kDeny), acl("d", kDeny)}));
  AccessValues many{{acl("allowed")}};
  for (std::size_t i = 0; i < kAclsMax; ++i) many.acls.push_back(acl(std::to_string(i), kDeny));
  EXPECT_EQ(copy_access(many), Code::policy_violation);
  EXPECT_FALSE(acls().contains(acl("allowed")));
}

TEST_F(Mirrors, an_acl_of_two_mirrors_stays_until_both_sources_have_removed_it) {
  start();
  ChangeMirror second = creation();
  second.mirror.name = "n";
  ASSERT_EQ(submit(second), Code::none);
  ASSERT_EQ(submit(ChangeMirror{.action = Action::start, .mirror = {.name = "n", .cluster_id = "x"}}),
            Code::none);
  for (const char* const mirror : {"m", "n"}) ASSERT_EQ(copy_access({{acl("t")}}, true, mirror), Code::none);
  for (const char* const mirror : {"m", "n"}) {
    EXPECT_EQ(acls().size(), 1U);
    ASSERT_EQ(copy_access({}, true, mirror), Code::none);
  }
  EXPECT_TRUE(acls().empty());
}

TEST_F(Mirrors, a_reverse_mirror_takes_over_the_entries_of_the_source_except_administrators) {
  ASSERT_EQ(submit(ChangeAcls{.added = {acl("both"), acl("own")}}), Code::none);
  ASSERT_EQ(submit(ChangeUser{.name = "ann"}), Code::none);
  ASSERT_EQ(submit(ChangeUser{.name = "root", .administrator = FlagChange::yes}), Code::none);
  start(true);
  ASSERT_EQ(copy_access({{acl("both")}, {}, {{{.name = "ann", .locked = true}}, {{.name = "root"}}}}),
            Code::none);
  EXPECT_TRUE(catalog_.find_user("ann")->locked);
  EXPECT_TRUE(catalog_.find_user("root")->administrator);
  ASSERT_EQ(copy_access({}), Code::none);
  EXPECT_EQ(acls(), std::set{acl("own")});
}

}  // namespace
}  // namespace esc::catalog
