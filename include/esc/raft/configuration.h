// The membership of a Raft group. Voters elect the leader and commit entries. Learners only receive the log.
//
// Membership changes one member at a time (Ongaro's dissertation, section 4.1), so any majority of the old
// set overlaps any majority of the new set. A configuration takes effect when its entry is appended, even
// before it is committed. Truncating the entry restores the previous configuration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>

#include "esc/base/fixed_vector.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"

namespace esc::raft {

inline constexpr std::size_t kVotersMax = 7;
inline constexpr std::size_t kLearnersMax = 4;
inline constexpr std::size_t kPeersMax = kVotersMax + kLearnersMax - 1;

// A random id that is chosen when a node's data directory is created. A node that returns with an empty disk
// has lost its votes and acknowledged entries, and its new incarnation identifies it as a different member.
using Incarnation = Strong<struct IncarnationTag, std::uint64_t>;  // 0 if not tracked (single node)

struct MemberIncarnation {
  NodeId node{};
  Incarnation incarnation{};
  friend bool operator==(const MemberIncarnation&, const MemberIncarnation&) = default;
};

struct Configuration {
  FixedVector<NodeId, kVotersMax> voters;      // ascending
  FixedVector<NodeId, kLearnersMax> learners;  // ascending, disjoint from voters
  // The members' incarnations, sorted by node id. An unlisted member has incarnation 0.
  FixedVector<MemberIncarnation, kPeersMax + 1> incarnations;

  [[nodiscard]] bool is_voter(NodeId node) const;
  [[nodiscard]] bool is_learner(NodeId node) const;
  [[nodiscard]] bool contains(NodeId node) const { return is_voter(node) || is_learner(node); }
  [[nodiscard]] Incarnation incarnation_of(NodeId node) const;
  // Sets the node's incarnation, or removes it if `incarnation` is 0.
  void set_incarnation(NodeId node, Incarnation incarnation);
  // Returns the number of voters that form a majority.
  [[nodiscard]] std::size_t majority() const { return voters.size() / 2 + 1; }

  friend bool operator==(const Configuration&, const Configuration&) = default;
};

enum class ChangeKind : std::uint8_t {
  add_learner,  // adds a member as a learner, so that it can catch up before it votes
  promote,      // a learner that has caught up becomes a voter
  remove,       // a voter or a learner leaves
  replace,      // a member with a new incarnation rejoins as a learner
};

struct ConfigurationChange {
  ChangeKind kind = ChangeKind::add_learner;
  NodeId node{};
  Incarnation incarnation{};  // used by add_learner and replace
};

// Returns the configuration after one change. Fails with too_large if kVotersMax or kLearnersMax would be
// exceeded. Fails with invalid_argument if the change adds an existing member, promotes a non-learner,
// removes a non-member or the last voter, or replaces a member with the same incarnation.
[[nodiscard]] std::expected<Configuration, Errc> change(const Configuration& from, ConfigurationChange what);

// A configuration and the index of its log entry. A configuration that comes from a snapshot has the
// snapshot's index, and the bootstrap configuration has index 0.
struct ConfigurationEntry {
  Index index{};
  Configuration configuration{};
};

// The configuration history of a Raft log. It holds the base configuration (as of the snapshot) and each
// later configuration entry. The last one is in effect.
class ConfigurationLog {
 public:
  static constexpr std::size_t kEntriesMax = 32;

  explicit ConfigurationLog(const Configuration& base = {}, Index index = Index(0));

  [[nodiscard]] const Configuration& current() const { return entries_.back().configuration; }
  // Returns the log index of the current configuration.
  [[nodiscard]] Index current_index() const { return entries_.back().index; }
  // Returns true if no more configurations fit. A leader then rejects changes with Errc::busy and a follower
  // ignores configuration entries, so the caller should checkpoint and compact the Raft log.
  [[nodiscard]] bool full() const { return entries_.full(); }
  // Returns the configuration entry at exactly this index, or null.
  [[nodiscard]] const Configuration* at(Index index) const;
  // Returns the index of the first configuration entry after `index`, or 0 if there is none.
  [[nodiscard]] Index next_after(Index index) const;
  // Returns the configuration in effect at `index`, as needed for a snapshot.
  [[nodiscard]] const Configuration& in_force_at(Index index) const {
    return entry_in_force_at(index).configuration;
  }
  [[nodiscard]] const ConfigurationEntry& entry_in_force_at(Index index) const;

  void append(Index index, const Configuration& configuration);
  // Removes the entries at and above `from`. Returns whether the current configuration changed.
  bool truncate(Index from);
  // Makes the configuration in effect at `index` the new base and removes older ones.
  void compact(Index index);

 private:
  FixedVector<ConfigurationEntry, kEntriesMax> entries_;
};

}  // namespace esc::raft
