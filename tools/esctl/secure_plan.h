// The node list of `esctl secure`, called the plan, and the settings and instructions generated from it.
//
// Each node first gets a second listener with TLS and authentication (the "open" step). After all clients
// have moved to it, the node's other ports require TLS too (the "close" step).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/host_port.h"

namespace esc::esctl {

struct SecureNode {
  std::int32_t id = 0;
  std::string open;                // HOST:PORT of the original listener
  std::string secure;              // HOST:PORT of the new listener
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
  bool has_peer_port = false;  // the node belongs to a cluster, if only as its sole member
  bool kafka_tls = false;
  bool kafka_login = false;
  bool admin_tls = false;
  bool admin_listen_is_default = false;
  std::string admin_listen{};
  std::string peer_tls{};
  std::string listeners{};

  // Takes one entry of DescribeConfigs.
  void take(std::string_view key, std::string_view value);
  // Returns true if the node has all settings of commands_to_close().
  [[nodiscard]] bool is_locked_down() const;
  [[nodiscard]] std::vector<PlaintextPort> plaintext_ports(const SecureNode& node) const;
  // Returns false if the listener "secure" exists and has no address for that node.
  [[nodiscard]] bool advertises(const SecureNode& node) const;
};

// Serializes the plan with one line per node, for use by later runs.
[[nodiscard]] std::string print_plan(const SecurePlan& plan);
// Returns nullopt if the text is malformed.
[[nodiscard]] std::optional<SecurePlan> parse_plan(std::string_view text);

// Returns the new listeners as a bootstrap server list.
[[nodiscard]] std::string secure_bootstrap(const SecurePlan& plan);
// Returns the node's subdirectory, such as "node-1".
[[nodiscard]] std::string folder_of(const SecureNode& node);
// Returns a path such as "node-1/key.pem".
[[nodiscard]] std::string file_of(const SecureNode& node, std::string_view name);

// Returns the new listener's `advertise` line, which is the same on all nodes.
[[nodiscard]] std::string advertise_line(const SecurePlan& plan);
// Returns the listener definition to append to escd.toml. It omits the other settings, because their TOML
// tables may already exist.
[[nodiscard]] std::string node_settings(const SecurePlan& plan, const SecureNode& node);
// Returns a self-contained properties file for esctl and Kafka's tools, with the credentials and the CA
// inline.
[[nodiscard]] std::string admin_properties(std::string_view user, std::string_view password,
                                           std::string_view ca);
// Returns `properties` with its inline CAs replaced.
[[nodiscard]] std::string with_cas(std::string_view properties, std::string_view cas);
// Splits PEM text into its certificates.
[[nodiscard]] std::vector<std::string> certificates_in(std::string_view pem);
// Returns a name for a new CA. Each name is different, so that operators can distinguish the CAs.
[[nodiscard]] std::string ca_name(const SecurePlan& plan);
// Returns a page of connection settings for application developers.
[[nodiscard]] std::string client_settings(const SecurePlan& plan);

// Quotes `text` as one shell word.
[[nodiscard]] std::string shell_word(std::string_view text);
// These functions return idempotent shell commands to run on a node. `folder` is the directory with the
// node's files on that machine. `closes` adds the settings of commands_to_close().
[[nodiscard]] std::vector<std::string> commands_to_open(const std::string& folder, bool has_peers,
                                                        bool closes);
[[nodiscard]] std::vector<std::string> commands_to_advertise(const SecurePlan& plan);
[[nodiscard]] std::vector<std::string> commands_to_prefer_peer_tls();
[[nodiscard]] std::vector<std::string> commands_to_close(bool has_peers);
[[nodiscard]] std::vector<std::string> commands_to_renew(const std::string& folder);
[[nodiscard]] std::vector<std::string> commands_to_learn_secret(const std::string& folder);
[[nodiscard]] std::vector<std::string> commands_to_forget_secret();

}  // namespace esc::esctl
