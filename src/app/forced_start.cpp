#include "forced_start.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "data_directory.h"
#include "esc/catalog/catalog.h"
#include "esc/io/posix_files.h"
#include "esc/replica/forced_reconfiguration.h"
#include "esc/replica/raft_group_directory.h"
#include "esc/shard/saved_layout.h"
#include "identity_file.h"

namespace esc::app {
namespace {

constexpr const char* kMeaning = R"(
This command makes node {0} the only voter. ALL DATA THAT THIS NODE HAS NOT RECEIVED IS LOST, including
acknowledged records, topics and consumer offsets. Use it only if a majority of the nodes has permanently lost
its disks. If nodes are only stopped or unreachable, start them or repair the network, and no data is lost.

  - If several nodes still have data, choose the most up-to-date node. For each Raft group, compare the last
    term, then the last index.
  - The data of all other nodes becomes invalid. Back up their data directories, then empty them. Never start
    them with their old data while node {0} is down or unreachable, because a majority of them would continue
    the old history as a second cluster.
  - Back up the data directory of node {0} first.
)";

constexpr const char* kNext = R"(
Done. The node has not been started. Next:
  1. Back up and empty the data directories of all other nodes.
  2. Start node {0} with its configuration unchanged. It leads every Raft group and logs group_goes_on_alone.
  3. Start the other nodes. Decommission those that will not return with esctl node remove --id N.
  4. Check the consumers. They receive OFFSET_OUT_OF_RANGE (1) for offsets that no longer exist.
)";

constexpr const char* kMeaningForGroups = R"(
This command makes node {0} the only voter of these Raft groups. ALL OF THEIR DATA THAT THIS NODE HAS NOT
RECEIVED IS LOST, including acknowledged records. Use it only if a majority of their replicas is permanently
lost. If nodes are only stopped or unreachable, start them or repair the network, and no data is lost.

  - If several nodes still have a replica, choose the most up-to-date one for each Raft group. Compare the
    last term, then the last index.
  - The other replicas of these Raft groups become invalid. All other Raft groups are not affected.
  - Back up the data directory of node {0} first.
)";

constexpr const char* kNextForGroups = R"(
Done. The node has not been started. Next:
  1. On each other node that still has a replica of these Raft groups, stop escd and move the replica's
     directory group-N out of data_dir and wal_dir. Keep it as a backup. For Raft group 0, stop all nodes.
  2. Start node {0} with its configuration unchanged. It logs group_goes_on_alone.
  3. Start the other nodes. Replace those that will not return with esctl cluster move, and then decommission
     them with esctl node remove --id N.
  4. Check the consumers. They receive OFFSET_OUT_OF_RANGE (1) for offsets that no longer exist.
)";

int reject(const std::string& why) {
  fmt::print(stderr, "escd: {}\nescd: nothing was changed\n", why);
  return 1;
}

replica::ReplicaLocation location_of(const Config& config, const NodeIdentity& identity, RaftGroupId id) {
  const std::string name = "/" + replica::group_directory(id);
  return {.data_directory = config.data_dir + name,
          .wal = {.directory = config.wal_dir + name + "/wal",
                  .cluster_id = identity.cluster_number,
                  .node = config.node.id,
                  .group = id},
          .came_later = id.value() >= identity.groups - identity.later_groups};
}

Result<catalog::Catalog> stored_catalog(io::Files& files, const replica::ReplicaLocation& place) {
  const auto stored = replica::read_stored_catalog(files, place);
  if (!stored) return std::unexpected(stored.error());
  catalog::Catalog catalog;
  if (Status status = stored->state.empty() ? Status() : catalog.load(stored->state); !status)
    return std::unexpected(status.error());
  for (const auto& [index, command] : stored->commands) catalog.apply(index, command);
  return catalog;
}

// Returns the newest placements in the replica of Raft group 0 and in the layout file.
std::map<RaftGroupId, Placement> stored_placements(io::Files& files, const Config& config,
                                                   const NodeIdentity& identity) {
  const auto catalog = stored_catalog(files, location_of(config, identity, catalog::kCatalogGroup));
  const auto layout = shard::read_layout(files, config.data_dir);
  if (layout && (!catalog || layout->index > catalog->applied())) return layout->placements;
  if (catalog) return catalog->placements();
  fmt::print(
      stderr,
      "escd: warning: this node cannot read its cluster metadata ({}). If Raft groups have been moved, "
      "choose another node, because this one may be unable to lead them\n",
      catalog.error().message);
  return {};
}

