// The rows of the table, and what is generic about a row.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "config_key.h"
#include "config_listeners.h"
#include "config_oauth.h"
#include "esc/base/assert.h"
#include "esc/base/moment.h"
#include "esc/base/saved_text.h"
#include "esc/wal/log.h"

namespace esc::app {
namespace {

constexpr std::array<std::string_view, 3> kPolicyChoices = {"off", "prefer", "require"};
constexpr std::array<std::string_view, 3> kIdleChoices = {"park", "adaptive", "spin"};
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
                    "Address clients connect to; port 0 takes any free port. In a cluster, unless set: "
                    "this node's own in cluster.nodes."};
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

ConfigKey advertise_key() {
  ConfigKey key{.path = "kafka.advertise",
                .kind = KeyKind::address,
                .meaning = "Address clients are told to use; empty: the one in kafka.listen."};
  key.get_text = [](const Config& config) {
    return config.kafka.advertise ? to_string(*config.kafka.advertise) : std::string();
  };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    config.kafka.advertise.reset();
    if (value.empty()) return {};
    auto address = parse_host_port(value);
    if (!address) return std::unexpected(address.error());
    if (address->port == 0) return fail(Errc::invalid_argument, "clients cannot connect to port 0");
    config.kafka.advertise = *address;
    return {};
  };
  return key;
}

ConfigKey peer_listen_key() {
  ConfigKey key{.path = "peer.listen",
                .kind = KeyKind::address,
                .meaning =
                    "Address on which this node accepts the other nodes, if NAT or a proxy forwards its peer "
                    "address in cluster.nodes to it; empty: that peer address."};
  key.get_text = [](const Config& config) {
    return config.peer.listen ? to_string(*config.peer.listen) : std::string();
  };
  key.set_text = [](Config& config, std::string_view value) -> Status {
    config.peer.listen.reset();
    if (value.empty()) return {};
    auto address = parse_host_port(value);
    if (!address) return std::unexpected(address.error());
    if (address->port == 0) return fail(Errc::invalid_argument, "the other nodes cannot connect to port 0");
    config.peer.listen = *address;
    return {};
  };
  return key;
}

ConfigKey admin_key() {
  ConfigKey key{.path = "admin.listen",
                .kind = KeyKind::address,
                .meaning =
                    "Address of the console, the REST API and the pages /metrics, /livez and /readyz; port 0 "
                    "takes any free port, and so does the default when its port is taken; empty: no HTTP. On "
                    "another address than loopback only these pages are open, to whoever reaches it, "
                    "until http.allow_read says otherwise."};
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
  ConfigKey key{
      .path = "cluster.nodes",
      .kind = KeyKind::node_list,
      .meaning =
          "All nodes of the cluster, this one too; the same list on every node. Once esctl node has changed "
          "the nodes, what the cluster remembers counts instead."};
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
          "More addresses for clients, such as one with TLS. Who comes by one of them is told where the "
          "nodes are by its advertise: the address of this node, or in a cluster a table with that of each, "
          "{ 1 = \"HOST:PORT\", 2 = ... }. With login = true they have to log in. certificates = \"accept\" "
          "takes a certificate of the client as its login, \"require\" nobody without one. An entry can also "
          "have "
          "mechanisms, certificate_file, key_file, key_password_file, client_ca_file, "
          "client_ca_password_file, "
          "principal_from and principal_rules, which mean the same as those keys of [kafka]. On the command "
          "line, each of them is /KEY=\"VALUE\"."};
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

// Name and field of a key are the same words, so neither can drift.
#define ESC_KEY(field) #field, [](Config& c) -> auto& { return c.field; }

