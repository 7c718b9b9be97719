// cluster disk: what topics take, how fast they grow, and when the disks are full.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "commands.h"
#include "esc/base/moment.h"
#include "esc/base/quantity.h"
#include "esc/base/wall_clock.h"
#include "esc/client/growth.h"
#include "esc/client/partition_sizes.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/describe_log_dirs.h"
#include "esc/wire/api/list_offsets.h"
#include "forecast.h"
#include "json.h"
#include "node_status.h"
#include "offsets_client.h"
#include "table.h"

namespace esc::esctl {

namespace {

using client::GrowthEstimate;

constexpr std::size_t kTopicsShown = 20;

struct TopicDisk {
  std::string name;
  std::int64_t bytes = 0;  // of one replica of each partition
  Growth growth;
};

using TopicBytes = std::map<std::string, std::int64_t>;

struct StoredBytes {
  TopicBytes once;  // counts the largest replica of each partition
  std::map<std::int32_t, TopicBytes> by_node;
};

TopicBytes sum_partitions(const client::PartitionSizes& sizes) {
  TopicBytes sums;
  for (const auto& [name, partitions] : sizes) {
    for (const auto& [index, bytes] : partitions) sums[name] += bytes;
  }
  return sums;
}

Result<StoredBytes> measure_topics(const ClusterReport& report, Deadline deadline) {
  Error failure{Errc::timeout, "no node is reachable"};
  client::PartitionSizes largest;
  std::map<std::int32_t, client::PartitionSizes> by_node;
  for (const NodeReport& node : report.nodes) {
    if (!node.answered()) continue;
    auto client = connect_to(node.address, deadline);
    const auto reply = client ? client->call<wire::DescribeLogDirsResponse>(wire::DescribeLogDirsRequest{})
                              : std::unexpected(client.error());
    if (!reply) {
      failure = reply.error();
      continue;
    }
    client::merge_sizes(reply->message, largest);
    client::merge_sizes(reply->message, by_node[node.id]);
  }
  if (by_node.empty()) return std::unexpected(std::move(failure));
  StoredBytes stored{.once = sum_partitions(largest), .by_node = {}};
  for (auto& [node, sizes] : by_node) {
    // A replica that is behind will catch up.
    for (auto& [name, partitions] : sizes) {
      for (auto& [index, bytes] : partitions) bytes = largest[name][index];
    }
    stored.by_node[node] = sum_partitions(sizes);
  }
  return stored;
}

// Assumes that each partition grows in proportion to its size.
std::optional<double> days_left(const NodeReport& node, const std::vector<TopicDisk>& topics,
                                const StoredBytes& stored) {
  const auto own = stored.by_node.find(node.id);
  std::vector<Growth> growths;
  for (const TopicDisk& topic : topics) {
    double share = 1;
    if (own != stored.by_node.end() && topic.bytes > 0) {
      const auto found = own->second.find(topic.name);
      share = found == own->second.end()
                  ? 0
                  : static_cast<double>(found->second) / static_cast<double>(topic.bytes);
    }
    growths.push_back(
        {topic.growth.bytes * share, topic.growth.bytes_per_day * share, topic.growth.bytes_max * share});
  }
  return days_until_full(growths, static_cast<double>(node.status().disk_free_bytes));
}

struct Retention {
  std::int64_t ms = -1;
  std::int64_t bytes = -1;  // per partition
};

Result<std::map<std::string, Retention>> read_retentions(Client& client,
                                                         const std::vector<std::string>& topics) {
  const std::array<wire::String, 2> keys = {"retention.ms", "retention.bytes"};
  std::vector<wire::DescribeConfigsRequest::Resource> resources;
  for (const std::string& topic : topics) {
    resources.push_back(
        {.resource_type = 2, .resource_name = topic, .configuration_keys = wire::Array<wire::String>(keys)});
  }
  wire::DescribeConfigsRequest request;
  request.resources = resources;
  const auto reply = client.call<wire::DescribeConfigsResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  std::map<std::string, Retention> retentions;
  for (const auto& result : reply->message.results) {
    Retention& retention = retentions[std::string(result.resource_name)];
    for (const auto& config : result.configs) {
      const std::int64_t value = parse_integer(config.value.value_or("")).value_or(-1);
      (config.name == keys[0] ? retention.ms : retention.bytes) = value;
    }
  }
  return retentions;
}

// The offsets that GrowthEstimate needs, for all topics.
struct GrowthOffsets {
  std::int64_t now = 0;
  TopicOffsets first;
  TopicOffsets end;
  std::vector<TopicOffsets> at_age;
};

GrowthOffsets list_growth_offsets(Session& session, const TopicMaps& leaders) {
  GrowthOffsets offsets{.now = wall_ms(),
                        .first = offsets_at(session, leaders, wire::kEarliestTimestamp),
                        .end = offsets_at(session, leaders, wire::kLatestTimestamp),
                        .at_age = {}};
  for (const std::int64_t age : GrowthEstimate::kAgesMs)
    offsets.at_age.push_back(offsets_at(session, leaders, offsets.now - age));
  return offsets;
}

Growth measure_growth(const TopicDisk& topic, const GrowthOffsets& offsets, const Retention& retention) {
  GrowthEstimate estimate(offsets.now);
  const auto& firsts = offsets.first.at(topic.name);
  for (std::size_t i = 0; i < firsts.size(); ++i) {
    const auto& end = offsets.end.at(topic.name)[i];
    const auto is_known = [&](const TopicOffsets& all) { return all.at(topic.name)[i].has_value(); };
    if (!firsts[i] || !end || !std::ranges::all_of(offsets.at_age, is_known)) continue;
    GrowthEstimate::Partition partition{.first = firsts[i]->offset, .end = end->offset};
    for (std::size_t age = 0; age < partition.at_age.size(); ++age) {
      const OffsetAt& found = *offsets.at_age[age].at(topic.name)[i];
      partition.at_age[age] = {found.offset, found.time_ms};
    }
    estimate.add(partition);
  }
  Growth growth{.bytes = static_cast<double>(topic.bytes),
                .bytes_per_day = estimate.bytes_per_day(topic.bytes)};
  const double by_time =
      retention.ms < 0 ? -1
                       : growth.bytes_per_day * static_cast<double>(retention.ms) / GrowthEstimate::kDayMs;
  const double by_size =
      retention.bytes < 0 ? -1 : static_cast<double>(retention.bytes) * static_cast<double>(firsts.size());
  growth.bytes_max = by_time < 0 ? by_size : by_size < 0 ? by_time : std::min(by_time, by_size);
  return growth;
}

// The largest first.
Result<std::vector<TopicDisk>> evaluate_topics(const TopicBytes& sizes, const std::string& address,
                                               Deadline deadline) {
  std::vector<std::string> filled;
  for (const auto& [name, bytes] : sizes) {
    if (bytes > 0) filled.push_back(name);
  }
  const auto leaders = find_leaders_of({address}, filled, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  auto client = connect_to(address, deadline);
  if (!client) return std::unexpected(client.error());
  auto retentions = read_retentions(*client, filled);
  if (!retentions) return std::unexpected(retentions.error());
  Session session({address}, deadline - Deadline::clock::now());
  const GrowthOffsets offsets = list_growth_offsets(session, *leaders);
  std::vector<TopicDisk> topics;
  for (const auto& [name, bytes] : sizes) {
    TopicDisk& topic = topics.emplace_back(name, bytes, Growth{.bytes = static_cast<double>(bytes)});
    if (!leaders->contains(name)) continue;  // empty, or deleted meanwhile
    topic.growth = measure_growth(topic, offsets, (*retentions)[name]);
  }
  std::ranges::stable_sort(topics, std::greater(), &TopicDisk::bytes);
  return topics;
}

std::string when_full(const std::optional<double>& days) {
  if (!days) return "never, at this rate";
  if (*days < 2) return fmt::format("in {:.0f} hours", *days * 24);
  return fmt::format("in {:.0f} days", *days);
}

// The file system of the write-ahead logs, when it is another one than that of the data.
std::span<const wire::NodeStatusResponse::Disk> disks_of_logs(const NodeReport& node) {
  if (node.status().disks.empty()) return {};
  return node.status().disks.subspan(1);
}

Json disk_json(const ClusterReport& report, const std::vector<TopicDisk>& topics, const StoredBytes& stored) {
  Json nodes = Json::array();
  for (const NodeReport& node : report.nodes) {
    const bool known = node.status().disk_bytes > 0;
    const auto days = known ? days_left(node, topics, stored) : std::optional<double>();
    Json json = Json::object();
    json.set("node", node.id).set("disk_bytes", known ? Json(node.status().disk_bytes) : Json());
    json.set("free_bytes", known ? Json(node.status().disk_free_bytes) : Json());
    const auto logs = disks_of_logs(node);
    json.set("log_disk_bytes", logs.empty() ? Json() : Json(logs[0].total_bytes));
    json.set("log_free_bytes", logs.empty() ? Json() : Json(logs[0].free_bytes));
    nodes.push(json.set("days_until_full", days ? Json(static_cast<std::int64_t>(*days)) : Json()));
  }
  Json list = Json::array();
  for (const TopicDisk& topic : topics) {
    Json json = Json::object();
    json.set("topic", topic.name).set("bytes", topic.bytes);
    list.push(json.set("bytes_per_day", static_cast<std::int64_t>(topic.growth.bytes_per_day)));
  }
  return Json::object().set("nodes", std::move(nodes)).set("topics", std::move(list));
}

std::string disk_text(const ClusterReport& report, const std::vector<TopicDisk>& topics,
                      const StoredBytes& stored) {
  using enum Table::Align;
  Table nodes({{"NODE", right}, {"DISK", right}, {"FREE", right}, {"FULL", left}});
  for (const NodeReport& node : report.nodes) {
    if (node.status().disk_bytes <= 0) {
      nodes.add({std::to_string(node.id), "?", "?", node.answered() ? "unknown" : "UNREACHABLE"});
      continue;
    }
    const auto days = days_left(node, topics, stored);
    const Tone tone = !days || *days > 30 ? Tone::plain : *days > 7 ? Tone::doubtful : Tone::bad;
    nodes.add({std::to_string(node.id), size_text(node.status().disk_bytes),
               size_text(node.status().disk_free_bytes), when_full(days)},
              tone);
    for (const auto& disk : disks_of_logs(node)) {
      nodes.add({"", size_text(disk.total_bytes), size_text(disk.free_bytes),
                 fmt::format("{}: WAL directory (bounded size)", disk.directory)});
    }
  }
  Table table({{"TOPIC", left}, {"SIZE", right}, {"GROWTH/DAY", right}});
  const std::size_t shown = std::min(topics.size(), kTopicsShown);
  for (const TopicDisk& topic : std::span(topics).first(shown)) {
    table.add({topic.name, size_text(topic.bytes),
               size_text(static_cast<std::int64_t>(topic.growth.bytes_per_day))});
  }
  std::string text = nodes.text() + "\n" + table.text() + "\n";
  if (shown < topics.size()) {
    std::int64_t others = 0;
    for (const TopicDisk& topic : std::span(topics).subspan(shown)) others += topic.bytes;
    text += fmt::format("{} smaller topics use {} in total. To see them, run esctl topic list.\n",
                        topics.size() - shown, size_text(others));
  }
  return text + "SIZE counts one replica of each partition.\n";
}

}  // namespace

Status cluster_disk(const Options& options) {
  const Deadline deadline = options.deadline();
  const auto report = report_cluster(options.addresses(), deadline);
  if (!report) return std::unexpected(report.error());
  const auto sizes = measure_topics(*report, deadline);
  if (!sizes) return std::unexpected(sizes.error());
  const auto topics = evaluate_topics(sizes->once, report->reported_by, deadline);
  if (!topics) return std::unexpected(topics.error());
  if (options.output == Output::json) {
    fmt::print("{}\n", disk_json(*report, *topics, *sizes).text());
  } else {
    fmt::print("{}", disk_text(*report, *topics, *sizes));
  }
  return {};
}

}  // namespace esc::esctl
