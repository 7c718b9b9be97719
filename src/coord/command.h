// The decoded form of a group coordinator command, and the codecs that commands and saved state share.
#pragma once

#include <string>
#include <vector>

#include "esc/base/fields.h"
#include "esc/coord/state.h"

namespace esc::coord {

// The values are stored in the WAL. Never renumber them.
enum class CommandKind : std::uint8_t {
  members = 1,
  commit = 2,
  forget = 3,
  remove = 4,
  expire = 5,
  nothing = 6,  // a no-op that earlier versions proposed before they responded to OffsetFetch
  consumers = 7,
  stage = 8,
  copy = 9,
  release = 10
};

// The encoded size of an offset without its topic name and metadata.
inline constexpr std::size_t kOffsetBytesMin = 4 + 16 + 8 + 4 + 8 + 4 + 4;

struct State::Decoded {
  struct Offset {
    std::string topic;
    wire::Uuid topic_id;
    std::uint64_t known_at = 0;
    std::int32_t partition = 0;
    CommittedOffset value;
    static void describe(auto& fields, auto& self) {
      fields(self.topic, self.topic_id.bytes, self.known_at, self.partition, self.value.offset,
             self.value.leader_epoch, self.value.metadata);
    }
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

void put_consumer(ByteWriter& writer, const ConsumerMember& member);
// These two read a list of members into `group`.
void get_members(ByteReader& reader, StoredGroup& group);
void get_consumers(ByteReader& reader, StoredGroup& group);

}  // namespace esc::coord
