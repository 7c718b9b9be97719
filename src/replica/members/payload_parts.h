// Reassembles Raft log entries that are too large for one peer message. PeerSender sends their bytes (the
// payload) in parts, and then sends the AppendEntries without a payload. Heartbeats and votes can be sent
// between the parts, so a large entry does not delay them.
//
// Threading: the Raft group's CPU core. Memory: one payload, freed once it is consumed.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/raft/messages.h"

namespace esc::replica {

inline constexpr std::uint16_t kPayloadPart = 9;  // a peer::Service::kind; see snapshot_messages.h
inline constexpr std::size_t kPayloadPartBytes = 512 * kKiB;

// The header that precedes each part.
struct PartHeader {
  static constexpr std::size_t kBytes = 16;

  Index first{};            // index of the payload's first entry
  std::uint32_t total = 0;  // size of the whole payload
  std::uint32_t offset = 0;
};
void encode(const PartHeader& header, std::span<std::byte, PartHeader::kBytes> into);

class PayloadParts {
 public:
  void add(NodeId from, ByteView part);
  // Returns the payload for `append`, or an empty view if the parts are incomplete or belong to another
  // message.
  [[nodiscard]] ByteView of(NodeId from, const raft::AppendEntries& append) const;
  // Frees the payload.
  void drop() { bytes_ = std::vector<std::byte>(); }

 private:
  NodeId from_;
  Index first_;
  std::uint32_t total_ = 0;
  std::vector<std::byte> bytes_;
};

}  // namespace esc::replica
