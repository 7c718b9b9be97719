#include "source_check.h"

#include "batch_converter.h"
#include "esc/wire/api/offset_for_leader_epoch.h"

namespace esc::mirror {
namespace {

using EpochEnd = wire::OffsetForLeaderEpochResponse::Partition;

// Returns one result for each partition. A partition without a known epoch gets a result that matches it.
Task<Result<std::vector<EpochEnd>>> epoch_ends(Cluster& source, const std::string& address,
                                               std::span<PartitionCopy* const> partitions) {
  using Request = wire::OffsetForLeaderEpochRequest;
  TopicList<Request::Topic, Request::Partition> list;
  std::map<std::pair<std::string_view, std::int32_t>, EpochEnd*> asked;
  std::vector<EpochEnd> ends(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const PartitionCopy& partition = *partitions[i];
    ends[i].end_offset = partition.end();
    if (partition.epoch() < 0) continue;
    ends[i].error_code = wire::ErrorCode::unknown_server_error;
    asked[{partition.topic().name, partition.index()}] = &ends[i];
    list.add(partition.topic(), {partition.index(), partition.place().leader_epoch, partition.epoch()});
  }
  if (list.empty()) co_return ends;
  Request request;
  request.replica_id = -1;
  request.topics = list.topics();
  const auto reply = co_await source.ask<wire::OffsetForLeaderEpochResponse>(address, request);
  if (!reply) co_return std::unexpected(reply.error());
  for (const auto& topic : reply->message.topics) {
    for (const EpochEnd& each : topic.partitions) {
      if (EpochEnd* const end = asked[{topic.topic, each.partition}]) *end = each;
    }
  }
  co_return ends;
}

void evaluate_source(PartitionCopy& partition, const ListedOffset& start, const ListedOffset& end,
                     const EpochEnd& epoch, WallMs at, std::vector<PendingChange>& changes) {
  for (const wire::ErrorCode code : {start.code, end.code, epoch.error_code}) {
    if (code != wire::ErrorCode::none) return partition.fail(source_error_text(code));
  }
  PendingChange change{&partition, partition.change(), partition.end()};
  // A lower epoch in the response means that the source's log has no batch of the copy's last epoch.
  if (end.offset < partition.end() || epoch.end_offset < partition.end() ||
      epoch.leader_epoch < partition.epoch()) {
    change.request.diverged = true;
    if (partition.doubt(lost_topic_text(kDiverged))) changes.push_back(change);
    return;
  }
  partition.saw_source_end(end.offset, at);
  if (start.offset <= partition.end()) return partition.pass_check();
  if (start.offset - partition.end() > kGapMax)
    return partition.fail("the source's log start offset exceeds the limit of 2^44", true);
  change.request.skip_to = change.end = start.offset;
  changes.push_back(change);
}

}  // namespace

Task<Result<std::vector<PendingChange>>> check_source(MirrorContext& context, Cluster& source,
                                                      const std::string& address,
                                                      std::span<PartitionCopy* const> partitions) {
  const WallMs at = context.environment.wall_ms();
  std::vector<Place> places;
  for (const PartitionCopy* const partition : partitions) places.push_back(partition->place());
  const auto starts = co_await source.list_offsets(address, places, OffsetKind::log_start);
  if (!starts) co_return std::unexpected(starts.error());
  const auto ends = co_await source.list_offsets(address, places, OffsetKind::high_watermark);
  if (!ends) co_return std::unexpected(ends.error());
  const auto epochs = co_await epoch_ends(source, address, partitions);
  if (!epochs) co_return std::unexpected(epochs.error());
  // These three requests name their topics. The id shows that the responses are not about a recreated topic.
  std::vector<std::string> names;
  for (const Place& place : places) {
    if (names.empty() || names.back() != place.topic->name) names.push_back(place.topic->name);
  }
  const auto metadata = co_await source.metadata_from(address, &names);
  if (!metadata) co_return std::unexpected(metadata.error());
  const Leaders leaders(metadata->message);
  std::vector<PendingChange> changes;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    PartitionCopy& partition = *partitions[i];
    const auto* const topic = leaders.topic(partition.topic().name);
    if (topic == nullptr || topic->topic_id != partition.topic().source_id)
      partition.fail(source_error_text(wire::ErrorCode::unknown_topic_id));
    else
      evaluate_source(partition, (*starts)[i], (*ends)[i], (*epochs)[i], at, changes);
  }
  co_return changes;
}

}  // namespace esc::mirror
