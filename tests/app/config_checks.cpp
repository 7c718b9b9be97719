// One check for each key of the configuration file. A check observes the constructed component that uses the
// value, or the effect of the key. It does not read Config.
#include <openssl/ssl.h>
#include <poll.h>

#include <array>
#include <filesystem>
#include <stdexcept>

#include "../../src/app/authentication.h"
#include "../../src/app/capacity.h"
#include "../../src/app/datagram_path.h"
#include "../../src/app/module_options.h"
#include "../../src/broker/groups/coordinators.h"
#include "../../src/broker/requests/authentication.h"
#include "../../src/broker/transactions/transactions.h"
#include "auth/der.h"
#include "auth/issuer.h"
#include "esc/catalog/user_change.h"
#include "io/peer.h"
#include "ops/client.h"
#include "tls/certificate.h"
#include "wiring_check.h"

namespace esc::app::test {
namespace {

using Checks = std::vector<WiringCheck>;

// --- contexts -----------------------------------------------------------------------------------------

constexpr const char* kSecretInFile = "the secret from the file";

// Node 1 of two. Node 2 does not run.
Settings in_cluster(Settings more = {}) {
  more.insert(
      {{"raft_groups", "1"},
       {"cluster.id", "first"},
       {"cluster.secret", "the first of all secrets"},
       {"cluster.nodes", "1=127.0.0.2:{port0}/127.0.0.2:{port1},2=127.0.0.1:{port2}/127.0.0.1:{port3}"},
       {"kafka.listen", "127.0.0.2:{port1}"}});
  return more;
}

Settings with_tls(Settings more = {}) {
  more.insert({{"kafka.listeners", "secure=127.0.0.1:{port0}/tls"},
               {"tls.certificate_file", "{dir}/a.crt"},
               {"tls.key_file", "{dir}/a.key"}});
  return more;
}

Settings with_oauth(Settings more = {}) {
  more.insert(
      {{"oauth.issuer", "joe"}, {"oauth.audience", "events"}, {"oauth.jwks_file", "{dir}/keys.json"}});
  return more;
}

Settings with_http(Settings more = {}) {
  more.insert({"admin.listen", "127.0.0.1:{port4}"});
  return more;
}

// --- components ---------------------------------------------------------------------------------------

const broker::BrokerOptions& broker_of(TestNode& node) {
  return node.broker().context().options();
}

const coord::Options& coordinator_of(TestNode& node) {
  const RaftGroupId group = node.group().id();
  return node.broker().coordinators().of(group).options();
}

const txn::Options& transactions_of(TestNode& node) {
  const RaftGroupId group = node.group().id();
  return node.broker().transactions().of(group).options();
}

const peer::LinkOptions& links_of(TestNode& node) {
  const peer::LinkOptions* const options = node.group().link_options();
  if (options == nullptr) throw std::runtime_error("the node has no links");
  return *options;
}

io::DatagramAddress lane_of(TestNode& node) {
  if (node.loop().port == nullptr || links_of(node).datagram_path.port != node.loop().port)
    throw std::runtime_error("the loop and the links do not share a datagram port:\n" + node.log());
  return node.loop().port->address();
}

// For what the site shows only on a public address, where a test must not listen, or only after seconds.
http::SiteOptions site_of(TestNode& node) {
  return site_options(node.config(), {});
}

// --- effects ------------------------------------------------------------------------------------------

bool ready_line_has(TestNode& node, std::string_view text) {
  node.parts().log_ready(9092);
  return node.log().contains(text);
}

bool is_below(TestNode& node, const std::string& path, const std::string& directory) {
  return path.starts_with(node.sandbox().expand(directory)) && std::filesystem::exists(path);
}

int http_status(TestNode& node, const std::string& path) {
  (void)node.parts();
  return ops::test::Client(node.sandbox().port(4)).get(path).status;  // with "Host: node"
}

Observed observe_peer_listener(TestNode& node) {
  const std::uint16_t port = node.sandbox().port(3);
  (void)node.group();
  return node.shard().options().peer_listen_port == port &&
         node.run_until([port] { return io::test::Peer(port).connected(); });
}

Observed observe_nodes(TestNode& node) {
  const std::uint16_t port = node.sandbox().port(5);
  const peer::PeerAddress other = node.group().options().peers.at(0);
  const NodeRecord record = node.broker().context().cluster().nodes().at(1).record;
  const bool listens = node.shard().options().peer_listen_port == port &&
                       node.run_until([port] { return io::test::Peer(port).connected(); });
  return {listens,
          other.node.value(),
          other.host,
          other.port,
          record.host,
          record.port,
          node.group().options().members.voters.size()};
}

Observed observe_secret(TestNode& node) {
  return {links_of(node).secret, node.shard().peer_transport().security().secret, node.parts().secret,
          broker_of(node).node_users == node_users(links_of(node).secret, {})};
}

Observed observe_previous_secret(TestNode& node) {
  const peer::LinkOptions& links = links_of(node);
  return {links.previous_secret, node.shard().peer_transport().security().previous_secret,
          site_of(node).previous_secret,
          broker_of(node).node_users == node_users(links.secret, links.previous_secret)};
}

std::string common_name(const X509_NAME* name) {
  std::array<char, 64> text{};
  X509_NAME_get_text_by_NID(name, NID_commonName, text.data(), text.size());
  return text.data();
}

// What a client learns in a TLS handshake on {port0}: the node's name, and the CAs that the node asks for.
Observed handshake_up_to(TestNode& node, int newest_version) {
  node.serve();
  const io::test::Peer client(node.sandbox().port(0));
  (void)::fcntl(client.fd(), F_SETFL, O_NONBLOCK);
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  &SSL_CTX_free);
  const std::unique_ptr<SSL, decltype(&SSL_free)> session(SSL_new(context.get()), &SSL_free);
  SSL_set_max_proto_version(session.get(), newest_version);
  SSL_set_fd(session.get(), client.fd());
  int result = 0;
  const auto ended = [&] {
    result = SSL_connect(session.get());
    return SSL_get_error(session.get(), result) != SSL_ERROR_WANT_READ;
  };
  if (!node.run_until(ended) || result != 1) return "no handshake";
  std::string names = common_name(X509_get_subject_name(SSL_get0_peer_certificate(session.get())));
  const STACK_OF(X509_NAME)* const cas = SSL_get0_peer_CA_list(session.get());
  for (int i = 0; i < sk_X509_NAME_num(cas); ++i) names += " CA:" + common_name(sk_X509_NAME_value(cas, i));
  return names;
}

Observed observe_handshake(TestNode& node) {
  return handshake_up_to(node, TLS1_3_VERSION);
}

Observed observe_listener(TestNode& node) {
  const broker::AdditionalListener::Address advertised = broker_of(node).more_listeners.at(0).addresses.at(0);
  const broker::ListenerRules rules = broker_of(node).rules_of(ListenerId(1));
  return {advertised.host, advertised.port, rules.requires_authentication, rules.takes_certificates,
          observe_handshake(node).text};
}

// The user for a client certificate with the subject CN=a and the URI urn:b, on the last listener.
Observed observe_principal(TestNode& node) {
  const ListenerId listener(static_cast<std::uint32_t>(node.config().kafka.listeners.size()));
  const auto claim = node.broker().authenticator().examine_certificate(
      listener, auth::test::subject_of("a"), auth::test::alternatives(auth::test::uri_name("urn:b")));
  return claim ? claim->name : claim.error().message;
}

const auth::test::SigningKey& issuer_key() {
  static const auth::test::SigningKey key("P-256", "only");
  return key;
}

// The user that the broker's token validator finds in a token.
Observed observe_token(TestNode& node) {
  const std::string token = issuer_key().token(
      "ES256", R"({"iss":"joe","aud":"events","exp":1800000600,"sub":"ann","email":"ann@example.org",)"
               R"("roles":["ops"]})");
  if (broker_of(node).tokens == nullptr) return "no validator";
  const auto found = broker_of(node).tokens->validate(token, 1'800'000'000'000);
  if (!found) return found.error().message;
  return found->groups.empty() ? found->user : found->groups.front();
}

// The port, {port0} or {port1}, at which the node requests the issuer's keys.
Observed observe_key_request(TestNode& node) {
  std::array<pollfd, 2> servers{
      {{node.sandbox().socket(0), POLLIN, 0}, {node.sandbox().socket(1), POLLIN, 0}}};
  for (const pollfd& server : servers) EXPECT_EQ(::listen(server.fd, 1), 0);
  (void)node.parts();
  const bool requested = ::poll(servers.data(), servers.size(), 30'000) == 1;
  for (const pollfd& server : servers) ::shutdown(server.fd, SHUT_RDWR);  // resets the connection
  return requested ? node.sandbox().port(servers[0].revents != 0 ? 0 : 1) : 0;
}

Observed observe_partition_count(TestNode& node) {
  (void)checked_partition(node);
  return node.broker().context().cluster().find(kCheckedName)->topic->partitions.size();
}

// AF_XDP needs privileges and an Ethernet card, so the test supplies the card.
Observed observe_lane_zero_copy(TestNode& node) {
  const io::PortRequest found{.card = {.name = "eth0", .index = 2, .is_up = true, .is_ethernet = true}};
  return plan_datagram_path_on(found, node.config().tuning.net, node.parts().plan).ports.zero_copy;
}

bool may_start_empty(TestNode& node) {
  Config config = node.config();
  config.data_dir = config.wal_dir = node.sandbox().expand("{dir}/empty");
  return DataDirectory::check(config).has_value();
}

// --- the checks ---------------------------------------------------------------------------------------

Checks identity_checks() {
  return {
      {"profile", "ci", kSecond, ESC_OBSERVE(node.group().options().retention_interval)},
      {"data_dir",
       "{dir}/other",
       {true, true, "{dir}/other"},
       ESC_OBSERVE(is_below(node, node.group().options().data_directory, "{dir}/other/"),
                   is_below(node, node.sandbox().expand("{dir}/other/node.toml"), "{dir}"),
                   node.loop().data_directory)},
      {"wal_dir",
       "{dir}/logs",
       {true, "{dir}/logs"},
       ESC_OBSERVE(is_below(node, node.group().wal().options().directory, "{dir}/logs/"),
                   node.loop().log_directory)},
      {"raft_groups",
       "2",
       {2, 2, 2},
       ESC_OBSERVE(node.group().options().groups, node.shard().placement().size(), broker_of(node).groups)},
      {"node.id",
       "7",
       {7, 7, 7, 7},
       ESC_OBSERVE(node.group().core().node().value(), node.group().wal().options().node.value(),
                   broker_of(node).node.value(), site_of(node).node)},
      {"node.name", "rack-3", true, ESC_OBSERVE(ready_line_has(node, " name=rack-3"))},
      {"node.rack", "eu-1a", "eu-1a", ESC_OBSERVE(broker_of(node).own_record().rack)},
      {"node.latency_budget_us", "7ms", 7 * kMillisecond, ESC_OBSERVE(broker_of(node).latency_budget)},
      {"node.cluster_id", "second", false, ESC_OBSERVE(may_start_empty(node)), {{"data_dir", "{dir}"}}},
      {"allow_volatile_storage", "true", true,
       ESC_OBSERVE(requirements_of(node.config(), node.parts().plan).allows_volatile_storage)},
      {"log.level",
       "debug",
       {true, obs::LogLevel::debug},
       ESC_OBSERVE(node.parts().log.enabled(obs::LogLevel::debug), broker_of(node).log_level)},
      {"log.format", "json", true, ESC_OBSERVE(ready_line_has(node, R"("event":"ready")"))},
      {"audit.log",
       "true",
       {true, false},
       ESC_OBSERVE(node.broker().context().audit().on(), broker_of(node).audit_topic)},
      {"audit.topic",
       "true",
       {true, true, true},
       ESC_OBSERVE(node.broker().context().audit().on(), broker_of(node).audit_topic,
                   node.serve() != 0 && node.broker().context().has_audit_topic())},
  };
}

Checks cluster_checks() {
  const std::string secret = "the second of all secrets";
  return {
      {"cluster.id",
       "second",
       {"second", "second"},
       ESC_OBSERVE(links_of(node).cluster_name, broker_of(node).cluster_id),
       in_cluster()},
      {"mirror.credentials_dir", "{dir}/sources", "{dir}/sources",
       ESC_OBSERVE(mirror_options(node.config()).credentials_directory)},
      {"cluster.secret", secret, {secret, secret, secret, true}, observe_secret, in_cluster()},
      {"cluster.secret_file",
       "{dir}/secret",
       {kSecretInFile, kSecretInFile, kSecretInFile, true},
       observe_secret,
       in_cluster({{"cluster.secret", ""}})},
      {"cluster.previous_secret_file",
       "{dir}/secret",
       {kSecretInFile, kSecretInFile, kSecretInFile, true},
       observe_previous_secret,
       in_cluster()},
      {"cluster.nodes",
       "1=127.0.0.1:{port5}/127.0.0.2:{port1},4=127.0.0.3:{port6}/127.0.0.4:{port7}",
       {true, 4, "127.0.0.3 {port6}", "127.0.0.4 {port7}", 2},
       observe_nodes,
       in_cluster()},
      {"cluster.join", "true", 0, ESC_OBSERVE(node.group().options().members.voters.size()), in_cluster()},
      {"peer.listen", "127.0.0.1:{port3}", true, observe_peer_listener, in_cluster()},
      {"peer.tls", "require", tls::LinkPolicy::require,
       ESC_OBSERVE(node.shard().peer_transport().security().policy), in_cluster()},
  };
}

Checks listener_checks() {
  const Settings with_certificates =
      with_tls({{"kafka.listeners", "s=127.0.0.1:{port0}/tls/certificates=accept"},
                {"tls.client_ca_file", "{dir}/a.crt"}});
  return {
      {"kafka.listen",
       "127.0.0.1:{port0}",
       {"{port0}", "127.0.0.1"},
       ESC_OBSERVE(node.serve(), node.shard().options().listen_host),
       {{"kafka.listen", "127.0.0.2:0"}}},
      {"kafka.advertise",
       "broker.example:19092",
       {"broker.example", 19092},
       ESC_OBSERVE(node.broker().context().cluster().nodes().at(0).record.host,
                   node.broker().context().cluster().nodes().at(0).record.port)},
      {"kafka.tls", "true", "a", observe_handshake,
       with_tls({{"kafka.listeners", ""}, {"kafka.listen", "127.0.0.1:{port0}"}})},
      {"kafka.require_authentication",
       "true",
       {true, 401},
       ESC_OBSERVE(broker_of(node).rules_of(ListenerId(0)).requires_authentication,
                   http_status(node, "/metrics")),
       with_http()},
      {"kafka.listeners",
       "s=127.0.0.1:{port0}/broker.example:19093/tls/login/certificates=accept",
       {"broker.example", 19093, true, true, "a CA:b"},
       observe_listener,
       with_tls({{"tls.client_ca_file", "{dir}/b.crt"}})},
      // A node does not start with a certificate and a key that do not belong together.
      {"tls.certificate_file", "{dir}/b.crt", "b", observe_handshake,
       with_tls({{"tls.key_file", "{dir}/b.key"}})},
      {"tls.key_file", "{dir}/b.key", "b", observe_handshake,
       with_tls({{"tls.certificate_file", "{dir}/b.crt"}})},
      {"tls.client_ca_file", "{dir}/b.crt", "a CA:b", observe_handshake, with_certificates},
      {"tls.key_password_file", "{dir}/secret", "b", observe_handshake,
       with_tls({{"tls.certificate_file", "{dir}/b.p12"}, {"tls.key_file", ""}})},
      {"tls.client_ca_password_file", "{dir}/secret", "a CA:b", observe_handshake,
       with_tls({{"kafka.listeners", "s=127.0.0.1:{port0}/tls/certificates=accept"},
                 {"tls.client_ca_file", "{dir}/b.p12"}})},
      {"tls.principal_rules", "RULE:^CN=(.*)$/user-$1/", "user-a", observe_principal, with_certificates},
  };
}

// The node does not start with an unreadable file, and its error begins with the key.
Observed observe_issuer_files(TestNode& node) {
  io::PosixFiles files;
  obs::Registry registry;
  const Status status =
      oauth::Issuers(node.config().oauth.all(), node.config().data_dir, files, {}, registry.scope()).open();
  return status ? std::string("readable")
                : status.error().message.substr(0, status.error().message.find(':'));
}

Checks oauth_checks() {
  const Settings discovering =
      with_oauth({{"oauth.issuer", "https://127.0.0.1:{port0}"}, {"oauth.jwks_file", ""}});
  Settings with_client = discovering;
  with_client["oauth.client_id"] = "console";
  return {
      {"oauth.prefix", "p:", "p:ann", observe_token, with_oauth()},
      {"oauth.issuers",
       "[{ name = 'j', issuer = 'joe', audience = 'events', jwks_file = '{dir}/keys.json' }]", "ann",
       observe_token, with_oauth({{"oauth.issuer", "jim"}})},
      {"oauth.proxy", "http://127.0.0.1:{port1}", "{port1}", observe_key_request, discovering},
      {"oauth.ca_file", "{dir}/secret", "oauth.ca_file", observe_issuer_files, discovering},
      {"oauth.proxy_credentials_file", "{dir}/secret", "oauth.proxy_credentials_file", observe_issuer_files,
       with_oauth({{"oauth.proxy", "http://127.0.0.1:{port1}"}})},
      {"oauth.client_secret_file", "{dir}/none", "oauth.client_secret_file", observe_issuer_files,
       with_client},
      {"oauth.client_id", "console", "console",
       ESC_OBSERVE(node.parts().issuers->all().front().config().client_id), discovering},
      {"oauth.scopes", "openid groups", "openid groups",
       ESC_OBSERVE(node.parts().issuers->all().front().config().scopes), with_client},
      {"oauth.name", "Okta", "Okta", ESC_OBSERVE(node.parts().issuers->all().front().config().name),
       with_client},
      {"oauth.session_ms", "1h", 3'600'000, ESC_OBSERVE(site_options(node.config(), {}).sso_session_ms)},
      {"oauth.issuer", "joe", "ann", observe_token, with_oauth({{"oauth.issuer", "jim"}})},
      {"oauth.audience", "events", "ann", observe_token, with_oauth({{"oauth.audience", "mail"}})},
      {"oauth.claim", "email", "ann@example.org", observe_token, with_oauth()},
      {"oauth.groups_claim", "roles", "ops", observe_token, with_oauth()},
      {"oauth.jwks_file", "{dir}/keys.json", "ann", observe_token,
       with_oauth({{"oauth.jwks_file", "{dir}/none"}})},
      {"oauth.jwks_url", "https://127.0.0.1:{port1}/keys", "{port1}", observe_key_request,
       with_oauth({{"oauth.jwks_file", ""}, {"oauth.jwks_url", "https://127.0.0.1:{port0}/keys"}})},
  };
}

// The listener of [kafka] or [admin] has TLS on {port0}.
Settings with_tls_in(const std::string& section, Settings more = {}) {
  more.insert(
      {{"kafka.listeners", ""}, {section + ".listen", "127.0.0.1:{port0}"}, {section + ".tls", "true"}});
  return with_tls(more);
}

Checks listener_security_checks() {
  const Settings accepting =
      with_tls_in("kafka", {{"kafka.certificates", "accept"}, {"tls.client_ca_file", "{dir}/a.crt"}});
  return {
      {"kafka.authorization",
       "on",
       {settings::AuthorizationMode::on, 401},
       ESC_OBSERVE(broker_of(node).authorization, http_status(node, "/metrics")),
       with_http()},
      {"kafka.administrators", "Group:ops", true,
       ESC_OBSERVE(catalog::is_administrator(broker_of(node), {.groups = {"ops"}}))},
      {"kafka.mechanisms", "SCRAM-SHA-512", "SCRAM-SHA-512",
       ESC_OBSERVE(broker::mechanisms_of(broker_of(node), ListenerId(0)).names().at(0))},
      {"kafka.certificates",
       "require",
       {"a CA:b", 401},
       ESC_OBSERVE(observe_handshake(node).text, http_status(node, "/metrics")),
       with_http(with_tls_in("kafka", {{"tls.client_ca_file", "{dir}/b.crt"}}))},
      {"kafka.certificate_file", "{dir}/b.crt", "b", observe_handshake,
       with_tls_in("kafka", {{"kafka.key_file", "{dir}/b.key"}})},
      {"kafka.key_file", "{dir}/b.key", "b", observe_handshake,
       with_tls_in("kafka", {{"kafka.certificate_file", "{dir}/b.crt"}})},
      {"kafka.key_password_file", "{dir}/secret", "b", observe_handshake,
       with_tls_in("kafka", {{"kafka.certificate_file", "{dir}/b.p12"}})},
      {"kafka.client_ca_file", "{dir}/b.crt", "a CA:b", observe_handshake, accepting},
      {"kafka.client_ca_password_file", "{dir}/secret", "a CA:b", observe_handshake,
       with_tls_in("kafka", {{"kafka.certificates", "accept"}, {"kafka.client_ca_file", "{dir}/b.p12"}})},
      {"kafka.principal_from", "uri", "urn:b", observe_principal, accepting},
      {"kafka.principal_rules", "RULE:^CN=(.*)$/user-$1/", "user-a", observe_principal, accepting},
      {"tls.principal_from", "uri", "urn:b", observe_principal, accepting},
      {"tls.min_version", "1.3", "no handshake", ESC_OBSERVE(handshake_up_to(node, TLS1_2_VERSION).text),
       with_tls()},
      {"admin.certificate_file", "{dir}/b.crt", "b", observe_handshake,
       with_tls_in("admin", {{"admin.key_file", "{dir}/b.key"}})},
      {"admin.key_file", "{dir}/b.key", "b", observe_handshake,
       with_tls_in("admin", {{"admin.certificate_file", "{dir}/b.crt"}})},
      {"admin.key_password_file", "{dir}/secret", "b", observe_handshake,
       with_tls_in("admin", {{"admin.certificate_file", "{dir}/b.p12"}})},
  };
}

Checks http_checks() {
  const Settings public_address = {{"admin.listen", "0.0.0.0:9644"}};  // site_of() opens no socket
  return {
      {"admin.listen", "127.0.0.1:{port4}", 200, ESC_OBSERVE(http_status(node, "/livez"))},
      // The server responds to a request without TLS with 400 Bad Request.
      {"admin.tls",
       "true",
       {400, true},
       ESC_OBSERVE(http_status(node, "/livez"), site_of(node).tls),
       with_http(with_tls({{"kafka.listeners", ""}}))},
      {"http.allow_read",
       "true",
       {true, false},
       ESC_OBSERVE(site_of(node).access.read, site_of(node).access.changes),
       public_address},
      {"http.allow_changes",
       "true",
       {true, true},
       ESC_OBSERVE(site_of(node).access.read, site_of(node).access.changes),
       public_address},
      {"http.allow_metrics", "true", 200, ESC_OBSERVE(http_status(node, "/metrics")),
       with_http({{"kafka.require_authentication", "true"}})},
      {"http.host_names", "proxy, node", 200, ESC_OBSERVE(http_status(node, "/")), with_http()},
      {"http.consumer_idle_ms", "7s", 7 * kSecond, ESC_OBSERVE(site_of(node).consumer_idle)},
  };
}

Checks topic_default_checks() {
  return {
      {"topics.auto_create", "false", false, ESC_OBSERVE(broker_of(node).auto_create_topics)},
      {"topics.default_partitions", "3", 3, observe_partition_count},
      {"topics.default_replication_factor", "5", 5, ESC_OBSERVE(broker_of(node).replication_factor)},
      {"topics.retention_ms", "7s", 7000, ESC_OBSERVE(checked_partition(node).retention().ms)},
      {"topics.retention_bytes", "7MiB", 7 * kMiB, ESC_OBSERVE(checked_partition(node).retention().bytes)},
      {"topics.segment_bytes", "7MiB", 7 * kMiB,
       ESC_OBSERVE(checked_partition(node).identity().segment_bytes)},
      {"topics.max_message_bytes",
       "40MiB",
       {40 * kMiB, 40 * kMiB},
       ESC_OBSERVE(node.broker().context().cluster().defaults().max_message_bytes,
                   node.broker().context().cluster().defaults().message_bytes_limit)},
  };
}

Checks core_checks() {
  const Settings pinned = {{"tuning.pin", "require"}};
  return {
      {"tuning.cores",
       "2",
       {2, 2},
       ESC_OBSERVE(node.parts().node->shards().size(), node.parts().node->mesh().cores())},
      {"tuning.pin", "require", true, ESC_OBSERVE(node.shard().options().cpu.has_value())},
      {"tuning.idle",
       "spin",
       {shard::Idle::spin, true},
       ESC_OBSERVE(node.shard().options().idle, node.loop().spin_yield),
       pinned},
      {"tuning.idle_spin_us", "7ms", 7 * kMillisecond, ESC_OBSERVE(node.shard().options().idle_spin)},
      {"tuning.cpu_list", "5", 5, ESC_OBSERVE(node.shard().options().cpu.value_or(0)), pinned},
      {"tuning.housekeeping_cpu_list",
       "6",
       {"6", 1, 6},
       ESC_OBSERVE(node.parts().plan.housekeeping_cpus.to_string(), node.loop().worker_cpus.size(),
                   node.loop().worker_cpus.at(0)),
       pinned},
      // The budget only limits the sum of the parts, so this node does not start without the larger one.
      {"tuning.memory.budget_bytes",
       "86MiB",
       64 * kMiB,
       ESC_OBSERVE(node.broker().request_manager().request_pool().capacity()),
       {{"tuning.memory.request_bytes", "64MiB"}}},
      {"tuning.memory.frame_arena_bytes", "3MiB", 3 * kMiB, ESC_OBSERVE(node.group().ring().capacity())},
      {"tuning.memory.receive_buffer_bytes", "12KiB", 12 * kKiB,
       ESC_OBSERVE(node.loop().receive_buffer_bytes)},
      {"tuning.memory.receive_buffer_count",
       "16",
       {16, 16},
       ESC_OBSERVE(node.loop().receive_buffers, broker_of(node).receive_buffers)},
      {"tuning.memory.request_bytes", "4MiB", 4 * kMiB,
       ESC_OBSERVE(node.broker().request_manager().request_pool().capacity())},
      {"tuning.memory.fetch_bytes", "4MiB", 4 * kMiB,
       ESC_OBSERVE(node.broker().request_manager().response_pool().capacity())},
  };
}

Checks raft_group_checks() {
  return {
      {"tuning.retention_check_interval_ms", "7s", 7 * kSecond,
       ESC_OBSERVE(node.group().options().retention_interval)},
      {"tuning.batch.records_max", "77", 77, ESC_OBSERVE(node.group().options().batch_events_max)},
      {"tuning.batch.delay_us", "7ms", 7 * kMillisecond, ESC_OBSERVE(node.group().options().batch_delay)},
      {"tuning.batch.frame_bytes_max",
       "384KiB",
       {384 * kKiB, 192 * kKiB},
       ESC_OBSERVE(node.group().ring().frame_bytes_max(), coordinator_of(node).command_bytes_max)},
      {"tuning.wal.segment_bytes", "2MiB", 2 * kMiB, ESC_OBSERVE(node.group().wal().options().segment_bytes)},
      {"tuning.wal.spare_segments", "16", 16, ESC_OBSERVE(node.group().wal().options().spares_min)},
      {"tuning.wal.bytes_max", "177MiB", 177 * kMiB, ESC_OBSERVE(node.group().wal().options().bytes_max)},
      {"tuning.wal.depth", "8", 8, ESC_OBSERVE(node.group().wal().options().depth)},
      {"tuning.wal.idle_watermark_delay_ms", "200ms", 200 * kMillisecond,
       ESC_OBSERVE(node.group().wal().options().replicated_watermark_after)},
      {"tuning.checkpoint.interval_ms", "7s", 7 * kSecond,
       ESC_OBSERVE(node.group().options().checkpoint_interval)},
      {"tuning.checkpoint.bytes", "7MiB", 7 * kMiB, ESC_OBSERVE(node.group().options().checkpoint_bytes)},
      {"tuning.segments.direct_bytes_max", "3MiB", 3 * kMiB,
       ESC_OBSERVE(node.group().options().store.direct_bytes_max)},
      {"tuning.compaction.bytes_per_second", "7MiB", 7 * kMiB,
       ESC_OBSERVE(node.group().options().compaction_bytes_per_second)},
      {"tuning.copy.bytes_per_second", "7MiB", 7 * kMiB,
       ESC_OBSERVE(node.group().options().copy_bytes_per_second)},
      {"tuning.compaction.memory_bytes", "7MiB", 7 * kMiB,
       ESC_OBSERVE(node.group().options().compaction_memory_bytes)},
      {"tuning.raft.heartbeat_ms", "77ms", 77 * kMillisecond,
       ESC_OBSERVE(node.group().core().timeouts().heartbeat_interval)},
      {"tuning.raft.election_min_ms", "177ms", 177 * kMillisecond,
       ESC_OBSERVE(node.group().core().timeouts().election_timeout_min)},
      {"tuning.raft.election_max_ms",
       "7s",
       {7 * kSecond, 14 * kSecond},
       ESC_OBSERVE(node.group().core().timeouts().election_timeout_max, broker_of(node).leader_timeout)},
      {"tuning.raft.disk_stall_ms", "7s", 7 * kSecond,
       ESC_OBSERVE(node.group().core().timeouts().disk_stall)},
  };
}

Checks network_checks() {
  // The peer address is 127.0.0.2, and the first address of the device lo is 127.0.0.1.
  const Settings udp = in_cluster({{"tuning.net.datagram_path", "udp"}, {"tuning.net.datagram_port", "0"}});
  const Settings local =
      in_cluster({{"tuning.net.datagram_address", "127.0.0.1"}, {"tuning.net.datagram_port", "0"}});
  Settings local_udp = local;
  local_udp["tuning.net.datagram_path"] = "udp";
  return {
      {"tuning.io_backend", "epoll", io::Backend::epoll, ESC_OBSERVE(node.loop().backend)},
      {"tuning.net.zero_copy_send", "auto", true, ESC_OBSERVE(node.loop().zero_copy_bytes_min > 0)},
      {"tuning.net.busy_poll",
       "off",
       0,
       ESC_OBSERVE(node.loop().poll_cards),
       {{"tuning.pin", "require"}, {"tuning.idle", "spin"}}},
      {"tuning.net.datagram_path", "udp", true, ESC_OBSERVE(lane_of(node).port != 0), local},
      {"tuning.net.datagram_device", "lo", "127.0.0.1", ESC_OBSERVE(io::ipv4_text(lane_of(node).ip)), udp},
      {"tuning.net.datagram_address", "127.0.0.1", "127.0.0.1", ESC_OBSERVE(io::ipv4_text(lane_of(node).ip)),
       udp},
      {"tuning.net.datagram_port", "{udp}", "{udp}", ESC_OBSERVE(lane_of(node).port), local_udp},
      {"tuning.net.datagram_zero_copy",
       "true",
       true,
       observe_lane_zero_copy,
       {{"tuning.net.datagram_path", "xdp"}}},
  };
}

Checks coordinator_checks() {
  return {
      {"tuning.consumer_groups.initial_rebalance_delay_ms", "7s", 7 * kSecond,
       ESC_OBSERVE(coordinator_of(node).initial_rebalance_delay)},
      {"tuning.consumer_groups.session_timeout_min_ms", "7s", 7000,
       ESC_OBSERVE(coordinator_of(node).session_timeout_ms_min)},
      {"tuning.consumer_groups.session_timeout_max_ms", "7s", 7000,
       ESC_OBSERVE(coordinator_of(node).session_timeout_ms_max)},
      {"tuning.consumer_groups.heartbeat_interval_ms", "7s", 7000,
       ESC_OBSERVE(coordinator_of(node).own_consumer_times(kCheckedName).heartbeat_interval_ms)},
      {"tuning.consumer_groups.session_timeout_ms", "7s", 7000,
       ESC_OBSERVE(coordinator_of(node).own_consumer_times(kCheckedName).session_timeout_ms)},
      {"tuning.consumer_groups.members_max", "77", 77, ESC_OBSERVE(coordinator_of(node).group_members_max)},
      {"tuning.consumer_groups.groups_max", "77", 77, ESC_OBSERVE(coordinator_of(node).groups_max)},
      {"tuning.consumer_groups.state_bytes_max", "7MiB", 7 * kMiB,
       ESC_OBSERVE(coordinator_of(node).state_bytes_max)},
      {"tuning.consumer_groups.offsets_retention_ms", "7s", 7000,
       ESC_OBSERVE(coordinator_of(node).offsets_retention_ms)},
      {"tuning.transactions.timeout_max_ms", "7s", 7000, ESC_OBSERVE(transactions_of(node).timeout_max_ms)},
      {"tuning.transactions.id_expiration_ms", "7s", 7000,
       ESC_OBSERVE(transactions_of(node).id_expiration_ms)},
      {"tuning.transactions.state_bytes_max", "7MiB", 7 * kMiB,
       ESC_OBSERVE(transactions_of(node).state_bytes_max)},
  };
}

Checks limit_checks() {
  return {
      {"tuning.limits.connections_max",
       "77",
       {77, 77},
       ESC_OBSERVE(node.loop().connections_max, node.parts().loops.at(1)->options().connections_max),
       {{"tuning.cores", "2"}}},
      {"tuning.limits.request_bytes_max", "7MiB", 7 * kMiB, ESC_OBSERVE(broker_of(node).request_bytes_max)},
      {"tuning.limits.connection_requests_max", "77", 77,
       ESC_OBSERVE(broker_of(node).connection_requests_max)},
      {"tuning.limits.connection_bytes_max", "77MiB", 77 * kMiB,
       ESC_OBSERVE(broker_of(node).connection_bytes_max)},
      {"tuning.limits.connection_idle_ms", "7s", 7 * kSecond, ESC_OBSERVE(broker_of(node).connection_idle)},
      {"tuning.limits.fetch_session_bytes", "7MiB", 7 * kMiB,
       ESC_OBSERVE(broker_of(node).fetch_session_bytes)},
      {"tuning.limits.topics_max", "77", 77, ESC_OBSERVE(broker_of(node).topics_max)},
      {"tuning.limits.partitions_max", "77", 77, ESC_OBSERVE(broker_of(node).partitions_max)},
  };
}

}  // namespace

void write_config_files(const Sandbox& sandbox) {
  sandbox.write("node.toml",
                "version = 1\ncluster_id = \"second\"\nnode_id = 1\ngroups = 1\nmode = \"single\"\n");
  static const tls::test::Pem first = tls::test::make_certificate("a");
  static const tls::test::Pem second = tls::test::make_certificate("b");
  sandbox.write("a.crt", first.certificate);
  sandbox.write("a.key", first.key);
  sandbox.write("b.crt", second.certificate);
  sandbox.write("b.key", second.key);
  static const std::string store = tls::test::make_pkcs12(second, kSecretInFile);
  sandbox.write("b.p12", store);
  sandbox.write("keys.json", auth::test::jwks_of(issuer_key().jwk()));
  sandbox.write("secret", std::string(kSecretInFile) + "\n");
}

std::vector<WiringCheck> config_checks() {
  Checks all;
  for (const Checks& some :
       {identity_checks(), cluster_checks(), listener_checks(), listener_security_checks(), oauth_checks(),
        http_checks(), topic_default_checks(), core_checks(), raft_group_checks(), network_checks(),
        coordinator_checks(), limit_checks()})
    all.insert(all.end(), some.begin(), some.end());
  return all;
}

}  // namespace esc::app::test
