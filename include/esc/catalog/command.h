// The commands that change the catalog (the cluster's replicated metadata), and the types that they carry.
// Catalog::apply() applies them. Each describe() lists a type's fields in serialization order
// (docs/formats/catalog.md).
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/auth/credential.h"
#include "esc/base/fence.h"
#include "esc/base/ids.h"
#include "esc/base/node_record.h"
#include "esc/base/placement.h"
#include "esc/base/topic_id.h"
#include "esc/base/units.h"
#include "esc/catalog/mirror.h"
#include "esc/settings/overrides.h"

namespace esc::catalog {

struct PartitionAssignment {
  PartitionId id;
  RaftGroupId group;
  static void describe(auto& fields, auto& self) { fields(self.id, self.group); }
};

using Settings = settings::Overrides;
using settings::find_setting;

struct Topic {
  TopicId id{};
  std::string name{};
  std::vector<PartitionAssignment> partitions{};  // by partition index
  Settings overrides{};                           // configuration that differs from the defaults
  TopicSource source{};  // describe() omits this field, which feature level 4 has added
  static void describe(auto& fields, auto& self) {
    fields(self.id, self.name, self.partitions, self.overrides);
  }
};

// A topic whose deletion some Raft group has yet to confirm (docs/decisions/0072-catalog-fences.md).
struct DeletedTopic {
  TopicId id{};
  std::string name{};
  Fence fence{};                      // of the deletion
  std::vector<RaftGroupId> groups{};  // see Catalog::groups_of()

  static void describe(auto& fields, auto& self) { fields(self.id, self.name, self.fence, self.groups); }
};

// Identifies the node or consumer group to which dynamic settings belong.
struct SettingsOwner {
  static constexpr std::int8_t kNode = 4;  // `name` is a node id, or empty for all nodes
  static constexpr std::int8_t kGroup = 32;

  std::int8_t type = 0;  // Kafka's config resource type
  std::string name;
  auto operator<=>(const SettingsOwner&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.type, self.name); }
};

// The values that each node's configuration file has for the policy keys (esc/settings/policy.h).
using FileValues = std::map<NodeId, Settings>;

// What the cluster has taken from the configuration files of its nodes (policy.h).
struct Policy {
  Settings base{};  // only the values that differ from the built-in defaults
  // The members at the time of the adoption whose files are not yet merged into `base`.
  std::vector<NodeId> awaited{};
  FileValues files{};

  bool operator==(const Policy&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.base, self.awaited, self.files); }
};

// The nodes of a Raft group in the order of preference for leadership, as set by an administrator.
struct LeaderPreference {
  RaftGroupId group;
  std::vector<NodeId> nodes;
  bool operator==(const LeaderPreference&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.group, self.nodes); }
};

// The number of Raft groups in the cluster. Raft groups added after bootstrap host no consumer groups,
// because a consumer group never moves to another Raft group.
struct RaftGroupCount {
  // The total number, or 0 if it has not changed since bootstrap. If it is 0, each node reads the number from
  // its own files.
  std::uint32_t groups = 0;
  std::uint32_t later = 0;  // how many of the Raft groups were added after bootstrap
  bool operator==(const RaftGroupCount&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.groups, self.later); }
};

// A split that is not finished (docs/decisions/0069-raft-group-splits.md). A cluster has at most one.
struct Split {
  RaftGroupId parent;
  RaftGroupId child;                    // the highest id in the cluster
  std::vector<PartitionId> partitions;  // ascending; the catalog assigns them to the parent until the end

  [[nodiscard]] bool moves(PartitionId id) const { return std::ranges::binary_search(partitions, id); }
  // Assigns the topic's moving partitions to the child. Returns false if it has none.
  bool reassign(Topic& topic) const;

  static void describe(auto& fields, auto& self) { fields(self.parent, self.child, self.partitions); }
};

// How the credentials of a user were set.
enum class CredentialOrigin : std::uint8_t {
  unrecorded = 0,    // unknown, because the credentials were stored before feature level 4
  one_password = 1,  // esctl derived all of them from one password
  separate = 2,
};

// A user account. A user without credentials cannot authenticate.
struct User {
  std::string name{};
  bool administrator = false;  // may change users
  bool locked = false;
  std::vector<auth::Credential> credentials{};   // at most one per SASL mechanism
  std::vector<auth::FormerCredential> former{};  // previous credentials, at most one per mechanism
  // Feature level 4 added the next two fields. describe() defines the layout of feature level 3 and omits
  // them. SetUserOfLevel4 serializes them.
  CredentialOrigin origin = CredentialOrigin::unrecorded;
  std::vector<std::string> groups{};  // sorted names of user groups
  bool operator==(const User&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.name, self.administrator, self.locked, self.credentials, self.former);
  }
};

