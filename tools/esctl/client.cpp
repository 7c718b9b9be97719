#include "client.h"

#include <fmt/format.h>

#include <utility>

#include "esc/base/assert.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

// For what goes wrong before the first command.
std::string explain_entrance(const client::ClientError& failure, std::string_view option) {
  using enum client::ClientError::Kind;
  const std::string& address = failure.address;
  const std::string& cause = failure.cause;
  switch (failure.kind) {
    case bad_certificates: return fmt::format("cannot load the trust store for {}: {}", address, cause);
    case no_tls:
      return fmt::format(
          "{} does not use TLS. Check the port. For a plaintext listener, set security.protocol=PLAINTEXT or "
          "SASL_PLAINTEXT in the {} file",
          address, option);
    case wants_tls:
      return fmt::format(
          "{} closed the connection at the first request{}{}. If the listener requires TLS, set "
          "security.protocol=SSL or SASL_SSL in a {} file. Otherwise check that the port is a "
          "Kafka listener. See the server log for the reason",
          address, cause.empty() ? "" : ": ", cause, option);
    case no_agreement: return fmt::format("the TLS handshake with {} failed: {}", address, cause);
    case not_trusted:
      return fmt::format(
          "the certificate of {} is not trusted: {}. Specify its CA certificate in the {} file "
          "with ssl.truststore.type=PEM and ssl.truststore.location=FILE",
          address, cause, option);
    case other_host:
      return fmt::format(
          "the certificate of {} is for another host. Connect with a host name that is in the certificate, "
          "or add this name to the server's certificate",
          address);
    case bad_key_store: return fmt::format("cannot load the client certificate for {}: {}", address, cause);
    case wants_certificate:
      return fmt::format(
          "{} requires a TLS client certificate ({}). Set ssl.keystore.location, or ssl.certificate.location "
          "and ssl.key.location, in the {} file",
          address, cause, option);
    case certificate_rejected:
      return fmt::format("{} rejected the TLS client certificate: {}. See the server log for the reason",
                         address, cause);
    case wants_authentication:
      return fmt::format(
          "{} closed the connection, probably because the listener requires authentication. Provide SASL "
          "credentials or a client certificate in a {} file. See the server log for the reason",
          address, option);
    case no_token: return fmt::format("cannot get an OAuth token from {}", cause);
    default: return fmt::format("cannot authenticate to {}: {}", address, shown(cause));
  }
}

template <ConfigOption kOption>
std::string explain(const client::ClientError& failure) {
  using enum client::ClientError::Kind;
  const bool is_source = kOption != ConfigOption::command_config;
  const std::string_view option = kOption == ConfigOption::from_config ? "--from-config"
                                  : is_source                          ? "--source-config"
                                                                       : "--command-config";
  const std::string& address = failure.address;
  const std::string& cause = failure.cause;
  const std::string_view api = failure.api == nullptr ? "" : failure.api->name;
  switch (failure.kind) {
    case bad_address:
      return fmt::format("'{}' is not an address. Use HOST:PORT, for example 127.0.0.1:9092", address);
    case unknown_host:
      return fmt::format("cannot resolve {}: {}{}", address, cause, is_source ? "" : ". Check --bootstrap");
    case not_connected:
      if (client::is_path(address))
        return fmt::format(
            "cannot open {}: {}. Check that escd is running. Only root and the user that runs the server can "
            "open the admin socket",
            shown(address), cause);
      return fmt::format(
          "cannot connect to {}: {}. Check that escd is running and listening on this address{}", address,
          cause, is_source ? "" : ", or specify another address with --bootstrap or ESC_BOOTSTRAP");
    case bad_certificates:
    case no_tls:
    case wants_tls:
    case no_agreement:
    case not_trusted:
    case other_host:
    case bad_key_store:
    case wants_certificate:
    case certificate_rejected:
    case wants_authentication:
    case no_token:
    case authentication_failed: return explain_entrance(failure, option);
    case no_version:
      ESC_ASSERT(failure.api != nullptr);
      return fmt::format(
          "the server at {} does not support {} versions {} to {}. Use the esctl of the server's release",
          address, api, failure.api->min, failure.api->max);
    case request_too_long: return "the request is too large. Specify fewer topics at a time";
    case not_sent: return fmt::format("cannot send the request to {}: {}", address, cause);
    case no_response:
      return fmt::format(
          "{} did not respond in time. The server may be overloaded or stopped. To wait longer, use "
          "--timeout SECONDS",
          address);
    case closed:
      if (api.starts_with("Sasl"))
        return fmt::format(
            "{} closed the connection during SASL authentication because it cannot verify the credentials "
            "now. See the server log for the reason",
            address);
      return fmt::format(
          "{} closed the connection{}{}. The node may be unable to reach a majority (see esctl cluster "
          "status), the listener may require authentication (use {}), or the port may not be a "
          "Kafka listener. See the server log for the reason",
          address, cause.empty() ? "" : ": ", cause, option);
    case not_kafka:
      return fmt::format("the response from {} is not in the Kafka protocol ({}). Check the port", address,
                         cause);
    case foreign_response:
      return fmt::format("{} responded to {} with an unexpected correlation id", address, api);
    case malformed_response:
      return fmt::format("{} sent a malformed {} response: {} at byte {}", address, api, cause,
                         failure.position);
  }
  return cause;
}

std::string_view& program_client_id() {
  static std::string_view id = "esctl";
  return id;
}

client::ClientProgram speaker(ClusterAccess access) {
  return {.client_id = program_client_id(),
          .explain = access.option == ConfigOption::source_config ? explain<ConfigOption::source_config>
                     : access.option == ConfigOption::from_config ? explain<ConfigOption::from_config>
                                                                  : explain<ConfigOption::command_config>,
          .access = access.settings,
          .request_bytes_max = client::kMessageBytesMax};
}

}  // namespace

Result<client::Access> read_source_access(const std::string& path) {
  if (path.empty()) return {};
  auto file = client::read_access(path);
  if (!file) return std::unexpected(file.error());
  for (const std::string& warning : client::warnings_of(*file, path))
    fmt::print(stderr, "esctl: {}\n", warning);
  return std::move(file->access);
}

void set_client_id(std::string_view id) {
  program_client_id() = id;
}

Result<Client> connect_to(const std::string& address, Deadline deadline, ClusterAccess access) {
  return Client::connect(address, speaker(access), deadline, deadline);
}

client::BlockingCluster cluster_at(Bootstrap bootstrap, ClusterAccess access) {
  return {std::move(bootstrap), speaker(access)};
}

}  // namespace esc::esctl
