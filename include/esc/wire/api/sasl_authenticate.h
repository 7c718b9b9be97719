// SaslAuthenticate (key 36), versions 0-2.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct SaslAuthenticateRequest {
  static constexpr ApiKey kApi = ApiKey::sasl_authenticate;
  static constexpr bool kIsRequest = true;

  Bytes auth_bytes{};  // the mechanism-specific SASL message

  static void describe(auto& field, auto& self) { field("auth_bytes", self.auth_bytes); }
};

struct SaslAuthenticateResponse {
  static constexpr ApiKey kApi = ApiKey::sasl_authenticate;
  static constexpr bool kIsRequest = false;

  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  Bytes auth_bytes{};
  std::int64_t session_lifetime_ms = 0;  // time until the client must reauthenticate; 0 means never

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.nullable_since = 0});
    field("auth_bytes", self.auth_bytes);
    field("session_lifetime_ms", self.session_lifetime_ms, {.since = 1});
  }
};

}  // namespace esc::wire
