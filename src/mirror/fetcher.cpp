#include "fetcher.h"

#include <algorithm>

namespace esc::mirror {
namespace {

using Phase = PartitionCopy::Phase;

constexpr std::int32_t kFetchWaitMs = 500;
constexpr Nanos kOverdueAfter = 1500 * kMillisecond;
// A response exists three times in the fetcher and once in the broker. The fetchers of a mirror divide this.
constexpr std::int64_t kMirrorFetchBytes = 8 * kMiB;
constexpr std::int64_t kFetchBytesMin = 16 * kKiB;
constexpr std::int64_t kFetchBytesMax = 2 * kMiB;
constexpr std::int32_t kPartitionFetchBytes = kMiB;
constexpr Nanos kThrottleMax = 60 * kSecond;
constexpr Nanos kFullRingTimeout = 5 * kSecond;
constexpr std::int16_t kFetchByIdSince = 13;

// Decodes the response without copying its records.
class FetchCall final : public async_client::KafkaCall, ArenaSource {
 public:
  explicit FetchCall(const wire::FetchRequest& request) : request_(request) {}

  [[nodiscard]] wire::ApiKey api() const override { return wire::ApiKey::fetch; }
  [[nodiscard]] ByteView encode(client::RequestTracker& tracker, ByteSpan buffer,
                                std::int16_t version) const override {
    return tracker.ask(buffer, request_, version);
  }
  [[nodiscard]] bool decode(ByteView body, std::int16_t version) override {
    Arena arena(*this);
    const auto decoded = wire::decode<wire::FetchResponse>(body, version, arena);
    if (decoded) response = *decoded;
    bytes = body.size();
    has_topic_ids = version >= kFetchByIdSince;
    return decoded.has_value();
  }
  [[nodiscard]] wire::ErrorCode error_code() const override { return response.error_code; }

  wire::FetchResponse response;
  std::size_t bytes = 0;
  bool has_topic_ids = false;

 private:
  std::span<std::byte> more(std::size_t wanted) override {
    const std::size_t size = std::max<std::size_t>(wanted, 16 * kKiB);
    return {blocks_.emplace_back(std::make_unique_for_overwrite<std::byte[]>(size)).get(), size};
  }