void add_login_keys(std::vector<ConfigKey>& keys) {
  add_issuer_keys(keys);
  keys.push_back(duration(ESC_KEY(oauth.session_ms), kMillisecond, 1000, 12 * 3'600'000,
                          "Lifetime of a console session after single sign-on. Changes to the user at the "
                          "issuer apply at the next login."));
  keys.push_back(
      number(ESC_KEY(audit.log), KeyKind::boolean, 0, 1,
             "The log says who did what, from where: logins, refusals, changes of users, rules, settings "
             "and topics; whatever log.level is."));
  keys.push_back(
      number(ESC_KEY(audit.topic), KeyKind::boolean, 0, 1,
             "The same goes into the topic __audit, which clients may read and only nodes write. It turns "
             "audit.log on. Set it on each node."));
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
  keys.push_back(text(
      ESC_KEY(tls.principal_rules),
      "Which user the certificate of a client stands for, as Kafka's ssl.principal.mapping.rules say it: "
      "RULE:^CN=([^,]+),.*$/$1/L, DEFAULT. The first rule counts whose expression fits the whole subject; "
      "DEFAULT is the subject as it is, and so is an empty text. Who fits none is refused."));
  keys.push_back(choice(ESC_KEY(tls.min_version), kTlsVersionChoices,
                        "Oldest TLS version that the Kafka listeners and HTTP accept."));
}

void add_first_listener_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(kafka.tls), KeyKind::boolean, 0, 1,
                        "Clients of kafka.listen use TLS. The nodes authenticate each other there by the "
                        "cluster's secret."));
  keys.push_back(number(ESC_KEY(kafka.login), KeyKind::boolean, 0, 1,
                        "Clients of kafka.listen have to log in, as users that esctl user creates."));
  keys.push_back(
      text(ESC_KEY(kafka.mechanisms),
           "SASL mechanisms that kafka.listen offers, as an array or separated by commas: "
           "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER; or none. Empty: both SCRAM mechanisms, "
           "and with TLS or on loopback also PLAIN and, if [oauth] is set, OAUTHBEARER."));
  keys.push_back(
      choice(ESC_KEY(kafka.certificates), kCertificatePolicies,
             "Client certificates on kafka.listen. accept: a certificate authenticates the client; "
             "require: the node also rejects clients without one, and HTTP needs a login."));
  keys.push_back(text(ESC_KEY(kafka.certificate_file),
                      "Certificate of kafka.listen, in the formats of tls.certificate_file. Empty: the "
                      "certificate and key of [tls]."));
  keys.push_back(
      text(ESC_KEY(kafka.key_file), "Private key of kafka.certificate_file. Empty: that file has the key."));
  keys.push_back(
      text(ESC_KEY(kafka.key_password_file), "File whose first line is the password of that key."));
  keys.push_back(text(ESC_KEY(kafka.client_ca_file),
                      "Client CAs that kafka.listen trusts instead of those in tls.client_ca_file."));
  keys.push_back(
      text(ESC_KEY(kafka.client_ca_password_file),
           "File whose first line is the password of a PKCS#12 trust store in kafka.client_ca_file."));
  keys.push_back(
      text(ESC_KEY(kafka.principal_from), "Replaces tls.principal_from for kafka.listen, unless empty."));
  keys.push_back(
      text(ESC_KEY(kafka.principal_rules), "Replaces tls.principal_rules for kafka.listen, unless empty."));
}

void add_admin_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(admin_key());
  keys.push_back(number(ESC_KEY(admin.tls), KeyKind::boolean, 0, 1,
                        "What admin.listen serves is encrypted: its addresses begin with https."));
  keys.push_back(text(ESC_KEY(admin.certificate_file),
                      "Certificate of admin.listen, in the formats of tls.certificate_file. Empty: the "
                      "certificate and key of [tls]."));
  keys.push_back(
      text(ESC_KEY(admin.key_file), "Private key of admin.certificate_file. Empty: that file has the key."));
  keys.push_back(
      text(ESC_KEY(admin.key_password_file), "File whose first line is the password of that key."));
}

