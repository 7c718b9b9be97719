// Verifies the identity of members and bootstraps new Raft groups (docs/decisions/0017). Used only in a
// cluster.
//
// Each replica directory gets a random id, its incarnation, when it is created. A configuration identifies
// members by node id and incarnation. A node that returns with an empty disk is therefore not a member. Its
// responses do not count, and it receives no messages meant for its previous incarnation.
//
// To bootstrap, each node waits until all configured voters report that they have no data (`blank`) and
// report the same list of incarnations. The node then promises, durably and only once, to bootstrap with
// exactly these members (`pledged`). Bootstrap completes when all have promised. Two nodes thus never
// bootstrap with different members, even if disks are replaced meanwhile. A node that has not completed
// bootstrap becomes a member when it receives a Raft request, because leaders and candidates send requests
// only to members.
//
//   blank --all agree--> pledged --all pledged, or a Raft request--> member
//     '-----------------------a Raft request--------------------------^
//
// A node that has quarantined its data (`lost`) never bootstraps. Its Raft group already exists, and a second
// bootstrap would discard that Raft group's history.
//
// Members also detect a replica whose data was rolled back to an old copy (starts.h). Such a replica stops
// participating, and quarantines its data once another node leads.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "../log/file_saver.h"
#include "esc/base/units.h"
#include "esc/raft/configuration.h"
#include "esc/raft/messages.h"
#include "incarnation_file.h"
#include "starts.h"

namespace esc::replica {

struct RaftGroupState;
class Peers;

// The status that a node sends to its peers in a service (non-Raft) message.
struct MemberStatus {
  enum class State : std::uint8_t { blank, pledged, member, lost };
  State state = State::blank;
  // The meaning depends on `state`:
  //   blank    the configured voters and their incarnations, or empty until all are known
  //   pledged  the promised members
  //   member   the sender's current configuration or, without one, RaftGroupState::copied_members
  //   lost     empty
  raft::Configuration members;
  // A Start identifies one run of a replica (starts.h). `starts` lists the sender's recent runs. `remembered`
  // is the newest Start that the sender has stored for the receiver.
  std::vector<Start> starts{};
  Start remembered{};
};

void encode(const MemberStatus& status, std::vector<std::byte>& out);
[[nodiscard]] std::optional<MemberStatus> decode_member_status(ByteView bytes);

class Membership {
 public:
  Membership(RaftGroupState& group, const std::unique_ptr<Peers>& peers);

  struct Found {
    bool blank = false;        // the WAL and the checkpoint are empty
    bool log_created = false;  // no WAL existed before this start
    bool quarantined = false;  // a quarantined directory of this Raft group exists
    bool anonymous = false;    // no stored configuration contains an incarnation
    Index last_index;          // last index of the Raft log
    Term term;                 // highest known term
  };
  // Loads or creates the incarnation file with blocking I/O. Call it once, after opening the WAL. Fails with
  // corruption if the file is damaged, and with invalid_argument if the data's identity is unknown.
  [[nodiscard]] Status open(const Found& found);
  [[nodiscard]] raft::Incarnation incarnation() const { return file_.incarnation; }
  // Returns true if the replica has bootstrapped or has any Raft state.
  [[nodiscard]] bool is_member() const { return state() == State::member; }
  // Returns true if this replica or a connected peer knows that the Raft group was bootstrapped.
  [[nodiscard]] bool group_has_started() const;
  // Returns true if the configuration lists this replica's incarnation and no rollback was detected. The node
  // id alone is not enough. After a disk replacement, the replica may install a snapshot that still lists its
  // previous incarnation as a voter, and it must not act as that voter.
  [[nodiscard]] bool matches_configuration() const;
  // Returns the initial configuration, which has no voters if it is unknown.
  [[nodiscard]] raft::Configuration base() const;
  [[nodiscard]] const ForcedReconfiguration& reconfiguration() const { return file_.reconfiguration; }
  // Returns the first index after the forced reconfiguration, or 0 if there was none. Earlier entries and
  // checkpoints must not be sent to peers, because they contain configurations that no longer apply.
  [[nodiscard]] Index void_before() const {
    return file_.reconfiguration.state == ForcedReconfiguration::State::taken
               ? file_.reconfiguration.through.next()
               : Index(0);
  }
  // Returns true if the peer has sent its MemberStatus. The leader does not add a peer as a member before
  // that.
  [[nodiscard]] bool heard(NodeId peer) const;
  // Marks the peer as having lost acknowledged data, and notifies the peer.
  void distrust(NodeId peer);
  // See Starts::newest_number.
  [[nodiscard]] std::uint64_t newest_start(NodeId node) const { return starts_.newest_number(node); }
  // Returns true if the peer's configuration has no member in common with the local configuration. The two
  // Raft logs then have unrelated histories, so local entries must not be replicated to the peer.
  [[nodiscard]] bool is_foreign(NodeId peer) const;

