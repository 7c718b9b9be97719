// The message in which a Raft leader reports the in-sync replicas to its followers (service 69 in
// docs/formats/peer.md) below feature level 4. Delivery is at most once, so the leader repeats it
// periodically. Reports from an earlier leader do not count.
//
// Threading: one core. Memory: a few node ids.
#pragma once

#include <span>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/peer/codec.h"

namespace esc::broker {

// Encodes the payload. The caller sends the leader's term as the message tag.
void encode_in_sync(std::span<const NodeId> nodes, std::vector<std::byte>& payload);

class ReportedInSync {
 public:
  // Stores a received report. Ignores a malformed payload.
  void take(NodeId from, std::uint64_t term, ByteView payload);
  // Returns the in-sync replicas in ascending order, or an empty span if this leader has not reported in this
  // term.
  [[nodiscard]] std::span<const NodeId> of(NodeId leader, Term term) const;

 private:
  NodeId from_;
  Term term_;
  std::vector<NodeId> nodes_;
};

}  // namespace esc::broker
