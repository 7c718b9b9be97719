// Describes how the broker treats the requests of each API. The rows are in api/api_table.cpp.
#pragma once

#include <array>
#include <optional>

#include "esc/auth/acl.h"
#include "esc/broker/request.h"
#include "esc/catalog/quota_keys.h"
#include "esc/wire/api.h"

namespace esc::broker {

// The permission on the cluster resource that a client needs before the handler runs.
struct ClusterAcl {
  auth::Operation operation = auth::Operation::any;
  Handler deny = nullptr;  // responds to a client without the permission; null if none is needed
};

// Which later requests of its connection may start while a request is in progress (request_order.h).
enum class Overlap : std::uint8_t {
  none,
  pipelined,  // those of the same API, whose handler must keep their order, and lookups
  all,        // the request waits for other clients
};

struct ApiRules {
  wire::ApiKey key{};
  Handler handler = nullptr;
  ClusterAcl acl{};
  bool before_authentication = false;  // unauthenticated clients may use the API
  bool needs_current_catalog = true;   // requests wait while the catalog is out of date (catalog_waiters.h)
  bool is_lookup = false;              // the API is read-only, and every node gives the same response
  Overlap overlap = Overlap::none;
  std::optional<catalog::QuotaKind> quota{};  // the quota that throttles the API in addition to request time
};

extern const std::array<ApiRules, wire::kApis.size()> kApiRules;

[[nodiscard]] inline const ApiRules& api_rules(const wire::ApiInfo& api) {
  return kApiRules[static_cast<std::size_t>(&api - wire::kApis.data())];
}
[[nodiscard]] inline const ApiRules& api_rules(const wire::Request& header) {
  return api_rules(*header.api);
}

}  // namespace esc::broker