  // Updates the peer list after RaftGroupOptions::peers has changed.
  void set_peers();

  // See RaftGroup::set_initial_voters(). Returns true if the voters have changed.
  [[nodiscard]] bool set_initial_voters(const raft::Configuration& members);

  void on_link_up(NodeId peer);
  void on_link_down(NodeId peer);
  void on_status(NodeId from, ByteView payload);
  // Returns true if an incoming message may be passed to raft::Core.
  [[nodiscard]] bool admits(const raft::Message& message);
  // Called after raft::Core has processed the message.
  void seen(const raft::Message& message);
  // Returns true if an outgoing message is meant for the incarnation that is connected.
  [[nodiscard]] bool is_for_peer(const raft::Message& message) const;
  // Sends the local status to the peer. This replaces a Raft message for which is_for_peer() returned false,
  // and has two purposes. Sending data detects a dead connection. The status also informs a peer with a new
  // disk that the Raft group already exists.
  void remind(NodeId peer);

  std::uint32_t do_work(Nanos now);
  // Returns true if no file is being written.
  [[nodiscard]] bool idle() const { return saver_.idle() && starts_.idle(); }

 private:
  // Makes this replica the only member, with a new incarnation.
  [[nodiscard]] Status apply_reconfiguration(const std::string& path, const Found& found);
  [[nodiscard]] Status write(const std::string& path) const;

  using State = MemberStatus::State;
  struct Peer {
    NodeId node;
    bool heard = false;  // `status` was received on the current connection
    MemberStatus status;
    bool to_report = false;
    Nanos reported_at = 0;
  };

  [[nodiscard]] State state() const;
  [[nodiscard]] MemberStatus status() const;
  [[nodiscard]] raft::Configuration view() const;
  [[nodiscard]] Peer* find(NodeId node);
  [[nodiscard]] const Peer* find(NodeId node) const;
  [[nodiscard]] bool all_agree(const raft::Configuration& members, bool pledged) const;
  void advance();
  void save(const raft::Configuration& pledged, bool bootstrapped);
  void on_saved(Errc code);
  void notify_all();
  std::uint32_t notify();
  void compare_starts(const Peer& peer);
  void report_missing_data(const Peer& peer);
  // Marks rolled-back data for quarantine once another node leads. Fails the replica if this node leads.
  std::uint32_t leave_old_data();
  void log_waiting(Nanos now);
  [[nodiscard]] bool majority_lost() const;
  [[nodiscard]] bool majority_foreign() const;
  [[nodiscard]] std::string waits_for(const Peer& peer) const;

  RaftGroupState& group_;
  const std::unique_ptr<Peers>& links_;
  IncarnationFile file_;
  IncarnationFile saving_;  // becomes file_ when it is durable
  FileSaver saver_;
  Starts starts_;
  bool missing_reported_ = false;
  NodeId known_newer_by_;        // the peer whose status revealed that the local data was rolled back, or 0
  bool led_without_us_ = false;  // a leader's message arrived after the rollback was detected
  std::vector<Peer> peers_;
  Nanos heard_at_ = 0;  // time of the last message from a leader
  Nanos report_again_at_ = 0;
  raft::Incarnation voted_for_;  // the incarnation that received this term's vote; not persisted
  Nanos waiting_since_ = 0;
  Nanos log_waiting_at_ = 0;
};

}  // namespace esc::replica
