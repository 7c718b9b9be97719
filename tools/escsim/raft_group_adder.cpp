#include "raft_group_adder.h"

#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/upgrade.h"

namespace esc::escsim {

Nanos RaftGroupAdder::work(Nanos now) {
  if (asking_ || done_) return INT64_MAX;
  if (next_ == 0) next_ = now + prng_.between(1, world_.scenario.chaos_time / 2);
  if (now < next_) return next_;
  asking_ = true;
  const wire::RaiseGroupsRequest request{.groups = static_cast<std::int32_t>(world_.scenario.groups)};
  any_link()->call(request, 0, kCallTimeout, [this](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + 50 * kMillisecond;
    if (body == nullptr) return;
    const Reply<wire::RaiseGroupsResponse> answer(*body, 0);
    if (!answer) return world_.model.fail(name_ + ": malformed response");
    world_.trace.event(name_, "adds Raft groups: {}", wire::to_string(answer->error_code));
    done_ = answer->error_code == wire::ErrorCode::none;
    if (answer->error_code == wire::ErrorCode::invalid_request) finalize();
  });
  return now + 50 * kMillisecond;
}

// A new cluster that crashes in its first moments may stay at feature level 1.
void RaftGroupAdder::finalize() {
  any_link()->call(wire::UpgradeRequest{.finalize = true}, 0, kCallTimeout, [](const ByteView*) {});
}

}  // namespace esc::escsim
