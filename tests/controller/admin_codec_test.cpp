// Orders as bytes: what released nodes send and understand.
#include "esc/controller/admin_codec.h"

#include <gtest/gtest.h>

#include <set>

#include "esc/base/fields.h"

namespace esc::controller {
namespace {

using Operation = catalog::ConfigChange::Operation;

// The number of admin request layouts added since feature level 3.
constexpr std::size_t kOwnLayouts = 10;

// The layout that released nodes read and write: docs/formats/peer.md.
struct Layout {
  std::uint8_t kind;
  bool replace = false;
  std::int16_t replication_factor = -1;
  std::int32_t partitions = -1;
  TopicId id{};
  std::string name{};
  settings::Overrides settings{};
  std::vector<catalog::ConfigChange> changes{};

  [[nodiscard]] std::vector<std::byte> bytes() const {
    std::vector<std::byte> out;
    ByteWriter writer(out);
    writer.number(kind);
    writer.number(std::uint8_t{replace});
    writer.number(replication_factor);
    writer.number(partitions);
    writer.bytes(id);
    writer.text(name);
    writer.number(static_cast<std::uint32_t>(settings.size()));
    for (const auto& [key, value] : settings) {
      writer.text(key);
      writer.text(value);
    }
    writer.number(static_cast<std::uint32_t>(changes.size()));
    for (const catalog::ConfigChange& change : changes) {
      writer.number(static_cast<std::uint8_t>(change.operation));
      writer.text(change.key);
      writer.text(change.value);
    }
    return out;
  }
};

TEST(OrderCodec, each_order_travels_as_released_nodes_know_it_and_arrives_as_it_was_given) {
  const TopicId id{std::byte{7}, std::byte{1}};
  const catalog::SettingsChange wanted{
      .changes = {{Operation::set, "a", "1"}, {Operation::subtract, "b", "2"}}, .replaces_all = true};
  const auto as_wanted = [&](std::uint8_t kind, std::string name) {
    return Layout{.kind = kind, .replace = true, .name = std::move(name), .changes = wanted.changes};
  };
  const std::vector<std::pair<catalog::CatalogRequest::Asked, Layout>> admin_requests = {
      {catalog::CreateTopic{.topic = "t", .partitions = 5, .replication_factor = 3, .settings = {{"k", "v"}}},
       {.kind = 0, .replication_factor = 3, .partitions = 5, .name = "t", .settings = {{"k", "v"}}}},
      {catalog::DeleteTopic{.topic = "t"}, {.kind = 1, .name = "t"}},
      {catalog::DeleteTopic{.id = id}, {.kind = 1, .id = id}},
      {catalog::AddPartitions{.topic = "t", .total = 9}, {.kind = 2, .partitions = 9, .name = "t"}},
      {catalog::ConfigureTopic{.topic = "t", .wanted = wanted}, as_wanted(3, "t")},
      {catalog::ConfigureOwner{.owner = {catalog::SettingsOwner::kNode, "2"}, .wanted = wanted},
       as_wanted(4, "2")},
      {catalog::ConfigureOwner{.owner = {catalog::SettingsOwner::kGroup, "g"}, .wanted = wanted},
       as_wanted(5, "g")},
      {catalog::ChooseLeader{.topic = "t", .partition = 4, .nodes = {NodeId(3), NodeId(1)}},
       {.kind = 6, .partitions = 4, .name = "t", .settings = {{"0", "3"}, {"1", "1"}}}},
      {catalog::RaiseRaftGroupCount{.groups = 6}, {.kind = 7, .partitions = 6}}};
  std::set<std::size_t> types;
  for (const auto& [asked, layout] : admin_requests) {
    types.insert(asked.index());
    std::vector<std::byte> sent;
    ByteWriter writer(sent);
    encode(asked, writer);
    EXPECT_EQ(sent, layout.bytes()) << int{layout.kind};
    ByteReader reader(sent);
    const auto got = decode_admin_request(reader);
    ASSERT_TRUE(got.has_value() && reader.at_end()) << int{layout.kind};
    EXPECT_EQ(got->asked, asked) << int{layout.kind};
  }
  EXPECT_EQ(types.size() + kOwnLayouts, std::variant_size_v<catalog::CatalogRequest::Asked>)
      << "each order needs a row here";
}

TEST(OrderCodec, orders_for_users_rules_and_quotas_have_layouts_of_their_own) {
  std::vector<std::byte> change;
  ByteWriter writer(change);
  writer.number(std::uint8_t{8});
  writer.text("u");
  writer.number(std::uint8_t{2});  // must not exist
  writer.number(std::int8_t{1});
  writer.number(std::int8_t{-1});
  writer.number(std::uint32_t{1});
  writer.number(std::int8_t{1});
  writer.number(std::int32_t{4096});
  for (const char* const bytes : {"salt", "stored", "server"}) writer.text(bytes);
  writer.number(std::uint32_t{1});
  writer.number(std::int8_t{2});
  writer.number(std::int64_t{7});
  std::vector<std::byte> removal;
  ByteWriter of_removal(removal);
  of_removal.number(std::uint8_t{9});
  of_removal.text("u");
  const auth::Acl rule = {.type = auth::ResourceType::group,
                          .pattern = auth::PatternType::prefixed,
                          .resource = "g",
                          .principal = "User:u",
                          .host = "*",
                          .operation = auth::Operation::describe,
                          .permission = auth::Permission::deny};
  std::vector<std::byte> rules;
  ByteWriter of_rules(rules);
  of_rules.number(std::uint8_t{10});
  of_rules.number(std::uint32_t{0});
  of_rules.number(std::uint32_t{1});
  of_rules.number(std::int8_t{3});
  of_rules.number(std::int8_t{4});
  for (const char* const text : {"g", "User:u", "*"}) of_rules.text(text);
  of_rules.number(std::int8_t{8});
  of_rules.number(std::int8_t{2});
  std::vector<std::byte> quota;
  ByteWriter of_quota(quota);
  of_quota.number(std::uint8_t{11});
  of_quota.number(std::uint8_t{1});
  for (const char* const text : {"u", "", ""}) of_quota.text(text);
  of_quota.number(std::uint32_t{1});
  of_quota.text("k");
  of_quota.number(std::uint64_t{0x3ff0'0000'0000'0000});  // 1.0
  of_quota.number(std::uint8_t{1});
  std::vector<std::byte> logout;
  ByteWriter of_logout(logout);
  of_logout.number(std::uint8_t{12});
  of_logout.text("u");
  of_logout.number(std::int64_t{7});
  std::vector<std::byte> move;
  ByteWriter of_move(move);
  of_move.number(std::uint8_t{14});
  for (const std::uint32_t number : {2U, 3U, 5U, 4U, 1U}) of_move.number(number);
  std::vector<std::byte> split;
  ByteWriter of_split(split);
  write_fields(of_split, std::uint8_t{15});
  for (const std::uint32_t number : {1U, 4U, 1U}) of_split.number(number);
  of_split.text("t");
  std::vector<std::byte> groups;
  ByteWriter of_groups(groups);
  of_groups.number(std::uint8_t{13});
  write_fields(of_groups, catalog::ChangeUser{.name = "u"});
  for (const char* const name : {"a", "b"}) {
    of_groups.number(std::uint32_t{1});
    of_groups.text(name);
  }
  const std::vector<std::pair<catalog::CatalogRequest::Asked, std::vector<std::byte>>> admin_requests = {
      {catalog::ChangeUser{.name = "u",
                           .existing = catalog::ChangeUser::Existing::rejected,
                           .administrator = catalog::FlagChange::yes,
                           .credentials = {{.hash = auth::Hash::sha_256,
                                            .iterations = 4096,
                                            .salt = "salt",
                                            .stored_key = "stored",
                                            .server_key = "server"}},
                           .removed = {auth::Hash::sha_512},
                           .former_until = 7},
       change},
      {catalog::RemoveUser{.name = "u"}, removal},
      {catalog::ChangeAcls{.added = {rule}}, rules},
      {catalog::ChangeQuota{.entity = {.named = catalog::QuotaEntity::kUser, .user = "u"},
                            .changes = {{.key = "k", .value = 1, .removed = true}}},
       quota},
      {catalog::EndSession{.user = "u", .session = 7}, logout},
      {catalog::MoveReplicas{.group = RaftGroupId(2), .nodes = {NodeId(5), NodeId(4), NodeId(1)}}, move},
      {catalog::SplitRaftGroup{RaftGroupId(1), RaftGroupId(4), {"t"}}, split},
      {catalog::ChangeUser{.name = "u", .groups_removed = {"a"}, .groups_added = {"b"}}, groups}};
  ASSERT_EQ(admin_requests.size(), kOwnLayouts + 1 - 3)
      << "ChangeUser has two, and mirrors have their own test";
  for (const auto& [asked, bytes] : admin_requests) {
    std::vector<std::byte> sent;
    ByteWriter into(sent);
    encode(asked, into);
    EXPECT_EQ(sent, bytes);
    ByteReader reader(sent);
    const auto got = decode_admin_request(reader);
    ASSERT_TRUE(got.has_value() && reader.at_end());
    EXPECT_EQ(got->asked, asked);
    while (!sent.empty()) {
      sent.pop_back();
      ByteReader cut(sent);
      EXPECT_FALSE(decode_admin_request(cut).has_value()) << sent.size();
    }
  }
}

TEST(OrderCodec, the_requests_of_mirrors_keep_every_field) {
  const catalog::ChangeMirror change{
      .action = wire::MirrorAction::promote,
      .mirror = {"m", Index(3), "h:1", "file", "cluster", {{"a*"}, {"ab"}}, {{"g*"}, {"gh"}}, 5, 6, true},
      .open = true,
      .promotion = {{"a"}, {"g"}, 7, true},
      .topic = {std::byte{8}}};
  const catalog::CopyTopic copy{"m", "t", {std::byte{9}}, 4, {{"retention.ms", "1"}}, {std::byte{7}}};
  const catalog::CopyAccess access{
      {Index(3), {.users = {"a"}}, {.users = {{{.name = "b", .groups = {"g"}}}}}}};
  for (const auto& [asked, kind] :
       {std::pair<catalog::CatalogRequest::Asked, int>(change, 16), {copy, 17}, {access, 18}}) {
    std::vector<std::byte> sent;
    ByteWriter into(sent);
    encode(asked, into);
    EXPECT_EQ(static_cast<int>(sent.front()), kind);
    ByteReader reader(sent);
    const auto got = decode_admin_request(reader);
    ASSERT_TRUE(got.has_value() && reader.at_end());
    EXPECT_EQ(got->asked, asked);
  }
}

TEST(OrderCodec, an_order_of_a_later_release_or_a_broken_one_is_none) {
  const Layout known{.kind = 3, .name = "t", .changes = {{Operation::set, "a", "1"}}};
  const auto decodes = [](const std::vector<std::byte>& bytes) {
    ByteReader reader(bytes);
    return decode_admin_request(reader).has_value();
  };
  ASSERT_TRUE(decodes(known.bytes()));
  Layout later = known;
  later.kind = 13;
  EXPECT_FALSE(decodes(later.bytes()));
  Layout other_change = known;
  other_change.changes[0].operation = static_cast<Operation>(4);
  EXPECT_FALSE(decodes(other_change.bytes()));
  std::vector<std::byte> cut = known.bytes();
  while (!cut.empty()) {
    cut.pop_back();
    EXPECT_FALSE(decodes(cut)) << cut.size();
  }
}

TEST(OrderCodec, an_outcome_arrives_with_what_the_order_left_open) {
  const catalog::AdminOutcome outcome{.code = wire::ErrorCode::invalid_config,
                                      .message = std::string(600, 'm'),
                                      .id = {std::byte{9}},
                                      .partitions = 12,
                                      .topic = "t"};
  std::vector<std::byte> sent;
  ByteWriter writer(sent);
  encode(outcome, writer);
  ByteReader reader(sent);
  const catalog::AdminOutcome got = decode_outcome(reader);
  EXPECT_TRUE(reader.at_end());
  EXPECT_EQ(got.code, outcome.code);
  EXPECT_EQ(got.message, std::string(512, 'm')) << "a long one is cut";
  EXPECT_EQ(got.id, outcome.id);
  EXPECT_EQ(got.partitions, outcome.partitions);
  EXPECT_EQ(got.topic, outcome.topic);
}

}  // namespace
}  // namespace esc::controller
