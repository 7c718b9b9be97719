// Consumer groups as the log knows them: a deterministic function of the committed commands of one Raft
// group.
//
// Every replica applies the same commands and holds the same state; a new leader starts from it. Time is the
// commands' timestamps (log time). Applying is idempotent per log index.
//
//   members   a generation with its members and assignments; no members: the group is empty
//   consumers members that came, changed or went, of a group whose coordinator assigns the partitions
//   commit    offsets of a group                      forget    some offsets of a group go
//   remove    the whole group goes                    expire    what nobody has used since a point in time
//   stage     offsets of a group that count if their producer's transaction commits
//
// Threading: one core per instance. Errors: commands are validated before they are proposed; a committed
// command that does not decode is one of a later release.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/state_records.h"
#include "esc/base/units.h"
#include "esc/coord/topics.h"
#include "esc/wire/types.h"

namespace esc::coord {

struct Protocol {
  std::string name;
  std::vector<std::byte> metadata;
  bool operator==(const Protocol&) const = default;
};

struct Member {
  std::string id;
  std::optional<std::string> instance;  // group.instance.id: a static member
  std::string client_id;
  std::string client_host;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  std::vector<Protocol> protocols;  // in the member's order of preference
  std::vector<std::byte> assignment;
  bool operator==(const Member&) const = default;
};

// A member of a group whose coordinator assigns the partitions (KIP-848). One that speaks the classic
// protocol has `protocols` and a session timeout of its own; nobody has the `assignment` of classic groups.
struct ConsumerMember : Member {
  std::optional<std::string> rack;
  std::vector<std::string> topics;  // in order
  std::string pattern;              // of more topics; empty: none
  std::string assignor;             // that it would like; empty: any
  std::int32_t epoch = 0;           // of the assignment that it has; kEpochAway: comes back soon
  std::int32_t previous_epoch = 0;
  Partitions assigned;  // what it may have
  Partitions revoking;  // what it shall give up, and nobody else may have before
  [[nodiscard]] bool classic() const { return !protocols.empty(); }
  bool operator==(const ConsumerMember&) const = default;
};
inline constexpr std::int32_t kEpochAway = -2;  // of a static member

struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  std::int64_t committed_ms = 0;  // log time
};

struct TopicOffsets {
  wire::Uuid topic_id;         // of the topic that the offsets are of: a topic created anew has none
  std::uint64_t known_at = 0;  // index of the catalog that knew the topic when its offsets were committed
  std::map<std::int32_t, CommittedOffset> partitions;
};

struct StoredGroup {
  std::int32_t generation = 0;  // or the epoch
  std::string protocol_type;    // empty: only ever used to keep offsets
  std::string protocol_name;
  std::string leader;
  std::map<std::string, Member, std::less<>> members;
  bool assigned_here = false;  // the coordinator assigns the partitions: `consumers` instead of `members`
  std::map<std::string, ConsumerMember, std::less<>> consumers;
  std::uint64_t known_at = 0;       // index of the catalog that the partitions were assigned by
  std::int64_t empty_since_ms = 0;  // log time; counts while there are no members
  std::map<std::string, TopicOffsets, std::less<>> topics;
  [[nodiscard]] bool empty() const { return members.empty() && consumers.empty(); }
};

// --- commands, appended to `out` -------------------------------------------------------------------------

struct Generation {
  std::string_view group;
  std::int32_t generation = 0;
  std::string_view protocol_type;
  std::string_view protocol_name;
  std::string_view leader;
  std::vector<const Member*> members;
};
void encode_members(const Generation& generation, std::vector<std::byte>& out);

struct ConsumerChange {
  std::string_view group;
  std::int32_t epoch = 0;
  std::uint64_t known_at = 0;
  std::vector<const ConsumerMember*> changed;
  std::vector<std::string_view> gone;
};
void encode_consumers(const ConsumerChange& change, std::vector<std::byte>& out);

