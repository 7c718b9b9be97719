// AlterUser (key 20007), version 0, is a private API with which `esctl user` creates, changes or deletes a
// user. The node responds when the change is committed and visible on all its cores.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct AlterUserRequest {
  static constexpr ApiKey kApi = ApiKey::alter_user;
  static constexpr bool kIsRequest = true;
  static constexpr std::int8_t kCreate = 1;  // fails if the user exists
  static constexpr std::int8_t kChange = 2;  // fails if the user does not exist
  // fails if the user does not exist; ignores fields after `action`
  static constexpr std::int8_t kDelete = 3;
  // Ends the web console session that `session` identifies, and changes nothing else about the user.
  static constexpr std::int8_t kLogOut = 4;
  static constexpr std::int8_t kAsItIs = -1;
  // A flag that the esctl of release 0.4.0 adds to kCreate or kChange. It has no effect.
  static constexpr std::int8_t kWithGroups = 16;

  // A password that the client has salted, as in Kafka's AlterUserScramCredentials.
  struct Upsertion {
    std::int8_t mechanism = 0;  // 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
    std::int32_t iterations = 0;
    Bytes salt{};
    Bytes salted_password{};

    static void describe(auto& field, auto& self) {
      field("mechanism", self.mechanism);
      field("iterations", self.iterations);
      field("salt", self.salt);
      field("salted_password", self.salted_password);
    }
  };

  String name{};
  std::int8_t action = 0;
  // 1 grants the administrator role, and 0 removes it. kAsItIs leaves the role unchanged, so a new user does
  // not receive it.
  std::int8_t administrator = kAsItIs;
  std::int8_t locked = kAsItIs;
  Array<Upsertion> upsertions{};
  Array<std::int8_t> deletions{};  // mechanisms whose credentials are deleted
  // The grace period during which the replaced passwords are still accepted. If it is greater than 0, the new
  // passwords must use the same salt and iteration count as the replaced ones.
  std::int64_t former_ms = 0;
  // For kLogOut, the expiry time of the session to end. The expiry time serves as the session's id.
  std::int64_t session = 0;
  Array<String> groups_removed{};
  Array<String> groups_added{};

  static void describe(auto& field, auto& self) {
    field("name", self.name);
    field("action", self.action);
    field("administrator", self.administrator);
    field("locked", self.locked);
    field("upsertions", self.upsertions);
    field("deletions", self.deletions);
    field("former_ms", self.former_ms);
  }
  static void describe_tagged(auto& field, auto& self) {
    field(0, "session", self.session, {.since = 0});
    field(1, "groups_removed", self.groups_removed, {.since = 0});
    field(2, "groups_added", self.groups_added, {.since = 0});
  }
};

using AlterUserResponse = ChangeResponse<ApiKey::alter_user>;

}  // namespace esc::wire
