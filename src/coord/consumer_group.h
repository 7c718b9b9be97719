// The Raft leader's in-memory state of a KIP-848 consumer group, whose partitions the coordinator assigns.
//
//   epoch           the group epoch; increases when members, subscriptions or subscribed topics change
//   assigned_epoch  the epoch of the target assignment
//   member.epoch    the epoch of a member's current assignment
//
// Each member converges on its target independently. It first revokes partitions, and then receives new ones
// as other members release them.
//
// The Raft log stores the current assignments but not the targets. A new leader recomputes the targets from
// the current assignments, and moves no partition if those are complete and balanced.
//
// This class does not handle requests, responses or the Raft log. Threading: one core.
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
#include "esc/coord/topic_pattern.h"
#include "ledger.h"

namespace esc::coord {

// A subscription. The topics that a pattern matches depend on the client's ACLs, and the client's identity is
// known only from the member's requests.
struct Interest {
  std::vector<std::string> topics;
  std::string pattern;
  std::optional<std::string> principal;  // nullopt without a pattern, or before the member's first request
  std::vector<std::string> groups{};     // user groups, which can differ between two tokens of one user
  friend auto operator<=>(const Interest&, const Interest&) = default;
};

// A resolved subscription, shared by all members with the same Interest.
struct SharedSubscription {
  std::uint32_t members = 0;
  std::optional<TopicPattern> pattern;
  std::string host;  // client address of the first member
  Reading topics;    // the subscribed topics that exist
};

struct LiveConsumer : ConsumerMember {
  std::map<Interest, SharedSubscription>::iterator reads;
  Partitions target;
  Partitions gained;  // partitions received in the member's current epoch
  Nanos session_until = kNever;
  // The deadline to revoke partitions or, for a classic member, to send JoinGroup or SyncGroup.
  Nanos act_until = kNever;

  [[nodiscard]] bool away() const { return epoch == kEpochAway; }
};

class ConsumerGroup final : public ActiveGroup {
 public:
  static constexpr Type kType = Type::consumer;

  ConsumerGroup(std::string_view name, std::int32_t first_epoch)
      : ActiveGroup(kType, name), epoch(first_epoch) {}
  // Builds the group from the replicated state or from a converted classic group.
  ConsumerGroup(std::string_view name, const StoredGroup& stored, const Topics& topics);

  std::int32_t epoch;
  std::int32_t assigned_epoch = 0;
  std::uint64_t known_at = 0;  // the Topics::version() on which the targets are based
  std::map<std::string, LiveConsumer, std::less<>> members;

  // Adds a member, initially without a subscription.
  LiveConsumer& add(ConsumerMember member);
  void erase(std::string_view member);
  // Gives a returning static member its new id. The member keeps its assignment.
  LiveConsumer& rename(std::string_view member, std::string_view id);
  // Sets the member's subscription and returns true if it changed. Without a viewer, a pattern matches only
  // topics that the group already has, so a new leader neither revokes partitions nor reveals unauthorized
  // topics.
  bool subscribe(LiveConsumer& member, std::vector<std::string> topics, std::string pattern,
                 const Viewer* viewer, const Topics& known);

  // Returns true if this node's topic metadata is at least as new as that of the last target assignment.
  // Otherwise no partition may be revoked.
  [[nodiscard]] bool may_assign(const Topics& topics) const { return topics.version() >= known_at; }
  // Applies topic changes and recomputes the targets if necessary.
  void follow(const Topics& topics, Nanos now);
  // Moves the member one step toward its target and returns true if anything changed. `owned` holds the
  // partitions that the member reports, or is null if they are unchanged.
  bool reconcile(LiveConsumer& member, const Partitions* owned);

  [[nodiscard]] bool settled(const LiveConsumer& member) const;
  // Returns true if reconcile() could now give the member another partition.
  [[nodiscard]] bool can_gain(const LiveConsumer& member) const;
  [[nodiscard]] Phase phase() const;
  [[nodiscard]] GroupSummary summary() const override;
  [[nodiscard]] ConsumerGroupView view() const override;
  [[nodiscard]] std::size_t member_count() const override { return members.size(); }
  [[nodiscard]] Nanos earliest_deadline() const override;
  [[nodiscard]] std::string_view assignor() const;
  [[nodiscard]] bool reads(std::string_view topic) const;
  [[nodiscard]] bool all_classic() const;

 private:
  struct Hash {
    std::size_t operator()(const TopicPartition& partition) const;
  };
  [[nodiscard]] Reading resolve(const Interest& interest, const SharedSubscription& shared,
                                const Topics& topics) const;
  void unsubscribe(LiveConsumer& member);
  void make_targets(Nanos now);
  void release(const Partitions& partitions);

  std::map<Interest, SharedSubscription> readings_;
  std::unordered_set<TopicPartition, Hash> taken_;  // partitions that are assigned or being revoked
  std::uint64_t topics_version_ = 0;
  Nanos next_targets_ = 0;
  bool taken_over_ = false;  // the group was just loaded and has no targets yet
};

}  // namespace esc::coord
