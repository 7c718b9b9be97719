// topic list, topic describe.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>

#include "cluster_client.h"
#include "commands.h"
#include "descriptions.h"
#include "esc/base/moment.h"
#include "esc/catalog/node_settings.h"
#include "esc/client/partition_sizes.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/describe_log_dirs.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/node_status.h"
#include "group_placement.h"
#include "json.h"
#include "offsets_client.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Topic = wire::MetadataResponse::Topic;
using Offsets = std::vector<std::int64_t>;  // by position in the metadata; -1 = unknown

constexpr std::size_t kTopicsPerDescription = 200;

std::string uuid_text(const wire::Uuid& id) {
  std::string text;
  for (std::size_t i = 0; i < id.bytes.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text.push_back('-');
    fmt::format_to(std::back_inserter(text), "{:02x}", std::to_integer<unsigned>(id.bytes[i]));
  }
  return text;
}

// Only leaders know offsets. Those of a partition whose leader gives no answer stay unknown.
Offsets offsets_of_topic(const TopicOffsets& all, const Topic& topic) {
  const auto& listed = all.at(std::string(topic.name.value_or("")));
  Offsets offsets;
  for (const auto& partition : topic.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    offsets.push_back(index < listed.size() && listed[index] ? listed[index]->offset : -1);
  }
  return offsets;
}

using Sizes = client::PartitionSizes;

// Finds the sizes of partitions. They remain unknown if the user may not describe the cluster.
class SizeLookup {
 public:
  explicit SizeLookup(Client& client) {
    const auto cluster = client.call<wire::DescribeClusterResponse>(client::authorized_operations_request());
    if (!cluster || !client::may_describe_cluster(cluster->message)) return;
    sees_cluster_ = true;
    add_sizes(client);
    for (const auto& broker : cluster->message.brokers)
      unasked_.push_back(client::address_text(broker.host, broker.port));
  }

  [[nodiscard]] bool sees_cluster() const { return sees_cluster_; }

  // Asks further nodes while a partition of these topics is missing.
  const Sizes& of(std::span<const Topic> topics) {
    const auto is_complete = [this](const Topic& topic) {
      const auto found = sizes_.find(std::string(topic.name.value_or("")));
      return (found == sizes_.end() ? 0 : found->second.size()) >= topic.partitions.size();
    };
    for (; !unasked_.empty() && !std::ranges::all_of(topics, is_complete); unasked_.pop_back()) {
      if (auto node = connect_to(unasked_.back(), Deadline::clock::now() + std::chrono::seconds(2)))
        add_sizes(*node);
    }
    return sizes_;
  }

 private:
  void add_sizes(Client& node) {
    if (const auto reply = node.call<wire::DescribeLogDirsResponse>(wire::DescribeLogDirsRequest{}))
      client::merge_sizes(reply->message, sizes_);
  }

  Sizes sizes_;
  bool sees_cluster_ = false;
  std::vector<std::string> unasked_;
};

// -1: unknown.
std::int64_t size_of(const Sizes& sizes, const Topic& topic) {
  const auto found = sizes.find(std::string(topic.name.value_or("")));
  if (found == sizes.end()) return -1;
  std::int64_t bytes = 0;
  for (const auto& [index, size] : found->second) bytes += size;
  return bytes;
}

std::int64_t size_of(const Sizes& sizes, const Topic& topic, std::int32_t partition) {
  const auto found = sizes.find(std::string(topic.name.value_or("")));
  if (found == sizes.end() || !found->second.contains(partition)) return -1;
  return found->second.at(partition);
}

Json size_json(std::int64_t bytes) {
  return bytes < 0 ? Json() : Json(bytes);
}

Result<Reply<wire::DescribeConfigsResponse>> fetch_configs(Session& session, const TopicMaps& topics) {
  std::vector<wire::DescribeConfigsRequest::Resource> resources;
  for (const auto& [name, map] : topics)
    resources.push_back({.resource_type = catalog::kResourceTopic, .resource_name = name});
  const auto client = session.any();
  if (!client) return std::unexpected(client.error());
  return (*client)->call<wire::DescribeConfigsResponse>(wire::DescribeConfigsRequest{.resources = resources});
}

