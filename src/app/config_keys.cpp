// The table of configuration keys.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "config_key.h"
#include "config_listeners.h"
#include "config_oauth.h"
#include "esc/base/moment.h"
#include "esc/base/saved_text.h"
#include "esc/wal/log.h"

namespace esc::app {
namespace {

constexpr std::array<std::string_view, 3> kPolicyChoices = {"off", "prefer", "require"};
constexpr std::array<std::string_view, 3> kIdleChoices = {"park", "adaptive", "spin"};
constexpr std::array<std::string_view, 3> kIoChoices = {"auto", "io_uring", "epoll"};
constexpr std::array<std::string_view, 4> kLevelChoices = {"error", "warn", "info", "debug"};
constexpr std::array<std::string_view, 2> kFormatChoices = {"text", "json"};
constexpr std::array<std::string_view, 3> kAuthorizationChoices = {"off", "observe", "on"};
constexpr std::array<std::string_view, 2> kTlsVersionChoices = {"1.2", "1.3"};
constexpr std::array<std::string_view, 2> kOffOrAuto = {"off", "auto"};

constexpr std::int64_t kKi = 1024;
constexpr std::int64_t kMi = 1024 * kKi;
constexpr std::int64_t kGi = 1024 * kMi;
constexpr std::int64_t kTi = 1024 * kGi;
constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();

// `Access` is a captureless lambda from Config& to the field.
template <class Access>
ConfigKey number(std::string_view path, Access, KeyKind kind, std::int64_t low, std::int64_t high,
                 std::string_view meaning) {
  ConfigKey key{.path = path, .kind = kind, .low = low, .high = high, .meaning = meaning};
  key.get_number = [](const Config& config) -> std::int64_t {
    const auto& field = Access{}(const_cast<Config&>(config));
    if constexpr (requires { field.value(); }) {
      return static_cast<std::int64_t>(field.value());
    } else {
      return static_cast<std::int64_t>(field);
    }
  };
  key.set_number = [](Config& config, std::int64_t value) {
    auto& field = Access{}(config);
    using Field = std::remove_reference_t<decltype(field)>;
    if constexpr (requires { field.value(); }) {
      field = Field(static_cast<typename Field::rep>(value));
    } else {
      field = static_cast<Field>(value);
    }
  };
  return key;
}

template <class Access>
ConfigKey duration(std::string_view path, Access access, Nanos unit, std::int64_t low, std::int64_t high,
                   std::string_view meaning) {
  ConfigKey key = number(path, access, KeyKind::duration, low, high, meaning);
  key.unit_ns = unit;
  return key;
}

template <class Access>
ConfigKey choice(std::string_view path, Access access, std::span<const std::string_view> choices,
                 std::string_view meaning) {
  ConfigKey key =
      number(path, access, KeyKind::choice, 0, static_cast<std::int64_t>(choices.size()) - 1, meaning);
  key.choices = choices;
  return key;
}

ConfigKey unlimited(ConfigKey key) {
  key.may_be_unlimited = true;
  return key;
}

template <class Access>
ConfigKey text(std::string_view path, Access, std::string_view meaning) {
  ConfigKey key{.path = path, .kind = KeyKind::text, .high = 4096, .meaning = meaning};
  key.get_text = [](const Config& config) { return std::string(Access{}(const_cast<Config&>(config))); };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    Access{}(config) = std::string(value);
    return {};
  };
  return key;
}

template <class Access>
ConfigKey cpu_list(std::string_view path, Access, std::string_view meaning) {
  ConfigKey key{.path = path, .kind = KeyKind::cpu_list, .meaning = meaning};
  key.get_text = [](const Config& config) { return Access{}(const_cast<Config&>(config)).to_string(); };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    auto set = topo::CpuSet::parse(value);
    if (!set) return std::unexpected(set.error());
    Access{}(config) = *set;
    return {};
  };
  return key;
}

ConfigKey listen_key() {
  ConfigKey key{.path = "kafka.listen",
                .kind = KeyKind::address,
                .meaning =
                    "Address of the main Kafka listener. Port 0 selects a free port. In a cluster, the "
                    "default is this node's kafka address in cluster.nodes."};
  key.get_text = [](const Config& config) { return to_string(config.kafka.listen); };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    auto address = parse_host_port(value);
    if (!address) return std::unexpected(address.error());
    config.kafka.listen = *address;
    config.kafka.listen_is_set = true;
    return {};
  };
  return key;
}

