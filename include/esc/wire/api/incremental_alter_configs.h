// IncrementalAlterConfigs (key 44), versions 0-1.
#pragma once

#include "esc/wire/api/alter_configs.h"

namespace esc::wire {

struct IncrementalAlterConfigsRequest {
  static constexpr ApiKey kApi = ApiKey::incremental_alter_configs;
  static constexpr bool kIsRequest = true;

  struct Resource {
    struct Config {
      String name{};
      std::int8_t config_operation = 0;  // 0 set, 1 delete, 2 append, 3 subtract
      NullableString value{};

      static void describe(auto& field, auto& self) {
        field("name", self.name);
        field("config_operation", self.config_operation);
        field("value", self.value, {.nullable_since = 0});
      }
    };
    std::int8_t resource_type = 0;
    String resource_name{};
    Array<Config> configs{};

    static void describe(auto& field, auto& self) {
      field("resource_type", self.resource_type);
      field("resource_name", self.resource_name);
      field("configs", self.configs);
    }
  };

  Array<Resource> resources{};
  bool validate_only = false;

  static void describe(auto& field, auto& self) {
    field("resources", self.resources);
    field("validate_only", self.validate_only);
  }
};

using IncrementalAlterConfigsResponse = ConfigsAltered<ApiKey::incremental_alter_configs>;

}  // namespace esc::wire
