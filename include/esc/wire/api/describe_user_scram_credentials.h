// DescribeUserScramCredentials (key 50), version 0.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct DescribeUserScramCredentialsRequest {
  static constexpr ApiKey kApi = ApiKey::describe_user_scram_credentials;
  static constexpr bool kIsRequest = true;

  struct UserName {
    String name{};

    static void describe(auto& field, auto& self) { field("name", self.name); }
  };

  NullableArray<UserName> users{};  // null or empty selects all users

  static void describe(auto& field, auto& self) { field("users", self.users, {.nullable_since = 0}); }
};

struct DescribeUserScramCredentialsResponse {
  static constexpr ApiKey kApi = ApiKey::describe_user_scram_credentials;
  static constexpr bool kIsRequest = false;

  struct CredentialInfo {
    std::int8_t mechanism = 0;  // 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
    std::int32_t iterations = 0;

    static void describe(auto& field, auto& self) {
      field("mechanism", self.mechanism);
      field("iterations", self.iterations);
    }
  };
  struct Result {
    String user{};
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};
    Array<CredentialInfo> credential_infos{};

    static void describe(auto& field, auto& self) {
      field("user", self.user);
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
      field("credential_infos", self.credential_infos);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  Array<Result> results{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.nullable_since = 0});
    field("results", self.results);
  }
};

}  // namespace esc::wire
