// Forwards HTTP requests to other nodes. A REST v2 consumer instance exists on only one node, but a load
// balancer may send its client's requests to any node.
//
// Threading: the HTTP server's thread.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../names.h"
#include "../routes.h"
#include "esc/async_client/kafka.h"
#include "esc/ops/http_client.h"
#include "esc/ops/http_site.h"

namespace esc::http {

// The header that marks a relayed request, so that it is not relayed a second time.
inline constexpr std::string_view kRelayedField = "X-EventStreamCore-Relayed";

// Returns a copy of the client's request `given` that can be sent to another node. `pass` is a short-lived
// session token. If it is not empty, it replaces the client's credentials. `client` is the client's IP
// address, signed so that the other node can trust it.
[[nodiscard]] ops::HttpRequest relayed_request(const ops::HttpRequest& given, const std::string& pass,
                                               const std::string& client);

// A response from another node. The connection to that node stays open until the original client has received
// the response.
class RelayedResponse {
 public:
  RelayedResponse(ops::HttpResponse given, std::unique_ptr<ops::HttpClient> client)
      : answer(std::move(given)), client_(std::move(client)) {}

  ops::HttpResponse answer;
  // Confirms the delivery by closing the connection normally. If take() is never called, the destructor
  // resets the connection, and the other node treats the response as undelivered.
  void take() { client_->close(); }

 private:
  std::unique_ptr<ops::HttpClient> client_;
};

// Finds the HTTP addresses of the other nodes in their configurations, and sends requests to them.
class OtherNodes {
 public:
  OtherNodes(Kafka& kafka, std::int32_t own) : kafka_(kafka), own_(own) {}
  OtherNodes(const OtherNodes&) = delete;
  OtherNodes& operator=(const OtherNodes&) = delete;

  // Returns the response of the first node that has the requested resource, or an error if none has it. The
  // request is sent on behalf of the user who made `call`, and carries that client's address.
  [[nodiscard]] Task<Outcome<RelayedResponse>> ask(const ops::HttpRequest& request, const Call& call);

 private:
  struct Node {
    std::int32_t id = 0;
    std::string address{};  // the HTTP address; empty if the local node cannot reach it
    bool tls = false;
    // The pre-shared TLS key that the node's Kafka port has accepted, or nullopt if that port has no TLS. The
    // relay uses the same key to authenticate the node's HTTP port.
    std::optional<ops::NodeKey> key{};
  };
  Task<Outcome<void>> refresh_nodes();  // refreshes nodes_ if the list is older than 30 seconds
  Task<Node> look_up(std::string kafka, std::int32_t id);

  Kafka& kafka_;
  const std::int32_t own_;
  std::vector<Node> nodes_;
  std::chrono::steady_clock::time_point refreshed_at_{};  // when nodes_ was refreshed
};

// Returns true if the request must be relayed, because this node does not have its consumer instance.
[[nodiscard]] bool needs_relay(const Call& call, const Route& route);
// Relays the request and sends the response to the client. Fails if no node has the consumer instance.
[[nodiscard]] Task<Outcome<void>> response_from_other_node(Call& call, ops::HttpExchange& exchange);

}  // namespace esc::http
