#include "upgrade.h"

#include <algorithm>

#include "../core/every_core.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"
#include "node_admin.h"

namespace esc::broker {
namespace {

constexpr Nanos kLookInterval = 100 * kMillisecond;
constexpr Nanos kTellInterval = 2 * kSecond;

}  // namespace

std::uint32_t Upgrade::do_work(Nanos now) {
  replica::Group* const first = context_.group(GroupId(0));
  if (now >= next_look_ || !orders_.empty()) look(now);
  if (context_.options().plant == Plant::level_raised_early)
    first->raise_level(first->level_max(context_.options().node));
  if (new_log_waits()) {
    look(now);  // those who have just elected a leader are linked
    if (new_log_waits()) first->raise_level(std::min(first->begun_at(), level_of_seen()));
  }
  // That it is new is known by its first entry.
  first->keep_whole_log(first->core().commit_index() == Index(0) || new_log_waits());
  if (now >= next_tell_) tell(now);
  return answer();
}

void Upgrade::on_level(Level level) {
  ask_every_core(
      context_.router(), [level](Broker& target) { target.context().cluster().set_level(level); },
      [this, level](const auto&) { known_level_ = std::max(known_level_, level); });
}

bool Upgrade::new_log_waits() const {
  const replica::Group* const first = context_.group(GroupId(0));
  return first != nullptr && master_.applied() == Index(0) && first->level() < first->begun_at() &&
         first->level() < level_of_seen();
}

// --- who can do what ------------------------------------------------------------------------------------

void Upgrade::look(Nanos now) {
  next_look_ = now + kLookInterval;
  const replica::Group& first = *context_.group(GroupId(0));
  const NodeId self = context_.options().node;
  const std::vector<replica::NodeRecord>& changed = master_.nodes().nodes;
  looked_.clear();
  for (const replica::NodeRecord& record : changed.empty() ? context_.options().nodes : changed) {
    const auto known = std::ranges::find(nodes_, record.node, &NodeLevel::node);
    looked_.push_back(known != nodes_.end() ? *known : NodeLevel{.node = record.node});
    if (record.node == self || first.linked(record.node))
      looked_.back() = {record.node, first.level_max(record.node), now};
  }
  if (looked_.empty()) looked_.push_back({self, first.level_max(self), now});
  std::swap(nodes_, looked_);
}

// A leader that began after a node went down has never heard it.
void Upgrade::tell(Nanos now) {
  next_tell_ = now + kTellInterval;
  if (nodes_.size() < 2) return;
  replica::Group& first = *context_.group(GroupId(0));
  told_.clear();
  ByteWriter writer(told_);
  for (const NodeLevel& node : nodes_) {
    if (node.seen_at == now || node.level_max == Level(0)) continue;
    writer.number(node.node.value());
    writer.number(node.level_max.value());
    writer.number((now - node.seen_at) / kMillisecond);
  }
  if (told_.empty()) return;
  for (const NodeLevel& node : nodes_) {
    if (first.linked(node.node))
      static_cast<void>(first.send_service(node.node, {.kind = kServiceLevels, .tag = 0}, told_));
  }
}

void Upgrade::on_heard(ByteView payload) {
  const Nanos now = context_.env().clock.now();
  ByteReader reader(payload);
  while (!reader.failed() && !reader.at_end()) {
    const NodeId node(reader.number<std::uint32_t>());
    const Level level_max(reader.number<std::uint16_t>());
    const auto ago_ms = reader.number<std::int64_t>();
    const auto known = std::ranges::find(nodes_, node, &NodeLevel::node);
    if (reader.failed() || known == nodes_.end() || ago_ms < 0 || ago_ms > now / kMillisecond) continue;
    const Nanos seen_at = now - ago_ms * kMillisecond;
    if (known->level_max == Level(0) || seen_at > known->seen_at) *known = {node, level_max, seen_at};
  }
}

Level Upgrade::level_of_seen() const {
  Level level = kLevelMax;
  for (const NodeLevel& node : nodes_) {
    if (node.level_max != Level(0)) level = std::min(level, node.level_max);
  }
  return level;
}

std::string Upgrade::who_cannot(Level level) const {
  std::string who;
  for (const NodeLevel& node : nodes_) {
    if (node.level_max >= level) continue;
    who += (who.empty() ? "node " : "; node ") + std::to_string(node.node.value());
    who += node.level_max == Level(0) ? " is down, so its highest supported feature level is unknown"
                                      : " runs a release that supports feature level " +
                                            std::to_string(node.level_max.value()) + " at most";
  }
  return who;
}

// --- orders ---------------------------------------------------------------------------------------------

std::uint32_t Upgrade::answer() {
  std::uint32_t work = 0;
  while (!orders_.empty() && (!orders_.front().finalize || carry_out(orders_.front()))) {
    UpgradeOrder& order = orders_.pop_front();
    order.nodes = nodes_;
    context_.router().reply(order);
    ++work;
  }
  return work;
}

// False: it is on its way.
bool Upgrade::carry_out(UpgradeOrder& order) {
  replica::Group& first = *context_.group(GroupId(0));
  const Level wanted = first.level_max(context_.options().node);
  if (!first.leading()) {
    order.code = wire::ErrorCode::not_controller;
    order.message = "this node is not the controller; see controller_id in the metadata";
    return true;
  }
  if (known_level_ >= wanted) return true;
  if (const std::string who = who_cannot(wanted); !who.empty()) {
    order.code = wire::ErrorCode::policy_violation;
    order.message =
        who + ". Start this release on every node, or decommission lost nodes with esctl node remove";
    return true;
  }
  first.raise_level(wanted);
  return false;
}

}  // namespace esc::broker
