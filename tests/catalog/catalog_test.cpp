#include "esc/catalog/catalog.h"

#include <gtest/gtest.h>

#include "esc/base/fields.h"

namespace esc::catalog {
namespace {

TopicId topic_id(std::uint8_t n) {
  TopicId id{};
  id[0] = std::byte{n};
  return id;
}

Topic topic(std::uint8_t n, const std::string& name, std::uint32_t first_partition, std::uint32_t count) {
  Topic made;
  made.id = topic_id(n);
  made.name = name;
  for (std::uint32_t i = 0; i < count; ++i)
    made.partitions.push_back({PartitionId(first_partition + i), RaftGroupId(i % 2)});
  made.overrides = {{"retention.ms", "1000"}};
  return made;
}

std::vector<std::byte> create_command(const Topic& made) {
  return encode(command::CreateTopic{made});
}

TEST(Catalog, a_created_topic_is_found_by_name_and_id) {
  Catalog catalog;
  catalog.apply(Index(5), create_command(topic(1, "orders", 1, 3)));
  ASSERT_NE(catalog.find("orders"), nullptr);
  EXPECT_EQ(catalog.find(topic_id(1)), catalog.find("orders"));
  EXPECT_EQ(catalog.find("orders")->partitions.size(), 3u);
  EXPECT_EQ(catalog.find("orders")->overrides.front().second, "1000");
  EXPECT_EQ(catalog.next_partition_id(), PartitionId(4));
}

TEST(Catalog, replaying_an_index_changes_nothing) {
  Catalog catalog;
  catalog.apply(Index(5), create_command(topic(1, "orders", 1, 3)));
  catalog.apply(Index(5), create_command(topic(2, "other", 4, 1)));
  EXPECT_EQ(catalog.find("other"), nullptr);
  EXPECT_EQ(catalog.applied(), Index(5));
}

TEST(Catalog, the_second_creation_of_a_name_loses) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  catalog.apply(Index(2), create_command(topic(2, "orders", 4, 9)));
  EXPECT_EQ(catalog.find("orders")->id, topic_id(1));
  EXPECT_EQ(catalog.partition_count(), 3u);
}

TEST(Catalog, partition_ids_are_never_given_twice_even_after_deletion) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  catalog.apply(Index(2), encode(command::DeleteTopic{topic_id(1)}));
  EXPECT_EQ(catalog.find("orders"), nullptr);
  EXPECT_EQ(catalog.partition_count(), 0u);
  EXPECT_EQ(catalog.next_partition_id(), PartitionId(4));
}

TEST(Catalog, a_saved_catalog_loads_to_the_same_state) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  catalog.apply(Index(2), create_command(topic(2, "bids", 4, 2)));
  catalog.apply(Index(3), encode(command::AddPartitions{topic_id(2), {{PartitionId(6), RaftGroupId(0)}}}));
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  std::vector<std::byte> again;
  loaded.save(again);
  EXPECT_EQ(state, again);
  EXPECT_EQ(loaded.find("bids")->partitions.size(), 3u);
  EXPECT_EQ(loaded.applied(), Index(3));
}

TEST(Catalog, loads_versions_1_to_4) {
  const NodeList nodes{.nodes = {{.node = NodeId(1), .host = "a", .port = 9092}}, .removed = {}};
  const RaftGroupCount count{.groups = 5, .later = 2};
  const User alice{.name = "alice", .administrator = true};
  std::vector<std::byte> state;
  ByteWriter writer(state);
  const auto write = [&writer](const auto&... fields) { (write_fields(writer, fields), ...); };
  Catalog loaded;
  const auto loads_as = [&](std::uint32_t version) {
    store_le(state.data(), version);
    return loaded.load(state).has_value() && !Catalog().load(ByteView(state).first(state.size() - 1));
  };
  constexpr std::uint32_t kEmptyList = 0;
  write(std::uint32_t{0}, Index(7), PartitionId(9), std::vector{topic(1, "orders", 1, 3)});
  ASSERT_TRUE(loads_as(1));
  EXPECT_EQ(loaded.applied(), Index(7));
  EXPECT_EQ(loaded.next_partition_id(), PartitionId(9));
  EXPECT_EQ(loaded.partition_count(), 3u);
  write(nodes);
  ASSERT_TRUE(loads_as(2));
  EXPECT_EQ(loaded.nodes(), nodes);
  write(kEmptyList, kEmptyList, count);
  ASSERT_TRUE(loads_as(3));
  EXPECT_EQ(loaded.groups(), count);
  write(std::vector{alice}, kEmptyList, kEmptyList);
  ASSERT_TRUE(loads_as(4));
  EXPECT_EQ(loaded.users().at("alice"), alice);
}

