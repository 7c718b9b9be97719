#include "membership.h"

#include <algorithm>
#include <utility>

#include "../log/checkpoint_format.h"
#include "../paths.h"
#include "../raft_group_state.h"
#include "../snapshot/snapshot_messages.h"
#include "esc/base/byte_codec.h"
#include "esc/base/fields.h"
#include "peers.h"

namespace esc::replica {
namespace {

constexpr Nanos kFirstWord = 2 * kSecond;  // delay before the node first logs that it is waiting
constexpr Nanos kNextWord = 10 * kSecond;
constexpr Nanos kSilence = kSecond;
constexpr Nanos kRemindEvery = 50 * kMillisecond;

// Responses count toward a quorum, so their sender's incarnation must be checked. Requests do not.
bool is_response(const raft::Message& message) {
  return std::holds_alternative<raft::AppendReply>(message.payload) ||
         std::holds_alternative<raft::HeartbeatReply>(message.payload) ||
         std::holds_alternative<raft::VoteReply>(message.payload) ||
         std::holds_alternative<raft::SnapshotFailed>(message.payload);
}

bool is_from_leader(const raft::Message& message) {
  return std::holds_alternative<raft::AppendEntries>(message.payload) ||
         std::holds_alternative<raft::Heartbeat>(message.payload) ||
         std::holds_alternative<raft::InstallSnapshot>(message.payload);
}

// Returns true if the state proves that the Raft group was already bootstrapped.
bool knows_history(MemberStatus::State state) {
  return state == MemberStatus::State::member || state == MemberStatus::State::lost;
}

// The rejected node's counterpart of the line that the leader writes in Admission.
void log_foreign_data(const RaftGroupContext& context) {
  context.logger.error(
      "member_refused",
      {{"group", context.options.id},
       {"node", context.options.node},
       {"cause",
        "this node's data has a different Raft membership than the other nodes, so it predates a forced "
        "reconfiguration or belongs to another cluster"},
       {"fix", "correct data_dir, or back up the data directory and start this node with an empty one"}});
}

// Returns the cause and the fix for a replica that has no members.
std::pair<std::string_view, std::string_view> explain_wait(const RaftGroupOptions& options,
                                                           bool bootstrapped) {
  if (bootstrapped) {
    return {
        "this node has a new data directory and waits for the existing cluster to add it as a learner",
        "check with esctl cluster status that a leader and a majority of the existing members are up; look "
        "for member_* messages in the leader's server log"};
  }
  if (!options.members.voters.empty()) {
    return {"a new cluster bootstraps when all nodes in cluster.nodes are connected",
            "start the missing nodes; look for peer_* messages in their server logs"};
  }
  if (options.peers.size() >= raft::kVotersMax) {
    return {
        "there are more than seven nodes and no replication factor, so this node can only join an existing "
        "cluster",
        "start the cluster's nodes and run esctl node add; for a new cluster, set "
        "topics.default_replication_factor"};
  }
  return {"cluster.join is set, so this node waits until it is added to the cluster",
          "start the cluster's nodes and run esctl node add; look for peer_* messages in the server log"};
}

bool empty_start_is_requested(io::Files& files, const std::string& path) {
  const auto bytes = io::read_whole_file(files, path, kIncarnationFileBytesMax);
  if (!bytes) return false;
  const auto file = decode_incarnation_file(*bytes, path);
  return file && file->reconfiguration.starts_empty;
}

}  // namespace

void encode(const MemberStatus& status, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  writer.number(static_cast<std::uint8_t>(status.state));
  encode_configuration(status.members, writer);
  write_fields(writer, status.starts, status.remembered);
}

std::optional<MemberStatus> decode_member_status(ByteView bytes) {
  ByteReader reader(bytes);
  const auto state = reader.number<std::uint8_t>();
  const auto members = decode_configuration(reader);
  if (!members || state > static_cast<std::uint8_t>(MemberStatus::State::lost)) return std::nullopt;
  MemberStatus status{.state = static_cast<MemberStatus::State>(state), .members = *members};
  read_into(reader, status.starts, status.remembered);
  return reader.at_end() && status.starts.size() <= kStartsMax ? std::optional(status) : std::nullopt;
}

Membership::Membership(RaftGroupState& group, const std::unique_ptr<Peers>& peers)
    : group_(group), links_(peers), saver_(group.context.env.disk), starts_(group.context) {
  set_peers();
}

void Membership::set_peers() {
  const std::vector<peer::PeerAddress>& wanted = group_.context.options.peers;
  std::erase_if(peers_, [&](const Peer& peer) {
    return std::ranges::find(wanted, peer.node, &peer::PeerAddress::node) == wanted.end();
  });
  for (const peer::PeerAddress& peer : wanted) {
    if (peer.node != group_.context.options.node && find(peer.node) == nullptr)
      peers_.push_back({.node = peer.node, .status = {}});
  }
}

bool Membership::set_initial_voters(const raft::Configuration& members) {
  if (state() != State::blank || group_.context.options.members == members) return false;
  group_.context.options.members = members;
  notify_all();
  advance();
  return true;
}

Status Membership::open(const Found& found) {
  if (Status status = starts_.open(); !status) return status;
  const std::string path = incarnation_path(group_.context.options.data_directory);
  io::Files& files = group_.context.env.files;
  auto exists = files.exists(path);
  if (!exists) return std::unexpected(std::move(exists.error()));
  const bool is_injected = group_.context.is_injected(InjectedBug::damage_keeps_incarnation);
  // `--start-empty` creates no WAL for a replica that was still awaited.
  if (*exists && (!found.log_created || is_injected || empty_start_is_requested(files, path))) {
    auto bytes = io::read_whole_file(files, path, kIncarnationFileBytesMax);
    if (!bytes) return std::unexpected(std::move(bytes.error()));
    auto decoded = decode_incarnation_file(*bytes, path);
    if (decoded) {
      file_ = *decoded;
      return file_.reconfiguration.state == ForcedReconfiguration::State::wanted
                 ? apply_reconfiguration(path, found)
                 : Status();
    }
    if (!found.blank) return std::unexpected(std::move(decoded.error()));
  } else if (!found.blank) {
    if (!*exists && group_.context.options.began_alone && found.anonymous)
      return apply_reconfiguration(path, found);
    return fail(
        *exists ? Errc::invalid_argument : Errc::corruption,
        path +
            (*exists ? " is older than the WAL"
                     : " is missing. The file identifies the cluster member that owns this directory") +
            "; restore it from a backup, or resynchronize this replica from its peers");
  }
  // No member can depend on this empty replica. Any earlier votes belong to the previous incarnation.
  file_.lost = found.quarantined || *exists;
  file_.incarnation = draw_incarnation(group_.context.env.prng);
  group_.context.logger.info("group_incarnation",
                             {{"group", group_.context.options.id},
                              {"incarnation", file_.incarnation},
                              {"why", found.quarantined ? "the previous data was quarantined"
                                      : *exists         ? "the WAL directory is new"
                                                        : "the directory is new"}});
  return write(path);
}

Status Membership::write(const std::string& path) const {
  std::vector<std::byte> contents;
  encode_incarnation_file(file_, contents);
  return io::write_file_atomically(group_.context.env.files, path, contents);
}

Status Membership::apply_reconfiguration(const std::string& path, const Found& found) {
  const bool forced = file_.reconfiguration.state == ForcedReconfiguration::State::wanted;
  const Term term = std::max(found.term, file_.reconfiguration.term);
  if (found.blank && !file_.reconfiguration.starts_empty) {
    return fail(Errc::invalid_argument,
                path + " marks this node as the sole voter of Raft group " +
                    std::to_string(group_.context.options.id.value()) +
                    ", but the node has no data for it; restore the checkpoint and WAL directories");
  }
  file_ = {.incarnation = draw_incarnation(group_.context.env.prng), .pledged = {}, .bootstrapped = true};
  file_.pledged.voters.push_back(group_.context.options.node);
  file_.pledged.set_incarnation(group_.context.options.node, file_.incarnation);
  file_.reconfiguration = {ForcedReconfiguration::State::taken, found.last_index,
                           forced ? Term(term.value() + ForcedReconfiguration::kTermsSkipped) : term};
  group_.context.logger.warn(
      "group_goes_on_alone",
      {{"group", group_.context.options.id},
       {"incarnation", file_.incarnation},
       {"last_index", found.last_index},
       {"cause", forced ? "escd --force-sole-voter removed the other members"
                        : "a single node is becoming the first member of a cluster"},
       {"next", "the other nodes in cluster.nodes can join if their data directories are empty"}});
  return write(path);
}

bool Membership::heard(NodeId node) const {
  const Peer* const peer = find(node);
  return peer != nullptr && peer->heard;
}

bool Membership::is_foreign(NodeId node) const {
  const Peer* const peer = find(node);
  if (peer == nullptr || peer->status.state != State::member || peer->status.members.incarnations.empty())
    return false;
  return std::ranges::none_of(peer->status.members.incarnations, [&](const raft::MemberIncarnation& theirs) {
    return group_.log.core().configuration().incarnation_of(theirs.node) == theirs.incarnation;
  });
}

raft::Configuration Membership::base() const {
  return file_.bootstrapped ? file_.pledged : raft::Configuration{};
}

// --- status exchange ---

Membership::State Membership::state() const {
  const raft::Core& core = group_.log.core();
  if (file_.bootstrapped || core.term() > Term(0) || core.last_index() > Index(0)) return State::member;
  if (file_.lost) return State::lost;
  return file_.pledged.voters.empty() ? State::blank : State::pledged;
}

bool Membership::group_has_started() const {
  const auto knows = [](const Peer& peer) { return peer.heard && knows_history(peer.status.state); };
  return knows_history(state()) || std::ranges::any_of(peers_, knows);
}

// Returns the configured voters with their incarnations, or an empty configuration until all have reported.
raft::Configuration Membership::view() const {
  const raft::Configuration& configured = group_.context.options.members;
  raft::Configuration members;
  if (!configured.is_voter(group_.context.options.node)) return members;
  // With more nodes than voters, any other node may have the only data of the Raft group.
  const auto may_have_data = [](const Peer& peer) { return !peer.heard || knows_history(peer.status.state); };
  if (peers_.size() >= raft::kVotersMax && std::ranges::any_of(peers_, may_have_data) &&
      !group_.context.is_injected(InjectedBug::bootstrap_by_seven_nodes))
    return members;
  members.voters = configured.voters;
  for (const NodeId voter : configured.voters) {
    raft::Incarnation incarnation = file_.incarnation;
    if (voter != group_.context.options.node) {
      const Peer* const peer = find(voter);
      if (peer == nullptr || !peer->heard || knows_history(peer->status.state)) return {};
      incarnation = links_->incarnation(voter);
    }
    if (incarnation == raft::Incarnation(0)) return {};
    members.set_incarnation(voter, incarnation);
  }
  return members;
}

MemberStatus Membership::status() const {
  const raft::Configuration& members = group_.log.core().configuration();
  switch (state()) {
    case State::blank: return {State::blank, view()};
    case State::pledged: return {State::pledged, file_.pledged};
    case State::member: return {State::member, members.voters.empty() ? group_.copied_members : members};
    case State::lost: return {State::lost, {}};
  }
  ESC_UNREACHABLE("state");
}

Membership::Peer* Membership::find(NodeId node) {
  const auto found = std::ranges::find(peers_, node, &Peer::node);
  return found == peers_.end() ? nullptr : &*found;
}

const Membership::Peer* Membership::find(NodeId node) const {
  const auto found = std::ranges::find(peers_, node, &Peer::node);
  return found == peers_.end() ? nullptr : &*found;
}

void Membership::on_link_up(NodeId node) {
  if (Peer* const peer = find(node)) {
    peer->heard = false;
    peer->to_report = true;
  }
}

void Membership::on_link_down(NodeId node) {
  Peer* const peer = find(node);
  if (peer == nullptr) return;
  peer->heard = peer->to_report = false;
  if (state() == State::blank) notify_all();  // the view has become incomplete
}

void Membership::on_status(NodeId from, ByteView payload) {
  Peer* const peer = find(from);
  const auto status = decode_member_status(payload);
  if (peer == nullptr || !status) return;
  const MemberStatus before = this->status();
  peer->heard = true;
  peer->status = *status;
  compare_starts(*peer);
  report_missing_data(*peer);
  advance();
  const MemberStatus after = this->status();
  if (after.state != before.state || !(after.members == before.members)) notify_all();
}

void Membership::compare_starts(const Peer& peer) {
  starts_.remember(peer.node, links_->incarnation(peer.node), peer.status.starts);
  if (known_newer_by_ != NodeId(0) || !starts_.lack(peer.status.remembered)) return;
  known_newer_by_ = peer.node;
  group_.log.set_electable(false);
  group_.context.logger.error(
      "group_data_old",
      {{"group", group_.context.options.id},
       {"known_by", peer.node},
       {"cause",
        "a peer has seen newer data from this node, so this node was restored from an older backup or "
        "machine snapshot"},
       {"next", "when another node leads the Raft group, this node quarantines its data and resynchronizes"},
       {"fix",
        "start the other nodes; if their data is permanently lost, run escd --force-sole-voter on the node "
        "with the newest copy"}});
}

// An unmounted volume looks like a new disk, and resynchronizing could fill the underlying file system.
void Membership::report_missing_data(const Peer& peer) {
  const RaftGroupOptions& options = group_.context.options;
  const raft::Incarnation known = peer.status.members.incarnation_of(options.node);
  // One warning per node is enough. If a Raft group is not on all nodes, this node may lack Raft group 0.
  const bool warns =
      options.id == RaftGroupId(0) || peer.status.members.incarnations.size() <= options.peers.size();
  if (missing_reported_ || !warns || state() != State::blank || peer.status.state != State::member ||
      known == raft::Incarnation(0) || known == file_.incarnation)
    return;
  missing_reported_ = true;
  group_.context.logger.warn("node_data_missing",
                             {{"directory", std::string_view(options.data_directory)},
                              {"known_by", peer.node},
                              {"cause", "this node had data before, but its data directory is empty"},
                              {"next", "this node resynchronizes from the other nodes"},
                              {"fix",
                               "no action is needed if the disk was replaced; otherwise stop this node, "
                               "mount the disk that has its data, and start it again"}});
}

void Membership::distrust(NodeId peer) {
  starts_.distrust(peer, links_->incarnation(peer));
  if (Peer* const known = find(peer)) known->to_report = true;
}

// Quarantines rolled-back data, but only once a leader exists. Until then, this may be the only surviving
// copy, so the replica keeps it without participating.
std::uint32_t Membership::leave_old_data() {
  const bool leads = group_.log.core().is_leader();
  if (known_newer_by_ == NodeId(0) || (!led_without_us_ && !leads)) return 0;
  const std::string what =
      "this node's data of Raft group " + std::to_string(group_.context.options.id.value()) +
      " is older than the data that node " + std::to_string(known_newer_by_.value()) +
      " has seen from it, so this node was restored from an older backup or machine snapshot";
  if (leads) {
    group_.context.fail(what +
                        ". This node led the Raft group before it detected that, so records acknowledged "
                        "before and after the restore may conflict. The node stops and keeps its data");
  } else {
    group_.context.leave_damaged(what);
  }
  return 1;
}

// Returns true if every other voter has reported the same `members`, or has promised them if `pledged` is
// set.
bool Membership::all_agree(const raft::Configuration& members, bool pledged) const {
  return std::ranges::all_of(members.voters, [&](NodeId voter) {
    if (voter == group_.context.options.node) return true;
    const Peer* const peer = find(voter);
    if (peer == nullptr || !peer->heard) return false;
    if (links_->incarnation(voter) != members.incarnation_of(voter)) return false;
    if (peer->status.state == State::member) return pledged;
    if (peer->status.state == State::lost) return false;
    if (pledged && peer->status.state != State::pledged) return false;
    return peer->status.members == members;
  });
}

void Membership::advance() {
  if (!saver_.idle() || group_.context.failed || group_.context.shutting_down) return;
  if (group_.context.is_injected(InjectedBug::blank_disk_is_member)) return;
  if (state() == State::blank) {
    const raft::Configuration members = view();
    if (members.voters.empty() || !all_agree(members, false)) return;
    save(members, false);
  } else if (state() == State::pledged && all_agree(file_.pledged, true)) {
    save(file_.pledged, true);
  } else if (group_.context.is_injected(InjectedBug::moved_replica_bootstraps) && state() == State::lost &&
             links_->placement().moving()) {
    raft::Configuration alone;
    alone.voters.push_back(group_.context.options.node);
    alone.set_incarnation(group_.context.options.node, file_.incarnation);
    save(alone, true);
  }
}

void Membership::save(const raft::Configuration& pledged, bool bootstrapped) {
  saving_ = {.incarnation = file_.incarnation,
             .pledged = pledged,
             .lost = file_.lost,
             .bootstrapped = bootstrapped,
             .reconfiguration = file_.reconfiguration};
  saver_.contents().clear();
  encode_incarnation_file(saving_, saver_.contents());
  saver_.save(
      group_.context.options.data_directory, kIncarnationFile,
      [](void* context, Errc code) { static_cast<Membership*>(context)->on_saved(code); }, this);
}

void Membership::on_saved(Errc code) {
  // No peer has heard of the new state. The other Raft groups keep serving, and do_work() retries.
  if (group_.context.failed || code == Errc::no_space) return;
  if (code != Errc::ok) {
    group_.context.fail("writing " + incarnation_path(group_.context.options.data_directory) + " failed (" +
                        std::string(to_string(code)) + "); check the device, then restart");
    return;
  }
  const bool bootstraps = saving_.bootstrapped && !file_.bootstrapped;
  file_ = saving_;
  if (bootstraps) group_.log.found(file_.pledged);
  notify_all();
  advance();
}

void Membership::notify_all() {
  for (Peer& peer : peers_) peer.to_report = true;
}

std::uint32_t Membership::notify() {
  if (!starts_.ready()) return 0;
  std::uint32_t work = 0;
  for (Peer& peer : peers_) {
    peer.to_report = peer.to_report && links_->up(peer.node);  // on_link_up() sets it again
    if (!peer.to_report) continue;
    std::vector<std::byte> payload;
    MemberStatus said = status();
    said.starts = starts_.own();
    said.remembered = starts_.of(peer.node, links_->incarnation(peer.node));
    encode(said, payload);
    if (!links_->queue_service(peer.node, {kMemberStatus, 0}, payload)) continue;
    peer.to_report = false;
    peer.reported_at = group_.context.now;
    ++work;
  }
  return work;
}

// --- filtering Raft messages ---

bool Membership::admits(const raft::Message& message) {
  if (group_.context.is_injected(InjectedBug::blank_disk_is_member)) return true;
  // Wait for the peer's status, which reveals whether the local data was rolled back.
  if (!heard(message.from)) return false;
  if (known_newer_by_ != NodeId(0)) {
    led_without_us_ = led_without_us_ || is_from_leader(message);
    return false;
  }
  const raft::Core& core = group_.log.core();
  const bool is_injected = group_.context.is_injected(InjectedBug::incarnation_ignored);
  const raft::Incarnation sender(links_->incarnation(message.from));
  // Accept responses only from members. Requests are safe, because their sender still needs a majority.
  if (is_response(message)) return is_injected || core.configuration().incarnation_of(message.from) == sender;
  if (state() == State::pledged) {
    // A Raft request proves that bootstrap is complete. Persist that first; the sender will retry.
    if (saver_.idle()) save(file_.pledged, true);
    return false;
  }
  // Also drop messages while the bootstrap state is being saved.
  if (!saver_.idle()) return false;
  // A vote stores only a node id, so do not grant it again to another incarnation of that node.
  const auto* request = std::get_if<raft::VoteRequest>(&message.payload);
  const bool given = request != nullptr && !request->pre_vote && message.term == core.term() &&
                     core.hard_state().vote == message.from;
  return !given || voted_for_ == sender;
}

bool Membership::matches_configuration() const {
  if (group_.context.is_injected(InjectedBug::blank_disk_is_member)) return true;
  const raft::Configuration& members = group_.log.core().configuration();
  return known_newer_by_ == NodeId(0) &&
         members.incarnation_of(group_.context.options.node) == file_.incarnation;
}

void Membership::seen(const raft::Message& message) {
  const auto* request = std::get_if<raft::VoteRequest>(&message.payload);
  if (request == nullptr && !is_response(message)) heard_at_ = group_.context.now;
  if (request == nullptr || request->pre_vote) return;
  const raft::HardState& given = group_.log.core().hard_state();
  if (given.term == message.term && given.vote == message.from)
    voted_for_ = links_->incarnation(message.from);
}

bool Membership::is_for_peer(const raft::Message& message) const {
  const RaftGroupContext& context = group_.context;
  if (is_response(message) || context.is_injected(InjectedBug::incarnation_ignored) ||
      context.is_injected(InjectedBug::blank_disk_is_member))
    return true;
  const raft::Incarnation meant = group_.log.core().configuration().incarnation_of(message.to);
  return links_->incarnation(message.to) == meant;
}

void Membership::remind(NodeId node) {
  Peer* const peer = find(node);
  if (peer != nullptr && group_.context.now - peer->reported_at >= kRemindEvery) peer->to_report = true;
}

// --- periodic work ---

std::uint32_t Membership::do_work(Nanos now) {
  // Keep sending while there is no leader. Only a send detects a dead connection, which blocks a new one.
  if (!group_.log.core().is_leader() && now - heard_at_ > kSilence && now >= report_again_at_) {
    report_again_at_ = now + kSilence;
    notify_all();
    advance();
  }
  // For the same reason, the leader sends its status to nonmembers, which receive no heartbeats.
  if (group_.log.core().is_leader() && now >= report_again_at_) {
    report_again_at_ = now + kSilence;
    for (Peer& peer : peers_)
      peer.to_report = peer.to_report || !group_.log.core().configuration().contains(peer.node);
  }
  if (starts_.take_renewal()) notify_all();
  // Renew only while a peer is connected, or a VM restored from a snapshot could hide its rollback.
  const bool heard = known_newer_by_ == NodeId(0) && std::ranges::any_of(peers_, &Peer::heard);
  const std::uint32_t work = leave_old_data() + starts_.do_work(now, heard) + notify();
  if (group_.context.failed) return work;
  // A replica that copies its first snapshot has a leader, but no configuration yet.
  const raft::Core& core = group_.log.core();
  const bool waits = state() != State::member ||
                     (core.leader() == NodeId(0) &&
                      (core.configuration().voters.empty() || majority_lost() || majority_foreign()));
  // A new node deletes the replicas that are not placed on it.
  if (!waits || !links_->placement().includes(group_.context.options.node)) {
    waiting_since_ = 0;
  } else if (waiting_since_ == 0) {
    waiting_since_ = now;
    log_waiting_at_ = now + kFirstWord;
  } else if (now >= log_waiting_at_) {
    log_waiting(now);
  }
  return work;
}

// Returns true if a majority of the voters is known to have lost its data.
bool Membership::majority_lost() const {
  // A joining node knows no voters until it is admitted.
  const raft::Configuration& known = group_.log.core().configuration();
  const auto lost = std::ranges::count_if(peers_, [&known](const Peer& peer) {
    return peer.heard && peer.status.state == State::lost &&
           (known.voters.empty() || known.is_voter(peer.node));
  });
  const std::size_t all = static_cast<std::size_t>(lost) + (state() == State::lost ? 1 : 0);
  const std::size_t voters = group_.expected_voters().size();
  return voters > 0 && 2 * all > voters;
}

// Returns true if a majority of the voters has data from an unrelated history.
bool Membership::majority_foreign() const {
  const auto& voters = group_.log.core().configuration().voters;
  const auto foreign =
      std::ranges::count_if(voters, [this](NodeId voter) { return heard(voter) && is_foreign(voter); });
  return 2 * static_cast<std::size_t>(foreign) > voters.size();
}

void Membership::log_waiting(Nanos now) {
  log_waiting_at_ = now + kNextWord;
  if (majority_foreign()) return log_foreign_data(group_.context);
  std::string what;
  bool bootstrapped = false;
  for (const Peer& peer : peers_) {
    if (!links_->up(peer.node) && !links_->placement().includes(peer.node)) continue;
    if (!what.empty()) what += "; ";
    what += "node " + std::to_string(peer.node.value()) + ": " + waits_for(peer);
    bootstrapped = bootstrapped || (peer.heard && peer.status.state == State::member);
  }
  bootstrapped = bootstrapped || state() == State::lost;
  if (majority_lost()) {
    return group_.context.logger.error(
        "group_stopped", {{"group", group_.context.options.id},
                          {"what", std::string_view(what)},
                          {"cause",
                           "too many nodes have lost the data of this Raft group; it stays unavailable until "
                           "a majority of its voters runs with intact data"},
                          {"fix",
                           "start the nodes that still have data, or restore a node from a backup. Keep "
                           "every group-*.damaged-* directory, because it may hold the only copy of "
                           "acknowledged records. Only if the cluster has never served clients, stop all "
                           "nodes and remove this Raft group's directories on each"}});
  }
  const RaftGroupOptions& options = group_.context.options;
  const auto gone = std::ranges::find_if(
      file_.pledged.voters, [&](NodeId voter) { return voter != options.node && find(voter) == nullptr; });
  if (!bootstrapped && gone != file_.pledged.voters.end()) {
    const std::string cause =
        "node " + std::to_string(gone->value()) +
        " was removed during the bootstrap of this Raft group, which cannot finish without it";
    const std::string fix =
        "the Raft group has no data yet; on each node that logs this message, one at a time, stop escd, "
        "remove its directory group-" +
        std::to_string(options.id.value()) + ", and start escd again";
    return group_.context.logger.warn("group_waits", {{"group", options.id},
                                                      {"seconds", (now - waiting_since_) / kSecond},
                                                      {"what", std::string_view(what)},
                                                      {"cause", std::string_view(cause)},
                                                      {"fix", std::string_view(fix)}});
  }
  if (!bootstrapped && options.groups != 0 && options.id >= RaftGroupId(options.groups)) {
    return group_.context.logger.info(
        "group_waits", {{"group", options.id},
                        {"seconds", (now - waiting_since_) / kSecond},
                        {"what", std::string_view(what)},
                        {"cause", "an added Raft group starts when every node has opened it"},
                        {"fix", "run esctl cluster raft-groups to see which nodes have not opened it"}});
  }
  const auto [cause, fix] = explain_wait(options, bootstrapped);
  group_.context.logger.warn("group_waits", {{"group", options.id},
                                             {"seconds", (now - waiting_since_) / kSecond},
                                             {"what", std::string_view(what)},
                                             {"cause", cause},
                                             {"fix", fix}});
}

std::string Membership::waits_for(const Peer& peer) const {
  if (!links_->up(peer.node)) return "not connected";
  if (!peer.heard) return "has not sent its status yet";
  switch (peer.status.state) {
    case State::member: {
      const bool known = peer.status.members.incarnation_of(group_.context.options.node) == file_.incarnation;
      return known ? "lists this node as a member" : "is a member and does not list this node";
    }
    case State::pledged:
      return peer.status.members.incarnation_of(group_.context.options.node) == file_.incarnation
                 ? "is ready"
                 : "began to bootstrap with an earlier data directory of this node (if the cluster has never "
                   "served clients, stop all nodes and remove this Raft group's directory on each)";
    case State::lost: return "has also lost its data";
    case State::blank:
      if (peer.status.members.voters.empty()) return "is also waiting for other nodes";
      return peer.status.members == view() ? "is ready" : "has a different list of voters or incarnations";
  }
  ESC_UNREACHABLE("state");
}

}  // namespace esc::replica
