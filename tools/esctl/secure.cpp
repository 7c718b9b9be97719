// secure: from an open cluster to a closed one, while its clients work.
//
// Nothing here changes a node. What nodes need is made in a directory; SecureGuide says what to do with it.
// Each run looks how far the cluster has come, so that it can be ended at any time.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "administrator.h"
#include "commands.h"
#include "esc/client/access.h"
#include "json.h"
#include "password.h"
#include "secure_certificates.h"
#include "secure_clients.h"
#include "secure_files.h"
#include "secure_guide.h"
#include "secure_nodes.h"
#include "terminal.h"

namespace esc::esctl {

namespace {

// --- what is made -------------------------------------------------------------------------------------

// Returns the nodes whose request is not signed yet.
Result<SecurePlan> make_certificates(const SecureFolder& folder, const SecurePlan& plan,
                                     const SecureOptions& requested) {
  if (Status status = choose_ca(folder, plan, requested.company); !status)
    return std::unexpected(status.error());
  const SecurePlan lacking = without_certificate(folder, plan);
  if (lacking.empty()) return lacking;
  const auto ca = read_ca(folder, requested.company);
  if (!ca) return std::unexpected(ca.error());
  return certify(folder, *ca, lacking);
}

// The file comes first: a password that is nowhere written would be lost.
Result<client::Access> make_administrator(const SecureFolder& folder, const Options& options,
                                          const SecureOptions& requested) {
  const bool is_new = !folder.has(kAdministratorFile);
  if (is_new) {
    const auto ca = folder.read(kCaFile);
    if (!ca) return std::unexpected(ca.error());
    const Status status =
        folder.add(kAdministratorFile, admin_properties(requested.user, make_password(), *ca));
    if (!status) return std::unexpected(status.error());
  }
  auto access = read_administrator(folder);
  if (!access) return access;
  const Status made = create_administrator(options, access->login->user, access->login->password);
  if (made) return access;
  const bool exists = made.error().code == Errc::already_exists;
  if (exists && !is_new) return access;  // an earlier run has made him
  if (exists) {
    folder.remove(kAdministratorFile);
    return fail(Errc::already_exists, fmt::format("user {} already exists with a different password. Choose "
                                                  "another name for the administrator with --user",
                                                  requested.user));
  }
  return fail(made.error().code,
              made.error().message +
                  ". To create the first administrator, run this command with sudo on a node's machine");
}

// --- what is said -------------------------------------------------------------------------------------

constexpr const char* kHttpChanges =
    "\n"
    "The HTTP listener (admin.listen) will require HTTPS and authentication:\n"
    "- Prometheus needs scheme: https, ca.pem as ca_file, and a user or http.allow_metrics = true.\n"
    "- Health probes must use HTTPS. /livez and /readyz need no authentication.\n"
    "- Browsers, proxies and REST clients must use HTTPS and trust ca.pem.\n"
    "All clients must use a host name that is in the node's certificate. Add names with --name [ID=]HOST.";

std::string overview(const SecureFolder& folder, const SecurePlan& plan) {
  const auto row = [](std::string_view file, const std::string& text) {
    return fmt::format("  {:<17} {}\n", file, text);
  };
  const bool is_own = !folder.has(kCompanyCaFile);
  return fmt::format("These files are in {}, which only you can read:\n\n", shown(folder.path())) +
         (is_own
              ? row(kCaKeyFile,
                    "the private key of the new CA. It can sign certificates for any node, so keep it secret")
              : "") +
         row(kCaFile, is_own ? fmt::format("the CA certificate for clients, valid for {} years", kCaYears)
                             : "the root certificate of your CA, for clients") +
         row(folder_of(plan.front()) + (plan.size() == 1 ? "" : ", ..."), "the files for each node") +
         row(kAdministratorFile, "the first administrator's credentials, for esctl and Kafka's tools") +
         row(kClientsFile, "settings for Java, Python, Go, Node.js and kcat") +
         "\n"
         "First, each node gets a second listener with TLS and authentication. The existing listener stays "
         "open.";
}

void say_what_clients_do(const SecureGuide& guide, const SecurePlan& plan, const SecureOptions& requested) {
  say(fmt::format(
      "\n"
      "Every node accepts clients with TLS and authentication: {}\n"
      "{}\n"
      "Move the clients to the TLS listeners, as {}/{} describes.\n"
      "Then enforce TLS and authentication on the remaining ports:\n\n"
      "  {}",
      secure_bootstrap(plan),
      remaining_clients_text(find_remaining_clients(guide.probe(), plan, requested.since_ms)),
      shown(requested.directory), kClientsFile, secure_command("--enforce", requested.directory)));
  say(kHttpChanges);
}

// Returns nothing if the node does not respond, or fails the check of its TLS ports.
std::optional<std::vector<PlaintextPort>> plaintext_ports(const SecureProbe& probe, const SecureNode& node) {
  const auto settings = probe.settings(node);
  if (!settings || !probe.verify(node, *settings)) return std::nullopt;
  return settings->plaintext_ports(node);
}

void say_result(const SecureProbe& probe, const SecurePlan& plan) {
  std::string remaining;
  for (const SecureNode& node : plan) {
    const auto ports = plaintext_ports(probe, node);
    if (!ports) remaining += fmt::format("- node {} has not responded: run this command again\n", node.id);
    for (const PlaintextPort& port : ports.value_or(std::vector<PlaintextPort>()))
      remaining += fmt::format("- node {}: {} at {}\n", node.id, shown(port.name), shown(port.address));
  }
  say(remaining.empty() ? "\nTLS and authentication are enforced: no node has a plaintext port."
                        : "\n"
                          "TLS and authentication are enforced, except for these listeners without TLS. "
                          "Remove each of them from\n"
                          "kafka.listeners, or configure it to require TLS and authentication:\n" +
                              remaining);
  say("ACLs control what each client may do. Create them with esctl acl. If authorization is still off,\n"
      "esctl config set kafka.authorization=observe logs the requests that the ACLs would deny.");
}

Json ports_json(const std::vector<PlaintextPort>& ports) {
  Json all = Json::array();
  for (const PlaintextPort& port : ports)
    all.push(
        Json::object().set("name", port.name).set("address", port.address.empty() ? Json() : port.address));
  return all;
}

void print_state(const SecureFolder& folder, const SecurePlan& plan, const SecureProbe& probe,
                 const SecureOptions& requested) {
  const RemainingClients remaining = find_remaining_clients(probe, plan, requested.since_ms);
  Json nodes = Json::array();
  bool all_closed = true;
  bool all_encrypted = true;
  for (const SecureNode& node : plan) {
    const bool is_closed = probe.is_closed(node);
    const auto ports = plaintext_ports(probe, node);
    const bool is_encrypted = ports && ports->empty();
    all_closed = all_closed && is_closed;
    all_encrypted = all_encrypted && is_encrypted;
    const auto observed = remaining.observed_ms.find(node.id);
    Json json = Json::object();
    json.set("node", node.id).set("address", node.secure).set("takes_logins", probe.takes_logins(node));
    json.set("closed", is_closed).set("encrypted", is_encrypted);
    json.set("plaintext_ports", ports ? ports_json(*ports) : Json());
    nodes.push(
        json.set("clients_observed_ms", observed == remaining.observed_ms.end() ? Json() : observed->second));
  }
  Json json = Json::object();
  json.set("directory", folder.path()).set("closed", all_closed).set("encrypted", all_encrypted);
  json.set("nodes", std::move(nodes)).set("clients", remaining_clients_json(remaining));
  json.set("clients_complete", remaining.complete && remaining.dropped == 0);
  fmt::print("{}\n", json.set("signing_requests", requests_json(folder, plan)).text());
}

// --- closing ------------------------------------------------------------------------------------------

// The list is read again before each node, until the operator has accepted that clients lose access.
// Scripts get the list but no question, because released versions closed the ports without one.
Status close_cluster(const SecureGuide& guide, const SecurePlan& plan, const SecureOptions& requested) {
  bool is_first = true;
  bool is_accepted = false;
  const auto may_close = [&]() -> Status {
    if (is_accepted) return {};
    const RemainingClients remaining = find_remaining_clients(guide.probe(), plan, requested.since_ms);
    if (!remaining.complete) return remaining.complete;
    const bool is_used = !remaining.clients.empty();
    if (std::exchange(is_first, false) || is_used) say(remaining_clients_text(remaining) + kHttpChanges);
    is_accepted =
        is_used &&
        (requested.forces ||
         confirm_at_terminal("\nThe listed clients will lose access. Enforce TLS and authentication?"));
    if (!is_used || is_accepted) return {};
    return fail(
        Errc::busy,
        fmt::format(
            "the plaintext ports stay open because the listed clients use them. Move the clients to {}. Use "
            "--since TIME to ignore clients that disconnected earlier, or --force to continue anyway",
            secure_bootstrap(plan)));
  };
  const auto is_done = guide.close_ports(may_close);
  if (!is_done) return std::unexpected(is_done.error());
  if (*is_done) say_result(guide.probe(), plan);
  return {};
}

}  // namespace

Status secure(const Options& options, const SecureOptions& requested) {
  const auto folder = SecureFolder::open(requested.directory);
  if (!folder) return std::unexpected(folder.error());
  const auto plan = update_plan(*folder, options, requested);
  if (!plan) return std::unexpected(plan.error());
  const auto unsigned_nodes = make_certificates(*folder, *plan, requested);
  if (!unsigned_nodes) return std::unexpected(unsigned_nodes.error());
  const bool is_new = !folder->has(kAdministratorFile);
  auto administrator = is_new ? make_administrator(*folder, options, requested) : read_administrator(*folder);
  if (!administrator) return std::unexpected(administrator.error());
  const SecureGuide guide(*plan, *administrator, *folder, !requested.no_wait);
  const SecureProbe& probe = guide.probe();
  // An earlier run may have ended before the administrator was there.
  const auto takes_logins = [&probe](const SecureNode& node) { return probe.takes_logins(node); };
  if (!is_new && std::ranges::none_of(*plan, takes_logins) && !probe.members(*plan)) {
    administrator = make_administrator(*folder, options, requested);
    if (!administrator) return std::unexpected(administrator.error());
  }
  if (options.output == Output::json) {
    print_state(*folder, *plan, probe, requested);
    return {};
  }
  if (is_new) say(overview(*folder, *plan));
  if (!unsigned_nodes->empty()) {
    say(request_instructions(*folder, *unsigned_nodes));
    return {};
  }
  if (!guide.open_ports()) return {};
  if (!guide.install_certificates(true)) {
    say("When that is done, run the same command again.");
    return {};
  }
  const auto is_locked_down = [&](const SecureNode& node) {
    const auto settings = probe.settings(node);
    return settings && settings->is_locked_down();
  };
  if (requested.closes) return close_cluster(guide, *plan, requested);
  if (std::ranges::all_of(*plan, is_locked_down)) {
    say_result(probe, *plan);
  } else {
    say_what_clients_do(guide, *plan, requested);
  }
  return {};
}

}  // namespace esc::esctl
