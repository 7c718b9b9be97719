// Links manages the connections between a Raft group's local replica and its peers, or those of NodeLinks. A
// link is one authenticated TCP connection to a peer node. It is up once both sides have proved that they
// know the cluster secret.
//
// The node with the lower id dials (connects), and the other node receives the socket through accept(). The
// node with the higher id may dial instead if it is no longer reachable at its known address, or if its peer
// does not dial at all.
//
// A new connection from a peer waits until the old one has closed, so on_link_down() always precedes the next
// on_link_up(). If the old connection stays alive, two processes are using the same node id, and the first
// one keeps its link.
//
// send() passes several messages to the kernel at once without copying their payloads, which must stay
// unchanged until on_sent() or on_link_down(). A link allows one send at a time. A received message is copied
// only if it spans receive buffers. Received payloads are unaligned and are valid only during the callback.
//
// If both nodes have a datagram port, small sends use UDP with TCP as the fallback (the datagram path). The
// only visible difference is that the last messages before a close may be lost.
//
// Threading: Links runs on the core that owns the Raft group. Call do_work() in every loop iteration, or no
// later than next_deadline(). Callbacks run from the event loop, never from inside a Links method. They may
// call any method except do_work() and the destructor.
//
// Memory: a link uses 13 KiB, a reusable reassembly buffer of payload_bytes_max, and 256 KiB for its datagram
// path. Nothing is allocated while a link is up.
//
// Lifetime: destroy the object only when stopped() is true or the loop is no longer polled.
//
// Errors: methods return no errors. A failure takes the link down, and the server log gives the cause.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "esc/base/node_record.h"
#include "esc/base/units.h"
#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/peer/codec.h"
#include "esc/peer/datagram_setup.h"
#include "esc/peer/handshake.h"

namespace esc::peer {

class Discard;

inline constexpr std::size_t kMessagesPerSend = 64;
inline constexpr std::size_t kPiecesPerSend = 512;  // limit on payload iovecs in one send()

struct LinkOptions {
  std::uint64_t cluster_id = 0;
  std::string cluster_name;  // used in log messages
  NodeId self{};
  RaftGroupId group{};
  std::uint64_t incarnation = 0;  // identifies this copy of the replica's data; sent in the handshake
  // The number of Raft groups at cluster bootstrap. Peers must report the same number; 0 disables the check.
  std::uint16_t groups = 0;
  // Returns true if this node is already a cluster member. `groups` is then the cluster's actual number, and
  // not just the setting of a node that has yet to join.
  std::function<bool()> settled;
  std::string secret;           // the cluster secret; arbitrary bytes that need high entropy
  std::string previous_secret;  // also accepted during a secret rotation; may be empty
  // The range of protocol versions that this node accepts. Protocol versions are feature levels. The minimum
  // is the cluster's current feature level, and the maximum is the highest one that this node supports.
  std::uint16_t version_min = 1;
  std::uint16_t version_max = 1;
  std::uint32_t payload_bytes_max = 1152 * 1024;  // fits a 1 MiB WAL frame plus overhead
  // The first delay before reconnecting. The delay doubles after each failure, up to `retry_max`, and has
  // random jitter.
  Nanos retry_min = 20 * kMillisecond;
  Nanos retry_max = 500 * kMillisecond;
  // If the node with the higher id has had no connection for `ask_after`, it dials the peer every
  // `ask_every`. The peer normally rejects the attempt, because only the lower id may dial. The attempts
  // matter when a node has been removed from the cluster. Its peers no longer dial it, so it has to dial them
  // to receive Rejection::removed.
  Nanos ask_after = 2 * kSecond;
  Nanos ask_every = 5 * kSecond;
  Nanos connect_timeout = kSecond;
  Nanos handshake_timeout = 2 * kSecond;
  std::uint32_t silence_timeout_ms = 2'000;  // a link fails after this long without a TCP ACK
  DatagramSetup datagram_path;
};

struct PeerAddress {
  NodeId node{};
  std::string host;  // an IP address, or a name that is resolved for each connection attempt
  std::uint16_t port = 0;
  bool operator==(const PeerAddress&) const = default;
};

// Returns the peer addresses of all nodes except `self`.
[[nodiscard]] std::vector<PeerAddress> peers_of(const NodeList& nodes, NodeId self);

// One message passed to Links::send().
struct Outgoing {
  std::variant<raft::Message, Service> message;  // the link sets `from` and `to`
  // The array must stay valid until send() returns, and the bytes until on_sent() or on_link_down().
  std::span<const struct iovec> payload{};
  std::optional<std::uint32_t> payload_crc{};  // the payload's CRC-32C, if the caller knows it
};

class LinkHandler {
 public:
  virtual ~LinkHandler() = default;
  virtual void on_link_up(NodeId node) = 0;
  // Reports that the link has closed. The memory of any outstanding send may be reused. `reason` is
  // Errc::closed for an orderly close by either side.
  virtual void on_link_down(NodeId node, Errc reason) = 0;
  // Delivers a Raft message. Its `from` and `to` match the link, so a peer cannot impersonate another node.
  virtual void on_message(const raft::Message& message, ByteView payload) = 0;
  // Returns memory in which the link assembles a payload that spans receive buffers, or null for the link's
  // own buffer. The link uses the memory until it delivers the message, closes, or gets
  // return_payload_memory().
  [[nodiscard]] virtual std::byte* payload_memory(const raft::Message& /*message*/, std::uint32_t /*bytes*/) {
    return nullptr;
  }
  virtual void on_service(NodeId node, Service service, ByteView payload) = 0;
  // Reports that the send is complete. Its memory may be reused, and can_send() is true again.
  virtual void on_sent(NodeId node) = 0;
  // Returns true if no work depends on the outstanding send; see io::ConnectionHandler::on_sent_may_wait().
  [[nodiscard]] virtual bool on_sent_may_wait(NodeId /*node*/) { return false; }
  // Reports that another connection claims this peer's id. The handler should send any message on the
  // existing link to test whether it is still alive.
  virtual void on_link_doubted(NodeId /*node*/) {}
  // Reports that no link was established, because the cluster was bootstrapped with `groups` Raft groups and
  // this node is configured with a different number. It is called only on a node that has yet to join the
  // cluster. The handler returns true if the node will restart with the cluster's number.
  [[nodiscard]] virtual bool on_other_group_count(std::uint16_t /*groups*/) { return false; }
};

// Counters since construction, summed over all peers.
struct LinkStats {
  std::uint64_t messages_sent = 0;
  std::uint64_t messages_received = 0;
  std::uint64_t messages_assembled = 0;  // messages that spanned receive buffers
  std::uint64_t bytes_sent = 0;          // headers and payloads
  std::uint64_t bytes_received = 0;
  std::uint64_t sends = 0;
  std::uint64_t dials = 0;
  std::uint64_t links_up = 0;  // links established, including the first to each peer
  std::uint64_t links_down = 0;
  std::uint64_t handshake_failures = 0;
  std::uint64_t protocol_errors = 0;
  std::uint64_t zero_copy_ended = 0;  // connections on which zero copy was turned off
};

class Links {
 public:
  // `options.secret` must not be empty.
  Links(io::Env env, obs::LogSource log, LinkOptions options, LinkHandler& handler);
  ~Links();
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;

