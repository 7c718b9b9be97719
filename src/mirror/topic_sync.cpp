#include "topic_sync.h"

#include <algorithm>
#include <deque>

#include "copied_settings.h"
#include "esc/base/text.h"
#include "esc/broker/audit.h"
#include "esc/catalog/node_settings.h"
#include "esc/wire/api/copy_topics.h"
#include "esc/wire/api/node_status.h"
#include "promoted_topics.h"

namespace esc::mirror {
namespace {

// A topic's settings take about 2 KiB in a response. This limits both one request and a routine comparison.
constexpr std::size_t kTopicsAtOnce = 250;
constexpr std::size_t kNotesMax = 100;
constexpr std::string_view kNameTaken =
    "a topic of this name already exists here and is not copied; delete it, or exclude it with esctl mirror "
    "promote --force --topic";

std::string_view name_of(const wire::MetadataResponse::Topic& topic) {
  return topic.name.value_or("");
}

bool is_own_topic(const wire::MetadataResponse::Topic& topic) {
  return topic.is_internal || name_of(topic) == broker::kAuditTopic || name_of(topic) == wire::kCanaryTopic;
}

std::size_t hash_of(const std::vector<wire::CopyTopicsRequest::Setting>& settings) {
  std::string text;
  for (const auto& [key, value, is_own] : settings)
    text.append(key).append(is_own ? "=" : ":").append(value).append("\n");
  return std::hash<std::string>()(text);
}

bool lacks_partitions(const CopiedTopic& copy, const wire::MetadataResponse::Topic& topic) {
  return std::cmp_less(copy.partitions, topic.partitions.size());
}

}  // namespace

Task<Result<TopicSync::Copies>> TopicSync::read_copies() {
  const wire::DescribeMirrorsRequest request;
  const auto reply = co_await local_.ask<wire::DescribeMirrorsResponse>(Cluster::kThisNode, request);
  if (!reply) co_return std::unexpected(reply.error());
  Copies copies;
  for (const auto& mirror : reply->message.mirrors) {
    if (std::cmp_not_equal(mirror.definition.id, context_.definition.id.value())) continue;
    for (const auto& topic : mirror.topics) {
      if (topic.follows) copies.emplace(topic.name, CopiedTopic::of(topic));
    }
  }
  co_return copies;
}

Task<Result<SyncedTopics>> TopicSync::sync(bool all_settings) {
  auto metadata = co_await source_.metadata(nullptr);
  if (!metadata) co_return std::unexpected(metadata.error());
  auto copies = co_await read_copies();
  if (!copies) co_return std::unexpected(copies.error());
  SyncedTopics synced;
  synced.metadata = std::move(*metadata);
  std::vector<const SourceTopic*> topics = select(*copies, all_settings, synced);
  Status status = co_await drop_taken_names(*copies, topics, synced);
  if (!status) co_return std::unexpected(status.error());
  if (!context_.definition.started()) co_return std::move(synced);
  // A new topic needs its DENY ACLs first, because an existing ALLOW may already cover it.
  const auto is_new = [&copies](const SourceTopic* topic) { return !copies->contains(name_of(*topic)); };
  const bool is_urgent = all_settings || std::ranges::any_of(topics, is_new);
  status = co_await access_.sync(is_urgent);
  if (!status) {
    for (const SourceTopic* const topic : topics) {
      if (is_new(topic)) synced.items[std::string(name_of(*topic))].obstacle = status.error().message;
    }
    std::erase_if(topics, is_new);
  }
  bool has_changed = false;
  for (std::size_t at = 0; at < topics.size(); at += kTopicsAtOnce) {
    const auto some = std::span(topics).subspan(at, std::min(kTopicsAtOnce, topics.size() - at));
    const Result<bool> changed = co_await update(*copies, some, synced.items);
    if (!changed) co_return std::unexpected(changed.error());
    has_changed = has_changed || *changed;
  }
  if (has_changed) copies = co_await read_copies();
  if (!copies) co_return std::unexpected(copies.error());
  collect(*copies, synced);
  status = co_await explain_missing(*copies, synced);
  if (!status) co_return std::unexpected(status.error());
  co_return std::move(synced);
}

std::vector<const TopicSync::SourceTopic*> TopicSync::select(const Copies& copies, bool all_settings,
                                                             SyncedTopics& synced) {
  const std::size_t slices = all_settings ? 1 : copies.size() / kTopicsAtOnce + 1;
  std::size_t slice = ++syncs_;
  std::vector<const SourceTopic*> topics;
  for (const SourceTopic& topic : synced.metadata->topics) {
    if (is_own_topic(topic) || !context_.definition.topics.selects(name_of(topic))) continue;
    Item& item = synced.items[std::string(name_of(topic))];
    const auto copy = copies.find(name_of(topic));
    if (topic.error_code != wire::ErrorCode::none)
      item.block(source_error_text(topic.error_code));
    else if (topic.topic_id == wire::Uuid())
      item.block("the source reports no topic id; it must run Kafka 3.1 or later");
    else if (copy != copies.end() && copy->second.source_id != topic.topic_id)
      item.block(lost_topic_text(kTopicRecreated));
    else if (copy == copies.end() || ++slice % slices == 0 || lacks_partitions(copy->second, topic))
      topics.push_back(&topic);
  }
  return topics;
}

Task<Status> TopicSync::drop_taken_names(const Copies& copies, std::vector<const SourceTopic*>& topics,
                                         SyncedTopics& synced) {
  Items& items = synced.items;
  reclaimed_.clear();
  std::vector<std::string> names;
  for (const SourceTopic* const topic : topics) {
    if (!copies.contains(name_of(*topic))) names.emplace_back(name_of(*topic));
  }
  if (names.empty()) co_return Status();
  const auto local = co_await local_.metadata(&names);
  if (!local) co_return std::unexpected(local.error());
  if (context_.definition.reverse) {
    const Leaders source(synced.metadata.message);
    const Status status = co_await find_reclaimed(local->message, source);
    if (!status) co_return status;
  }
  for (const SourceTopic& topic : local->message.topics) {
    if (topic.topic_id == wire::Uuid() || reclaimed_.contains(name_of(topic))) continue;
    Item& item = items[std::string(name_of(topic))];
    item.block(std::string(kNameTaken));
    item.is_taken = true;
  }
  std::erase_if(topics,
                [&](const SourceTopic* topic) { return items.find(name_of(*topic))->second.needs_operator; });
  co_return Status();
}

Task<Status> TopicSync::find_reclaimed(const wire::MetadataResponse& local, const Leaders& source) {
  const auto kind = co_await source_.kind();
  if (!kind) co_return std::unexpected(kind.error());
  if (!kind->is_escd)
    co_return fail(Errc::unsupported, "a reverse mirror needs an escd cluster as its source; omit --reverse");
  const auto described = co_await describe_promoted(source_, source_.any_broker());
  if (!described) co_return std::unexpected(described.error());
  const Leaders here(local);
  for (const auto& promoted : described->message.promoted) {
    const SourceTopic* const own = here.topic(promoted.name);
    const SourceTopic* const theirs = source.topic(promoted.name);
    if (own != nullptr && theirs != nullptr && own->topic_id == promoted.source_id &&
        theirs->topic_id == promoted.id && own->partitions.size() <= theirs->partitions.size())
      reclaimed_.emplace(promoted.name, own->topic_id);
  }
  co_return Status();
}

Task<Result<bool>> TopicSync::update(const Copies& copies, std::span<const SourceTopic* const> topics,
                                     Items& items) {
  std::map<std::string_view, const SourceTopic*> by_name;
  std::vector<wire::DescribeConfigsRequest::Resource> resources;
  for (const SourceTopic* const topic : topics) {
    by_name[name_of(*topic)] = topic;
    resources.push_back({catalog::kResourceTopic, name_of(*topic)});
  }
  const wire::DescribeConfigsRequest describe{resources};
  const auto described = co_await source_.ask<wire::DescribeConfigsResponse>(source_.any_broker(), describe);
  if (!described) co_return std::unexpected(described.error());
  std::deque<settings::Overrides> settings;
  std::vector<std::vector<wire::CopyTopicsRequest::Setting>> views;
  std::vector<wire::CopyTopicsRequest::Topic> changes;
  for (const auto& result : described->message.results) {
    const SourceTopic* const topic = by_name[result.resource_name];
    if (topic == nullptr) continue;
    if (result.error_code != wire::ErrorCode::none) {
      items[std::string(result.resource_name)].block(source_error_text(result.error_code));
      continue;
    }
    std::vector<wire::CopyTopicsRequest::Setting> wanted;
    for (const auto& [key, value] : settings.emplace_back(copied_settings(result.configs, notes_)))
      wanted.push_back({key, value, is_own_setting(result.configs, key)});
    while (notes_.size() > kNotesMax) notes_.erase(std::prev(notes_.end()));
    const auto copy = copies.find(result.resource_name);
    if (copy != copies.end() && !lacks_partitions(copy->second, *topic) &&
        (copy->second.compacts_from == 0 || copy->second.compacts_from > context_.environment.wall_ms()) &&
        accepted_[copy->second.id] == hash_of(wanted))
      continue;
    const auto& view = views.emplace_back(std::move(wanted));
    changes.push_back(
        {result.resource_name, topic->topic_id, static_cast<std::int32_t>(topic->partitions.size()), view});
    if (const auto own = reclaimed_.find(result.resource_name); own != reclaimed_.end())
      changes.back().reclaimed = own->second;
  }
  if (changes.empty()) co_return false;
  const wire::CopyTopicsRequest request{context_.definition.name, changes};
  const auto reply = co_await local_.ask<wire::CopyTopicsResponse>(Cluster::kThisNode, request);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.results.size() != changes.size()) co_return local_.failure(reply->message.error_code);
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const auto& result = reply->message.results[i];
    const auto copy = copies.find(changes[i].name);
    if (result.error_code != wire::ErrorCode::none)
      items[std::string(changes[i].name)].block("this cluster rejects the copy: " +
                                                shown(result.error_message));
    else if (copy != copies.end() && copy->second.partitions >= changes[i].partitions)
      accepted_[copy->second.id] = hash_of(views[i]);
  }
  co_return true;
}

