#include "promoted_topics.h"

#include <algorithm>

#include "esc/client/cluster.h"

namespace esc::mirror {
namespace {

constexpr Nanos kWatchInterval = 5 * kSecond;
constexpr Nanos kWatchRetry = 30 * kSecond;

}  // namespace

Task<Result<Reply<wire::DescribeMirrorsResponse>>> describe_promoted(Cluster& cluster,
                                                                     const std::string& address) {
  const wire::DescribeMirrorsRequest request{.include_promoted = true};
  auto reply = co_await cluster.ask<wire::DescribeMirrorsResponse>(address, request);
  if (!reply || reply->message.error_code == wire::ErrorCode::none) co_return std::move(reply);
  if (reply->message.error_code != wire::ErrorCode::cluster_authorization_failed)
    co_return cluster.failure(reply->message.error_code);
  co_return fail(Errc::unsupported,
                 "a reverse mirror needs Alter on the source's cluster; grant it to the mirror's user there");
}

Task<Status> read_common_ends(Cluster& cluster, const std::string& address, CommonEnds& ends) {
  const auto reply = co_await describe_promoted(cluster, address);
  if (!reply) co_return std::unexpected(reply.error());
  for (const auto& topic : reply->message.promoted) {
    for (const auto& each : topic.partitions)
      ends[{topic.id, each.index}] = {each.common_end, each.complete_at_ms};
  }
  co_return Status();
}

PromotedWatch::PromotedWatch(const MirrorContext& context, std::set<std::string>& written)
    : context_(context), written_(written) {
  context_.logs_source_errors = false;
  task_.run(run());
}

void PromotedWatch::assign(wire::Array<wire::DescribeMirrorsResponse::Topic> topics) {
  topics_.clear();
  for (const auto& topic : topics) {
    if (!topic.follows) topics_.push_back(CopiedTopic::of(topic));
  }
  std::erase_if(written_, [this](const std::string& name) {
    return !std::ranges::binary_search(topics_, name, {}, &CopiedTopic::name);
  });
}

Task<void> PromotedWatch::run() {
  for (Status status;;) {
    const Nanos pause = status || context_.source_error.empty() ? kWatchInterval : kWatchRetry;
    co_await sleep_for(context_.environment, pause);
    if (!topics_.empty()) status = co_await compare(topics_);
  }
}

// The ends never change, so each is read once.
Task<Status> PromotedWatch::read_missing_ends(const std::vector<CopiedTopic>& topics) {
  bool has_all = true;
  for (const CopiedTopic& topic : topics) {
    for (std::int32_t index = 0; index < topic.partitions; ++index)
      has_all = has_all && ends_.contains({topic.id, index});
  }
  if (has_all) co_return Status();
  const std::vector<std::string> no_topics;
  const auto metadata = co_await local_.metadata(&no_topics);
  if (!metadata) co_return std::unexpected(metadata.error());
  for (const wire::MetadataResponse::Broker& broker : metadata->message.brokers) {
    const std::string address = client::address_text(broker.host, broker.port);
    (void)co_await read_common_ends(local_, address, ends_);  // the other nodes may lead all partitions
  }
  co_return Status();
}

Task<Status> PromotedWatch::compare(std::vector<CopiedTopic> topics) {
  std::vector<std::string> names;
  names.reserve(topics.size());
  for (const CopiedTopic& topic : topics) names.push_back(topic.name);
  const auto metadata = co_await source_.metadata(&names);
  if (!metadata) co_return std::unexpected(metadata.error());
  Status status = co_await read_missing_ends(topics);
  const Leaders leaders(metadata->message);
  std::map<std::string, std::vector<Place>> by_leader;
  for (const CopiedTopic& topic : topics) {
    const auto* const found = leaders.topic(topic.name);
    if (found == nullptr || found->topic_id != topic.source_id) continue;
    for (std::int32_t index = 0; index < topic.partitions; ++index) {
      const auto end = ends_.find({topic.id, index});
      const Leaders::Leader leader = leaders.of(topic.name, index);
      if (end != ends_.end() && end->second.end >= 0 && !leader.address.empty())
        by_leader[std::string(leader.address)].push_back({&topic, index});
    }
  }
  for (const auto& led : by_leader) {
    const auto listed = co_await source_.list_offsets(led.first, led.second, OffsetKind::high_watermark);
    if (!listed) status = std::unexpected(listed.error());
    for (std::size_t i = 0; listed && i < led.second.size(); ++i) {
      const Place& place = led.second[i];
      const bool is_ahead = (*listed)[i].offset > ends_.at({place.topic->id, place.index}).end;
      if (is_ahead && written_.insert(place.topic->name).second) context_.report_again.ring();
    }
  }
  co_return status;
}

}  // namespace esc::mirror