Result<std::vector<replica::ReplicaLocation>> places_of(io::Files& files, const Config& config,
                                                        const NodeIdentity& identity,
                                                        const ForcedStartArguments& arguments) {
  const std::vector<std::uint32_t>& only = arguments.groups;
  if (!only.empty() && std::ranges::max(only) >= identity.groups)
    return fail(
        Errc::invalid_argument,
        fmt::format("--only-raft-group: the Raft groups are numbered from 0 to {}", identity.groups - 1));
  if (arguments.starts_empty && std::ranges::count(only, catalog::kCatalogGroup.value()) > 0)
    return fail(Errc::invalid_argument,
                "--start-empty: Raft group 0 stores the cluster metadata and cannot start empty; restore a "
                "backup of one of its nodes, and force that node");
  const auto placements = stored_placements(files, config, identity);
  std::vector<replica::ReplicaLocation> places;
  for (RaftGroupId id(0); id.value() < identity.groups; ++id) {
    if (!only.empty() && std::ranges::count(only, id.value()) == 0) continue;
    replica::ReplicaLocation& place = places.emplace_back(location_of(config, identity, id));
    const auto moved = placements.find(id);
    if (moved == placements.end() && arguments.starts_empty)
      return fail(
          Errc::invalid_argument,
          fmt::format(
              "--start-empty: this node knows of no move of Raft group {}; force a node that has its data",
              id.value()));
    if (moved == placements.end()) continue;
    place.came_later = false;  // a Raft group that has been moved never bootstraps
    place.settled_term = moved->second.settled.term;
    place.starts_empty = arguments.starts_empty;
  }
  return places;
}

}  // namespace

int force_sole_voter(const Config& config, const ForcedStartArguments& arguments) {
  const std::vector<std::uint32_t>& only = arguments.groups;
  io::PosixFiles files;
  const auto file = read_identity(files, config.data_dir);
  if (!file) return reject(file.error().message);
  if (!*file)
    return reject(identity_path(config.data_dir) +
                  " does not exist: specify the data directory of a cluster node");
  if (!(*file)->clustered || config.cluster.nodes.size() < 2)
    return reject("--force-sole-voter requires a cluster of several nodes, but this is a single node");
  const auto directory = DataDirectory::open(config, kClusterGroupsDefault);
  if (!directory) return reject(directory.error().message);
  const NodeIdentity& identity = directory->identity();
  const auto places = places_of(files, config, identity, arguments);
  if (!places) return reject(places.error().message);
  fmt::print("Node {} of cluster {}, {}\n", config.node.id.value(), identity.cluster_id, config.data_dir);
  for (const replica::ReplicaLocation& place : *places) {
    const auto report = replica::inspect_reconfiguration(files, place);
    if (!report) return reject(report.error().message);
    if (report->blank) {
      fmt::print("  Raft group {}: empty; {}\n", place.wal.group.value(),
                 place.starts_empty ? "ALL OF ITS RECORDS AND CONSUMER OFFSETS WILL BE LOST"
                 : report->awaited
                     ? "it is not created yet. If it has no leader after the start, force it too"
                     : "it starts when every node has created it");
      continue;
    }
    fmt::print("  Raft group {}: last term {}, last index {}, known committed {}, voters {}{}\n",
               place.wal.group.value(), report->last_term.value(), report->last_index.value(),
               report->commit.value(), report->voters,
               report->wanted ? " (this node becomes the only voter at its next start)" : "");
  }
  fmt::print(fmt::runtime(only.empty() ? kMeaning : kMeaningForGroups), config.node.id.value());
  if (arguments.cluster_id != identity.cluster_id) {
    fmt::print(stderr, "\nescd: nothing was changed: to confirm, pass --force-sole-voter {}\n",
               identity.cluster_id);
    return 2;
  }
  for (const replica::ReplicaLocation& place : *places) {
    if (Status status = replica::request_reconfiguration(files, place); !status) {
      fmt::print(stderr,
                 "escd: {}\n"
                 "escd: some Raft groups were not prepared: fix the error, and run the same command again\n",
                 status.error().message);
      return 1;
    }
  }
  fmt::print(fmt::runtime(only.empty() ? kNext : kNextForGroups), config.node.id.value());
  return 0;
}

}  // namespace esc::app