void TopicSync::collect(const Copies& copies, SyncedTopics& synced) const {
  for (const SourceTopic& topic : synced.metadata->topics) {
    const auto item = synced.items.find(name_of(topic));
    if (item == synced.items.end() || item->second.is_taken) continue;
    const auto copy = copies.find(name_of(topic));
    const bool is_readable = copy != copies.end() && topic.error_code == wire::ErrorCode::none;
    if (is_readable && copy->second.source_id != topic.topic_id) continue;
    if (is_readable && !lacks_partitions(copy->second, topic)) {
      synced.copies.push_back(copy->second);
      continue;
    }
    if (item->second.obstacle.empty()) item->second.obstacle = "the copy is not created yet";
    synced.held_by = "topic " + shown(item->first) + ": " + item->second.obstacle;
  }
}

// A list of all topics also omits those that the ACLs hide. Only a request by name shows the difference.
Task<Status> TopicSync::explain_missing(const Copies& copies, SyncedTopics& synced) {
  std::vector<std::string> names;
  for (const auto& [name, copy] : copies) {
    if (!synced.items.contains(name)) names.push_back(name);
  }
  if (names.empty()) co_return Status();
  const auto metadata = co_await source_.metadata(&names);
  if (!metadata) co_return std::unexpected(metadata.error());
  const Leaders found(metadata->message);
  for (const std::string& name : names) {
    const SourceTopic* const topic = found.topic(name);
    const wire::ErrorCode code = topic != nullptr ? topic->error_code : wire::ErrorCode::none;
    if (code == wire::ErrorCode::unknown_topic_or_partition) {
      synced.items[name].block(lost_topic_text(kTopicDeleted));
      continue;
    }
    synced.items[name].block(code == wire::ErrorCode::none ? "the source's metadata is changing"
                                                           : source_error_text(code));
    synced.held_by = "topic " + name + ": " + synced.items[name].obstacle;
  }
  co_return Status();
}

}  // namespace esc::mirror
