#include "source_check.h"

#include <algorithm>

#include "batch_converter.h"
#include "esc/wire/api/offset_for_leader_epoch.h"
#include "promoted_topics.h"

namespace esc::mirror {
namespace {

// Returns the offset to which an operator lets a stopped partition skip, or -1.
std::int64_t requested_skip(const catalog::Mirror& mirror, const PartitionCopy& partition) {
  if (!partition.is_stopped()) return -1;
  const auto skip = std::ranges::find_if(mirror.skips, [&](const catalog::Mirror::Skip& each) {
    return each.topic == partition.topic().id.bytes && each.partition == partition.index();
  });
  return skip == mirror.skips.end() ? -1 : skip->to;
}

void evaluate_source(PartitionCopy& partition, const ListedOffset& start, const ListedOffset& end,
                     const CopyEnd& copy, WallMs at, std::vector<PendingChange>& changes) {
  for (const wire::ErrorCode code : {start.code, end.code, copy.code}) {
    if (code != wire::ErrorCode::none) return partition.fail(source_error_text(code));
  }
  PendingChange change{&partition, partition.change(), partition.end()};
  if (end.offset < partition.end() || copy.is_lost) {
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

// The leader of the reclaimed partition compares the ends.
void evaluate_reclaimed(PartitionCopy& partition, const CommonEnds& ends,
                        std::vector<PendingChange>& changes) {
  const auto found = ends.find({partition.topic().source_id, partition.index()});
  if (found == ends.end()) return partition.fail(source_error_text(wire::ErrorCode::not_leader_or_follower));
  PendingChange& change = changes.emplace_back(&partition, partition.change(), partition.end());
  change.request.confirms = true;
  change.request.source_end = found->second.end;
  change.request.source_end_at_ms = found->second.at;
}

}  // namespace

Task<Status> compare_epochs(Cluster& source, const std::string& address, std::span<CopyEnd> copies) {
  using Request = wire::OffsetForLeaderEpochRequest;
  TopicList<Request::Topic, Request::Partition> list;
  std::map<std::pair<std::string_view, std::int32_t>, CopyEnd*> asked;
  for (CopyEnd& copy : copies) {
    if (copy.epoch < 0) continue;
    copy.code = wire::ErrorCode::unknown_server_error;
    asked[{copy.place.topic->name, copy.place.index}] = &copy;
    list.add(*copy.place.topic, {copy.place.index, copy.place.leader_epoch, copy.epoch});
  }
  if (list.empty()) co_return Status();
  Request request;
  request.replica_id = -1;
  request.topics = list.topics();
  const auto reply = co_await source.ask<wire::OffsetForLeaderEpochResponse>(address, request);
  if (!reply) co_return std::unexpected(reply.error());
  for (const auto& topic : reply->message.topics) {
    for (const auto& each : topic.partitions) {
      CopyEnd* const copy = asked[{topic.topic, each.partition}];
      if (copy == nullptr) continue;
      copy->code = each.error_code;
      // A lower epoch in the response means that the source's log has no batch of the copy's last epoch.
      copy->is_lost = each.end_offset < copy->end || each.leader_epoch < copy->epoch;
    }
  }
  co_return Status();
}

Task<Result<std::vector<PendingChange>>> check_source(MirrorContext& context, Cluster& source,
                                                      const std::string& address,
                                                      std::span<PartitionCopy* const> partitions) {
  const WallMs at = context.environment.wall_ms();
  std::vector<Place> places;
  std::vector<CopyEnd> copies;
  for (const PartitionCopy* const partition : partitions) {
    places.push_back(partition->place());
    copies.push_back({partition->place(), partition->end(), partition->epoch()});
  }
  const auto starts = co_await source.list_offsets(address, places, OffsetKind::log_start);
  if (!starts) co_return std::unexpected(starts.error());
  const auto ends = co_await source.list_offsets(address, places, OffsetKind::high_watermark);
  if (!ends) co_return std::unexpected(ends.error());
  Status status = co_await compare_epochs(source, address, copies);
  CommonEnds common_ends;
  if (status && std::ranges::any_of(partitions, &PartitionCopy::is_unconfirmed))
    status = co_await read_common_ends(source, address, common_ends);
  if (!status) co_return std::unexpected(status.error());
  // The first three requests name their topics. The id shows that the responses are not about a recreated
  // topic.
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
    ListedOffset start = (*starts)[i];
    start.offset =
        std::max(start.offset, std::min(requested_skip(context.definition, partition), (*ends)[i].offset));
    if (topic == nullptr || topic->topic_id != partition.topic().source_id)
      partition.fail(source_error_text(wire::ErrorCode::unknown_topic_id));
    else if (partition.is_unconfirmed())
      evaluate_reclaimed(partition, common_ends, changes);
    else
      evaluate_source(partition, start, (*ends)[i], copies[i], at, changes);
  }
  co_return changes;
}

}  // namespace esc::mirror