// The response is empty if the request fails, because the description is useful without the Raft groups.
Reply<wire::NodeStatusResponse> fetch_placements(Session& session, const std::vector<std::string>& names) {
  const std::vector<wire::String> topics(names.begin(), names.end());
  const auto client = session.any();
  if (!client) return {};
  auto reply = (*client)->call<wire::NodeStatusResponse>(wire::NodeStatusRequest{.placed_topics = topics});
  return reply ? std::move(*reply) : Reply<wire::NodeStatusResponse>();
}

struct Description {
  const Topic& topic;
  const Offsets& earliest;
  const Offsets& latest;
  std::span<const wire::DescribeConfigsResponse::Config> configs;
  const Sizes& sizes;
  wire::NodeStatusResponse::TopicPlacement placement;
};

const char* source_name(std::int8_t source) {
  switch (source) {
    case 1: return "topic";
    case 4: return "server";
    case 5: return "default";
    default: return "other";
  }
}

Json describe_json(const Description& description) {
  Json partitions = Json::array();
  for (std::size_t i = 0; i < description.topic.partitions.size(); ++i) {
    const auto& partition = description.topic.partitions[i];
    Json item = Json::object();
    item.set("partition", partition.partition_index).set("leader", partition.leader_id);
    item.set("leader_epoch", partition.leader_epoch).set("replicas", json_array(partition.replica_nodes));
    item.set("in_sync", json_array(partition.isr_nodes))
        .set("offline", json_array(partition.offline_replicas));
    item.set("earliest_offset", description.earliest[i]).set("latest_offset", description.latest[i]);
    item.set("bytes", size_json(size_of(description.sizes, description.topic, partition.partition_index)));
    item.set("raft_group", json_or_null(description.placement.raft_group_of(partition.partition_index)));
    partitions.push(std::move(item));
  }
  Json configs = Json::array();
  for (const auto& config : description.configs) {
    Json item = Json::object();
    item.set("name", config.name).set("value", config.value ? Json(*config.value) : Json());
    item.set("source", source_name(config.config_source)).set("read_only", config.read_only);
    configs.push(std::move(item));
  }
  Json json = Json::object();
  json.set("topic", description.topic.name.value_or("")).set("id", uuid_text(description.topic.topic_id));
  const std::int32_t own_factor = description.placement.own_factor;
  json.set("own_replication_factor", own_factor == 0 ? Json() : Json(own_factor));
  json.set("partitions", std::move(partitions)).set("configs", std::move(configs));
  return json;
}

std::string offset_text(std::int64_t offset) {
  return offset < 0 ? "?" : std::to_string(offset);
}

std::string describe_text(const Description& description) {
  using enum Table::Align;
  Table partitions({{"PARTITION", right},
                    {"LEADER", right},
                    {"EPOCH", right},
                    {"REPLICAS", left},
                    {"IN-SYNC", left},
                    {"OFFLINE", left, true},
                    {"EARLIEST", right},
                    {"LATEST", right},
                    {"OFFSETS", right, true},
                    {"SIZE", right},
                    {"RAFT GROUP", right, true}});
  for (std::size_t i = 0; i < description.topic.partitions.size(); ++i) {
    const auto& partition = description.topic.partitions[i];
    const std::int64_t first = description.earliest[i];
    const std::int64_t end = description.latest[i];
    const std::int32_t raft_group = description.placement.raft_group_of(partition.partition_index);
    partitions.add({std::to_string(partition.partition_index), std::to_string(partition.leader_id),
                    std::to_string(partition.leader_epoch), ids_text(partition.replica_nodes),
                    ids_text(partition.isr_nodes), ids_text(partition.offline_replicas), offset_text(first),
                    offset_text(end), first < 0 || end < 0 ? "?" : std::to_string(end - first),
                    size_text(size_of(description.sizes, description.topic, partition.partition_index)),
                    raft_group < 0 ? "" : std::to_string(raft_group)},
                   partition.leader_id < 0 ? Tone::bad : Tone::plain);
  }
  Table configs({{"CONFIG", left}, {"VALUE", left}, {"SOURCE", left}});
  for (const auto& config : description.configs) {
    configs.add({std::string(config.name), std::string(config.value.value_or("(none)")),
                 source_name(config.config_source)});
  }
  std::string text = fmt::format("Topic {}\nId    {}\n", description.topic.name.value_or(""),
                                 uuid_text(description.topic.topic_id));
  if (description.placement.own_factor != 0)
    text +=
        fmt::format("The topic has its own replication factor of {}.\n", description.placement.own_factor);
  text += "\n" + partitions.text();
  if (!configs.empty()) text += "\n" + configs.text();
  return text;
}

