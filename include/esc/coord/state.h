// The replicated state of consumer groups (members, assignments and offsets), and the commands that change
// it.
//
// Every replica of a Raft group applies the same committed commands and holds the same state. Any replica can
// therefore take over as the coordinator. The only clock is log time, which comes from the commands'
// timestamps. A command whose Raft log index has already been applied is ignored. The commands are:
//
//   members    stores the generation, members and assignments of a group that uses the classic protocol
//   consumers  adds, updates or removes members of a KIP-848 group
//   commit     commits offsets
//   stage      stores offsets that take effect if their producer's transaction commits
//   forget     deletes some offsets of a consumer group
//   remove     deletes a consumer group
//   expire     deletes offsets and consumer groups that have been unused since a given time
//   copy       sets and deletes offsets for a mirror, unless a client or a later round has changed the group
//   release    ends a mirror's ownership of a consumer group
//
// Threading: one core per instance. Errors: apply() returns false for a command that it cannot decode.
// Commands are validated before they are proposed, so such a command must come from a later release.
#pragma once

#include <algorithm>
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
  static void describe(auto& fields, auto& self) { fields(self.name, self.metadata); }
};

struct Member {
  std::string id;
  std::optional<std::string> instance;  // group.instance.id; set for static members
  std::string client_id;
  std::string client_host;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  std::vector<Protocol> protocols;  // in the member's order of preference
  std::vector<std::byte> assignment;
  bool operator==(const Member&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.id, self.instance, self.client_id, self.client_host, self.session_timeout_ms,
           self.rebalance_timeout_ms, self.protocols, self.assignment);
  }
};

// A member of a KIP-848 group. During a migration, such a group can also have members that use the classic
// protocol. For these, `protocols` is not empty and the member chooses its own session timeout.
// The fields `assigned` and `revoking` replace the inherited field `assignment`.
struct ConsumerMember : Member {
  std::optional<std::string> rack;
  std::vector<std::string> topics;  // subscribed topics, sorted
  std::string pattern;              // regex that subscribes to further topics; may be empty
  std::string assignor;             // preferred assignor; empty if the member has no preference
  std::int32_t epoch = 0;           // epoch of the member's current assignment, or kEpochAway
  std::int32_t previous_epoch = 0;
  Partitions assigned;  // partitions that the member may consume
  Partitions revoking;  // partitions that the member must release before another member gets them
  [[nodiscard]] bool classic() const { return !protocols.empty(); }
  bool operator==(const ConsumerMember&) const = default;
  // Omits the partitions, which put_consumer() writes as bitmaps.
  static void describe(auto& fields, auto& self) {
    Member::describe(fields, self);
    fields(self.rack, self.topics, self.pattern, self.assignor, self.epoch, self.previous_epoch);
  }
};
inline constexpr std::int32_t kEpochAway = -2;  // marks a static member that has left temporarily

struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  std::int64_t committed_ms = 0;  // log time
  static void describe(auto& fields, auto& self) {
    fields(self.offset, self.leader_epoch, self.committed_ms, self.metadata);
  }
};

struct TopicOffsets {
  wire::Uuid topic_id;         // ensures that a recreated topic does not inherit the offsets
  std::uint64_t known_at = 0;  // version of the catalog (cluster metadata) at the time of the commit
  std::map<std::int32_t, CommittedOffset> partitions;
  static void describe(auto& fields, auto& self) {
    fields(self.topic_id.bytes, self.known_at, self.partitions);
  }
};

// Identifies the mirror that owns a consumer group, and its last round (docs/decisions/0071-mirrors.md).
struct CopyMark {
  std::uint64_t mirror = 0;  // 0 if no mirror has created the group, or a client has changed it since
  std::uint64_t round = 0;
  static void describe(auto& fields, auto& self) { fields(self.mirror, self.round); }
};

struct StoredGroup {
  std::int32_t generation = 0;  // the group epoch in a KIP-848 group
  std::string protocol_type;    // empty if the group has only been used to store offsets
  std::string protocol_name;
  std::string leader;
  std::map<std::string, Member, std::less<>> members;
  bool assigned_here = false;  // true for a KIP-848 group, which uses `consumers` instead of `members`
  std::map<std::string, ConsumerMember, std::less<>> consumers;
  std::uint64_t known_at = 0;       // version of the catalog on which the assignment is based
  std::int64_t empty_since_ms = 0;  // log time; meaningful only while the group has no members
  std::map<std::string, TopicOffsets, std::less<>> topics;
  CopyMark copy;                  // offsets do not expire while a mirror owns the group
  std::uint64_t released_by = 0;  // the last mirror that has owned the group, once `copy` is cleared
  [[nodiscard]] bool empty() const { return members.empty() && consumers.empty(); }
  // Returns true if a round may change the group. A round that `reclaims` may also take over an empty group,
  // unless its mirror or a later one has owned that group before.
  [[nodiscard]] bool accepts(const CopyMark& next, bool reclaims) const {
    if (next.mirror == copy.mirror) return next.round >= copy.round;
    return reclaims && empty() && next.mirror > std::max(copy.mirror, released_by);
  }
};

