// `esctl debug bundle` stores the diagnostics of all nodes in one archive.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <map>
#include <set>
#include <utility>

#include "administrator.h"
#include "commands.h"
#include "esc/app/build_info.h"
#include "esc/base/moment.h"
#include "esc/base/wall_clock.h"
#include "esc/client/health.h"
#include "esc/wire/api/describe_nodes.h"
#include "interruption.h"
#include "json.h"
#include "node_diagnostics.h"
#include "secure_folder.h"
#include "tar_archive.h"

namespace esc::esctl {

namespace {

using NodeAddresses = std::map<std::int32_t, std::string>;

// Finds the usual errors before the collection, which may take a while.
Status check_bundle_path(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (fs::exists(fs::symlink_status(path, ignored)))
    return fail(Errc::already_exists, shown(path) + " already exists. Specify the name of a new file");
  if (::access(fs::absolute(path, ignored).parent_path().c_str(), W_OK | X_OK) == 0) return {};
  return std::unexpected(system_error("cannot write " + shown(path)));
}

// Adds the nodes that one node knows, unless they already have an address.
Status add_known_nodes(const std::string& address, Deadline deadline, NodeAddresses& nodes) {
  auto client = connect_to(address, deadline);
  if (!client) return std::unexpected(client.error());
  const auto described = client->call<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{});
  if (!described) return std::unexpected(described.error());
  const auto add = [&](const auto& listed) {
    for (const auto& node : listed) nodes.emplace(node.node_id, client::address_text(node.host, node.port));
  };
  if (described->message.error_code == wire::ErrorCode::none) {
    nodes[described->message.node_id] = address;  // this address works even if the advertised one is wrong
    add(described->message.nodes);
    return {};
  }
  // Metadata needs no permission, but omits unreachable nodes.
  const auto metadata = metadata_of(*client, {});
  if (!metadata) return std::unexpected(metadata.error());
  add(metadata->message.brokers);
  return {};
}

// Queries all given addresses, because an isolated or removed node may have an outdated list. The admin
// socket comes last, since it advertises only the first listener of the other nodes.
Result<NodeAddresses> find_bundle_nodes(const Options& options) {
  const std::string socket = admin_socket(options);
  Bootstrap addresses = socket.empty() || options.names_bootstrap ? options.addresses() : Bootstrap();
  if (!socket.empty()) addresses.push_back(socket);
  const auto time_each = std::chrono::milliseconds(options.timeout_ms() / std::ssize(addresses));
  NodeAddresses nodes;
  Status status;
  for (const std::string& address : addresses) {
    const Status added = add_known_nodes(address, Deadline::clock::now() + time_each, nodes);
    if (added) continue;
    if (address == socket && !nodes.empty()) fmt::print(stderr, "esctl: {}\n", added.error().message);
    add_failure(status, added.error());
  }
  if (!nodes.empty()) return nodes;
  add_failure(status, {Errc::closed,
                       "no bundle was written. If a node is running, use --socket DATA_DIR/admin.sock on its "
                       "machine. Otherwise, save the output of journalctl -u escd"});
  return std::unexpected(status.error());
}

// Uses one thread per node, so that a node that hangs takes no time from the others.
std::vector<NodeDiagnostics> collect_all_diagnostics(const NodeAddresses& addresses, Deadline deadline) {
  std::vector<std::future<NodeDiagnostics>> running;
  for (const auto& [id, address] : addresses)
    running.push_back(std::async(std::launch::async, collect_diagnostics, id, address, deadline));
  std::vector<NodeDiagnostics> nodes;
  for (auto& each : running) nodes.push_back(each.get());
  return nodes;
}

// Returns true if the responding nodes have contact with a node that sent no status, for example because
// esctl has no credentials for it.
bool lacks_running_node(const std::vector<NodeDiagnostics>& nodes) {
  constexpr std::int64_t kRecentContactMs = 1000;
  std::set<std::int32_t> running;
  for (const NodeDiagnostics& node : nodes) {
    if (!node.status) continue;
    for (const auto& group : node.status->message.groups) {
      running.insert(group.leader_id);
      for (const auto& peer : group.peers) {
        if (peer.last_contact_ms >= 0 && peer.last_contact_ms < kRecentContactMs)
          running.insert(peer.node_id);
      }
    }
  }
  return std::ranges::any_of(
      nodes, [&](const NodeDiagnostics& node) { return !node.status && running.contains(node.id); });
}

// Returns the findings of `cluster status` that need no canary record, or null if they would be misleading.
Json bundle_findings(const std::vector<NodeDiagnostics>& nodes) {
  const auto has_status = [](const NodeDiagnostics& node) { return node.status.has_value(); };
  if (std::ranges::none_of(nodes, has_status) || lacks_running_node(nodes)) return {};
  std::vector<client::NodeReport> reports;
  for (const NodeDiagnostics& node : nodes)
    reports.push_back(
        {.id = node.id, .status = node.status ? &node.status->message : nullptr, .heard_ms = node.status_ms});
  const client::Health health = client::evaluate_health(reports);
  Json findings = Json::array();
  for (const auto* list : {&health.unhealthy, &health.degraded, &health.notes}) {
    for (const std::string& text : *list) findings.push(text);
  }
  return findings;
}

Json bundle_manifest(const std::vector<NodeDiagnostics>& nodes, const std::tm& created) {
  Json listed = Json::array();
  Json missing = Json::array();
  for (const NodeDiagnostics& node : nodes) {
    const Json version = node.status ? Json(node.status->message.version) : Json();
    listed.push(Json::object().set("id", node.id).set("address", node.address).set("version", version));
    for (const auto& [reason, names] : node.missing) {
      missing.push(Json::object().set("node", node.id).set("files", json_array(names)).set("reason", reason));
    }
  }
  Json json = Json::object();
  json.set("created", fmt::format("{:%FT%TZ}", created)).set("created_by", app::version_line("esctl"));
  json.set("nodes", std::move(listed))
      .set("findings", bundle_findings(nodes))
      .set("missing", std::move(missing));
  return json;
}

}  // namespace

