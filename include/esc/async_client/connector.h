// Opens authenticated connections from this node to the kafka.listen port of any node.
//
// During a rolling configuration change, nodes can have different values of kafka.tls and different cluster
// secrets. The connector therefore tries both TLS and plaintext. It also tries both the current and the
// previous secret. docs/decisions/0040-peer-tls-pre-shared-key.md explains why an attacker cannot exploit the
// fallback to plaintext.
//
// Threading: the HTTP server's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "esc/async_client/kafka_link.h"
#include "esc/async_client/link_pool.h"
#include "esc/auth/node_access.h"
#include "esc/tls/link_keys.h"

namespace esc::async_client {

struct ConnectorOptions {
  // Returns the address of this node's kafka.listen, or an empty string while the node starts.
  std::function<std::string()> own_address{};
  std::string secret{};  // without a secret, connections have neither TLS nor authentication
  std::string previous_secret{};
  bool tls = false;  // this node's kafka.tls
  // The address of this node in metadata. Behind NAT, as in a container, the node cannot connect to it, and
  // uses own_address instead.
  std::string advertised_address{};
};

class Connector {
 public:
  Connector(boost::asio::io_context& context, ConnectorOptions options);
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  // Opens a connection on which the broker applies the permissions of `caller`. The timeout applies
  // separately to each step, such as connecting or authenticating. Fails with KafkaLink::kLoginRejected if
  // the broker accepts neither the current nor the previous secret.
  //
  // If this node has rejected an HTTP client's OAuth token, pass the reason in `token_failure`. The broker
  // logs that reason.
  [[nodiscard]] Task<Result<std::unique_ptr<KafkaLink>>> open(std::string address, Caller caller,
                                                              Nanos timeout,
                                                              std::string_view token_failure = {});

  [[nodiscard]] boost::asio::io_context& context() { return context_; }
  [[nodiscard]] std::string own_address() const { return options_.own_address(); }
  // Returns the password of the node's internal user (auth::NodeAccess), which is derived from the current
  // secret. Returns an empty string if there is no secret.
  [[nodiscard]] std::string password() const { return users_.empty() ? "" : users_.front().password; }

 private:
  // Connects with or without TLS, and tries each secret.
  [[nodiscard]] Task<Result<std::unique_ptr<KafkaLink>>> open_by(bool tls, const std::string& address,
                                                                 const Caller& caller, Nanos timeout,
                                                                 std::string_view token_failure);

  boost::asio::io_context& context_;
  const ConnectorOptions options_;
  std::vector<auth::NodeAccess> users_;  // from the current secret, then from the previous one
  std::optional<tls::LinkKeys> keys_;
  // The addresses of nodes whose kafka.tls differed from this node's at the last connection.
  std::set<std::string> differing_;
};

}  // namespace esc::async_client