TEST(Catalog, a_fenced_deletion_during_a_split_is_kept_until_it_is_forgotten) {
  Catalog catalog;
  Topic deleted = topic(1, "a", 1, 1);
  deleted.partitions[0].group = RaftGroupId(1);
  catalog.apply(Index(1), create_command(deleted));
  catalog.apply(Index(2),
                encode(command::BeginSplit{{RaftGroupId(1), RaftGroupId(2), {PartitionId(1)}}, {3, 1}}));
  EXPECT_TRUE(
      catalog.apply(Index(3), encode(command::Fenced<command::DeleteTopic>{Fence(9), {deleted.id}})).removed);
  std::vector<std::byte> saved;
  catalog.save(saved);
  EXPECT_EQ(load_le<std::uint32_t>(saved.data()), 6U);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(saved).has_value());
  EXPECT_TRUE(loaded.is_new_child(RaftGroupId(2)));
  ASSERT_NE(loaded.find_deleted("a"), nullptr);
  EXPECT_EQ(loaded.find_deleted(deleted.id), loaded.find_deleted("a"));
  EXPECT_EQ(loaded.find_deleted("a")->fence, Fence(9));
  EXPECT_EQ(loaded.find_deleted("a")->groups, (std::vector{RaftGroupId(1), RaftGroupId(2)}));
  loaded.apply(Index(4), encode(command::ForgetTopics{{deleted.id}}));
  EXPECT_TRUE(loaded.deleted_topics().empty());
  EXPECT_EQ(loaded.fence(), Fence(9));
}

TEST(Catalog, every_truncation_of_a_saved_catalog_is_refused) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  std::vector<std::byte> state;
  catalog.save(state);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes) {
    Catalog loaded;
    EXPECT_FALSE(loaded.load(ByteView(state).first(bytes)).has_value()) << bytes;
  }
}

TEST(Catalog, the_configuration_of_a_topic_is_replaced_as_a_whole) {
  Catalog catalog;
  Topic topic;
  topic.id[0] = std::byte{9};
  topic.name = "orders";
  topic.overrides = {{"retention.ms", "1"}};
  catalog.apply(Index(1), encode(command::CreateTopic{topic}));
  const command::SetOverrides changed{topic.id, {{"retention.bytes", "2"}}};
  EXPECT_EQ(catalog.apply(Index(2), encode(changed)).topic, "orders");
  EXPECT_EQ(catalog.find(std::string_view("orders"))->overrides, changed.overrides);
  EXPECT_EQ(catalog.apply(Index(3), encode(command::SetOverrides{topic_id(8), {}})).topic, "")
      << "deleted meanwhile";
}

TEST(Catalog, nodes_are_those_of_the_last_list_and_come_back_from_a_checkpoint) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  std::vector<std::byte> without;
  catalog.save(without);
  NodeList list;
  list.nodes = {
      {.node = NodeId(1), .host = "a", .port = 9092, .peer_host = "10.0.0.1", .peer_port = 9192},
      {.node = NodeId(4), .host = "d", .port = 1, .peer_host = "::1", .peer_port = 65535, .rack = "r"}};
  list.nodes[0].leaving = true;
  list.removed = {NodeId(2), NodeId(3)};
  const CatalogChange change = catalog.apply(Index(2), encode(command::SetNodes{list}));
  EXPECT_TRUE(change.nodes);
  EXPECT_TRUE(change.topic.empty());
  EXPECT_EQ(catalog.nodes(), list);
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.nodes(), list);
  EXPECT_NE(loaded.find("orders"), nullptr);
  // Until somebody changes them there are none.
  ASSERT_TRUE(loaded.load(without).has_value());
  EXPECT_EQ(loaded.nodes(), NodeList{});
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(loaded.load(ByteView(state).first(bytes)).has_value()) << bytes;
}

