#include "lag_survey.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "../core/request_fields.h"
#include "coordinators.h"
#include "esc/base/fields.h"
#include "esc/coord/assigned.h"
#include "esc/peer/services.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {
namespace {

// Most batches fit in the first read. For a larger batch, that read returns the size needed.
constexpr std::size_t kFirstReadBytes = 16 * 1024;

}  // namespace

std::vector<LagItem> lag_items(CoreContext& context, const coord::StoredGroup& group) {
  std::map<std::pair<std::string_view, std::int32_t>, const coord::CommittedOffset*> partitions;
  for (const auto& [topic, offsets] : group.topics) {
    if (!is_current(context.cluster(), offsets)) continue;
    for (const auto& [index, offset] : offsets.partitions) partitions[{topic, index}] = &offset;
  }
  const KnownTopics topics(context);
  for (const coord::TopicPartition& assigned : coord::assigned_partitions(group, topics)) {
    const auto topic = topics.find(assigned.topic);
    if (topic && assigned.index >= 0 && assigned.index < topic->partitions)
      partitions.try_emplace({topic->name, assigned.index}, nullptr);
  }
  std::vector<LagItem> items;
  for (const auto& [partition, committed] : partitions) {
    LagItem& item = items.emplace_back();
    item.topic = partition.first;
    item.index = partition.second;
    item.committed =
        committed == nullptr ? coord::CommittedOffset{.metadata = {}, .committed_ms = -1} : *committed;
  }
  return items;
}

bool LagSurvey::take_time(CorePart& part) {
  const replica::PartitionRead& read = part.read;
  if (read.bytes.empty() && read.first_batch_bytes > read.buffer.size() &&
      read.first_batch_bytes <= part.scratch.size())
    return read_batch(part, read.first_batch_bytes);
  const auto batch = wire::BatchView::parse(read.bytes);
  if (!batch) return true;
  const std::int64_t written_ms = batch->log_append_time() ? batch->max_timestamp() : batch->base_timestamp();
  if (written_ms >= 0)
    part.cursor->lag_ms = std::max<std::int64_t>(part.owner->router().time() - written_ms, 0);
  return true;
}

void LagSurvey::on_read(replica::PartitionRead& read, Errc code) {
  auto& part = *static_cast<CorePart*>(read.context);
  if (code == Errc::ok && !take_time(part)) return;
  part.cursor = part.cursor->next;
  go_on(part);
}

bool LagSurvey::read_batch(CorePart& part, std::size_t bytes) {
  const LagItem& item = *part.cursor;
  const replica::PartitionReader reader = item.replica->reader(item.partition);
  if (!reader.exists()) return true;
  part.read.offset = std::max(Offset(item.committed.offset), item.log_start);
  part.read.until = part.read.offset.next();
  part.read.buffer = part.scratch.first(std::min(bytes, part.scratch.size()));
  part.read.context = &part;
  part.read.done = &LagSurvey::on_read;
  return reader.read(part.read) && take_time(part);
}

// Measures one item. Returns false if it has started an asynchronous read.
bool LagSurvey::look_at(CorePart& part, LagItem& item) {
  const replica::PartitionReader reader = item.replica->reader(item.partition);
  if (!reader.exists()) {  // the partition is being created, deleted or split off
    item.code = wire::ErrorCode::leader_not_available;
    return true;
  }
  const replica::PartitionBounds bounds = reader.bounds();
  item.log_start = bounds.log_start;
  item.log_end = bounds.high_watermark;
  // Records deleted by retention do not count as lag.
  const Offset next = std::max(Offset(item.committed.offset), item.log_start);
  item.lag_events = std::max<std::int64_t>(item.log_end.value() - next.value(), 0);
  if (item.lag_events == 0) {
    item.lag_ms = 0;
    return true;
  }
  // The offset is below the high watermark, so it is the last stable offset only if a transaction is open.
  if (next == bounds.last_stable) item.blocking_producer = reader.blocking_producer();
  return part.scratch.empty() || read_batch(part, kFirstReadBytes);
}

void LagSurvey::run_part(CoreContext& owner, CorePart& part) {
  part.owner = &owner;
  part.cursor = part.first;
  go_on(part);
}

void LagSurvey::go_on(CorePart& part) {
  for (; part.cursor != nullptr; part.cursor = part.cursor->next) {
    if (!look_at(part, *part.cursor)) return;
  }
  part.owner->router().reply(part);
}

void LagSurvey::measure(CoreContext& context, peer::Rpc& rpc, BufferPool& room, std::size_t batch_bytes_max) {
  begin(room);
  const ClusterView& cluster = context.cluster();
  std::map<RaftGroupId, std::vector<LagItem*>> remote;
  for (LagItem& item : items) {
    if (!locate(cluster.find(item.topic), item.index, item) ||
        cluster.catalog().placement(item.group) == nullptr)
      continue;
    item.code = wire::ErrorCode::leader_not_available;  // until the leader responds
    std::vector<LagItem*>& asked = remote[item.group];
    if (asked.size() == kLagPositionsMax) ask_leader(rpc, std::exchange(asked, {}), batch_bytes_max);
    asked.push_back(&item);
  }
  for (auto& [group, asked] : remote) ask_leader(rpc, std::move(asked), batch_bytes_max);
  send_to_cores(context, batch_bytes_max);
}

void LagSurvey::measure_locally(CoreContext& context, BufferPool& room, std::size_t batch_bytes_max) {
  begin(room);
  send_to_cores(context, batch_bytes_max);
}

void LagSurvey::begin(BufferPool& room) {
  room_ = &room;
  gather_.begin(this, [](void* self) {
    auto& survey = *static_cast<LagSurvey*>(self);
    for (const CorePart& part : survey.parts_)
      if (!part.scratch.empty()) survey.room_->free(part.scratch);
    survey.done();
  });
}

void LagSurvey::send_to_cores(CoreContext& context, std::size_t batch_bytes_max) {
  parts_ = std::vector<CorePart>(context.router().cores());
  split<CorePart>(context.router(), items, parts_);
  for (CorePart& part : parts_)
    if (part.has_items()) part.scratch = room_->allocate(batch_bytes_max);
  gather_.send_parts<&LagSurvey::run_part>(context.router(), parts_, &CorePart::has_items);
}

void LagSurvey::ask_leader(peer::Rpc& rpc, std::vector<LagItem*> asked, std::size_t batch_bytes_max) {
  constexpr peer::RpcMethod kMeasureLag{
      .kind = peer::kServiceLagRequest, .timeout = 3 * kSecond, .resend_after = kSecond};
  LagRequest request{.batch_bytes_max = static_cast<std::uint32_t>(batch_bytes_max)};
  for (const LagItem* const item : asked)
    request.positions.push_back({item->partition, item->committed.offset});
  auto payload = encode_fields(request);
  gather_.hold();
  const peer::RpcAddress leader{.group = asked.front()->group};
  rpc.call(leader, kMeasureLag, std::move(payload),
           [this, waiting = std::move(asked)](std::optional<peer::RpcResponse> response) {
             ByteReader reader(response ? response->payload : ByteView());
             const auto results = read_fields<LagResults>(reader);
             if (!reader.failed() && results.size() == waiting.size()) {
               for (std::size_t i = 0; i < results.size(); ++i)
                 std::tie(waiting[i]->code, static_cast<MeasuredLag&>(*waiting[i])) = results[i];
             }
             gather_.arrived();
           });
}

}  // namespace esc::broker
