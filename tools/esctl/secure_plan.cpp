#include "secure_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "esc/migration/setting_names.h"

namespace esc::esctl {

namespace {

constexpr std::string_view kRestart =
    "sudo escd --config /etc/escd/escd.toml --check-config && sudo systemctl restart --no-block escd";

// BOOTSTRAP stands for the nodes.
constexpr std::string_view kClientPage = R"(# Client authentication

Create a separate user for each application. The following command uses the administrator's credentials in
`admin.properties` and prints the new password once:

    esctl --command-config admin.properties --bootstrap BOOTSTRAP user create NAME --generate

In the examples below, replace `NAME` and `PASSWORD` with these credentials. Each application also needs `ca.pem`, the
certificate of your CA, which is not secret.

## Java and the Kafka command-line tools (`--command-config`)

    bootstrap.servers=BOOTSTRAP
    security.protocol=SASL_SSL
    ssl.truststore.type=PEM
    ssl.truststore.location=ca.pem
    sasl.mechanism=SCRAM-SHA-512
    sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="NAME" password="PASSWORD";

## Python: confluent-kafka

    settings = {
        "bootstrap.servers": "BOOTSTRAP",
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": "ca.pem",
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": "NAME",
        "sasl.password": "PASSWORD",
    }
    producer = confluent_kafka.Producer(settings)

## Go: franz-go

    pem, err := os.ReadFile("ca.pem")
    pool := x509.NewCertPool()
    pool.AppendCertsFromPEM(pem)
    client, err := kgo.NewClient(
        kgo.SeedBrokers(strings.Split("BOOTSTRAP", ",")...),
        kgo.DialTLSConfig(&tls.Config{RootCAs: pool}),
        kgo.SASL(scram.Auth{User: "NAME", Pass: "PASSWORD"}.AsSha512Mechanism()),
    )

## Node.js: kafkajs

    const kafka = new Kafka({
      brokers: 'BOOTSTRAP'.split(','),
      ssl: { ca: [readFileSync('ca.pem')] },
      sasl: { mechanism: 'scram-sha-512', username: 'NAME', password: 'PASSWORD' },
    })

## kcat: configuration file for `kcat -F FILE`

    bootstrap.servers=BOOTSTRAP
    security.protocol=SASL_SSL
    ssl.ca.location=ca.pem
    sasl.mechanism=SCRAM-SHA-512
    sasl.username=NAME
    sasl.password=PASSWORD
)";

// Returns sed arguments that delete a key from a table.
std::string delete_key(std::string_view table, std::string_view key) {
  return fmt::format(R"( -e '/^\[{}]/,/^\[/{{/^{} *=/d}}')", table, key);
}

// For sed: the key has this value, whatever the table has had. The table is there.
std::string set_key(std::string_view table, std::string_view key, std::string_view value) {
  return delete_key(table, key) + fmt::format(R"( -e '/^\[{}]/a {} = {}')", table, key, value);
}

std::string replaced(std::string_view text, std::string_view word, std::string_view by) {
  std::string out;
  for (std::size_t at = text.find(word); at != std::string_view::npos; at = text.find(word)) {
    out.append(text.substr(0, at)).append(by);
    text.remove_prefix(at + word.size());
  }
  return out.append(text);
}

// Prints the headers of those tables that the file lacks.
std::string missing_tables(std::string_view tables) {
  return fmt::format(
      R"(echo; for table in {}; do sudo grep -q "^\[$table]" /etc/escd/escd.toml || echo "[$table]"; done)",
      tables);
}

std::string append_output(const std::string& commands) {
  return "(" + commands + ") | sudo tee -a /etc/escd/escd.toml >/dev/null";
}

std::string edit_settings(const std::string& expressions) {
  return "sudo sed -i" + expressions + " /etc/escd/escd.toml";
}

// Deletes the old name of `require_authentication`, whose value could contradict the new line.
std::string closing_keys(bool has_peers) {
  constexpr std::string_view kKey = "require_authentication";
  return delete_key("kafka", migration::stored_setting_name(kKey)) + set_key("kafka", "tls", "true") +
         set_key("kafka", kKey, "true") + set_key("admin", "tls", "true") +
         (has_peers ? set_key("peer", "tls", R"("require")") : "");
}

// The entries of kafka.listeners, as DescribeConfigs prints them. Each begins with the listener's name.
std::vector<std::string_view> listener_entries(std::string_view listeners) {
  constexpr std::string_view kBegin = "{ name = \"";
  std::vector<std::string_view> entries;
  for (std::size_t at = listeners.find(kBegin); at != std::string_view::npos;) {
    listeners.remove_prefix(at + kBegin.size());
    at = listeners.find(kBegin);
    entries.push_back(listeners.substr(0, at));
  }
  return entries;
}

std::string up_to_quote(std::string_view text) {
  return std::string(text.substr(0, text.find('"')));
}

}  // namespace

