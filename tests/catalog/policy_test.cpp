// How a cluster takes its base values from the configuration files of its nodes.
#include "esc/catalog/policy.h"

#include <gtest/gtest.h>

#include "esc/catalog/placement.h"
#include "esc/catalog/policy_differences.h"
#include "esc/catalog/validation.h"
#include "esc/settings/value.h"

namespace esc::catalog::policy_test {
namespace {

using Texts = std::vector<std::string>;
using wire::ErrorCode;

constexpr const char* kRetention = "topics.retention_ms";
constexpr const char* kDynamicRetention = "log.retention.ms";
constexpr const char* kAuthorization = "kafka.authorization";
constexpr const char* kAdministrators = "kafka.administrators";
constexpr const char* kTopicsMax = "tuning.limits.topics_max";
constexpr const char* kHour = "3600000";
constexpr const char* kWeek = "604800000";  // the default
constexpr const char* kMonth = "2592000000";

Settings one(const char* key, const char* value) {
  return {{key, value}};
}

// Node 1 is the controller.
class Policies : public testing::Test {
 protected:
  Policies() {
    for (std::uint32_t node = 1; node <= 3; ++node) add_node(node);
  }

  void apply(const CatalogCommand& command) { catalog_.apply(catalog_.applied().next(), encode(command)); }
  void add_node(std::uint32_t node) {
    NodeList list = catalog_.nodes();
    list.nodes.push_back({.node = NodeId(node)});
    apply(command::SetNodes{list});
  }
  void remove_node(std::uint32_t node) {
    NodeList list = catalog_.nodes();
    std::erase_if(list.nodes, [node](const NodeRecord& record) { return record.node == NodeId(node); });
    list.removed.emplace_back(node);
    apply(command::SetNodes{list});
  }
  void set_dynamic(std::uint32_t node, Settings values) {
    apply(command::SetSettings{settings_owner(NodeId(node)), std::move(values)});
  }
  void reload() {
    std::vector<std::byte> state;
    catalog_.save(state);
    catalog_ = Catalog();
    ASSERT_TRUE(catalog_.load(state).has_value());
  }

  // Starts the node with this file, and delivers its report. The controller does not act yet.
  void start(std::uint32_t node, const Settings& file) {
    NodeOptions& options = options_[node] = NodeOptions();
    static_cast<settings::NodeSettings&>(options) = settings::with_base_values({}, file);
    options.node = NodeId(node);
    for (const auto& [key, value] : file)
      options.written_keys.push_back(settings::find_overriding_key(key)->file_key);
    reports_[options.node] = {.catalog_index = catalog_.applied(), .file_values = options.file_values()};
  }
  FileValues files() { return reported_files(catalog_, options_[1], reports_); }
  bool step() {
    const auto command = next_policy_command(catalog_, options_[1], files());
    if (command) apply(*command);
    return command.has_value();
  }
  void settle() {
    for (int steps = 0; step(); ++steps) ASSERT_LT(steps, 20) << "the controller proposes forever";
  }
  void restart(std::uint32_t node, const Settings& file) {
    start(node, file);
    settle();
  }
  void restart_all(const Settings& file) {
    for (std::uint32_t node = 1; node <= 3; ++node) restart(node, file);
  }

  std::string base(const char* key) {
    return file_value(*settings::find_overriding_key(key), catalog_.policy().base);
  }
  std::string used(std::uint32_t node, const char* key) {
    return value_of(*settings::find_overriding_key(key), resolve(static_settings(catalog_, options_[node]),
                                                                 dynamic_settings(catalog_, NodeId(node))));
  }
  Texts used_by_all(const char* key) { return {used(1, key), used(2, key), used(3, key)}; }
  Texts unadopted() { return unadopted_values(catalog_, catalog_.policy()); }

  AdminOutcome configure(const SettingsOwner& owner, const Settings& values,
                         FeatureLevel level = kLevelOfPolicy) {
    ConfigureOwner asked{.owner = owner};
    for (const auto& [key, value] : values) asked.wanted.changes.push_back({.key = key, .value = value});
    CatalogRequest request{.asked = asked};
    NodeOptions of_file = options_[1];
    static_cast<settings::NodeSettings&>(of_file) = static_settings(catalog_, options_[1]);
    const ValidationContext context{
        .options = of_file, .file_options = of_file, .level = level, .prng = prng_};
    if (const auto command = validate_request(context, catalog_, request)) apply(*command);
    return request.outcome;
  }