// An optional address to which others connect.
template <class Access>
ConfigKey address_key(std::string_view path, Access, std::string_view meaning) {
  ConfigKey key{.path = path, .kind = KeyKind::address, .meaning = meaning};
  key.get_text = [](const Config& config) {
    const std::optional<HostPort>& field = Access{}(const_cast<Config&>(config));
    return field ? to_string(*field) : std::string();
  };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    Access{}(config).reset();
    if (value.empty()) return {};
    auto parsed = parse_host_port(value);
    if (!parsed) return std::unexpected(parsed.error());
    if (parsed->port == 0) return fail(Errc::invalid_argument, "clients and nodes cannot connect to port 0");
    Access{}(config) = *parsed;
    return {};
  };
  return key;
}

ConfigKey admin_key() {
  ConfigKey key{
      .path = "admin.listen",
      .kind = KeyKind::address,
      .meaning =
          "HTTP address of the console, the REST API, /metrics, /livez and /readyz. An empty value disables "
          "HTTP. The node selects a free port if the port is 0, or if this key is unset and the default port "
          "is in use. On a non-loopback address, clients can use only /metrics, /livez and "
          "/readyz, unless http.allow_read or http.allow_changes is set."};
  key.get_text = [](const Config& config) {
    return config.admin.listen ? to_string(*config.admin.listen) : std::string();
  };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    config.admin.listen.reset();
    config.admin.listen_is_set = true;
    if (value.empty()) return {};
    auto address = parse_host_port(value);
    if (!address) return std::unexpected(address.error());
    config.admin.listen = *address;
    return {};
  };
  return key;
}

ConfigKey nodes_key() {
  ConfigKey key{.path = "cluster.nodes",
                .kind = KeyKind::node_list,
                .meaning =
                    "All nodes, including this one. Use the same list on every node. The membership that "
                    "the cluster stores takes precedence."};
  key.get_text = [](const Config& config) {
    std::string text;
    for (const ClusterNode& node : config.cluster.nodes) {
      text += fmt::format("{}{{ id = {}, peer = {}, kafka = {} }}", text.empty() ? "" : ", ", node.id.value(),
                          toml_quoted(to_string(node.peer)), toml_quoted(to_string(node.kafka)));
    }
    return "[" + text + "]";
  };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    auto nodes = parse_cluster_nodes(value);
    if (!nodes) return std::unexpected(nodes.error());
    config.cluster.nodes = std::move(*nodes);
    return {};
  };
  return key;
}

ConfigKey listeners_key() {
  ConfigKey key{
      .path = "kafka.listeners",
      .kind = KeyKind::listener_list,
      .meaning =
          "Additional Kafka listeners, such as one with TLS. Clients of a listener receive its advertised "
          "addresses in metadata. On a single node, advertise is one address; in a cluster, it is a table "
          "with the address of each node, { 1 = \"HOST:PORT\", 2 = ... }. An entry can also set tls, "
          "require_authentication, certificates, mechanisms, certificate_file, key_file, key_password_file, "
          "client_ca_file, client_ca_password_file, principal_from and principal_rules, which have the same "
          "meaning as in [kafka]. On the command line, write /tls, /require_authentication, and "
          "/KEY=\"VALUE\" for the other keys."};
  key.get_text = [](const Config& config) { return print_listeners(config.kafka.listeners); };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    auto listeners = parse_listeners(value);
    if (!listeners) return std::unexpected(listeners.error());
    config.kafka.listeners = std::move(*listeners);
    return {};
  };
  return key;
}

ConfigKey secret(ConfigKey key) {
  key.secret = true;
  return key;
}

#define ESC_FIELD(field) [](Config& c) -> auto& { return c.field; }
// The name and the accessor of a key that is named after its field.
#define ESC_KEY(field) #field, ESC_FIELD(field)

void add_login_keys(std::vector<ConfigKey>& keys) {
  add_issuer_keys(keys);
  keys.push_back(duration(ESC_KEY(oauth.session_ms), kMillisecond, 1000, 12 * 3'600'000,
                          "Lifetime of a console session after single sign-on. Changes to the user at the "
                          "issuer apply at the next login."));
  keys.push_back(number(ESC_KEY(audit.log), KeyKind::boolean, 0, 1,
                        "Write audit records to the server log, regardless of log.level. They cover "
                        "authentication, denied requests, and changes to users, ACLs, settings and topics, "
                        "with the principal and the client address."));
  keys.push_back(number(ESC_KEY(audit.topic), KeyKind::boolean, 0, 1,
                        "Also write audit records to the topic __audit, which is read-only for clients. This "
                        "key implies audit.log. Set it on every node."));
  keys.push_back(text(ESC_KEY(mirror.credentials_dir),
                      "Directory of the Kafka properties files with which mirrors authenticate to their "
                      "sources. esctl mirror create --credentials NAME selects NAME.properties, which the "
                      "node reads for each new connection."));
}

