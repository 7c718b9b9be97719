// Handles NodeStatus, an escd extension that collects the state of the Raft groups from every core. On
// request it first commits canaries (test records) to verify that the Raft groups accept writes.
#include "esc/wire/api/node_status.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>
#include <vector>

#include "../admin/canaries.h"
#include "../cluster/due_deletions.h"
#include "../cluster/redirect.h"
#include "../cluster/replica_watch.h"
#include "../core/access.h"
#include "../core/every_core.h"
#include "../requests/respond.h"
#include "esc/broker/process_inspector.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/replication_factor.h"
#include "esc/controller/operations.h"
#include "esc/io/disk_report.h"
#include "esc/obs/short_histogram.h"
#include "handlers.h"
#include "status_sections.h"

namespace esc::broker {
namespace {

using StatusResponse = wire::NodeStatusResponse;

constexpr std::int32_t kCanaryMsMax = 5000;
constexpr std::size_t kMembersMax = raft::kVotersMax + raft::kLearnersMax;

// Storage for the response. Each core fills in the Raft groups that it owns.
struct StatusRoom {
  std::span<StatusResponse::Group> groups;  // indexed by Raft group id
  std::span<StatusResponse::Peer> peers;    // raft::kPeersMax per Raft group
  std::span<std::int32_t> members;          // 2 * kMembersMax per Raft group: members and linked nodes
};

// The measurements of a core that belong to no Raft group. The counts are totals since startup.
struct Pace {
  io::DiskReport disk;
  std::uint64_t produces = 0;
  std::int64_t produce_ns = 0;
  obs::ShortHistogram waits{};
  std::int64_t datagram_links = 0;
  std::vector<LimitUse> limits{};
  std::uint64_t produced_records = 0;
  std::uint64_t produced_bytes = 0;
  std::uint64_t fetched_bytes = 0;
  std::vector<StatusResponse::Core> cores{};
  controller::BalanceStatus balance{};
  std::vector<std::string> policy_differences{};
  std::vector<TopicDeletion> deletions{};
};

bool is_still_authorized(Broker& broker, Request& request, Index authorization_known);
void report_status(Broker& broker, Request& request, CanaryOutcomes canaries, SharedSections sections);
void collect_and_report(Broker& broker, Request& request, CanaryOutcomes canaries,
                        const SharedSections& sections);
void describe_canaries(const CanaryOutcomes& canaries, std::span<StatusResponse::Group> groups);
void describe_placements(CoreContext& context, Request& request, std::span<StatusResponse::Group> groups);
void describe_topics(ClusterView& cluster, std::span<StatusResponse::Group> groups, StatusResponse& response);
Pace measure(CoreContext& context);
void describe_pace(const Pace& total, StatusResponse& response);
void respond(Broker& broker, Request& request, std::span<StatusResponse::Group> groups, const Pace& total,
             StatusSections& sections);
std::size_t describe_disks(const BrokerOptions& options, const io::DiskReport& disk,
                           std::span<StatusResponse::Disk> out);
void describe_groups(Broker& broker, const StatusRoom& room);
void describe_group(Broker& broker, const replica::RaftGroup& group, std::span<StatusResponse::Peer> room,
                    StatusResponse::Group& answer);
void describe_election(CoreContext& context, RaftGroupId id, StatusResponse::Group& answer);
void describe_members(const raft::Configuration& members, std::span<std::int32_t> room,
                      StatusResponse::Group& answer);
void describe_links(const CoreContext& context, const replica::RaftGroup& group, std::span<std::int32_t> room,
                    StatusResponse::Group& answer);
void describe_peers(Broker& broker, const replica::RaftGroup& group, std::span<StatusResponse::Peer> room,
                    StatusResponse::Group& answer);
std::int8_t describe_disk(Broker& broker, const replica::RaftGroup& group);
std::int64_t number(Index index);

// Returns the subject of a limit, such as "topic orders", or "" if the client may not see it. The client
// needs Alter on the cluster and Describe on the named resource.
std::string_view visible_subject(const Access& access, std::string_view subject) {
  using auth::ResourceType;
  constexpr std::array<std::pair<std::string_view, ResourceType>, 3> kPrefixes = {
      {{"topic ", ResourceType::topic},
       {"consumer group ", ResourceType::group},
       {"transactional id ", ResourceType::transactional_id}}};
  if (!access.allows(auth::Operation::alter, ResourceType::cluster, auth::kClusterName)) return {};
  for (const auto& [prefix, type] : kPrefixes) {
    if (subject.starts_with(prefix) &&
        !access.allows(auth::Operation::describe, type, subject.substr(prefix.size())))
      return {};
  }
  return subject;
}

}  // namespace

void handle_node_status(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::NodeStatusRequest>(request);
  if (asked == nullptr) return;
  const auto sections = std::make_shared<StatusSections>(*asked);
  if (asked->canary_groups.empty()) return collect_and_report(broker, request, {}, sections);
  CanaryOutcomes wanted(broker.context().options().groups);
  for (const std::int32_t group : asked->canary_groups) {
    if (group >= 0 && static_cast<std::size_t>(group) < wanted.size())
      wanted[static_cast<std::size_t>(group)].wanted = true;
  }
  const Nanos time_limit = Nanos{std::clamp(asked->canary_ms, 1, kCanaryMsMax)} * kMillisecond;
  broker.request_manager().release_frame(request);  // the wait may be long
  const Index authorization_known = broker.context().cluster().authorization_changed_at();
  commit_canaries(broker.context().router(), std::move(wanted), time_limit,
                  [&broker, &request, authorization_known, sections](CanaryOutcomes outcomes) {
                    if (is_still_authorized(broker, request, authorization_known))
                      collect_and_report(broker, request, std::move(outcomes), sections);
                  });
}

namespace {

// Authorizes the client again after the wait. On failure, completes the request and returns false.
bool is_still_authorized(Broker& broker, Request& request, Index authorization_known) {
  CoreContext& context = broker.context();
  if (!recheck_client(context, broker.request_manager(), request)) return false;
  if (context.cluster().authorization_changed_at() == authorization_known) return true;
  StatusResponse rejected;
  rejected.error_code = Access(context, request).check_cluster(auth::Operation::describe);
  if (rejected.error_code == wire::ErrorCode::none) return true;
  broker.request_manager().respond(request, rejected);
  return false;
}

void collect_and_report(Broker& broker, Request& request, CanaryOutcomes canaries,
                        const SharedSections& sections) {
  const Index authorization_known = broker.context().cluster().authorization_changed_at();
  collect_sections(
      broker, request, sections,
      [&broker, &request, authorization_known, canaries = std::move(canaries)](SharedSections collected) {
        if (collected->requested == 0 || is_still_authorized(broker, request, authorization_known))
          report_status(broker, request, canaries, std::move(collected));
      });
}

void report_status(Broker& broker, Request& request, CanaryOutcomes canaries, SharedSections sections) {
  const std::size_t groups = broker.context().options().groups;
  const StatusRoom room{.groups = request.memory.allocate<StatusResponse::Group>(groups),
                        .peers = request.memory.allocate<StatusResponse::Peer>(groups * raft::kPeersMax),
                        .members = request.memory.allocate<std::int32_t>(2 * groups * kMembersMax)};
  if (room.groups.data() == nullptr || room.peers.data() == nullptr || room.members.data() == nullptr) {
    broker.request_manager().protocol_error(request, "no memory for the status");
    return;
  }
  // The core of a Raft group that was just added may not have opened it yet.
  for (RaftGroupId id(0); id.value() < groups; ++id) {
    room.groups[id.value()].group_id = static_cast<std::int32_t>(id.value());
    const std::optional<CoreId> core = broker.context().cluster().group(id).core;
    room.groups[id.value()].core = core ? static_cast<std::int32_t>(core->value()) : -1;
  }
  ask_every_core<Broker>(
      broker.context().router(),
      [room](Broker& target) {
        describe_groups(target, room);
        Pace pace = measure(target.context());
        pace.balance = target.balance_status();
        pace.policy_differences = target.policy_differences();
        pace.deletions = due_deletions(target.context());
        return pace;
      },
      [&broker, &request, room, canaries = std::move(canaries),
       sections = std::move(sections)](const auto& cores) {
        Pace total;
        total.balance = cores[kControllerCore.value()].answer.balance;
        total.policy_differences = cores[kControllerCore.value()].answer.policy_differences;
        for (const auto& core : cores) {
          total.disk.direct_writes += core.answer.disk.direct_writes;
          total.disk.direct_write_ns += core.answer.disk.direct_write_ns;
          total.disk.space = core.answer.disk.space;  // all cores use the same disks
          total.datagram_links += core.answer.datagram_links;
          total.limits.insert(total.limits.end(), core.answer.limits.begin(), core.answer.limits.end());
          std::ranges::copy(core.answer.deletions, std::back_inserter(total.deletions));
          total.produced_records += core.answer.produced_records;
          total.produced_bytes += core.answer.produced_bytes;
          total.fetched_bytes += core.answer.fetched_bytes;
          total.cores.push_back(core.answer.cores.front());
          total.produces += core.answer.produces;
          total.produce_ns += core.answer.produce_ns;
          std::ranges::transform(core.answer.waits, total.waits, total.waits.begin(), std::plus());
        }
        describe_canaries(canaries, room.groups);
        describe_placements(broker.context(), request, room.groups);
        respond(broker, request, room.groups, total, *sections);
      });
}

void describe_canaries(const CanaryOutcomes& canaries, std::span<StatusResponse::Group> groups) {
  for (std::size_t id = 0; id < canaries.size(); ++id) {
    if (!canaries[id].known) continue;
    groups[id].canary_us = canaries[id].took / kMicrosecond;
    groups[id].canary_error = canaries[id].code;
    groups[id].canary_message = canaries[id].failure;
  }
}

void describe_placements(CoreContext& context, Request& request, std::span<StatusResponse::Group> groups) {
  const auto on_wire = [&request](const std::vector<NodeId>& nodes) {
    const auto ids = request.memory.allocate<std::int32_t>(nodes.size());
    if (ids.size() == nodes.size()) std::ranges::transform(nodes, ids.begin(), to_wire);
    return ids;
  };
  for (const auto& [id, placement] : context.cluster().catalog().placements()) {
    if (id.value() >= groups.size()) continue;
    StatusResponse::Group& answer = groups[id.value()];
    answer.placed_nodes = on_wire(placement.nodes);
    answer.former_nodes = on_wire(placement.former);
    if (placement.moving()) {
      answer.move_reason = to_string(placement.reason);
      answer.move_ms = std::max<WallMs>(context.router().time() - placement.moved_at, 0);
    }
    if (context.cluster().catalog().is_new_child(id))
      answer.split_from = static_cast<std::int32_t>(context.cluster().catalog().split()->parent.value());
    answer.absent = answer.disk == StatusResponse::kDiskUnknown;  // no core has described it
    if (!answer.absent) continue;
    const RaftGroupView& view = context.cluster().group(id);
    answer.term = static_cast<std::int64_t>(view.term.value());
    answer.leader_id = to_wire(view.leader);
    describe_election(context, id, answer);
  }
}

void describe_topics(ClusterView& cluster, std::span<StatusResponse::Group> groups,
                     StatusResponse& response) {
  if (!cluster.current()) return;
  const TopicCount& count = cluster.count_topics();
  response.topics = count.topics;
  for (std::size_t id = 0; id < groups.size(); ++id) {
    groups[id].topic_partitions = id < count.partitions.size() ? count.partitions[id] : 0;
  }
}

Pace measure(CoreContext& context) {
  const obs::Histogram& produces = context.metrics().produce_latency;
  Pace pace{.disk = io::report_disk(context.env().disk),
            .produces = produces.count(),
            .produce_ns = produces.sum(),
            .datagram_links = context.metrics().datagram_open_links.value(),
            .limits = context.limits().near(),
            .produced_records = context.metrics().produced_records.value(),
            .produced_bytes = context.metrics().produced_bytes.value(),
            .fetched_bytes = context.metrics().fetched_bytes.value()};
  StatusResponse::Core& core = pace.cores.emplace_back();
  if (const ProcessInspector* const inspector = context.options().inspector)
    core = inspector->describe_core(context.router().self());
  core.connections = context.metrics().connections.value();
  obs::add_to(pace.waits, produces);
  return pace;
}

void describe_pace(const Pace& total, StatusResponse& response) {
  if (total.disk.space.data.total_bytes == 0) return;  // a simulated disk
  response.log_writes = static_cast<std::int64_t>(total.disk.direct_writes);
  response.log_write_us = static_cast<std::int64_t>(total.disk.direct_write_ns) / kMicrosecond;
  response.produces = static_cast<std::int64_t>(total.produces);
  response.produce_us = total.produce_ns / kMicrosecond;
  response.produce_waits = total.waits;
  response.produced_records = static_cast<std::int64_t>(total.produced_records);
  response.produced_bytes = static_cast<std::int64_t>(total.produced_bytes);
  response.fetched_bytes = static_cast<std::int64_t>(total.fetched_bytes);
  response.core_usage = total.cores;
  response.disk_bytes = static_cast<std::int64_t>(total.disk.space.data.total_bytes);
  response.disk_free_bytes = static_cast<std::int64_t>(total.disk.space.data.free_bytes);
}

void respond(Broker& broker, Request& request, std::span<StatusResponse::Group> groups, const Pace& total,
             StatusSections& sections) {
  const BrokerOptions& options = broker.context().options();
  StatusResponse response;
  response.node_id = to_wire(options.node);
  response.cluster_id = options.cluster_id;
  response.version = ESC_VERSION;
  response.uptime_ms = (broker.context().env().clock.now() - broker.context().started_at()) / kMillisecond;
  response.cores = static_cast<std::int32_t>(broker.context().router().cores());
  response.groups = groups;
  describe_topics(broker.context().cluster(), groups, response);
  response.cluster_groups =
      static_cast<std::int32_t>(catalog::group_count(broker.context().cluster().catalog(), options).groups);
  response.wall_ms = broker.context().env().clock.wall_ms();
  std::vector<wire::NodeStatusResponse::ListenerCertificate> certificates;
  for (const auto& [listener, end] : broker.context().env().net.certificate_ends()) {
    if (listener.empty()) {
      response.certificate_end_ms = end;
    } else {
      certificates.push_back({.listener = listener, .end_ms = end});
    }
  }
  response.listener_certificates = certificates;
  response.secrets = static_cast<std::int32_t>(options.node_users.size());
  // With ACLs enforced, no address counts as open, because ACLs also restrict unauthenticated clients.
  if (options.authorization != settings::AuthorizationMode::on)
    response.open_addresses = static_cast<std::int32_t>(options.open_addresses);
  std::array<StatusResponse::Disk, 2> disks;
  response.disks = std::span(disks).first(describe_disks(options, total.disk, disks));
  describe_pace(total, response);
  if (const std::string_view datagram_path = options.of_file("tuning.net.datagram_path");
      datagram_path != "off")
    response.datagram_path = datagram_path;
  response.datagram_links = static_cast<std::int32_t>(total.datagram_links);
  const Access access(broker.context(), request);
  std::vector<StatusResponse::Limit> limits;
  for (const LimitUse& use : total.limits) {
    limits.push_back({.name = use.name,
                      .used = static_cast<std::int64_t>(use.used),
                      .maximum = static_cast<std::int64_t>(use.maximum),
                      .largest = visible_subject(access, use.largest),
                      .rejecting = !use.rejected.empty(),
                      .rejected = visible_subject(access, use.rejected)});
  }
  response.limits = limits;
  std::vector<StatusResponse::DueDeletion> deletions;
  for (const TopicDeletion& due : total.deletions) {
    const bool is_visible = access.allows(auth::Operation::describe, auth::ResourceType::topic, due.topic);
    deletions.push_back({is_visible ? due.topic : std::string_view(), due.is_after_promotion, due.in_ms});
  }
  response.due_deletions = deletions;
  response.missing_replicas =
      static_cast<std::int32_t>(catalog::missing_replicas(broker.context().cluster().catalog(), options));
  response.replication_factor =
      static_cast<std::int32_t>(catalog::replication_factor(broker.context().cluster().catalog()));
  const std::vector<wire::String> obstacles(total.balance.obstacles.begin(), total.balance.obstacles.end());
  response.balance_state = total.balance.state;
  response.balance_activity = total.balance.activity;
  response.balance_obstacles = obstacles;
  const std::vector<wire::String> differences(total.policy_differences.begin(),
                                              total.policy_differences.end());
  if (access.allows(auth::Operation::describe_configs, auth::ResourceType::cluster, auth::kClusterName))
    response.policy_differences = differences;
  if (options.inspector != nullptr) options.inspector->describe_process(response);
  respond_with_sections(broker, request, response, sections);
}

std::size_t describe_disks(const BrokerOptions& options, const io::DiskReport& disk,
                           std::span<StatusResponse::Disk> out) {
  std::size_t count = 0;
  const auto add = [&](std::string_view key, const io::DiskSpace& space) {
    if (space.total_bytes == 0) return;
    out[count++] = {.directory = options.of_file(key),
                    .total_bytes = static_cast<std::int64_t>(space.total_bytes),
                    .free_bytes = static_cast<std::int64_t>(space.free_bytes),
                    .total_inodes = static_cast<std::int64_t>(space.total_inodes),
                    .free_inodes = static_cast<std::int64_t>(space.free_inodes)};
  };
  add("data_dir", disk.space.data);
  add("wal_dir", disk.space.log);
  return count;
}

void describe_groups(Broker& broker, const StatusRoom& room) {
  for (const replica::RaftGroup* const group : broker.context().local_groups()) {
    const std::size_t id = group->id().value();
    if (id >= room.groups.size()) continue;  // added since the request arrived
    describe_group(broker, *group, room.peers.subspan(id * raft::kPeersMax, raft::kPeersMax),
                   room.groups[id]);
    const auto members = room.members.subspan(2 * id * kMembersMax, 2 * kMembersMax);
    describe_members(group->core().configuration(), members.first(kMembersMax), room.groups[id]);
    describe_links(broker.context(), *group, members.subspan(kMembersMax), room.groups[id]);
  }
}

void describe_group(Broker& broker, const replica::RaftGroup& group, std::span<StatusResponse::Peer> room,
                    StatusResponse::Group& answer) {
  const raft::Core& core = group.core();
  answer.role = static_cast<std::int8_t>(core.role());
  answer.serving = group.leading();
  answer.term = static_cast<std::int64_t>(core.term().value());
  answer.leader_id = to_wire(core.leader());
  answer.commit_index = number(core.commit_index());
  answer.last_index = number(core.last_index());
  answer.durable_index = number(core.durable_index());
  answer.applied_index = number(core.applied_index());
  answer.partitions = static_cast<std::int32_t>(group.partitions().size());
  answer.stored_bytes = 0;
  for (const replica::Partition* partition : group.partitions()) {
    answer.records += partition->high_watermark().value();
    answer.stored_bytes += static_cast<std::int64_t>(partition->stored_bytes());
  }
  describe_election(broker.context(), group.id(), answer);
  answer.disk = describe_disk(broker, group);
  if (const auto pause = group.expiry_pause()) {
    answer.expiry_pause_ms = pause->remaining_ms;
    answer.clock_jump_ms = pause->jump_ms;
  }
  if (core.is_leader()) describe_peers(broker, group, room, answer);
}

void describe_election(CoreContext& context, RaftGroupId id, StatusResponse::Group& answer) {
  const RaftGroupView& view = context.cluster().group(id);
  const Nanos now = context.env().clock.now();
  answer.elected_ms = view.last_leader == NodeId(0) ? -1 : (now - view.elected_at) / kMillisecond;
  answer.previous_leader_id = to_wire(view.previous_leader);
  answer.preferred_leader_id = to_wire(view.replicas.front());
}

void describe_members(const raft::Configuration& members, std::span<std::int32_t> room,
                      StatusResponse::Group& answer) {
  std::size_t count = 0;
  for (const NodeId voter : members.voters) room[count++] = to_wire(voter);
  answer.voters = room.first(count);
  room = room.subspan(count);
  count = 0;
  for (const NodeId learner : members.learners) room[count++] = to_wire(learner);
  answer.learners = room.first(count);
}

void describe_links(const CoreContext& context, const replica::RaftGroup& group, std::span<std::int32_t> room,
                    StatusResponse::Group& answer) {
  std::size_t count = 0;
  for (const NodeView& node : context.cluster().nodes()) {
    if (count < room.size() && group.linked(node.record.node)) room[count++] = to_wire(node.record.node);
  }
  answer.linked = room.first(count);
}

std::int8_t describe_disk(Broker& broker, const replica::RaftGroup& group) {
  if (group.disk_full()) return StatusResponse::kDiskFull;
  return broker.replica_watch().disk_hangs(group.id()) ? StatusResponse::kDiskHangs
                                                       : StatusResponse::kDiskFine;
}

void describe_peers(Broker& broker, const replica::RaftGroup& group, std::span<StatusResponse::Peer> room,
                    StatusResponse::Group& answer) {
  const Nanos now = broker.context().env().clock.now();
  std::size_t count = 0;
  for (const raft::Progress& progress : group.core().peers()) {
    StatusResponse::Peer& peer = room[count++];
    peer.node_id = to_wire(progress.node);
    peer.state = static_cast<std::int8_t>(progress.state);
    peer.match_index = number(progress.match);
    peer.received_index = number(progress.received);
    peer.last_contact_ms = progress.last_contact == 0 ? -1 : (now - progress.last_contact) / kMillisecond;
    const auto behind = broker.replica_watch().behind(group.id(), progress.node, now);
    peer.behind_ms = behind ? *behind / kMillisecond : -1;
  }
  answer.peers = room.first(count);
}

std::int64_t number(Index index) {
  return static_cast<std::int64_t>(index.value());
}

}  // namespace
}  // namespace esc::broker
