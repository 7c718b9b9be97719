#include "limit_survey.h"

#include <algorithm>
#include <string>
#include <utility>

#include "../groups/coordinators.h"
#include "../requests/clients.h"
#include "../transactions/transactions.h"
#include "esc/catalog/validation.h"
#include "esc/io/disk_report.h"

namespace esc::broker {
namespace {

// Returns "KIND NAME" for the largest entry of a map keyed by name, or "" if the map is empty.
std::string largest_entry(std::string_view kind, const auto& entries, auto size) {
  const auto found =
      std::ranges::max_element(entries, {}, [&](const auto& entry) { return size(entry.second); });
  return found == entries.end() ? std::string() : std::string(kind) + " " + found->first;
}

Limit limit_after(Limit first, std::size_t steps) {
  return static_cast<Limit>(std::to_underlying(first) + steps);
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
  bool disk_full = false;
  for (replica::RaftGroup* const group : context_.local_groups()) {
    const RaftGroupId id = group->id();
    disk_full = disk_full || group->disk_full();
    // A follower counts too, so that its count is current when it is elected.
    const replica::ProducerUse producers = group->producer_use();
    // Only the leader enforces the limits of a Raft group.
    if (!group->leading()) continue;
    context_.limits().measure(Limit::producers, producers.active, producers.maximum);
    measure_event_ids(*group);
    measure_transactions(group->participant());
    if (id >= RaftGroupId(context_.options().first_groups())) continue;
    if (id == catalog::kCatalogGroup) measure_catalog();
    measure_consumer_groups(id);
    measure_transactional_ids(id);
  }
  measure_connections();
  if (context_.options().http_usage != nullptr) measure_http();
  context_.limits().publish(now);
  if (disk_full) log_exhausted_inodes();
}

void LimitSurvey::measure_catalog() {
  const catalog::Catalog& catalog = context_.cluster().catalog();
  context_.limits().measure(Limit::topics, catalog.topics().size(), context_.options().topics_max);
  context_.limits().measure(Limit::partitions, catalog.partition_count(), context_.options().partitions_max,
                            [&] {
                              return largest_entry("topic", catalog.topics(),
                                                   [](const auto& topic) { return topic.partitions.size(); });
                            });
  context_.limits().measure(Limit::users, catalog.users().size(), catalog::kUsersMax);
  context_.limits().measure(Limit::acls, catalog.acl_count(), catalog::kAclsMax, [&] {
    return largest_entry("principal", catalog.all_acls(), [](const auto& rules) { return rules.size(); });
  });
  context_.limits().measure(Limit::quotas, catalog.quotas().size(), catalog::kQuotasMax);
  context_.limits().measure(Limit::settings, catalog.settings().size(), catalog::kSettingsOwnersMax);
}

void LimitSurvey::measure_consumer_groups(RaftGroupId id) {
  Limits& limits = context_.limits();
  coord::Coordinator& coordinator = coordinators_.of(id);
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

void LimitSurvey::measure_transactional_ids(RaftGroupId id) {
  Limits& limits = context_.limits();
  txn::Coordinator& coordinator = transactions_.of(id);
  const txn::State& state = coordinator.state();
  // All ids have about the same size. The newest one points to the client that creates them.
  limits.measure(
      Limit::transactional_id_bytes, state.bytes(), coordinator.bytes_limit(), [&]() -> std::string {
        return state.by_use().empty()
                   ? std::string()
                   : "probably the client of transactional id " + state.by_use().rbegin()->second.record.id;
      });
  if (const auto rejected = coordinator.take_rejections(); rejected.count > 0)
    limits.reject(Limit::transactional_id_bytes, "transactional id " + rejected.last_id, rejected.count);
}

void LimitSurvey::measure_transactions(replica::Participant& participant) {
  Limits& limits = context_.limits();
  const replica::Participant::Uses uses = participant.take_uses();
  for (std::size_t i = 0; i < uses.size(); ++i) {
    const Limit limit = limit_after(Limit::open_transactions, i);
    limits.measure(limit, uses[i].used, uses[i].maximum,
                   [&] { return "producer id " + std::to_string(participant.largest_open()); });
    if (uses[i].rejections > 0)
      limits.reject(limit, "producer id " + std::to_string(uses[i].rejected), uses[i].rejections);
  }
}

void LimitSurvey::measure_event_ids(const replica::RaftGroup& group) {
  for (const replica::Partition* const partition : group.partitions()) {
    if (partition->memory().ids == nullptr) continue;
    const TopicView* const view = context_.cluster().find(std::string_view(partition->identity().topic));
    if (view == nullptr || view->settings.dedup_window_ms <= 0) continue;
    const dedup::Limits window = settings::dedup_limits(view->settings);
    context_.limits().measure(Limit::event_ids, group.event_ids_used(*partition, window.window_ms),
                              window.ids_max(), [&] { return "topic " + view->topic->name; });
  }
}

void LimitSurvey::measure_connections() {
  context_.limits().measure(Limit::connections, clients_.count(), context_.options().connections_max, [&] {
    return largest_entry("host", clients_.count_by_host(), [](std::size_t count) { return count; });
  });
}

void LimitSurvey::measure_http() {
  if (auto taken = context_.options().http_usage->take()) http_ = std::move(*taken);
  for (std::size_t i = 0; i < http_.size(); ++i) {
    obs::HttpUsage::Use& use = http_[i];
    const Limit limit = limit_after(Limit::http_connections, i);
    context_.limits().measure(limit, use.used, use.maximum, [&] { return use.largest; });
    if (use.rejections > 0) context_.limits().reject(limit, use.rejected, std::exchange(use.rejections, 0));
  }
}

// The kernel reports ENOSPC for both blocks and inodes, so the line `disk_full` cannot name the cause.
void LimitSurvey::log_exhausted_inodes() {
  const io::DiskSpaces disks = io::report_disk(context_.env().disk).space;
  for (const auto& [key, disk] : {std::pair("data_dir", disks.data), std::pair("wal_dir", disks.log)}) {
    if (disk.total_inodes == 0 || disk.free_inodes > 0) continue;
    context_.log().log_limited(inodes_limiter_, obs::LogLevel::warn, "inodes_exhausted",
                               {{"directory", context_.options().of_file(key)},
                                {"inodes", disk.total_inodes},
                                {"fix",
                                 "check df -i; delete topics with many partitions, or move the data to a "
                                 "file system with more inodes"}});
  }
}

}  // namespace esc::broker
