// The limits and timeouts of the group coordinator.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "esc/base/bug_injection.h"
#include "esc/base/consumer_times.h"
#include "esc/base/units.h"

namespace esc::coord {

// Bugs that the simulator injects to show that its checkers detect them. Never set in production.
enum class InjectedBug : std::uint8_t {
  none,
  sync_before_commit,     // sends an assignment before it is committed
  generation_not_fenced,  // accepts offset commits from any generation
  groups_not_saved,       // omits the state from checkpoints
};

inline constexpr std::size_t kOffsetMetadataBytesMax = 4096;

struct Options {
  Nanos initial_rebalance_delay = 3 * kSecond;
  std::int32_t session_timeout_ms_min = 6'000;
  std::int32_t session_timeout_ms_max = 1'800'000;
  std::uint32_t group_members_max = 1'000;
  std::uint32_t groups_max = 10'000;          // consumer groups with members or offsets, per Raft group
  std::uint64_t state_bytes_max = 32 * kMiB;  // limit on the estimated size of State
  // The size limit of one command in the Raft log. All members and assignments of a group must fit into one
  // command.
  std::uint32_t command_bytes_max = 768 * 1024;
  // Offsets expire this long after their group becomes empty. In an active group, the offsets of a topic
  // without subscribers expire this long after their last commit.
  std::int64_t offsets_retention_ms = 604'800'000;
  std::function<bool()> may_expire = [] { return true; };  // false while that retention may be out of date
  Nanos expire_interval = 600 * kSecond;
  Nanos new_member_timeout = 300 * kSecond;  // a new member is removed if its first join takes longer
  ConsumerTimes consumer_times{};
  // Returns the timing settings of one group. If the function is unset, all groups use consumer_times.
  std::function<ConsumerTimes(std::string_view group)> own_consumer_times{};
  BugInjection<InjectedBug> injected_bug{};
};

}  // namespace esc::coord
