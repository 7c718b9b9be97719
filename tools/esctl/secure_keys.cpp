// secure renew, change-ca, change-secret: what a closed cluster is trusted by changes while its clients work.
//
// The CA changes in two steps. First clients learn to trust both; then the nodes get certificates of the new
// one, and the old one goes. So does the secret: every node learns the new one before any forgets the old.
#include <fmt/format.h>

#include <utility>

#include "commands.h"
#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "json.h"
#include "secure_certificates.h"
#include "secure_files.h"
#include "secure_guide.h"
#include "secure_nodes.h"

namespace esc::esctl {

namespace {

constexpr const char* kNextCaFile = "next-ca.pem";
constexpr const char* kNextCaKeyFile = "next-ca-key.pem";
constexpr const char* kSecretFile = "secret";

// Opens the directory, and fails if the cluster has gained or lost a node since the last esctl secure.
Result<Secured> open_current(const SecureOptions& requested) {
  auto known = open_secured(requested.directory);
  if (!known || !has_other_nodes(known->plan, SecureProbe(known->administrator))) return known;
  return fail(Errc::invalid_argument, "nodes were added or removed since esctl secure ran. First run: " +
                                          secure_command("", requested.directory));
}

// The certificates of ca.pem that are not among `roots`.
Result<std::string> other_cas(const SecureFolder& folder, const std::string& roots) {
  const auto text = folder.read(kCaFile);
  if (!text) return std::unexpected(text.error());
  std::string others;
  for (const std::string& each : certificates_in(*text)) {
    if (!roots.contains(each)) others += each;
  }
  return others;
}

// The certificate is written last: with it there is a next CA. A company's CA has no key file.
Status choose_next_ca(const Secured& known, const CompanyCa& company) {
  const SecureFolder& folder = known.folder;
  if (company.certificates.empty()) {
    if (folder.has(kNextCaFile)) return {};
    folder.remove(kNextCaKeyFile);
    const auto made = make_ca(ca_name(known.plan));
    if (!made) return std::unexpected(made.error());
    if (Status status = folder.add(kNextCaKeyFile, made->key); !status) return status;
    return folder.add(kNextCaFile, made->certificate);
  }
  const auto certificates = read_company_certificates(company);
  if (!certificates) return std::unexpected(certificates.error());
  if (folder.has(kNextCaFile)) {
    if (folder.read(kNextCaFile).value_or("") == *certificates) return {};
    return fail(
        Errc::already_exists,
        fmt::format("a change to another CA has begun. Complete it with --finish and without --ca-cert, or "
                    "remove {}/{} if no node has a certificate of that CA",
                    shown(folder.path()), kNextCaFile));
  }
  folder.remove(kNextCaKeyFile);
  return folder.add(kNextCaFile, *certificates);
}

Status begin_ca(const Options& options, const SecureOptions& requested, const Secured& known) {
  const SecureFolder& folder = known.folder;
  if (Status status = choose_next_ca(known, requested.company); !status) return status;
  const auto next = folder.read(kNextCaFile);
  if (!next) return std::unexpected(next.error());
  auto cas = folder.read(kCaFile);
  if (!cas) return std::unexpected(cas.error());
  for (const std::string& root : certificates_in(roots_in(*next))) {
    if (!cas->contains(root)) *cas += root;
  }
  if (Status status = let_trust(folder, *cas); !status) return status;
  const std::string path = folder.path() + "/" + kCaFile;
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("trusted", path).set("changed", false).text());
    return {};
  }
  say(
      fmt::format("{} now contains both the current CA and the new CA. Distribute this file to all clients.\n"
                  "Most clients read it only at startup. When all clients have loaded it, run:\n\n"
                  "  {}",
                  shown(path), secure_command("change-ca --finish", folder.path())));
  return {};
}

// Lets the next CA sign from now on, and returns it.
Result<Identity> adopt_next_ca(const SecureFolder& folder, const CompanyCa& company) {
  const auto next = folder.read(kNextCaFile);
  if (!next) return std::unexpected(next.error());
  const auto others = other_cas(folder, *next);
  if (!others) return std::unexpected(others.error());
  const bool is_own = folder.has(kNextCaKeyFile);
  const auto own_key = is_own ? folder.read(kNextCaKeyFile) : std::string();
  if (!own_key) return std::unexpected(own_key.error());
  auto ca = is_own ? Identity{.certificate = *next, .key = *own_key} : with_company_key(*next, company);
  if (!ca) return ca;
  Status status = let_trust(folder, roots_in(*next) + *others);
  if (status) status = is_own ? folder.replace(kCaKeyFile, ca->key) : folder.replace(kCompanyCaFile, *next);
  if (!status) return std::unexpected(status.error());
  folder.remove(is_own ? kCompanyCaFile : kCaKeyFile);
  return ca;
}

