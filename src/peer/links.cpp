#include "esc/peer/links.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "channel.h"
#include "discard.h"
#include "esc/base/assert.h"

namespace esc::peer {

namespace {

// The limit on connections. Each peer may have a link, a dial of this node and a dial of its own.
constexpr std::size_t kChannelsMax = 3 * kClusterNodesMax;
constexpr Nanos kLasting = 2 * kSecond;  // a link that stays up this long resets the backoff
constexpr std::uint32_t kDoublingsMax = 16;

// Returns the log level of a rejection. Transient and operator-initiated cases are not errors. A joining node
// dials before it is added, a removed node keeps dialing, and a node may not have opened a new Raft group
// yet.
obs::LogLevel rejection_log_level(Rejection rejection) {
  if (rejection == Rejection::wrong_group) return obs::LogLevel::info;
  const bool expected =
      rejection == Rejection::unknown_node || rejection == Rejection::removed || rejection == Rejection::busy;
  return expected ? obs::LogLevel::warn : obs::LogLevel::error;
}

std::string_view cause_of(Errc reason) {
  switch (reason) {
    case Errc::io_error: return "the connection was refused, or the host is unreachable";
    case Errc::not_found: return "the host name was not found in DNS or /etc/hosts";
    case Errc::timeout: return "the connection or the DNS lookup timed out";
    default: return to_string(reason);
  }
}

}  // namespace

std::vector<PeerAddress> peers_of(const NodeList& nodes, NodeId self) {
  std::vector<PeerAddress> peers;
  for (const NodeRecord& record : nodes.nodes) {
    if (record.node != self) peers.push_back({record.node, record.peer_host, record.peer_port});
  }
  return peers;
}

Links::Links(io::Env env, obs::LogSource log, LinkOptions options, LinkHandler& handler)
    : env_(env),
      log_(log),
      options_(std::move(options)),
      version_min_(options_.version_min),
      handler_(handler),
      discard_(std::make_unique<Discard>(env.transport)),
      warns_of_outages_(options_.group == RaftGroupId(0)) {
  ESC_ASSERT_MSG(!options_.secret.empty(), "links need the cluster's secret");
  ESC_ASSERT(options_.self != NodeId(0));
  ESC_ASSERT(options_.retry_min > 0 && options_.retry_min <= options_.retry_max);
  pieces_.reserve(kMessagesPerSend + kPiecesPerSend);
  unknown_peer_limiter_.burst = 1;  // a removed node keeps reconnecting
}

Links::~Links() = default;

Links::Peer* Links::find(NodeId node) const {
  const auto found = std::ranges::find_if(
      peers_, [node](const auto& peer) { return peer->address.node == node && !peer->removed; });
  return found != peers_.end() ? found->get() : nullptr;
}

Links::Channel* Links::up_channel(NodeId node) const {
  const Peer* const peer = find(node);
  return peer != nullptr && peer->active != nullptr && peer->active->up() ? peer->active : nullptr;
}

Links::Channel* Links::take_channel() {
  at_rest_ = false;
  const auto found = std::ranges::find_if(channels_, [](const auto& channel) { return channel->free(); });
  if (found != channels_.end()) return found->get();
  if (channels_.size() == kChannelsMax) return nullptr;
  return channels_.emplace_back(std::make_unique<Channel>(*this)).get();
}

Nonce Links::fresh_nonce() {
  const std::array<std::uint64_t, 6> seeds = {
      env_.prng.next(),
      env_.prng.next(),
      static_cast<std::uint64_t>(env_.clock.now()),
      static_cast<std::uint64_t>(env_.clock.wall_ms()),
      ++nonces_made_,
      std::uint64_t{options_.self.value()} << 32 | options_.group.value()};
  return make_nonce(secret(), seeds);
}

// --- peers ---

void Links::set_peer(const PeerAddress& address, const PeerAddress& other) {
  ESC_ASSERT_MSG(address.node != options_.self && address.node != NodeId(0), "a peer is another node");
  at_rest_ = false;
  Peer* peer = find(address.node);
  if (peer == nullptr) {
    peer = peers_.emplace_back(std::make_unique<Peer>()).get();
    peer->address = address;
  }
  peer->other = other;
  peer->elsewhere = peer->elsewhere && other.port != 0;
  if (peer->address == address) return;
  peer->address = address;
  peer->attempts = 0;
  peer->elsewhere = peer->astray = false;
  peer->outage_limiter = kOncePerOutage;
  // If the peer is the dialer, its address change needs no new attempt.
  if (!dials(address.node)) return;
  peer->retry_at = 0;
  if (Channel* const old = std::exchange(peer->dialling, nullptr)) old->close(Errc::closed);
}

void Links::set_peers(std::span<const PeerAddress> peers, std::span<const PeerAddress> configured) {
  for (const PeerAddress& peer : peers) {
    const auto own = std::ranges::find(configured, peer.node, &PeerAddress::node);
    set_peer(peer, own != configured.end() && *own != peer ? *own : PeerAddress{});
  }
  for (const auto& peer : peers_) {
    const NodeId node = peer->address.node;
    if (std::ranges::find(peers, node, &PeerAddress::node) == peers.end()) remove_peer(node);
  }
}

void Links::remove_peer(NodeId node) {
  Peer* const peer = find(node);
  if (peer == nullptr) return;
  peer->removed = true;
  peers_removed_ = true;
  at_rest_ = false;
  close_channels(*peer, Errc::closed);
}

// Closes all of the peer's channels, including those in the handshake.
void Links::close_channels(Peer& peer, Errc reason) {
  for (const auto& channel : channels_) {
    if (channel->peer() == &peer) channel->close(reason);
  }
}

void Links::return_payload_memory() {
  for (const auto& channel : channels_) channel->return_payload_memory();
}

void Links::close(NodeId node, std::string_view why) {
  Peer* const peer = find(node);
  if (peer == nullptr) return;
  log_.log_limited(peer->rejection_limiter, obs::LogLevel::info, "peer_link_closing",
                   {group_field(), {"peer", node}, {"cause", why}});
  close_channels(*peer, Errc::closed);
}

// --- dialing ---

bool Links::connected(const Peer& peer) {
  return peer.active != nullptr || peer.next != nullptr || peer.dialling != nullptr;
}

bool Links::seeks(NodeId node) const {
  return dialing_ && (dialed_peers_.empty() || std::ranges::find(dialed_peers_, node) != dialed_peers_.end());
}

bool Links::wants_dial(const Peer& peer) const {
  return !peer.removed && !connected(peer) && seeks(peer.address.node);
}

void Links::dial(Peer& peer, Nanos now) {
  ++stats_.dials;
  peer.retry_at = now + (dials(peer.address.node) ? options_.retry_max : options_.ask_every);
  Channel* const channel = take_channel();
  const Errc result = channel != nullptr ? channel->dial(peer) : Errc::busy;
  if (result == Errc::ok) {
    peer.dialling = channel;
    return;
  }
  log_unreachable(peer, result);
  look_elsewhere(peer);
  dial_later(peer, result == Errc::invalid_argument);
}

void Links::look_elsewhere(Peer& peer) {
  peer.astray = true;
  peer.elsewhere = !peer.elsewhere && peer.other.port != 0;
}

// Schedules a retry with exponential backoff and jitter. A rejection usually needs operator action, so it
// gets the maximum delay.
void Links::dial_later(Peer& peer, bool rejected) {
  const std::uint32_t doublings = std::min(peer.attempts, kDoublingsMax);
  const Nanos step =
      rejected ? options_.retry_max : std::min(options_.retry_max, options_.retry_min << doublings);
  ++peer.attempts;
  if (!dials(peer.address.node)) {
    peer.retry_at = env_.clock.now() + options_.ask_every;
    return;
  }
  const Nanos jitter = static_cast<Nanos>(env_.prng.below(static_cast<std::uint64_t>(step / 2) + 1));
  peer.retry_at = env_.clock.now() + step - jitter;
}

std::uint32_t Links::do_work(Nanos now) {
  if (at_rest_) return 0;
  std::uint32_t work = 0;
  for (const auto& channel : channels_) {
    if (now < channel->deadline()) continue;
    ++work;
    channel->expire();
  }
  if (shut_down_) return work;
  for (const auto& peer : peers_) {
    if (!wants_dial(*peer) || now < peer->retry_at) continue;
    if (peer->retry_at == 0 && !dials(peer->address.node)) {
      peer->retry_at = now + options_.ask_after;
      continue;
    }
    ++work;
    dial(*peer, now);
  }
  if (peers_removed_) {
    const auto in_use = [this](const Peer* peer) {
      return std::ranges::any_of(channels_,
                                 [peer](const auto& c) { return !c->free() && c->peer() == peer; });
    };
    std::erase_if(peers_, [&](const auto& peer) { return peer->removed && !in_use(peer.get()); });
    peers_removed_ = std::ranges::any_of(peers_, [](const auto& peer) { return peer->removed; });
  }
  at_rest_ = !peers_removed_ && next_deadline() == std::numeric_limits<Nanos>::max();
  return work;
}

Nanos Links::next_deadline() const {
  Nanos deadline = std::numeric_limits<Nanos>::max();
  if (at_rest_) return deadline;
  for (const auto& channel : channels_) deadline = std::min(deadline, channel->deadline());
  if (shut_down_) return deadline;
  for (const auto& peer : peers_) {
    if (wants_dial(*peer)) deadline = std::min(deadline, peer->retry_at);
  }
  return deadline;
}

// --- accepting ---

Rejection Links::evaluate(const Hello& hello) const {
  if (version_with({hello.version_min, hello.version_max}) == 0) return Rejection::version;
  if (hello.cluster_id != options_.cluster_id) return Rejection::cluster;
  if (hello.to != options_.self) return Rejection::wrong_node;
  if (hello.group != options_.group) return Rejection::wrong_group;
  if (std::ranges::find(removed_, hello.from) != removed_.end()) return Rejection::removed;
  const Peer* const peer = find(hello.from);
  // A peer that was not found at its address may dial, unless a newer attempt has already connected.
  const bool sought = peer != nullptr && (peer->astray || !seeks(hello.from)) && peer->active == nullptr &&
                      peer->next == nullptr && (peer->dialling == nullptr || peer->dialling->connecting());
  if (hello.from >= options_.self && !sought) return Rejection::direction;
  return peer == nullptr ? Rejection::unknown_node : Rejection::none;
}

// Returns the time within which a link to a dead peer fails after a send.
Nanos Links::proof_of_life() const {
  return 2 * Nanos{options_.silence_timeout_ms} * kMillisecond;
}

// Handles a new connection that claims this peer's id by probing the existing link. Returns true if that link
// has outlasted proof_of_life(), which means that two nodes have the same id.
bool Links::has_duplicate_id(Peer& peer) {
  constexpr Nanos kForgotten = 15 * kSecond;  // three times the default ask_every
  if (peer.active == nullptr) return false;
  const Nanos now = env_.clock.now();
  if (peer.doubted_since == 0 || now - peer.claimed_at > kForgotten) peer.doubted_since = now;
  peer.claimed_at = now;
  handler_.on_link_doubted(peer.address.node);
  return now - peer.doubted_since >= proof_of_life();
}

void Links::accept(const Hello& hello, io::AcceptedSocket socket) {
  if (shut_down_) return discard_->drop(socket);
  Rejection rejection = evaluate(hello);
  Peer* const known = find(hello.from);
  const bool itself = rejection == Rejection::none || rejection == Rejection::direction;
  if (known != nullptr && itself && has_duplicate_id(*known)) rejection = Rejection::twin;
  // The peer is up and waiting to be dialed, so skip the backoff.
  if (rejection == Rejection::direction && known != nullptr && !connected(*known)) known->retry_at = 0;
  report_rejection(known, hello, rejection);
  Channel* const channel = take_channel();
  if (channel == nullptr) {
    log_rejection(known, hello.from, Rejection::busy, false, {});
    return discard_->drop(socket);
  }
  const bool of_peer = rejection == Rejection::none || rejection == Rejection::twin;
  // On failure, the transport had no free slot and has closed the socket.
  if (channel->accept(of_peer ? known : nullptr, hello, socket, rejection) != Errc::ok)
    log_rejection(known, hello.from, Rejection::busy, false, {});
}

void Links::report_rejection(Peer* peer, const Hello& hello, Rejection rejection) {
  if (rejection == Rejection::none) return;
  ++stats_.handshake_failures;
  // The channel logs a duplicate node id, because it has the remote address.
  if (rejection == Rejection::twin || (rejection == Rejection::direction && peer != nullptr)) return;
  std::string detail;
  if (rejection == Rejection::version)
    detail = "the peer supports protocol versions " + std::to_string(hello.version_min) + " to " +
             std::to_string(hello.version_max);
  if (rejection == Rejection::wrong_node)
    detail = "the peer expected node " + std::to_string(hello.to.value());
  if (rejection == Rejection::wrong_group)
    detail = "the peer requested Raft group " + std::to_string(hello.group.value());
  // A joining node dials before it is added. A dialer with this node's own id is misconfigured.
  const bool joins = rejection == Rejection::direction && hello.from > options_.self;
  log_rejection(peer, hello.from, joins ? Rejection::unknown_node : rejection, false, detail);
}

// --- links ---

void Links::authenticated(Channel& channel) {
  Peer& peer = *channel.peer();
  peer.version_max = channel.version_max();
  if (peer.removed || shut_down_ || peer.version_max < version_min_) return channel.close(Errc::closed);
  if (peer.dialling == &channel) {
    peer.dialling = nullptr;
    peer.astray = false;
  }
  if (peer.next != nullptr) peer.next->close(Errc::closed);
  peer.next = &channel;
  if (peer.active != nullptr) {
    // The dialer closes the old link. The acceptor first tests whether it is still alive.
    if (channel.dialled()) {
      peer.active->close(Errc::closed);
    } else {
      channel.wait_until(env_.clock.now() + proof_of_life());
      handler_.on_link_doubted(peer.address.node);
    }
  }
  try_promote(peer);
}

void Links::try_promote(Peer& peer) {
  if (peer.active != nullptr || peer.next == nullptr || !peer.next->ready()) return;
  if (!agrees(peer, peer.next->about())) return peer.next->close(Errc::closed);
  peer.active = std::exchange(peer.next, nullptr);
  peer.up_since = env_.clock.now();
  peer.wrong_secrets = 0;
  peer.outage_limiter = kOncePerOutage;
  ++stats_.links_up;
  log_.info("peer_link_up",
            {group_field(), {"peer", peer.address.node}, {"encrypted", peer.active->encrypted()}});
  if (seeks(peer.address.node) && dials(peer.address.node) && !peer.active->dialled()) log_moved(peer);
  peer.active->go_up();
}

About Links::about() const {
  return {.groups = options_.groups,
          .settled = options_.groups != 0 && options_.settled && options_.settled(),
          .payload_blocks_max = static_cast<std::uint16_t>(options_.payload_bytes_max / kBlockBytes)};
}

std::uint32_t Links::payload_bytes_max(NodeId node) const {
  const Channel* const channel = up_channel(node);
  const std::uint32_t blocks = channel == nullptr ? 0 : channel->about().payload_blocks_max;
  return blocks == 0 ? options_.payload_bytes_max
                     : std::min(options_.payload_bytes_max, blocks * std::uint32_t{kBlockBytes});
}

// Returns false if the two nodes report different initial Raft group counts. They would disagree on consumer
// group coordinators, and one would lack the Raft groups of some partitions. Both sides run this check.
bool Links::agrees(Peer& peer, const About& theirs) {
  if (theirs.groups == 0 || options_.groups == 0 || theirs.groups == options_.groups) return true;
  ++stats_.handshake_failures;
  // A new node adopts the cluster's count, or logs why it cannot.
  const bool settled = options_.settled && options_.settled();
  const bool adapts =
      settled ? !theirs.settled : theirs.settled && handler_.on_other_group_count(theirs.groups);
  if (!adapts)
    log_rejection(&peer, peer.address.node, Rejection::group_count, false,
                  "the peer's cluster was bootstrapped with " + std::to_string(theirs.groups) +
                      ", this node's cluster with " + std::to_string(options_.groups));
  return false;
}

void Links::channel_closed(Channel& channel, Errc reason) {
  at_rest_ = false;
  Peer* const peer = channel.peer();
  if (peer == nullptr) return;
  if (peer->next == &channel) peer->next = nullptr;
  if (peer->dialling == &channel) {
    peer->dialling = nullptr;
    if (!channel.rejected() && !shut_down_ && !peer->removed) log_unreachable(*peer, reason);
    if (channel.missed_peer()) look_elsewhere(*peer);
    // The replicas of a new Raft group open at slightly different times.
    return dial_later(*peer, channel.rejected() && !channel.lacked_group());
  }
  if (peer->active != &channel) return;
  peer->active = nullptr;
  link_down(*peer, reason);
}

void Links::link_down(Peer& peer, Errc reason) {
  ++stats_.links_down;
  peer.doubted_since = 0;
  if (env_.clock.now() - peer.up_since >= kLasting) peer.attempts = 0;
  dial_later(peer, false);
  if (!dials(peer.address.node)) peer.retry_at = env_.clock.now() + options_.ask_after;
  log_.info("peer_link_down", {group_field(), {"peer", peer.address.node}, {"reason", reason}});
  handler_.on_link_down(peer.address.node, reason);
  try_promote(peer);
}

bool Links::up(NodeId node) const {
  return up_channel(node) != nullptr;
}

std::uint64_t Links::incarnation(NodeId node) const {
  const Channel* const channel = up_channel(node);
  return channel != nullptr ? channel->incarnation() : 0;
}

std::uint16_t Links::version_max(NodeId node) const {
  const Peer* const peer = find(node);
  return peer != nullptr ? peer->version_max : std::uint16_t{0};
}

void Links::set_version_min(std::uint16_t version) {
  version_min_ = std::max(version_min_, version);
  for (const auto& peer : peers_) {
    if (peer->version_max > 0 && peer->version_max < version_min_) close_channels(*peer, Errc::closed);
  }
}

bool Links::can_send(NodeId node) const {
  const Channel* const channel = up_channel(node);
  return channel != nullptr && !channel->sending();
}

void Links::send(NodeId node, std::span<const Outgoing> messages) {
  Channel* const channel = up_channel(node);
  ESC_ASSERT_MSG(channel != nullptr, "a send on a link that is down");
  channel->send(messages);
}

void Links::shutdown() {
  shut_down_ = true;
  for (const auto& channel : channels_) channel->close(Errc::closed);
}

bool Links::stopped() const {
  return shut_down_ && discard_->quiet() &&
         std::ranges::all_of(channels_, [](const auto& c) { return c->free(); });
}

// --- log ---

void Links::log_rejection(Peer* peer, NodeId node, Rejection rejection, bool by_peer,
                          const std::string& detail) {
  log_.log_limited(peer != nullptr ? peer->rejection_limiter : unknown_peer_limiter_,
                   rejection_log_level(rejection), "peer_refused",
                   {group_field(),
                    {"peer", node},
                    {"cluster", std::string_view(options_.cluster_name)},
                    {"refused_by", by_peer ? "peer" : "this node"},
                    {"cause", cause(rejection)},
                    {"detail", std::string_view(detail)},
                    {"fix", fix(rejection)}});
}

void Links::log_twin(Peer& peer, const std::string& from) {
  log_.log_limited(peer.twin_limiter, obs::LogLevel::error, "two_nodes_with_one_id",
                   {group_field(),
                    {"peer", peer.address.node},
                    {"from", std::string_view(from)},
                    {"cause",
                     "two nodes with this id are running; the first stays connected, and the one at this "
                     "address is rejected"},
                    {"fix", fix(Rejection::twin)}});
}

void Links::log_moved(const Peer& peer) {
  log_.info("peer_moved",
            {group_field(),
             {"peer", peer.address.node},
             {"host", std::string_view(peer.address.host)},
             {"port", peer.address.port},
             {"cause",
              "this node could not reach the peer at this address, but the peer has connected to this node"},
             {"fix",
              "no action is needed; if the peer's address has changed, the peer advertises the address in "
              "its own cluster.nodes"}});
}

void Links::log_failed_handshake(Peer* peer, NodeId node, std::string_view what) {
  log_.log_limited(
      peer != nullptr ? peer->rejection_limiter : unknown_peer_limiter_, obs::LogLevel::error,
      "peer_handshake_failed",
      {group_field(),
       {"peer", node},
       {"cause", what},
       {"fix", "check that the peer addresses in cluster.nodes belong to running nodes of this cluster"}});
}

// Logs once per outage, on either side of the link.
void Links::log_unreachable(Peer& peer, Errc reason) {
  const obs::LogLevel level = warns_of_outages_ ? obs::LogLevel::warn : obs::LogLevel::info;
  log_.log_limited(peer.outage_limiter, level, "peer_unreachable",
                   {group_field(),
                    {"peer", peer.address.node},
                    {"host", std::string_view(peer.target().host)},
                    {"port", peer.target().port},
                    {"cause", cause_of(reason)},
                    {"fix",
                     "start the node, or repair the network between the nodes; if the node's address has "
                     "changed, update cluster.nodes on that node"}});
}

}  // namespace esc::peer
