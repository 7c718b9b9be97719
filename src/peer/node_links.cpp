#include "esc/peer/node_links.h"

#include <utility>

#include "esc/base/fixed_vector.h"

namespace esc::peer {
namespace {

constexpr std::uint16_t kProbe = 0;  // tests whether a link is alive, and has no handler

}  // namespace

NodeLinks::NodeLinks(io::Env env, obs::LogSource log, LinkOptions options,
                     std::vector<PeerAddress> configured, Deliver deliver, obs::Gauge& links_up)
    : configured_(std::move(configured)),
      deliver_(std::move(deliver)),
      links_up_(links_up),
      links_(env, log, complete(std::move(options)), *this) {
  links_.set_dialing(false);
  links_.set_peers(configured_, {});
}

LinkOptions NodeLinks::complete(LinkOptions options) const {
  options.group = kNodeLink;
  options.version_min = kFeatureLevelMin.value();
  options.settled = [this] { return level_ >= kFeatureLevelMin; };  // only a member learns the level
  return options;
}

void NodeLinks::set_nodes(const NodeList& nodes) {
  if (nodes.nodes.empty()) return;
  links_.set_peers(peers_of(nodes, links_.options().self), configured_);
  links_.set_removed(nodes.removed);
}

void NodeLinks::set_level(FeatureLevel level) {
  if (std::exchange(level_, level) == level) return;
  links_.set_version_min(level.value());
  links_.set_dialing(level >= kFeatureLevelMin);
}

bool NodeLinks::send(RpcAddress to, Service service, ByteView payload) {
  service.group = to.group;
  return up(to.node) && payload.size() <= links_.payload_bytes_max(to.node) &&
         queues_.at(to.node).push(service, payload);
}

std::uint32_t NodeLinks::do_work(Nanos now) {
  std::uint32_t work = 0;
  for (auto& [node, queue] : queues_) {
    if (!queue.empty() && links_.can_send(node)) work += flush(node, queue);
  }
  return work + links_.do_work(now);
}

std::uint32_t NodeLinks::flush(NodeId node, ServiceQueue& queue) {
  FixedVector<Outgoing, kMessagesPerSend> messages;
  FixedVector<struct iovec, kMessagesPerSend> pieces;
  queue.take_into(messages, pieces, kQueueBytes);
  links_.send(node, {messages.begin(), messages.size()});
  return static_cast<std::uint32_t>(messages.size());
}

void NodeLinks::on_link_up(NodeId node) {
  queues_.try_emplace(node, kQueueBytes);
  links_up_.add(1);
}

void NodeLinks::on_link_down(NodeId node, Errc) {
  queues_.at(node).clear();
  links_up_.add(-1);
}

void NodeLinks::on_message(const raft::Message& message, ByteView) {
  links_.close(message.from, "a Raft message arrived on a node link");
}

void NodeLinks::on_service(NodeId node, Service service, ByteView payload) {
  if (service.kind != kProbe) deliver_({.address = {service.group, node}, .service = service}, payload);
}

void NodeLinks::on_link_doubted(NodeId node) {
  static_cast<void>(send({.node = node}, {.kind = kProbe}, {}));
}

}  // namespace esc::peer
