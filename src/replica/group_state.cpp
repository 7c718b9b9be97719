#include "group_state.h"

#include <utility>

namespace esc::replica {

GroupState::GroupState(GroupContext given, ReplicatedLog::Owner& owner)
    : context(std::move(given)),
      ring(context.options.ring_memory, context.options.frame_bytes_max),
      tails(ring),
      partitions(context.env.files, context.env.disk,
                 {.directory = context.options.data_directory + "/partitions",
                  .store = context.options.store,
                  .burying = [this](Partition& partition) { memories.ids().bury(partition); }}),
      segments(ring, context.logger,
               {.group = context.options.id,
                .directory = context.options.data_directory,
                .append_time =
                    [this](WallMs stamp_ms, WallMs entry_ms) {
                      return context.suspect_stamps.append_time(stamp_ms, entry_ms, context.level);
                    },
                .written = [](Partition& partition) { partition.catch_up_with_log_start(); },
                .failed = [this](const std::string& cause) { context.fail(cause); }}),
      memories(context, partitions, tails),
      log(context, ring, tails, owner),
      participant(context, partitions, tails, log, memories.shares()) {}

}  // namespace esc::replica
