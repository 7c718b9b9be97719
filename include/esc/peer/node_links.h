// One link to every other node, for the services between brokers (docs/formats/peer.md, "Node links"). Unlike
// the links of a Raft group, it also connects nodes that share no replica.
//
// A node dials only once it knows the cluster's feature level, which only members learn. It accepts links
// before that.
//
// Threading: core 0. Memory: see Links, plus up to kQueueBytes per peer. Lifetime: as for Links.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/obs/metrics.h"
#include "esc/peer/links.h"
#include "esc/peer/rpc.h"
#include "esc/peer/service_queue.h"

namespace esc::peer {

class NodeLinks final : private LinkHandler {
 public:
  static constexpr std::size_t kQueueBytes = 4 * kMiB;

  using Deliver = std::function<void(const RpcCaller& sender, ByteView payload)>;

  // The constructor sets `group`, `version_min` and `settled` in the options. `configured` has the peers of
  // the configuration file.
  NodeLinks(io::Env env, obs::LogSource log, LinkOptions options, std::vector<PeerAddress> configured,
            Deliver deliver, obs::Gauge& links_up);

  // Replaces the configured peers with the cluster's node list, unless that is empty.
  void set_nodes(const NodeList& nodes);
  // Sets the cluster's feature level.
  void set_level(FeatureLevel level);
  void set_warns_of_outages(bool warns) { links_.set_warns_of_outages(warns); }
  // A Hello for a Raft group gets Rejection::wrong_group.
  void accept(const Hello& hello, io::AcceptedSocket socket) { links_.accept(hello, socket); }

  [[nodiscard]] bool up(NodeId node) const { return links_.up(node); }
  [[nodiscard]] FeatureLevel level_max(NodeId node) const { return FeatureLevel(links_.version_max(node)); }
  // Queues a copy of the message. Returns false if the link is down or has no room for it.
  [[nodiscard]] bool send(RpcAddress to, Service service, ByteView payload);

  // Sends the queued messages, dials and enforces timeouts. Returns the amount of work done.
  std::uint32_t do_work(Nanos now);
  [[nodiscard]] Nanos next_deadline() const { return links_.next_deadline(); }
  void shutdown() { links_.shutdown(); }
  [[nodiscard]] bool stopped() const { return links_.stopped(); }

 private:
  void on_link_up(NodeId node) override;
  void on_link_down(NodeId node, Errc) override;
  void on_message(const raft::Message& message, ByteView payload) override;
  void on_service(NodeId node, Service service, ByteView payload) override;
  void on_sent(NodeId node) override { queues_.at(node).sent(); }
  bool on_sent_may_wait(NodeId node) override { return queues_.at(node).empty(); }
  void on_link_doubted(NodeId node) override;
  // The links of the Raft groups handle and report this case.
  [[nodiscard]] bool on_other_group_count(std::uint16_t) override { return true; }

  [[nodiscard]] LinkOptions complete(LinkOptions options) const;
  std::uint32_t flush(NodeId node, ServiceQueue& queue);

  const std::vector<PeerAddress> configured_;
  const Deliver deliver_;
  obs::Gauge& links_up_;
  std::map<NodeId, ServiceQueue> queues_;  // one for each node that has had a link
  FeatureLevel level_;
  Links links_;
};

}  // namespace esc::peer
