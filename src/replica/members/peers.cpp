#include "peers.h"

#include <algorithm>
#include <string>

#include "../log/checkpoint_format.h"
#include "../log/readable.h"
#include "../raft_group_parts.h"
#include "../snapshot/snapshot_fetch.h"
#include "../snapshot/snapshot_messages.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

// How long a send to a slow peer may pin the oldest frame of a full ring.
constexpr Nanos kSlowSendWhenCrowded = 100 * kMillisecond;

// Returns true if the payload contains exactly the announced entries and this release can read them all.
bool announces(const raft::AppendEntries& append, ByteView payload, FeatureLevel level_max) {
  logfmt::EntryReader reader(payload);
  std::uint64_t next = append.prev_index.value() + 1;
  while (const auto entry = reader.next()) {
    if (entry->header.index != next++ || !readable(*entry, level_max)) return false;
    if ((entry->header.kind == logfmt::EntryKind::configuration) != append.configuration.has_value())
      return false;
    if (entry->header.kind == logfmt::EntryKind::batch && !wire::BatchView::parse(entry->body)) return false;
  }
  return !reader.malformed() && next == append.prev_index.value() + 1 + append.count;
}

// Returns the error message for the first unreadable entry, or an empty string if there is none.
std::string unreadable(ByteView payload, RaftGroupId group, FeatureLevel level_max) {
  logfmt::EntryReader reader(payload);
  while (const auto entry = reader.next()) {
    if (!readable(*entry, level_max)) return rejection_of(*entry, group, level_max);
  }
  return {};
}

// Completes the header's member list with the incarnations in the entry. Returns false if the lists differ.
bool complete(raft::AppendEntries& append, ByteView payload) {
  logfmt::EntryReader entries(payload);
  const auto entry = entries.next();
  if (!entry) return false;
  ByteReader reader(entry->body);
  const auto members = decode_configuration(reader);
  if (!members || !(members->voters == append.configuration->voters) ||
      !(members->learners == append.configuration->learners))
    return false;
  append.configuration = *members;
  return true;
}

}  // namespace

peer::LinkOptions shared_link_options(const RaftGroupOptions& options) {
  peer::LinkOptions links;
  links.cluster_id = options.cluster_id;
  links.cluster_name = options.cluster_name;
  links.self = options.node;
  links.groups = options.groups;
  links.secret = options.cluster_secret;
  links.previous_secret = options.previous_cluster_secret;
  links.version_max = options.level_max.value();
  return links;
}

Peers::Peers(RaftGroupParts& parts)
    : parts_(parts),
      configured_(parts.context.options.peers),
      leader_heard_at_(parts.context.env.clock.now()) {
  const RaftGroupContext& context = parts.context;
  peer::LinkOptions options = shared_link_options(context.options);
  options.group = context.options.id;
  options.incarnation = parts.membership->incarnation().value();
  options.settled = [&parts] { return parts.membership->is_member(); };
  options.version_min = context.level.value();
  options.payload_bytes_max = own_message_bytes_max();
  options.datagram_path = context.options.datagram_path;
  links_ = std::make_unique<peer::Links>(context.env, context.logger, options,
                                         static_cast<peer::LinkHandler&>(*this));
  links_->set_peers(configured_, {});
}

// --- receiving ---

bool Peers::ending() const {
  return parts_.context.failed || parts_.context.shutting_down;
}

// Only the leader's link gets ring memory. Leadership::change() and take() end its use before other appends.
std::byte* Peers::payload_memory(const raft::Message& message, std::uint32_t bytes) {
  const raft::Core& core = parts_.log.core();
  if (ending() || message.from != core.leader() || message.term != core.term()) return nullptr;
  vacate_ring();
  return parts_.log.memory_for(bytes);
}

