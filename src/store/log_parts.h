// The state shared by the operations (append, read, sync and compaction) of one partition log.
#pragma once

#include "log_files.h"
#include "operations.h"
#include "remover.h"
#include "roll_schedule.h"
#include "segment_list.h"

namespace esc::store {

struct LogParts {
  LogParts(io::Disk& disk, const std::string& directory, const Options& options, CoreResources& resources)
      : files(disk, directory, options, resources),
        rolling({options.segment_bytes, options.segment_ms}),
        remover(files) {}

  LogFiles files;
  SegmentList row;
  RollSchedule rolling;
  Remover remover;
  Operations operations;
};

}  // namespace esc::store