  const SettingsOwner all_ = settings_of_all_nodes();
  std::map<std::uint32_t, NodeOptions> options_;
  ClusterReports reports_;
  Catalog catalog_;
  Prng prng_{1};
};

// --- adoption and membership ---

TEST_F(Policies, adoption_merges_the_files_of_the_members) {
  start(1, {{kRetention, kHour}, {kAdministrators, "Group:a;Group:b"}});
  start(2, {{kRetention, kMonth}, {kAdministrators, "Group:b"}, {kTopicsMax, "5"}});
  start(3, {{kAuthorization, "on"}, {kAdministrators, "Group:b;Group:c"}});
  EXPECT_EQ(used_by_all(kRetention), (Texts{kHour, kMonth, kWeek})) << "each node uses its own file so far";
  settle();
  EXPECT_EQ(catalog_.policy().base,
            (Settings{{kAuthorization, "on"}, {kAdministrators, "Group:b"}, {kRetention, kMonth}}));
  EXPECT_TRUE(catalog_.policy().awaited.empty());
  EXPECT_EQ(used_by_all(kRetention), Texts(3, kMonth));
  EXPECT_EQ(used_by_all(kAuthorization), Texts(3, "on"));
}

TEST_F(Policies, the_file_of_an_awaited_node_is_merged_when_the_node_returns) {
  restart(1, {{kRetention, kHour}, {kTopicsMax, "20000"}});
  restart(2, one(kRetention, kHour));
  EXPECT_EQ(catalog_.policy().awaited, std::vector{NodeId(3)});
  start(3, one(kRetention, "-1"));
  EXPECT_EQ(used_by_all(kRetention), (Texts{kHour, kHour, "-1"}));
  EXPECT_EQ(used(3, kTopicsMax), "20000");
  settle();
  EXPECT_EQ(used_by_all(kRetention), Texts(3, "-1"));
  EXPECT_TRUE(catalog_.policy().awaited.empty());
}

TEST_F(Policies, a_node_that_joins_contributes_nothing) {
  restart_all(one(kRetention, kMonth));
  for (const auto& [node, value] : {std::pair(4U, "-1"), std::pair(5U, kHour)}) {
    add_node(node);
    start(node, one(kRetention, value));
    EXPECT_EQ(used(node, kRetention), kMonth);
    settle();
    EXPECT_EQ(catalog_.policy().base, one(kRetention, kMonth));
  }
}

TEST_F(Policies, a_base_value_stays_when_its_node_is_removed) {
  restart(1, one(kRetention, kHour));
  restart(2, one(kRetention, "-1"));
  remove_node(2);
  remove_node(3);
  settle();
  EXPECT_EQ(catalog_.policy(),
            (Policy{.base = one(kRetention, "-1"), .files = {{NodeId(1), one(kRetention, kHour)}}}));
}

TEST_F(Policies, files_that_agree_after_a_removal_only_add_protection) {
  restart_all({{kRetention, "-1"}, {kAdministrators, "Group:a"}});
  for (const std::uint32_t node : {1U, 2U}) restart(node, {{kRetention, kHour}, {kAuthorization, "on"}});
  EXPECT_EQ(base(kAuthorization), "off");
  remove_node(3);
  settle();
  EXPECT_EQ(catalog_.policy().base,
            (Settings{{kAuthorization, "on"}, {kAdministrators, "Group:a"}, {kRetention, "-1"}}));
  EXPECT_EQ(unadopted(),
            (Texts{"kafka.administrators is in no configuration file, but the cluster still has \"Group:a\"; "
                   "change kafka.administrators with esctl config",
                   "topics.retention_ms is 1h in the configuration of nodes 1 and 2 but is ignored, because "
                   "the cluster has unlimited; change log.retention.ms with esctl config"}));
}

TEST_F(Policies, the_files_of_many_nodes_take_several_commands) {
  for (std::uint32_t node = 4; node <= 20; ++node) add_node(node);
  for (std::uint32_t node = 1; node <= 20; ++node) start(node, one(kRetention, node == 20 ? "-1" : kHour));
  ASSERT_TRUE(step());
  EXPECT_EQ(catalog_.policy().files.size(), 8U);
  EXPECT_EQ(catalog_.policy().awaited.size(), 12U);
  EXPECT_EQ(used(20, kRetention), "-1");
  settle();
  EXPECT_EQ(catalog_.policy().files.size(), 20U);
  EXPECT_EQ(base(kRetention), "-1");
}

TEST_F(Policies, survive_a_checkpoint) {
  restart(1, one(kRetention, "-1"));
  restart(2, one(kAuthorization, "on"));
  const Policy before = catalog_.policy();
  const Index index = catalog_.policy_index();
  reload();
  EXPECT_EQ(catalog_.policy(), before);
  EXPECT_EQ(catalog_.policy_index(), index);
  EXPECT_FALSE(step());
}

// --- edits ---

TEST_F(Policies, an_edit_that_protects_less_or_changes_a_limit_needs_every_file) {
  restart_all({{kAuthorization, "on"}, {kAdministrators, "Group:a"}, {kRetention, "-1"}});
  const Settings before = catalog_.policy().base;
  const Settings edited = {{kAuthorization, "observe"},
                           {kTopicsMax, "20000"},
                           {kAdministrators, "Group:a;Group:b"},
                           {kRetention, kHour}};
  restart(1, edited);
  restart(2, edited);
  EXPECT_EQ(catalog_.policy().base, before);
  EXPECT_EQ(used_by_all(kRetention), Texts(3, "-1"));
  start(3, edited);
  EXPECT_EQ(used(3, kRetention), kHour) << "the node applies at startup what the controller will take";
  settle();
  EXPECT_EQ(catalog_.policy().base, edited);
}

TEST_F(Policies, one_edit_towards_longer_retention_or_fewer_administrators_applies_at_once) {
  restart_all(one(kAdministrators, "Group:a;Group:b"));
  const Settings edited = {{kAdministrators, "Group:b"},
                           {"tuning.consumer_groups.offsets_retention_ms", kMonth},
                           {"tuning.transactions.id_expiration_ms", kMonth},
                           {"tuning.transactions.state_bytes_max", "67108864"},
                           {kRetention, kMonth}};
  restart(2, edited);
  EXPECT_EQ(catalog_.policy().base, edited);
}

TEST_F(Policies, a_stricter_minimum_in_one_file_applies_only_on_its_node) {
  restart_all({});
  const Settings strict = {
      {kAuthorization, "on"}, {"audit.log", "true"}, {"audit.topic", "true"}, {"peer.tls", "require"}};
  restart(2, strict);
  EXPECT_EQ(catalog_.policy().base, Settings());
  for (const auto& [key, value] : strict) {
    EXPECT_EQ(used(2, key.c_str()), value);
    EXPECT_NE(used(1, key.c_str()), value);
  }
  restart_all(strict);
  EXPECT_EQ(catalog_.policy().base, strict);
}

TEST_F(Policies, a_key_that_no_file_has_any_more_takes_its_default_if_that_is_safe) {
  const Settings kept = {{"topics.auto_create", "false"},
                         {kAuthorization, "on"},
                         {"tuning.transactions.id_expiration_ms", kMonth}};
  Settings file = {{kRetention, kHour}, {kAdministrators, "Group:a"}, {kTopicsMax, "20000"}};
  file.append_range(kept);
  restart_all(file);
  const Settings before = catalog_.policy().base;
  restart(1, {});
  restart(2, {});
  EXPECT_EQ(catalog_.policy().base, before);
  restart(3, {});
  EXPECT_EQ(catalog_.policy().base, kept);
}

TEST_F(Policies, unlimited_retention_ends_only_when_the_files_write_another_value) {
  restart_all(one(kRetention, "-1"));
  restart_all({});
  EXPECT_EQ(base(kRetention), "-1");
  restart_all(one(kRetention, kWeek));
  EXPECT_EQ(base(kRetention), kWeek);
}

TEST_F(Policies, a_single_node_follows_its_file_from_the_start_of_the_process) {
  remove_node(2);
  remove_node(3);
  restart(1, {{kRetention, "-1"}, {kAuthorization, "on"}});
  start(1, {{kRetention, kHour}, {kAuthorization, "off"}});
  EXPECT_EQ(used(1, kRetention), kHour);
  EXPECT_EQ(used(1, kAuthorization), "off");
}

TEST_F(Policies, a_report_of_the_previous_process_does_not_undo_an_edit) {
  restart_all(one(kRetention, kHour));
  restart(2, one(kRetention, kHour));
  const NodeReport stale = reports_[NodeId(2)];
  restart(2, one(kRetention, "-1"));
  reports_[NodeId(2)] = stale;
  EXPECT_FALSE(step());
  EXPECT_EQ(base(kRetention), "-1");
}

// --- dynamic settings ---

TEST_F(Policies, a_dynamic_value_overrides_the_base_value_until_it_is_removed) {
  restart(1, {});
  restart(2, {});
  restart(3, one(kRetention, kMonth));
  EXPECT_EQ(configure(all_, one(kDynamicRetention, kHour)).code, ErrorCode::none);
  EXPECT_EQ(used_by_all(kRetention), Texts(3, kHour));
  apply(command::SetSettings{all_, {}});
  EXPECT_EQ(used_by_all(kRetention), Texts(3, kMonth));
}

TEST_F(Policies, a_dynamic_value_cannot_weaken_a_minimum_of_the_cluster) {
  restart(1, {});
  restart(2, one("peer.tls", "prefer"));
  EXPECT_EQ(
      configure(all_, one("peer.tls", "off")).message,
      "node 1 has peer.tls = \"prefer\" from the configuration files, and a dynamic setting can only be "
      "stricter: write the new value into the file of every node, and restart the nodes");
  EXPECT_EQ(configure(all_, one("peer.tls", "require")).code, ErrorCode::none);
}

TEST_F(Policies, a_single_node_cannot_get_a_dynamic_value_at_any_level) {
  for (const FeatureLevel level : {kFeatureLevelMin, kLevelOfPolicy}) {
    const AdminOutcome outcome = configure(settings_owner(NodeId(2)), one(kDynamicRetention, kHour), level);
    EXPECT_EQ(outcome.code, ErrorCode::invalid_config);
    EXPECT_EQ(outcome.message,
              "log.retention.ms is a cluster-wide setting; change it without specifying a node");
    EXPECT_EQ(configure(settings_owner(NodeId(2)), one("log.level", "debug"), level).code, ErrorCode::none);
  }
}

TEST_F(Policies, formerly_static_keys_are_dynamic_only_after_the_upgrade) {
  for (const Settings& value : {one(kAdministrators, "Group:a"), one("audit.log", "true"),
                                one("peer.tls", "prefer"), one("tuning.transactions.timeout_max_ms", "7000"),
                                one("group.consumer.session.timeout.ms", "77000")}) {
    const AdminOutcome early = configure(all_, value, kFeatureLevelMin);
    EXPECT_EQ(early.code, ErrorCode::invalid_config);
    EXPECT_TRUE(early.message.contains("until you run esctl cluster upgrade --finalize")) << early.message;
    EXPECT_EQ(configure(all_, value).code, ErrorCode::none) << value[0].first;
  }
}

TEST_F(Policies, consumer_times_that_conflict_must_change_in_one_request) {
  for (const Settings& both : {Settings{{"group.consumer.heartbeat.interval.ms", "50000"},
                                        {"group.consumer.session.timeout.ms", "60000"}},
                               Settings{{"tuning.consumer_groups.session_timeout_max_ms", "2000"},
                                        {"tuning.consumer_groups.session_timeout_min_ms", "1000"}}}) {
    const AdminOutcome alone = configure(all_, {both[0]});
    EXPECT_EQ(alone.code, ErrorCode::invalid_config);
    EXPECT_TRUE(alone.message.ends_with("you can change both in one request")) << alone.message;
    EXPECT_EQ(configure(all_, both).code, ErrorCode::none);
  }
}

TEST_F(Policies, values_of_single_nodes_move_to_the_cluster_even_if_the_controller_restarts) {
  set_dynamic(1, {{kDynamicRetention, kHour}, {"log.level", "debug"}});
  set_dynamic(2, one(kDynamicRetention, kMonth));
  for (std::uint32_t node = 1; node <= 3; ++node) start(node, {});
  for (int steps = 0; step(); ++steps) {
    ASSERT_LT(steps, 20);
    EXPECT_EQ(used(2, kRetention), kMonth) << steps;
    reload();
  }
  EXPECT_EQ(catalog_.settings_of(all_), one(kDynamicRetention, kMonth));
  EXPECT_EQ(catalog_.settings_of(settings_owner(NodeId(1))), one("log.level", "debug"));
  EXPECT_EQ(catalog_.settings_of(settings_owner(NodeId(2))), Settings());
}

TEST_F(Policies, values_of_single_nodes_stay_while_a_node_is_awaited) {
  set_dynamic(1, one(kDynamicRetention, kHour));
  restart(1, {});
  restart(2, {});
  EXPECT_EQ(catalog_.settings_of(all_), Settings());
  restart(3, one(kRetention, "-1"));
  EXPECT_EQ(used_by_all(kRetention), Texts(3, "-1"));
}

TEST_F(Policies, the_values_of_a_removed_node_are_dropped) {
  set_dynamic(3, one(kDynamicRetention, "-1"));
  remove_node(3);
  restart(1, {});
  restart(2, {});
  EXPECT_EQ(catalog_.settings_of(all_), Settings());
  EXPECT_EQ(catalog_.settings_of(settings_owner(NodeId(3))), Settings());
}

TEST_F(Policies, values_without_a_merge_block_the_upgrade_and_are_never_moved) {
  const Settings compact = one("log.cleanup.policy", "compact");
  set_dynamic(2, compact);
  for (std::uint32_t node = 1; node <= 3; ++node) start(node, {});
  const AdoptionPreview preview = preview_adoption(catalog_, files());
  EXPECT_EQ(preview.differences, Texts());
  EXPECT_EQ(preview.obstacles,
            Texts{"log.cleanup.policy is compact on node 2, delete on nodes 1 and 3; before you finalize the "
                  "upgrade, remove the values of single nodes with esctl config"});
  settle();
  EXPECT_EQ(catalog_.settings_of(all_), Settings());
  EXPECT_EQ(catalog_.settings_of(settings_owner(NodeId(2))), compact);
}

// --- texts ---

TEST_F(Policies, the_preview_names_each_difference_and_its_result) {
  add_node(4);
  for (std::uint32_t node = 1; node <= 4; ++node) start(node, one(kRetention, kHour));
  EXPECT_EQ(preview_adoption(catalog_, files()).differences, Texts());
  start(2, one(kRetention, "-1"));
  const AdoptionPreview preview = preview_adoption(catalog_, files());
  EXPECT_EQ(preview.obstacles, Texts());
  EXPECT_EQ(preview.differences,
            Texts{"topics.retention_ms is unlimited on node 2, 1h on nodes 1, 3 and 4; when "
                  "the upgrade is finalized, all nodes use unlimited"});
}

TEST_F(Policies, an_ignored_value_is_listed_until_a_dynamic_setting_settles_it) {
  restart_all(one(kRetention, kMonth));
  restart(1, {});
  EXPECT_EQ(unadopted(), Texts()) << "a file without the key does not disagree";
  restart(2, one(kRetention, kHour));
  EXPECT_EQ(
      unadopted(),
      Texts{"topics.retention_ms is 1h in the configuration of node 2 but is ignored, because the cluster "
            "has 30d; write the same value into the file of every node, or change log.retention.ms with "
            "esctl config"});
  apply(command::SetSettings{all_, one(kDynamicRetention, kWeek)});
  EXPECT_EQ(unadopted(), Texts());
}

TEST_F(Policies, a_minimum_is_listed_with_the_nodes_where_it_applies) {
  restart_all(one("peer.tls", "prefer"));
  restart(2, one("peer.tls", "off"));
  restart(3, one("peer.tls", "require"));
  const std::string stricter =
      "peer.tls is require in the configuration of node 3 and applies only there, because the cluster has "
      "prefer; write the same value into the file of every node, or change peer.tls with esctl config";
  EXPECT_EQ(unadopted(), (Texts{"peer.tls is off in the configuration of node 2 but is ignored, because the "
                                "cluster has prefer; write the same value into the file of every node",
                                stricter}));
  apply(command::SetSettings{all_, one("peer.tls", "prefer")});
  EXPECT_EQ(unadopted(), Texts{stricter});
}

}  // namespace
}  // namespace esc::catalog::policy_test
