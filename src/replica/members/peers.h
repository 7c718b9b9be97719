// Manages a Raft group's connections to the other nodes, and sends and dispatches its messages. Used only in
// a cluster.
//
// Threading: the Raft group's CPU core. Memory: see PeerSender and peer::Links.
#pragma once

#include <memory>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/node_record.h"
#include "esc/base/placement.h"
#include "esc/peer/links.h"
#include "esc/raft/configuration.h"
#include "payload_parts.h"
#include "peer_sender.h"

namespace esc::replica {

struct RaftGroupParts;

class Peers final : private peer::LinkHandler {
 public:
  explicit Peers(RaftGroupParts& parts);

  // --- node list ---

  // Sets the cluster's node list (see RaftGroup::set_nodes()). While that list is empty, the nodes from the
  // configuration file are used.
  void set_nodes(const NodeList& nodes);
  [[nodiscard]] const NodeList& nodes() const { return nodes_; }
  void set_placement(const Placement& placement);
  [[nodiscard]] const Placement& placement() const { return placement_; }
  // Returns true if the node is to be a voter, according to the node list and the placement.
  [[nodiscard]] bool is_placed(NodeId node) const { return nodes_.stays(node) && placement_.includes(node); }
  // Limits dialing to the members and the nodes of the placement. Any listed node may still dial this one,
  // because both may be outdated here.
  void choose_dialed_peers();
  [[nodiscard]] Nanos leaderless_for() const;

  // --- connections ---

  void accept(const peer::Hello& hello, io::AcceptedSocket socket) { links_->accept(hello, socket); }
  [[nodiscard]] const peer::LinkOptions& link_options() const { return links_->options(); }
  [[nodiscard]] bool up(NodeId node) const { return links_->up(node); }
  // Returns the peer's incarnation (the random id of its replica directory), or 0 if it is unknown.
  [[nodiscard]] raft::Incarnation incarnation(NodeId node) const {
    return raft::Incarnation(links_->incarnation(node));
  }
  // Returns the highest feature level that the node last advertised, or 0 if it has never connected.
  [[nodiscard]] FeatureLevel level_max(NodeId node) const { return FeatureLevel(links_->version_max(node)); }
  void set_version_min(FeatureLevel level) { links_->set_version_min(level.value()); }

  std::uint32_t do_work(Nanos now);
  // Connects to all nodes in the configuration file if no leader has been known for two seconds. The local
  // node list may be outdated, and a node that it shows as removed may have rejoined and become the leader.
  void connect_to_all_configured();
  // Returns the last time at which a leader was known. The initial value is the startup time.
  [[nodiscard]] Nanos leader_heard_at() const { return leader_heard_at_; }
  [[nodiscard]] Nanos next_deadline() const { return links_->next_deadline(); }
  // Moves a partly received message out of the ring's free memory, so that other entries can be appended.
  void vacate_ring() { links_->return_payload_memory(); }
  void shutdown() { links_->shutdown(); }
  [[nodiscard]] bool stopped() const { return links_->stopped(); }

  // --- sending ---

  void send(const raft::Message& message);
  // Queues a service (non-Raft) message, which is not resent if it is lost. Returns false if the link is down
  // or has no room (see PeerSender::queue_service()).
  [[nodiscard]] bool queue_service(NodeId to, peer::Service service, ByteView payload);
  // Returns true if this follower has reported that it is freeing memory. The leader may be waiting for that.
  [[nodiscard]] bool frees_room() const { return frees_room_; }
  // Drops the queued entries after leadership is lost.
  void forget_entries();
  // Returns the number of the oldest FrameRing frame that is being sent to a peer, or UINT64_MAX if there is
  // none.
  [[nodiscard]] std::uint64_t pinned_frame() const;
  // Returns when the uncommitted entry was first sent to the node, or 0.
  [[nodiscard]] Nanos sent_at(NodeId to, Index index);
  // Returns the maximum payload size of a message to the node.
  [[nodiscard]] std::uint32_t message_bytes_max(NodeId to) const;

 private:
  void on_link_up(NodeId peer) override;
  void on_link_down(NodeId peer, Errc reason) override;
  void on_message(const raft::Message& message, ByteView payload) override;
  [[nodiscard]] std::byte* payload_memory(const raft::Message& message, std::uint32_t bytes) override;
  void on_service(NodeId from, peer::Service service, ByteView payload) override;
  void on_sent(NodeId peer) override;
  bool on_sent_may_wait(NodeId peer) override;
  void on_link_doubted(NodeId peer) override;
  [[nodiscard]] bool on_other_group_count(std::uint16_t groups) override;

  // Returns the maximum payload size that this node accepts. The limit is large enough for the largest WAL
  // frame, and small enough that a payload fits even in a small FrameRing.
  [[nodiscard]] std::uint32_t own_message_bytes_max() const;
  [[nodiscard]] PeerSender* sender(NodeId peer);
  void take(const raft::Message& message, ByteView payload);
  void take_head(const raft::Message& message);
  [[nodiscard]] raft::Window window();
  [[nodiscard]] raft::Message with_window(raft::Message message);
  void report_freed_room();
  std::uint32_t flush_senders(Nanos now);
  void drop_slow_link(Nanos now);
  [[nodiscard]] bool ending() const;

  RaftGroupParts& parts_;
  NodeList nodes_;
  Placement placement_;
  const std::vector<peer::PeerAddress> configured_;
  std::unique_ptr<peer::Links> links_;
  std::vector<std::unique_ptr<PeerSender>> senders_;
  bool senders_idle_ = true;  // see PeerSender::idle()
  PayloadParts long_entries_;
  bool frees_room_ = false;
  bool widened_ = false;  // connections to unlisted nodes are allowed
  Nanos leader_heard_at_;
};

}  // namespace esc::replica
