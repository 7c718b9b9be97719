// The admin requests, with one type for each kind of change to the catalog (the cluster metadata).
// On the leader of Raft group 0, validate_request() (validation.h) turns a request into a command for the
// Raft log.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/auth/credential.h"
#include "esc/base/ids.h"
#include "esc/catalog/catalog.h"
#include "esc/wire/api/alter_mirror.h"
#include "esc/wire/error_code.h"

namespace esc::catalog {

using settings::ConfigChange;

// In each of the following types, kRepeatable is true if the request is idempotent. A request that is not
// idempotent cannot simply be retried when its outcome is unknown. Instead, is_reflected_in_catalog() checks
// whether the request took effect.

struct CreateTopic {
  static constexpr bool kRepeatable = false;
  std::string topic{};
  std::int32_t partitions = -1;          // -1 for the default
  std::int16_t replication_factor = -1;  // -1 for the default
  Settings settings{};
  bool operator==(const CreateTopic&) const = default;
};

struct DeleteTopic {
  static constexpr bool kRepeatable = false;
  std::string topic{};  // empty to delete by id
  TopicId id{};         // used only if `topic` is empty
  bool operator==(const DeleteTopic&) const = default;
};

struct AddPartitions {
  static constexpr bool kRepeatable = false;
  std::string topic{};
  std::int32_t total = 0;
  bool operator==(const AddPartitions&) const = default;
};

struct SettingsChange {
  std::vector<ConfigChange> changes{};
  bool replaces_all = false;  // resets the keys that are not in `changes` to their defaults
  bool operator==(const SettingsChange&) const = default;
};

struct ConfigureTopic {
  static constexpr bool kRepeatable = true;
  std::string topic{};
  SettingsChange wanted{};
  bool operator==(const ConfigureTopic&) const = default;
};

// Changes the dynamic settings of one node, all nodes or a consumer group.
struct ConfigureOwner {
  static constexpr bool kRepeatable = true;
  SettingsOwner owner{};
  SettingsChange wanted{};
  bool operator==(const ConfigureOwner&) const = default;
};

// Sets the preferred leaders of the partition's Raft group. This affects all partitions in that Raft group.
struct ChooseLeader {
  static constexpr bool kRepeatable = true;
  std::string topic{};
  std::int32_t partition = 0;
  std::vector<NodeId> nodes{};  // the most preferred leader first
  bool operator==(const ChooseLeader&) const = default;
};

struct RaiseRaftGroupCount {
  static constexpr bool kRepeatable = true;
  std::int32_t groups = 0;
  bool operator==(const RaiseRaftGroupCount&) const = default;
};

// Moves the replicas of a Raft group, or redirects its move.
struct MoveReplicas {
  static constexpr bool kRepeatable = true;
  RaftGroupId group{};
  std::vector<NodeId> nodes{};  // as in Placement
  // describe() omits the reason, because the planner's requests are never forwarded.
  MoveReason reason = MoveReason::manual;
  bool operator==(const MoveReplicas&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.group, self.nodes); }
};

// Passes partitions of a Raft group to a new one.
struct SplitRaftGroup {
  static constexpr bool kRepeatable = true;
  RaftGroupId parent{};
  RaftGroupId child{};                // the number of Raft groups that the sender knows
  std::vector<std::string> topics{};  // the topics to pass; empty selects half of each topic
  // The planner may set the number of equal Raft groups that the parent is to become. The child gets half of
  // them, rounded down. describe() omits this field.
  std::uint32_t parts = 2;

  bool operator==(const SplitRaftGroup&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.parent, self.child, self.topics); }
};

// The new value of a user's flag. `as_it_is` keeps the current value, which is `no` for a new user.
enum class FlagChange : std::int8_t { as_it_is = -1, no = 0, yes = 1 };

// Creates or changes a user.
struct ChangeUser {
  static constexpr bool kRepeatable = false;
  enum class Existing : std::uint8_t { optional, required, rejected };
  std::string name{};
  Existing existing = Existing::optional;
  FlagChange administrator = FlagChange::as_it_is;
  FlagChange locked = FlagChange::as_it_is;
  std::vector<auth::Credential> credentials{};  // each replaces the credential of its SCRAM mechanism
  std::vector<auth::Hash> removed{};            // mechanisms to remove, which the user must have
  WallMs former_until = 0;                      // when the old passwords expire; 0 for immediately
  // The next two fields change the user's membership in user groups. describe() omits them, and
  // admin_codec.cpp encodes them separately.
  std::vector<std::string> groups_removed{};  // applied before `groups_added`
  std::vector<std::string> groups_added{};
  [[nodiscard]] bool changes_groups() const { return !groups_removed.empty() || !groups_added.empty(); }
  bool operator==(const ChangeUser&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.name, self.existing, self.administrator, self.locked, self.credentials, self.removed,
           self.former_until);
  }
};

