// One simulated machine with its disk, clock and node. A host has these states:
//
//   off -> boot() -> running -> crash() | terminate() | node failure -> off
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bugs/injected_bugs.h"
#include "checks/catalog_checks.h"
#include "checks/cleanup_checks.h"
#include "checks/model.h"
#include "checks/observer.h"
#include "esc/base/prng.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/replica/forced_reconfiguration.h"
#include "esc/shard/node.h"
#include "esc/sim/disk.h"
#include "esc/sim/loop.h"
#include "esc/sim/network.h"
#include "scenario.h"
#include "topics.h"
#include "trace.h"

namespace esc::escsim {

inline constexpr std::uint16_t kKafkaPort = 9092;
inline constexpr std::uint16_t kLoginPort = 9093;   // in seeds with users: whose clients have to log in...
inline constexpr std::uint16_t kOfficePort = 9094;  // ...and whose clients administer
inline constexpr std::uint16_t kPeerPort = 9192;
inline constexpr const char* kLaterGroupsFile = "/later_groups";  // escd keeps this number in node.toml
inline constexpr std::string_view kGroup = "group";               // of consumers
inline constexpr std::string_view kClusterId = "escsim";
inline constexpr std::uint64_t kClusterNumber = 0xE5C5;  // in the frames of its logs

// When a fault would hurt most.
enum class Moment : std::uint8_t { elected, truncated, fenced };

enum class ProcessEvent : std::uint8_t { started, paused_or_resumed, ended };

class ConfigFiles;
class Host;

// What the node's configuration says of the others.
enum class Role : std::uint8_t {
  member,   // lists all nodes
  alone,    // lists none: a cluster of one
  joining,  // lists all, and founds nothing (cluster.join)
  absent,   // there is no such machine yet
};

// Returns a host's data directory in its simulated file system.
[[nodiscard]] std::string directory_of(std::uint32_t number);
[[nodiscard]] std::string rack_of(const Scenario& scenario, std::uint32_t number);

// What every part of one simulation shares.
struct World {
  const Scenario& scenario;
  sim::SimClock& clock;
  sim::Network& network;
  sim::DatagramPaths& datagrams;
  Trace& trace;
  Model& model;
  const InjectedBug* injected_bug = nullptr;
  obs::Logger* logger = nullptr;  // null: nodes are silent
  std::function<void(Host&, Moment)> moment{};
  // Changes the options of a core at each boot, as a configuration file does. May be empty.
  std::function<void(const Host&, shard::ShardOptions&)> configure{};
  // Reports the events of a node's process. May be empty.
  std::function<void(const Host&, ProcessEvent)> process{};
  // Reports that the commit index of a replica has advanced. May be empty.
  std::function<void(shard::Shard&, replica::RaftGroup&)> committed{};
  ConfigFiles* config_files = nullptr;  // null if all nodes have the same policy keys
  CatalogHistory catalogs{};
  CleanupChecks cleanup{model};
  bool has_expiring_records = false;  // the retention producer has received an acknowledgment
};

class Host {
 public:
  Host(World& world, std::uint32_t number, Prng prng);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  [[nodiscard]] std::uint32_t number() const { return number_; }
  [[nodiscard]] NodeId node() const { return NodeId(number_); }
  [[nodiscard]] const std::string& name() const { return name_; }

