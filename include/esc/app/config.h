// The configuration of a node. It is plain data that is validated once at startup. Other modules receive only
// the parts that they need. escd.toml(5) describes every key.
//
// The sources, in increasing order of precedence, are the built-in defaults, the profile
// (tuning/<name>.toml), the configuration file, environment variables and the command line. Most keys are
// named after their fields. For example, `config.tuning.wal.segment_bytes` is `segment_bytes` under
// `[tuning.wal]`. A plain integer has the unit in the key's name, and text with a unit ("64MiB", "10ms",
// "7d") is also accepted.
//
// After load_config() succeeds, all fields are in range and consistent with each other, so other modules do
// not check them again.
//
// A data core is a thread that runs an event loop and serves clients and Raft groups. A frame is a batch of
// Raft log entries that is written to the write-ahead log (WAL) and replicated as one unit.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/host_port.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/host/requirements.h"
#include "esc/oauth/issuer_config.h"
#include "esc/settings/node_settings.h"
#include "esc/tls/certificate_policy.h"
#include "esc/tls/version.h"
#include "esc/topo/placement.h"

namespace esc::app {

// Parses "host:port" or "[ipv6]:port".
[[nodiscard]] Result<HostPort> parse_host_port(std::string_view text);
[[nodiscard]] std::string to_string(const HostPort& address);

// [node]
struct NodeConfig {
  NodeId id{1};      // 1..2^31-1, unique in the cluster
  std::string name;  // display name; the host name if empty
  std::string rack;
  std::string cluster_id;  // if empty, the id is read from the data directory or generated at first start
};

// One entry of cluster.nodes. All nodes that bootstrap a cluster must have the same list.
struct ClusterNode {
  NodeId id{};
  HostPort peer;   // the address that other nodes connect to
  HostPort kafka;  // the address that is advertised to clients
  friend bool operator==(const ClusterNode&, const ClusterNode&) = default;
};
// Parses the one-line form of cluster.nodes that --set accepts: "1=peer-host:port/kafka-host:port,2=...".
[[nodiscard]] Result<std::vector<ClusterNode>> parse_cluster_nodes(std::string_view text);

// [cluster]. If none of these keys is set, escd runs as a single node.
struct ClusterConfig {
  std::string id;                    // the same on every node
  std::string secret;                // authenticates the nodes to each other; never printed
  std::string secret_file;           // a file with the secret, as an alternative to `secret`
  std::string previous_secret_file;  // a file with the old secret, during a secret rotation
  std::string previous_secret;       // the content of previous_secret_file
  std::vector<ClusterNode> nodes;    // ascending by id
  bool join = false;                 // join an existing cluster instead of bootstrapping one
  [[nodiscard]] bool configured() const {
    return !id.empty() || !secret.empty() || !secret_file.empty() || !previous_secret_file.empty() ||
           !nodes.empty();
  }
  [[nodiscard]] const ClusterNode* find(NodeId node) const;
};

// The files of a server certificate.
struct IdentityFiles {
  std::string certificate_file;
  std::string key_file;  // empty if certificate_file contains the key
  std::string key_password_file;
  friend bool operator==(const IdentityFiles&, const IdentityFiles&) = default;
};

// The files of the CAs that issue client certificates.
struct ClientCaFiles {
  std::string client_ca_file;
  std::string client_ca_password_file;
  friend bool operator==(const ClientCaFiles&, const ClientCaFiles&) = default;
};

// The settings for which [tls] has the defaults, and which a listener can override.
struct CertificateSettings : IdentityFiles, ClientCaFiles {
  // The part of a client certificate that names the user. See auth::parse_principal_source().
  std::string principal_from;
  // The rules that map a certificate's name to a user. See auth::PrincipalRules::parse().
  std::string principal_rules;
  friend bool operator==(const CertificateSettings&, const CertificateSettings&) = default;
};

// How a Kafka listener encrypts and authenticates.
struct ListenerSecurity : CertificateSettings {
  bool tls = false;
  bool login = false;  // clients must authenticate before any other request
  tls::CertificatePolicy certificates =
      tls::CertificatePolicy::off;  // the policy for client certificates (mTLS)
  std::string mechanisms;           // The allowed SASL mechanisms. See auth::MechanismSet::parse().
  [[nodiscard]] bool accepts_anonymous() const {
    return !login && certificates != tls::CertificatePolicy::require;
  }
  friend bool operator==(const ListenerSecurity&, const ListenerSecurity&) = default;
};

// One entry of kafka.listeners, which defines Kafka listeners in addition to kafka.listen.
struct ListenerConfig : ListenerSecurity {
  struct AdvertisedAddress {
    NodeId node{};  // 0 means this node
    HostPort address;
    friend bool operator==(const AdvertisedAddress&, const AdvertisedAddress&) = default;
  };
  std::string name;
  HostPort listen;
  std::vector<AdvertisedAddress> advertise;  // the advertised address of each node
  friend bool operator==(const ListenerConfig&, const ListenerConfig&) = default;
};
// Parses the one-line form of kafka.listeners that --set accepts:
//   single node  "name=listen/advertise/tls/require_authentication/certificates=accept,..."
//   cluster      "name=listen/1@advertise/2@advertise/tls/require_authentication,..."
//
// A value that contains '/' or ',' needs double quotes, as in key_file="/etc/escd/a.key". A quote inside such
// a value is doubled.
[[nodiscard]] Result<std::vector<ListenerConfig>> parse_listeners(std::string_view text);

// [kafka]. The security settings apply to `listen`.
struct KafkaConfig : ListenerSecurity {
  HostPort listen{"127.0.0.1", 9092};  // in a cluster, defaults to this node's address in cluster.nodes
  bool listen_is_set = false;
  std::optional<HostPort> advertise;  // defaults to `listen` with the bound port
  std::vector<ListenerConfig> listeners;
};

// [tls]: the default server certificate and client CAs of all listeners.
struct TlsConfig : CertificateSettings {
  tls::Version min_version = tls::Version::tls_1_2;
};

// [oauth]: the issuers whose tokens authenticate clients. The inherited fields can describe one issuer, and
// `issuers` lists any others.
struct OauthConfig : oauth::IssuerConfig {
  std::vector<oauth::IssuerConfig> issuers;
  std::uint32_t session_ms = 12 * 3'600'000;
  // Returns the section's own issuer, if it has one, and then `issuers`.
  [[nodiscard]] std::vector<oauth::IssuerConfig> all() const;
  [[nodiscard]] bool configured() const { return !all().empty(); }
};

// [mirror]
struct MirrorConfig {
  std::string credentials_dir = "/etc/escd/mirrors";
};

// [peer]: links between the nodes of a cluster.
struct PeerConfig {
  std::optional<HostPort> listen;  // defaults to this node's peer address in cluster.nodes
};

// [admin]: the HTTP listener.
struct AdminConfig : IdentityFiles {
  std::optional<HostPort> listen = HostPort{"127.0.0.1", 9644};  // nullopt disables HTTP
  // True if `listen` was set explicitly. Otherwise the node uses another port if the default port is in use.
  bool listen_is_set = false;
  bool tls = false;
};

// [http]: selects what HTTP clients may do if the listener has a non-loopback address. Metrics and health
// checks need neither `allow_read` nor `allow_changes`.
struct HttpConfig {
  bool allow_read = false;
  bool allow_changes = false;
  bool allow_metrics = false;  // exempts /metrics from authentication
  std::uint32_t consumer_idle_ms = 300'000;
  std::string host_names;  // additional host names that browsers use for this node, comma-separated
};

// [tuning.memory]: the memory budget of one data core. All of it is reserved at startup.
struct MemoryTuning {
  // The limit for the total memory of frames, receive buffers, requests and responses, which are sized below.
  std::uint64_t budget_bytes = 64 * kMiB;
  std::uint64_t frame_arena_bytes = 24 * kMiB;     // frames that are being written, sent or cached for reads
  std::uint32_t receive_buffer_bytes = 64 * kKiB;  // size of one io_uring provided buffer
  std::uint32_t receive_buffer_count = 64;         // power of two
  // The memory for requests that span several receive buffers or that wait to be committed.
  std::uint64_t request_bytes = 16 * kMiB;
  std::uint64_t fetch_bytes = 16 * kMiB;  // responses being built or sent
  [[nodiscard]] std::uint64_t receive_bytes() const {
    return std::uint64_t{receive_buffer_bytes} * receive_buffer_count;
  }
};

// [tuning.batch]. While the disk is busy, a Raft group waits for more records before it writes a frame. These
// settings limit that wait. If the disk is idle, the frame is written immediately.
struct BatchTuning {
  std::uint32_t events_max = 64;                          // the number of records that ends the wait
  std::uint32_t delay_us = 1000;                          // longest wait for more records; 0 disables it
  std::uint32_t frame_bytes_max = 1 * kMiB + 256 * kKiB;  // includes headers; a multiple of 4 KiB
};

// [tuning.wal]. These settings apply to each Raft group.
struct WalTuning {
  std::uint64_t segment_bytes = 16 * kMiB;    // size of a zero-filled segment file; a multiple of 4 KiB
  std::uint32_t spare_segments = 2;           // segments that are prepared in advance
  std::uint64_t bytes_max = 256 * kMiB;       // above this WAL size, producers wait for a checkpoint
  std::uint32_t depth = 2;                    // maximum number of writes in flight
  std::uint32_t idle_watermark_delay_ms = 5;  // idle time before a watermark covers replicated entries
};

// [tuning.checkpoint]. A checkpoint makes a Raft group's applied state durable, so that its WAL can be
// trimmed. A Raft group starts a checkpoint when it reaches either limit.
struct CheckpointTuning {
  std::uint32_t interval_ms = 3'000;
  // The limit for the bytes that have been applied since the last checkpoint.
  std::uint64_t bytes = 64 * kMiB;
};

// [tuning.segments]: the writes to the segment files of partitions.
struct SegmentTuning {
  std::uint64_t direct_bytes_max = 256 * kKiB;  // the largest append that uses O_DIRECT
};

// [tuning.compaction]: the resource limits of log compaction.
struct CompactionTuning {
  std::uint64_t bytes_per_second = 16 * kMiB;  // bytes read, written and decompressed per Raft group
  std::uint64_t memory_bytes = 16 * kMiB;      // memory for keys, per data core
};

enum class DatagramBackend : std::uint8_t { off, udp, xdp, dpdk };
inline constexpr std::array<std::string_view, 4> kDatagramPorts = {"off", "udp", "xdp", "dpdk"};

// [tuning.net]. The datagram path sends small replication messages over UDP, with TCP as the fallback.
struct NetTuning {
  // Enables zero-copy for large sends to nearby nodes. A connection returns to ordinary sends if the kernel
  // reports that it copied the data.
  bool zero_copy_send = false;
  bool busy_poll = true;  // lets spinning cores poll the network card
  DatagramBackend datagram_path = DatagramBackend::off;
  // The network interface. The default is the interface that has the IP address of the datagram path.
  std::string datagram_device;
  std::string datagram_address;  // defaults to the device's address, or else the node's peer address
  std::uint16_t datagram_port = 9400;
  bool datagram_zero_copy = false;
};

// [tuning.raft]: the timeouts that detect a failed leader. See raft::Timeouts.
struct RaftTuning {
  std::uint32_t heartbeat_ms = 50;
  std::uint32_t election_min_ms = 250;
  std::uint32_t election_max_ms = 400;
  std::uint32_t disk_stall_ms = 300;  // a leader steps down if its disk stalls this long; 0 disables this
};

// [tuning.limits]
struct LimitTuning {
  std::uint32_t connections_max = 10'000;         // per data core
  std::uint32_t request_bytes_max = 8 * kMiB;     // a larger request closes the connection
  std::uint32_t connection_requests_max = 256;    // requests in flight per connection
  std::uint32_t connection_bytes_max = 8 * kMiB;  // bytes of requests in flight per connection
  std::uint64_t fetch_session_bytes = 36 * kMiB;  // per data core; 0 disables fetch sessions
};

// [tuning]
struct TuningConfig {
  // The number of data cores. With 0, the CPU planner in the `topo` module chooses the number.
  std::uint32_t cores = 0;
  topo::PinMode pin = topo::PinMode::prefer;
  topo::IdleStrategy idle = topo::IdleStrategy::adaptive;
  std::uint32_t idle_spin_us = 50;  // How long an idle core polls before it sleeps, if `idle` is `adaptive`.
  host::IoChoice io_backend = host::IoChoice::automatic;
  topo::CpuSet cpu_list;               // empty = let the planner choose
  topo::CpuSet housekeeping_cpu_list;  // empty = let the planner choose
  std::uint32_t retention_check_interval_ms = 30'000;
  MemoryTuning memory;
  BatchTuning batch;
  WalTuning wal;
  CheckpointTuning checkpoint;
  SegmentTuning segments;
  CompactionTuning compaction;
  NetTuning net;
  RaftTuning raft;
  LimitTuning limits;
};

enum class LogFormat : std::uint8_t { text, json };

// [log]
struct LogConfig {
  LogFormat format = LogFormat::text;
};

// The default number of Raft groups in a cluster. It must be equal on all nodes, so it does not depend on the
// number of cores.
inline constexpr std::uint32_t kClusterGroupsDefault = 3;

struct Config {
  std::string profile = "laptop";  // name of the profile the tuning came from
  std::string data_dir;
  std::string wal_dir;  // equals data_dir unless set
  bool allow_volatile_storage = false;
  // The initial number of Raft groups. 0 selects kClusterGroupsDefault in a cluster, and one per data core on
  // a single node.
  std::uint32_t groups = 0;
  NodeConfig node;
  ClusterConfig cluster;
  KafkaConfig kafka;
  TlsConfig tls;
  OauthConfig oauth;
  MirrorConfig mirror;
  PeerConfig peer;
  AdminConfig admin;
  HttpConfig http;
  TuningConfig tuning;
  LogConfig log;
  // The keys that the settings of a node, a topic or a consumer group can override, such as those of
  // [topics].
  settings::NodeSettings dynamic;
  std::vector<std::string_view> written_keys;  // the keys that any of the sources sets
  std::vector<std::string> source_warnings;    // see ConfigSources::warnings
};

[[nodiscard]] topo::PlacementRequest placement_request(const Config& config);
// Returns the address on which this node listens for other nodes, or nullopt for a single node.
[[nodiscard]] std::optional<HostPort> peer_listen_address(const Config& config);

// One setting from the command line or the environment. `origin` is the option or variable, such as
// "--cores".
struct Override {
  std::string key;    // the full path, such as "tuning.cores"
  std::string value;  // as in a file, without quotes
  std::string origin;
};

struct ConfigSources {
  std::optional<std::string> config_file{};
  std::optional<std::string>
      profile{};  // name of a built-in profile, or a path (contains '/' or ends in .toml)
  std::vector<Override> overrides{};
  bool only_shown = false;  // the configuration is only printed, so data_dir is optional
  // Only the directories and the CPU placement are used, so secret files are not read and validate() is not
  // called.
  bool only_for_tuning = false;
  std::vector<std::string> warnings{};  // one sentence for each environment variable that was ignored
};

// Returns the environment variable of a key, such as ESCD_KAFKA_LISTEN for kafka.listen.
[[nodiscard]] std::string variable_name(std::string_view key);
// Adds the ESCD_ variables of `environment`, a null-terminated list like environ(7). The options that are
// already in `sources` take precedence.
void add_environment(ConfigSources& sources, const char* const* environment);

// Reads, merges and validates the sources. The error message has one line for each problem, with the file,
// line, key, value and accepted values.
[[nodiscard]] Result<Config> load_config(const ConfigSources& sources);

// Overwrites the fields of `config` that the TOML text sets. Error messages use `origin` as the name of the
// text. Does not call validate().
[[nodiscard]] Status apply_config_text(Config& config, std::string_view toml, std::string_view origin);

// Checks ranges that depend on several fields (memory arithmetic, frame and segment sizes, ...).
[[nodiscard]] Status validate(const Config& config);

// Returns one sentence for each setting that is valid but probably a mistake.
[[nodiscard]] std::vector<std::string> config_warnings(const Config& config);

// A dynamic setting or a base value of the cluster, which overrides the static configuration.
struct ChangedSetting {
  std::string key;   // the key in the configuration file
  std::string name;  // the name in the Kafka API and in `esctl config`
  std::string value;
  bool is_dynamic = true;
};

// Formats the effective configuration as a TOML file that loads to the same values, with a comment for each
// key. Secrets are hidden.
[[nodiscard]] std::string format_config(const Config& config,
                                        const std::vector<ChangedSetting>& changed = {});

// Returns true if the value of `profile` is a path, and false if it names a built-in profile.
[[nodiscard]] bool names_profile_file(std::string_view profile);
[[nodiscard]] std::vector<std::string_view> builtin_profile_names();
[[nodiscard]] std::optional<std::string_view> builtin_profile(std::string_view name);

enum class Action : std::uint8_t {
  run,
  print_plan,
  check_config,
  check_ready,
  print_config,
  force_sole_voter,
  doctor,
  tune
};

// The command and options of `escd tune`.
struct TuneArguments {
  std::string command;  // "plan", "apply", "verify", "undo" or "status"
  std::vector<std::string> without;
  bool boot = false;
  bool repeat = false;
  std::string root;  // empty for this machine
};

// The arguments of --force-sole-voter.
struct ForcedStartArguments {
  std::string cluster_id;             // confirms the command
  std::vector<std::uint32_t> groups;  // the Raft groups to force; empty selects all
  bool starts_empty = false;
};

struct CommandLine {
  Action action = Action::run;
  bool json = false;  // --output json, for print_plan, doctor and tune
  ForcedStartArguments forced;
  ConfigSources sources;
  TuneArguments tune;
};

// The result of a command line that runs no action. The caller prints `text` and exits with `code`.
struct CommandLineExit {
  int code = 0;  // 0 for --help and --version, 2 for a usage error
  std::string text;
};

[[nodiscard]] std::expected<CommandLine, CommandLineExit> parse_command_line(int argc,
                                                                             const char* const* argv);

}  // namespace esc::app