  const wire::FetchRequest& request_;
  std::vector<std::unique_ptr<std::byte[]>> blocks_;
};

// Returns the batches from the offset `end` on, or nothing if no batch starts there.
ByteView batches_from(ByteView batches, std::int64_t end) {
  wire::BatchIterator iterator(batches);
  while (const auto batch = iterator.next()) {
    if (batch->base_offset() == end) return batches.last(iterator.rest().size() + batch->size());
  }
  return {};
}

}  // namespace

Fetcher::Fetcher(MirrorContext& context, std::string address, FetchBudget& budget, Alarm& returned)
    : context_(context), address_(std::move(address)), budget_(budget), returned_(returned) {
  ++budget_.fetchers;
  task_.run(run());
}

Fetcher::~Fetcher() {
  task_.clear();
  --budget_.fetchers;
  for (const auto* const list : {&partitions_, &added_}) {
    for (const auto& partition : *list) partition->fail(address_ + " does not respond");
  }
}

void Fetcher::add(std::shared_ptr<PartitionCopy> partition, std::int32_t leader_epoch) {
  partition->route(leader_epoch);
  partition->confirmed_at = confirmed_at_;
  added_.push_back(std::move(partition));
  needs_review_ = true;
  alarm_.ring();
}

bool Fetcher::is_overdue() const {
  return context_.environment.now() - std::max(responded_at_, budget_.next_fetch_at) > kOverdueAfter;
}

Task<void> Fetcher::run() {
  const std::optional<Nanos> forever;
  while (true) {
    if (!needs_check_ && !source_.is_connected(address_)) {
      for (const auto& partition : partitions_) partition->uncheck();
      needs_review_ = true;
    }
    if (std::exchange(needs_review_, false)) review_partitions();
    Status status;
    if (partitions_.empty())
      co_await alarm_.wait(forever);
    else if (needs_check_)
      status = co_await check();
    else
      status = co_await fetch();
    responded_at_ = context_.environment.now();
    if (status) continue;
    for (const auto& partition : partitions_) partition->fail(status.error().message);
    needs_review_ = true;
  }
}

// A change of the partitions starts a new session.
void Fetcher::review_partitions() {
  std::ranges::move(std::exchange(added_, {}), std::back_inserter(partitions_));
  if (std::erase_if(partitions_, [](const auto& each) { return each->phase() < Phase::unchecked; }) > 0)
    returned_.ring();
  std::ranges::sort(partitions_, {}, [](const auto& each) {
    return std::tuple(!each->topic().compacted, each->topic().since, each->index());
  });
  by_source_id_.clear();
  for (const auto& each : partitions_) by_source_id_[{each->topic().source_id, each->index()}] = each.get();
  needs_check_ =
      std::ranges::any_of(partitions_, [](const auto& each) { return each->phase() == Phase::unchecked; });
  advanced_.clear();
  session_epoch_ = 0;
  full_fetches_ = 0;
}

Task<Status> Fetcher::check() {
  std::vector<PartitionCopy*> unchecked;
  for (const auto& partition : partitions_) {
    if (!source_.is_connected(address_)) partition->uncheck();
    if (partition->phase() == Phase::unchecked) unchecked.push_back(partition.get());
  }
  needs_review_ = true;
  auto changes = co_await check_source(context_, source_, address_, unchecked);
  if (!changes) co_return std::unexpected(changes.error());
  co_await commit(std::move(*changes));
  co_return Status();
}

// The leader epoch makes the source reject the fetch if its log may have changed since the check.
wire::FetchRequest Fetcher::next_request(
    TopicList<wire::FetchRequest::Topic, wire::FetchRequest::Partition>& list) {
  if (session_epoch_ == 0) {
    // Without a session, the source fills each response from the start of the request.
    advanced_.clear();
    for (std::size_t i = 0; i < partitions_.size(); ++i)
      advanced_.push_back(partitions_[(full_fetches_ + i) % partitions_.size()].get());
  }
  for (const PartitionCopy* const partition : std::exchange(advanced_, {})) {
    list.add(partition->topic(), {.partition = partition->index(),
                                  .current_leader_epoch = partition->place().leader_epoch,
                                  .fetch_offset = partition->end(),
                                  .partition_max_bytes = kPartitionFetchBytes});
  }
  std::int64_t bytes = kMirrorFetchBytes / static_cast<std::int64_t>(budget_.fetchers);
  if (const std::int64_t rate = context_.definition.bytes_per_second; rate > 0)
    bytes = std::min(bytes, rate / 8);
  const bool is_injected = context_.environment.injected_bug() == InjectedBug::aborted_batches_copied;
  return {.max_wait_ms = kFetchWaitMs,
          .min_bytes = 1,
          .max_bytes = static_cast<std::int32_t>(std::clamp(bytes, kFetchBytesMin, kFetchBytesMax)),
          .isolation_level = static_cast<std::int8_t>(is_injected ? 0 : 1),
          .session_id = session_id_,
          .session_epoch = session_epoch_,
          .topics = list.topics(),
          .wants_dedup_window = true};
}

Task<Status> Fetcher::fetch() {
  Environment& environment = context_.environment;
  TopicList<wire::FetchRequest::Topic, wire::FetchRequest::Partition> list;
  const wire::FetchRequest request = next_request(list);
  FetchCall call(request);
  const Status status = co_await source_.perform(address_, call, Cluster::kTimeout, INT16_MAX);
  if (!status) co_return status;
  if (!call.has_topic_ids) co_return fail(Errc::unsupported, "the source must run Kafka 3.1 or later");
  const wire::FetchResponse& response = call.response;
  if (response.error_code != wire::ErrorCode::none) {
    session_id_ = 0;
    co_return source_.failure(response.error_code);
  }
  const bool is_throttled = response.throttle_time_ms > 0;
  session_id_ = response.session_id;
  session_epoch_ = session_id_ == 0 || session_epoch_ == INT32_MAX ? 0 : session_epoch_ + 1;
  const WallMs at = environment.wall_ms();
  std::vector<PendingChange> changes = convert(response, at);
  full_fetches_ += changes.size();
  // A throttled response is empty, and a full one may omit partitions that have new records.
  if (!is_throttled && std::cmp_less(call.bytes, request.max_bytes / 2)) *confirmed_at_ = at;
  co_await commit(std::move(changes));
  if (batches_.capacity() > 4 * kFetchBytesMax) batches_ = std::vector<std::byte>();
  const Nanos now = environment.now();
  if (const std::int64_t rate = context_.definition.bytes_per_second; rate > 0)
    budget_.next_fetch_at =
        std::max(budget_.next_fetch_at, now - kSecond / 8) + static_cast<Nanos>(call.bytes) * kSecond / rate;
  const Nanos pause =
      std::max(budget_.next_fetch_at - now, std::min(response.throttle_time_ms * kMillisecond, kThrottleMax));
  if (pause > 0) co_await sleep_for(environment, pause);
  co_return Status();
}

std::vector<PendingChange> Fetcher::convert(const wire::FetchResponse& response, WallMs at) {
  batches_.clear();
  id_rules_.clear();
  std::vector<PendingChange> changes;
  std::vector<std::size_t> starts;
  for (const auto& topic : response.responses) {
    for (const wire::FetchResponse::Partition& fetched : topic.partitions) {
      const auto found = by_source_id_.find({topic.topic_id, fetched.partition_index});
      if (found == by_source_id_.end() || found->second->phase() != Phase::fetching) continue;
      PartitionCopy& partition = *found->second;
      const std::size_t start = batches_.size();
      Converted converted{.end = partition.end()};
      if (fetched.error_code == wire::ErrorCode::none) {
        partition.saw_source_end(fetched.high_watermark, at);
        converted = converter_.convert(fetched, partition.end(), batches_);
      } else {
        converted.problem = source_error_text(fetched.error_code);
      }
      if (converted.end > partition.end()) {
        changes.push_back({&partition, partition.change(), converted.end, converted.newest_timestamp});
        changes.back().request.source_epoch =
            converted.epoch < 0 ? -1 : std::max(converted.epoch, partition.epoch());
        changes.back().request.lacks_tombstones = converted.has_gap && partition.may_miss_tombstones();
        changes.back().request.dedup_window = fetched.dedup_window;
        changes.back().request.dedup_window.id = *id_rules_.emplace(fetched.dedup_window.id).first;
        starts.push_back(start);
      } else if (converted.problem.empty()) {
        partition.recover();
      } else {
        partition.fail(std::move(converted.problem), fetched.error_code == wire::ErrorCode::none);
        needs_review_ = true;
      }
    }
  }
  starts.push_back(batches_.size());
  for (std::size_t i = 0; i < changes.size(); ++i)
    changes[i].request.records = ByteView(batches_).subspan(starts[i], starts[i + 1] - starts[i]);
  return changes;
}

Task<void> Fetcher::commit(std::vector<PendingChange> changes) {
  const Nanos deadline = context_.environment.now() + kFullRingTimeout;
  for (Nanos pause = 0; !changes.empty(); pause += kMillisecond) {
    if (pause > 0) co_await sleep_for(context_.environment, pause);
    std::vector<wire::CopyRecordsRequest::Partition> partitions;
    for (const PendingChange& change : changes) partitions.push_back(change.request);
    const wire::CopyRecordsRequest request{partitions};
    const auto reply = co_await local_.ask<wire::CopyRecordsResponse>(Cluster::kThisNode, request);
    std::string problem = reply ? "" : reply.error().message;
    if (reply && reply->message.partitions.size() != changes.size())
      problem = local_error_text(reply->message.error_code);
    std::vector<PendingChange> rest;
    for (std::size_t i = 0; i < changes.size(); ++i) {
      PartitionCopy& partition = *changes[i].partition;
      if (!problem.empty()) {
        partition.fail_locally(problem);
      } else if (settle(changes[i], reply->message.partitions[i])) {
        if (context_.environment.now() < deadline)
          rest.push_back(changes[i]);
        else
          partition.fail_locally(local_error_text(wire::ErrorCode::request_timed_out));
      }
      if (partition.phase() != Phase::fetching) needs_review_ = true;
    }
    changes = std::move(rest);
  }
}

bool Fetcher::settle(PendingChange& change, const wire::CopyRecordsResponse::Partition& result) {
  PartitionCopy& partition = *change.partition;
  if (result.error_code == wire::ErrorCode::request_timed_out) return true;
  if (result.error_code != wire::ErrorCode::none) {
    partition.fail_locally(local_error_text(result.error_code));
    return false;
  }
  wire::CopyRecordsRequest::Partition& request = change.request;
  if (request.records.empty()) {
    // The node's description has the new state of the mark.
    partition.drop();
    context_.describe_again.ring();
    return false;
  }
  if (result.high_watermark == change.end) {
    partition.advance(change.end, request.source_epoch, change.newest_timestamp);
    partition.recover();
    advanced_.push_back(&partition);
    return false;
  }
  request.end = result.high_watermark;
  request.records = batches_from(request.records, request.end);
  if (request.records.empty()) partition.fail_locally(local_error_text(wire::ErrorCode::offset_out_of_range));
  return !request.records.empty();
}

}  // namespace esc::mirror