struct RemoveUser {
  static constexpr bool kRepeatable = false;
  std::string name{};
  bool operator==(const RemoveUser&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.name); }
};

// Removes and then adds ACLs in one atomic change. Removing a missing ACL or adding an existing one succeeds.
struct ChangeAcls {
  static constexpr bool kRepeatable = true;
  std::vector<auth::Acl> removed{};
  std::vector<auth::Acl> added{};
  bool operator==(const ChangeAcls&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.removed, self.added); }
};

// Changes the listed quotas of an entity and keeps its other quotas.
struct ChangeQuota {
  static constexpr bool kRepeatable = true;
  struct Change {
    std::string key{};
    double value = 0;
    bool removed = false;  // removes the quota and ignores `value`
    bool operator==(const Change&) const = default;
    static void describe(auto& fields, auto& self) { fields(self.key, self.value, self.removed); }
  };
  QuotaEntity entity{};
  std::vector<Change> changes{};
  bool operator==(const ChangeQuota&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.entity, self.changes); }
};

// Logs a user out of the console.
struct EndSession {
  static constexpr bool kRepeatable = true;
  std::string user{};
  WallMs session = 0;  // the session's expiry time, which identifies it
  bool operator==(const EndSession&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.user, self.session); }
};

// wire::AlterMirrorRequest describes the fields.
struct ChangeMirror {
  static constexpr bool kRepeatable = true;
  wire::MirrorAction action{};
  Mirror mirror{};
  bool open = false;
  Promotion promotion{};
  TopicId topic{};
  bool operator==(const ChangeMirror&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.action, self.mirror, self.open, self.promotion, self.topic);
  }
};

// Creates the copy of a source's topic. If the copy exists, adds its missing partitions or, if none are
// missing, replaces its settings.
struct CopyTopic {
  static constexpr bool kRepeatable = true;
  std::string mirror{};
  std::string topic{};
  TopicId source_id{};
  std::int32_t partitions = 0;
  Settings settings{};  // the overrides of the copy
  TopicId reclaimed{};  // a reverse mirror makes the topic with this id follow instead of creating one
  bool operator==(const CopyTopic&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.mirror, self.topic, self.source_id, self.partitions, self.settings, self.reclaimed);
  }
};

// One step of plan_access_copy().
struct CopyAccess {
  static constexpr bool kRepeatable = true;
  command::CopyAccess change{};
  bool operator==(const CopyAccess&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.change); }
};

// The result of an admin request.
struct AdminOutcome {
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message{};
  // Validation uses the following fields to return values that the request did not specify, such as the id of
  // a new topic. They have no other use.
  TopicId id{};
  std::int32_t partitions = -1;
  std::string topic{};  // the topic name, if the request had only the id
  static void describe(auto& fields, auto& self) {
    fields(self.code, self.partitions, self.id, self.topic, self.message);
  }
};

struct CatalogRequest {
  using Asked =
      std::variant<CreateTopic, DeleteTopic, AddPartitions, ConfigureTopic, ConfigureOwner, ChooseLeader,
                   RaiseRaftGroupCount, ChangeUser, RemoveUser, ChangeAcls, ChangeQuota, EndSession,
                   MoveReplicas, SplitRaftGroup, ChangeMirror, CopyTopic, CopyAccess>;
  Asked asked{};
  AdminOutcome outcome{};
  bool settled = false;  // the outcome is final, so the request must not be forwarded again

  [[nodiscard]] bool repeatable() const {
    return std::visit([]<class T>(const T&) { return T::kRepeatable; }, asked);
  }
  void reject(wire::ErrorCode why, std::string text) {
    outcome.code = why;
    outcome.message = std::move(text);
  }
  // Clears the outcome so that the request can be validated again.
  void reopen() {
    reject(wire::ErrorCode::none, {});
    outcome.topic.clear();
  }
};

}  // namespace esc::catalog
