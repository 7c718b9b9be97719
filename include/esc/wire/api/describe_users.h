// DescribeUsers (key 20006), version 0: our own, for esctl user. Who may log in, as the node that is asked
// knows it. Nothing tells a password.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct DescribeUsersRequest {
  static constexpr ApiKey kApi = ApiKey::describe_users;
  static constexpr bool kIsRequest = true;

  NullableArray<String> users{};  // null: all

  static void describe(auto& field, auto& self) { field("users", self.users, {.nullable_since = 0}); }
};

struct DescribeUsersResponse {
  static constexpr ApiKey kApi = ApiKey::describe_users;
  static constexpr bool kIsRequest = false;

  struct Credential {
    std::int8_t mechanism = 0;  // 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
    std::int32_t iterations = 0;
    Bytes salt{};  // no secret: whoever begins a login is told

    static void describe(auto& field, auto& self) {
      field("mechanism", self.mechanism);
      field("iterations", self.iterations);
      field("salt", self.salt);
    }
  };
  struct User {
    ErrorCode error_code = ErrorCode::none;  // resource_not_found: there is no such user
    String name{};
    bool administrator = false;  // by its own role, or through a group
    bool locked = false;
    Array<Credential> credentials{};  // none: the user cannot log in
    // Another one after each change of the passwords, and the same on all nodes; only of users who were
    // named.
    Bytes mark{};
    Array<std::int64_t> ended_sessions{};  // see AlterUser; only for users that an administrator has named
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
  Array<User> users{};  // all: ascending by name; otherwise as they were asked for

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
    field("users", self.users);
  }
};

}  // namespace esc::wire
