// Coordinates the shards of a node and its main thread.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/catalog/command.h"
#include "esc/shard/copy_slots.h"

namespace esc::shard {

class SideThreadPool;

// State shared by the main thread and the shards. It changes rarely. Fields that change at run time are
// atomic or guarded by a mutex.
struct NodeControl {
  std::atomic<std::uint32_t> shards_recovered{0};
  std::atomic<bool> all_recovered{false};     // set by the main thread
  std::atomic<std::uint32_t> listen_port{0};  // set by shard 0 when the node serves
  std::atomic<bool> serves{false};            // set by shard 0 while the node can direct clients to leaders
  // True while kafka.authorization is "on". The node saves the value for its next start. Shard 0 updates the
  // flag. It sets the flag to false only when this node's cluster metadata is up to date.
  std::atomic<bool> authorization_enforced{false};
  std::atomic<bool> stop{false};  // set by the main thread
  std::atomic<std::uint32_t> shards_drained{0};
  std::atomic<std::uint32_t> shards_stopped{0};
  std::atomic<Nanos> wal_slow_at{0};  // see ReadLimit
  CopySlots copy_slots;
  std::atomic<bool> failed{false};
  // Set together with `failed` to request a process restart, either to quarantine corrupt data or to change
  // the number of Raft groups.
  std::atomic<bool> restarts{false};
  // Durably stores the number of Raft groups that the next start opens. The function blocks. The file thread
  // and the main thread may call it at the same time.
  std::function<Status(catalog::RaftGroupCount)> save_group_count;
  // `clocks` converts this node's monotonic time to the cluster's wall time, which is the median of the
  // connected nodes' clocks. It holds the difference between the two, or kOwnClock if the node uses its own
  // wall clock.
  static constexpr WallMs kOwnClock = INT64_MIN;
  std::atomic<WallMs> clocks{kOwnClock};  // set by the core that owns Raft group 0
  SideThreadPool* side_thread = nullptr;  // runs slow calls; if null, they run on the data cores
  // Runs the TLS handshakes of clients, which would otherwise delay requests on the data cores.
  SideThreadPool* handshake_thread = nullptr;
  // Runs the TLS handshakes with other nodes, so that these do not queue behind client handshakes.
  SideThreadPool* link_thread = nullptr;
  // Creates and deletes the files of replicas, and reads those of the flight recorder. It has one thread.
  SideThreadPool* file_thread = nullptr;
  // The eventfd on which the main thread sleeps, or -1 if there is none. Shards write to it to report state
  // changes.
  int main_wake_fd = -1;

  // Returns the wall time to use for timestamps. `own` is the reading of this node's wall clock.
  [[nodiscard]] WallMs time(WallMs own, Nanos now) const {
    const WallMs distance = clocks.load(std::memory_order_relaxed);
    return distance == kOwnClock ? own : distance + now / kMillisecond;
  }
  void wake_main() const;
  // Lets the shards proceed once all `cores` have recovered. The main thread calls it. Returns true if this
  // call released them, in which case the caller must wake their loops.
  [[nodiscard]] bool release_recovered(std::uint32_t cores);
  void fail(const std::string& what);
  [[nodiscard]] std::string failure();
  // Fails and requests a restart.
  void restart(const std::string& why);
  // Fails and requests a restart with another number of Raft groups.
  void restart_with(catalog::RaftGroupCount count, const std::string& why);
  // Saves the number from restart_with(), if there is one. The main thread calls it before a restart.
  [[nodiscard]] Status prepare_restart();

 private:
  std::mutex mutex_;
  std::string failure_;
  std::optional<catalog::RaftGroupCount> restart_count_;
};

}  // namespace esc::shard
