// ListConfigResources (key 74), versions 0-1.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct ListConfigResourcesRequest {
  static constexpr ApiKey kApi = ApiKey::list_config_resources;
  static constexpr bool kIsRequest = true;

  Array<std::int8_t> resource_types{};  // empty selects all types

  static void describe(auto& field, auto& self) {
    field("resource_types", self.resource_types, {.since = 1});
  }
};

struct ListConfigResourcesResponse {
  static constexpr ApiKey kApi = ApiKey::list_config_resources;
  static constexpr bool kIsRequest = false;

  struct Resource {
    String resource_name{};
    std::int8_t resource_type = 16;

    static void describe(auto& field, auto& self) {
      field("resource_name", self.resource_name);
      field("resource_type", self.resource_type, {.since = 1});
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  Array<Resource> config_resources{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("config_resources", self.config_resources);
  }
};

}  // namespace esc::wire
