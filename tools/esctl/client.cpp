#include "client.h"

#include <fmt/format.h>

#include <utility>

#include "esc/base/text.h"

namespace esc::esctl {

namespace {

// For what goes wrong before the first command.
std::string explain_entrance(const client::Trouble& trouble) {
  using enum client::Trouble::Kind;
  const std::string& address = trouble.address;
  const std::string& cause = trouble.cause;
  switch (trouble.kind) {
    case bad_certificates: return fmt::format("cannot load the trust store for {}: {}", address, cause);
    case no_tls:
      return fmt::format(
          "{} does not speak TLS. Check the port; or is it a listener without TLS? Then the file of "
          "--command-config has security.protocol=PLAINTEXT or SASL_PLAINTEXT",
          address);
    case wants_tls:
      return fmt::format(
          "{} closed the connection at the first request{}{}. Does it want TLS? Then name a file with "
          "security.protocol=SSL or SASL_SSL by --command-config. Otherwise check that the port is a Kafka "
          "listener. The server's log has the reason",
          address, cause.empty() ? "" : ": ", cause);
    case no_agreement: return fmt::format("{} and esctl do not agree on TLS: {}", address, cause);
    case not_trusted:
      return fmt::format(
          "the certificate of {} is not trusted: {}. Name the certificate of its CA in the file of "
          "--command-config: ssl.truststore.type=PEM and ssl.truststore.location=FILE",
          address, cause);
    case other_host:
      return fmt::format(
          "the certificate of {} is for another host. Write the address by a name that the certificate "
          "has, or give the server a certificate with this one",
          address);
    case bad_key_store: return fmt::format("cannot load the client certificate for {}: {}", address, cause);
    case wants_certificate:
      return fmt::format(
          "{} requires a TLS client certificate ({}). Set ssl.keystore.location, or ssl.certificate.location "
          "and ssl.key.location, in the file of --command-config",
          address, cause);
    case certificate_rejected:
      return fmt::format("{} rejected the TLS client certificate: {}. The server's log has the reason",
                         address, cause);
    case wants_authentication:
      return fmt::format(
          "{} closed the connection, as a listener does that requires authentication. Name a file with a "
          "SASL login or a client certificate by --command-config. The server's log has the reason",
          address);
    case no_token: return fmt::format("cannot get an OAuth token from {}", cause);
    default:
      return fmt::format("SASL authentication failed: {} refused the login: {}", address, shown(cause));
  }
}

std::string explain(const client::Trouble& trouble) {
  using enum client::Trouble::Kind;
  const std::string& address = trouble.address;
  const std::string& cause = trouble.cause;
  const std::string_view api = trouble.api == nullptr ? "" : trouble.api->name;
  switch (trouble.kind) {
    case bad_address:
      return fmt::format("'{}' is not an address: write HOST:PORT, for instance 127.0.0.1:9092", address);
    case unknown_host: return fmt::format("cannot resolve {}: {}. Check --bootstrap", address, cause);
    case not_connected:
      if (client::is_path(address))
        return fmt::format(
            "cannot open {}: {}. Is escd running there? Only root and the user of escd may use a node's "
            "own socket",
            shown(address), cause);
      return fmt::format(
          "cannot connect to {}: {}. Is escd running and listening there? Its --kafka option "
          "says where; name the address with --bootstrap or ESC_BOOTSTRAP",
          address, cause);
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
    case login_refused: return explain_entrance(trouble);
    case no_version:
      return fmt::format(
          "the server at {} does not offer {} in versions {} to {}; use an esctl of its release", address,
          api, trouble.api->min, trouble.api->max);
    case request_too_long: return "the request is too large; name fewer topics at once";
    case not_sent: return fmt::format("sending to {}: {}", address, cause);
    case no_answer:
      return fmt::format(
          "{} did not answer in time. The server may be overloaded or stopped; allow more "
          "with --timeout SECONDS",
          address);
    case closed:
      if (api.starts_with("Sasl"))
        return fmt::format(
            "{} closed the connection during SASL authentication: it cannot verify the credentials now. The "
            "server's log has the reason",
            address);
      return fmt::format(
          "{} closed the connection{}{}. A node does so while it finds no majority of the others, which "
          "esctl cluster status shows, and where it wants a login, which --command-config brings. "
          "Otherwise: is it a Kafka listener? The server's log says why",
          address, cause.empty() ? "" : ": ", cause);
    case not_kafka:
      return fmt::format("{} answered with something that is not Kafka's protocol ({}); check the port",
                         address, cause);
    case foreign_answer: return fmt::format("{} answered {} with a foreign correlation id", address, api);
    case malformed_answer:
      return fmt::format("{} sent a {} answer that cannot be read: {} at byte {}", address, api, cause,
                         trouble.position);
  }
  return cause;
}

std::string_view& program_client_id() {
  static std::string_view id = "esctl";
  return id;
}

client::Speaker speaker() {
  return {.client_id = program_client_id(), .explain = explain, .access = &client::program_access()};
}

}  // namespace

AccessForNow::AccessForNow(client::Access access)
    : before_(std::exchange(client::program_access(), std::move(access))) {}

AccessForNow::~AccessForNow() {
  client::program_access() = std::move(before_);
}

void set_client_id(std::string_view id) {
  program_client_id() = id;
}

Result<Client> connect_to(const std::string& address, Deadline deadline) {
  return Client::connect(address, speaker(), deadline, deadline);
}

client::BlockingCluster cluster_at(Bootstrap bootstrap) {
  return {std::move(bootstrap), speaker()};
}

}  // namespace esc::esctl