void add_tls_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(text(ESC_KEY(tls.certificate_file),
                      "File with this node's TLS certificate and its intermediate certificates, in any "
                      "order: PEM, DER, PKCS#7 or PKCS#12."));
  keys.push_back(text(ESC_KEY(tls.key_file),
                      "File with the private key of that certificate: PEM, DER or PKCS#12. If empty, the key "
                      "is read from tls.certificate_file."));
  keys.push_back(text(ESC_KEY(tls.key_password_file),
                      "File whose first line is the password of an encrypted key or a PKCS#12 key store."));
  keys.push_back(text(ESC_KEY(tls.client_ca_file),
                      "File with the CAs that issue client certificates: PEM, DER, PKCS#7 or PKCS#12. Every "
                      "certificate in it is trusted."));
  keys.push_back(
      text(ESC_KEY(tls.client_ca_password_file),
           "File whose first line is the password of a PKCS#12 trust store in tls.client_ca_file."));
  keys.push_back(
      text(ESC_KEY(tls.principal_from),
           "Part of a client certificate to which the principal rules apply: subject, uri (such as a "
           "SPIFFE ID) or dns. The last two are subject alternative names. Empty: subject."));
  keys.push_back(text(ESC_KEY(tls.principal_rules),
                      "Rules that map a client certificate to a user name, in the syntax of Kafka's "
                      "ssl.principal.mapping.rules, such as RULE:^CN=([^,]+),.*$/$1/L, DEFAULT. The first "
                      "rule that matches the whole subject applies. DEFAULT, like an empty value, uses the "
                      "subject unchanged. The node rejects a certificate that matches no rule."));
  keys.push_back(choice(ESC_KEY(tls.min_version), kTlsVersionChoices,
                        "Oldest TLS version that the Kafka listeners and HTTP accept."));
}

void add_first_listener_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(kafka.tls), KeyKind::boolean, 0, 1,
                        "Enable TLS on kafka.listen. The nodes use the cluster secret to authenticate each "
                        "other on this listener."));
  keys.push_back(number("kafka.require_authentication", ESC_FIELD(kafka.login), KeyKind::boolean, 0, 1,
                        "Require clients of kafka.listen to authenticate. Create users with esctl user."));
  keys.push_back(
      text(ESC_KEY(kafka.mechanisms),
           "SASL mechanisms that kafka.listen offers, as an array or separated by commas: "
           "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER; or none. Empty: both SCRAM mechanisms, "
           "and with TLS or on loopback also PLAIN and, if [oauth] is set, OAUTHBEARER."));
  keys.push_back(choice(ESC_KEY(kafka.certificates), kCertificatePolicies,
                        "Client certificate authentication (mTLS) on kafka.listen. With accept, a "
                        "certificate authenticates the client. With require, the node also rejects clients "
                        "without a certificate, and HTTP clients must authenticate."));
  keys.push_back(text(ESC_KEY(kafka.certificate_file),
                      "Certificate of kafka.listen, in the formats of tls.certificate_file. Empty: the "
                      "certificate and key of [tls]."));
  keys.push_back(
      text(ESC_KEY(kafka.key_file), "Private key of kafka.certificate_file. Empty: that file has the key."));
  keys.push_back(text(ESC_KEY(kafka.key_password_file), "Like tls.key_password_file, for kafka.listen."));
  keys.push_back(text(ESC_KEY(kafka.client_ca_file),
                      "Client CAs that kafka.listen trusts instead of those in tls.client_ca_file."));
  keys.push_back(text(ESC_KEY(kafka.client_ca_password_file),
                      "Like tls.client_ca_password_file, for kafka.client_ca_file."));
  keys.push_back(
      text(ESC_KEY(kafka.principal_from), "Replaces tls.principal_from for kafka.listen, unless empty."));
  keys.push_back(
      text(ESC_KEY(kafka.principal_rules), "Replaces tls.principal_rules for kafka.listen, unless empty."));
}

