// NodeStatus (key 20000), version 0, reports the state of one node and its Raft groups to esctl and tests.
// Keys from 20000 are private APIs of this project. They are encoded like Kafka's APIs but are never
// advertised.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "esc/wire/api.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/latency_sections.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

// The topic for canaries. A canary is a test record that a status check commits to verify that a Raft group
// accepts writes.
inline constexpr std::string_view kCanaryTopic = "__esctl_canary";
// The settings of the canary topic, which has one partition per Raft group and retains records for an hour.
inline constexpr std::array<std::pair<std::string_view, std::string_view>, 2> kCanarySettings = {
    {{"retention.ms", "3600000"}, {"segment.bytes", "1048576"}}};

// The optional parts of a response, as bits. docs/formats/kafka-extensions.md lists the permissions
// that they need.
namespace status_section {
inline constexpr std::int32_t kSettings = 1;
inline constexpr std::int32_t kClients = 2;
inline constexpr std::int32_t kAbortMarkers = 4;
inline constexpr std::int32_t kSlowRequests = 64;
inline constexpr std::int32_t kLatencyBudgets = 128;
// The response has each of the following sections as a Document.
inline constexpr std::int32_t kMetrics = 8;     // the text of /metrics
inline constexpr std::int32_t kHistory = 16;    // JSON
inline constexpr std::int32_t kServerLog = 32;  // the most recent lines
inline constexpr std::int32_t kDocuments = kMetrics | kHistory | kServerLog;
}  // namespace status_section

struct NodeStatusRequest {
  static constexpr ApiKey kApi = ApiKey::node_status;
  static constexpr bool kIsRequest = true;

  // The Raft groups to test. The node writes a canary to each listed Raft group of which it is the leader. It
  // responds when the canaries are committed or after a timeout.
  Array<std::int32_t> canary_groups{};
  std::int32_t canary_ms = 0;
  std::int32_t sections = 0;      // bits of status_section
  SlowQuery slow_query{};         // for kSlowRequests
  Array<String> placed_topics{};  // the topics for NodeStatusResponse::topic_placements

  static void describe(auto&, auto&) {}
  static void describe_tagged(auto& field, auto& self) {
    field(0, "canary_groups", self.canary_groups, {.since = 0});
    field(1, "canary_ms", self.canary_ms, {.since = 0});
    field(2, "sections", self.sections, {.since = 0});
    field(3, "slow_query", self.slow_query, {.since = 0});
    field(4, "placed_topics", self.placed_topics, {.since = 0});
  }
};

struct NodeStatusResponse {
  static constexpr ApiKey kApi = ApiKey::node_status;
  static constexpr bool kIsRequest = false;

  struct Peer {
    std::int32_t node_id = 0;
    std::int8_t state = 0;              // raft::ProgressState: 0 probe, 1 replicate, 2 snapshot, 3 regressed
    std::int64_t match_index = 0;       // last index that is durable on the follower
    std::int64_t received_index = 0;    // last index that the follower has received
    std::int64_t last_contact_ms = -1;  // time since its last message; -1 if there was none in this term
    // The time since the follower was last caught up with the leader.
    std::int64_t behind_ms = -1;

    // Returns true once the follower has confirmed a log position to this leader. Before that, match_index
    // does not show the follower's real progress.
    [[nodiscard]] bool position_known() const { return match_index > 0 || state != 0; }

    static void describe(auto& field, auto& self) {
      field("node_id", self.node_id);
      field("state", self.state);
      field("match_index", self.match_index);
      field("received_index", self.received_index);
      field("last_contact_ms", self.last_contact_ms);
    }
    static void describe_tagged(auto& field, auto& self) {
      field(0, "behind_ms", self.behind_ms, {.since = 0});
    }
  };

  // The values of Group::disk, which show whether the disk prevents a replica from storing more data.
  static constexpr std::int8_t kDiskUnknown = -1;
  static constexpr std::int8_t kDiskFine = 0;
  static constexpr std::int8_t kDiskFull = 1;
  static constexpr std::int8_t kDiskHangs = 2;