void Peers::on_message(const raft::Message& message, ByteView payload) {
  if (ending() || !parts_.membership->admits(message)) return;
  const auto* append = std::get_if<raft::AppendEntries>(&message.payload);
  const bool ahead = append != nullptr && append->count > 0 && payload.empty();
  if (!ahead) return take(message, payload);
  payload = long_entries_.of(message.from, *append);
  if (payload.empty()) return;  // the leader will resend it
  take(message, payload);
  long_entries_.drop();
}

// Entries that do not fit are dropped, and the leader resends them when heartbeats reveal the loss. The
// receive window makes this rare.
void Peers::take(const raft::Message& message, ByteView payload) {
  const RaftGroupOptions& options = parts_.context.options;
  const auto* append = std::get_if<raft::AppendEntries>(&message.payload);
  if (append != nullptr) {
    vacate_ring();
    if (!announces(*append, payload, options.level_max)) {
      if (const std::string why = unreadable(payload, options.id, options.level_max); !why.empty())
        return parts_.context.fail(why);
      return links_->close(message.from, "the received entries do not match the message header");
    }
    if (append->count > 0 &&
        !parts_.log.room_for(payload, append->count, append->entries_term, message.term)) {
      ++parts_.context.stats.appends_dropped;
      return take_head(message);
    }
  }
  if (append == nullptr || !append->configuration) {
    parts_.log.receive(message, payload);
    return parts_.membership->seen(message);
  }
  raft::Message completed = message;
  if (!complete(std::get<raft::AppendEntries>(completed.payload), payload))
    return links_->close(message.from, "the received member list does not match the message header");
  parts_.log.receive(completed, payload);
}

// Processes only the header of a message whose entries do not fit. The header may commit the earlier entries
// that fill the ring, which is the only way to free space.
void Peers::take_head(const raft::Message& message) {
  const auto& append = std::get<raft::AppendEntries>(message.payload);
  if (std::min(append.commit, append.prev_index) <= parts_.log.core().commit_index()) return;
  raft::Message head = message;
  auto& without_entries = std::get<raft::AppendEntries>(head.payload);
  without_entries.count = 0;
  without_entries.bytes = 0;
  without_entries.configuration.reset();
  parts_.log.receive(head, {});
}

void Peers::on_service(NodeId from, peer::Service service, ByteView payload) {
  if (ending()) return;
  SnapshotFetch* const fetch = parts_.snapshots.fetch();
  switch (service.kind) {
    case kLeadRequest: return parts_.repair->on_request(from, service.tag);
    case kMemberStatus: return parts_.membership->on_status(from, payload);
    case kMemberClock: return parts_.timekeeper.on_report(from, payload);
    case kSplitPrepared:
      return parts_.splitter.on_prepared(from, RaftGroupId(static_cast<std::uint32_t>(service.tag)));
    case kPayloadPart: return long_entries_.add(from, payload);
    case kCopyLimitsRequest: return parts_.source->on_limits_request(from);
    case kCopyLimits: return parts_.snapshots.throttle().on_limits(payload);
    case kSnapshotStateRequest: return parts_.source->on_state_request(from, service.tag, payload);
    case kSnapshotRecordsRequest: return parts_.source->on_records_request(from, service.tag, payload);
    case kSnapshotIdsRequest: return parts_.source->on_ids_request(from, service.tag, payload);
    case kSnapshotIds:
      if (fetch != nullptr) fetch->on_ids(payload, service.tag);
      return;
    case kSnapshotState:
      if (fetch != nullptr) fetch->on_state(payload, service.tag);
      return;
    case kSnapshotRecords:
      if (fetch != nullptr) fetch->on_records(payload, service.tag);
      return;
    default: break;
  }
  if (service.kind >= kFirstKindAbove)
    parts_.context.listener.on_service(parts_.context.options.id, from, service, payload);
}

// A sender is never destroyed, because the kernel may still read its buffers.
void Peers::on_link_up(NodeId peer) {
  if (sender(peer) == nullptr)
    senders_.push_back(std::make_unique<PeerSender>(peer, own_message_bytes_max()));
  sender(peer)->link_up(links_->payload_bytes_max(peer));
  if (ending()) return;
  parts_.membership->on_link_up(peer);
  parts_.timekeeper.on_link_up(peer);
  parts_.log.peer_connected(peer);
}