TEST(Catalog, settings_of_an_owner_are_those_of_the_last_command_and_come_back_from_a_checkpoint) {
  const SettingsOwner all_nodes{.type = 4, .name = {}};
  const SettingsOwner group{.type = 32, .name = "g"};
  Catalog catalog;
  const auto set = [&](Index index, const SettingsOwner& owner, const Settings& settings) {
    const CatalogChange change = catalog.apply(index, encode(command::SetSettings{owner, settings}));
    EXPECT_EQ(change.node_settings, owner == all_nodes);
    EXPECT_FALSE(change.unknown);
  };
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  std::vector<std::byte> without;
  catalog.save(without);
  set(Index(2), all_nodes, {{"num.partitions", "3"}, {"log.level", "warn"}});
  set(Index(3), all_nodes, {{"num.partitions", "4"}});
  set(Index(4), group, {{"consumer.session.timeout.ms", "50000"}});
  EXPECT_EQ(catalog.settings_of(all_nodes), (Settings{{"num.partitions", "4"}}));
  EXPECT_TRUE(catalog.settings_of({.type = 4, .name = "1"}).empty());
  std::vector<std::byte> saved;
  catalog.save(saved);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(saved).has_value());
  EXPECT_EQ(loaded.settings(), catalog.settings());
  EXPECT_NE(loaded.find("orders"), nullptr);
  for (std::size_t bytes = 0; bytes < saved.size(); ++bytes)
    EXPECT_FALSE(Catalog().load(ByteView(saved).first(bytes)).has_value()) << bytes;
  set(Index(5), all_nodes, {});
  set(Index(6), group, {});
  EXPECT_TRUE(catalog.settings().empty());
  saved.clear();
  catalog.save(saved);
  EXPECT_EQ(saved.size(), without.size());
  ASSERT_TRUE(loaded.load(saved).has_value());
  EXPECT_TRUE(loaded.settings().empty());
}

TEST(Catalog, who_shall_lead_is_as_chosen_last_and_comes_back_from_a_checkpoint) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  std::vector<std::byte> without;
  catalog.save(without);
  const std::vector<LeaderPreference> orders = {
      {.group = RaftGroupId(0), .nodes = {NodeId(2), NodeId(3), NodeId(1)}},
      {.group = RaftGroupId(2), .nodes = {NodeId(3), NodeId(1), NodeId(2)}}};
  Index index(1);
  for (const std::size_t chosen : {1, 0, 0}) {
    const CatalogChange change = catalog.apply(++index, encode(command::SetLeaderPreference{orders[chosen]}));
    EXPECT_TRUE(change.replicas);
    EXPECT_FALSE(change.unknown);
  }
  EXPECT_EQ(catalog.leader_preferences(), orders);
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.leader_preferences(), orders);
  EXPECT_EQ(loaded.nodes(), NodeList{});
  EXPECT_NE(loaded.find("orders"), nullptr);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(loaded.load(ByteView(state).first(bytes)).has_value()) << bytes;
  ASSERT_TRUE(loaded.load(without).has_value());
  EXPECT_TRUE(loaded.leader_preferences().empty());
}

TEST(Catalog, the_number_of_groups_comes_back_from_a_checkpoint) {
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  EXPECT_EQ(catalog.groups(), RaftGroupCount());
  std::vector<std::byte> without;
  catalog.save(without);
  EXPECT_FALSE(
      catalog.apply(Index(2), encode(command::SetRaftGroupCount{{.groups = 5, .later = 2}})).unknown);
  EXPECT_EQ(catalog.groups(), (RaftGroupCount{.groups = 5, .later = 2}));
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.groups(), catalog.groups());
  EXPECT_NE(loaded.find("orders"), nullptr);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(loaded.load(ByteView(state).first(bytes)).has_value()) << bytes;
  ASSERT_TRUE(loaded.load(without).has_value());
  EXPECT_EQ(loaded.groups(), RaftGroupCount());
}

