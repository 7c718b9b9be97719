// DescribeClientQuotas (key 48), versions 0-1.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct DescribeClientQuotasRequest {
  static constexpr ApiKey kApi = ApiKey::describe_client_quotas;
  static constexpr bool kIsRequest = true;

  struct Component {
    String entity_type{};
    std::int8_t match_type = 0;  // 0: this name, 1: the default, 2: any name
    NullableString match{};

    static void describe(auto& field, auto& self) {
      field("entity_type", self.entity_type);
      field("match_type", self.match_type);
      field("match", self.match, {.nullable_since = 0});
    }
  };

  Array<Component> components{};
  bool strict = false;

  static void describe(auto& field, auto& self) {
    field("components", self.components);
    field("strict", self.strict);
  }
};

struct DescribeClientQuotasResponse {
  static constexpr ApiKey kApi = ApiKey::describe_client_quotas;
  static constexpr bool kIsRequest = false;

  using Entity = QuotaEntityPart;
  struct Value {
    String key{};
    double value = 0;

    static void describe(auto& field, auto& self) {
      field("key", self.key);
      field("value", self.value);
    }
  };
  struct Entry {
    Array<Entity> entity{};
    Array<Value> values{};

    static void describe(auto& field, auto& self) {
      field("entity", self.entity);
      field("values", self.values);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  NullableArray<Entry> entries{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.nullable_since = 0});
    field("entries", self.entries, {.nullable_since = 0});
  }
};

}  // namespace esc::wire