  struct Group {
    std::int32_t group_id = 0;
    std::int8_t role = 0;  // raft::Role: 0 follower, 1 pre-candidate, 2 candidate, 3 leader
    bool serving = false;  // the replica is the leader and may assign offsets
    std::int64_t term = 0;
    std::int32_t leader_id = -1;  // -1 if this node knows no leader
    std::int64_t commit_index = 0;
    std::int64_t last_index = 0;
    std::int64_t durable_index = 0;
    std::int64_t applied_index = 0;
    std::int32_t partitions = 0;
    std::int64_t records = 0;              // sum of the partitions' high watermarks
    std::int64_t elected_ms = -1;          // time since this node last saw a leader change; -1 if it saw none
    std::int32_t previous_leader_id = -1;  // -1 if there was none since this node started
    Array<Peer> peers{};                   // follower progress; only the leader reports it
    Array<std::int32_t> voters{};          // from this replica's current Raft configuration
    Array<std::int32_t> learners{};        // non-voting replicas
    std::int8_t disk = kDiskUnknown;
    Array<std::int32_t> linked{};  // nodes to which this replica has a connection
    std::int32_t preferred_leader_id = -1;
    // How long the node waited for the canary to be committed, whether or not the commit succeeded. It is -1
    // if there was no canary.
    std::int64_t canary_us = -1;
    ErrorCode canary_error = ErrorCode::none;  // after NOT_LEADER_OR_FOLLOWER (6), try another node
    String canary_message{};                   // readable details of canary_error; may be empty
    // The number of partitions in this Raft group. Like `topics` below, it excludes the canary topic.
    std::int32_t topic_partitions = -1;
    // The data core that runs the replica.
    std::int32_t core = -1;
    // True if the node has no replica, because the Raft group is on other nodes. The fields about the leader
    // then come from the reports of those nodes.
    bool absent = false;
    // The nodes that are to have a replica, with the preferred leader first. Empty selects every node.
    Array<std::int32_t> placed_nodes{};
    Array<std::int32_t> former_nodes{};  // the nodes before the move in progress; empty if there is none
    std::int64_t stored_bytes = -1;      // the size of the replica's records; -1 if not reported
    std::int32_t split_from = -1;  // the parent, while the split that creates this Raft group is unfinished
    String move_reason{};          // empty unless the Raft group is moving
    std::int64_t move_ms = -1;     // the time since that move began
    // The remaining time for which expiry ignores a jump of the clock across a restart, and that jump.
    std::int64_t expiry_pause_ms = 0;
    std::int64_t clock_jump_ms = 0;

    // Returns false for a Raft group that was added and still waits until every node has opened it, and for
    // a child that its split has yet to create.
    [[nodiscard]] bool has_started() const {
      return term > 0 || !voters.empty() || (is_moved() && split_from < 0);
    }
    // Returns true if some nodes may have no replica, or only a part of it.
    [[nodiscard]] bool is_moved() const { return absent || !placed_nodes.empty() || !former_nodes.empty(); }
    // See Placement::is_newcomer().
    [[nodiscard]] bool is_newcomer(std::int32_t node) const {
      return !former_nodes.empty() && std::ranges::count(former_nodes, node) == 0;
    }

    static void describe(auto& field, auto& self) {
      field("group_id", self.group_id);
      field("role", self.role);
      field("serving", self.serving);
      field("term", self.term);
      field("leader_id", self.leader_id);
      field("commit_index", self.commit_index);
      field("last_index", self.last_index);
      field("durable_index", self.durable_index);
      field("applied_index", self.applied_index);
      field("partitions", self.partitions);
      field("records", self.records);
      field("elected_ms", self.elected_ms);
      field("previous_leader_id", self.previous_leader_id);
      field("peers", self.peers);
      field("voters", self.voters);
      field("learners", self.learners);
    }
    static void describe_tagged(auto& field, auto& self) {
      field(0, "disk", self.disk, {.since = 0});
      field(1, "linked", self.linked, {.since = 0});
      field(2, "preferred_leader_id", self.preferred_leader_id, {.since = 0});
      field(3, "canary_us", self.canary_us, {.since = 0});
      field(4, "canary_error", self.canary_error, {.since = 0});
      field(5, "canary_trouble", self.canary_message, {.since = 0});
      field(6, "topic_partitions", self.topic_partitions, {.since = 0});
      field(7, "core", self.core, {.since = 0});
      field(8, "absent", self.absent, {.since = 0});
      field(9, "placed_nodes", self.placed_nodes, {.since = 0});
      field(10, "former_nodes", self.former_nodes, {.since = 0});
      field(11, "stored_bytes", self.stored_bytes, {.since = 0});
      field(12, "split_from", self.split_from, {.since = 0});
      field(13, "move_reason", self.move_reason, {.since = 0});
      field(14, "move_ms", self.move_ms, {.since = 0});
      field(15, "expiry_pause_ms", self.expiry_pause_ms, {.since = 0});
      field(16, "clock_jump_ms", self.clock_jump_ms, {.since = 0});
    }
  };

