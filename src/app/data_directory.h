// The data directory's own identity: locked by one process, stamped with whose data these are.
#pragma once

#include <optional>
#include <string>

#include "esc/app/config.h"
#include "esc/base/result.h"
#include "identity_file.h"

namespace esc::app {

struct NodeIdentity {
  std::string cluster_id;            // as clients see it
  std::uint64_t cluster_number = 0;  // its hash, for frames
  std::uint32_t groups = 1;
  std::uint32_t later_groups = 0;  // of these, come after the cluster's foundation
  bool began_alone = false;        // created by a node without others
};

// The node's own socket there: whoever may open it administers the node. An absolute path.
[[nodiscard]] std::string own_socket(const Config& config);

class DataDirectory {
 public:
  // Creates what is missing, takes the lock, reads or writes `node.toml`. `groups_default` is used
  // for a new directory when the configuration leaves the number open.
  [[nodiscard]] static Result<DataDirectory> open(const Config& config, std::uint32_t groups_default);
  // Makes the checks of open(), but takes no lock and changes nothing.
  [[nodiscard]] static Status check(const Config& config);
  // Whether a node holds the lock.
  [[nodiscard]] static bool is_in_use(const Config& config);
  DataDirectory(DataDirectory&& other) noexcept;
  DataDirectory& operator=(DataDirectory&&) = delete;
  ~DataDirectory();

  [[nodiscard]] const NodeIdentity& identity() const { return identity_; }
  // Nothing was stored here before.
  [[nodiscard]] bool is_new() const { return is_new_; }
  // The node has learned how many its cluster has, and how many of them came later; from the next start on.
  [[nodiscard]] Status set_groups(const Config& config, std::uint32_t groups, std::uint32_t later_groups);
  // For scripts: the port that the listener got.
  void write_port(std::uint16_t port) const;
  // Whether kafka.rights is on, as the node knew it last. A start goes by it until the catalog is read.
  [[nodiscard]] bool authorization_was_enforced() const;
  void save_authorization_state(bool hold) const;

 private:
  DataDirectory() = default;
  // Returns node.toml if it has to be written.
  [[nodiscard]] Result<std::optional<IdentityFile>> identify(const Config& config,
                                                             std::uint32_t groups_default);

  std::string path_;
  int lock_ = -1;
  NodeIdentity identity_;
  bool is_new_ = false;
};

}  // namespace esc::app