void add_node_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      text(ESC_KEY(profile), "Tuning profile: laptop, ci, throughput, latency, or a path to a file."));
  keys.push_back(text(ESC_KEY(data_dir), "Directory of everything this node stores."));
  keys.push_back(
      text(ESC_KEY(wal_dir), "Directory of the write-ahead logs, if on another disk; empty: data_dir."));
  keys.push_back(number(
      ESC_KEY(groups), KeyKind::count, 0, 256,
      "Raft groups of a new cluster, equal on all nodes; 0: 3, and of a single node one per "
      "data core. A node that comes later takes the cluster's number, which esctl cluster groups raises."));
  keys.push_back(
      number(ESC_KEY(node.id), KeyKind::count, 1, kInt32Max, "Number of this node, unique in the cluster."));
  keys.push_back(text(ESC_KEY(node.name), "Name of this node in the log line ready; empty: the host name."));
  keys.push_back(text(ESC_KEY(node.cluster_id),
                      "Refuse data directories of other clusters; empty: take what is there."));
  keys.push_back(
      text(ESC_KEY(cluster.id),
           "Name of the cluster, equal on all nodes; empty, like all of [cluster]: a single node."));
  keys.push_back(secret(text(ESC_KEY(cluster.secret),
                             "At least 16 characters by which nodes know each other. Never printed.")));
  keys.push_back(
      text(ESC_KEY(cluster.secret_file), "File that holds the secret, instead of cluster.secret."));
  keys.push_back(
      text(ESC_KEY(cluster.previous_secret_file),
           "File that holds the secret of before, which is accepted, too: so the secret is changed "
           "node by node. Remove the key when all nodes have the new one."));
  keys.push_back(nodes_key());
  keys.push_back(
      number(ESC_KEY(cluster.join), KeyKind::boolean, 0, 1,
             "This node joins a cluster that exists (esctl node add) and never founds one. Without effect "
             "once it has."));
  keys.push_back(listen_key());
  keys.push_back(advertise_key());
  add_first_listener_keys(keys);
  keys.push_back(listeners_key());
  keys.push_back(choice(ESC_KEY(kafka.rights), kAuthorizationChoices,
                        "Authorization by ACLs on this node. observe only logs what would be denied. The "
                        "stricter of this value and the dynamic setting kafka.rights applies."));
  keys.push_back(text(ESC_KEY(kafka.administrators),
                      "User groups whose members are administrators, separated by semicolons: "
                      "Group:ops;Group:sre. Use the same value on all nodes."));
  add_tls_keys(keys);
  add_login_keys(keys);
  keys.push_back(peer_listen_key());
  keys.push_back(
      choice(ESC_KEY(peer.tls), kPolicyChoices,
             "Encryption between the nodes of a cluster, by its secret. prefer: where the other node can; "
             "require: no link without. Set prefer on all nodes first, then require."));
  add_admin_keys(keys);
  keys.push_back(
      number(ESC_KEY(http.allow_read), KeyKind::boolean, 0, 1,
             "Everybody who reaches admin.listen may read: topics, events, groups, the console. Without "
             "effect on a loopback address, where that is so."));
  keys.push_back(
      number(ESC_KEY(http.allow_changes), KeyKind::boolean, 0, 1,
             "Everybody who reaches admin.listen may also send events, create and delete topics, reset "
             "groups. Without effect on a loopback address, where that is so."));
  keys.push_back(
      number(ESC_KEY(http.allow_metrics), KeyKind::boolean, 0, 1,
             "Everybody who reaches admin.listen may read /metrics where HTTP needs a login otherwise: with "
             "kafka.login = true, and while kafka.rights is on."));
  keys.push_back(
      text(ESC_KEY(http.host_names),
           "More names by which browsers may call this node, comma-separated, such as that of a proxy. "
           "Addresses, the host's name and those in cluster.nodes need no mention."));
  keys.push_back(duration(ESC_KEY(http.consumer_idle_ms), kMillisecond, 1'000, 86'400'000,
                          "A consumer of the REST API that nobody asks for so long is given up. What it got "
                          "last counts as not done."));
}