// --- Commands. Each encoder appends to `out`. ---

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
// Encodes a commit command, or a stage command if `producer` is set.
void encode_commit(std::string_view group, const std::vector<OffsetToCommit>& offsets,
                   std::vector<std::byte>& out, std::optional<std::int64_t> producer = {});

struct OffsetName {
  std::string_view topic;
  std::int32_t partition = 0;  // kAllPartitions selects the whole topic
};
inline constexpr std::int32_t kAllPartitions = -1;
void encode_forget(std::string_view group, const std::vector<OffsetName>& offsets,
                   std::vector<std::byte>& out);
void encode_remove(std::string_view group, std::vector<std::byte>& out);
// Encodes an expire command. The command deletes each offset that was last committed at or before `until_ms`,
// provided that its consumer group has had no members since `until_ms`.
void encode_expire(std::int64_t until_ms, std::vector<std::byte>& out);

// Encodes a copy command. An offset of -1 is deleted.
void encode_copy(std::string_view group, const CopyMark& mark, bool reclaims,
                 const std::vector<OffsetToCommit>& offsets, std::vector<std::byte>& out);
void encode_release(std::string_view group, std::vector<std::byte>& out);

// Returns true if apply() accepts the command.
[[nodiscard]] bool valid_command(ByteView command);
// Returns a readable description for tools and tests, or "?" if the command cannot be decoded.
[[nodiscard]] std::string describe_command(ByteView command);

class State {
 public:
  // Applies a command. Returns false and changes nothing if the command comes from a later release.
  bool apply(Index index, WallMs timestamp, ByteView command);
  // Commits or discards the offsets that the producer has staged in its transaction. `index` is the index of
  // the entry that ends the transaction. That entry is in the same Raft log as the commands.
  void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed);

  // Starts to save the state to `out` as key-value pairs (see MapSaver). Calls to save_some() continue the
  // save in small steps. To restore the state, concatenate the values in key order and pass the result to
  // load().
  void begin_saving(StateRecords& out, bool everything);
  [[nodiscard]] bool save_some();
  [[nodiscard]] Status load(ByteView state);

  [[nodiscard]] const StoredGroup* find(std::string_view group) const;
  [[nodiscard]] const std::map<std::string, StoredGroup, std::less<>>& groups() const { return groups_; }
  // Returns true if an open transaction may still change this offset.
  [[nodiscard]] bool is_staged(std::string_view group, std::string_view topic, std::int32_t partition) const;
  [[nodiscard]] Index applied() const { return applied_; }
  // Returns the estimated memory use of all consumer groups. The option state_bytes_max limits it.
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
    static void describe(auto& fields, auto& self) {
      fields(self.group, self.topic, self.partition, self.producer);
    }
  };
  struct StagedOffset {
    wire::Uuid topic_id;
    std::uint64_t known_at = 0;
    CommittedOffset value;
    Index index;
    static void describe(auto& fields, auto& self) {
      fields(self.topic_id.bytes, self.known_at, self.value.offset, self.value.leader_epoch,
             self.value.metadata, self.index);
    }
  };
  using Staged = std::map<StagedName, StagedOffset>;

  friend bool valid_command(ByteView command);
  friend std::string describe_command(ByteView command);
  [[nodiscard]] static std::optional<Decoded> decode(ByteView command);
  // Notifies the incremental save that this consumer group is about to change.
  void before_change(std::string_view group);
  void append_group(std::string_view name, std::vector<std::byte>& out) const;
  void set_members(Decoded& command, std::int64_t now_ms);
  void change_consumers(Decoded& command, std::int64_t now_ms);
  void advance(Index index, WallMs timestamp);
  void commit(Decoded& command, Index index, std::int64_t now_ms);
  void forget(Decoded& command);
  void copy(Decoded& command, Index index, std::int64_t now_ms);
  // Removes the mark of a copied group, and restarts the retention of its offsets.
  void release(std::string_view name, std::int64_t now_ms);
  void expire(std::int64_t until_ms);
  // Sets every stored timestamp that is later than `now_ms` to `now_ms`. Such timestamps come from a clock
  // that was ahead and has been corrected.
  void clamp_timestamps(std::int64_t now_ms);
  void drop(std::map<std::string, StoredGroup, std::less<>>::iterator group);
  // staged_offsets.cpp
  void stage(Decoded& command, Index index);
  void add_staged(StagedName name, StagedOffset offset);
  Staged::iterator drop_staged(Staged::iterator staged);
  void drop_staged_before(Index index, const std::string& group, const std::string& topic,
                          std::int32_t partition);
  void load_staged(ByteReader& reader);

  std::map<std::string, StoredGroup, std::less<>> groups_;
  MapSaver saver_{StateTable::consumer_groups};
  Staged staged_;
  std::map<std::int64_t, std::set<StagedName>> staged_by_;  // keyed by producer id
  Index applied_;
  std::uint64_t bytes_ = 0;
  std::int64_t log_time_ms_ = 0;
};

}  // namespace esc::coord
