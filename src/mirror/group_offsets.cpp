#include "group_offsets.h"

#include <algorithm>

#include "esc/client/cluster.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/copy_offsets.h"
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/offset_fetch.h"

namespace esc::mirror {
namespace {

using wire::ErrorCode;
using GroupNames = std::vector<wire::String>;
using CopiedOffset = wire::CopyOffsetsRequest::Offset;

constexpr std::size_t kGroupsAtOnce = 100;
constexpr std::size_t kOffsetsAtOnce = 5000;
constexpr std::int16_t kOffsetFetchByNameMax = 9;

bool is_denied(ErrorCode code) {
  return code == ErrorCode::group_authorization_failed;
}

// A request for one coordinator.
struct GroupBatch {
  std::string address;
  GroupNames names;
};

// Divides the groups into requests. Stores an error that is permanent in the group.
Task<Result<std::vector<GroupBatch>>> find_coordinators(Cluster& cluster, Groups& groups) {
  std::vector<GroupBatch> batches;
  for (auto next = groups.begin(); next != groups.end();) {
    GroupNames names;
    for (; next != groups.end() && names.size() < kGroupsAtOnce; ++next) names.emplace_back(next->first);
    wire::FindCoordinatorRequest request;
    request.coordinator_keys = names;
    const auto reply = co_await cluster.ask<wire::FindCoordinatorResponse>(cluster.any_broker(), request);
    if (!reply) co_return std::unexpected(reply.error());
    if (reply->message.coordinators.size() != names.size())
      co_return cluster.failure(reply->message.error_code);
    std::map<std::string, GroupNames> by_address;
    for (const auto& found : reply->message.coordinators) {
      const auto group = groups.find(std::string(found.key));
      if (group == groups.end()) co_return cluster.failure(ErrorCode::invalid_group_id);
      if (client::passes(found.error_code)) co_return cluster.failure(found.error_code);
      group->second.code = found.error_code;
      if (found.error_code == ErrorCode::none)
        by_address[client::address_text(found.host, found.port)].emplace_back(group->first);
    }
    for (auto& [address, some] : by_address) batches.push_back({address, std::move(some)});
  }
  co_return batches;
}

void take_offsets(const wire::OffsetFetchResponse::Group& fetched, GroupOffsets& group) {
  group.code = fetched.error_code == ErrorCode::group_id_not_found ? ErrorCode::none : fetched.error_code;
  for (const auto& topic : fetched.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::none) group.code = partition.error_code;
      if (partition.committed_offset < 0) continue;
      group.offsets[{std::string(topic.name), partition.partition_index}] = {
          partition.committed_offset, std::string(partition.metadata.value_or(""))};
    }
  }
}

Task<Status> read_batches(Cluster& cluster, bool stable, const std::vector<GroupBatch>& batches,
                          Groups& groups) {
  for (const GroupBatch& batch : batches) {
    std::vector<wire::OffsetFetchRequest::Group> asked;
    for (const wire::String name : batch.names) {
      asked.push_back({.group_id = name});
      groups[std::string(name)].code = ErrorCode::unknown_server_error;  // unless the response has the group
    }
    wire::OffsetFetchRequest request;
    request.groups = asked;
    request.require_stable = stable;
    const auto reply =
        co_await cluster.ask<wire::OffsetFetchResponse>(batch.address, request, kOffsetFetchByNameMax);
    if (!reply) co_return std::unexpected(reply.error());
    for (const auto& fetched : reply->message.groups) {
      if (client::passes(fetched.error_code)) co_return cluster.failure(fetched.error_code);
      if (const auto group = groups.find(std::string(fetched.group_id)); group != groups.end())
        take_offsets(fetched, group->second);
    }
  }
  co_return Status();
}

// Returns the changes that make the local group equal to the source's.
std::vector<CopiedOffset> changes_of(const GroupOffsets& source, const GroupOffsets& local,
                                     const ReachedTopics& topics, bool writes_all) {
  std::vector<CopiedOffset> changes;
  if (source.code != ErrorCode::none) return changes;
  const auto topic_of = [&](const std::pair<std::string, std::int32_t>& place) -> const ReachedTopic* {
    const auto found = topics.find(place.first);
    const bool has_it =
        found != topics.end() && place.second >= 0 && std::cmp_less(place.second, found->second.ends.size());
    return has_it ? &found->second : nullptr;
  };
  for (const auto& [place, committed] : source.offsets) {
    const ReachedTopic* const topic = topic_of(place);
    if (topic == nullptr) continue;
    const std::int64_t offset =
        std::min(committed.offset, topic->ends[static_cast<std::size_t>(place.second)]);
    const auto stored = local.offsets.find(place);
    if (writes_all || stored == local.offsets.end() || stored->second.offset != offset ||
        stored->second.metadata != committed.metadata)
      changes.push_back({topic->id, place.second, offset, committed.metadata});
  }
  for (const auto& [place, committed] : local.offsets) {
    const ReachedTopic* const topic = topic_of(place);
    if (topic != nullptr && !source.offsets.contains(place)) changes.push_back({topic->id, place.second});
  }
  return changes;
}

