#include "stale_client.h"

#include <fmt/format.h>

#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_fetch.h"

namespace esc::escsim {
namespace {

constexpr std::string_view kStaleGroup = "stale";
constexpr std::int16_t kStaleCommitVersion = 8;
constexpr std::int16_t kStaleFetchVersion = 7;

}  // namespace

StaleClient::StaleClient(World& world, std::uint32_t host_number, std::string name, Prng prng,
                         std::uint64_t first_number)
    : Sender(world, host_number, std::move(name), prng), next_number_(first_number) {
  topic_ = kRecreatedTopic;
}

Nanos StaleClient::work(Nanos now) {
  if (stopping()) return INT64_MAX;
  if (now < next_) return next_;
  next_ = now + prng_.between(5, 50) * kMillisecond;
  if (producing_ < 3) produce(static_cast<std::int32_t>(prng_.below(kRecreatedPartitions)));
  if (!asking_) prng_.chance(1, 3) ? commit() : read_offset();
  return next_;
}

void StaleClient::produce(std::int32_t partition) {
  const Batch batch = make_batch(next_number_, {});
  ++producing_;
  send_by(
      *link_to(nodes_.try_emplace(partition, any_node()).first->second), partition, batch.bytes,
      [this, partition, numbers = batch.numbers,
       deleted = world_.model.deleted_generations()](const ByteView* body) {
        --producing_;
        const auto result = body == nullptr ? std::nullopt : outcome(*body);
        if (!result || result->code != wire::ErrorCode::none) {
          if (!result || (result->code != wire::ErrorCode::unknown_topic_or_partition && prng_.chance(1, 2)))
            nodes_.erase(partition);
          return;
        }
        acknowledged_ += numbers.size();
        world_.model.acknowledged_recreated(partition, result->base_offset, numbers, deleted);
      });
}

void StaleClient::commit() {
  const std::string metadata = std::to_string(next_number_++);
  const wire::OffsetCommitRequest::Partition partition{
      .partition_index = 0, .committed_offset = 0, .committed_metadata = std::string_view(metadata)};
  const wire::OffsetCommitRequest::Topic topic{.name = topic_, .partitions = {&partition, 1}};
  wire::OffsetCommitRequest request;
  request.group_id = kStaleGroup;
  request.topics = {&topic, 1};
  if (coordinator_ == 0) coordinator_ = any_node();
  asking_ = true;
  link_to(coordinator_, /*spare=*/true)
      ->call(request, kStaleCommitVersion, kCallTimeout,
             [this, metadata, node = coordinator_](const ByteView* body) {
               asking_ = false;
               coordinator_ = 0;
               if (body == nullptr) return;
               const Reply<wire::OffsetCommitResponse> answer(*body, kStaleCommitVersion);
               if (!answer || answer->topics.size() != 1 || answer->topics[0].partitions.size() != 1)
                 return world_.model.fail(name_ + ": malformed OffsetCommit response");
               if (answer->topics[0].partitions[0].error_code != wire::ErrorCode::none) return;
               coordinator_ = node;
               commits_[metadata] = world_.model.newest_generation();
             });
}

void StaleClient::read_offset() {
  const std::int32_t partition = 0;
  const wire::OffsetFetchRequest::Topic topic{topic_, {&partition, 1}};
  wire::OffsetFetchRequest request;
  request.group_id = kStaleGroup;
  request.topics = wire::Array<wire::OffsetFetchRequest::Topic>(&topic, 1);
  asking_ = true;
  link_to(any_node(), /*spare=*/true)
      ->call(request, kStaleFetchVersion, kCallTimeout,
             [this, created = world_.model.created_generation()](const ByteView* body) {
               asking_ = false;
               if (body == nullptr) return;
               const Reply<wire::OffsetFetchResponse> answer(*body, kStaleFetchVersion);
               if (!answer) return world_.model.fail(name_ + ": malformed OffsetFetch response");
               if (answer->error_code != wire::ErrorCode::none) return;
               if (created > 1 && !commits_.empty())
                 world_.model.probes().hit(Probe::offset_after_recreation);
               const auto commit = commits_.find(answer->topics[0].partitions[0].metadata.value_or(""));
               if (commit != commits_.end() && commit->second < created &&
                   world_.model.is_fenced(commit->second))
                 world_.model.fail(fmt::format(
                     "{}: OffsetFetch returned an offset of generation {} after generation {} was created",
                     name_, commit->second, created));
             });
}

}  // namespace esc::escsim
