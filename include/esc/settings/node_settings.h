// The values of the dynamic settings of a node and of a consumer group. node_table.cpp and group_table.cpp
// describe the fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/consumer_times.h"
#include "esc/base/units.h"
#include "esc/settings/definition.h"
#include "esc/settings/topic_settings.h"

namespace esc::obs {
enum class LogLevel : std::uint8_t;  // esc/obs/log.h, which a pure module cannot include
}

namespace esc::tls {
enum class LinkPolicy : std::uint8_t;  // esc/tls/link_policy.h
}

namespace esc::settings {

inline constexpr std::string_view kReplicationFactorKey = "default.replication.factor";
inline constexpr std::size_t kFactorMin = 3;
inline constexpr std::size_t kFactorMax = 5;

[[nodiscard]] constexpr bool is_replication_factor(std::int64_t value) {
  return value == kFactorMin || value == kFactorMax;
}

// `off` ignores ACLs, `observe` logs denials but allows the operations, and `on` enforces ACLs.
enum class AuthorizationMode : std::uint8_t { off, observe, on };

struct GroupSettings {
  ConsumerTimes times;
  bool is_muted = false;
};

struct ConsumerGroupLimits {
  std::int32_t initial_rebalance_delay_ms = 3'000;
  std::int32_t session_timeout_min_ms = 6'000;
  std::int32_t session_timeout_max_ms = 1'800'000;
  std::uint32_t members_max = 1'000;
  std::uint32_t groups_max = 10'000;
  std::uint64_t state_bytes_max = 32 * kMiB;
  std::int64_t offsets_retention_ms = 604'800'000;
};

struct TransactionLimits {
  std::int32_t timeout_max_ms = 3'600'000;
  std::int64_t id_expiration_ms = 604'800'000;
  std::uint64_t state_bytes_max = 32 * kMiB;
};

struct NodeSettings {
  AuthorizationMode authorization = AuthorizationMode::off;
  bool serves_cut_off = false;  // an isolated node keeps using possibly stale users and ACLs
  std::vector<std::string> administrator_groups{};  // sorted names of user groups
  bool audit = false;
  bool audit_topic = false;
  tls::LinkPolicy peer_tls{0};  // off
  bool auto_create_topics = true;
  std::int32_t default_partitions = 1;
  std::uint8_t replication_factor = 0;  // 0 if unset; only the catalog's value has an effect
  bool balances = true;                 // if false, the planner only repairs and drains
  Nanos balance_delay = 600 * kSecond;  // how long a problem must last before the planner acts on it
  TopicSettings topic_defaults;
  GroupSettings group_defaults{};
  ConsumerGroupLimits consumer_groups{};
  TransactionLimits transactions{};
  Nanos connection_idle = 600 * kSecond;  // idle connection timeout; disabled if negative
  Nanos latency_budget = 0;               // the node's p99 budget for Produce requests; 0 if there is none
  std::uint32_t topics_max = 10'000;
  std::uint32_t partitions_max = 100'000;
  std::uint64_t copy_bytes_per_second = 128 * kMiB;  // see replica::RaftGroupOptions
  obs::LogLevel log_level{1};                        // info
};

// A key of the configuration file with the node's value and the default, as the file would have them.
struct FileSetting {
  const Definition* definition = nullptr;
  std::string value;
  std::string built_in;
};

}  // namespace esc::settings