  // --- life ---
  // From the next boot on.
  // A `listed` other than 0 limits cluster.nodes to the first nodes.
  void configure(Role role, std::uint32_t listed = 0) {
    role_ = role;
    listed_ = listed;
  }
  // Likewise: a release that can do this level.
  void install(FeatureLevel level_max) { installed_ = level_max; }
  // That of the last boot; 0: there was none.
  [[nodiscard]] FeatureLevel ran() const { return ran_; }
  [[nodiscard]] bool runs(FeatureLevel level_max) const {
    return ran_ == level_max && installed_ == level_max;
  }
  [[nodiscard]] bool present() const { return role_ != Role::absent; }
  // What the process that runs was started with.
  [[nodiscard]] Role booted_as() const { return booted_as_; }
  void boot();
  // The process ends now (SIGKILL), or the whole machine does (power).
  void crash(sim::CrashKind kind);
  // SIGTERM.
  void terminate();
  void pause(bool paused);
  [[nodiscard]] bool running() const { return node_ != nullptr; }
  [[nodiscard]] bool starting() const { return starting_; }
  [[nodiscard]] bool paused() const { return paused_; }
  [[nodiscard]] bool stopping() const { return running() && control_->stop.load(); }
  [[nodiscard]] bool serving() const { return running() && control_->listen_port.load() != 0; }
  // When the node is off: not to be booted before.
  [[nodiscard]] bool powered() const { return powered_; }
  [[nodiscard]] const std::string& last_failure() const { return last_failure_; }
  // The node is off, and escd would now execute itself again, for example to quarantine damaged data.
  [[nodiscard]] bool wants_restart() const { return !running() && control_ && control_->restarts.load(); }

  // --- faults ---
  // All of it, or the files whose path contains `path_part`.
  void stall_disk(Nanos until, const std::string& path_part = {});
  [[nodiscard]] bool disk_stalls() const { return world_.clock.now() < stalled_until_; }
  // Writes of one kind fail with EIO; the node is expected to exit.
  void break_disk(std::uint64_t after);
  void fill_disk(bool full);
  // Flips a bit where the next start must notice it: in a frame that a later one calls durable, in a
  // checkpoint, in an incarnation file; or where only a reader meets it: in a sealed segment file. Only when
  // the node is off.
  void rot();
  // A sealed segment file or the log cannot be read from now on. Only when the node runs.
  void spoil();
  // Checks that a replica which has just opened has quarantined its data if and only if it was damaged.
  void check_repair(const replica::RaftGroup& group);
  // The caller damages files of this group itself. The node may quarantine them, and lose what they held.
  void allow_quarantine(RaftGroupId id) { excused_[id] = incarnation(id); }
  // A node has data that are damaged, or went back in time, and may not know it.
  [[nodiscard]] bool rotten() const { return !rotten_.empty() || !old_.empty() || latent_.has_value(); }
  // What nobody has met in a file was only the disk's whim: it reads well again.
  void calm();
  void shift_wall(WallMs by) { host_clock_.wall_start_ms += by; }
  // The next boot dies in the middle of recovery.
  void arm_fuse(std::uint64_t operations) { fuse_ = operations; }
  // How far each group of a node that runs has counted its starts.
  using Starts = std::map<RaftGroupId, std::uint64_t>;
  [[nodiscard]] Starts starts() const;
  // Takes a copy of the disk, as a snapshot does when the node runs. `last`: of the moment, or of its end.
  void copy_disk(Starts last);
  // Only when the node is off.
  void put_back_copy();
  // There is one, of the data that the node still has, and all `hosts` know of a start since. One who knows
  // is not enough: the others may elect a leader with this node before it is linked (decision 0036).
  [[nodiscard]] bool copy_is_old(const std::vector<std::unique_ptr<Host>>& hosts) const;
  // Another, blank disk. Only when the node is off.
  void replace_disk();
  // Whether it may go on alone, and has everything then that was committed, as --force-sole-voter would tell
  // an operator. Only when the node is off.
  enum class Rest : std::uint8_t { useless, incomplete, complete };
  [[nodiscard]] Rest evaluate_rest();
  // --force-sole-voter: the next start goes on alone with these data. Likewise.
  void go_on_alone();
  void heal();

  // --- observation ---
  [[nodiscard]] std::span<const std::unique_ptr<shard::Shard>> shards() const {
    if (node_ == nullptr) return {};
    return node_->shards();
  }
  [[nodiscard]] replica::RaftGroup* group(RaftGroupId id) const;
  // These two reflect the catalog that the node has applied. A node that is off knows of no move.
  [[nodiscard]] const Placement& placement(RaftGroupId id) const;
  [[nodiscard]] bool is_placed(RaftGroupId id) const { return placement(id).includes(node()); }
  // Which life of its data of the group the node has shown last; 0: none since its disk was replaced.
  [[nodiscard]] raft::Incarnation incarnation(RaftGroupId id) const { return observer_.incarnation(id); }
  [[nodiscard]] std::uint64_t boots() const { return boots_; }
  [[nodiscard]] Nanos booted_at() const { return booted_at_; }
  [[nodiscard]] Observer& observer() { return observer_; }
  // For the report of a stuck phase.
  [[nodiscard]] std::string state() const;
  [[nodiscard]] sim::FileSystem& files() { return files_; }