Status debug_bundle(const Options& options, const std::string& file) {
  const std::time_t now = wall_ms() / 1000;
  const std::string name = fmt::format("esc-bundle-{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now));
  const std::string path = file.empty() ? name + ".tar.gz" : file;
  if (Status status = path == "-" ? Status() : check_bundle_path(path); !status) return status;
  const auto addresses = find_bundle_nodes(options);
  if (!addresses) return std::unexpected(addresses.error());
  const auto nodes = collect_all_diagnostics(*addresses, options.deadline());

  Json manifest = bundle_manifest(nodes, fmt::gmtime(now));
  TarArchive archive(now);
  archive.add(name + "/manifest.json", manifest.text() + "\n");
  for (const NodeDiagnostics& node : nodes) {
    for (const auto& [each, content] : node.files)
      archive.add(fmt::format("{}/node-{}/{}", name, node.id, each), content);
    for (const auto& [reason, names] : node.missing)
      fmt::print(stderr, "esctl: node {}: cannot collect {}: {}\n", node.id,
                 names[0] == "*" ? "any file" : fmt::format("{}", fmt::join(names, ", ")), shown(reason));
  }
  const auto bytes = archive.finish();
  if (!bytes) return std::unexpected(bytes.error());
  if (path == "-") {
    fmt::print("{}", *bytes);
    return {};
  }
  // A signal must not leave a partial file.
  defer_interruption();
  ::signal(SIGXFSZ, SIG_IGN);
  if (Status status = write_private_file(path, *bytes); !status) return status;
  if (options.output == Output::json) {
    fmt::print("{}\n", manifest.set("file", path).set("bytes", bytes->size()).text());
    return {};
  }
  fmt::print(
      "Wrote {} ({}), with data from {} of {}.\n"
      "It has no secrets or records, but has addresses and the names of users, topics and consumer groups.\n",
      shown(path), size_text(std::ssize(*bytes)),
      std::ranges::count_if(nodes, [](const NodeDiagnostics& node) { return !node.files.empty(); }),
      counted(nodes.size(), "node"));
  return {};
}

}  // namespace esc::esctl
