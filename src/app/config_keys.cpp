// The table of configuration keys. config_oauth.cpp and config_tuning_keys.cpp have the keys of their
// sections.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "config_listeners.h"
#include "config_table.h"
#include "esc/base/assert.h"

namespace esc::app {
namespace {

constexpr std::array<std::string_view, 2> kFormatChoices = {"text", "json"};
constexpr std::array<std::string_view, 2> kTlsVersionChoices = {"1.2", "1.3"};
constexpr settings::Type kAddress = {.kind = Kind::address};

std::string kafka_listen(const Config& config) {
  return to_string(config.kafka.listen);
}
Status set_kafka_listen(Config& config, std::string_view value) {
  config.kafka.listen_is_set = true;
  return parse_host_port(value).transform([&](const HostPort& address) { config.kafka.listen = address; });
}

std::string admin_listen(const Config& config) {
  return config.admin.listen ? to_string(*config.admin.listen) : std::string();
}
Status set_admin_listen(Config& config, std::string_view value) {
  config.admin.listen.reset();
  config.admin.listen_is_set = true;
  if (value.empty()) return {};
  return parse_host_port(value).transform([&](const HostPort& address) { config.admin.listen = address; });
}

// An optional address to which others connect.
template <class Access>
settings::Field<Config> optional_address(Access) {
  return {.text =
              [](const Config& config) {
                return Access{}(config) ? to_string(*Access{}(config)) : std::string();
              },
          .set_text = [](Config& config, std::string_view value) -> Status {
            Access{}(config).reset();
            if (value.empty()) return {};
            auto parsed = parse_host_port(value);
            if (!parsed) return std::unexpected(parsed.error());
            if (parsed->port == 0)
              return fail(Errc::invalid_argument, "clients and nodes cannot connect to port 0");
            Access{}(config) = *parsed;
            return {};
          }};
}

std::string print_nodes(const Config& config) {
  std::string text;
  for (const ClusterNode& node : config.cluster.nodes) {
    text += fmt::format("{}{{ id = {}, peer = {}, kafka = {} }}", text.empty() ? "" : ", ", node.id.value(),
                        toml_quoted(to_string(node.peer)), toml_quoted(to_string(node.kafka)));
  }
  return "[" + text + "]";
}
Status set_nodes(Config& config, std::string_view value) {
  return parse_cluster_nodes(value).transform([&](const auto& nodes) { config.cluster.nodes = nodes; });
}

std::string listeners_text(const Config& config) {
  return print_listeners(config.kafka.listeners);
}
Status set_listeners(Config& config, std::string_view value) {
  return parse_listeners(value).transform([&](const auto& listeners) { config.kafka.listeners = listeners; });
}

ConfigKeys identity_keys() {
  return {
      ConfigKey(ESC_KEY(profile), kText,
                "Tuning profile: laptop, ci, throughput, latency, or a path to a file."),
      ConfigKey(ESC_KEY(data_dir), kText, "Data directory of this node.",
                {.kafka_names = {"log.dir", "log.dirs"}}),
      ConfigKey(
          ESC_KEY(wal_dir), kText,
          "Directory of the write-ahead logs (WAL), for a separate disk. If empty, the node uses data_dir."),
      ConfigKey(ESC_KEY(allow_volatile_storage), kBoolean,
                "Allow data_dir and wal_dir on a tmpfs, a ramfs or the overlayfs of a container. "
                "Acknowledged records are then lost at a reboot, or with the container."),
      ConfigKey("raft_groups", ESC_FIELD(Config, groups), count_in(0, 256),
                "Number of Raft groups in a new cluster. Use the same value on all nodes. With 0, a single "
                "node gets one per data core. A cluster gets 3 or, if all nodes have more data cores, one "
                "per data core of the smallest node, up to 12 and rounded up to a multiple of the nodes. To "
                "increase the number later, run esctl cluster raft-groups."),
      ConfigKey(ESC_KEY(node.id), count_in(1, settings::kInt32Max), "Unique id of this node.",
                {.kafka_names = {"broker.id"}}),
      ConfigKey(ESC_KEY(node.name), kText,
                "Name in the server log's ready message. If empty, the node uses the host name."),
      ConfigKey(ESC_KEY(node.rack), kText,
                "Rack or availability zone, like Kafka's broker.rack. Consumers with the same client.rack "
                "fetch from this node. If empty, the node keeps its recorded rack.",
                {.kafka_names = {"broker.rack"}}),
      ConfigKey(ESC_KEY(node.cluster_id), kText,
                "Expected cluster id. A single node rejects a data directory that is empty or has a "
                "different id. If empty, the node accepts the stored id."),
      dynamic_key("node.latency_budget_us"),
  };
}

ConfigKeys cluster_keys() {
  return {
      ConfigKey(ESC_KEY(cluster.id), kText,
                "Name of the cluster. Use the same value on all nodes. For a single node, leave all keys of "
                "[cluster] empty."),
      ConfigKey(ESC_KEY(cluster.secret), kText,
                "Secret of at least 16 characters with which the nodes authenticate each other. It is never "
                "printed.",
                {.is_secret = true}),
      ConfigKey(ESC_KEY(cluster.secret_file), kText,
                "File with the cluster secret, instead of cluster.secret."),
      ConfigKey(ESC_KEY(cluster.previous_secret_file), kText,
                "File with the previous cluster secret, which the node also accepts during a rotation. "
                "Remove this key when all nodes have the new secret."),
      ConfigKey("cluster.nodes", {.text = print_nodes, .set_text = set_nodes}, {.kind = Kind::node_list},
                "All nodes, including this one. Use the same list on every node. The membership that the "
                "cluster stores takes precedence.",
                {.kafka_names = {"controller.quorum.voters"}}),
      ConfigKey(ESC_KEY(cluster.join), kBoolean,
                "Join an existing cluster (see esctl node add) and never bootstrap a new one. The key has no "
                "effect after the node has joined."),
  };
}

ConfigKeys kafka_keys() {
  return {
      ConfigKey("kafka.listen", {.text = kafka_listen, .set_text = set_kafka_listen}, kAddress,
                "Address of the main Kafka listener. Port 0 selects a free port. In a cluster, the default "
                "is this node's kafka address in cluster.nodes.",
                {.kafka_names = {"listeners"}}),
      ConfigKey("kafka.advertise",
                optional_address([](auto& config) -> auto& { return config.kafka.advertise; }), kAddress,
                "Address advertised to clients of kafka.listen. If empty, the node advertises kafka.listen.",
                {.kafka_names = {"advertised.listeners"}}),
      ConfigKey(ESC_KEY(kafka.tls), kBoolean,
                "Enable TLS on kafka.listen. The nodes use the cluster secret to authenticate each other on "
                "this listener."),
      ConfigKey("kafka.require_authentication", ESC_FIELD(Config, kafka.login), kBoolean,
                "Require clients of kafka.listen to authenticate. Create users with esctl user."),
      ConfigKey(ESC_KEY(kafka.mechanisms), kText,
                "SASL mechanisms that kafka.listen offers, as an array or separated by commas: "
                "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER; or none. Empty: both SCRAM mechanisms, "
                "and with TLS or on loopback also PLAIN and, if [oauth] is set, OAUTHBEARER."),
      ConfigKey(ESC_KEY(kafka.certificates), one_of(kCertificatePolicies),
                "Client certificate authentication (mTLS) on kafka.listen. With accept, a certificate "
                "authenticates the client. With require, the node also rejects clients without a "
                "certificate, and HTTP clients must authenticate."),
      ConfigKey(ESC_KEY(kafka.certificate_file), kText,
                "Certificate of kafka.listen, in the formats of tls.certificate_file. Empty: the certificate "
                "and key of [tls]."),
      ConfigKey(ESC_KEY(kafka.key_file), kText,
                "Private key of kafka.certificate_file. Empty: that file has the key."),
      ConfigKey(ESC_KEY(kafka.key_password_file), kText, "Like tls.key_password_file, for kafka.listen."),
      ConfigKey(ESC_KEY(kafka.client_ca_file), kText,
                "Client CAs that kafka.listen trusts instead of those in tls.client_ca_file."),
      ConfigKey(ESC_KEY(kafka.client_ca_password_file), kText,
                "Like tls.client_ca_password_file, for kafka.client_ca_file."),
      ConfigKey(ESC_KEY(kafka.principal_from), kText,
                "Replaces tls.principal_from for kafka.listen, unless empty."),
      ConfigKey(ESC_KEY(kafka.principal_rules), kText,
                "Replaces tls.principal_rules for kafka.listen, unless empty."),
      ConfigKey("kafka.listeners", {.text = listeners_text, .set_text = set_listeners},
                {.kind = Kind::listener_list},
                "Additional Kafka listeners, such as one with TLS. Clients of a listener receive its "
                "advertised addresses in metadata. On a single node, advertise is one address; in a cluster, "
                "it is a table with the address of each node, { 1 = \"HOST:PORT\", 2 = ... }. An entry can "
                "also set tls, require_authentication, certificates, mechanisms, certificate_file, key_file, "
                "key_password_file, client_ca_file, client_ca_password_file, principal_from and "
                "principal_rules, which have the same meaning as in [kafka]. On the command line, write "
                "/tls, /require_authentication, and /KEY=\"VALUE\" for the other keys."),
      dynamic_key("kafka.authorization"),
      dynamic_key("kafka.administrators"),
  };
}

ConfigKeys tls_keys() {
  return {
      ConfigKey(ESC_KEY(tls.certificate_file), kText,
                "File with this node's TLS certificate and its intermediate certificates, in any order: PEM, "
                "DER, PKCS#7 or PKCS#12."),
      ConfigKey(ESC_KEY(tls.key_file), kText,
                "File with the private key of that certificate: PEM, DER or PKCS#12. If empty, the key is "
                "read from tls.certificate_file."),
      ConfigKey(ESC_KEY(tls.key_password_file), kText,
                "File whose first line is the password of an encrypted key or a PKCS#12 key store."),
      ConfigKey(ESC_KEY(tls.client_ca_file), kText,
                "File with the CAs that issue client certificates: PEM, DER, PKCS#7 or PKCS#12. Every "
                "certificate in it is trusted."),
      ConfigKey(ESC_KEY(tls.client_ca_password_file), kText,
                "File whose first line is the password of a PKCS#12 trust store in tls.client_ca_file."),
      ConfigKey(ESC_KEY(tls.principal_from), kText,
                "Part of a client certificate to which the principal rules apply: subject, uri (such as a "
                "SPIFFE ID) or dns. The last two are subject alternative names. Empty: subject."),
      ConfigKey(ESC_KEY(tls.principal_rules), kText,
                "Rules that map a client certificate to a user name, in the syntax of Kafka's "
                "ssl.principal.mapping.rules, such as RULE:^CN=([^,]+),.*$/$1/L, DEFAULT. The first rule "
                "that matches the whole subject applies. DEFAULT, like an empty value, uses the subject "
                "unchanged. The node rejects a certificate that matches no rule."),
      ConfigKey(ESC_KEY(tls.min_version), one_of(kTlsVersionChoices),
                "Oldest TLS version that the Kafka listeners and HTTP accept."),
  };
}

ConfigKeys audit_and_mirror_keys() {
  return {
      ConfigKey(ESC_KEY(oauth.session_ms), millis_in(1000, 12 * 3'600'000),
                "Lifetime of a console session after single sign-on. Changes to the user at the issuer apply "
                "at the next login."),
      dynamic_key("audit.log"),
      dynamic_key("audit.topic"),
      ConfigKey(ESC_KEY(mirror.credentials_dir), kText,
                "Directory of the Kafka properties files with which mirrors authenticate to their sources. "
                "esctl mirror create --credentials NAME selects NAME.properties, which the node reads for "
                "each new connection."),
  };
}

ConfigKeys peer_and_http_keys() {
  return {
      ConfigKey("peer.listen", optional_address([](auto& config) -> auto& { return config.peer.listen; }),
                kAddress,
                "Listen address for other nodes, behind NAT or a proxy. If empty, the node listens on its "
                "peer address in cluster.nodes."),
      dynamic_key("peer.tls"),
      ConfigKey("admin.listen", {.text = admin_listen, .set_text = set_admin_listen}, kAddress,
                "HTTP address of the console, the REST API, /metrics, /livez and /readyz. An empty value "
                "disables HTTP. The node selects a free port if the port is 0, or if this key is unset and "
                "the default port is in use. On a non-loopback address, clients can use only /metrics, "
                "/livez and /readyz, unless http.allow_read or http.allow_changes is set."),
      ConfigKey(ESC_KEY(admin.tls), kBoolean, "Serve HTTPS instead of HTTP on admin.listen."),
      ConfigKey(ESC_KEY(admin.certificate_file), kText,
                "Certificate of admin.listen, in the formats of tls.certificate_file. Empty: the certificate "
                "and key of [tls]."),
      ConfigKey(ESC_KEY(admin.key_file), kText,
                "Private key of admin.certificate_file. Empty: that file has the key."),
      ConfigKey(ESC_KEY(admin.key_password_file), kText, "Like tls.key_password_file, for admin.listen."),
      ConfigKey(ESC_KEY(http.allow_read), kBoolean,
                "Allow clients of admin.listen to open the console and to read topics, records and consumer "
                "groups. A loopback address implies this key."),
      ConfigKey(ESC_KEY(http.allow_changes), kBoolean,
                "Also allow clients of admin.listen to produce records, create and delete topics, and reset "
                "consumer group offsets. A loopback address implies this key."),
      ConfigKey(ESC_KEY(http.allow_metrics), kBoolean,
                "Allow unauthenticated access to /metrics even when HTTP requires authentication, as it does "
                "if kafka.require_authentication is true or kafka.authorization is on."),
      ConfigKey(ESC_KEY(http.host_names), kText,
                "Additional host names that browsers may use for this node, such as the name of a proxy, "
                "separated by commas. IP addresses, the machine's host name and this node's names in "
                "cluster.nodes are always accepted."),
      ConfigKey(ESC_KEY(http.consumer_idle_ms), millis_in(1'000, 86'400'000),
                "Idle time after which the node closes a REST API consumer, without committing the records "
                "that it received last."),
  };
}

ConfigKeys topic_default_keys() {
  return {
      dynamic_key("topics.auto_create"),
      dynamic_key("topics.default_partitions"),
      dynamic_key("topics.default_replication_factor"),
      dynamic_key("topics.retention_ms"),
      dynamic_key("topics.retention_bytes"),
      dynamic_key("topics.segment_bytes"),
      dynamic_key("topics.max_message_bytes"),
  };
}

ConfigKeys server_log_keys() {
  return {
      dynamic_key("log.level"),
      ConfigKey(ESC_KEY(log.format), one_of(kFormatChoices), "Format of the server log."),
  };
}

}  // namespace

ConfigKey dynamic_key(std::string_view path) {
  const auto* const of_node = settings::find_overriding_key(path);
  ESC_ASSERT(of_node != nullptr);
  ConfigKey key = key_within(&Config::dynamic, *of_node, path);
  key.type = key.file_type.value_or(key.type);
  return key;
}

ConfigKeys joined_keys(std::initializer_list<ConfigKeys (*)()> tables) {
  ConfigKeys keys;
  for (const auto table : tables) std::ranges::move(table(), std::back_inserter(keys));
  return keys;
}

std::span<const ConfigKey> config_keys() {
  static const ConfigKeys keys =
      joined_keys({identity_keys, cluster_keys, kafka_keys, tls_keys, issuer_keys, audit_and_mirror_keys,
                   peer_and_http_keys, topic_default_keys, tuning_keys, server_log_keys});
  return keys;
}

}  // namespace esc::app