TEST(Catalog, users_are_as_set_last_and_come_back_from_a_checkpoint) {
  const auth::Credential credential = {.hash = auth::Hash::sha_512,
                                       .iterations = 4096,
                                       .salt = std::string("s\0t", 3),
                                       .stored_key = "k",
                                       .server_key = "v"};
  const User alice = {.name = "alice", .administrator = true, .credentials = {credential}};
  const User bob = {.name = "bob", .locked = true};
  Catalog catalog;
  catalog.apply(Index(1), create_command(topic(1, "orders", 1, 3)));
  std::vector<std::byte> without;
  catalog.save(without);
  Index index(1);
  for (const User& user : {User{.name = "alice"}, alice, bob}) {
    const CatalogChange change = catalog.apply(++index, encode(command::SetUser{user}));
    EXPECT_TRUE(change.users);
    EXPECT_TRUE(change.principals.contains("User:" + user.name));
    EXPECT_FALSE(change.unknown);
  }
  ASSERT_NE(catalog.find_user("alice"), nullptr);
  EXPECT_EQ(*catalog.find_user("alice"), alice);
  EXPECT_EQ(catalog.find_user("carol"), nullptr);
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.users(), catalog.users());
  EXPECT_NE(loaded.find("orders"), nullptr);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(Catalog().load(ByteView(state).first(bytes)).has_value()) << bytes;
  EXPECT_TRUE(catalog.apply(++index, encode(command::DeleteUser{"alice"})).users);
  EXPECT_FALSE(catalog.apply(++index, encode(command::DeleteUser{"alice"})).users)
      << "there is none any more";
  EXPECT_TRUE(catalog.apply(++index, encode(command::DeleteUser{"bob"})).users);
  state.clear();
  catalog.save(state);
  EXPECT_EQ(state.size(), without.size()) << "as it was without users";
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_TRUE(loaded.users().empty());
}

auth::Acl rule(std::string principal, std::string topic) {
  return {.type = auth::ResourceType::topic,
          .pattern = auth::PatternType::literal,
          .resource = std::move(topic),
          .principal = std::move(principal),
          .host = "*",
          .operation = auth::Operation::read,
          .permission = auth::Permission::allow};
}

TEST(Catalog, rules_change_together_and_come_back_from_a_checkpoint) {
  Catalog catalog;
  std::vector<std::byte> without;
  catalog.save(without);
  const auth::Acl old_name = rule("User:a", "old");
  const auth::Acl new_name = rule("User:a", "new");
  auto changed = [&, index = Index(0)](const command::ChangeAcls& command) mutable {
    return catalog.apply(++index, encode(command)).principals;
  };
  using Principals = std::set<std::string, std::less<>>;
  EXPECT_EQ(changed({{}, {old_name, rule("User:b", "old")}}), (Principals{"User:a", "User:b"}));
  EXPECT_EQ(changed({{new_name}, {old_name}}), Principals()) << "one is gone already, the other is there";
  EXPECT_EQ(changed({{old_name}, {new_name}}), Principals{"User:a"});
  EXPECT_EQ(catalog.acls_of_principal("User:a"), std::set{new_name});
  EXPECT_EQ(catalog.acl_count(), 2u);
  EXPECT_TRUE(catalog.acls_of_principal("User:c").empty());
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.all_acls(), catalog.all_acls());
  EXPECT_EQ(loaded.acl_count(), 2u);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(Catalog().load(ByteView(state).first(bytes)).has_value()) << bytes;
  EXPECT_EQ(changed({{new_name, rule("User:b", "old")}, {}}).size(), 2u);
  EXPECT_TRUE(catalog.all_acls().empty());
  state.clear();
  catalog.save(state);
  EXPECT_EQ(state.size(), without.size()) << "as it was without rules";
}