// Describes some topics with a fixed number of requests. The errors of single topics go to `failures`.
Status describe_topics(Session& session, const std::vector<std::string>& names, SizeLookup& lookup,
                       Descriptions& out, Status& failures) {
  const auto metadata = session.metadata(names);
  if (!metadata) return std::unexpected(metadata.error());
  if (metadata->message.topics.size() != names.size())
    return fail(Errc::corruption, "the response does not include the topic");
  const Sizes& sizes = lookup.of(metadata->message.topics);
  const TopicMaps leaders = leaders_in(metadata->message);
  const auto configs = fetch_configs(session, leaders);
  if (!configs) return std::unexpected(configs.error());
  const auto placements =
      lookup.sees_cluster() ? fetch_placements(session, names) : Reply<wire::NodeStatusResponse>();
  const TopicOffsets firsts = offsets_at(session, leaders, wire::kEarliestTimestamp);
  const TopicOffsets ends = offsets_at(session, leaders, wire::kLatestTimestamp);
  for (const Topic& topic : metadata->message.topics) {
    const std::string_view name = topic.name.value_or("");
    if (topic.error_code != wire::ErrorCode::none) {
      add_failure(failures,
                  server_error(fmt::format("cannot describe topic {}", name), topic.error_code,
                               name.contains('*') ? kRegexHint : "to see all topics, run esctl topic list"));
      continue;
    }
    const Offsets earliest = offsets_of_topic(firsts, topic);
    const Offsets latest = offsets_of_topic(ends, topic);
    Description description{.topic = topic,
                            .earliest = earliest,
                            .latest = latest,
                            .configs = {},
                            .sizes = sizes,
                            .placement = placements.message.placement_of(name)};
    for (const auto& result : configs->message.results) {
      if (result.resource_name == name) description.configs = result.configs;
    }
    if (out.is_json()) {
      out.add_json(describe_json(description));
    } else {
      out.add_text(describe_text(description));
    }
  }
  return {};
}

}  // namespace

Status topic_list(const Options& options, bool internal) {
  auto client = connect_any(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const auto metadata = client->call<wire::MetadataResponse>(wire::MetadataRequest{});
  if (!metadata) return std::unexpected(metadata.error());
  std::vector<Topic> topics(metadata->message.topics.begin(), metadata->message.topics.end());
  if (!internal)
    std::erase_if(topics, [](const Topic& topic) { return topic.name.value_or("").starts_with("__"); });
  std::ranges::sort(topics, {}, &Topic::name);
  SizeLookup lookup(*client);
  const Sizes& sizes = lookup.of(topics);
  if (options.output == Output::json) {
    Json list = Json::array();
    for (const Topic& topic : topics) {
      Json item = Json::object();
      item.set("topic", topic.name.value_or("")).set("partitions", topic.partitions.size());
      item.set("id", uuid_text(topic.topic_id)).set("internal", topic.is_internal);
      list.push(item.set("bytes", size_json(size_of(sizes, topic))));
    }
    fmt::print("{}\n", Json::object().set("topics", std::move(list)).text());
    return {};
  }
  Table table({{"TOPIC"},
               {"PARTITIONS", Table::Align::right},
               {"ID", Table::Align::left, true},
               {"SIZE", Table::Align::right}});
  for (const Topic& topic : topics) {
    table.add({std::string(topic.name.value_or("")), std::to_string(topic.partitions.size()),
               uuid_text(topic.topic_id), size_text(size_of(sizes, topic))});
  }
  fmt::print("{}", table.text());
  return {};
}

Status topic_describe(const Options& options, const NameSelection& selection) {
  Session session = options.session();
  const auto names = select_names(selection, "topic", [&] { return session.topic_names(); });
  if (!names) return std::unexpected(names.error());
  const auto client = session.any();
  if (!client) return std::unexpected(client.error());
  SizeLookup sizes(**client);
  Descriptions out(options, selection);
  Status status;
  for (const auto& part : in_parts(*names, kTopicsPerDescription)) {
    if (const Status described = describe_topics(session, part, sizes, out, status); !described) {
      add_failure(status, described.error());
      break;
    }
    session.renew();
  }
  out.finish();
  return status;
}

}  // namespace esc::esctl
