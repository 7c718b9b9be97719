// CopyAccess (key 20018), version 0, is a private API with which the controller's mirror thread makes the
// copied ACLs, quotas and users equal to those of the source. One request makes either the changes that
// restrict access or, if there are none, the others.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct CopyAccessRequest {
  static constexpr ApiKey kApi = ApiKey::copy_access;
  static constexpr bool kIsRequest = true;

  std::int64_t mirror = 0;  // MirrorDefinition::id
  Bytes wanted{};           // an encoded catalog::AccessValues with all entries of the source
  bool may_grant = false;   // false if one of the source's DENY ACLs is missing

  static void describe(auto& field, auto& self) {
    field("mirror", self.mirror);
    field("wanted", self.wanted);
    field("may_grant", self.may_grant);
  }
};

struct CopyAccessResponse {
  static constexpr ApiKey kApi = ApiKey::copy_access;
  static constexpr bool kIsRequest = false;

  ErrorCode error_code = ErrorCode::none;
  String error_message{};
  bool is_complete = false;  // false if the request must be repeated
  Array<String> notes{};     // describes the entries that were left out

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
    field("is_complete", self.is_complete);
    field("notes", self.notes);
  }
};

}  // namespace esc::wire
