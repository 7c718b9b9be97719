#include "forced_start.h"

#include <fmt/format.h>

#include <vector>

#include "data_directory.h"
#include "esc/io/posix_files.h"
#include "esc/replica/forced_reconfiguration.h"
#include "esc/replica/raft_group_directory.h"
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

int reject(const std::string& why) {
  fmt::print(stderr, "escd: {}\nescd: nothing was changed\n", why);
  return 1;
}

std::vector<replica::ReplicaLocation> places_of(const Config& config, const NodeIdentity& identity) {
  std::vector<replica::ReplicaLocation> places;
  for (std::uint32_t id = 0; id < identity.groups; ++id) {
    const std::string name = "/" + replica::group_directory(RaftGroupId(id));
    places.push_back({.data_directory = config.data_dir + name,
                      .wal = {.directory = config.wal_dir + name + "/wal",
                              .cluster_id = identity.cluster_number,
                              .node = config.node.id,
                              .group = RaftGroupId(id)},
                      .came_later = id >= identity.groups - identity.later_groups});
  }
  return places;
}

}  // namespace

int force_sole_voter(const Config& config, const std::string& confirmed) {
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
  const auto places = places_of(config, identity);
  fmt::print("Node {} of cluster {}, {}\n", config.node.id.value(), identity.cluster_id, config.data_dir);
  for (const replica::ReplicaLocation& place : places) {
    const auto report = replica::inspect_reconfiguration(files, place);
    if (!report) return reject(report.error().message);
    if (report->blank) {
      fmt::print("  Raft group {}: empty; it starts when every node has created it\n",
                 place.wal.group.value());
      continue;
    }
    fmt::print("  Raft group {}: last term {}, last index {}, known committed {}, voters {}{}\n",
               place.wal.group.value(), report->last_term.value(), report->last_index.value(),
               report->commit.value(), report->voters,
               report->wanted ? " (this node becomes the only voter at its next start)" : "");
  }
  fmt::print(kMeaning, config.node.id.value());
  if (confirmed != identity.cluster_id) {
    fmt::print(stderr, "\nescd: nothing was changed: to confirm, pass --force-sole-voter {}\n",
               identity.cluster_id);
    return 2;
  }
  for (const replica::ReplicaLocation& place : places) {
    if (Status status = replica::request_reconfiguration(files, place); !status) {
      fmt::print(stderr,
                 "escd: {}\n"
                 "escd: some Raft groups were not prepared: fix the error, and run the same command again\n",
                 status.error().message);
      return 1;
    }
  }
  fmt::print(kNext, config.node.id.value());
  return 0;
}

}  // namespace esc::app
