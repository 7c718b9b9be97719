// AlterClientQuotas (key 49), versions 0-1.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct AlterClientQuotasRequest {
  static constexpr ApiKey kApi = ApiKey::alter_client_quotas;
  static constexpr bool kIsRequest = true;

  using Entity = QuotaEntityPart;
  struct Op {
    String key{};
    double value = 0;
    bool remove = false;  // if true, `value` is ignored

    static void describe(auto& field, auto& self) {
      field("key", self.key);
      field("value", self.value);
      field("remove", self.remove);
    }
  };
  struct Entry {
    Array<Entity> entity{};
    Array<Op> ops{};

    static void describe(auto& field, auto& self) {
      field("entity", self.entity);
      field("ops", self.ops);
    }
  };

  Array<Entry> entries{};
  bool validate_only = false;

  static void describe(auto& field, auto& self) {
    field("entries", self.entries);
    field("validate_only", self.validate_only);
  }
};

struct AlterClientQuotasResponse {
  static constexpr ApiKey kApi = ApiKey::alter_client_quotas;
  static constexpr bool kIsRequest = false;

  using Entity = QuotaEntityPart;
  struct Entry {
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};
    Array<Entity> entity{};

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
      field("entity", self.entity);
    }
  };

  std::int32_t throttle_time_ms = 0;
  Array<Entry> entries{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("entries", self.entries);
  }
};

}  // namespace esc::wire