  [[nodiscard]] const LinkOptions& options() const { return options_; }

  // Adds a peer or changes its address. A change does not close an established link, because the handshake
  // has proved that the link reaches the right node. `other` is a second address to try if the peer is not
  // found at `address`. It is ignored if its port is 0.
  void set_peer(const PeerAddress& address, const PeerAddress& other = {});
  // Removes a peer and closes its link. on_link_down() follows if the link was up. An unknown node is
  // ignored.
  void remove_peer(NodeId node);
  // Replaces all peers. A different address in `configured` becomes a peer's second address, because all
  // nodes may have moved.
  void set_peers(std::span<const PeerAddress> peers, std::span<const PeerAddress> configured);
  // While `dialing` is false, this node opens no connections and accepts those of all peers. The default is
  // true.
  void set_dialing(bool dialing) {
    at_rest_ = at_rest_ && dialing == dialing_;
    dialing_ = dialing;
  }
  // Limits dialing to these peers, and lets the others dial this node. An empty list, the default, selects
  // all.
  void set_dialed_peers(std::vector<NodeId> nodes) {
    dialed_peers_ = std::move(nodes);
    at_rest_ = false;
  }
  // Selects the log level of an unreachable peer. By default, only the links of Raft group 0 warn, so that an
  // outage causes one warning.
  void set_warns_of_outages(bool warns) { warns_of_outages_ = warns; }
  // Sets the nodes whose connections are rejected with Rejection::removed.
  void set_removed(std::vector<NodeId> nodes) { removed_ = std::move(nodes); }

  // Takes ownership of a socket from which the Acceptor has read `hello`, and continues the handshake or
  // sends a rejection.
  void accept(const Hello& hello, io::AcceptedSocket socket);

  [[nodiscard]] bool up(NodeId node) const;
  // Returns the peer's LinkOptions::incarnation, or 0 if the link is down.
  [[nodiscard]] std::uint64_t incarnation(NodeId node) const;
  // Returns the highest protocol version that the peer reported in its last handshake, or 0 if it has never
  // connected.
  [[nodiscard]] std::uint16_t version_max(NodeId node) const;
  // Returns the payload limit for a message to `node`, which is the smaller of the two nodes' limits.
  [[nodiscard]] std::uint32_t payload_bytes_max(NodeId node) const;
  // Raises the minimum protocol version and closes the links to peers that do not support it. The minimum
  // never decreases.
  void set_version_min(std::uint16_t version);
  // Returns true if the link is up and has no send in flight.
  [[nodiscard]] bool can_send(NodeId node) const;
  // Sends 1 to kMessagesPerSend messages in order. on_sent() or on_link_down() follows. Asserts that
  // can_send() is true, that no payload exceeds payload_bytes_max(node), and that there are at most
  // kPiecesPerSend payload pieces.
  void send(NodeId node, std::span<const Outgoing> messages);

