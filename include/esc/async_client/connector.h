// Opens authenticated connections from this node to the kafka.listen port of any node.
//
// During a rolling change, the nodes differ in kafka.tls and in the cluster's secret, so the connector tries
// TLS and plaintext, and the current and the previous secret. An attacker cannot use the fallback to
// plaintext: see docs/decisions/0040-peer-tls-pre-shared-key.md.
// Threading: the server's thread.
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
};

class Connector {
 public:
  Connector(boost::asio::io_context& context, ConnectorOptions options);
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  // Opens a connection whose requests the broker authorizes as those of `caller`. The timeout applies to each
  // step separately. Fails with KafkaLink::kLoginRejected if the broker has none of this node's secrets. If
  // the node has rejected an HTTP client's OAuth token, `token_failure` passes the reason to the broker,
  // which logs it.
  [[nodiscard]] Task<Result<std::unique_ptr<KafkaLink>>> open(std::string address, Caller caller,
                                                              Nanos timeout,
                                                              std::string_view token_failure = {});

  [[nodiscard]] boost::asio::io_context& context() { return context_; }
  [[nodiscard]] std::string own_address() const { return options_.own_address(); }
  // Returns the node user's password, derived from the current secret, or an empty string without a secret.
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
  std::set<std::string> differing_;  // addresses whose kafka.tls last differed from this node's
};

}  // namespace esc::async_client
