// Finds out how far a node is secured, by connecting to it as the administrator and without credentials.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "client.h"
#include "esc/client/access.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/describe_nodes.h"
#include "secure_plan.h"

namespace esc::esctl {

// The connections of esctl secure have this client id, so that the list of clients can leave them out.
inline constexpr const char* kProbeClientId = "esctl-secure";

class SecureProbe {
 public:
  explicit SecureProbe(client::Access administrator) : administrator_(std::move(administrator)) {}

  // Returns true if the administrator can authenticate on the secure listener.
  [[nodiscard]] bool takes_logins(const SecureNode& node) const;
  // Returns true if takes_logins() is true and kafka.listen rejects unauthenticated clients.
  [[nodiscard]] bool is_closed(const SecureNode& node) const;
  // Returns the node's running configuration, which can differ from its file.
  [[nodiscard]] Result<NodeSecurity> settings(const SecureNode& node) const;
  [[nodiscard]] Result<Reply<wire::DescribeClientsResponse>> clients(const SecureNode& node) const;
  // Connects to the ports that these settings encrypt, and checks that they use TLS.
  [[nodiscard]] Status verify(const SecureNode& node, const NodeSecurity& settings) const;
  // Returns true if the node presents the first certificate of this PEM text.
  [[nodiscard]] bool shows(const SecureNode& node, const std::string& certificate) const;
  [[nodiscard]] bool knows_secret(const SecureNode& node, const std::string& secret) const;
  [[nodiscard]] bool takes_one_secret(const SecureNode& node) const;
  // Returns true if all nodes have caught up, so that one of them can be restarted.
  [[nodiscard]] bool is_whole(const SecurePlan& plan) const;
  // Returns the cluster's nodes with their kafka.listen addresses, from the first node that responds.
  [[nodiscard]] std::optional<Reply<wire::DescribeNodesResponse>> members(const SecurePlan& plan) const;

 private:
  // Returns the client settings for kafka.listen, which has TLS only after --enforce.
  [[nodiscard]] client::Access access_for_first_port(const SecureNode& node) const;
  [[nodiscard]] Status verify_http(const SecureNode& node, const NodeSecurity& settings) const;

  const client::Access administrator_;
};

}  // namespace esc::esctl
