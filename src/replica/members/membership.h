// Who of this node's data is a member, and who of the others: incarnations (docs/decisions/0017). Private to
// the group, of a cluster only.
//
// A directory gets a random incarnation when it is created, and configurations name members with theirs. So a
// blank disk under an old id is nobody: it was never told of, its answers are not counted, and messages for
// its predecessor do not reach it.
//
// The first members of a new cluster are found by the members-to-be themselves. Each waits until every
// configured voter says that it is blank and sees the same incarnations as this node; then it promises,
// durably and only once, to be one of exactly these (`pledged`); when all have promised the cluster is
// founded. Two nodes can thus never found with different members, whichever disks are replaced meanwhile.
// Everybody else waits for a message of a leader or candidate: those speak to members only.
//
// Who has put damaged data aside (`lost`) takes part in no founding: it would be one that forgets.
//
// Members also tell each other which starts of their data they remember (starts.h). Data that are older than
// those that another member knows say nothing to anybody: as soon as somebody leads without them they are put
// aside.
//
//   blank --all see the same--> pledged --all pledged, or a member's word--> member
//     '--------------------a member's word------------------------------------^
//
// Threading: the group's core.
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

// What a node tells the others about itself, as a service message.
struct MemberStatus {
  enum class State : std::uint8_t { blank, pledged, member, lost };
  State state = State::blank;
  // blank: the configured voters and their incarnations, empty until all are known; pledged: to whom;
  // member: in force there; lost: nothing, it waits to be taken in.
  raft::Configuration members;
  // From kLevelOfStarts on: those of the sender's data, and the newest of the receiver's that it remembers.
  std::vector<Start> starts{};
  Start remembered{};
};

void encode(const MemberStatus& status, bool with_starts, std::vector<std::byte>& out);
[[nodiscard]] std::optional<MemberStatus> decode_member_status(ByteView bytes);

class Membership {
 public:
  Membership(RaftGroupState& group, const std::unique_ptr<Peers>& peers);

  struct Found {
    bool blank = false;        // neither log nor checkpoint hold anything
    bool log_created = false;  // the directory of the log held none
    bool quarantined = false;  // other data of the group lie beside it
    bool anonymous = false;    // no configuration in log and checkpoint names an incarnation
    Index last_index;          // of the log
    Term term;                 // the latest one heard of
  };
  // Blocking, once, when the log is open. corruption: the file is damaged; invalid_argument: the data are not
  // known to be anybody's.
  [[nodiscard]] Status open(const Found& found);
  [[nodiscard]] raft::Incarnation incarnation() const { return file_.incarnation; }
  // They hold something of the group, or are about to.
  [[nodiscard]] bool is_member() const { return state() == State::member; }
  // The configuration means these data. It does not when they came with a snapshot from before the disk was
  // replaced: the vote in it is that of the data that are gone.
  [[nodiscard]] bool is_meant() const;
  // The configuration before the first entry; without voters when it is not known here.
  [[nodiscard]] raft::Configuration base() const;
  [[nodiscard]] const ForcedReconfiguration& reconfiguration() const { return file_.reconfiguration; }
  // What log and checkpoints before this index say of the members counts no more: nobody gets any of it, only
  // a checkpoint from here on.
  [[nodiscard]] Index void_before() const {
    return file_.reconfiguration.state == ForcedReconfiguration::State::taken
               ? file_.reconfiguration.through.next()
               : Index(0);
  }
  // The peer has said what its data are. Nobody is taken in before.
  [[nodiscard]] bool heard(NodeId peer) const;
  // The node no longer has what it had acknowledged: it is told so.
  void distrust(NodeId peer);
  // See Starts::newest_number.
  [[nodiscard]] std::uint64_t newest_start(NodeId node) const { return starts_.newest_number(node); }
  // Its data are of a group that has no member in common with this one: another history. It must not get
  // this one's log on top of them.
  [[nodiscard]] bool is_foreign(NodeId peer) const;

  // Those of the group's options: more or fewer than before.
  void set_peers();

  // See Group::set_initial_voters.
  void set_initial_voters(const raft::Configuration& members);

  void on_link_up(NodeId peer);
  void on_link_down(NodeId peer);
  void on_status(NodeId from, ByteView payload);
  // Whether a message of the link to its sender may reach the core.
  [[nodiscard]] bool admits(const raft::Message& message);
  // The core has seen it.
  void seen(const raft::Message& message);
  // Whether a message of the core is for who is at the other end of the link.
  [[nodiscard]] bool is_for_peer(const raft::Message& message) const;
  // A message was for another incarnation than the link's. Something else is said instead: either it is the
  // link that is old, and only what is sent finds out; or the node has a new disk, and may like to know.
  void remind(NodeId peer);

  std::uint32_t do_work(Nanos now);
  // Nothing of ours is on its way to the disk.
  [[nodiscard]] bool idle() const { return saver_.idle() && starts_.idle(); }

 private:
  // These data become the only member, under a new incarnation.
  [[nodiscard]] Status apply_reconfiguration(const std::string& path, const Found& found);
  [[nodiscard]] Status write(const std::string& path) const;

  using State = MemberStatus::State;
  struct Peer {
    NodeId node;
    bool heard = false;  // on the link that is up now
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
  NodeId known_newer_by_;  // another member remembers newer data of this node; 0: nobody does
  bool led_without_us_ = false;
  std::vector<Peer> peers_;
  Nanos heard_at_ = 0;  // a leader
  Nanos report_again_at_ = 0;
  raft::Incarnation voted_for_;  // to whom the vote of the term went, as far as this process knows
  Nanos waiting_since_ = 0;
  Nanos log_waiting_at_ = 0;
};

}  // namespace esc::replica
