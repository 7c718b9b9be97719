#include "secure_certificates.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "esc/base/text.h"
#include "esc/client/small_file.h"
#include "outcome.h"
#include "password.h"
#include "secure_files.h"

namespace esc::esctl {

namespace {

constexpr const char* kNodeKeyFile = "key.pem";

Result<pki::KeyStore> read_company_file(const std::string& path, const CompanyCa& company) {
  auto bytes = client::read_small_file(path);
  if (!bytes) return std::unexpected(bytes.error());
  pki::KeyStore store{.name = path, .bytes = std::move(*bytes), .password_setting = "--ca-password-file"};
  if (company.password_file.empty()) return store;
  auto password = read_password(company.password_file, {});
  if (!password) return std::unexpected(password.error());
  store.password = std::move(*password);
  return store;
}

template <class Wanted>
SecurePlan nodes_where(const SecurePlan& plan, Wanted wanted) {
  SecurePlan nodes;
  std::ranges::copy_if(plan, std::back_inserter(nodes), wanted);
  return nodes;
}

// esctl's own CA also signs the loopback names, for probes and programs on the node. Many company CAs reject
// those names, so there the operator asks for them with --name.
std::vector<std::string> names_for(const SecureFolder& folder, SecureNode node) {
  if (folder.has(kCaKeyFile) && !folder.has(kCompanyCaFile)) {
    for (const char* const name : {"localhost", "127.0.0.1", "::1"}) add_host(node, name);
  }
  return std::move(node.hosts);
}

Result<std::string> read_or_make_key(const SecureFolder& folder, const SecureNode& node) {
  const std::string file = file_of(node, kNodeKeyFile);
  if (folder.has(file)) return folder.read(file);
  auto key = make_key();
  if (!key) return key;
  if (Status status = folder.add(file, *key); !status) return std::unexpected(status.error());
  return key;
}

// Returns false if the node's request is not signed yet.
Result<bool> certify_node(const SecureFolder& folder, const Identity& ca, const SecureNode& node) {
  const auto key = read_or_make_key(folder, node);
  if (!key) return std::unexpected(key.error());
  const std::vector<std::string> names = names_for(folder, node);
  const std::string signed_file = file_of(node, kSignedFile);
  if (ca.key.empty()) {
    const auto request = make_request(names, *key);
    if (!request) return std::unexpected(request.error());
    if (Status status = folder.replace(file_of(node, kRequestFile), *request); !status)
      return std::unexpected(status.error());
    if (!folder.has(signed_file)) return false;
  }
  auto bytes = ca.key.empty() ? folder.read(signed_file) : sign_server(ca, names, *key);
  if (!bytes) return std::unexpected(bytes.error());
  const pki::KeyStore store{.name = ca.key.empty() ? folder.path() + "/" + signed_file
                                                   : fmt::format("the new certificate of node {}", node.id),
                            .bytes = std::move(*bytes),
                            .password_setting = "no password, and export the certificate without one"};
  const auto chain = check_server(store, *key, names, ca.certificate);
  if (!chain) return std::unexpected(chain.error());
  const std::string certificate_file = file_of(node, kCertificateFile);
  Status status = folder.has(certificate_file) ? folder.replace(file_of(node, kPendingFile), "") : Status{};
  if (status) status = folder.replace(certificate_file, *chain);
  if (!status) return std::unexpected(status.error());
  folder.remove(file_of(node, kRequestFile));
  folder.remove(signed_file);
  return true;
}

Status make_own_ca(const SecureFolder& folder, const SecurePlan& plan) {
  const auto made = make_ca(ca_name(plan));
  if (!made) return std::unexpected(made.error());
  if (Status status = folder.add(kCaKeyFile, made->key); !status) return status;
  return folder.add(kCaFile, made->certificate);
}

}  // namespace

Result<std::string> read_company_certificates(const CompanyCa& company) {
  std::vector<pki::KeyStore> stores;
  for (const std::string& path : company.certificates) {
    auto store = read_company_file(path, company);
    if (!store) return std::unexpected(store.error());
    stores.push_back(std::move(*store));
  }
  return read_ca_certificates(stores);
}

Result<Identity> with_company_key(std::string certificates, const CompanyCa& company) {
  if (company.key.empty()) return Identity{.certificate = std::move(certificates), .key = {}};
  const auto store = read_company_file(company.key, company);
  if (!store) return std::unexpected(store.error());
  auto key = read_ca_key(*store, certificates);
  if (!key) return std::unexpected(key.error());
  return Identity{.certificate = std::move(certificates), .key = std::move(*key)};
}

bool is_trusted(const SecureFolder& folder, const std::string& certificates) {
  const std::string trusted = folder.read(kCaFile).value_or("");
  return std::ranges::all_of(certificates_in(roots_in(certificates)),
                             [&trusted](const std::string& root) { return trusted.contains(root); });
}

Status choose_ca(const SecureFolder& folder, const SecurePlan& plan, const CompanyCa& company) {
  if (company.certificates.empty()) {
    if (!company.key.empty() && !folder.has(kCompanyCaFile))
      return fail(Errc::invalid_argument, "--ca-key needs the certificates of that CA: add --ca-cert FILE");
    const bool has_ca = folder.has(kCaFile) || folder.has(kCaKeyFile) || folder.has(kCompanyCaFile);
    return has_ca ? Status{} : make_own_ca(folder, plan);
  }
  const auto certificates = read_company_certificates(company);
  if (!certificates) return std::unexpected(certificates.error());
  if (const auto ca = with_company_key(*certificates, company); !ca) return std::unexpected(ca.error());
  const bool is_known = is_trusted(folder, *certificates);
  if (!is_known && !with_file(folder, plan, kCertificateFile).empty())
    return fail(
        Errc::invalid_argument,
        fmt::format("the nodes have certificates of another CA, and {}/{} lacks the root of --ca-cert. "
                    "Change the CA with: esctl secure change-ca --ca-cert FILE",
                    shown(folder.path()), kCaFile));
  if (Status status = folder.replace(kCompanyCaFile, *certificates); !status) return status;
  return is_known ? Status{} : let_trust(folder, roots_in(*certificates));
}

Result<Identity> read_ca(const SecureFolder& folder, const CompanyCa& company) {
  if (folder.has(kCompanyCaFile)) {
    auto certificates = folder.read(kCompanyCaFile);
    if (!certificates) return std::unexpected(certificates.error());
    return with_company_key(std::move(*certificates), company);
  }
  auto certificate = folder.read(kCaFile);
  auto key = folder.read(kCaKeyFile);
  if (!certificate || !key)
    return fail(Errc::not_found,
                fmt::format("{} lacks {} or {}, which are needed to sign certificates. Use --dir to specify "
                            "the directory from the first run of esctl secure",
                            shown(folder.path()), kCaFile, kCaKeyFile));
  return Identity{.certificate = std::move(*certificate), .key = std::move(*key)};
}

SecurePlan without_certificate(const SecureFolder& folder, const SecurePlan& plan) {
  return nodes_where(plan, [&folder](const SecureNode& node) {
    return !has_names(folder.read(file_of(node, kCertificateFile)).value_or(""), names_for(folder, node));
  });
}

SecurePlan not_certified_by(const SecureFolder& folder, const SecurePlan& plan, const Identity& ca) {
  return nodes_where(plan, [&](const SecureNode& node) {
    const pki::KeyStore store{.bytes = folder.read(file_of(node, kCertificateFile)).value_or("")};
    const std::string key = folder.read(file_of(node, kNodeKeyFile)).value_or("");
    return !check_server(store, key, node.hosts, ca.certificate);
  });
}

SecurePlan with_file(const SecureFolder& folder, const SecurePlan& plan, const char* file) {
  return nodes_where(plan, [&](const SecureNode& node) { return folder.has(file_of(node, file)); });
}

Result<SecurePlan> certify(const SecureFolder& folder, const Identity& ca, const SecurePlan& nodes) {
  SecurePlan waiting;
  Status status;
  for (const SecureNode& node : nodes) {
    const auto done = certify_node(folder, ca, node);
    if (!done) add_failure(status, done.error());
    if (done && !*done) waiting.push_back(node);
  }
  if (!status) return std::unexpected(status.error());
  return waiting;
}

std::string request_instructions(const SecureFolder& folder, const SecurePlan& nodes) {
  std::string text =
      "\nHave your CA sign these requests as TLS server certificates, with all their names:\n\n";
  for (const SecureNode& node : nodes) {
    text += fmt::format("  {}/{}  {}\n", shown(folder.path()), file_of(node, kRequestFile),
                        shown(fmt::format("{}", fmt::join(node.hosts, " "))));
  }
  return text +
         fmt::format(
             "\nSave each certificate as {} beside its request, in PEM, DER or PKCS#7, and run the same\n"
             "command again. If you have the CA's key, add --ca-key FILE instead to have them signed.",
             kSignedFile);
}

Json requests_json(const SecureFolder& folder, const SecurePlan& plan) {
  Json paths = Json::array();
  for (const SecureNode& node : with_file(folder, plan, kRequestFile))
    paths.push(folder.path() + "/" + file_of(node, kRequestFile));
  return paths;
}

}  // namespace esc::esctl
