#include "copier.h"

#include <algorithm>
#include <set>

namespace esc::mirror {
namespace {

constexpr Nanos kRoutePauseMin = 20 * kMillisecond;
constexpr Nanos kRoutePauseMax = kSecond;
constexpr Nanos kProbeInterval = 5 * kSecond;
// A fetcher alternates between the source and the local commit, so a small source needs several per broker.
constexpr std::size_t kFetchersMin = 4;

}  // namespace

Copier::Copier(MirrorContext& context) : context_(context) {
  task_.run(run());
}

void Copier::assign(wire::Array<wire::DescribeMirrorsResponse::Topic> topics) {
  Partitions assigned;
  for (const auto& topic : topics) {
    if (topic.partitions.empty()) continue;
    const auto known = partitions_.lower_bound({topic.since, 0});
    const auto copied = known != partitions_.end() && known->first.first == topic.since
                            ? known->second->shared_topic()
                            : std::make_shared<const CopiedTopic>(CopiedTopic::of(topic));
    for (const auto& described : topic.partitions) {
      const std::pair key(topic.since, described.index);
      auto old = partitions_.extract(key);
      auto& partition = assigned[key];
      if (old) partition = std::move(old.mapped());
      // Around a split, two Raft groups may report the partition.
      if (partition == nullptr)
        partition = std::make_shared<PartitionCopy>(context_, copied, described.index);
      partition->load(described, topic.compacted ? topic.delete_retention_ms : -1);
    }
  }
  for (const auto& [key, partition] : partitions_) partition->drop();
  if (!partitions_.empty()) {
    for (auto& [key, fetcher] : fetchers_) fetcher.review();
  }
  partitions_ = std::move(assigned);
  alarm_.ring();
}

bool Copier::is_due(const std::shared_ptr<PartitionCopy>& partition) const {
  return partition->phase() == PartitionCopy::Phase::unrouted && !Fetcher::is_held(partition) &&
         partition->retry_at() <= context_.environment.now();
}

std::vector<std::string> Copier::topics_to_route() const {
  std::set<std::string> names;
  for (const auto& [key, partition] : partitions_) {
    if (is_due(partition)) names.insert(partition->topic().name);
  }
  for (const auto& [key, fetcher] : fetchers_) {
    if (!fetcher.is_overdue()) continue;
    for (const auto& partition : fetcher.partitions()) names.insert(partition->topic().name);
  }
  return {names.begin(), names.end()};
}

// A request without topics still tells the operator whether this node can reach the source.
Task<void> Copier::run() {
  Environment& environment = context_.environment;
  for (Nanos probe_at = 0;;) {
    const std::vector<std::string> names = topics_to_route();
    if (!names.empty() || environment.now() >= probe_at) {
      const auto metadata = co_await source_.metadata(&names);
      probe_at = environment.now() + kProbeInterval;
      route_all(metadata);
      // Routing is needed after failures, which stale metadata may have caused.
      if (!names.empty()) source_.try_another_broker();
      co_await sleep_for(environment, kRoutePauseMin);
    }
    const std::optional<Nanos> pause = time_to_next_retry();
    co_await alarm_.wait(pause);
  }
}

void Copier::route_all(const Result<Metadata>& metadata) {
  std::optional<Leaders> leaders;
  if (metadata) drop_fetchers(leaders.emplace(metadata->message));
  for (const auto& [key, partition] : partitions_) {
    if (!is_due(partition)) continue;
    if (leaders)
      route(partition, *leaders);
    else
      partition->fail(metadata.error().message);
  }
}

void Copier::route(const std::shared_ptr<PartitionCopy>& partition, const Leaders& leaders) {
  const auto* const topic = leaders.topic(partition->topic().name);
  if (topic == nullptr) return;  // the partition became due after the request
  const Leaders::Leader leader = leaders.of(partition->topic().name, partition->index());
  if (topic->error_code == wire::ErrorCode::unknown_topic_or_partition) {
    partition->doubt(lost_topic_text(kTopicDeleted));
  } else if (topic->error_code != wire::ErrorCode::none) {
    partition->fail(source_error_text(topic->error_code));
  } else if (topic->topic_id != partition->topic().source_id) {
    partition->doubt(lost_topic_text(kTopicRecreated));
  } else if (leader.address.empty()) {
    partition->fail(source_error_text(wire::ErrorCode::leader_not_available));
  } else {
    const std::string address(leader.address);
    const auto lanes = std::max<std::size_t>(kFetchersMin / leaders.brokers(), 1);
    const std::pair key(address,
                        static_cast<std::size_t>(partition->topic().since + partition->index()) % lanes);
    Fetcher& fetcher = fetchers_.try_emplace(key, context_, address, budget_, alarm_).first->second;
    fetcher.add(partition, leader.epoch);
  }
}

// A broker that hangs would hold its partitions until the timeout, although they have a new leader.
void Copier::drop_fetchers(const Leaders& leaders) {
  const auto has_moved = [&](const std::shared_ptr<PartitionCopy>& partition) {
    return leaders.of(partition->topic().name, partition->index()).epoch > partition->place().leader_epoch;
  };
  std::erase_if(fetchers_, [&](const auto& named) {
    const Fetcher& fetcher = named.second;
    return fetcher.is_overdue() &&
           (fetcher.is_idle() || std::ranges::any_of(fetcher.partitions(), has_moved));
  });
}

Nanos Copier::time_to_next_retry() const {
  const Nanos now = context_.environment.now();
  Nanos pause = kRoutePauseMax;
  for (const auto& [key, partition] : partitions_) {
    if (partition->phase() == PartitionCopy::Phase::unrouted && !Fetcher::is_held(partition))
      pause = std::clamp<Nanos>(partition->retry_at() - now, 0, pause);
  }
  return pause;
}

}  // namespace esc::mirror