void add_admin_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(admin_key());
  keys.push_back(
      number(ESC_KEY(admin.tls), KeyKind::boolean, 0, 1, "Serve HTTPS instead of HTTP on admin.listen."));
  keys.push_back(text(ESC_KEY(admin.certificate_file),
                      "Certificate of admin.listen, in the formats of tls.certificate_file. Empty: the "
                      "certificate and key of [tls]."));
  keys.push_back(
      text(ESC_KEY(admin.key_file), "Private key of admin.certificate_file. Empty: that file has the key."));
  keys.push_back(text(ESC_KEY(admin.key_password_file), "Like tls.key_password_file, for admin.listen."));
}

void add_node_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      text(ESC_KEY(profile), "Tuning profile: laptop, ci, throughput, latency, or a path to a file."));
  keys.push_back(text(ESC_KEY(data_dir), "Data directory of this node."));
  keys.push_back(text(
      ESC_KEY(wal_dir),
      "Directory of the write-ahead logs (WAL), for a separate disk. If empty, the node uses data_dir."));
  keys.push_back(number(ESC_KEY(allow_volatile_storage), KeyKind::boolean, 0, 1,
                        "Allow data_dir and wal_dir on a tmpfs, a ramfs or the overlayfs of a container. "
                        "Acknowledged records are then lost at a reboot, or with the container."));
  keys.push_back(
      number("raft_groups", ESC_FIELD(groups), KeyKind::count, 0, 256,
             "Number of Raft groups in a new cluster. Use the same value on all nodes. With 0, a single node "
             "gets one per data core. A cluster gets 3 or, if all nodes have more data cores, one per data "
             "core of the smallest node, up to 12 and rounded up to a multiple of the nodes. To increase the "
             "number later, run esctl cluster raft-groups."));
  keys.push_back(number(ESC_KEY(node.id), KeyKind::count, 1, kInt32Max, "Unique id of this node."));
  keys.push_back(text(ESC_KEY(node.name),
                      "Name in the server log's ready message. If empty, the node uses the host name."));
  keys.push_back(text(ESC_KEY(node.rack),
                      "Rack or availability zone, like Kafka's broker.rack. Consumers with the same "
                      "client.rack fetch from this node. If empty, the node keeps its recorded rack."));
  keys.push_back(text(ESC_KEY(node.cluster_id),
                      "Expected cluster id. A single node rejects a data directory that is empty or has a "
                      "different id. If empty, the node accepts the stored id."));
  keys.push_back(duration(ESC_KEY(node.latency_budget_us), kMicrosecond, 0, 60'000'000,
                          "Time inside this node that 99 % of its produce requests should not exceed. The "
                          "node only monitors this budget. 0 means no budget."));
}

void add_cluster_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(text(ESC_KEY(cluster.id),
                      "Name of the cluster. Use the same value on all nodes. For a single node, leave all "
                      "keys of [cluster] empty."));
  keys.push_back(secret(text(ESC_KEY(cluster.secret),
                             "Secret of at least 16 characters with which the nodes authenticate each other. "
                             "It is never printed.")));
  keys.push_back(
      text(ESC_KEY(cluster.secret_file), "File with the cluster secret, instead of cluster.secret."));
  keys.push_back(text(ESC_KEY(cluster.previous_secret_file),
                      "File with the previous cluster secret, which the node also accepts during a rotation. "
                      "Remove this key when all nodes have the new secret."));
  keys.push_back(nodes_key());
  keys.push_back(number(ESC_KEY(cluster.join), KeyKind::boolean, 0, 1,
                        "Join an existing cluster (see esctl node add) and never bootstrap a new one. The "
                        "key has no effect after the node has joined."));
  keys.push_back(listen_key());
  keys.push_back(address_key(
      ESC_KEY(kafka.advertise),
      "Address advertised to clients of kafka.listen. If empty, the node advertises kafka.listen."));
  add_first_listener_keys(keys);
  keys.push_back(listeners_key());
  keys.push_back(
      choice(ESC_KEY(kafka.authorization), kAuthorizationChoices,
             "ACL authorization on this node. With observe, the node only logs the requests that ACLs would "
             "deny. The stricter of this value and the dynamic setting kafka.authorization applies."));
  keys.push_back(text(ESC_KEY(kafka.administrators),
                      "User groups whose members are administrators, separated by semicolons: "
                      "Group:ops;Group:sre. Use the same value on all nodes."));
  add_tls_keys(keys);
  add_login_keys(keys);
  keys.push_back(address_key(ESC_KEY(peer.listen),
                             "Listen address for other nodes, behind NAT or a proxy. If empty, the node "
                             "listens on its peer address in cluster.nodes."));
  keys.push_back(choice(ESC_KEY(peer.tls), kPolicyChoices,
                        "TLS between the nodes, based on the cluster secret. With prefer, the node uses TLS "
                        "if the other node supports it. With require, it rejects unencrypted connections. "
                        "Set prefer on all nodes first, then require."));
  add_admin_keys(keys);
}

