// DescribeRefusals (key 20008), version 0, is a private API for the web console. It lists the recent
// authorization denials on the responding node.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

using DescribeRefusalsRequest = EmptyRequest<ApiKey::describe_refusals>;

struct DescribeRefusalsResponse {
  static constexpr ApiKey kApi = ApiKey::describe_refusals;
  static constexpr bool kIsRequest = false;

  // Operations and resource types have the same numeric values as in CreateAcls.
  struct Denial {
    String principal{};
    String host{};
    std::int8_t operation = 0;
    std::int8_t resource_type = 0;
    String resource_name{};
    // True if the request was denied. False if it was served because kafka.authorization is set to report
    // missing permissions without enforcing them.
    bool rejected = false;
    std::int64_t times = 0;
    std::int64_t last_ms = 0;  // wall-clock time of the latest denial
    // True if the missing permission only hides the resource from a listing and does not fail the request.
    // This is a tagged field.
    bool list_only = false;

    static void describe(auto& field, auto& self) {
      field("principal", self.principal);
      field("host", self.host);
      field("operation", self.operation);
      field("resource_type", self.resource_type);
      field("resource_name", self.resource_name);
      field("refused", self.rejected);
      field("times", self.times);
      field("last_ms", self.last_ms);
    }
    static void describe_tagged(auto& field, auto& self) {
      field(0, "list_only", self.list_only, {.since = 0});
    }
  };

  ErrorCode error_code = ErrorCode::none;
  Array<Denial> denials{};   // the newest first
  std::int64_t dropped = 0;  // tagged; entries that did not fit into the node's tables or this response

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("refusals", self.denials);
  }
  static void describe_tagged(auto& field, auto& self) { field(0, "dropped", self.dropped, {.since = 0}); }
};

}  // namespace esc::wire
