// The other nodes of the group's cluster: who they are, the links to them, what comes and what goes. Private
// to the group, of a cluster only.
//
// Threading: the group's core. Memory: see PeerSender and peer::Links.
#pragma once

#include <memory>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/peer/links.h"
#include "esc/raft/configuration.h"
#include "esc/replica/node_record.h"
#include "payload_parts.h"
#include "peer_sender.h"

namespace esc::replica {

struct RaftGroupParts;

class Peers final : private peer::LinkHandler {
 public:
  explicit Peers(RaftGroupParts& parts);

  // --- who they are ----------------------------------------------------------------------------------

  // See Group::set_nodes. Without nodes: the configured ones.
  void set_nodes(const NodeList& nodes);
  [[nodiscard]] const NodeList& nodes() const { return nodes_; }

  // --- the links --------------------------------------------------------------------------------------

  void accept(const peer::Hello& hello, io::AcceptedSocket socket) { links_->accept(hello, socket); }
  [[nodiscard]] const peer::LinkOptions& link_options() const { return links_->options(); }
  [[nodiscard]] bool up(NodeId node) const { return links_->up(node); }
  // Of the data at the other end; 0: not known.
  [[nodiscard]] raft::Incarnation incarnation(NodeId node) const {
    return raft::Incarnation(links_->incarnation(node));
  }
  // What the node can do, as it said when there was a link last; 0: there has not been one.
  [[nodiscard]] FeatureLevel level_max(NodeId node) const { return FeatureLevel(links_->version_max(node)); }
  void set_version_min(FeatureLevel level) { links_->set_version_min(level.value()); }

  std::uint32_t do_work(Nanos now);
  // Who hears of no leader may have an old list of nodes, and needs links to others.
  void widen();
  // When a leader was known last; the start counts as one.
  [[nodiscard]] Nanos leader_heard_at() const { return leader_heard_at_; }
  [[nodiscard]] Nanos next_deadline() const { return links_->next_deadline(); }
  void shutdown() { links_->shutdown(); }
  [[nodiscard]] bool stopped() const { return links_->stopped(); }

  // --- what goes ---------------------------------------------------------------------------------------

  void send(const raft::Message& message);
  // A small message, at most once; it waits for the link. False: the one before has not left yet.
  [[nodiscard]] bool queue_service(NodeId to, peer::Service service, ByteView payload);
  // Leadership is lost: entries are not ours to send any more.
  void forget_entries();
  // The oldest frame of the ring that a send still reads, UINT64_MAX when none.
  [[nodiscard]] std::uint64_t pinned_frame() const;
  // What one message to that node may hold.
  [[nodiscard]] std::uint32_t message_bytes_max(NodeId to) const;

 private:
  void on_link_up(NodeId peer) override;
  void on_link_down(NodeId peer, Errc reason) override;
  void on_message(const raft::Message& message, ByteView payload) override;
  void on_service(NodeId from, peer::Service service, ByteView payload) override;
  void on_sent(NodeId peer) override;
  void on_link_doubted(NodeId peer) override;
  [[nodiscard]] bool on_other_group_count(std::uint16_t groups) override;

  // Entries of one message that comes: at least the largest frame, and little more: a small ring must have
  // room for all of it.
  [[nodiscard]] std::uint32_t own_message_bytes_max() const;
  void add(const peer::PeerAddress& peer);
  [[nodiscard]] PeerSender* sender(NodeId peer);
  void take(const raft::Message& message, ByteView payload);
  void take_head(const raft::Message& message);
  void drop_slow_link(Nanos now);
  [[nodiscard]] bool ending() const;

  RaftGroupParts& parts_;
  NodeList nodes_;
  const std::vector<peer::PeerAddress> configured_;
  std::unique_ptr<peer::Links> links_;
  std::vector<std::unique_ptr<PeerSender>> senders_;
  PayloadParts long_entries_;
  bool widened_ = false;  // there are links to nodes beside those of the list
  Nanos leader_heard_at_;
};

}  // namespace esc::replica