void add_topic_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(topics.auto_create), KeyKind::boolean, 0, 1,
                        "Create a topic when a client first names it."));
  keys.push_back(number(ESC_KEY(topics.default_partitions), KeyKind::count, 1, 10'000,
                        "Partitions of a topic created without a count."));
  keys.push_back(unlimited(duration(ESC_KEY(topics.retention_ms), kMillisecond, 1'000,
                                    std::numeric_limits<std::int64_t>::max() / kMillisecond,
                                    "Records older than this are dropped, segment by segment.")));
  keys.push_back(unlimited(number(ESC_KEY(topics.retention_bytes), KeyKind::size, 1 * kMi, 1024 * kTi,
                                  "Oldest segments are dropped while a partition is larger than this.")));
  keys.push_back(
      number(ESC_KEY(topics.segment_bytes), KeyKind::size, 1 * kMi, 1 * kGi,
             "A partition's segment file is closed at this size; retention works on whole segments."));
  keys.push_back(number(ESC_KEY(topics.max_message_bytes), KeyKind::size, 1 * kKi, 64 * kMi,
                        "Largest record batch as it arrives, that is, compressed."));
}

void add_core_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      number(ESC_KEY(tuning.cores), KeyKind::count, 0, topo::kCoresMax,
             "Data cores, one pinned thread each; 0: let the planner decide (escd --print-plan)."));
  keys.push_back(choice(ESC_KEY(tuning.pin), kPolicyChoices,
                        "One CPU per data core: never, when there are enough, or refuse to start."));
  keys.push_back(choice(ESC_KEY(tuning.idle), kIdleChoices,
                        "A core without work sleeps at once, polls for a while first, or polls for ever."));
  keys.push_back(duration(ESC_KEY(tuning.idle_spin_us), kMicrosecond, 0, 100'000,
                          "How long an adaptive core polls before it sleeps."));
  keys.push_back(
      cpu_list(ESC_KEY(tuning.cpu_list), "CPUs of the data cores, such as \"2-5\"; empty: chosen."));
  keys.push_back(cpu_list(ESC_KEY(tuning.housekeeping_cpu_list), "CPUs of everything else; empty: chosen."));
  keys.push_back(duration(ESC_KEY(tuning.retention_check_interval_ms), kMillisecond, 100, 3'600'000,
                          "How often retention and compaction look for segments to drop or to rewrite."));
}

void add_memory_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(tuning.memory.budget_bytes), KeyKind::size, 8 * kMi, 1 * kTi,
                        "Memory of one data core, reserved at start; the four parts below must fit."));
  keys.push_back(number(ESC_KEY(tuning.memory.frame_arena_bytes), KeyKind::size, 2 * kMi, 512 * kGi,
                        "Log frames being written, sent to followers, or read at the tail."));
  keys.push_back(number(ESC_KEY(tuning.memory.receive_buffer_bytes), KeyKind::size, 4 * kKi, 1 * kMi,
                        "One receive buffer; small ones cost CPU per byte."));
  keys.push_back(number(ESC_KEY(tuning.memory.receive_buffer_count), KeyKind::count, 8, 32'768,
                        "Receive buffers, shared by all connections of a core; a power of two."));
  keys.push_back(number(ESC_KEY(tuning.memory.request_bytes), KeyKind::size, 1 * kMi, 512 * kGi,
                        "Requests that span buffers or wait for their commit."));
  keys.push_back(number(ESC_KEY(tuning.memory.fetch_bytes), KeyKind::size, 1 * kMi, 512 * kGi,
                        "Responses being built or sent. One has up to a quarter of what is free: more of it "
                        "lets consumers that have fallen behind read more at once."));
}