// The console sessions that one user has ended by logging out.
struct Logouts {
  std::uint32_t generation = 0;    // an increase ends all sessions of the user
  std::vector<WallMs> sessions{};  // a session is identified by its expiry time
  // Returns true if the catalog can drop this entry. An entry with a nonzero generation must stay, because
  // dropping it would reset the generation to 0 and make ended sessions valid again.
  [[nodiscard]] bool is_obsolete(WallMs expired_before) const {
    return generation == 0 && (sessions.empty() || std::ranges::max(sessions) < expired_before);
  }
  bool operator==(const Logouts&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.generation, self.sessions); }
};

// The target of a quota: a user, a client id, both, or an IP address. An empty name denotes the default for
// all entities of that type that have no quota of their own.
struct QuotaEntity {
  static constexpr std::uint8_t kUser = 1;
  static constexpr std::uint8_t kClient = 2;
  static constexpr std::uint8_t kAddress = 4;

  std::uint8_t named = 0;  // bit mask of the constants above; selects the fields that apply
  std::string user{};
  std::string client{};
  std::string address{};
  auto operator<=>(const QuotaEntity&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.named, self.user, self.client, self.address); }
};

// Pairs of a Kafka quota key and a positive limit, sorted by key.
using QuotaValues = std::vector<std::pair<std::string, double>>;

// Identifies ACLs, quotas and users.
struct AccessKeys {
  std::vector<auth::Acl> acls{};
  std::vector<QuotaEntity> quotas{};
  std::vector<std::string> users{};
  bool operator==(const AccessKeys&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.acls, self.quotas, self.users); }
};

// ACLs, quotas and users with their contents.
struct AccessValues {
  struct WholeUser : User {
    static void describe(auto& fields, auto& self) {
      User::describe(fields, self);
      fields(self.origin, self.groups);
    }
  };

  std::vector<auth::Acl> acls{};
  std::vector<std::pair<QuotaEntity, QuotaValues>> quotas{};
  std::vector<WholeUser> users{};
  bool operator==(const AccessValues&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.acls, self.quotas, self.users); }
};

namespace command {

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

// Replaces all configuration overrides of a topic.
struct SetOverrides {
  TopicId topic{};
  Settings overrides;
  static void describe(auto& fields, auto& self) { fields(self.topic, self.overrides); }
};

// Replaces the node list.
struct SetNodes {
  NodeList nodes;
  static void describe(auto& fields, auto& self) { fields(self.nodes); }
};

// Replaces the leader preference of one Raft group.
struct SetLeaderPreference {
  LeaderPreference order;
  static void describe(auto& fields, auto& self) { fields(self.order); }
};

// Replaces all dynamic settings of the owner.
struct SetSettings {
  SettingsOwner owner;
  Settings settings;
  static void describe(auto& fields, auto& self) { fields(self.owner, self.settings); }
};

struct SetRaftGroupCount {
  RaftGroupCount count;
  static void describe(auto& fields, auto& self) { fields(self.count); }
};

// Creates or replaces a user without origin and user groups. Only the WAL of feature level 3 has this
// command.
struct SetUser {
  User user;
  static void describe(auto& fields, auto& self) { fields(self.user); }
};

struct DeleteUser {
  std::string name;
  static void describe(auto& fields, auto& self) { fields(self.name); }
};

// Removes and adds ACLs atomically.
struct ChangeAcls {
  std::vector<auth::Acl> removed;  // applied before `added`
  std::vector<auth::Acl> added;
  static void describe(auto& fields, auto& self) { fields(self.removed, self.added); }
};

// Replaces all quotas of the entity, or removes them if `values` is empty.
struct SetQuota {
  QuotaEntity entity;
  QuotaValues values;
  static void describe(auto& fields, auto& self) { fields(self.entity, self.values); }
};

// Creates or replaces a user.
struct SetUserOfLevel4 {
  User user;
  static void describe(auto& fields, auto& self) { fields(self.user, self.user.origin, self.user.groups); }
};

// Replaces the Logouts of one user, who may have a local account or authenticate with a token. Also drops the
// Logouts that are obsolete according to `expired_before`.
struct SetLogouts {
  std::string user;
  Logouts logouts;
  WallMs expired_before = 0;
  static void describe(auto& fields, auto& self) { fields(self.user, self.logouts, self.expired_before); }
};

// Begins or redirects the move of a Raft group, and removes its leader preference.
struct BeginMove {
  RaftGroupId group;
  std::vector<NodeId> nodes;  // this field and the following ones are as in Placement
  std::vector<NodeId> former;
  std::vector<NodeId> holders;
  MoveReason reason = MoveReason::manual;
  WallMs moved_at = 0;
  static void describe(auto& fields, auto& self) {
    fields(self.group, self.nodes, self.former, self.holders, self.reason, self.moved_at);
  }
};

// Records the members under the placement of the index `since`, unless another placement has replaced it.
struct SettleMembers {
  RaftGroupId group;
  Index since;
  SettledMembers settled;
  bool ends_move = false;
  static void describe(auto& fields, auto& self) {
    fields(self.group, self.since, self.settled, self.ends_move);
  }
};

// Adds a Raft group on the nodes of the parent.
struct BeginSplit {
  Split split;
  RaftGroupCount count;  // including the child