void Peers::on_link_down(NodeId peer, Errc) {
  if (PeerSender* to = sender(peer)) to->link_down();
  long_entries_.drop();
  parts_.context.clock.forget(peer);
  if (SnapshotFetch* const fetch = parts_.snapshots.fetch()) fetch->on_link_down();
  if (ending()) return;
  parts_.membership->on_link_down(peer);
  parts_.log.peer_unreachable(peer);
}

void Peers::on_sent(NodeId peer) {
  if (PeerSender* to = sender(peer)) to->sent();
}

bool Peers::on_sent_may_wait(NodeId peer) {
  const PeerSender* const to = sender(peer);
  return to != nullptr && !to->awaits_sent();
}

void Peers::on_link_doubted(NodeId peer) {
  parts_.membership->remind(peer);
}

bool Peers::on_other_group_count(std::uint16_t groups) {
  return parts_.context.owner.on_other_group_count(groups);
}

// --- sending ---

void Peers::send(const raft::Message& message) {
  PeerSender* const to = sender(message.to);
  if (to == nullptr) return;
  if (parts_.membership->is_for_peer(message)) {
    senders_idle_ = false;
    to->queue(with_window(message));
  } else {
    parts_.membership->remind(message.to);
  }
}

// A follower with a full disk cannot promise memory, because it may first need an entry that deletes data.
// During a snapshot fetch, the follower applies no entries and therefore frees none.
raft::Window Peers::window() {
  raft::Window current = parts_.log.window();
  current.freeing = current.freeing && !parts_.disk_full() && !parts_.snapshots.holds_state();
  return current;
}

// Adds the receive window and the write time if the message is a reply to the leader.
raft::Message Peers::with_window(raft::Message message) {
  if (message.to != parts_.log.core().leader()) return message;
  const auto add_to = [this](auto* reply) {
    if (reply != nullptr) frees_room_ = reply->window.emplace(window()).freeing;
  };
  auto* const append_reply = std::get_if<raft::AppendReply>(&message.payload);
  if (append_reply != nullptr)
    append_reply->write_us = static_cast<std::uint32_t>(parts_.log.timing().last_write / kMicrosecond);
  add_to(append_reply);
  add_to(std::get_if<raft::HeartbeatReply>(&message.payload));
  return message;
}

void Peers::report_freed_room() {
  if (!frees_room_ || (!parts_.log.core().is_leader() && window().freeing)) return;
  frees_room_ = false;
  parts_.log.report_progress();
}

bool Peers::queue_service(NodeId to, peer::Service service, ByteView payload) {
  PeerSender* const link = sender(to);
  senders_idle_ = false;
  return link != nullptr && up(to) && link->queue_service(service, payload);
}

PeerSender* Peers::sender(NodeId peer) {
  for (const auto& candidate : senders_) {
    if (candidate->peer() == peer) return candidate.get();
  }
  return nullptr;
}

Nanos Peers::sent_at(NodeId to, Index index) {
  const PeerSender* const link = sender(to);
  return link == nullptr ? 0 : link->sent_times().time_of(index);
}

void Peers::forget_entries() {
  for (const auto& to : senders_) to->forget_entries();
}

std::uint64_t Peers::pinned_frame() const {
  std::uint64_t oldest = UINT64_MAX;
  for (const auto& to : senders_) oldest = std::min(oldest, to->pinned_frame());
  return oldest;
}

std::uint32_t Peers::message_bytes_max(NodeId to) const {
  return links_->payload_bytes_max(to);
}

std::uint32_t Peers::own_message_bytes_max() const {
  const std::uint64_t frame = parts_.ring.frame_bytes_max();
  return static_cast<std::uint32_t>(
      align_up(frame + std::min<std::uint64_t>(64 * kKiB, frame / 2), kBlockBytes));
}

