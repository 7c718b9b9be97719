#include "failed_read.h"

namespace esc::broker {

wire::ErrorCode failed_read(CoreContext& context, replica::RaftGroup& group, PartitionId partition,
                            Errc code) {
  if (code == Errc::out_of_range || code == Errc::not_found) return out_of_range(group);
  const replica::PartitionReader reader = group.reader(partition);
  const std::string_view detail = reader.exists() ? reader.last_error() : std::string_view("");
  context.log().error("segment_read_failed",
                      {{"cause", code},
                       {"detail", detail},
                       {"fix", "the damaged range is not served; other partitions are not affected"}});
  if (code == Errc::corruption && reader.exists()) group.report_damage(detail);
  return wire::ErrorCode::kafka_storage_error;
}

}  // namespace esc::broker
