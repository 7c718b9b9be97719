#include "secure_probe.h"

#include <fmt/format.h>

#include <chrono>

#include "cluster_client.h"
#include "esc/auth/node_access.h"
#include "esc/io/own_addresses.h"
#include "esc/wire/api/describe_configs.h"
#include "node_status.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

Deadline probe_deadline() {
  return std::chrono::steady_clock::now() + std::chrono::seconds(3);
}

Status check_served(const std::string& address, const client::Access& access) {
  auto connection = connect_to(address, probe_deadline(), {.settings = &access});
  if (!connection) return std::unexpected(connection.error());
  const auto metadata = client::metadata_of(*connection, {});
  if (!metadata) return std::unexpected(metadata.error());
  if (metadata->message.controller_id < 0) return fail(Errc::not_leader, address + " reports no controller");
  return {};
}

client::Access without_login(client::Access access) {
  access.login.reset();
  return access;
}

template <class Response, class Request>
Result<Reply<Response>> ask_at(const std::string& address, const client::Access& access,
                               const Request& request) {
  auto connection = connect_to(address, probe_deadline(), {.settings = &access});
  if (!connection) return std::unexpected(connection.error());
  return connection->call<Response>(request);
}

Result<NodeSecurity> settings_at(const std::string& address, const client::Access& access,
                                 std::int32_t node) {
  constexpr std::int8_t kBrokerResource = 4;
  constexpr std::int8_t kDefaultSource = 5;
  const std::string name = std::to_string(node);
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = kBrokerResource, .resource_name = name, .configuration_keys = std::nullopt};
  const auto reply = ask_at<wire::DescribeConfigsResponse>(
      address, access, wire::DescribeConfigsRequest{.resources = {&resource, 1}});
  if (!reply) return std::unexpected(reply.error());
  NodeSecurity settings;
  for (const auto& result : reply->message.results) {
    if (result.error_code != wire::ErrorCode::none)
      return std::unexpected(server_error("cannot read the settings of node " + name, result.error_code,
                                          result.error_message.value_or("")));
    for (const auto& config : result.configs) {
      settings.take(config.name, config.value.value_or(""));
      if (config.name == "admin.listen")
        settings.admin_listen_is_default = config.config_source == kDefaultSource;
    }
  }
  return settings;
}

// Returns nothing for a node whose HTTP port esctl cannot address: a node with the default port takes another
// one if that is in use, and a loopback address can belong to another machine.
std::optional<std::string> http_address(const SecureNode& node, const NodeSecurity& settings) {
  const std::string& listen = settings.admin_listen;
  if (listen.empty() || listen.ends_with(":0") || settings.admin_listen_is_default) return std::nullopt;
  const std::string host = host_of(listen);
  if (host == "0.0.0.0" || host == "::")
    return node.open.substr(0, node.open.rfind(':')) + listen.substr(listen.rfind(':'));
  if (io::find_host(host_of(node.open)) != io::HostPlace::here && io::is_loopback(host)) return std::nullopt;
  return listen;
}

}  // namespace

bool SecureProbe::takes_logins(const SecureNode& node) const {
  return check_served(node.secure, administrator_).has_value();
}

client::Access SecureProbe::access_for_first_port(const SecureNode& node) const {
  const auto known = settings(node);
  client::Access access = administrator_;
  access.tls = known && known->kafka_tls;
  return access;
}

bool SecureProbe::is_closed(const SecureNode& node) const {
  return takes_logins(node) && !check_served(node.open, without_login(access_for_first_port(node)));
}

Result<NodeSecurity> SecureProbe::settings(const SecureNode& node) const {
  return settings_at(node.secure, administrator_, node.id);
}

Status SecureProbe::verify(const SecureNode& node, const NodeSecurity& settings) const {
  if (settings.kafka_tls) {
    if (const Status served = check_served(node.open, administrator_); !served)
      return fail(served.error().code,
                  fmt::format("node {} has kafka.tls = true, but a TLS connection failed: {}", node.id,
                              served.error().message));
    if (settings.kafka_login && check_served(node.open, without_login(administrator_)))
      return fail(
          Errc::invalid_argument,
          fmt::format("node {} has kafka.require_authentication = true, but {} serves unauthenticated "
                      "clients. Check that this address leads to kafka.listen of the node",
                      node.id, node.open));
  }
  return settings.admin_tls ? verify_http(node, settings) : Status{};
}

// A firewall may hide the port, and its clients may use other names. So only a plaintext response is an
// error.
Status SecureProbe::verify_http(const SecureNode& node, const NodeSecurity& settings) const {
  const auto address = http_address(node, settings);
  if (!address) return {};
  const auto socket =
      client::Socket::open(*address, probe_deadline(), client::kMessageBytesMax, &administrator_);
  if (socket || socket.error().kind != client::ClientError::Kind::no_tls) return {};
  return fail(
      Errc::invalid_argument,
      fmt::format("node {} has admin.tls = true, but {} does not use TLS: check that this address leads "
                  "to admin.listen of the node",
                  node.id, shown(*address)));
}

bool SecureProbe::shows(const SecureNode& node, const std::string& certificate) const {
  const auto socket =
      client::Socket::open(node.secure, probe_deadline(), client::kMessageBytesMax, &administrator_);
  return socket && certificate.starts_with((*socket)->server_certificate());
}

// The secret lets a client authenticate as a node.
bool SecureProbe::knows_secret(const SecureNode& node, const std::string& secret) const {
  auto [user, password] = auth::node_access(secret);
  client::Access as_node = administrator_;
  as_node.login = client::SaslCredentials{
      .hash = auth::Hash::sha_256, .user = std::move(user), .password = std::move(password)};
  return connect_to(node.secure, probe_deadline(), {.settings = &as_node}).has_value();
}

bool SecureProbe::takes_one_secret(const SecureNode& node) const {
  const auto status =
      ask_at<wire::NodeStatusResponse>(node.secure, administrator_, wire::NodeStatusRequest{});
  return status && status->message.secrets == 1;
}

Result<Reply<wire::DescribeClientsResponse>> SecureProbe::clients(const SecureNode& node) const {
  auto reply =
      ask_at<wire::DescribeClientsResponse>(node.secure, administrator_, wire::DescribeClientsRequest{});
  if (!reply || reply->message.error_code == wire::ErrorCode::none) return reply;
  return std::unexpected(server_error(fmt::format("cannot list the clients of node {}", node.id),
                                      reply->message.error_code, ""));
}

// A node that has no secure listener yet accepts the administrator's SCRAM login at kafka.listen.
bool SecureProbe::is_whole(const SecurePlan& plan) const {
  const client::Access plaintext{.tls = false, .login = administrator_.login};
  ClusterReport report;
  for (const SecureNode& node : plan) {
    report.nodes.push_back(
        report_node(node.id, node.secure, probe_deadline(), {.settings = &administrator_}));
    if (report.nodes.back().answered()) continue;
    report.nodes.back() = report_node(node.id, node.open, probe_deadline(), {.settings = &plaintext});
  }
  return caught_up(report);
}

std::optional<Reply<wire::DescribeNodesResponse>> SecureProbe::members(const SecurePlan& plan) const {
  for (const SecureNode& node : plan) {
    const client::Access access = access_for_first_port(node);
    // A node that knows no controller may have been removed, and then has an old list.
    if (!check_served(node.open, access)) continue;
    auto reply = ask_at<wire::DescribeNodesResponse>(node.open, access, wire::DescribeNodesRequest{});
    if (reply && reply->message.error_code == wire::ErrorCode::none) return std::move(*reply);
  }
  return std::nullopt;
}

}  // namespace esc::esctl
