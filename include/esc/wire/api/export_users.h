// ExportUsers (key 20019), version 0, is a private API with which a mirror reads the users of its source,
// with their SCRAM credentials. It needs an administrator and a private connection, and omits administrators.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct ExportUsersRequest {
  static constexpr ApiKey kApi = ApiKey::export_users;
  static constexpr bool kIsRequest = true;

  Bytes known_digest{};  // the digest of an earlier response

  static void describe(auto& field, auto& self) { field("known_digest", self.known_digest); }
};

struct ExportUsersResponse {
  static constexpr ApiKey kApi = ApiKey::export_users;
  static constexpr bool kIsRequest = false;

  ErrorCode error_code = ErrorCode::none;
  String error_message{};
  Bytes digest{};
  Bytes users{};  // an encoded catalog::AccessValues, or empty if the digest is the known one

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
    field("digest", self.digest);
    field("users", self.users);
  }
};

}  // namespace esc::wire