std::uint32_t Peers::do_work(Nanos now) {
  report_freed_room();
  const std::uint32_t work = senders_idle_ ? 0 : flush_senders(now);
  drop_slow_link(now);
  return work + links_->do_work(now);
}

std::uint32_t Peers::flush_senders(Nanos now) {
  senders_idle_ = true;
  std::uint32_t work = 0;
  for (const auto& to : senders_) {
    work += to->flush(*links_, parts_.ring, parts_.log.reader(), now);
    if (const std::string why = to->take_read_error(); !why.empty()) {
      parts_.context.logger.error(
          "wal_read_failed",
          {{"group", parts_.context.options.id},
           {"for", to->peer()},
           {"detail", why},
           {"fix",
            "check the disk (dmesg, SMART); see group_damage_found in docs/reference/log-messages.md"}});
      if (to->read_damage()) parts_.context.report_damage(why);
    }
    senders_idle_ = senders_idle_ && to->idle();
  }
  return work;
}

// Disconnects a slow peer before its pinned frames block the Raft group.
void Peers::drop_slow_link(Nanos now) {
  const FrameRing& ring = parts_.ring;
  if (ring.bytes_free() >= 2 * std::uint64_t{ring.frame_bytes_max()} && !ring.crowded()) return;
  const std::uint64_t pinned = pinned_frame();
  if (pinned == UINT64_MAX || pinned != ring.frame_front()) return;
  for (const auto& to : senders_) {
    if (to->pinned_frame() == pinned && now - to->sent_at() > kSlowSendWhenCrowded) {
      links_->close(to->peer(), "the peer reads too slowly and the frame memory is full");
    }
  }
}

// --- node list ---

void Peers::set_nodes(const NodeList& nodes) {
  if (nodes.nodes.empty()) return;
  nodes_ = nodes;
  RaftGroupOptions& options = parts_.context.options;
  options.peers = peer::peers_of(nodes, options.node);
  links_->set_peers(options.peers, configured_);
  links_->set_removed(nodes.removed);
  parts_.membership->set_peers();
  widened_ = false;
  leader_heard_at_ = parts_.context.now;
}

void Peers::set_placement(const Placement& placement) {
  placement_ = placement;
  choose_dialed_peers();
}

Nanos Peers::leaderless_for() const {
  return parts_.context.now - leader_heard_at_;
}

void Peers::choose_dialed_peers() {
  std::vector<NodeId> dialed = placement_.nodes;
  if (!dialed.empty()) {
    dialed.insert(dialed.end(), placement_.holders.begin(), placement_.holders.end());
    for (const raft::MemberIncarnation& member : parts_.log.core().configuration().incarnations)
      dialed.push_back(member.node);
  }
  links_->set_dialed_peers(std::move(dialed));
}

// A node that the local list shows as removed may have rejoined and become the leader. Allow connections to
// all configured nodes until the list is updated or a listed node leads.
void Peers::connect_to_all_configured() {
  constexpr Nanos kWidenAfter = 2 * kSecond;
  const Nanos now = parts_.context.now;
  const NodeId leader = parts_.log.core().leader();
  if (leader != NodeId(0)) {
    leader_heard_at_ = now;
    if (widened_ && (leader == parts_.context.options.node || nodes_.stays(leader)))
      set_nodes(NodeList(nodes_));
    return;
  }
  if (widened_ || nodes_.nodes.empty() || now - leader_heard_at_ < kWidenAfter) return;
  widened_ = true;
  std::vector<peer::PeerAddress>& known = parts_.context.options.peers;
  for (const peer::PeerAddress& peer : configured_) {
    if (std::ranges::find(known, peer.node, &peer::PeerAddress::node) == known.end()) known.push_back(peer);
  }
  links_->set_peers(known, configured_);
  links_->set_removed({});
  parts_.membership->set_peers();
}

}  // namespace esc::replica
