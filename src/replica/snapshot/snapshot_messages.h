// The service (non-Raft) messages with which a member fetches a snapshot. docs/formats/peer.md has the
// layouts. Decoders return nullopt for malformed input.
#pragma once

#include <optional>

#include "esc/base/fields.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/replica/copy_claim.h"

namespace esc::replica {

// Values of peer::Service::kind. Values below 64 are reserved for this module.
inline constexpr std::uint16_t kSnapshotStateRequest = 1;
inline constexpr std::uint16_t kSnapshotState = 2;
inline constexpr std::uint16_t kSnapshotRecordsRequest = 3;
inline constexpr std::uint16_t kSnapshotRecords = 4;
inline constexpr std::uint16_t kSnapshotIdsRequest = 5;
inline constexpr std::uint16_t kSnapshotIds = 6;
inline constexpr std::uint16_t kMemberStatus = 7;  // see membership.h
inline constexpr std::uint16_t kLeadRequest = 8;   // no payload; the tag gives the reason
// Kind 9 is kPayloadPart, which payload_parts.h defines.
inline constexpr std::uint16_t kMemberClock = 10;  // a ClockReport (raft_group_clock.h)
// Kinds 11 and 12 belong to the datagram path of the peer module.
inline constexpr std::uint16_t kCopyLimitsRequest = 13;  // no payload
inline constexpr std::uint16_t kCopyLimits = 14;
inline constexpr std::uint16_t kSplitPrepared = 15;  // no payload; the tag is the id of the child
inline constexpr std::uint16_t kFirstKindAbove = 64;

// The values of a kLeadRequest's tag. They give the reason why a follower requests leadership.
inline constexpr std::uint64_t kDamagedHere = 0;   // the follower's data is damaged (repair.h)
inline constexpr std::uint64_t kLeaderLeaves = 1;  // the leader is being decommissioned (admission.h)

// Requests part of the leader's checkpoint. `offset` is a byte position in the concatenation of the
// checkpoint file and its state file. A request for offset 0 makes the leader load its newest checkpoint.
struct SnapshotStateRequest {
  std::uint64_t offset = 0;
  static void describe(auto& fields, auto& self) { fields(self.offset); }
};

struct SnapshotState {
  std::uint64_t total_bytes = 0;  // 0 if there is no checkpoint yet; retry later
  std::uint64_t offset = 0;
  ByteView part;
  static void describe(auto& fields, auto& self) { fields(self.total_bytes, self.offset, self.part); }
};

// Requests whole batches starting at `offset`. A batch that is too large for one message is sent in parts. To
// request its next part, set `position` to the number of bytes of that batch received so far.
struct SnapshotRecordsRequest {
  PartitionId partition;
  Offset offset;
  std::uint32_t position = 0;
};

struct SnapshotRecords {
  PartitionId partition;
  Offset offset;
  // not_found means that the partition or offset no longer exists, and the fetch must restart.
  Errc code = Errc::ok;
  ByteView records;
  // If nonzero, `records` is part of one oversized batch, and this is the batch's total size.
  std::uint32_t batch_bytes = 0;
};

// Requests event ids (record deduplication keys) of a partition. The partition's deduplication window is
// divided into time slices. `generation` selects the slice, and `position` is the first entry to return from
// it.
struct SnapshotIdsRequest {
  PartitionId partition;
  std::uint64_t generation = 0;
  std::uint32_t position = 0;
  bool operator==(const SnapshotIdsRequest&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.partition, self.generation, self.position); }
};

inline constexpr std::size_t kSnapshotIdsMax = 20'000;  // entries per response

struct SnapshotIds {
  SnapshotIdsRequest asked;
  Errc code = Errc::ok;  // not_found if the slice no longer exists; the fetch must restart
  ByteView entries;      // complete entries only
};

// The limits that the leader sets for a member's snapshot fetch.
struct CopyLimits {
  CopyPriority priority = CopyPriority::routine;
  std::uint64_t bytes_per_second = 0;  // never 0

  // Returns the time that the rate limit allots to a message.
  [[nodiscard]] Nanos time_for(std::uint32_t bytes) const {
    if (priority == CopyPriority::blocking) return 0;
    return static_cast<Nanos>(bytes * static_cast<std::uint64_t>(kSecond) / bytes_per_second);
  }
  static void describe(auto& fields, auto& self) { fields(self.priority, self.bytes_per_second); }
};

[[nodiscard]] std::vector<std::byte> encode(const SnapshotRecordsRequest& message);
[[nodiscard]] std::vector<std::byte> encode(const SnapshotRecords& message);
[[nodiscard]] std::vector<std::byte> encode(const SnapshotIds& message);
[[nodiscard]] std::vector<std::byte> encode(const auto& message) {
  return encode_fields(message);
}
[[nodiscard]] std::optional<CopyLimits> decode_copy_limits(ByteView bytes);
[[nodiscard]] std::optional<SnapshotState> decode_state(ByteView bytes);
[[nodiscard]] std::optional<SnapshotRecordsRequest> decode_records_request(ByteView bytes);
[[nodiscard]] std::optional<SnapshotRecords> decode_records(ByteView bytes);
[[nodiscard]] std::optional<SnapshotIdsRequest> decode_ids_request(ByteView bytes);
[[nodiscard]] std::optional<SnapshotIds> decode_ids(ByteView bytes);

}  // namespace esc::replica
