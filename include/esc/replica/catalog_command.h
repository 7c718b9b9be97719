// The commands that change the catalog: a type for each, with its fields in the order of their bytes
// (docs/formats/catalog.md). Catalog::apply() carries them out.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/auth/credential.h"
#include "esc/base/ids.h"
#include "esc/replica/node_record.h"
#include "esc/replica/partition.h"

namespace esc::replica {

struct PartitionAssignment {
  PartitionId id;
  RaftGroupId group;
  static void describe(auto& fields, auto& self) { fields(self.id, self.group); }
};

using Settings = std::vector<std::pair<std::string, std::string>>;

struct Topic {
  TopicId id{};
  std::string name{};
  std::vector<PartitionAssignment> partitions{};  // by partition index
  Settings overrides{};                           // configuration that differs from the defaults
  static void describe(auto& fields, auto& self) {
    fields(self.id, self.name, self.partitions, self.overrides);
  }
};

// Whose settings are kept beside those of topics.
struct SettingsOwner {
  static constexpr std::int8_t kNode = 4;  // by its id; without a name: all nodes
  static constexpr std::int8_t kGroup = 32;

  std::int8_t type = 0;  // Kafka's numbers
  std::string name;
  auto operator<=>(const SettingsOwner&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.type, self.name); }
};

// The nodes of a group, in the order in which they shall lead it, as somebody has chosen.
struct LeaderPreference {
  RaftGroupId group;
  std::vector<NodeId> nodes;
  bool operator==(const LeaderPreference&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.group, self.nodes); }
};

// How many Raft groups the cluster has. Those that came after its foundation have no consumer groups: a
// consumer group stays where it is, for ever.
struct RaftGroupCount {
  std::uint32_t groups = 0;  // 0: nobody has changed the number, and every node knows it from its own files
  std::uint32_t later = 0;   // of these
  bool operator==(const RaftGroupCount&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.groups, self.later); }
};

// How the credentials of a user were set.
enum class CredentialOrigin : std::uint8_t {
  unrecorded = 0,    // they were stored below feature level 4
  one_password = 1,  // esctl derived all of them from one password
  separate = 2,
};

// Who may log in. A user without credentials exists, and cannot.
struct User {
  std::string name{};
  bool administrator = false;  // may change users
  bool locked = false;
  std::vector<auth::Credential> credentials{};   // one for each mechanism at most
  std::vector<auth::FormerCredential> former{};  // likewise
  // These two are not part of the layout of level 3 below.
  CredentialOrigin origin = CredentialOrigin::unrecorded;
  std::vector<std::string> groups{};  // names, ascending
  bool operator==(const User&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.name, self.administrator, self.locked, self.credentials, self.former);
  }
};

// The console sessions that one user has ended by logging out.
struct Logouts {
  std::uint32_t generation = 0;    // an increase ends all sessions of the user
  std::vector<WallMs> sessions{};  // a session is identified by its expiry time
  // True if the catalog can drop the entry. A lower generation would make ended sessions valid again.
  [[nodiscard]] bool is_obsolete(WallMs expired_before) const {
    return generation == 0 && (sessions.empty() || std::ranges::max(sessions) < expired_before);
  }
  bool operator==(const Logouts&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.generation, self.sessions); }
};

// Whom a quota is for: a user, a client id, both, or an address. What is named with an empty name stands for
// all that have no quota of their own.
struct QuotaEntity {
  static constexpr std::uint8_t kUser = 1;
  static constexpr std::uint8_t kClient = 2;
  static constexpr std::uint8_t kAddress = 4;

  std::uint8_t named = 0;  // which of these
  std::string user{};
  std::string client{};
  std::string address{};
  auto operator<=>(const QuotaEntity&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.named, self.user, self.client, self.address); }
};

// By Kafka's names, ascending. All are above zero.
using QuotaValues = std::vector<std::pair<std::string, double>>;

// --- commands ---------------------------------------------------------------------------------------------

struct CreateTopic {
  Topic topic;
  static void describe(auto& fields, auto& self) { fields(self.topic); }
};

struct DeleteTopic {
  TopicId topic{};
  static void describe(auto& fields, auto& self) { fields(self.topic); }
};

struct AddPartitions {
  TopicId topic{};
  std::vector<PartitionAssignment> added;
  static void describe(auto& fields, auto& self) { fields(self.topic, self.added); }
};

// The whole of a topic's configuration from now on.
struct SetOverrides {
  TopicId topic{};
  Settings overrides;
  static void describe(auto& fields, auto& self) { fields(self.topic, self.overrides); }
};

// All nodes from now on.
struct SetNodes {
  NodeList nodes;
  static void describe(auto& fields, auto& self) { fields(self.nodes); }
};

// Of one group from now on. Since level 2.
struct SetLeaderPreference {
  LeaderPreference order;
  static void describe(auto& fields, auto& self) { fields(self.order); }
};

// All settings of the owner from now on. Since level 2.
struct SetSettings {
  SettingsOwner owner;
  Settings settings;
  static void describe(auto& fields, auto& self) { fields(self.owner, self.settings); }
};

// Since level 2.
struct SetRaftGroupCount {
  RaftGroupCount count;
  static void describe(auto& fields, auto& self) { fields(self.count); }
};

// The whole user from now on. Since level 3.
struct SetUser {
  User user;
  static void describe(auto& fields, auto& self) { fields(self.user); }
};

// Since level 3.
struct DeleteUser {
  std::string name;
  static void describe(auto& fields, auto& self) { fields(self.name); }
};

// Many at once, so that nobody sees some changed and others not. Since level 3.
struct ChangeAcls {
  std::vector<auth::Acl> removed;  // first
  std::vector<auth::Acl> added;
  static void describe(auto& fields, auto& self) { fields(self.removed, self.added); }
};

// All quotas of the entity from now on; none: it has no more. Since level 3.
struct SetQuota {
  QuotaEntity entity;
  QuotaValues values;
  static void describe(auto& fields, auto& self) { fields(self.entity, self.values); }
};

// Replaces SetUser from level 4 on.
struct SetUserOfLevel4 {
  User user;
  static void describe(auto& fields, auto& self) { fields(self.user, self.user.origin, self.user.groups); }
};

// Replaces all logouts of a local user or of a token's user, and drops obsolete entries. Since level 4.
struct SetLogouts {
  std::string user;
  Logouts logouts;
  WallMs expired_before = 0;
  static void describe(auto& fields, auto& self) { fields(self.user, self.logouts, self.expired_before); }
};

// The first byte of a command is its place here, from 1 on: new ones come last.
using CatalogCommand = std::variant<CreateTopic, DeleteTopic, AddPartitions, SetOverrides, SetNodes,
                                    SetLeaderPreference, SetSettings, SetRaftGroupCount, SetUser, DeleteUser,
                                    ChangeAcls, SetQuota, SetUserOfLevel4, SetLogouts>;

[[nodiscard]] std::vector<std::byte> encode(const CatalogCommand& command);
// Nothing: a command of a later release.
[[nodiscard]] std::optional<CatalogCommand> decode_catalog_command(ByteView bytes);

}  // namespace esc::replica
