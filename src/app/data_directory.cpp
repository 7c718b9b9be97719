#include "data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <thread>

#include "esc/base/crc32c.h"
#include "esc/base/random_bytes.h"
#include "esc/io/posix_files.h"
#include "esc/replica/raft_group_directory.h"
#include "first_start.h"

namespace esc::app {
namespace {

constexpr const char* kAuthorizationFile = "/rights";  // exists while kafka.authorization is on
constexpr const char* kPortFile = "/kafka.port";

// A random id in Kafka's style: 22 characters of URL-safe base64.
std::string new_cluster_id() {
  static constexpr char kAlphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string id = random_bytes(22);
  for (char& each : id) each = kAlphabet[static_cast<unsigned char>(each) & 63];
  return id;
}

std::uint64_t number_of(std::string_view cluster_id) {
  const std::uint64_t high = crc32c(as_bytes(cluster_id));
  return (high << 32) | crc32c(as_bytes(cluster_id), 0x9e3779b9U);
}

// Returns one more than the highest Raft group id that has a directory, including quarantined and absent
// ones. Returns 0 for a new data directory.
Result<std::uint32_t> groups_present(io::Files& files, const std::string& directory) {
  const auto entries = files.list(directory);
  if (!entries && entries.error().code == Errc::not_found) return 0;
  if (!entries) return std::unexpected(entries.error());
  std::uint32_t groups = 0;
  for (const io::DirectoryEntry& entry : *entries) {
    const bool of_replica = entry.is_directory || entry.name.ends_with(replica::kAbsentSuffix) ||
                            entry.name.ends_with(replica::kAwaitedSuffix);
    if (!of_replica || !entry.name.starts_with(replica::kGroupDirectoryPrefix)) continue;
    std::uint32_t number = 0;
    const char* const end = entry.name.data() + entry.name.size();
    if (std::from_chars(entry.name.data() + replica::kGroupDirectoryPrefix.size(), end, number).ec ==
        std::errc())
      groups = std::max(groups, number + 1);
  }
  return groups;
}

// Returns the configured cluster id, or an empty string if any id is accepted.
const std::string& wanted_cluster(const Config& config) {
  return config.cluster.configured() ? config.cluster.id : config.node.cluster_id;
}

// Checks that a single node is being turned into a cluster on purpose. cluster.id must equal the node's
// existing cluster id, and cluster.nodes must list other nodes.
Status check_growth(const Config& config, const std::string& directory, const NodeIdentity& identity) {
  const std::string owner = directory + " belongs to a single node (cluster id " + identity.cluster_id + ")";
  if (config.cluster.id != identity.cluster_id) {
    return fail(Errc::invalid_argument, owner + " and cannot join cluster " + config.cluster.id +
                                            ": choose an empty directory; to make this node the first node "
                                            "of a cluster, set cluster.id = \"" +
                                            identity.cluster_id +
                                            "\" on all nodes (docs/operations.md, \"Grow a single node\")");
  }
  if (config.cluster.join) {
    return fail(Errc::invalid_argument,
                owner +
                    ", but cluster.join = true is for nodes without data: remove the key here, and set it "
                    "only on the new nodes (docs/operations.md, \"Grow a single node\")");
  }
  return {};
}

// Rejects the directory of another node or cluster, whose Raft log would be mistaken for this node's. Also
// rejects a cluster's directory on a single node, which would commit without a majority.
Status check_identity(const Config& config, const IdentityFile& file, const NodeIdentity& identity) {
  const bool clustered = config.cluster.configured();
  const std::string directory = "data directory " + config.data_dir;
  if (file.clustered && !clustered) {
    return fail(Errc::invalid_argument,
                directory + " belongs to node " + std::to_string(file.node.value()) + " of cluster " +
                    identity.cluster_id +
                    ", but the configuration has no [cluster]: add it, or choose another "
                    "--data");
  }
  if (!file.clustered && clustered) {
    if (Status status = check_growth(config, directory, identity); !status) return status;
  }
  const std::string& wanted = wanted_cluster(config);
  if (!wanted.empty() && wanted != identity.cluster_id) {
    return fail(Errc::invalid_argument, directory + " belongs to cluster " + identity.cluster_id +
                                            ", but the configuration has " +
                                            (clustered ? "cluster.id = " : "node.cluster_id = ") + wanted);
  }
  if (file.node != config.node.id) {
    return fail(Errc::invalid_argument,
                directory + " belongs to node " + std::to_string(file.node.value()) +
                    ", but the configuration has node.id = " + std::to_string(config.node.id.value()) +
                    ": correct node.id; if the data is a copy from another node, choose an empty directory, "
                    "and this node will resynchronize from the cluster");
  }
  const std::uint32_t first_groups = identity.groups - identity.later_groups;
  if (config.groups != 0 && config.groups != identity.groups && config.groups != first_groups) {
    return fail(
        Errc::invalid_argument,
        "raft_groups = " + std::to_string(config.groups) + ", but the data directory has " +
            std::to_string(identity.groups) +
            ": remove the key. To add Raft groups to a running cluster, use esctl cluster raft-groups");
  }
  return {};
}

// Creates the identity for a directory that is new or has lost its node.toml.
Result<IdentityFile> begin_identity(const Config& config, std::uint32_t groups_default,
                                    std::uint32_t present) {
  const bool clustered = config.cluster.configured();
  const std::string& wanted_id = wanted_cluster(config);
  if (present > 0 && wanted_id.empty()) {
    return fail(Errc::corruption, identity_path(config.data_dir) +
                                      " is missing, and the data files cannot be opened without the cluster "
                                      "id that it stores: restore it from a backup");
  }
  if (present > 0) groups_default = present;
  return IdentityFile{.cluster_id = wanted_id.empty() ? new_cluster_id() : wanted_id,
                      .node = config.node.id,
                      .groups = config.groups == 0 ? groups_default : config.groups,
                      .clustered = clustered,
                      .began_alone = config.cluster.nodes.size() < 2};
}

// A member of a cluster sets an old WAL aside, but a single node has no other copy of the data.
Status check_empty(io::Files& files, const Config& config) {
  const auto in_wal = groups_present(files, config.wal_dir);
  if (!in_wal) return std::unexpected(in_wal.error());
  if (*in_wal == 0 || config.cluster.nodes.size() >= 2) return check_first_start(config);
  return fail(Errc::invalid_argument,
              "data directory " + config.data_dir + " has no data, but wal_dir " + config.wal_dir +
                  " does: mount the data disk, or correct data_dir. To start a new cluster, empty wal_dir");
}

// Fails if a single node has lost a Raft group's directory, which it would otherwise recreate empty. All
// directories exist before any Raft group writes a checkpoint or the node is ready, so a checkpoint or the
// port file proves the loss.
Status check_directories(io::Files& files, const Config& config, std::uint32_t groups) {
  if (config.cluster.nodes.size() >= 2) return {};
  std::string missing;
  bool served = files.exists(config.data_dir + kPortFile).value_or(true);
  for (std::uint32_t id = 0; id < groups; ++id) {
    const std::string directory = config.data_dir + "/" + replica::group_directory(RaftGroupId(id));
    const auto exists = files.exists(directory);
    if (!exists) return std::unexpected(exists.error());
    const auto checkpoint = files.exists(directory + "/checkpoint");
    if (!checkpoint) return std::unexpected(checkpoint.error());
    if (!*exists) missing = directory;
    served = served || *checkpoint;
  }
  if (missing.empty() || !served) return {};
  return fail(Errc::corruption,
              missing + " is missing, and it contained the data of a Raft group: restore it");
}

// Checks a node.toml that has no checksum against the number of Raft group directories.
Status check_groups(const Config& config, const IdentityFile& file, std::uint32_t present) {
  if (file.sealed || present == 0 || present == file.groups) return {};
  return fail(Errc::corruption,
              identity_path(config.data_dir) + " has groups = " + std::to_string(file.groups) +
                  ", but the number of Raft group directories is " + std::to_string(present) +
                  ": correct the line, or restore the file from a backup");
}

// Retries, because is_in_use() in another process holds the lock briefly.
bool take_lock(int file) {
  for (int attempt = 0; attempt < 10; ++attempt) {
    if (::flock(file, LOCK_EX | LOCK_NB) == 0) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

}  // namespace

std::string own_socket(const Config& config) {
  std::error_code ignored;
  return std::filesystem::absolute(config.data_dir, ignored) / "admin.sock";
}

DataDirectory::DataDirectory(DataDirectory&& other) noexcept
    : path_(std::move(other.path_)),
      lock_(std::exchange(other.lock_, -1)),
      identity_(std::move(other.identity_)),
      is_new_(other.is_new_) {}

DataDirectory::~DataDirectory() {
  if (lock_ >= 0) ::close(lock_);
}

Result<DataDirectory> DataDirectory::open(const Config& config, std::uint32_t groups_default) {
  io::PosixFiles files;
  DataDirectory directory;
  directory.path_ = config.data_dir;
  if (Status status = files.make_directories(config.data_dir); !status)
    return std::unexpected(status.error());
  if (Status status = files.make_directories(config.wal_dir); !status) return std::unexpected(status.error());
  const std::string lock_path = config.data_dir + "/lock";
  directory.lock_ = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
  if (directory.lock_ < 0) {
    return fail(errc_from_errno(errno),
                "cannot open " + lock_path + ": " + std::strerror(errno) +
                    (errno == EACCES ? "; another user has run escd with this directory: start escd as that "
                                       "user, or change the owner of the directory (chown -R)"
                                     : ""));
  }
  if (!take_lock(directory.lock_)) {
    return fail(
        Errc::busy,
        "data directory " + config.data_dir +
            " is in use by another escd (its lock file is held); stop that process or choose another --data");
  }
  const auto changed = directory.identify(config, groups_default);
  if (!changed) return std::unexpected(changed.error());
  if (const std::optional<IdentityFile>& file = *changed) {
    if (Status status = write_identity(files, config.data_dir, *file); !status)
      return std::unexpected(std::move(status.error()));
  }
  return directory;
}

Status DataDirectory::check(const Config& config) {
  const auto identified = DataDirectory().identify(config, kClusterGroupsDefault);
  return identified ? Status() : std::unexpected(identified.error());
}

bool DataDirectory::is_in_use(const Config& config) {
  const int file =
      ::open((config.data_dir + "/lock").c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (file < 0) return false;
  const bool locked = ::flock(file, LOCK_SH | LOCK_NB) != 0;
  ::close(file);
  return locked;
}

Result<std::optional<IdentityFile>> DataDirectory::identify(const Config& config,
                                                            std::uint32_t groups_default) {
  io::PosixFiles files;
  const auto present = groups_present(files, config.data_dir);
  if (!present) return std::unexpected(present.error());
  auto found = read_identity(files, config.data_dir);
  if (!found) return std::unexpected(std::move(found.error()));
  // If an earlier start wrote only node.toml, no data depends on the ids, so they can still be corrected.
  if (*found && (*found)->clustered && *present == 0) {
    const auto in_wal = groups_present(files, config.wal_dir);
    if (!in_wal) return std::unexpected(in_wal.error());
    const std::string& cluster = wanted_cluster(config);
    const bool renamed =
        (*found)->node != config.node.id || (!cluster.empty() && (*found)->cluster_id != cluster);
    if (*in_wal == 0 && renamed) found->reset();
  }
  const bool is_new = !*found;
  is_new_ = is_new && *present == 0;
  if (Status status = is_new_ ? check_empty(files, config) : Status(); !status)
    return std::unexpected(status.error());
  if (is_new) {
    auto begun = begin_identity(config, groups_default, *present);
    if (!begun) return std::unexpected(std::move(begun.error()));
    *found = std::move(*begun);
  }
  IdentityFile& file = **found;
  identity_ = {.cluster_id = file.cluster_id,
               .cluster_number = number_of(file.cluster_id),
               .groups = file.groups,
               .later_groups = file.later_groups,
               .began_alone = file.began_alone,
               .has_replaced_disk = has_replaced_disk(config)};
  if (Status status = check_identity(config, file, identity_); !status)
    return std::unexpected(status.error());
  if (Status status = check_groups(config, file, *present); !status) return std::unexpected(status.error());
  if (Status status = check_directories(files, config, file.groups); !status)
    return std::unexpected(status.error());
  const bool clustered = config.cluster.configured();
  if (!is_new && file.sealed && file.clustered == clustered) return std::nullopt;
  file.clustered = clustered;
  return file;
}

Status DataDirectory::set_groups(const Config& config, std::uint32_t groups, std::uint32_t later_groups) {
  const std::lock_guard lock(identity_file_mutex_);
  io::PosixFiles files;
  // Create the directories first, because a single node treats a missing one as data loss.
  for (std::uint32_t id = identity_.groups; id < groups; ++id) {
    const std::string directory = path_ + "/" + replica::group_directory(RaftGroupId(id));
    if (Status status = files.make_directories(directory); !status) return status;
  }
  return write_identity(files, path_,
                        {.cluster_id = identity_.cluster_id,
                         .node = config.node.id,
                         .groups = groups,
                         .later_groups = later_groups,
                         .clustered = config.cluster.configured(),
                         .began_alone = identity_.began_alone});
}

void DataDirectory::write_port(std::uint16_t port) const {
  io::PosixFiles files;
  const std::string text = std::to_string(port) + "\n";
  // Best effort: only scripts read it.
  (void)io::write_file_atomically(files, path_ + kPortFile, as_bytes(text)).has_value();
}

// Assumes that ACLs are enforced if the file cannot be checked.
bool DataDirectory::authorization_was_enforced() const {
  io::PosixFiles files;
  return files.exists(path_ + kAuthorizationFile).value_or(true);
}

// This is best effort. If the write fails, the next start gets the state from the catalog.
void DataDirectory::save_authorization_state(bool hold) const {
  if (hold == authorization_was_enforced()) return;
  io::PosixFiles files;
  const std::string path = path_ + kAuthorizationFile;
  const Status noted =
      hold ? io::write_file_atomically(files, path, as_bytes(std::string_view("on\n"))) : files.remove(path);
  (void)noted.has_value();
}

}  // namespace esc::app