void add_log_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(number(ESC_KEY(tuning.batch.events_max), KeyKind::count, 1, 1'000'000,
                        "This many events end the wait for more before a write."));
  keys.push_back(duration(ESC_KEY(tuning.batch.delay_us), kMicrosecond, 0, 1'000'000,
                          "Longest wait for more events while the disk is busy; an idle disk never waits."));
  keys.push_back(number(ESC_KEY(tuning.batch.frame_bytes_max), KeyKind::size, 64 * kKi, 128 * kMi,
                        "Largest log frame with its headers; a multiple of 4KiB."));
  keys.push_back(number(ESC_KEY(tuning.wal.segment_bytes), KeyKind::size, 1 * kMi, wal::kSegmentBytesMax,
                        "A write-ahead log file, zero-written in advance; a multiple of 4KiB."));
  keys.push_back(number(ESC_KEY(tuning.wal.spare_segments), KeyKind::count, 1, wal::kSpareSegmentsMax,
                        "Log files kept ready beyond the one in use, per group."));
  keys.push_back(number(ESC_KEY(tuning.wal.bytes_max), KeyKind::size, 4 * kMi, 1 * kTi,
                        "Above this, producers of a group wait for its checkpoint."));
  keys.push_back(number(ESC_KEY(tuning.wal.depth), KeyKind::count, 1, 8, "Log writes in flight, per group."));
  keys.push_back(duration(ESC_KEY(tuning.checkpoint.interval_ms), kMillisecond, 100, 3'600'000,
                          "Longest time between checkpoints of a group that has changed."));
  keys.push_back(number(ESC_KEY(tuning.checkpoint.bytes), KeyKind::size, 1 * kMi, 1 * kTi,
                        "A checkpoint starts when this much was applied since the last."));
  keys.push_back(
      number(ESC_KEY(tuning.compaction.bytes_per_second), KeyKind::size, 64 * kKi, 1 * kTi,
             "What compaction of a group reads, writes and unpacks, so that clients do not notice."));
  keys.push_back(
      number(ESC_KEY(tuning.compaction.memory_bytes), KeyKind::size, 64 * kKi, 16 * kGi,
             "Keys that compaction holds, 32 bytes each, while it runs; more take several passes."));
}

void add_net_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      choice(ESC_KEY(tuning.net.zero_copy_send), kOffOrAuto,
             "auto: large sends to near nodes straight from memory, until the kernel says that it copies."));
  keys.push_back(
      choice(ESC_KEY(tuning.net.busy_poll), kOffOrAuto,
             "auto: data cores that spin (tuning.idle) poll the network card, too, from Linux 6.11 on."));
  keys.push_back(
      choice(ESC_KEY(tuning.net.lane), kLanePorts,
             "Small messages to other nodes overtake TCP as datagrams: by the kernel's UDP, or past "
             "it by AF_XDP or DPDK. A node that cannot have it stays on TCP, and says why."));
  keys.push_back(
      text(ESC_KEY(tuning.net.lane_device),
           "Network interface of the lane; for dpdk also a PCI address. Empty: the one that has the "
           "lane's address."));
  keys.push_back(
      text(ESC_KEY(tuning.net.lane_address),
           "IPv4 address of the lane. Empty: that of lane_device, or else this node's peer address. "
           "dpdk needs one that the kernel does not have."));
  keys.push_back(number(ESC_KEY(tuning.net.lane_port), KeyKind::count, 0, 65'536 - topo::kCoresMax,
                        "UDP port of the first data core's lane; each further core has the next. 0, for udp: "
                        "any that are free."));
  keys.push_back(
      number(ESC_KEY(tuning.net.lane_zero_copy), KeyKind::boolean, 0, 1,
             "For xdp: the card reads and writes the lane's memory itself. Try it with your driver "
             "before you rely on it."));
}

void add_raft_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(duration(ESC_KEY(tuning.raft.heartbeat_ms), kMillisecond, 5, 10'000,
                          "How often a leader that has nothing to send says that it is there."));
  keys.push_back(duration(ESC_KEY(tuning.raft.election_min_ms), kMillisecond, 20, 60'000,
                          "A follower that hears nothing for this long, at least, starts an election."));
  keys.push_back(duration(ESC_KEY(tuning.raft.election_max_ms), kMillisecond, 30, 120'000,
                          "...and at most this long; each wait is drawn at random between the two."));
  keys.push_back(duration(ESC_KEY(tuning.raft.disk_stall_ms), kMillisecond, 0, 600'000,
                          "A leader whose disk makes no progress for this long hands over; 0: never."));
}