void add_http_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(http.allow_read), KeyKind::boolean, 0, 1,
                        "Allow clients of admin.listen to open the console and to read "
                        "topics, records and consumer groups. A loopback address implies this key."));
  keys.push_back(number(ESC_KEY(http.allow_changes), KeyKind::boolean, 0, 1,
                        "Also allow clients of admin.listen to produce records, create and delete "
                        "topics, and reset consumer group offsets. A loopback address implies this key."));
  keys.push_back(number(ESC_KEY(http.allow_metrics), KeyKind::boolean, 0, 1,
                        "Allow unauthenticated access to /metrics even when HTTP requires authentication, as "
                        "it does if kafka.require_authentication is true or kafka.authorization is on."));
  keys.push_back(text(ESC_KEY(http.host_names),
                      "Additional host names that browsers may use for this node, such as the name of a "
                      "proxy, separated by commas. IP addresses, the machine's host name and this node's "
                      "names in cluster.nodes are always accepted."));
  keys.push_back(duration(ESC_KEY(http.consumer_idle_ms), kMillisecond, 1'000, 86'400'000,
                          "Idle time after which the node closes a REST API consumer, without committing the "
                          "records that it received last."));
}

void add_topic_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(topics.auto_create), KeyKind::boolean, 0, 1,
                        "Create a topic automatically when a client first uses it."));
  keys.push_back(number(ESC_KEY(topics.default_partitions), KeyKind::count, 1, 10'000,
                        "Default number of partitions of a new topic."));
  keys.push_back(
      number(ESC_KEY(topics.default_replication_factor), KeyKind::count, 0, 5,
             "Number of replicas of each partition: 3 or 5. With the value 0, every node has every "
             "partition. The cluster stores the value once all nodes have the same one. To change it later, "
             "run esctl balance --replicas."));
  keys.push_back(
      unlimited(duration(ESC_KEY(topics.retention_ms), kMillisecond, 1'000,
                         std::numeric_limits<std::int64_t>::max() / kMillisecond,
                         "Default retention time. The node deletes older records in whole segments.")));
  keys.push_back(unlimited(number(ESC_KEY(topics.retention_bytes), KeyKind::size, 1 * kMi, 1024 * kTi,
                                  "Default retention size of a partition. The node deletes the oldest "
                                  "segments while the partition is larger.")));
  keys.push_back(number(ESC_KEY(topics.segment_bytes), KeyKind::size, 1 * kMi, 1 * kGi,
                        "Size at which a partition log rolls to a new segment."));
  keys.push_back(number(ESC_KEY(topics.max_message_bytes), KeyKind::size, 1 * kKi, 64 * kMi,
                        "Maximum size of a record batch, after any compression by the producer."));
}

void add_core_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      number(ESC_KEY(tuning.cores), KeyKind::count, 0, topo::kCoresMax,
             "Number of data cores (worker threads). With 0, the node chooses it; see escd --print-plan."));
  keys.push_back(choice(ESC_KEY(tuning.pin), kPolicyChoices,
                        "Pin each data core to its own CPU. If there are too few CPUs, the node runs "
                        "unpinned (prefer) or fails to start (require)."));
  keys.push_back(choice(ESC_KEY(tuning.idle), kIdleChoices,
                        "Behavior of an idle data core. It sleeps immediately (park), polls for idle_spin_us "
                        "and then sleeps (adaptive), or polls continuously (spin)."));
  keys.push_back(duration(ESC_KEY(tuning.idle_spin_us), kMicrosecond, 0, 100'000,
                          "Polling time before a data core sleeps, if tuning.idle is adaptive."));
  keys.push_back(choice(ESC_KEY(tuning.io_backend), kIoChoices,
                        "Kernel interface for I/O. If io_uring is unavailable, the node falls back to epoll "
                        "and a thread pool (auto) or fails to start (io_uring)."));
  keys.push_back(cpu_list(ESC_KEY(tuning.cpu_list),
                          "CPUs of the data cores, such as \"2-5\". If empty, the node chooses them."));
  keys.push_back(cpu_list(ESC_KEY(tuning.housekeeping_cpu_list),
                          "CPUs of all threads other than the data cores. If empty, the node chooses them."));
  keys.push_back(
      duration(ESC_KEY(tuning.retention_check_interval_ms), kMillisecond, 100, 3'600'000,
               "Interval at which retention and compaction check for segments to delete or rewrite."));
}

