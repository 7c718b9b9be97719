// The arguments and results of the group coordinator's requests and queries.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/coord/state.h"
#include "esc/coord/topics.h"
#include "esc/wire/error_code.h"

namespace esc::coord {

inline constexpr Nanos kNever = std::numeric_limits<Nanos>::max();  // a deadline that is not set

// Identifies a pending request. The caller chooses the value, which must not be 0.
using Token = std::uint64_t;

// Kafka's group states. `assigning` and `reconciling` occur only in KIP-848 groups.
enum class Phase : std::uint8_t { empty, preparing, completing, stable, dead, assigning, reconciling };
inline constexpr std::size_t kPhases = 7;
// Returns Kafka's name of the state, such as "PreparingRebalance".
[[nodiscard]] std::string_view to_string(Phase phase);

// The result of a pending request. Fields that do not apply to the request type keep their defaults.
struct Response {
  Token token = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  // JoinGroup and SyncGroup.
  std::int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  // JoinGroup.
  std::string leader;
  std::string member_id;
  bool skip_assignment = false;
  struct Joined {
    std::string id;
    std::optional<std::string> instance;
    std::vector<std::byte> metadata;
  };
  std::vector<Joined> members;  // sent only to the group leader
  // SyncGroup.
  std::vector<std::byte> assignment;
  // ConsumerGroupHeartbeat. Here `generation` holds the member epoch.
  std::string message;  // error message
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<Partitions> partitions;  // nullopt if the assignment is unchanged
};

struct JoinContext {
  std::int16_t version = 0;  // API version of the request
  std::string_view client_id;
  std::string_view client_host;
  // A string that was never used before. The coordinator builds the id of a new member from it.
  std::string_view unique;
  // The client's identity. A regex subscription matches only topics that this client may describe.
  Viewer viewer{};
};

struct Rejection {
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message;
};

struct CommitRequest {
  std::string_view group;
  std::int32_t generation = -1;
  std::string_view member;
  std::optional<std::string_view> instance;
  // The caller must leave out offsets whose topic is unknown or whose metadata exceeds the size limit.
  std::vector<OffsetToCommit> offsets;
  std::optional<std::int64_t> producer{};  // the producer id, if the commit is transactional
};

struct GroupSummary {
  std::string id;
  std::string protocol_type;
  Phase phase = Phase::dead;
  bool assigned_here = false;  // true for Kafka's group type "consumer" (KIP-848), false for "classic"
};
struct ConsumerView : ConsumerMember {
  Partitions target;
};
struct ConsumerGroupView : GroupSummary {
  std::int32_t generation = 0;
  std::string protocol_name;
  std::string leader;
  std::vector<Member> members;
  // A KIP-848 group uses these fields instead of protocol_name, leader and members.
  std::int32_t assigned_epoch = 0;
  std::string assignor;
  std::vector<ConsumerView> consumers;
};

struct CoordinatorStats {
  std::uint64_t rebalances = 0;         // generations started
  std::uint64_t members_expired = 0;    // sessions that timed out
  std::uint64_t commits = 0;            // offset commit commands that this Raft leader has committed
  std::uint64_t offsets_committed = 0;  // offsets in those commands
};

// Counts the requests that were rejected because of a limit in Options.
struct LimitRejections {
  struct Count {
    std::uint64_t count = 0;
    std::string last_group;
    void add(std::string_view group) {
      ++count;
      last_group = group;
    }
  };
  Count groups, members, bytes;
};

struct GroupCounts {
  std::array<std::uint64_t, kPhases> groups{};  // indexed by Phase
  std::uint64_t members = 0;
};

}  // namespace esc::coord
