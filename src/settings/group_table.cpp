// The settings of a consumer group.
#include <vector>

#include "esc/settings/node_settings.h"
#include "esc/settings/table.h"
#include "esc/wire/api/group_lag.h"

namespace esc::settings {

std::span<const GroupKey> group_keys() {
  static const std::vector<GroupKey> keys = {
      GroupKey("consumer.heartbeat.interval.ms", ESC_FIELD(GroupSettings, times.heartbeat_interval_ms),
               millis_in(100, 60'000), "Heartbeat interval of members that use group.protocol=consumer",
               {.scope = Scope::group,
                .node_name = "group.consumer.heartbeat.interval.ms",
                .file_key = "tuning.consumer_groups.heartbeat_interval_ms",
                .file_type = millis_in(10, 60'000),
                .dynamic_since = kLevelOfPolicy}),
      GroupKey("consumer.session.timeout.ms", ESC_FIELD(GroupSettings, times.session_timeout_ms),
               millis_in(1'000, 1'800'000), "Session timeout of members that use group.protocol=consumer",
               {.scope = Scope::group,
                .node_name = "group.consumer.session.timeout.ms",
                .file_key = "tuning.consumer_groups.session_timeout_ms",
                .file_type = millis_in(1'000, 86'400'000),
                .dynamic_since = kLevelOfPolicy}),
      GroupKey(wire::kMutedSetting, ESC_FIELD(GroupSettings, is_muted), kBoolean,
               "Whether the console hides its warning while the consumer group has no members",
               {.scope = Scope::group}),
  };
  return keys;
}

}  // namespace esc::settings
