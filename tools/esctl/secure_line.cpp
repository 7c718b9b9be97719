// The command line of esctl secure.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"
#include "secure_probe.h"

namespace esc::esctl {

namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kHostCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:";

bool begins_with_node_id(const std::string& text) {
  const std::size_t equals = text.find('=');
  return equals > 0 && equals <= 9 && text.find_first_not_of(kDigits) == equals;
}

// Refused while parsing, so that it is a usage error.
std::string check_new_port(const std::string& text) {
  const auto address = split_host_port(std::string_view(text).substr(text.find('=') + 1));
  const bool is_whole = begins_with_node_id(text) && address &&
                        address->host.find_first_not_of(kHostCharacters) == std::string::npos;
  return is_whole ? std::string()
                  : fmt::format("'{}' is not ID=HOST:PORT, for example 1=events-1.example.net:9093", text);
}

std::string check_certificate_name(const std::string& text) {
  const std::size_t equals = text.find('=');
  const std::string host = equals == std::string::npos ? text : text.substr(equals + 1);
  const bool is_whole = (equals == std::string::npos || begins_with_node_id(text)) && !host.empty() &&
                        host.front() != '.' && host.find_first_not_of(kHostCharacters) == std::string::npos &&
                        std::ranges::count(host, ':') != 1;
  return is_whole
             ? std::string()
             : fmt::format("'{}' is not HOST or ID=HOST, for example 1=events-1.example.net", shown(text));
}

std::string check_since(const std::string& text) {
  return parse_length(text).value_or(-1) >= 0 ? ""
                                              : fmt::format("'{}' is not a duration such as 2h", shown(text));
}

void add_certificate_options(CLI::App& app, const std::shared_ptr<SecureOptions>& requested) {
  const auto take_name = [requested](const std::string& name) {
    const std::size_t equals = name.find('=');
    const bool for_all = equals == std::string::npos;
    requested->names.emplace(for_all ? 0 : std::stoi(name), for_all ? name : name.substr(equals + 1));
  };
  app.add_option("--name")
      ->description(
          "Additional host name or address for the certificate of one node or all nodes; may be repeated")
      ->type_name("[ID=]HOST")
      ->take_all()
      ->check(check_certificate_name)
      ->each(take_name);
  app.add_option("--ca-cert", requested->company.certificates,
                 "Certificate chain of your own CA, up to the root; may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
  app.add_option(
         "--ca-key", requested->company.key,
         "Private key of your CA, which is never copied. Without it, the command writes signing requests")
      ->type_name("FILE");
  app.add_option("--ca-password-file", requested->company.password_file,
                 "File with the password of an encrypted CA key or PKCS#12 store")
      ->type_name("FILE");
}

void add_closing_options(CLI::App& app, const std::shared_ptr<SecureOptions>& requested) {
  auto* close =
      app.add_flag("--enforce", requested->closes, "Require TLS and authentication on the remaining ports");
  app.add_flag("--force", requested->forces, "Skip the confirmation if clients still use the plaintext ports")
      ->needs(close);
  app.add_option("--since")
      ->description("List disconnected clients that were active within this time (default: 7d)")
      ->type_name("TIME")
      ->check(check_since)
      ->each([requested](const std::string& time) { requested->since_ms = parse_length(time).value_or(0); });
}

std::string check_user(const std::string& name) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._@-";
  const bool is_plain = !name.empty() && name.find_first_not_of(kPlain) == std::string::npos;
  return is_plain ? "" : "the user name must consist of letters, digits, '.', '_', '@' and '-'";
}

}  // namespace

void add_secure(CLI::App& root, Options& options, Command& chosen) {
  auto* app = root.add_subcommand("secure", "Enable TLS and SASL authentication without downtime.");
  auto requested = std::make_shared<SecureOptions>();
  app->add_option("--dir", requested->directory, "Directory for keys, certificates and settings")
      ->capture_default_str();
  app->add_option("--user", requested->user, "Name of the first administrator")
      ->check(check_user)
      ->capture_default_str();
  auto ports = std::make_shared<std::vector<std::string>>();
  app->add_option("--address", *ports,
                  "Advertised address of a node's TLS listener (default: its Kafka address with the next "
                  "port); may be repeated")
      ->type_name("ID=HOST:PORT")
      ->check(check_new_port)
      ->allow_extra_args(false);
  add_closing_options(*app, requested);
  add_certificate_options(*app, requested);
  app->add_flag("--no-wait", requested->no_wait,
                "Print the next step and exit; run the command again to continue");
  add_socket(*app, options);
  app->footer(
      "\n"
      "Run this command with sudo on a node's machine. It creates a CA (unless you provide one), a "
      "certificate\n"
      "for each node, the first administrator and client settings. It does not reconfigure the nodes "
      "itself.\n"
      "It prints the commands to run on each node in turn, and verifies the result.\n\n"
      "EXAMPLES\n"
      "  sudo esctl secure\n"
      "  sudo esctl secure --ca-cert chain.pem --ca-key issuing.key\n"
      "  esctl secure --enforce\n"
      "  esctl secure renew\n"
      "  esctl secure change-ca");
  auto* renew = app->add_subcommand("renew", "Renew the node certificates with the same CA.");
  renew->footer(
      "\n"
      "The nodes keep their keys and load the new certificates within ten seconds, without a restart.");
  auto* ca = app->add_subcommand("change-ca", "Replace the CA that signs the node certificates.");
  ca->add_flag("--finish", requested->finishes, "Switch to the new CA after all clients have the new ca.pem");
  ca->footer(
      "\n"
      "The first run adds the new CA to ca.pem, which you distribute to all clients. A second run with "
      "--finish\n"
      "issues node certificates from the new CA and removes the old CA. No restart is needed.");
  auto* secret = app->add_subcommand("change-secret",
                                     "Rotate the cluster secret, which authenticates nodes to each other.");
  secret->footer(
      "\n"
      "cluster.secret_file must be /etc/escd/secret. The rotation takes two rolling restarts. The first "
      "adds\n"
      "the new secret, and the second removes the old one.");
  app->require_subcommand(0, 1);
  app->callback([&options, &chosen, requested, ports, renew, ca, secret] {
    for (const std::string& port : *ports)
      requested->addresses[std::stoi(port)] = port.substr(port.find('=') + 1);
    const auto run = renew->parsed()    ? &secure_renew
                     : ca->parsed()     ? &secure_change_ca
                     : secret->parsed() ? &secure_change_secret
                                        : &secure;
    chosen = [&options, requested, run] {
      set_client_id(kProbeClientId);
      return plain(run(options, *requested));
    };
  });
}

}  // namespace esc::esctl
