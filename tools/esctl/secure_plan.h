// What esctl secure knows of the nodes, and what it writes for them, for clients and for people. Pure.
//
// Each node first gets a second port with TLS and authentication. When all clients use that one, the node's
// other ports require TLS too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace esc::esctl {

struct SecureNode {
  std::int32_t id = 0;
  std::string open;                // where clients have come in so far, HOST:PORT
  std::string secure;              // the new port
  std::vector<std::string> hosts;  // names and addresses, for the certificate
  bool operator==(const SecureNode&) const = default;
};
using SecurePlan = std::vector<SecureNode>;  // ascending by id

// Adds a name or an address for the certificate, unless it is empty or known.
void add_host(SecureNode& node, const std::string& host);

struct PlaintextPort {
  std::string name;     // "kafka.listen", "peer", "admin.listen", or "kafka.listeners.NAME"
  std::string address;  // empty for "peer"
  bool operator==(const PlaintextPort&) const = default;
};

// The settings of a running node that decide which ports have TLS.
struct NodeSecurity {
  bool knows_kafka_tls = false;  // false for older releases
  bool has_peer_port = false;    // the node belongs to a cluster, if only as its sole member
  bool kafka_tls = false;
  bool kafka_login = false;
  bool admin_tls = false;
  bool admin_listen_is_default = false;
  std::string admin_listen{};
  std::string peer_tls{};
  std::string listeners{};

  // Takes one entry of DescribeConfigs.
  void take(std::string_view key, std::string_view value);
  // The node has all settings of commands_to_close().
  [[nodiscard]] bool is_locked_down() const;
  [[nodiscard]] std::vector<PlaintextPort> plaintext_ports(const SecureNode& node) const;
  // False if the listener "secure" exists and has no address for that node.
  [[nodiscard]] bool advertises(const SecureNode& node) const;
};

// A line for each node, as the plan is kept between two runs.
[[nodiscard]] std::string print_plan(const SecurePlan& plan);
// Nothing: that is no plan.
[[nodiscard]] std::optional<SecurePlan> parse_plan(std::string_view text);

// Without port and brackets.
[[nodiscard]] std::string host_of(std::string_view address);
// The new ports, as clients name them.
[[nodiscard]] std::string secure_bootstrap(const SecurePlan& plan);
// "node-1", where the files of a node are.
[[nodiscard]] std::string folder_of(const SecureNode& node);
// "node-1/key.pem"
[[nodiscard]] std::string file_of(const SecureNode& node, std::string_view name);

// Where all nodes are, the same in the settings of each.
[[nodiscard]] std::string advertise_line(const SecurePlan& plan);
// The listener, for the end of escd.toml. The other settings go into tables that may be there already.
[[nodiscard]] std::string node_settings(const SecurePlan& plan, const SecureNode& node);
// A login for esctl and Kafka's own tools, with the CA inside: one file is enough, wherever it is.
[[nodiscard]] std::string admin_properties(std::string_view user, std::string_view password,
                                           std::string_view ca);
// The same login, with other CAs inside.
[[nodiscard]] std::string with_cas(std::string_view properties, std::string_view cas);
// Each certificate of a text in PEM.
[[nodiscard]] std::vector<std::string> certificates_in(std::string_view pem);
// Of a CA for these nodes: another one each time, so that people can tell them apart.
[[nodiscard]] std::string ca_name(const SecurePlan& plan);
// A page for those who write clients.
[[nodiscard]] std::string client_settings(const SecurePlan& plan);

// As one word for a shell, whatever letters it has.
[[nodiscard]] std::string shell_word(std::string_view text);
// The commands to type on a node, which may be repeated. `folder` has the node's files there. `closes` adds
// the settings of commands_to_close().
[[nodiscard]] std::vector<std::string> commands_to_open(const std::string& folder, bool has_peers,
                                                        bool closes);
[[nodiscard]] std::vector<std::string> commands_to_advertise(const SecurePlan& plan);
[[nodiscard]] std::vector<std::string> commands_to_prefer_peer_tls();
[[nodiscard]] std::vector<std::string> commands_to_close(bool has_peers);
[[nodiscard]] std::vector<std::string> commands_to_renew(const std::string& folder);
[[nodiscard]] std::vector<std::string> commands_to_learn_secret(const std::string& folder);
[[nodiscard]] std::vector<std::string> commands_to_forget_secret();

}  // namespace esc::esctl
