// The decoded form of a group coordinator command, and the codecs that commands and saved state share.
#pragma once

#include <string>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/coord/state.h"

namespace esc::coord {

// The values are stored in the WAL. Never renumber them.
enum class CommandKind : std::uint8_t {
  members = 1,
  commit = 2,
  forget = 3,
  remove = 4,
  expire = 5,
  nothing = 6,    // a no-op that earlier versions proposed before they responded to OffsetFetch
  consumers = 7,  // since feature level 2
  stage = 8,      // since feature level 3
  copy = 9,       // since feature level 4
  release = 10    // since feature level 4
};

// Minimum encoded sizes, used to check array counts against the remaining bytes.
inline constexpr std::size_t kMemberBytesMin = 4 + 1 + 4 + 4 + 4 + 4 + 4 + 4;
inline constexpr std::size_t kConsumerBytesMin = kMemberBytesMin + 1 + 4 + 4 + 4 + 4 + 4 + 4 + 4;
inline constexpr std::size_t kOffsetBytesMin = 4 + 16 + 8 + 4 + 8 + 4 + 4;

struct State::Decoded {
  struct Offset {
    std::string topic;
    wire::Uuid topic_id;
    std::uint64_t known_at = 0;
    std::int32_t partition = 0;
    CommittedOffset value;
  };
  CommandKind kind = CommandKind::nothing;
  std::string group;
  StoredGroup members;  // the group without its offsets, in `members` and `consumers` commands
  std::vector<std::string> gone;
  std::vector<Offset> offsets;
  std::int64_t until_ms = 0;
  std::int64_t producer = -1;
  CopyMark mark;
  bool reclaims = false;
};

void put_member(ByteWriter& writer, const Member& member);
[[nodiscard]] Member get_member(ByteReader& reader);
void put_consumer(ByteWriter& writer, const ConsumerMember& member);
[[nodiscard]] ConsumerMember get_consumer(ByteReader& reader);
void put_mark(ByteWriter& writer, const CopyMark& mark);
[[nodiscard]] CopyMark get_mark(ByteReader& reader);
[[nodiscard]] wire::Uuid get_uuid(ByteReader& reader);

}  // namespace esc::coord
