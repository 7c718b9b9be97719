// What clients want changed in the catalog: a type for each order. `evaluate` (admin_validation.h) makes a
// command of group 0's log of it; admin_codec.h brings it to the node that leads group 0.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/auth/credential.h"
#include "esc/base/ids.h"
#include "esc/broker/topic_settings.h"
#include "esc/replica/catalog.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// Of each order: whether twice is as good as once (kRepeatable). Those that are not are looked for in the
// catalog when it is unknown whether they were carried out: has_come_true().

struct CreateTopic {
  static constexpr bool kRepeatable = false;
  std::string topic{};
  std::int32_t partitions = -1;          // -1: the default
  std::int16_t replication_factor = -1;  // -1: the default
  TopicOverrides settings{};
  bool operator==(const CreateTopic&) const = default;
};

struct DeleteTopic {
  static constexpr bool kRepeatable = false;
  std::string topic{};    // empty: by its id
  replica::TopicId id{};  // counts without a name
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
  bool replaces_all = false;  // what `changes` do not name is back at its default
  bool operator==(const SettingsChange&) const = default;
};

struct ConfigureTopic {
  static constexpr bool kRepeatable = true;
  std::string topic{};
  SettingsChange wanted{};
  bool operator==(const ConfigureTopic&) const = default;
};

// A node, all nodes or a consumer group.
struct ConfigureOwner {
  static constexpr bool kRepeatable = true;
  replica::SettingsOwner owner{};
  SettingsChange wanted{};
  bool operator==(const ConfigureOwner&) const = default;
};

// All partitions of a group have one leader, so the order is that of the partition's group.
struct ChooseLeader {
  static constexpr bool kRepeatable = true;
  std::string topic{};
  std::int32_t partition = 0;
  std::vector<NodeId> nodes{};  // in the order in which they shall lead
  bool operator==(const ChooseLeader&) const = default;
};

struct RaiseRaftGroupCount {
  static constexpr bool kRepeatable = true;
  std::int32_t groups = 0;
  bool operator==(const RaiseRaftGroupCount&) const = default;
};

// What a user shall be from now on; who is new is as_it_is without the rights.
enum class FlagChange : std::int8_t { as_it_is = -1, no = 0, yes = 1 };

// Since level 3, like the next ones.
struct ChangeUser {
  static constexpr bool kRepeatable = false;
  enum class Existing : std::uint8_t { optional, required, rejected };
  std::string name{};
  Existing existing = Existing::optional;
  FlagChange administrator = FlagChange::as_it_is;
  FlagChange locked = FlagChange::as_it_is;
  std::vector<auth::Credential> credentials{};  // each in the place of the one for its mechanism
  std::vector<auth::Hash> removed{};            // mechanisms, which the user must have
  WallMs former_until = 0;                      // so long the passwords before count as well; 0: no longer
  // Since level 4, and not part of the layout below.
  std::vector<std::string> groups_removed{};  // first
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

// At once: those to be removed go first. What is there, or gone, already is as good.
struct ChangeAcls {
  static constexpr bool kRepeatable = true;
  std::vector<auth::Acl> removed{};
  std::vector<auth::Acl> added{};
  bool operator==(const ChangeAcls&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.removed, self.added); }
};

// Each quota that is named; the others of the entity stay.
struct ChangeQuota {
  static constexpr bool kRepeatable = true;
  struct Change {
    std::string key{};
    double value = 0;
    bool removed = false;  // the value does not count
    bool operator==(const Change&) const = default;
    static void describe(auto& fields, auto& self) { fields(self.key, self.value, self.removed); }
  };
  replica::QuotaEntity entity{};
  std::vector<Change> changes{};
  bool operator==(const ChangeQuota&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.entity, self.changes); }
};

// A user logs out of the console. Since level 4.
struct EndSession {
  static constexpr bool kRepeatable = true;
  std::string user{};
  WallMs session = 0;  // its expiry time
  bool operator==(const EndSession&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.user, self.session); }
};

// What has become of an order.
struct AdminOutcome {
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message{};
  // What the order left open; otherwise of no interest.
  replica::TopicId id{};
  std::int32_t partitions = -1;
  std::string topic{};  // of an order that had only its id
  static void describe(auto& fields, auto& self) {
    fields(self.code, self.partitions, self.id, self.topic, self.message);
  }
};

struct CatalogRequest {
  using Asked =
      std::variant<CreateTopic, DeleteTopic, AddPartitions, ConfigureTopic, ConfigureOwner, ChooseLeader,
                   RaiseRaftGroupCount, ChangeUser, RemoveUser, ChangeAcls, ChangeQuota, EndSession>;
  Asked asked{};
  AdminOutcome outcome{};
  bool settled = false;  // the outcome stands: not to be asked of another node again

  [[nodiscard]] bool repeatable() const {
    return std::visit([]<class T>(const T&) { return T::kRepeatable; }, asked);
  }
  void reject(wire::ErrorCode why, std::string text) {
    outcome.code = why;
    outcome.message = std::move(text);
  }
  // To be judged once more.
  void reopen() {
    reject(wire::ErrorCode::none, {});
    outcome.topic.clear();
  }
};

}  // namespace esc::broker