void add_consumer_group_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.initial_rebalance_delay_ms), kMillisecond, 0,
                          300'000, "How long the first member of an empty group waits for others."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.session_timeout_min_ms), kMillisecond, 1, 1'800'000,
                          "Shortest session timeout that a member may ask for."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.session_timeout_max_ms), kMillisecond, 1'000,
                          86'400'000, "Longest session timeout that a member may ask for."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.heartbeat_interval_ms), kMillisecond, 10, 60'000,
                          "How often consumers with group.protocol=consumer say that they are there."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.session_timeout_ms), kMillisecond, 1'000, 86'400'000,
                          "Such a consumer is given up when nothing is heard of it for this long."));
  keys.push_back(number(ESC_KEY(tuning.consumer_groups.members_max), KeyKind::count, 1, 100'000,
                        "Members of one consumer group."));
  keys.push_back(number(ESC_KEY(tuning.consumer_groups.groups_max), KeyKind::count, 1, 1'000'000,
                        "Consumer groups that one Raft group coordinates."));
  keys.push_back(number(ESC_KEY(tuning.consumer_groups.state_bytes_max), KeyKind::size, 1 * kMi, 128 * kMi,
                        "Memory for members and offsets, per Raft group; above it commits are refused."));
  keys.push_back(duration(ESC_KEY(tuning.consumer_groups.offsets_retention_ms), kMillisecond, 1'000,
                          std::numeric_limits<std::int64_t>::max() / kMillisecond,
                          "Offsets are kept for this long after their group's last member has gone."));
}

void add_transaction_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(duration(ESC_KEY(tuning.transactions.timeout_max_ms), kMillisecond, 1'000,
                          std::numeric_limits<std::int32_t>::max(),
                          "Longest transaction.timeout.ms that a producer may ask for."));
  keys.push_back(duration(ESC_KEY(tuning.transactions.id_expiration_ms), kMillisecond, 1'000,
                          std::numeric_limits<std::int64_t>::max() / kMillisecond,
                          "A transactional id is forgotten when it has not been used for this long."));
  keys.push_back(
      number(ESC_KEY(tuning.transactions.state_bytes_max), KeyKind::size, 64 * kKi, 64 * kMi,
             "Memory for transactional ids, per Raft group; above it the idle ones go, oldest first."));
}

void add_limit_keys(std::vector<ConfigKey>& keys) {
  keys.push_back(
      number(ESC_KEY(tuning.limits.connections_max), KeyKind::count, 1, 1'000'000,
             "Connections of each data core, those to other nodes included; more are closed at once."));
  keys.push_back(number(ESC_KEY(tuning.limits.request_bytes_max), KeyKind::size, 16 * kKi, 128 * kMi,
                        "Longest request, except those of producers; a longer one closes its connection."));
  keys.push_back(number(ESC_KEY(tuning.limits.connection_requests_max), KeyKind::count, 1, 65'536,
                        "Unanswered requests of one connection before it is no longer read."));
  keys.push_back(number(ESC_KEY(tuning.limits.connection_bytes_max), KeyKind::size, 16 * kKi, 1 * kGi,
                        "Bytes of unanswered requests of one connection before it is no longer read."));
  keys.push_back(
      unlimited(duration(ESC_KEY(tuning.limits.connection_idle_ms), kMillisecond, 1'000, 31'536'000'000,
                         "A client that sends nothing for this long is disconnected, unless it "
                         "waits for an answer.")));
  keys.push_back(
      number(ESC_KEY(tuning.limits.fetch_session_bytes), KeyKind::size, 0, 1 * kTi,
             "Memory of a data core for the partitions that consumers read, 56 bytes each, so that "
             "a fetch names only what changes; consumers beyond it name all of them."));
  keys.push_back(
      number(ESC_KEY(tuning.limits.topics_max), KeyKind::count, 1, 1'000'000, "Topics of the cluster."));
  keys.push_back(number(ESC_KEY(tuning.limits.partitions_max), KeyKind::count, 1, 1'000'000,
                        "Partitions over all topics."));
  keys.push_back(choice(ESC_KEY(log.level), kLevelChoices, "Least important message to write."));
  keys.push_back(choice(ESC_KEY(log.format), kFormatChoices, "Log lines for people or for programs."));
}