  static void describe(auto& fields, auto& self) { fields(self.split, self.count); }
};

// Assigns the partitions of the split to its child.
struct FinishSplit {
  RaftGroupId child;

  static void describe(auto& fields, auto& self) { fields(self.child); }
};

// Replaces Catalog::draining().
struct SetDraining {
  std::vector<NodeId> nodes;

  static void describe(auto& fields, auto& self) { fields(self.nodes); }
};

// Creates a mirror if its id is 0, and otherwise replaces it. This and the following commands require feature
// level 4.
struct SetMirror {
  Mirror mirror;

  static void describe(auto& fields, auto& self) { fields(self.mirror); }
};

struct DeleteMirror {
  std::string name;

  static void describe(auto& fields, auto& self) { fields(self.name); }
};

// Creates a topic that follows its source.
struct CreateCopy {
  Topic topic;

  static void describe(auto& fields, auto& self) {
    fields(self.topic, self.topic.source.mirror, self.topic.source.id);
  }
};

// Promotes the mirror's matching topics, and adds the patterns to its exclusions.
struct Promote {
  std::string mirror;
  Promotion promotion;

  static void describe(auto& fields, auto& self) { fields(self.mirror, self.promotion); }
};

// Replaces the overrides and the source of a topic. A topic that did not follow begins to follow.
struct UpdateCopy {
  TopicId topic{};
  Settings overrides;
  TopicSource source;

  static void describe(auto& fields, auto& self) {
    fields(self.topic, self.overrides, self.source.mirror, self.source.id, self.source.compacts_from);
  }
};

// Removes entries that the mirror owns, and then adds entries, which the mirror owns afterward.
struct CopyAccess {
  Index mirror{};
  AccessKeys removed{};
  AccessValues added{};

  bool operator==(const CopyAccess&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.mirror, self.removed, self.added); }
};

// Applies the command and raises the catalog's fence. A fenced deletion leaves a DeletedTopic. This and the
// following command require feature level 5.
template <class Command>
struct Fenced {
  Fence fence;
  Command command;
  static void describe(auto& fields, auto& self) { fields(self.fence, self.command); }
};

// Removes DeletedTopic records.
struct ForgetTopics {
  std::vector<TopicId> topics;
  static void describe(auto& fields, auto& self) { fields(self.topics); }
};

// Promotes topics, and gives them a PromotionHold. Promotion::keep also applies to topics that were promoted
// earlier. This command requires feature level 5.
struct PromoteWithHold {
  Promote promote;
  static void describe(auto& fields, auto& self) { fields(self.promote); }
};

// Replaces the base values, the awaited nodes, and the files of the nodes that the command has. This command
// requires feature level 5.
struct SetPolicy {
  Policy policy;
  static void describe(auto& fields, auto& self) { fields(self.policy); }
};

}  // namespace command

// The first byte of an encoded command is the 1-based position of its type in this list. New commands must
// therefore be added at the end.
using CatalogCommand =
    std::variant<command::CreateTopic, command::DeleteTopic, command::AddPartitions, command::SetOverrides,
                 command::SetNodes, command::SetLeaderPreference, command::SetSettings,
                 command::SetRaftGroupCount, command::SetUser, command::DeleteUser, command::ChangeAcls,
                 command::SetQuota, command::SetUserOfLevel4, command::SetLogouts, command::BeginMove,
                 command::SettleMembers, command::BeginSplit, command::FinishSplit, command::SetDraining,
                 command::SetMirror, command::DeleteMirror, command::CreateCopy, command::Promote,
                 command::UpdateCopy, command::CopyAccess, command::Fenced<command::DeleteTopic>,
                 command::Fenced<command::SetOverrides>, command::Fenced<command::SetSettings>,
                 command::ForgetTopics, command::PromoteWithHold, command::SetPolicy,
                 command::Fenced<command::SetPolicy>>;

[[nodiscard]] std::vector<std::byte> encode(const CatalogCommand& command);
// Returns nullopt if the command cannot be decoded, which means that a later release wrote it.
[[nodiscard]] std::optional<CatalogCommand> decode_catalog_command(ByteView bytes);

}  // namespace esc::catalog