void add_memory_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(tuning.memory.budget_bytes), KeyKind::size, 8 * kMi, 1 * kTi,
                        "Memory budget of one data core, reserved at startup. The sum of frame_arena_bytes, "
                        "the receive buffers, request_bytes and fetch_bytes must not exceed it."));
  keys.push_back(number(
      ESC_KEY(tuning.memory.frame_arena_bytes), KeyKind::size, 2 * kMi, 512 * kGi,
      "Memory per data core for WAL frames that are being written, replicated, or kept in the tail cache."));
  keys.push_back(number(ESC_KEY(tuning.memory.receive_buffer_bytes), KeyKind::size, 4 * kKi, 1 * kMi,
                        "Size of one receive buffer. Smaller buffers use more CPU time per byte."));
  keys.push_back(number(
      ESC_KEY(tuning.memory.receive_buffer_count), KeyKind::count, 8, 32'768,
      "Number of receive buffers that the connections of a data core share. It must be a power of two."));
  keys.push_back(
      number(ESC_KEY(tuning.memory.request_bytes), KeyKind::size, 1 * kMi, 512 * kGi,
             "Memory per data core for requests that span receive buffers or wait for their commit."));
  keys.push_back(
      number(ESC_KEY(tuning.memory.fetch_bytes), KeyKind::size, 1 * kMi, 512 * kGi,
             "Memory per data core for responses that are being built or sent. One response uses at most a "
             "quarter of the free part, so a larger value lets lagging consumers read more per fetch."));
}

void add_log_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      number("tuning.batch.records_max", ESC_FIELD(tuning.batch.events_max), KeyKind::count, 1, 1'000'000,
             "Number of pending records at which a Raft group stops batching and writes a WAL frame."));
  keys.push_back(duration(ESC_KEY(tuning.batch.delay_us), kMicrosecond, 0, 1'000'000,
                          "Maximum time for which a Raft group batches records while the disk is busy. If "
                          "the disk is idle, it writes immediately."));
  keys.push_back(number(ESC_KEY(tuning.batch.frame_bytes_max), KeyKind::size, 64 * kKi, 128 * kMi,
                        "Maximum size of a WAL frame, including headers. It must be a multiple of 4KiB."));
  keys.push_back(number(ESC_KEY(tuning.wal.segment_bytes), KeyKind::size, 1 * kMi, wal::kSegmentBytesMax,
                        "Size of a WAL segment file, which the node fills with zeros in advance. It must be "
                        "a multiple of 4KiB."));
  keys.push_back(
      number(ESC_KEY(tuning.wal.spare_segments), KeyKind::count, 1, wal::kSpareSegmentsMax,
             "Number of preallocated WAL segments per Raft group, in addition to the active segment."));
  keys.push_back(
      number(ESC_KEY(tuning.wal.bytes_max), KeyKind::size, 4 * kMi, 1 * kTi,
             "Maximum WAL size per Raft group. Above this size, producers wait for a checkpoint."));
  keys.push_back(number(ESC_KEY(tuning.wal.depth), KeyKind::count, 1, 8,
                        "Maximum number of concurrent WAL writes per Raft group."));
  keys.push_back(duration(
      ESC_KEY(tuning.wal.idle_watermark_delay_ms), kMillisecond, 5, 200,
      "Idle time after which a Raft group spends an extra flush to mark its last WAL write as complete. A "
      "value above the time between records saves that flush. If the node crashes within this time and the "
      "write is also corrupted, the node discards it without reporting corruption. If another replica "
      "also lacks the write, acknowledged records can be lost. Votes, and Raft groups with fewer than three "
      "voters, always use 5ms."));
  keys.push_back(duration(
      ESC_KEY(tuning.checkpoint.interval_ms), kMillisecond, 100, 3'600'000,
      "Time between checkpoints of a Raft group whose state has changed. While hundreds of its partitions "
      "receive records, the Raft group extends this time up to tenfold, but not beyond 30 seconds."));
  keys.push_back(
      number(ESC_KEY(tuning.checkpoint.bytes), KeyKind::size, 1 * kMi, 1 * kTi,
             "Amount of data that a Raft group applies before it starts the next checkpoint. While hundreds "
             "of its partitions receive records, the amount can grow to half of tuning.wal.bytes_max."));
  keys.push_back(number(
      ESC_KEY(tuning.segments.direct_bytes_max), KeyKind::size, 16 * kKi, 16 * kMi,
      "Largest write to a partition's segment file that uses O_DIRECT. A large value saves CPU time on a "
      "fast disk, but lowers throughput on a slow disk. The buffer pool of each data core has about twice "
      "this size, and at least 2 MiB."));
  keys.push_back(number(ESC_KEY(tuning.compaction.bytes_per_second), KeyKind::size, 64 * kKi, 1 * kTi,
                        "Compaction rate limit per Raft group, which protects client latency. It counts "
                        "bytes read, written and decompressed."));
  keys.push_back(number(ESC_KEY(tuning.compaction.memory_bytes), KeyKind::size, 64 * kKi, 16 * kGi,
                        "Memory per data core for record keys during compaction, at 32 bytes per key. If the "
                        "keys do not fit, compaction makes several passes."));
  keys.push_back(number(ESC_KEY(tuning.copy.bytes_per_second), KeyKind::size, kMi, kTi,
                        "Rate at which this node copies a replica to a node that is new or far behind. The "
                        "node adds the Raft group's write rate, and sends one copy at a time."));
}