// It may be interrupted and repeated at any point: the change is unfinished while next-ca.pem exists.
Status finish_ca(const Options& options, const SecureOptions& requested, const Secured& known) {
  const SecureFolder& folder = known.folder;
  if (!folder.has(kNextCaFile))
    return fail(Errc::not_found, "no CA change is in progress. To start one, run esctl secure change-ca");
  if (Status status = choose_next_ca(known, requested.company); !status) return status;
  const auto next = adopt_next_ca(folder, requested.company);
  if (!next) return std::unexpected(next.error());
  const auto waiting = certify(folder, *next, not_certified_by(folder, known.plan, *next));
  if (!waiting) return std::unexpected(waiting.error());
  // The old CA stays trusted until this run has seen the new certificate on every node.
  for (const SecureNode& node : known.plan) {
    if (Status status = folder.replace(file_of(node, kPendingFile), ""); !status) return status;
  }
  const SecureGuide guide(known.plan, known.administrator, folder, !requested.no_wait);
  const bool is_table = options.output == Output::table;
  if (is_table && !waiting->empty()) say(request_instructions(folder, *waiting));
  const bool is_done = waiting->empty() && guide.install_certificates(is_table);
  if (is_done) {
    if (Status status = let_trust(folder, roots_in(next->certificate)); !status) return status;
    folder.remove(kNextCaFile);
    folder.remove(kNextCaKeyFile);
  }
  if (!is_table) {
    Json json = Json::object();
    json.set("trusted", folder.path() + "/" + kCaFile).set("changed", is_done);
    fmt::print("{}\n", json.set("signing_requests", requests_json(folder, known.plan)).text());
  } else if (is_done) {
    say(fmt::format("\nThe CA has been replaced. {}/{} now contains only the new CA.", shown(folder.path()),
                    kCaFile));
  }
  return {};
}

// A renewal by signing requests takes several runs. It has begun if a request or a new certificate waits.
SecurePlan nodes_to_renew(const SecureFolder& folder, const SecurePlan& plan, const Identity& ca) {
  const SecurePlan requested = with_file(folder, plan, kRequestFile);
  const bool has_begun = !requested.empty() || !with_file(folder, plan, kPendingFile).empty();
  return ca.key.empty() && has_begun ? requested : plan;
}

}  // namespace

Status secure_renew(const Options& options, const SecureOptions& requested) {
  auto known = open_current(requested);
  if (!known) return std::unexpected(known.error());
  const SecureFolder& folder = known->folder;
  if (Status status = add_names(known->plan, requested); !status) return status;
  if (Status status = folder.replace(kPlanFile, print_plan(known->plan)); !status) return status;
  const SecurePlan& plan = known->plan;
  if (Status status = choose_ca(folder, plan, requested.company); !status) return status;
  const auto ca = read_ca(folder, requested.company);
  if (!ca) return std::unexpected(ca.error());
  const auto waiting = certify(folder, *ca, nodes_to_renew(folder, plan, *ca));
  if (!waiting) return std::unexpected(waiting.error());
  const SecureGuide guide(plan, known->administrator, folder, !requested.no_wait);
  if (options.output == Output::json) {
    // The check lets the next run begin another renewal once the nodes have installed this one.
    const bool is_installed = waiting->empty() && guide.install_certificates(false);
    Json json = Json::object();
    json.set("directory", folder.path()).set("renewed", plan.size() - waiting->size());
    fmt::print(
        "{}\n",
        json.set("installed", is_installed).set("signing_requests", requests_json(folder, plan)).text());
    return {};
  }
  if (!waiting->empty()) {
    say(request_instructions(folder, *waiting));
    return {};
  }
  say(fmt::format("The new certificates are in {}. The nodes keep their keys and need no restart.",
                  shown(folder.path())));
  if (guide.install_certificates(true)) say("\nAll nodes present their new certificates.");
  return {};
}

Status secure_change_ca(const Options& options, const SecureOptions& requested) {
  const auto known = open_current(requested);
  if (!known) return std::unexpected(known.error());
  return requested.finishes ? finish_ca(options, requested, *known) : begin_ca(options, requested, *known);
}

Status secure_change_secret(const Options& options, const SecureOptions& requested) {
  const auto known = open_current(requested);
  if (!known) return std::unexpected(known.error());
  const SecureFolder& folder = known->folder;
  if (known->plan.size() == 1)
    return fail(
        Errc::invalid_argument,
        "a single node has no cluster secret, because the secret only authenticates nodes to each other");
  if (!folder.has(kSecretFile)) {
    if (Status status = folder.add(kSecretFile, in_hex(random_bytes(32))); !status) return status;
  }
  const auto secret = folder.read(kSecretFile);
  if (!secret) return std::unexpected(secret.error());
  const auto copy_for = [](const SecureNode& node) { return folder_of(node) + "/" + kSecretFile; };
  for (const SecureNode& node : known->plan) {
    if (Status status = folder.replace(copy_for(node), *secret + "\n"); !status) return status;
  }
  const SecureGuide guide(known->plan, known->administrator, folder, !requested.no_wait);
  const bool is_done =
      options.output == Output::json ? guide.has_secret(*secret) : guide.change_secret(*secret);
  if (options.output == Output::json)
    fmt::print("{}\n", Json::object().set("directory", folder.path()).set("changed", is_done).text());
  if (!is_done) return {};
  for (const SecureNode& node : known->plan) folder.remove(copy_for(node));
  folder.remove(kSecretFile);
  if (options.output == Output::table)
    say("\n"
        "The cluster secret has been replaced, and no node accepts the old one. Delete the temporary files "
        "that you copied to the nodes.");
  return {};
}

}  // namespace esc::esctl
