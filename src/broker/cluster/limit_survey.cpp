#include "limit_survey.h"

#include <algorithm>
#include <string>
#include <utility>

#include "../groups/coordinators.h"
#include "../transactions/transactions.h"
#include "esc/io/disk_report.h"

namespace esc::broker {
namespace {

// The entry of a map by name that has the greatest size, as "KIND NAME"; empty if the map is empty.
std::string largest_entry(std::string_view kind, const auto& entries, auto size) {
  const auto found =
      std::ranges::max_element(entries, {}, [&](const auto& entry) { return size(entry.second); });
  return found == entries.end() ? std::string() : std::string(kind) + " " + found->first;
}

std::size_t stored_members(const coord::StoredGroup& group) {
  return group.members.size() + group.consumers.size();
}

std::size_t stored_items(const coord::StoredGroup& group) {
  std::size_t count = stored_members(group);
  for (const auto& [name, topic] : group.topics) count += topic.partitions.size();
  return count;
}

}  // namespace

void LimitSurvey::do_work(Nanos now) {
  if (now < next_) return;
  next_ = now + kSecond;
  CoreContext& context = broker_.context();
  bool disk_full = false;
  for (GroupId id(0); id < GroupId(context.options().groups); ++id) {
    const replica::Group* const group = context.group(id);
    if (group == nullptr) continue;
    disk_full = disk_full || group->disk_full();
    // Only the leader enforces the limits of a Raft group.
    if (!group->leading() || id >= GroupId(context.options().first_groups())) continue;
    if (id == GroupId(0)) measure_catalog();
    measure_consumer_groups(id);
    measure_transactional_ids(id);
  }
  context.limits().measure(Limit::connections,
                           static_cast<std::uint64_t>(context.metrics().connections.value()),
                           context.options().connections_max);
  context.limits().publish(now);
  if (disk_full) log_exhausted_inodes();
}

void LimitSurvey::measure_catalog() {
  CoreContext& context = broker_.context();
  const replica::Catalog& catalog = context.cluster().catalog();
  context.limits().measure(Limit::topics, catalog.topics().size(), context.options().topics_max);
  context.limits().measure(Limit::partitions, catalog.partition_count(), context.options().partitions_max,
                           [&] {
                             return largest_entry("topic", catalog.topics(),
                                                  [](const auto& topic) { return topic.partitions.size(); });
                           });
}

void LimitSurvey::measure_consumer_groups(GroupId id) {
  Limits& limits = broker_.context().limits();
  coord::Coordinator& coordinator = broker_.coordinators().of(id);
  const auto& groups = coordinator.state().groups();
  const coord::Options& options = coordinator.options();
  std::size_t members = 0;
  for (const auto& [name, group] : groups) members = std::max(members, stored_members(group));
  limits.measure(Limit::consumer_groups, groups.size(), options.groups_max);
  limits.measure(Limit::consumer_group_members, members, options.group_members_max,
                 [&] { return largest_entry("consumer group", groups, stored_members); });
  limits.measure(Limit::consumer_group_bytes, coordinator.state().bytes(), options.state_bytes_max,
                 [&] { return largest_entry("consumer group", groups, stored_items); });
  const coord::LimitRejections rejections = coordinator.take_rejections();
  for (const auto& [limit, rejected] : {std::pair(Limit::consumer_groups, &rejections.groups),
                                        std::pair(Limit::consumer_group_members, &rejections.members),
                                        std::pair(Limit::consumer_group_bytes, &rejections.bytes)}) {
    if (rejected->count > 0) limits.reject(limit, "consumer group " + rejected->last_group, rejected->count);
  }
}

// Above state_bytes_max idle ids expire early. New ids wait only at twice that size.
void LimitSurvey::measure_transactional_ids(GroupId id) {
  const txn::Coordinator& coordinator = broker_.transactions().of(id);
  broker_.context().limits().measure(Limit::transactional_id_bytes, coordinator.state().bytes(),
                                     2 * coordinator.options().state_bytes_max);
}

// The kernel reports ENOSPC for both blocks and inodes, so the line `disk_full` cannot name the cause.
void LimitSurvey::log_exhausted_inodes() {
  CoreContext& context = broker_.context();
  const io::DiskSpaces disks = io::report_disk(context.env().disk).space;
  for (const auto& [key, disk] : {std::pair("data_dir", disks.data), std::pair("wal_dir", disks.log)}) {
    if (disk.total_inodes == 0 || disk.free_inodes > 0) continue;
    context.log().log_limited(inodes_limiter_, obs::Level::warn, "inodes_exhausted",
                              {{"directory", context.options().of_file(key)}, {"inodes", disk.total_inodes}});
  }
}

}  // namespace esc::broker