void add_net_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(choice(ESC_KEY(tuning.net.zero_copy_send), kOffOrAuto,
                        "With auto, the node uses zero-copy for large sends to nearby nodes. A connection "
                        "returns to ordinary sends if the kernel reports that it copied the data."));
  keys.push_back(choice(ESC_KEY(tuning.net.busy_poll), kOffOrAuto,
                        "With auto, data cores that spin (see tuning.idle) also busy-poll the network card. "
                        "This requires Linux 6.11 or newer."));
  keys.push_back(choice(ESC_KEY(tuning.net.datagram_path), kDatagramPorts,
                        "Send small replication messages as datagrams, with TCP as the fallback. The value "
                        "udp uses kernel sockets; xdp (AF_XDP) and dpdk bypass the kernel's network stack. "
                        "If the datagram path is unavailable, the node logs the cause and uses only TCP."));
  keys.push_back(text(ESC_KEY(tuning.net.datagram_device),
                      "Network interface of the datagram path. With dpdk, it can also be a PCI address. If "
                      "empty, the node uses the interface that has the address of the datagram path."));
  keys.push_back(
      text(ESC_KEY(tuning.net.datagram_address),
           "IPv4 address of the datagram path. If empty, the node uses the address of datagram_device, or "
           "else its peer address. With dpdk, the address must not be assigned to a kernel interface."));
  keys.push_back(number(ESC_KEY(tuning.net.datagram_port), KeyKind::count, 0, 65'536 - topo::kCoresMax,
                        "UDP port of the first data core. The other data cores use the following ports. With "
                        "udp, the value 0 selects free ports."));
  keys.push_back(number(ESC_KEY(tuning.net.datagram_zero_copy), KeyKind::boolean, 0, 1,
                        "Use the zero-copy mode of AF_XDP if datagram_path is xdp. Test it with your network "
                        "driver before you use it in production."));
}

void add_raft_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(duration(ESC_KEY(tuning.raft.heartbeat_ms), kMillisecond, 5, 10'000,
                          "Interval at which an idle Raft leader sends heartbeats."));
  keys.push_back(
      duration(ESC_KEY(tuning.raft.election_min_ms), kMillisecond, 20, 60'000,
               "Minimum time without a message from the leader before a follower starts an election."));
  keys.push_back(duration(
      ESC_KEY(tuning.raft.election_max_ms), kMillisecond, 30, 120'000,
      "Maximum election timeout. Each timeout is chosen at random between election_min_ms and this value."));
  keys.push_back(duration(ESC_KEY(tuning.raft.disk_stall_ms), kMillisecond, 0, 600'000,
                          "Time without disk progress after which a leader transfers leadership. The value 0 "
                          "disables the transfer."));
}

