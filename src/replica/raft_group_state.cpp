#include "raft_group_state.h"

#include <utility>
#include "paths.h"

namespace esc::replica {

RaftGroupState::RaftGroupState(RaftGroupContext given, ReplicatedLog::Owner& owner)
    : context(std::move(given)),
      ring(context.options.ring_memory, context.options.frame_bytes_max),
      tail_cache(ring),
      partitions(
          context.env.files, context.env.disk,
          {.directory = partitions_path(context.options.data_directory),
           .store = context.options.store,
           .burying =
               [this](Partition& partition) { derived_state.ids().forget_deleted_partition(partition); }}),
      segments(ring, context.logger,
               PartitionActivity(context.options.checkpoint_interval, context.options.defer_partitions_min),
               {.group = context.options.id,
                .directory = context.options.data_directory,
                .set_times =
                    [this](store::BatchRef& batch, WallMs entry_ms) {
                      batch.appended_ms =
                          context.suspect_stamps.append_time(batch.max_timestamp, entry_ms, context.level);
                      if (!context.is_injected(InjectedBug::old_timestamps_expire))
                        batch.written_ms = context.clock.with_downtime(entry_ms);
                    },
                .written = [](Partition& partition) { partition.catch_up_with_log_start(); },
                .failed = [this](const std::string& cause) { context.fail(cause); }}),
      derived_state(context, partitions, tail_cache),
      log(context, ring, tail_cache, owner),
      participant(context, partitions, tail_cache, log, derived_state.branches()) {}

}  // namespace esc::replica