void add_host(SecureNode& node, const std::string& host) {
  if (!host.empty() && std::ranges::find(node.hosts, host) == node.hosts.end()) node.hosts.push_back(host);
}

void NodeSecurity::take(std::string_view key, std::string_view value) {
  if (key == "kafka.tls") kafka_tls = value == "true";
  if (migration::standard_setting_name(key) == "kafka.require_authentication") kafka_login = value == "true";
  if (key == "admin.tls") admin_tls = value == "true";
  if (key == "admin.listen") admin_listen = value;
  if (key == "cluster.nodes") has_peer_port = value.contains("peer");
  if (key == "peer.tls") peer_tls = value;
  if (key == "kafka.listeners") listeners = value;
}

bool NodeSecurity::is_locked_down() const {
  return kafka_tls && kafka_login && (admin_tls || admin_listen.empty()) &&
         (!has_peer_port || peer_tls == "require");
}

std::vector<PlaintextPort> NodeSecurity::plaintext_ports(const SecureNode& node) const {
  constexpr std::string_view kListen = "listen = \"";
  std::vector<PlaintextPort> ports;
  if (!kafka_tls) ports.push_back({"kafka.listen", node.open});
  if (has_peer_port && peer_tls != "require") ports.push_back({"peer", ""});
  if (!admin_tls && !admin_listen.empty()) ports.push_back({"admin.listen", admin_listen});
  for (const std::string_view entry : listener_entries(listeners)) {
    if (entry.contains(", tls = true")) continue;
    const std::size_t listen = entry.find(kListen);
    ports.push_back(
        {"kafka.listeners." + up_to_quote(entry),
         listen == std::string_view::npos ? "" : up_to_quote(entry.substr(listen + kListen.size()))});
  }
  return ports;
}

bool NodeSecurity::advertises(const SecureNode& node) const {
  return std::ranges::all_of(listener_entries(listeners), [&node](std::string_view entry) {
    return up_to_quote(entry) != "secure" || !entry.contains("advertise = {") ||
           entry.contains(fmt::format(" {} = \"", node.id));
  });
}

std::string print_plan(const SecurePlan& plan) {
  std::string text;
  for (const SecureNode& node : plan)
    text += fmt::format("{} {} {} {}\n", node.id, node.open, node.secure, fmt::join(node.hosts, " "));
  return text;
}

std::optional<SecurePlan> parse_plan(std::string_view text) {
  SecurePlan plan;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    SecureNode node;
    words >> node.id >> node.open >> node.secure;
    for (std::string host; words >> host;) node.hosts.push_back(host);
    const bool ascends = plan.empty() || plan.back().id < node.id;
    if (node.hosts.empty() || node.id < 1 || !ascends) return std::nullopt;
    plan.push_back(std::move(node));
  }
  if (plan.empty()) return std::nullopt;
  return plan;
}

std::string secure_bootstrap(const SecurePlan& plan) {
  std::string text;
  for (const SecureNode& node : plan) text += (text.empty() ? "" : ",") + node.secure;
  return text;
}

std::string folder_of(const SecureNode& node) {
  return fmt::format("node-{}", node.id);
}

std::string file_of(const SecureNode& node, std::string_view name) {
  return fmt::format("{}/{}", folder_of(node), name);
}

std::string advertise_line(const SecurePlan& plan) {
  std::string told;
  for (const SecureNode& each : plan)
    told += fmt::format("{}{} = \"{}\"", told.empty() ? "" : ", ", each.id, each.secure);
  return "advertise = { " + told + " }";
}

std::string node_settings(const SecurePlan& plan, const SecureNode& node) {
  const bool is_ipv6 = node.secure.starts_with('[');
  return fmt::format(
      "\n[[kafka.listeners]]\nname = \"secure\"\nlisten = \"{}:{}\"\n{}\ntls = true\nrequire_authentication "
      "= true\n",
      is_ipv6 ? "[::]" : "0.0.0.0", node.secure.substr(node.secure.rfind(':') + 1), advertise_line(plan));
}

std::string admin_properties(std::string_view user, std::string_view password, std::string_view ca) {
  return fmt::format(
      "security.protocol=SASL_SSL\n"
      "ssl.truststore.type=PEM\n"
      "ssl.truststore.certificates={}\n"
      "sasl.mechanism=SCRAM-SHA-512\n"
      "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
      "username=\"{}\" password=\"{}\";\n",
      replaced(ca, "\n", "\\n"), user, password);
}