#undef ESC_KEY

std::vector<ConfigKey> make_keys() {
  std::vector<ConfigKey> keys;
  add_node_keys(keys);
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

std::string join(std::span<const std::string_view> words) {
  std::string text;
  for (const auto word : words) text += fmt::format("{}\"{}\"", text.empty() ? "" : ", ", word);
  return text;
}

// A number, a size or a duration from what the operator wrote; unset when it is none.
std::optional<std::int64_t> number_of(const ConfigKey& key, const RawValue& value) {
  if (value.type == RawValue::Type::integer) return value.integer;
  if (value.type != RawValue::Type::text) return std::nullopt;
  std::string text = lower_case(strip_blanks(value.text));
  if (key.may_be_unlimited && (text == "unlimited" || text == "-1")) return -1;
  if (key.kind == KeyKind::size) return parse_amount(text);
  if (key.kind == KeyKind::duration) {
    if (const auto exact = parse_duration(text, key.unit_ns)) return exact;
    const auto in_words = parse_length(text);  // "7 days"
    return in_words ? parse_duration(std::to_string(*in_words) + "ms", key.unit_ns) : std::nullopt;
  }
  std::erase(text, '_');  // 1_000, as in TOML
  return parse_integer(text);
}

std::optional<std::int64_t> index_of(const ConfigKey& key, const RawValue& value) {
  constexpr std::array<std::string_view, 2> kBooleans = {"false", "true"};
  if (key.kind == KeyKind::boolean && value.type == RawValue::Type::boolean) return value.boolean ? 1 : 0;
  if (value.type != RawValue::Type::text) return std::nullopt;
  const std::span<const std::string_view> words = key.kind == KeyKind::boolean ? kBooleans : key.choices;
  const auto at = std::ranges::find(words, lower_case(strip_blanks(value.text)));
  if (at == words.end()) return std::nullopt;
  return at - words.begin();
}

Status not_accepted(const ConfigKey& key, std::string_view why) {
  return fail(Errc::invalid_argument, fmt::format("{}; accepted: {}", why, accepted_values(key)));
}

}  // namespace

std::span<const ConfigKey> config_keys() {
  static const std::vector<ConfigKey> keys = make_keys();  // constant after construction
  return keys;
}

std::string accepted_values(const ConfigKey& key) {
  const std::string_view or_unlimited = key.may_be_unlimited ? ", or \"unlimited\"" : "";
  switch (key.kind) {
    case KeyKind::boolean: return "true, false";
    case KeyKind::count: return fmt::format("an integer from {} to {}", key.low, key.high);
    case KeyKind::size:
      return fmt::format("a size from {} to {} such as \"64MiB\" (units {}) or an integer of bytes{}",
                         format_size(key.low), format_size(key.high), kSizeUnits, or_unlimited);
    case KeyKind::duration:
      return fmt::format("a duration from {} to {} such as \"10ms\" (units {}) or an integer of {}{}",
                         format_duration(key.low, key.unit_ns), format_duration(key.high, key.unit_ns),
                         kDurationUnits, key.unit_ns == kMillisecond ? "milliseconds" : "microseconds",
                         or_unlimited);
    case KeyKind::text: return fmt::format("text of at most {} characters", key.high);
    case KeyKind::choice: return join(key.choices);
    case KeyKind::address: return "\"HOST:PORT\" such as \"127.0.0.1:9092\" or \"[::1]:9092\"";
    case KeyKind::cpu_list: return "a list of CPU numbers such as \"2-5,8\", or \"\"";
    case KeyKind::listener_list:
      return "tables such as { name = \"secure\", listen = \"0.0.0.0:9093\", advertise = \"10.0.0.1:9093\", "
             "tls = true, login = true }, or on the command line "
             "\"secure=0.0.0.0:9093/10.0.0.1:9093/tls/login\"";
    case KeyKind::issuer_list:
      return R"(tables such as [{ name = "partner", issuer = "https://id.example", audience = "events" }])";
    case KeyKind::node_list:
      return "tables such as { id = 1, peer = \"10.0.0.1:9192\", kafka = \"10.0.0.1:9092\" }, or on the "
             "command line \"1=10.0.0.1:9192/10.0.0.1:9092,2=...\"";
  }
  ESC_UNREACHABLE("key kind");
}