  // A file system that the node uses.
  struct Disk {
    String directory{};  // the path as configured
    std::int64_t total_bytes = 0;
    std::int64_t free_bytes = 0;
    std::int64_t total_inodes = 0;  // 0 if not reported, or if the file system allocates inodes dynamically
    std::int64_t free_inodes = 0;

    static void describe(auto& field, auto& self) {
      field("directory", self.directory);
      field("total_bytes", self.total_bytes);
      field("free_bytes", self.free_bytes);
    }
    static void describe_tagged(auto& field, auto& self) {
      field(0, "total_inodes", self.total_inodes, {.since = 0});
      field(1, "free_inodes", self.free_inodes, {.since = 0});
    }
  };

  // A resource limit that is reached or nearly reached.
  struct Limit {
    String name{};
    std::int64_t used = 0;
    std::int64_t maximum = 0;
    // The object that uses the most of the resource, such as "topic orders". The string may be empty.
    String largest{};
    // True if the node has rejected a request because of this limit in the last five minutes.
    bool rejecting = false;
    // The object for which a request was last rejected, such as "producer id 7". The string may be empty.
    String rejected{};

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("used", self.used);
      field("maximum", self.maximum);
      field("largest", self.largest);
      field("rejecting", self.rejecting);
      field("rejected", self.rejected);
    }
  };

  // A listener's own certificate, which overrides the one in the [tls] section of the configuration.
  struct ListenerCertificate {
    String listener{};  // a name in kafka.listeners, "kafka.listen" or "admin.listen"
    std::int64_t end_ms = 0;

    static void describe(auto& field, auto& self) {
      field("listener", self.listener);
      field("end_ms", self.end_ms);
    }
  };

  // A topic from which this node, as a leader, will delete records that the operator may expect to stay.
  struct DueDeletion {
    String topic{};                   // empty if the client may not describe the topic
    bool is_after_promotion = false;  // otherwise, the records arrived with old timestamps
    std::int64_t in_ms = 0;

    static void describe(auto& field, auto& self) {
      field("topic", self.topic);
      field("is_after_promotion", self.is_after_promotion);
      field("in_ms", self.in_ms);
    }
  };

  // A data core.
  struct Core {
    std::int32_t cpu = -1;        // -1 if the thread is not pinned
    std::int32_t numa_node = -1;  // -1 if the thread is not pinned
    std::int64_t cpu_us = -1;     // the thread's CPU time since startup
    std::int64_t connections = 0;
    bool spins = false;  // the thread polls while it is idle, so its CPU time does not show its load

    static void describe(auto& field, auto& self) {
      field("cpu", self.cpu);
      field("numa_node", self.numa_node);
      field("cpu_us", self.cpu_us);
      field("connections", self.connections);
      field("spins", self.spins);
    }
  };

  // An effective setting of the node, under its standard name.
  struct Setting {
    String name{};
    NullableString value{};          // null for a secret
    NullableString default_value{};  // null for a secret
    std::int8_t source = 0;          // Kafka's ConfigSource: 2 this node, 3 all nodes, 4 file, 5 default
    bool read_only = false;
    String documentation{};

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("value", self.value, {.nullable_since = 0});
      field("default_value", self.default_value, {.nullable_since = 0});
      field("source", self.source);
      field("read_only", self.read_only);
      field("documentation", self.documentation);
    }
  };

  // The number of retained offsets of a topic that hold an abort marker instead of a record.
  struct AbortMarkers {
    String topic{};
    std::int64_t count = 0;

    static void describe(auto& field, auto& self) {
      field("topic", self.topic);
      field("count", self.count);
    }
  };

  struct TopicPlacement {
    String topic{};
    std::int32_t own_factor = 0;        // 0 if the topic has the cluster's replication factor
    Array<std::int32_t> raft_groups{};  // by partition

    // Returns -1 for an unknown partition.
    [[nodiscard]] std::int32_t raft_group_of(std::int32_t partition) const {
      return partition >= 0 && partition < std::ssize(raft_groups)
                 ? raft_groups[static_cast<std::size_t>(partition)]
                 : -1;
    }

    static void describe(auto& field, auto& self) {
      field("topic", self.topic);
      field("own_factor", self.own_factor);
      field("raft_groups", self.raft_groups);
    }
  };

  // A text for a debug bundle.
  struct Document {
    std::int32_t section = 0;
    Bytes content{};

    static void describe(auto& field, auto& self) {
      field("section", self.section);
      field("content", self.content);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  std::int32_t node_id = 0;
  String cluster_id{};
  String version{};  // software version
  std::int64_t uptime_ms = 0;
  std::int32_t cores = 0;
  Array<Group> groups{};  // ascending by id
  // Totals over all cores since startup. A value is -1 if it is unknown.
  std::int64_t log_writes = -1;  // durable WAL writes
  std::int64_t log_write_us = -1;
  std::int64_t produces = -1;  // completed Produce requests
  std::int64_t produce_us = -1;
  std::int64_t disk_bytes = -1;  // size of the file system that holds the data
  std::int64_t disk_free_bytes = -1;
  std::int32_t secrets = 0;  // number of accepted cluster secrets
  // number of addresses that give remote clients access without authentication
  std::int32_t open_addresses = 0;
  // The number of Raft groups in the cluster. After an increase, it exceeds groups.size() until the node
  // has opened the new Raft groups.
  std::int32_t cluster_groups = -1;
  std::int64_t wall_ms = 0;  // this node's clock
  Array<Disk> disks{};       // the data file system comes first; empty if unknown or not reported
  // The wall-clock time at which the certificate in the [tls] section expires. It is 0 if there is no such
  // certificate or the node does not report the time.
  std::int64_t certificate_end_ms = 0;
  // Produce latencies since startup, as the buckets of an obs::ShortHistogram. Empty if not reported.
  Array<std::int64_t> produce_waits{};
  // The number of topics in the cluster, excluding the canary topic but including topics that Metadata hides
  // from this client. It is -1 if unknown.
  std::int32_t topics = -1;
  Array<Limit> limits{};   // limits that are at least 80 % used or are rejecting requests
  String datagram_path{};  // tuning.net.datagram_path (replication over UDP); empty if off or not reported
  std::int32_t datagram_links = 0;  // links to other nodes that use the datagram path now
  Array<ListenerCertificate> listener_certificates{};

  // The next four fields are totals since startup.
  std::int64_t produced_records = -1;
  std::int64_t produced_bytes = -1;
  std::int64_t fetched_bytes = -1;
  std::int64_t cpu_us = -1;
  std::int64_t memory_bytes = -1;        // resident memory
  std::int64_t memory_limit_bytes = -1;  // the machine's memory, or the cgroup's limit if that is lower
  std::int32_t cpus = -1;                // the number of CPUs on which the node's threads may run
  Array<Core> core_usage{};
  String console_listen{};  // the bind address; empty if the node does not serve the console
  bool console_tls = false;
  bool uses_epoll = false;           // instead of io_uring
  std::int32_t sections = 0;         // the requested sections that this response has
  std::int32_t denied_sections = 0;  // the requested sections for which the client lacks permission
  Array<Setting> settings{};
  Array<DescribeClientsResponse::Client> clients{};  // the connected clients of all listeners
  std::int64_t clients_dropped = 0;                  // the entries that did not fit into `clients`
  // Only the topics that have some. If has_moved_groups() is true, a node counts only the partitions that it
  // leads.
  Array<AbortMarkers> abort_markers{};
  Array<Document> documents{};
  Array<LatencyBudget> latency_budgets{};
  std::int32_t replication_factor = 0;  // 0 if the cluster has none
  // Only the controller reports the next three fields. The state is "off" without a replication factor,
  // "paused" with balance=off, "balanced", "working", or "blocked" if there are obstacles.
  String balance_state{};
  String balance_activity{};
  Array<String> balance_obstacles{};
  Array<TopicPlacement> topic_placements{};  // sorted; only existing topics that the client may describe
  Array<DueDeletion> due_deletions{};        // the earliest ones of each core
  // How many replicas each partition lacks because nodes were removed.
  std::int32_t missing_replicas = 0;
  // Where the nodes disagree on a policy key. Only the controller reports it, to a client with
  // DescribeConfigs.
  Array<String> policy_differences{};
  // The following fields belong to kSlowRequests.
  ErrorCode slow_error = ErrorCode::none;
  std::int64_t recorded_since_ms = 0;
  Array<SlowCause> slow_causes{};
  Array<SlowTimeline> slow_timelines{};
  Array<String> slow_topics{};  // only existing topics that the client may describe

  [[nodiscard]] bool has_moved_groups() const { return std::ranges::any_of(groups, &Group::is_moved); }
  // The result has no partitions if the response omits the topic.
  [[nodiscard]] TopicPlacement placement_of(String topic) const {
    const auto found = std::ranges::lower_bound(topic_placements, topic, {}, &TopicPlacement::topic);
    return found != topic_placements.end() && found->topic == topic ? *found : TopicPlacement();
  }

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("node_id", self.node_id);
    field("cluster_id", self.cluster_id);
    field("version", self.version);
    field("uptime_ms", self.uptime_ms);
    field("cores", self.cores);
    field("groups", self.groups);
  }
  static void describe_tagged(auto& field, auto& self) {
    field(0, "log_writes", self.log_writes, {.since = 0});
    field(1, "log_write_us", self.log_write_us, {.since = 0});
    field(2, "produces", self.produces, {.since = 0});
    field(3, "produce_us", self.produce_us, {.since = 0});
    field(4, "disk_bytes", self.disk_bytes, {.since = 0});
    field(5, "disk_free_bytes", self.disk_free_bytes, {.since = 0});
    field(6, "cluster_groups", self.cluster_groups, {.since = 0});
    field(7, "wall_ms", self.wall_ms, {.since = 0});
    field(8, "disks", self.disks, {.since = 0});
    field(9, "certificate_end_ms", self.certificate_end_ms, {.since = 0});
    field(10, "produce_waits", self.produce_waits, {.since = 0});
    field(11, "secrets", self.secrets, {.since = 0});
    field(12, "open_addresses", self.open_addresses, {.since = 0});
    field(13, "topics", self.topics, {.since = 0});
    field(14, "limits", self.limits, {.since = 0});
    field(15, "lane", self.datagram_path, {.since = 0});
    field(16, "lane_links", self.datagram_links, {.since = 0});
    field(17, "listener_certificates", self.listener_certificates, {.since = 0});
    field(18, "produced_records", self.produced_records, {.since = 0});
    field(19, "produced_bytes", self.produced_bytes, {.since = 0});
    field(20, "fetched_bytes", self.fetched_bytes, {.since = 0});
    field(21, "cpu_us", self.cpu_us, {.since = 0});
    field(22, "memory_bytes", self.memory_bytes, {.since = 0});
    field(23, "memory_limit_bytes", self.memory_limit_bytes, {.since = 0});
    field(24, "cpus", self.cpus, {.since = 0});
    field(25, "core_usage", self.core_usage, {.since = 0});
    field(26, "console_listen", self.console_listen, {.since = 0});
    field(27, "console_tls", self.console_tls, {.since = 0});
    field(28, "sections", self.sections, {.since = 0});
    field(29, "denied_sections", self.denied_sections, {.since = 0});
    field(30, "settings", self.settings, {.since = 0});
    field(31, "clients", self.clients, {.since = 0});
    field(32, "clients_dropped", self.clients_dropped, {.since = 0});
    field(33, "abort_markers", self.abort_markers, {.since = 0});
    field(34, "documents", self.documents, {.since = 0});
    field(35, "latency_budgets", self.latency_budgets, {.since = 0});
    field(36, "slow_error", self.slow_error, {.since = 0});
    field(37, "recorded_since_ms", self.recorded_since_ms, {.since = 0});
    field(38, "slow_causes", self.slow_causes, {.since = 0});
    field(39, "slow_timelines", self.slow_timelines, {.since = 0});
    field(40, "slow_topics", self.slow_topics, {.since = 0});
    field(41, "uses_epoll", self.uses_epoll, {.since = 0});
    field(42, "replication_factor", self.replication_factor, {.since = 0});
    field(43, "balance_state", self.balance_state, {.since = 0});
    field(44, "balance_activity", self.balance_activity, {.since = 0});
    field(45, "balance_obstacles", self.balance_obstacles, {.since = 0});
    field(46, "topic_placements", self.topic_placements, {.since = 0});
    field(47, "due_deletions", self.due_deletions, {.since = 0});
    field(48, "missing_replicas", self.missing_replicas, {.since = 0});
    field(49, "policy_differences", self.policy_differences, {.since = 0});
  }
};

}  // namespace esc::wire
