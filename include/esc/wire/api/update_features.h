// UpdateFeatures (key 57), versions 0-2.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct UpdateFeaturesRequest {
  static constexpr ApiKey kApi = ApiKey::update_features;
  static constexpr bool kIsRequest = true;

  struct Update {
    String feature{};
    std::int16_t max_version_level = 0;  // a value below 1 disables the feature
    bool allow_downgrade = false;
    std::int8_t upgrade_type = 1;  // 1 upgrade only, 2 safe downgrade, 3 unsafe downgrade

    static void describe(auto& field, auto& self) {
      field("feature", self.feature);
      field("max_version_level", self.max_version_level);
      field("allow_downgrade", self.allow_downgrade, {.until = 0});
      field("upgrade_type", self.upgrade_type, {.since = 1});
    }
  };

  std::int32_t timeout_ms = 60'000;
  Array<Update> feature_updates{};
  bool validate_only = false;

  static void describe(auto& field, auto& self) {
    field("timeout_ms", self.timeout_ms);
    field("feature_updates", self.feature_updates);
    field("validate_only", self.validate_only, {.since = 1});
  }
};

struct UpdateFeaturesResponse {
  static constexpr ApiKey kApi = ApiKey::update_features;
  static constexpr bool kIsRequest = false;

  struct Result {
    String feature{};
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};

    static void describe(auto& field, auto& self) {
      field("feature", self.feature);
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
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
    field("results", self.results, {.until = 1});
  }
};

}  // namespace esc::wire