TEST(Catalog, credential_origins_and_logouts_survive_a_checkpoint) {
  Catalog catalog;
  const Logouts logouts{.generation = 1, .sessions = {5, 6}};
  std::vector<std::byte> state;
  catalog.apply(Index(1), encode(command::SetUser{{.name = "alice"}}));
  catalog.apply(Index(2),
                encode(command::SetUserOfLevel4{
                    {.name = "bob", .origin = CredentialOrigin::one_password, .groups = {"a", "b"}}}));
  catalog.apply(Index(3), encode(command::SetLogouts{"alice", logouts}));
  catalog.save(state);
  EXPECT_EQ(state[0], std::byte{5});
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.users(), catalog.users());
  EXPECT_EQ(loaded.find_user("bob")->origin, CredentialOrigin::one_password);
  EXPECT_EQ(loaded.logouts_of("alice"), logouts);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(Catalog().load(ByteView(state).first(bytes)).has_value()) << bytes;
  loaded.apply(Index(4), encode(command::DeleteUser{"alice"}));
  EXPECT_EQ(loaded.logouts_of("alice"), logouts) << "a token's user can have the same name";
}

TEST(Catalog, drops_the_logouts_of_expired_sessions) {
  Catalog catalog;
  catalog.apply(Index(1), encode(command::SetLogouts{"expired", {.sessions = {5}}}));
  catalog.apply(Index(2), encode(command::SetLogouts{"current", {.sessions = {6, 5}}}));
  catalog.apply(Index(3), encode(command::SetLogouts{"all ended", {.generation = 1}}));
  catalog.apply(Index(4), encode(command::SetLogouts{"new", {.sessions = {9}}, 6}));
  EXPECT_FALSE(catalog.logouts().contains("expired"));
  EXPECT_EQ(catalog.logouts().size(), 3u);
}

TEST(Catalog, quotas_come_and_go_and_come_back_from_a_checkpoint) {
  Catalog catalog;
  std::vector<std::byte> without;
  catalog.save(without);
  const QuotaEntity alice{.named = QuotaEntity::kUser, .user = "alice"};
  const QuotaEntity any_client{.named = QuotaEntity::kClient};
  EXPECT_TRUE(
      catalog.apply(Index(1), encode(command::SetQuota{alice, {{"producer_byte_rate", 0.5}}})).quotas);
  EXPECT_TRUE(
      catalog.apply(Index(2), encode(command::SetQuota{any_client, {{"consumer_byte_rate", 1e6}}})).quotas);
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  const Catalog::Quotas wanted = {{alice, {{"producer_byte_rate", 0.5}}},
                                  {any_client, {{"consumer_byte_rate", 1e6}}}};
  EXPECT_EQ(loaded.quotas(), wanted);
  for (std::size_t bytes = 0; bytes < state.size(); ++bytes)
    EXPECT_FALSE(Catalog().load(ByteView(state).first(bytes)).has_value()) << bytes;
  EXPECT_TRUE(catalog.apply(Index(3), encode(command::SetQuota{alice, {}})).quotas);
  EXPECT_TRUE(catalog.apply(Index(4), encode(command::SetQuota{any_client, {}})).quotas);
  state.clear();
  catalog.save(state);
  EXPECT_EQ(state.size(), without.size()) << "as it was without quotas";
}

TEST(Catalog, the_highest_group_with_a_partition_is_known) {
  Catalog catalog;
  EXPECT_EQ(catalog.groups_used(), RaftGroupId(0));
  Topic orders = topic(1, "orders", 1, 1);
  orders.partitions = {{PartitionId(1), RaftGroupId(1)}};
  catalog.apply(Index(1), create_command(orders));
  EXPECT_EQ(catalog.groups_used(), RaftGroupId(2));
  catalog.apply(Index(2),
                encode(command::AddPartitions{
                    orders.id, {{PartitionId(2), RaftGroupId(4)}, {PartitionId(3), RaftGroupId(0)}}}));
  EXPECT_EQ(catalog.groups_used(), RaftGroupId(5));
  std::vector<std::byte> state;
  catalog.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state).has_value());
  EXPECT_EQ(loaded.groups_used(), RaftGroupId(5));
}