Task<Status> send_offsets(Cluster& local, const std::string& address, const wire::CopyOffsetsRequest& request,
                          const Groups& source, Items& items) {
  const auto reply = co_await local.ask<wire::CopyOffsetsResponse>(address, request);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.results.size() != request.groups.size())
    co_return local.failure(reply->message.error_code);
  for (std::size_t i = 0; i < request.groups.size(); ++i) {
    const auto code = static_cast<ErrorCode>(reply->message.results[i]);
    const auto item = items.find(request.groups[i].name);
    // With POLICY_VIOLATION (44), the coordinator knows a newer definition of the mirror.
    if (client::passes(code) || code == ErrorCode::unknown_topic_id || code == ErrorCode::policy_violation)
      co_return local.failure(code);
    // Only a group whose ACL the source has revoked is a copy without an item.
    const std::string name(request.groups[i].name);
    if (const ErrorCode hidden = source.at(name).code; code == ErrorCode::none && is_denied(hidden))
      items[name].block(source_error_text(hidden));
    // A group that only this cluster has is no obstacle.
    if (code == ErrorCode::none || item == items.end()) continue;
    if (code == ErrorCode::duplicate_resource && request.groups[i].reclaims)
      item->second.block(
          "a client uses the consumer group here, so it is not copied; stop the client, or delete the group");
    else if (code == ErrorCode::duplicate_resource)
      item->second.block("a consumer group of this name already exists here and is not copied; delete it");
    else if (code == ErrorCode::invalid_commit_offset_size)
      item->second.block("this cluster has no room for the consumer group; raise tuning.consumer_groups");
    else
      item->second.block(local_error_text(code));
  }
  co_return Status();
}

}  // namespace

Task<Status> list_groups(Cluster& cluster, const NameFilter& filter, Groups& groups) {
  const std::vector<std::string> no_topics;
  const auto metadata = co_await cluster.metadata(&no_topics);
  if (!metadata) co_return std::unexpected(metadata.error());
  const wire::ListGroupsRequest request;
  for (const wire::MetadataResponse::Broker& broker : metadata->message.brokers) {
    const std::string address = client::address_text(broker.host, broker.port);
    const auto reply = co_await cluster.ask<wire::ListGroupsResponse>(address, request);
    if (!reply) co_return std::unexpected(reply.error());
    if (reply->message.error_code != ErrorCode::none) co_return cluster.failure(reply->message.error_code);
    for (const auto& listed : reply->message.groups) {
      if (!filter.selects(listed.group_id) || listed.group_type == "share") continue;
      GroupOffsets& group = groups[std::string(listed.group_id)];
      group.is_listed = true;
      group.has_members = listed.group_state != "Empty" && listed.group_state != "Dead";
    }
  }
  co_return Status();
}

Task<Status> read_offsets(Cluster& cluster, bool stable, Groups& groups) {
  const auto batches = co_await find_coordinators(cluster, groups);
  if (!batches) co_return std::unexpected(batches.error());
  co_return co_await read_batches(cluster, stable, *batches, groups);
}

Items items_of(const Groups& source) {
  Items items;
  for (const auto& [name, group] : source) {
    if (!group.is_listed && group.offsets.empty()) continue;
    Item& item = items[name];
    for (const auto& [place, committed] : group.offsets) {
      const std::string text =
          place.first + " " + std::to_string(place.second) + " " + std::to_string(committed.offset);
      item.fingerprint += std::hash<std::string>()(text);
    }
    if (group.has_members)
      item.obstacle =
          "the consumer group has members in the source; stop them, and wait until their sessions end";
    else if (group.code == ErrorCode::unstable_offset_commit)
      item.obstacle =
          "an open transaction in the source has offsets of the consumer group; wait until it ends";
    if (group.code != ErrorCode::none && group.code != ErrorCode::unstable_offset_commit)
      item.block(source_error_text(group.code));
  }
  return items;
}

Task<Status> store_offsets(Cluster& local, const OffsetCopy& copy, const Groups& source,
                           const ReachedTopics& topics, Items& items) {
  Groups stored;
  for (const auto& [name, group] : source) stored.try_emplace(name);
  const auto batches = co_await find_coordinators(local, stored);
  if (!batches) co_return std::unexpected(batches.error());
  Status status = co_await read_batches(local, false, *batches, stored);
  for (auto& [name, item] : items) {
    if (const ErrorCode code = stored.at(name).code; status && code != ErrorCode::none)
      item.block(local_error_text(code));
  }
  for (auto batch = batches->begin(); status && batch != batches->end(); ++batch) {
    for (auto next = batch->names.begin(); status && next != batch->names.end();) {
      std::vector<std::vector<CopiedOffset>> offsets;
      std::vector<wire::CopyOffsetsRequest::Group> groups;
      for (std::size_t count = 0; next != batch->names.end() && count < kOffsetsAtOnce; ++next) {
        const std::string name(*next);
        const auto& changes =
            offsets.emplace_back(changes_of(source.at(name), stored.at(name), topics, copy.writes_all));
        // The response to a request without changes shows whether the group is a copy.
        const bool may_be_hidden = is_denied(source.at(name).code) && !stored.at(name).offsets.empty();
        if (!changes.empty() || may_be_hidden)
          groups.push_back({*next, changes, copy.reclaims && !source.at(name).offsets.empty()});
        count += changes.size();
      }
      const wire::CopyOffsetsRequest request{copy.mirror, copy.round, groups};
      if (!groups.empty()) status = co_await send_offsets(local, batch->address, request, source, items);
    }
  }
  co_return status;
}

}  // namespace esc::mirror