  // Moves all incomplete payloads from LinkHandler::payload_memory() to the links' own buffers.
  void return_payload_memory();

  // Closes the link and logs `why`. The nodes then reconnect.
  void close(NodeId node, std::string_view why);

  // Starts due connection attempts and enforces timeouts. Returns the amount of work done.
  std::uint32_t do_work(Nanos now);
  [[nodiscard]] Nanos next_deadline() const;

  // Closes all connections and stops making or accepting new ones. Established links still get
  // on_link_down().
  void shutdown();
  // Returns true once shutdown() has closed all connections.
  [[nodiscard]] bool stopped() const;

  [[nodiscard]] const LinkStats& stats() const { return stats_; }

 private:
  // A Channel is one TCP connection. It becomes a peer's link after a successful handshake.
  class Channel;
  struct Peer;
  friend class Channel;

  [[nodiscard]] Peer* find(NodeId node) const;
  [[nodiscard]] Channel* up_channel(NodeId node) const;
  // Returns an unused channel, or null if the limit on channels is reached.
  [[nodiscard]] Channel* take_channel();
  void dial(Peer& peer, Nanos now);
  // Returns false if set_dialing() or set_dialed_peers() excludes the node.
  [[nodiscard]] bool seeks(NodeId node) const;
  [[nodiscard]] bool wants_dial(const Peer& peer) const;
  // Returns true if the peer has a link, a connection waiting to become the link, or a dial in progress.
  [[nodiscard]] static bool connected(const Peer& peer);
  // Schedules the next connection attempt. If `rejected` is true, the backoff is at its maximum.
  void dial_later(Peer& peer, bool rejected);
  // Remembers that the peer was not at the dialed address, and switches to its other address if it has one.
  static void look_elsewhere(Peer& peer);
  // Returns the reason to reject `hello`, or Rejection::none if the handshake may continue.
  [[nodiscard]] Rejection evaluate(const Hello& hello) const;
  // Returns how long a link must stay up after on_link_doubted() to count as alive. A dead link would reach
  // its silence timeout within this time.
  [[nodiscard]] Nanos proof_of_life() const;
  // Handles a new connection that claims the id of a peer that already has a link, and calls
  // on_link_doubted(). Returns true if the existing link is still up proof_of_life() after the first such
  // claim. Both connections then come from running processes, so two processes are using the same node id.
  [[nodiscard]] bool has_duplicate_id(Peer& peer);
  void report_rejection(Peer* peer, const Hello& hello, Rejection rejection);
  // Queues a channel that has completed the handshake to become its peer's link.
  void authenticated(Channel& channel);
  // Makes the queued channel the peer's link, if it is ready and the old link has closed.
  void try_promote(Peer& peer);
  // Returns the settings to report in the handshake.
  [[nodiscard]] About about() const;
  [[nodiscard]] std::uint16_t version_with(Versions peer) const {
    return common_version(peer, {version_min_, options_.version_max});
  }
  // Returns false if the two nodes report different numbers of Raft groups at bootstrap.
  [[nodiscard]] bool agrees(Peer& peer, const About& theirs);
  void channel_closed(Channel& channel, Errc reason);
  void link_down(Peer& peer, Errc reason);
  void close_channels(Peer& peer, Errc reason);
  void log_rejection(Peer* peer, NodeId node, Rejection rejection, bool by_peer, const std::string& detail);
  void log_failed_handshake(Peer* peer, NodeId node, std::string_view what);
  void log_unreachable(Peer& peer, Errc reason);
  // Names the Raft group in a log message. A node link appears as -1.
  [[nodiscard]] obs::Field group_field() const {
    return {"group", static_cast<std::int32_t>(options_.group.value())};
  }
  [[nodiscard]] Nonce fresh_nonce();
  [[nodiscard]] ByteView secret() const { return as_bytes(options_.secret); }
  // Logs that a second process is using the peer's node id.
  void log_twin(Peer& peer, const std::string& from);
  void log_moved(const Peer& peer);
  [[nodiscard]] bool dials(NodeId node) const { return options_.self < node; }

  io::Env env_;
  obs::LogSource log_;
  const LinkOptions options_;
  std::uint16_t version_min_;
  LinkHandler& handler_;
  std::vector<std::unique_ptr<Peer>> peers_;
  std::vector<std::unique_ptr<Channel>> channels_;  // reused; addresses are stable
  std::unique_ptr<Discard> discard_;
  std::vector<struct iovec> pieces_;      // gather list of the send being prepared
  obs::LogLimiter unknown_peer_limiter_;  // limits log messages about unknown nodes
  std::uint64_t nonces_made_ = 0;
  std::vector<NodeId> removed_;
  std::vector<NodeId> dialed_peers_;
  bool dialing_ = true;
  bool warns_of_outages_;
  bool shut_down_ = false;
  // True while peers_ contains removed peers that have not been freed yet.
  bool peers_removed_ = false;
  // True while no handshake, dial or removal is pending. The event loop then skips the peers, of which each
  // Raft group has one per node.
  bool at_rest_ = false;
  LinkStats stats_;
};

}  // namespace esc::peer
