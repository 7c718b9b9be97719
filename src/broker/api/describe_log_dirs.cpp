// Handles DescribeLogDirs, which reports the disk usage of this node's partitions. Each local replica appears
// as one log directory, named by its location in the data directory.
#include "esc/wire/api/describe_log_dirs.h"

#include <algorithm>

#include "../core/every_core.h"
#include "../requests/respond.h"
#include "esc/io/disk_report.h"
#include "esc/replica/raft_group_directory.h"
#include "handlers.h"

namespace esc::broker {
namespace {

struct Row {
  std::uint32_t group = 0;
  std::string topic;
  std::int32_t index = 0;
  std::int64_t bytes = 0;
};

// This is not a hot path, so it uses the heap.
struct LogDirs {
  Request* request = nullptr;
  bool all = false;
  std::vector<std::pair<std::string, std::int32_t>> wanted;  // sorted
  std::vector<Row> rows;
};

void respond(Broker& broker, LogDirs& all);
std::vector<Row> collect_log_dirs(CoreContext& context);

}  // namespace

void handle_describe_log_dirs(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeLogDirsRequest>(request);
  if (asked == nullptr) return;
  LogDirs dirs;
  dirs.request = &request;
  dirs.all = !asked->topics.has_value();
  if (asked->topics) {
    for (const auto& topic : *asked->topics)
      for (const std::int32_t index : topic.partitions) dirs.wanted.emplace_back(topic.topic, index);
    std::ranges::sort(dirs.wanted);
  }
  ask_every_core(broker.context().router(), &collect_log_dirs,
                 [&broker, dirs = std::move(dirs)](auto& cores) mutable {
                   for (auto& core : cores) std::ranges::move(core.answer, std::back_inserter(dirs.rows));
                   respond(broker, dirs);
                 });
}

namespace {

void respond(Broker& broker, LogDirs& all) {
  if (!all.all) {
    std::erase_if(all.rows, [&](const Row& row) {
      return !std::ranges::binary_search(all.wanted, std::pair(row.topic, row.index));
    });
  }
  std::ranges::sort(all.rows, [](const Row& a, const Row& b) {
    return std::tie(a.group, a.topic, a.index) < std::tie(b.group, b.topic, b.index);
  });
  std::vector<std::string> names(broker.context().options().groups);
  std::vector<wire::DescribeLogDirsResponse::Result> results(broker.context().options().groups);
  std::vector<std::vector<wire::DescribeLogDirsResponse::Topic>> topics(results.size());
  std::vector<wire::DescribeLogDirsResponse::Partition> partitions;
  partitions.reserve(all.rows.size());
  for (std::size_t id = 0; id < results.size(); ++id)
    names[id] = replica::group_directory(RaftGroupId(static_cast<std::uint32_t>(id)));
  for (const Row& row : all.rows) {
    std::vector<wire::DescribeLogDirsResponse::Topic>& of_group = topics[row.group];
    partitions.push_back({.partition_index = row.index, .partition_size = row.bytes});
    if (of_group.empty() || of_group.back().name != row.topic) {
      of_group.push_back({row.topic, {&partitions.back(), 1}});
    } else {
      const auto& before = of_group.back().partitions;
      of_group.back().partitions = {before.data(), before.size() + 1};
    }
  }
  for (std::size_t id = 0; id < results.size(); ++id) {
    results[id].log_dir = names[id];
    results[id].topics = topics[id];
  }
  const CoreContext& context = broker.context();
  for (auto id = static_cast<std::uint32_t>(results.size()); id-- > 0;) {
    const Placement* const placement = context.cluster().catalog().placement(RaftGroupId(id));
    if (placement != nullptr && !placement->includes(context.options().node) && topics[id].empty())
      results.erase(results.begin() + id);
  }
  // All directories are on the same file system.
  const io::DiskSpace disk = io::report_disk(broker.context().env().disk).space.data;
  for (wire::DescribeLogDirsResponse::Result& result : results) {
    if (disk.total_bytes == 0) break;
    result.total_bytes = static_cast<std::int64_t>(disk.total_bytes);
    result.usable_bytes = static_cast<std::int64_t>(disk.free_bytes);
  }
  wire::DescribeLogDirsResponse response;
  response.results = results;
  broker.request_manager().respond(*all.request, response);
}

std::vector<Row> collect_log_dirs(CoreContext& context) {
  std::vector<Row> rows;
  for (const replica::RaftGroup* const group : context.local_groups()) {
    const std::uint32_t id = group->id().value();
    for (const replica::Partition* partition : group->partitions()) {
      rows.push_back({id, partition->identity().topic, partition->identity().index,
                      static_cast<std::int64_t>(partition->stored_bytes())});
    }
  }
  return rows;
}

}  // namespace
}  // namespace esc::broker