Status set_key(Config& config, const ConfigKey& key, const RawValue& value) {
  switch (key.kind) {
    case KeyKind::count:
    case KeyKind::size:
    case KeyKind::duration: {
      const auto number = number_of(key, value);
      if (!number) return not_accepted(key, "not understood");
      if (key.path == "node.id" && *number == 0) return not_accepted(key, kWhyNoNodeZero);
      const bool unlimited = key.may_be_unlimited && *number == -1;
      if (!unlimited && (*number < key.low || *number > key.high)) return not_accepted(key, "out of range");
      key.set_number(config, *number);
      return {};
    }
    case KeyKind::boolean:
    case KeyKind::choice: {
      const auto index = index_of(key, value);
      if (!index) return not_accepted(key, "not understood");
      key.set_number(config, *index);
      return {};
    }
    case KeyKind::text:
    case KeyKind::address:
    case KeyKind::cpu_list:
    case KeyKind::listener_list:
    case KeyKind::issuer_list:
    case KeyKind::node_list: {
      if (value.type != RawValue::Type::text) return not_accepted(key, "not a text in quotes");
      if (key.kind == KeyKind::text && value.text.size() > static_cast<std::size_t>(key.high)) {
        return not_accepted(key, "too long");
      }
      if (value.text.find('\0') != std::string::npos) return not_accepted(key, "holds a zero byte");
      auto status = key.set_text(config, key.kind == KeyKind::text ? value.text : strip_blanks(value.text));
      if (!status) return not_accepted(key, status.error().message);
      return {};
    }
  }
  ESC_UNREACHABLE("key kind");
}

std::string print_key(const Config& config, const ConfigKey& key) {
  switch (key.kind) {
    case KeyKind::boolean: return key.get_number(config) != 0 ? "true" : "false";
    case KeyKind::count: return std::to_string(key.get_number(config));
    case KeyKind::choice: return toml_quoted(key.choices[static_cast<std::size_t>(key.get_number(config))]);
    case KeyKind::size:
    case KeyKind::duration: {
      const std::int64_t value = key.get_number(config);
      if (key.may_be_unlimited && value == -1) return "\"unlimited\"";
      return toml_quoted(key.kind == KeyKind::size ? format_size(value)
                                                   : format_duration(value, key.unit_ns));
    }
    case KeyKind::text:
    case KeyKind::address:
    case KeyKind::cpu_list: {
      if (!key.secret) return toml_quoted(key.get_text(config));
      // What came from a file is named by that file.
      const bool show = !key.get_text(config).empty() && config.cluster.secret_file.empty();
      return toml_quoted(show ? shown(key, {}) : "");
    }
    case KeyKind::listener_list:
    case KeyKind::issuer_list:
    case KeyKind::node_list: return key.get_text(config);
  }
  ESC_UNREACHABLE("key kind");
}

std::string_view shown(const ConfigKey& key, std::string_view printed) {
  return key.secret ? "(not shown)" : printed;
}

std::string unknown_key_message(std::string_view path) {
  std::vector<std::string_view> names;
  for (const ConfigKey& key : config_keys()) names.push_back(key.path);
  if (path == "kafka.cut_off")
    return "unknown key; the cluster stores this setting: esctl config set kafka.cut_off=serve";
  const std::string near = did_you_mean(lower_case(path), names);
  if (path != lower_case(path))
    return fmt::format("unknown key; keys and sections are in lower case: {}", lower_case(path));
  if (!near.empty()) return fmt::format("unknown key; did you mean {}?", near);
  return "unknown key; escd --print-config lists every key";
}

}  // namespace esc::app
