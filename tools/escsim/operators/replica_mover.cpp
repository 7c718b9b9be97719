#include "replica_mover.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/upgrade.h"

namespace esc::escsim {

std::vector<std::int32_t> ReplicaMover::draw_nodes() {
  if (prng_.chance(1, 10)) return {};
  std::vector<std::int32_t> nodes(world_.scenario.nodes);
  std::iota(nodes.begin(), nodes.end(), 1);
  for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[prng_.below(i)]);
  nodes.resize(std::min<std::size_t>(nodes.size(), prng_.chance(1, 6) ? 4 : 3));
  return nodes;
}

Nanos ReplicaMover::work(Nanos now) {
  if (asking_ || stopping()) return INT64_MAX;
  if (now < next_) return next_;
  asking_ = true;
  const std::vector<std::int32_t> nodes = draw_nodes();
  const auto group = static_cast<std::int32_t>(prng_.below(world_.scenario.groups));
  const std::string what = fmt::format("moves Raft group {} to [{}]", group, fmt::join(nodes, ","));
  const wire::MoveReplicasRequest request{.raft_group = group, .nodes = nodes};
  any_link()->call(request, 0, kCallTimeout, [this, what](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + 50 * kMillisecond;
    if (body == nullptr) return;
    const Reply<wire::MoveReplicasResponse> answer(*body, 0);
    if (!answer) return world_.model.fail(name_ + ": malformed response");
    world_.trace.event(name_, "{}: {}", what, wire::to_string(answer->error_code));
    if (answer->error_code == wire::ErrorCode::none)
      next_ += prng_.between(0, 2 * world_.scenario.move_every);
  });
  return now + 50 * kMillisecond;
}

}  // namespace esc::escsim
