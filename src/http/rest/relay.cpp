#include "relay.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "../auth/guard.h"
#include "../services.h"
#include "delivery.h"
#include "esc/async_client/configs.h"
#include "esc/monitor/http_address.h"

namespace esc::http {

namespace {

constexpr Nanos kRelayConnectWithin = 2 * kSecond;
constexpr Nanos kRelayResponseWithin = 90 * kSecond;  // longer than any request waits for records
constexpr std::size_t kRelayedBytesMax = 32 * kMiB;
constexpr std::chrono::seconds kNodesKnownFor{30};
constexpr Nanos kSettingsWithin = 2 * kSecond;
constexpr unsigned kDone = 200;

// A node's certificate has the name that browsers use, and this node need not know its CA. So the relay uses
// the key that the node's Kafka port has accepted. If that port has no TLS, the node may be of a release
// without such keys, and TLS protects only against eavesdropping.
ops::HttpClientOptions relay_options(const std::string& address, bool tls, std::optional<ops::NodeKey> key) {
  const auto encrypted = key ? ops::HttpSecurity::node_key : ops::HttpSecurity::unverified_tls;
  return {.authority = address,
          .security = tls ? encrypted : ops::HttpSecurity::plaintext,
          .body_bytes_max = kRelayedBytesMax,
          .connect_timeout = kRelayConnectWithin,
          .total_timeout = kRelayResponseWithin,
          .node_key = key.value_or(ops::NodeKey{})};
}

}  // namespace

ops::HttpRequest relayed_request(const ops::HttpRequest& given, const std::string& pass,
                                 const std::string& client) {
  ops::HttpRequest request = given;
  const auto remove = [&request](std::string_view name) {
    std::erase_if(request.fields,
                  [name](const ops::HttpField& field) { return equals_ignoring_case(field.name, name); });
  };
  remove("Origin");  // this node has checked it
  remove(kRelayedField);
  request.fields.push_back({std::string(kRelayedField), "1"});
  remove(kClientField);
  request.fields.push_back({std::string(kClientField), client});
  if (pass.empty()) return request;
  // A server that impersonates the other node gets no password or session, only a pass that expires soon.
  remove("Cookie");
  remove("Authorization");
  request.fields.push_back({"Authorization", std::string(Sessions::kScheme) + pass});
  return request;
}

// Does not retry, because a node that is down has no consumers.
Task<OtherNodes::Node> OtherNodes::look_up(std::string kafka, std::int32_t id) {
  Node found{.id = id};
  auto lease = co_await kafka_.connect(kafka);
  if (!lease) co_return found;
  found.key = (*lease)->key();
  const std::string name = std::to_string(id);
  const std::array<wire::String, 2> keys = {"admin.listen", "admin.tls"};
  const wire::DescribeConfigsRequest::Resource node{
      .resource_type = async_client::ConfigOwner::kBroker,
      .resource_name = name,
      .configuration_keys = wire::Array<wire::String>(keys.data(), keys.size())};
  const wire::DescribeConfigsRequest request{.resources = {&node, 1}};
  const auto reply = co_await (*lease)->call<wire::DescribeConfigsResponse>(request, kSettingsWithin);
  if (!reply || reply->message.results.size() != 1) co_return found;
  for (const auto& config : reply->message.results[0].configs) {
    if (config.name == keys[0])
      found.address = monitor::reachable_http_address(std::string(config.value.value_or("")), kafka);
    if (config.name == keys[1]) found.tls = config.value == "true";
  }
  co_return found;
}

Task<Outcome<void>> OtherNodes::refresh_nodes() {
  if (std::chrono::steady_clock::now() < refreshed_at_ + kNodesKnownFor) co_return Outcome<void>();
  const std::vector<std::string> none;
  const auto metadata = co_await kafka_.metadata(&none);
  if (!metadata) co_return std::unexpected(metadata.error());
  std::vector<Node> nodes;
  for (const auto& broker : metadata->message.brokers) {
    if (broker.node_id == own_) continue;
    nodes.push_back(co_await look_up(client::address_text(broker.host, broker.port), broker.node_id));
  }
  nodes_ = std::move(nodes);
  refreshed_at_ = std::chrono::steady_clock::now();
  co_return Outcome<void>();
}

Task<Outcome<RelayedResponse>> OtherNodes::ask(const ops::HttpRequest& request, const Call& call) {
  const auto learnt = co_await refresh_nodes();
  if (!learnt) co_return std::unexpected(learnt.error());
  std::string silent;
  const std::vector<Node> nodes = nodes_;
  const SharedServices& shared_services = call.services.shared_services;
  const std::string pass = shared_services.http_authenticator.pass_for(call.visitor);
  const ops::HttpRequest relayed =
      relayed_request(request, pass,
                      shared_services.addresses.sign(call.visitor.user, call.kafka.caller().host,
                                                     shared_services.options.time()));
  for (const Node& node : nodes) {
    auto client = std::make_unique<ops::HttpClient>(kafka_.context());
    const bool is_private = node.tls || monitor::is_loopback_address(node.address);
    Result<ops::HttpResponse> response;
    if (!node.address.empty() && (pass.empty() || is_private)) {
      response = co_await async::ended<Result<ops::HttpResponse>>(
          [&](auto done) { client->send(relay_options(node.address, node.tls, node.key), relayed, done); });
    }
    if (!client->connected()) {
      silent += fmt::format("{}{}", silent.empty() ? "" : ", ", node.id);
      continue;
    }
    if (!response) {
      refreshed_at_ = {};
      co_return reject(503, 50302, fmt::format("node {} did not respond", node.id));
    }
    if (!response->body.contains(Consumers::kNotHere))
      co_return RelayedResponse(std::move(*response), std::move(client));
    client->close();
  }
  refreshed_at_ = {};
  co_return reject(404, 40403,
                   silent.empty()
                       ? "no node has this consumer"
                       : fmt::format("this node does not have this consumer and cannot forward the request "
                                     "to node {}. Set admin.listen to an address that the other nodes can "
                                     "reach, and set admin.tls = true if authentication is required",
                                     silent));
}

bool needs_relay(const Call& call, const Route& route) {
  // Any node can fetch the committed offsets of a consumer group.
  if (route.method == "GET" && route.path.ends_with("/offsets")) return false;
  return route.path.starts_with("/consumers/*/instances/*") && call.request.field(kRelayedField).empty() &&
         !call.services.consumers.has(call.parts[0], call.parts[1]);
}

Task<Outcome<void>> response_from_other_node(Call& call, ops::HttpExchange& exchange) {
  auto relayed = co_await call.services.others.ask(call.request, call);
  if (!relayed) co_return std::unexpected(std::move(relayed.error()));
  const bool has_events = call.request.method == "GET" && path_of(call.request.target).ends_with("/records");
  if (!has_events || relayed->answer.status != kDone || relayed->answer.body == "[]") {
    relayed->take();
    exchange.respond(std::move(relayed->answer));
    co_return Outcome<void>();
  }
  Delivery delivery(call.kafka, exchange);
  co_await delivery.send(std::move(relayed->answer));
  co_await delivery.watch();
  const bool taken = co_await delivery.taken();
  if (taken) relayed->take();
  co_return Outcome<void>();
}

}  // namespace esc::http