// Little-endian numbers of so many bytes, and texts with their lengths: docs/formats/catalog.md.
struct CatalogBytes {
  std::vector<std::byte> out;
  CatalogBytes& operator()(std::size_t size, std::uint64_t value) {
    for (std::size_t i = 0; i < size; ++i) out.push_back(static_cast<std::byte>(value >> 8 * i));
    return *this;
  }
  CatalogBytes& operator()(std::string_view text) {
    (*this)(4, text.size());
    for (const char c : text) out.push_back(static_cast<std::byte>(c));
    return *this;
  }
  // A topic's id: the number, and 15 zeroes.
  CatalogBytes& id(std::uint8_t n) { return (*this)(8, n)(8, 0); }
};

void check_formats(const std::vector<std::pair<CatalogCommand, CatalogBytes>>& commands) {
  for (const auto& [command, bytes] : commands) {
    EXPECT_EQ(encode(command), bytes.out) << command.index();
    const auto read = decode_catalog_command(bytes.out);
    ASSERT_TRUE(read.has_value()) << command.index();
    EXPECT_EQ(read->index(), command.index());
    EXPECT_EQ(encode(*read), bytes.out) << command.index();
    for (std::size_t size = 0; size < bytes.out.size(); ++size)
      EXPECT_FALSE(decode_catalog_command(ByteView(bytes.out).first(size)).has_value()) << size;
  }
}