 private:
  [[nodiscard]] replica::ReplicaLocation location_of(std::uint32_t group) const;
  [[nodiscard]] Status request_reconfigurations();
  [[nodiscard]] bool makes_mistake(Mistake mistake) const {
    return world_.injected_bug != nullptr && world_.injected_bug->mistake == mistake;
  }
  [[nodiscard]] std::uint32_t saved_later_groups();
  void build();
  [[nodiscard]] shard::ShardOptions shard_options(std::uint32_t core);
  void run_core(std::uint32_t core);
  void after_step(std::uint32_t core);
  [[nodiscard]] bool flip_in_log(const std::string& directory);
  [[nodiscard]] bool lose_block(const std::string& path, std::uint64_t at, const std::string* other,
                                std::uint64_t other_at);
  [[nodiscard]] bool flip_in_file(const std::string& path);
  [[nodiscard]] bool flip_in_segment(RaftGroupId id, const std::string& directory);
  [[nodiscard]] std::vector<std::string> sealed_segments(const std::string& directory) const;
  void calm_unreadable();
  void arm_unreadable();
  void evaluate_unreadable();
  void take_down();
  void exit_process(const std::string& why);

  World& world_;
  const std::uint32_t number_;
  const std::string name_;
  Prng prng_;
  sim::HostClock host_clock_;
  sim::FileSystem files_;

  Role role_ = Role::member;
  std::uint32_t listed_ = 0;
  Role booted_as_ = Role::member;
  Nanos stalled_until_ = 0;
  FeatureLevel installed_ = kFeatureLevelMax;
  FeatureLevel ran_;
  bool blank_disk_ = true;
  bool began_alone_ = false;  // the data were a single node's
  std::uint64_t boots_ = 0;
  Nanos booted_at_ = 0;
  bool powered_ = true;
  bool paused_ = false;
  bool starting_ = false;
  std::optional<sim::CrashKind> crash_pending_;
  std::uint64_t fuse_ = 0;
  std::string last_failure_;

  // These members are recreated at each boot.
  std::unique_ptr<sim::SimFiles> sim_files_;
  std::unique_ptr<obs::Registry> registry_;
  std::unique_ptr<shard::NodeControl> control_;
  std::vector<std::unique_ptr<sim::SimLoop>> loops_;
  std::vector<std::unique_ptr<sim::SimPort>> ports_;  // of the first cores
  std::unique_ptr<shard::Node> node_;
  std::vector<bool> finished_;
  Observer observer_{*this, world_};
  std::map<RaftGroupId, raft::Incarnation> rotten_;  // damaged, and whose data that were
  std::map<RaftGroupId, raft::Incarnation> old_;     // likewise of an older copy
  struct Latent {
    RaftGroupId group;
    raft::Incarnation incarnation;
    std::string path;
    std::uint64_t at = 0;
    std::uint8_t mask = 0;
    std::byte flipped{};
    bool unreadable = false;  // in place of a flipped bit
    bool armed = false;       // still so
    bool met = false;         // it was asked for, seen half a second ago
  };
  std::optional<Latent> latent_;
  std::map<RaftGroupId, raft::Incarnation>
      excused_;  // replicas that may still be quarantined after a temporary read error
  struct Copied {
    sim::FileSystem::Copy disk;
    std::map<RaftGroupId, raft::Incarnation> incarnations;
    std::uint64_t boots = 0;
    bool ran = false;
    Starts starts;
  };
  std::optional<Copied> copied_;
};

}  // namespace esc::escsim
