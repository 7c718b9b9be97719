// Requests that another node has to answer: each consumer of REST v2 lives on one of them, and behind a
// balancer its client does not choose whom it asks.
//
// Threading: the server's thread.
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

// A request carries this field on its way from node to node: it is relayed once.
inline constexpr std::string_view kRelayedField = "X-EventStreamCore-Relayed";

// The request that another node gets in place of `given`. A non-empty `pass` replaces the client's
// credentials. `client` is the signed client address.
[[nodiscard]] ops::HttpRequest relayed_request(const ops::HttpRequest& given, const std::string& pass,
                                               const std::string& client);

// An answer of another node, which counts as taken when the client here has it.
class RelayedResponse {
 public:
  RelayedResponse(ops::HttpResponse given, std::unique_ptr<ops::HttpClient> client)
      : answer(std::move(given)), client_(std::move(client)) {}

  ops::HttpResponse answer;
  // Ends the connection in order. Otherwise the destructor resets it, which tells the other node that the
  // client has not received the answer.
  void take() { client_->close(); }

 private:
  std::unique_ptr<ops::HttpClient> client_;
};

// Where the other nodes serve HTTP, as their settings say.
class OtherNodes {
 public:
  OtherNodes(Kafka& kafka, std::int32_t own) : kafka_(kafka), own_(own) {}
  OtherNodes(const OtherNodes&) = delete;
  OtherNodes& operator=(const OtherNodes&) = delete;

  // The answer of the first one that has what is asked for. Trouble: none has it. The request is
  // sent for the user and the client address of `call`.
  [[nodiscard]] Task<Outcome<RelayedResponse>> ask(const ops::HttpRequest& request, const Call& call);

 private:
  struct Node {
    std::int32_t id = 0;
    std::string address{};  // empty: only its own machine can ask it
    bool tls = false;
    std::optional<ops::NodeKey> key{};  // set if its kafka.listen has TLS
  };
  Task<Outcome<void>> learn();
  Task<Node> look_up(std::string kafka, std::int32_t id);

  Kafka& kafka_;
  const std::int32_t own_;
  std::vector<Node> nodes_;
  std::chrono::steady_clock::time_point learnt_{};
};

// The request is about a consumer that this node does not have.
[[nodiscard]] bool lives_elsewhere(const Call& call, const Route& route);
// Trouble: no node has it. Else it is answered.
[[nodiscard]] Task<Outcome<void>> response_from_other_node(Call& call, ops::HttpExchange& exchange);

}  // namespace esc::http
