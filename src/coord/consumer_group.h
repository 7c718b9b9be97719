// A group whose coordinator assigns the partitions (KIP-848), as its leader has it.
//
//   epoch           grows when members, what they read, or those topics change: there is something to assign
//   assigned_epoch  of the targets: what everybody shall have
//   member.epoch    of what the member has. It follows the targets by itself: it gives up first, and
//                   gets what others have given up when they have
//
// The log has the members with what they may have, not the targets: a new leader makes those anew from what
// everybody has, and where that is complete and even they are the same.
//
// Knows nothing of requests, answers and the log. Threading: one core.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "assignor.h"
#include "esc/coord/coordinator.h"
#include "esc/coord/topic_pattern.h"

namespace esc::coord {

// What members ask to read. Of a pattern it matters who asks, and only the member's requests tell that.
struct Interest {
  std::vector<std::string> topics;
  std::string pattern;
  std::optional<std::string> principal;  // nothing: there is no pattern, or no request yet
  std::vector<std::string> groups{};     // two tokens of one user can differ in them
  friend auto operator<=>(const Interest&, const Interest&) = default;
};

// What some of the members read: most have it in common.
struct SharedReading {
  std::uint32_t members = 0;
  std::optional<TopicPattern> pattern;
  std::string host;  // of the first member
  Reading topics;    // those that exist
};

struct LiveConsumer : ConsumerMember {
  std::map<Interest, SharedReading>::iterator reads;
  Partitions target;
  Partitions gained;  // since it has this epoch
  Nanos session_until = Coordinator::kNever;
  Nanos act_until =
      Coordinator::kNever;  // to give up partitions; with the classic protocol to join, or to sync

  [[nodiscard]] bool away() const { return epoch == kEpochAway; }
};

class ConsumerGroup : public TimedGroup {
 public:
  ConsumerGroup(std::string_view name, std::int32_t first_epoch) : epoch(first_epoch) { id = name; }
  // Of the log, or converted.
  ConsumerGroup(std::string_view name, const StoredGroup& stored, const Topics& topics);

  std::int32_t epoch;
  std::int32_t assigned_epoch = 0;
  std::uint64_t known_at = 0;  // version of the topics that the targets are made of
  std::map<std::string, LiveConsumer, std::less<>> members;
  std::map<std::string, std::string, std::less<>> instances;  // to member ids

  // A member that reads nothing yet.
  LiveConsumer& add(ConsumerMember member);
  void erase(std::string_view member);
  // The static member has come back with another id, and keeps what it had.
  LiveConsumer& rename(std::string_view member, std::string_view id);
  // True when this is not what it read before. Without a viewer a pattern means only what the group has: a
  // new leader takes nothing from anybody, and gives nobody what he may not know of.
  bool subscribe(LiveConsumer& member, std::vector<std::string> topics, std::string pattern,
                 const Viewer* viewer, const Topics& known);

  // Whether the topics are known here as well as where the targets were made last. Otherwise nothing may be
  // taken from anybody.
  [[nodiscard]] bool may_assign(const Topics& topics) const { return topics.version() >= known_at; }
  // Takes in how the topics have changed, and makes targets when there is something to assign.
  void follow(const Topics& topics, Nanos now);
  // One step of the member towards its target. `owned` is what the member says that it has; null: as before.
  // False: nothing has changed.
  bool reconcile(LiveConsumer& member, const Partitions* owned);

  [[nodiscard]] bool settled(const LiveConsumer& member) const;
  // Whether there is a step to make that reconcile() has not made.
  [[nodiscard]] bool can_gain(const LiveConsumer& member) const;
  [[nodiscard]] Phase phase() const;
  [[nodiscard]] ConsumerGroupView view() const;
  [[nodiscard]] std::string_view assignor() const;
  [[nodiscard]] bool reads(std::string_view topic) const;
  [[nodiscard]] bool all_classic() const;

 private:
  struct Hash {
    std::size_t operator()(const TopicPartition& partition) const;
  };
  [[nodiscard]] Reading resolve(const Interest& interest, const SharedReading& shared,
                                const Topics& topics) const;
  void unsubscribe(LiveConsumer& member);
  void make_targets(Nanos now);
  void release(const Partitions& partitions);

  std::map<Interest, SharedReading> readings_;
  std::unordered_set<TopicPartition, Hash> taken_;  // what members have, and what they still have to give up
  std::uint64_t topics_version_ = 0;
  Nanos next_targets_ = 0;
  bool taken_over_ = false;  // the targets are not known yet
};

}  // namespace esc::coord
