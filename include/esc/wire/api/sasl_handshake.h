// SaslHandshake (key 17), versions 0-1.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct SaslHandshakeRequest {
  static constexpr ApiKey kApi = ApiKey::sasl_handshake;
  static constexpr bool kIsRequest = true;

  String mechanism{};

  static void describe(auto& field, auto& self) { field("mechanism", self.mechanism); }
};

struct SaslHandshakeResponse {
  static constexpr ApiKey kApi = ApiKey::sasl_handshake;
  static constexpr bool kIsRequest = false;

  ErrorCode error_code = ErrorCode::none;
  Array<String> mechanisms{};  // mechanisms that the server offers

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("mechanisms", self.mechanisms);
  }
};

}  // namespace esc::wire
