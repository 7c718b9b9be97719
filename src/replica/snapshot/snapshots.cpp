#include "snapshots.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "../applier.h"
#include "../raft_group_state.h"
#include "snapshot_fetch.h"

namespace esc::replica {
namespace {

// Backoff between failed fetches, for example while the disk is full.
constexpr Nanos kFetchPauseMin = 100 * kMillisecond;
constexpr Nanos kFetchPauseMax = 10 * kSecond;

}  // namespace

Snapshots::Snapshots(RaftGroupState& group, const SnapshotNeighbours& neighbours)
    : group_(group), neighbours_(neighbours), throttle_(group, neighbours.peers) {}
Snapshots::~Snapshots() = default;

void Snapshots::begin(const raft::SnapshotRequest& request) {
  ESC_ASSERT_MSG(fetch_ == nullptr, "one snapshot at a time");
  const RaftGroupContext& context = group_.context;
  throttle_.delay_until(context.now + pause_);
  fetch_ = std::make_unique<SnapshotFetch>(group_, neighbours_, throttle_, request);
  if (pause_ == 0)
    context.logger.info("snapshot_fetch",
                        {{"group", context.options.id}, {"from", request.from}, {"index", request.index}});
  group_.log.set_electable(false);  // the files will be ahead of the Raft log during the fetch
}

std::uint32_t Snapshots::do_work(Nanos now) {
  if (fetch_ == nullptr) {
    if (throttle_.holds_slot() && group_.caught_up()) throttle_.release(now);
    return 0;
  }
  // The previous leader may have had damaged data, and may take the leadership back soon.
  if (const NodeId leader = group_.log.core().leader();
      pause_ > 0 && leader != NodeId(0) && leader != failing_from_) {
    pause_ = 0;
    throttle_.delay_until(now);
  }
  throttle_.refresh_limits(now);
  const std::uint32_t work = fetch_->do_work(now);
  if (!fetch_->ended() || !fetch_->quiet()) return work;
  give_up();
  return work + 1;
}

void Snapshots::give_up() {
  const std::string_view why = fetch_->why();
  const NodeId leader = group_.log.core().leader();
  if (std::exchange(failing_from_, leader) == leader && why == failing_) {
    pause_ = std::clamp(2 * pause_, kFetchPauseMin, kFetchPauseMax);
  } else {
    pause_ = 0;
    failing_ = why;
    group_.context.logger.warn("snapshot_given_up",
                               {{"group", group_.context.options.id},
                                {"from", fetch_->from()},
                                {"why", why},
                                {"fix", "the node retries automatically; if its disk is full, free space"}});
  }
  end({});
}

Nanos Snapshots::next_deadline() const {
  return fetch_ != nullptr ? fetch_->next_deadline() : std::numeric_limits<Nanos>::max();
}

void Snapshots::installed() {
  const Checkpoint& checkpoint = fetch_->installed();
  raft::SnapshotDone done;
  done.installed = true;
  done.index = checkpoint.through;
  done.index_term = checkpoint.through_term;
  done.configuration = checkpoint.configuration;
  group_.context.logger.info("snapshot_installed", {{"group", group_.context.options.id},
                                                    {"index", done.index},
                                                    {"partitions", checkpoint.partitions.size()},
                                                    {"milliseconds", fetch_->duration() / kMillisecond},
                                                    {"bytes", fetch_->bytes_fetched()}});
  failing_ = {};
  pause_ = 0;
  end(done);
}

void Snapshots::end(const raft::SnapshotDone& done) {
  fetch_.reset();
  throttle_.on_fetch_ended(group_.context.now);
  group_.log.snapshot_ended(done);
  neighbours_.applier.apply_deferred();
}

bool Snapshots::holds_state() const {
  return fetch_ != nullptr && fetch_->holds_state();
}

bool Snapshots::quiet() const {
  return !holds_state() || fetch_->quiet();
}

}  // namespace esc::replica
