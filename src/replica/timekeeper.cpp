#include "timekeeper.h"

#include <cstdlib>
#include <utility>

#include "esc/base/byte_codec.h"
#include "group_state.h"
#include "members/peers.h"
#include "snapshot/snapshot_messages.h"

namespace esc::replica {
namespace {

constexpr Nanos kLookEvery = 100 * kMillisecond;
constexpr Nanos kTellEvery = 10 * kSecond;
constexpr WallMs kSetMs = 1000;  // somebody has set the clock: it is not only corrected

}  // namespace

std::uint32_t Timekeeper::do_work(Nanos now) {
  if (now < next_look_ && to_tell_.empty()) return 0;
  next_look_ = now + kLookEvery;
  GroupContext& context = group_.context;
  const WallMs wall_ms = context.env.clock.wall_ms();
  context.clock.read(wall_ms, now, group_.log.core().configuration().voters, context.options.node);
  report(context.clock.ahead_ms());
  context.owner.on_clocks(context.options.id, context.clock.heard());
  const WallMs distance = wall_ms - now / kMillisecond;
  if (now >= tell_again_at_ || std::abs(distance - told_) > kSetMs) {
    tell_again_at_ = now + kTellEvery;
    told_ = distance;
    to_tell_.clear();
    for (const peer::PeerAddress& peer : context.options.peers) to_tell_.push_back(peer.node);
  }
  return tell(wall_ms);
}

std::uint32_t Timekeeper::tell(WallMs wall_ms) {
  if (peers_ == nullptr || to_tell_.empty()) return 0;
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  writer.number(wall_ms);
  writer.number(group_.context.clock.known_time(group_.context.now));
  std::vector<NodeId> later;
  std::uint32_t work = 0;
  for (const NodeId peer : std::exchange(to_tell_, {})) {
    if (!peers_->up(peer)) continue;
    if (peers_->queue_service(peer, {kMemberClock, 0}, payload)) {
      ++work;
    } else {
      later.push_back(peer);
    }
  }
  to_tell_ = std::move(later);
  return work;
}

void Timekeeper::on_told(NodeId from, ByteView payload) {
  ByteReader reader(payload);
  const auto time = reader.number<WallMs>();
  const auto group_time = reader.number<WallMs>();
  if (!reader.at_end()) return;
  group_.context.clock.hear(from, time, group_time, group_.context.now);
  next_look_ = 0;
}

// Once per node: every node has group 0.
void Timekeeper::report(WallMs ahead_ms) {
  GroupContext& context = group_.context;
  const bool alone = peers_ == nullptr;
  const bool was_off = !std::exchange(began_, true) && alone && ahead_ms > 0;
  if (differs_ == (ahead_ms != 0)) return;
  differs_ = ahead_ms != 0;
  if (differs_ && !was_off) ++context.stats.clock_differences;
  if (context.options.id != GroupId(0)) return;
  if (!differs_) {
    context.logger.info("clock_agrees", {{"what", "this node's clock is what it goes by again"}});
    return;
  }
  if (was_off) {
    return context.logger.info("clock_waits", {{"seconds_ahead", ahead_ms / 1000},
                                               {"what",
                                                "the node was off: nothing is deleted by age until a "
                                                "producer confirms the time, or for an hour"}});
  }
  context.logger.warn(
      "clock_differs",
      {{"seconds_ahead", ahead_ms / 1000},
       {"cause", alone ? "this node's clock has jumped, and no producer has confirmed it"
                       : "this node's clock is not where a majority of the nodes' clocks are"},
       {"effect",
        "records, event ids and offsets are kept by the time that the clocks agreed on; a "
        "node alone believes its "
        "clock after an hour"},
       {"fix", "check the time service (chronyc tracking, timedatectl)"}});
}

}  // namespace esc::replica