TEST(Catalog, each_command_has_the_bytes_of_its_format) {
  const Settings settings = {{"k", "v"}};
  const NodeList nodes = {.nodes = {{.node = NodeId(4),
                                     .host = "h",
                                     .port = 9092,
                                     .peer_host = "::1",
                                     .peer_port = 9192,
                                     .rack = "r",
                                     .leaving = true}},
                          .removed = {NodeId(2)}};
  const std::vector<std::pair<CatalogCommand, CatalogBytes>> commands = {
      {command::CreateTopic{topic(1, "t", 7, 2)},
       CatalogBytes()(1, 1).id(1)("t")(4, 2)(4, 7)(4, 0)(4, 8)(4, 1)(4, 1)("retention.ms")("1000")},
      {command::DeleteTopic{topic_id(1)}, CatalogBytes()(1, 2).id(1)},
      {command::AddPartitions{topic_id(1), {{PartitionId(9), RaftGroupId(2)}}},
       CatalogBytes()(1, 3).id(1)(4, 1)(4, 9)(4, 2)},
      {command::SetOverrides{topic_id(1), settings}, CatalogBytes()(1, 4).id(1)(4, 1)("k")("v")},
      {command::SetNodes{nodes},
       CatalogBytes()(1, 5)(4, 1)(4, 4)("h")(2, 9092)("::1")(2, 9192)("r")(1, 1)(4, 1)(4, 2)},
      {command::SetLeaderPreference{{.group = RaftGroupId(2), .nodes = {NodeId(3), NodeId(1)}}},
       CatalogBytes()(1, 6)(4, 2)(4, 2)(4, 3)(4, 1)},
      {command::SetSettings{{.type = SettingsOwner::kGroup, .name = "g"}, settings},
       CatalogBytes()(1, 7)(1, 32)("g")(4, 1)("k")("v")},
      {command::SetRaftGroupCount{{.groups = 5, .later = 2}}, CatalogBytes()(1, 8)(4, 5)(4, 2)},
      {command::SetUser{{.name = "u",
                         .administrator = true,
                         .credentials = {{.hash = auth::Hash::sha_256,
                                          .iterations = 4096,
                                          .salt = "s",
                                          .stored_key = "k",
                                          .server_key = "v"}},
                         .former = {{.credential = {.hash = auth::Hash::sha_512,
                                                    .iterations = 4097,
                                                    .salt = "t",
                                                    .stored_key = "o",
                                                    .server_key = "w"},
                                     .ends_ms = 7}}}},
       CatalogBytes()(1, 9)("u")(1, 1)(1, 0)(4, 1)(1, 1)(4, 4096)("s")("k")("v")(4, 1)(1, 2)(
           4, 4097)("t")("o")("w")(8, 7)},
      {command::DeleteUser{"u"}, CatalogBytes()(1, 10)("u")},
      {command::ChangeAcls{.removed = {rule("User:u", "t")}, .added = {}},
       CatalogBytes()(1, 11)(4, 1)(1, 2)(1, 3)("t")("User:u")("*")(1, 3)(1, 3)(4, 0)},
      {command::SetQuota{{.named = QuotaEntity::kUser | QuotaEntity::kClient, .user = "u"}, {{"k", 1.0}}},
       CatalogBytes()(1, 12)(1, 3)("u")("")("")(4, 1)("k")(8, 0x3ff0'0000'0000'0000)},
      {command::SetUserOfLevel4{{.name = "u", .origin = CredentialOrigin::separate, .groups = {"g"}}},
       CatalogBytes()(1, 13)("u")(1, 0)(1, 0)(4, 0)(4, 0)(1, 2)(4, 1)("g")},
      {command::SetLogouts{"u", {.generation = 3, .sessions = {7}}, 2},
       CatalogBytes()(1, 14)("u")(4, 3)(4, 1)(8, 7)(8, 2)},
      {command::BeginMove{
           RaftGroupId(2), {NodeId(5)}, {NodeId(1), NodeId(3)}, {NodeId(4)}, MoveReason::rack, 70},
       CatalogBytes()(1, 15)(4, 2)(4, 1)(4, 5)(4, 2)(4, 1)(4, 3)(4, 1)(4, 4)(1, 5)(8, 70)},
      {command::SettleMembers{RaftGroupId(2), Index(9), {Term(3), Index(40), {77}}, true},
       CatalogBytes()(1, 16)(4, 2)(8, 9)(8, 3)(8, 40)(4, 1)(8, 77)(1, 1)},
      {command::BeginSplit{{RaftGroupId(1), RaftGroupId(3), {PartitionId(9)}}, {.groups = 4, .later = 2}},
       CatalogBytes()(1, 17)(4, 1)(4, 3)(4, 1)(4, 9)(4, 4)(4, 2)},
      {command::FinishSplit{RaftGroupId(3)}, CatalogBytes()(1, 18)(4, 3)},
      {command::SetDraining{{NodeId(6)}}, CatalogBytes()(1, 19)(4, 1)(4, 6)},
      {command::SetMirror{{"m",
                           Index(3),
                           "h:1",
                           "f",
                           "c",
                           {{"t"}, {"u"}},
                           {{"g"}, {}},
                           5,
                           6,
                           true,
                           false,
                           true,
                           false,
                           {{topic_id(4), 7, 8}},
                           9}},
       CatalogBytes()(1, 20)("m")(8, 3)("h:1")("f")("c")(4, 1)("t")(4, 1)("u")(4, 1)("g")(4, 0)(8, 5)(8, 6)(
           1, 1)(1, 0)(1, 1)(1, 0)(4, 1)
           .id(4)(4, 7)(8, 8)(8, 9)},
      {command::DeleteMirror{"m"}, CatalogBytes()(1, 21)("m")},
      {command::CreateCopy{{.id = topic_id(1), .name = "t", .source = {Index(3), topic_id(2)}}},
       CatalogBytes()(1, 22).id(1)("t")(4, 0)(4, 0)(8, 3).id(2)},
      {command::Promote{"m", {{"t"}, {"g"}, 9, true}},
       CatalogBytes()(1, 23)("m")(4, 1)("t")(4, 1)("g")(8, 9)(1, 1)},
      {command::UpdateCopy{
           topic_id(1), {{"k", "v"}}, {.mirror = Index(3), .id = topic_id(2), .compacts_from = 9}},
       CatalogBytes()(1, 24).id(1)(4, 1)("k")("v")(8, 3).id(2)(8, 9)},
      {command::CopyAccess{
           Index(3), {.users = {"a"}}, {.users = {{{.name = "b", .locked = true, .groups = {"g"}}}}}},
       CatalogBytes()(1, 25)(8, 3)(4, 0)(4, 0)(4, 1)("a")(4, 0)(4, 0)(4, 1)("b")(1, 0)(1, 1)(4, 0)(4, 0)(
           1, 0)(4, 1)("g")},
      {command::Fenced<command::DeleteTopic>{Fence(9), {topic_id(1)}}, CatalogBytes()(1, 26)(8, 9).id(1)},
      {command::Fenced<command::SetOverrides>{Fence(9), {topic_id(1), {}}},
       CatalogBytes()(1, 27)(8, 9).id(1)(4, 0)},
      {command::Fenced<command::SetSettings>{Fence(9), {{4, ""}, {}}},
       CatalogBytes()(1, 28)(8, 9)(1, 4)("")(4, 0)},
      {command::ForgetTopics{{topic_id(1)}}, CatalogBytes()(1, 29)(4, 1).id(1)},
      {command::PromoteWithHold{{"m", {{"t"}, {"g"}, 9, true}}},
       CatalogBytes()(1, 30)("m")(4, 1)("t")(4, 1)("g")(8, 9)(1, 1)},
      {command::SetPolicy{{settings, {NodeId(3)}, {{NodeId(2), settings}}}},
       CatalogBytes()(1, 31)(4, 1)("k")("v")(4, 1)(4, 3)(4, 1)(4, 2)(4, 1)("k")("v")},
      {command::Fenced<command::SetPolicy>{Fence(9), {}}, CatalogBytes()(1, 32)(8, 9)(4, 0)(4, 0)(4, 0)}};
  ASSERT_EQ(commands.size(), std::variant_size_v<CatalogCommand>) << "each command needs a row here";
  check_formats(commands);
}

TEST(Catalog, a_command_of_a_later_release_is_not_taken_for_one_of_this) {
  const std::vector<std::byte> later = {std::byte{250}, std::byte{1}, std::byte{0}};
  std::vector<std::byte> longer = encode(command::DeleteTopic{});
  longer.push_back(std::byte{1});
  Index index;
  for (const ByteView command : {ByteView(later), ByteView(later).first(1), ByteView(), ByteView(longer)})
    EXPECT_TRUE(Catalog().apply(++index, command).unknown);
}

// Each part raises the version of the saved state. A token's user can log out of a cluster without users.
TEST(Catalog, every_combination_of_its_parts_survives_a_checkpoint) {
  const std::vector<CatalogCommand> parts = {
      command::CreateTopic{topic(1, "orders", 1, 2)},
      command::SetNodes{{.nodes = {{.node = NodeId(4)}}, .removed = {}}},
      command::SetLeaderPreference{{.group = RaftGroupId(1), .nodes = {NodeId(4)}}},
      command::SetSettings{{.type = SettingsOwner::kNode, .name = {}}, {{"num.partitions", "3"}}},
      command::SetRaftGroupCount{{.groups = 4, .later = 1}},
      command::SetUser{{.name = "alice"}},
      command::ChangeAcls{.removed = {}, .added = {{.resource = "orders", .principal = "User:bob"}}},
      command::SetQuota{{.named = QuotaEntity::kUser}, {{"producer_byte_rate", 1.0}}},
      command::SetUserOfLevel4{{.name = "bob", .groups = {"ops"}}},
      command::SetLogouts{"carol", {.sessions = {5}}},
      command::SetDraining{{NodeId(4)}},
      command::SetPolicy{{.base = {{"topics.retention_ms", "-1"}}, .awaited = {NodeId(4)}}}};
  const auto contents = [](const Catalog& of) {
    return std::tuple(of.partition_count(), of.nodes(), of.leader_preferences(), of.settings(), of.groups(),
                      of.users(), of.all_acls(), of.quotas(), of.logouts(), of.draining(), of.policy());
  };
  for (std::uint32_t chosen = 0; chosen < 1U << parts.size(); ++chosen) {
    Catalog catalog;
    for (std::uint32_t i = 0; i < parts.size(); ++i) {
      if ((chosen >> i & 1U) != 0) catalog.apply(Index(i + 1), encode(parts[i]));
    }
    std::vector<std::byte> state;
    catalog.save(state);
    Catalog loaded;
    ASSERT_TRUE(loaded.load(state).has_value()) << chosen;
    ASSERT_TRUE(contents(loaded) == contents(catalog)) << chosen;
  }
}

}  // namespace
}  // namespace esc::catalog