struct OffsetToCommit {
  std::string_view topic;
  wire::Uuid topic_id;
  std::uint64_t known_at = 0;
  std::int32_t partition = 0;
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string_view metadata;
};
// With a producer they are staged.
void encode_commit(std::string_view group, const std::vector<OffsetToCommit>& offsets,
                   std::vector<std::byte>& out, std::optional<std::int64_t> producer = {});

struct OffsetName {
  std::string_view topic;
  std::int32_t partition = 0;  // kAllPartitions: of the topic
};
inline constexpr std::int32_t kAllPartitions = -1;
void encode_forget(std::string_view group, const std::vector<OffsetName>& offsets,
                   std::vector<std::byte>& out);
void encode_remove(std::string_view group, std::vector<std::byte>& out);
// Offsets of empty groups that were neither committed nor guarded by a member after `until_ms`.
void encode_expire(std::int64_t until_ms, std::vector<std::byte>& out);

// Whether bytes are a command that apply() accepts.
[[nodiscard]] bool valid_command(ByteView command);
// A command in words, for tools and tests. "?" when it does not decode.
[[nodiscard]] std::string describe_command(ByteView command);

class State {
 public:
  // False: a command of a later release, nothing was done.
  bool apply(Index index, WallMs timestamp, ByteView command);
  // An entry of the same log has ended the producer's transaction.
  void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed);

  void save(std::vector<std::byte>& out) const;
  // As state records: see MapSaver. load() takes their values in the order of their keys.
  void begin_saving(StateRecords& out, bool everything);
  [[nodiscard]] bool save_some();
  [[nodiscard]] Status load(ByteView state);

  [[nodiscard]] const StoredGroup* find(std::string_view group) const;
  [[nodiscard]] const std::map<std::string, StoredGroup, std::less<>>& groups() const { return groups_; }
  // Whether an open transaction may still change this offset.
  [[nodiscard]] bool is_staged(std::string_view group, std::string_view topic, std::int32_t partition) const;
  [[nodiscard]] Index applied() const { return applied_; }
  // Of all groups, about: what limits are held against.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  struct Decoded;
  struct StagedName {
    std::string group;
    std::string topic;
    std::int32_t partition = 0;
    std::int64_t producer = -1;
    auto operator<=>(const StagedName&) const = default;
    [[nodiscard]] bool is(std::string_view its_group, std::string_view its_topic, std::int32_t index) const {
      return group == its_group && topic == its_topic && partition == index;
    }
  };
  struct StagedOffset {
    wire::Uuid topic_id;
    std::uint64_t known_at = 0;
    CommittedOffset value;
    Index index;
  };
  using Staged = std::map<StagedName, StagedOffset>;

  friend bool valid_command(ByteView command);
  friend std::string describe_command(ByteView command);
  [[nodiscard]] static std::optional<Decoded> decode(ByteView command);
  void before_change(std::string_view group);
  void append_group(std::string_view name, std::vector<std::byte>& out) const;
  void set_members(Decoded& command, std::int64_t now_ms);
  void change_consumers(Decoded& command, std::int64_t now_ms);
  void advance(Index index, WallMs timestamp);
  void commit(Decoded& command, Index index, std::int64_t now_ms);
  void forget(Decoded& command);
  void expire(std::int64_t until_ms);
  void end_times_by(std::int64_t now_ms);
  void drop(std::map<std::string, StoredGroup, std::less<>>::iterator group);
  // staged_offsets.cpp
  void stage(Decoded& command, Index index);
  void add_staged(StagedName name, StagedOffset offset);
  Staged::iterator drop_staged(Staged::iterator staged);
  void drop_staged_before(Index index, const std::string& group, const std::string& topic,
                          std::int32_t partition);
  void save_staged(ByteWriter& writer) const;
  void load_staged(ByteReader& reader);

  std::map<std::string, StoredGroup, std::less<>> groups_;
  MapSaver saver_{StateTable::consumer_groups};
  Staged staged_;
  std::map<std::int64_t, std::set<StagedName>> staged_by_;  // producer
  Index applied_;
  std::uint64_t bytes_ = 0;
  std::int64_t log_time_ms_ = 0;
};

}  // namespace esc::coord
