// Locks the data directory for one process, and verifies that it belongs to this node and cluster.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "esc/app/config.h"
#include "esc/base/result.h"
#include "identity_file.h"

namespace esc::app {

struct NodeIdentity {
  std::string cluster_id;            // the id that clients receive
  std::uint64_t cluster_number = 0;  // a hash of cluster_id, used in the WAL
  std::uint32_t groups = 1;
  std::uint32_t later_groups = 0;  // how many of the Raft groups were added after bootstrap
  bool began_alone = false;        // the directory was created by a single node
  bool has_replaced_disk = false;  // see first_start.h
};

// Returns the absolute path of the admin socket. Any process that can open it is an administrator.
[[nodiscard]] std::string own_socket(const Config& config);

// Returns the number of Raft groups in a new data directory if the configuration sets none.
[[nodiscard]] inline std::uint32_t default_raft_groups(const Config& config, std::uint32_t cores) {
  return config.cluster.configured() ? kClusterGroupsDefault : cores;
}

class DataDirectory {
 public:
  // Creates missing directories, takes the lock, and reads or writes `node.toml`. A new directory gets
  // `groups_default` Raft groups unless the configuration sets a number.
  [[nodiscard]] static Result<DataDirectory> open(const Config& config, std::uint32_t groups_default);
  // Makes the checks of open(), but takes no lock and changes nothing.
  [[nodiscard]] static Status check(const Config& config);
  // Returns whether a node holds the lock.
  [[nodiscard]] static bool is_in_use(const Config& config);
  DataDirectory(DataDirectory&& other) noexcept;
  DataDirectory& operator=(DataDirectory&&) = delete;
  ~DataDirectory();

  [[nodiscard]] const NodeIdentity& identity() const { return identity_; }
  // Returns true if the directory contained no data.
  [[nodiscard]] bool is_new() const { return is_new_; }
  // Stores the cluster's number of Raft groups (see NodeIdentity). identity() changes only at the next start.
  // Any thread may call this function.
  [[nodiscard]] Status set_groups(const Config& config, std::uint32_t groups, std::uint32_t later_groups);
  // Writes the bound Kafka port to the file `kafka.port`, for scripts.
  void write_port(std::uint16_t port) const;
  // Returns whether kafka.authorization was on when the node last saved it. A starting node uses this value
  // until it has read the catalog (the replicated cluster metadata).
  [[nodiscard]] bool authorization_was_enforced() const;
  void save_authorization_state(bool hold) const;

 private:
  DataDirectory() = default;
  // Determines and checks the identity. Returns the new content of node.toml if the file must be written.
  [[nodiscard]] Result<std::optional<IdentityFile>> identify(const Config& config,
                                                             std::uint32_t groups_default);

  std::string path_;
  int lock_ = -1;
  NodeIdentity identity_;
  bool is_new_ = false;
  std::mutex identity_file_mutex_;
};

}  // namespace esc::app