void add_consumer_group_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      duration(ESC_KEY(tuning.consumer_groups.initial_rebalance_delay_ms), kMillisecond, 0, 300'000,
               "Delay of an empty consumer group's first rebalance, so that more members can join."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.session_timeout_min_ms), kMillisecond, 1, 1'800'000,
                          "Minimum session timeout that a consumer may request."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.session_timeout_max_ms), kMillisecond, 1'000,
                          86'400'000, "Maximum session timeout that a consumer may request."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.heartbeat_interval_ms), kMillisecond, 10, 60'000,
                          "Heartbeat interval of consumers that use group.protocol=consumer."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.session_timeout_ms), kMillisecond, 1'000, 86'400'000,
                          "Session timeout of consumers that use group.protocol=consumer."));
  keys.push_back(number(ESC_KEY(tuning.consumer_groups.members_max), KeyKind::count, 1, 100'000,
                        "Maximum number of members in a consumer group."));
  keys.push_back(number(ESC_KEY(tuning.consumer_groups.groups_max), KeyKind::count, 1, 1'000'000,
                        "Maximum number of consumer groups that one Raft group coordinates."));
  keys.push_back(number(ESC_KEY(tuning.consumer_groups.state_bytes_max), KeyKind::size, 1 * kMi, 128 * kMi,
                        "Memory limit per Raft group for consumer group members and offsets. Above it, the "
                        "coordinator rejects offset commits."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.offsets_retention_ms), kMillisecond, 1'000,
                          std::numeric_limits<std::int64_t>::max() / kMillisecond,
                          "Retention time of committed offsets after a consumer group becomes empty."));
}

void add_transaction_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(duration(ESC_KEY(tuning.transactions.timeout_max_ms), kMillisecond, 1'000,
                          std::numeric_limits<std::int32_t>::max(),
                          "Maximum transaction.timeout.ms that a producer may request."));
  keys.push_back(duration(ESC_KEY(tuning.transactions.id_expiration_ms), kMillisecond, 1'000,
                          std::numeric_limits<std::int64_t>::max() / kMillisecond,
                          "Time after which an unused transactional id expires."));
  keys.push_back(number(ESC_KEY(tuning.transactions.state_bytes_max), KeyKind::size, 64 * kKi, 64 * kMi,
                        "Memory limit per Raft group for transactional ids. Above it, the coordinator evicts "
                        "idle ids, oldest first."));
}

void add_limit_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(tuning.limits.connections_max), KeyKind::count, 1, 1'000'000,
                        "Maximum number of connections per data core, including connections to other nodes. "
                        "The node closes further connections immediately."));
  keys.push_back(number(ESC_KEY(tuning.limits.request_bytes_max), KeyKind::size, 16 * kKi, 128 * kMi,
                        "Maximum size of a request other than Produce. The node closes a connection that "
                        "sends a larger request."));
  keys.push_back(number(ESC_KEY(tuning.limits.connection_requests_max), KeyKind::count, 1, 65'536,
                        "Number of in-flight requests at which the node pauses reading from a connection."));
  keys.push_back(
      number(ESC_KEY(tuning.limits.connection_bytes_max), KeyKind::size, 16 * kKi, 1 * kGi,
             "Total size of in-flight requests at which the node pauses reading from a connection."));
  keys.push_back(
      unlimited(duration(ESC_KEY(tuning.limits.connection_idle_ms), kMillisecond, 1'000, 31'536'000'000,
                         "Time after which the node closes an idle client connection. A connection that "
                         "waits for a response is not idle.")));
  keys.push_back(number(ESC_KEY(tuning.limits.fetch_session_bytes), KeyKind::size, 0, 1 * kTi,
                        "Memory per data core for incremental fetch sessions, about 120 bytes per partition. "
                        "Consumers whose sessions do not fit send full fetch requests."));
  keys.push_back(number(ESC_KEY(tuning.limits.topics_max), KeyKind::count, 1, 1'000'000,
                        "Maximum number of topics in the cluster."));
  keys.push_back(number(ESC_KEY(tuning.limits.partitions_max), KeyKind::count, 1, 1'000'000,
                        "Maximum number of partitions across all topics."));
  keys.push_back(
      choice(ESC_KEY(log.level), kLevelChoices, "Minimum severity of the messages in the server log."));
  keys.push_back(choice(ESC_KEY(log.format), kFormatChoices, "Format of the server log."));
}

#undef ESC_KEY
#undef ESC_FIELD

std::vector<ConfigKey> make_keys() {
  std::vector<ConfigKey> keys;
  add_node_keys(keys);
  add_cluster_keys(keys);
  add_http_keys(keys);
  add_topic_keys(keys);
  add_core_keys(keys);
  add_memory_keys(keys);
  add_log_keys(keys);
  add_net_keys(keys);
  add_raft_keys(keys);
  add_consumer_group_keys(keys);
  add_transaction_keys(keys);
  add_limit_keys(keys);
  return keys;
}

}  // namespace

std::span<const ConfigKey> config_keys() {
  static const std::vector<ConfigKey> keys = make_keys();  // constant after construction
  return keys;
}

}  // namespace esc::app