std::string with_cas(std::string_view properties, std::string_view cas) {
  constexpr std::string_view kKey = "ssl.truststore.certificates=";
  std::string text;
  while (!properties.empty()) {
    const std::string_view line = properties.substr(0, properties.find('\n'));
    text.append(line.starts_with(kKey) ? std::string(kKey) + replaced(cas, "\n", "\\n") : std::string(line));
    text += '\n';
    properties.remove_prefix(std::min(line.size() + 1, properties.size()));
  }
  return text;
}

std::vector<std::string> certificates_in(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  constexpr std::string_view kEnd = "-----END CERTIFICATE-----";
  std::vector<std::string> certificates;
  std::size_t begin = pem.find(kBegin);
  while (begin != std::string_view::npos) {
    const std::size_t end = pem.find(kEnd, begin);
    if (end == std::string_view::npos) break;
    certificates.push_back(std::string(pem.substr(begin, end + kEnd.size() - begin)) + "\n");
    begin = pem.find(kBegin, end);
  }
  return certificates;
}

std::string ca_name(const SecurePlan& plan) {
  return fmt::format("escd CA {} of {}", in_hex(random_bytes(4)), host_of(plan.front().secure));
}

std::string client_settings(const SecurePlan& plan) {
  return replaced(kClientPage, "BOOTSTRAP", secure_bootstrap(plan));
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+,:@%=";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos) return std::string(text);
  return "'" + replaced(text, "'", R"('\'')") + "'";
}

// First the tables and the listener that are missing, then the keys in their tables.
std::vector<std::string> commands_to_open(const std::string& folder, bool has_peers, bool closes) {
  const std::string files = shell_word(folder);
  std::string keys = set_key("tls", "certificate_file", R"("/etc/escd/certificate.pem")") +
                     set_key("tls", "key_file", R"("/etc/escd/key.pem")");
  if (closes) keys += closing_keys(has_peers);
  if (!closes && has_peers) keys += set_key("peer", "tls", R"("prefer")");
  return {fmt::format("sudo install -m 640 -g escd {}/*.pem /etc/escd/", files),
          append_output(fmt::format(
              R"({}; sudo grep -q '^name = "secure"' /etc/escd/escd.toml || cat {}/escd.toml)",
              missing_tables(fmt::format("kafka tls{}{}", has_peers ? " peer" : "", closes ? " admin" : "")),
              files)),
          edit_settings(keys), std::string(kRestart)};
}

// The addresses of removed nodes stay, because the file's cluster.nodes may still name those nodes.
std::vector<std::string> commands_to_advertise(const SecurePlan& plan) {
  std::string expressions;
  for (const SecureNode& node : plan) {
    expressions +=
        " -e " +
        shell_word(fmt::format(
            R"(/^name = "secure"/,/^advertise/{{/^advertise/{{/[{{, ]{0} *=/!s| *}}|, {0} = "{1}" }}|}}}})",
            node.id, node.secure));
  }
  return {edit_settings(expressions), std::string(kRestart)};
}

std::vector<std::string> commands_to_prefer_peer_tls() {
  return {append_output(missing_tables("peer")), edit_settings(set_key("peer", "tls", R"("prefer")")),
          std::string(kRestart)};
}

std::vector<std::string> commands_to_close(bool has_peers) {
  return {append_output(missing_tables(has_peers ? "kafka admin peer" : "kafka admin")),
          edit_settings(closing_keys(has_peers)), std::string(kRestart)};
}

std::vector<std::string> commands_to_renew(const std::string& folder) {
  return {fmt::format("sudo install -m 640 -g escd {}/certificate.pem /etc/escd/certificate.pem",
                      shell_word(folder))};
}

// A second time does no harm: the old secret is not written over.
std::vector<std::string> commands_to_learn_secret(const std::string& folder) {
  return {"sudo mv -n /etc/escd/secret /etc/escd/secret.old",
          fmt::format("sudo install -m 640 -g escd {}/secret /etc/escd/secret", shell_word(folder)),
          "sudo sed -i -e '/^previous_secret_file/d' -e '/^secret_file/a previous_secret_file = "
          "\"/etc/escd/secret.old\"' /etc/escd/escd.toml",
          std::string(kRestart)};
}

std::vector<std::string> commands_to_forget_secret() {
  return {"sudo sed -i '/^previous_secret_file/d' /etc/escd/escd.toml", "sudo rm -f /etc/escd/secret.old",
          std::string(kRestart)};
}

}  // namespace esc::esctl
