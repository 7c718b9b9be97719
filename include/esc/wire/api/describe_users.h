// DescribeUsers (key 20006), version 0, is a private API for `esctl user`. It lists the users that the
// responding node knows, and reveals no passwords.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct DescribeUsersRequest {
  static constexpr ApiKey kApi = ApiKey::describe_users;
  static constexpr bool kIsRequest = true;

  NullableArray<String> users{};  // null selects all users

  static void describe(auto& field, auto& self) { field("users", self.users, {.nullable_since = 0}); }
};

struct DescribeUsersResponse {
  static constexpr ApiKey kApi = ApiKey::describe_users;
  static constexpr bool kIsRequest = false;

  struct Credential {
    std::int8_t mechanism = 0;  // 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
    std::int32_t iterations = 0;
    Bytes salt{};  // not secret, because SCRAM sends it before the client has authenticated

    static void describe(auto& field, auto& self) {
      field("mechanism", self.mechanism);
      field("iterations", self.iterations);
      field("salt", self.salt);
    }
  };
  struct User {
    ErrorCode error_code = ErrorCode::none;  // RESOURCE_NOT_FOUND (91) if the user does not exist
    String name{};
    // true if the user has the administrator role, directly or through a user group
    bool administrator = false;
    bool locked = false;
    Array<Credential> credentials{};  // empty if the user has no password
    // A fingerprint that changes with every password change and is equal on all nodes. It is set only for
    // users that the request names.
    Bytes mark{};
    // The web console sessions that were logged out through AlterUser. The list is filled only if an
    // administrator sends the request and names this user in it.
    Array<std::int64_t> ended_sessions{};
    Array<String> groups{};

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("name", self.name);
      field("administrator", self.administrator);
      field("locked", self.locked);
      field("credentials", self.credentials);
      field("mark", self.mark);
    }
    static void describe_tagged(auto& field, auto& self) {
      field(0, "ended_sessions", self.ended_sessions, {.since = 0});
      field(1, "groups", self.groups, {.since = 0});
    }
  };

  ErrorCode error_code = ErrorCode::none;
  String error_message{};
  Array<User> users{};  // in request order, or sorted by name if all users were requested

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
    field("users", self.users);
  }
};

}  // namespace esc::wire
