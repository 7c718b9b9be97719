// user import: copies the ACLs, quotas and users of a Kafka cluster.
//
// Restrictions are created first: DENY ACLs, quotas and locked users, then ALLOW ACLs and the other users. An
// import that fails halfway therefore grants nothing that the source forbids, and the same command completes
// it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "administrator.h"
#include "commands.h"
#include "esc/client/acl_import.h"
#include "esc/migration/setting_names.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "json.h"
#include "outcome.h"
#include "password.h"
#include "table.h"

namespace esc::esctl {
namespace {

constexpr std::size_t kAclsPerRequest = 300;

// Maps each entity type to its name. An entry without a name is the default.
using QuotaOwner = std::map<std::string, std::optional<std::string>>;
using QuotaTable = std::map<QuotaOwner, std::map<std::string, double>>;

struct ImportSource {
  std::vector<std::string> users;  // those with SCRAM credentials that are not locked
  std::set<std::string> locked;    // only escd can lock a user
  client::AclImport acls;
  Result<QuotaTable> quotas;
};

struct ImportedUser {
  std::string name;
  std::string password;  // empty if none was generated
  bool is_new = true;
  bool is_locked = false;
};

struct ImportReport {
  std::vector<ImportedUser> users;
  std::size_t acls = 0;
  std::size_t quotas = 0;
  std::vector<std::string> left_out;
};

Result<QuotaTable> all_quotas(Client& client, bool* is_denied = nullptr) {
  const auto reply = client.call<wire::DescribeClientQuotasResponse>(wire::DescribeClientQuotasRequest{});
  if (!reply) return std::unexpected(reply.error());
  const auto& response = reply->message;
  if (is_denied != nullptr) *is_denied = response.error_code == wire::ErrorCode::cluster_authorization_failed;
  if (response.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list quotas, which needs DescribeConfigs on the cluster",
                                        response.error_code, response.error_message.value_or("")));
  QuotaTable quotas;
  if (!response.entries) return quotas;
  for (const auto& entry : *response.entries) {
    QuotaOwner owner;
    for (const auto& part : entry.entity) owner.emplace(part.entity_type, part.entity_name);
    for (const auto& [key, value] : entry.values) quotas[owner].emplace(key, value);
  }
  return quotas;
}

Result<std::set<std::string>> locked_users(Client& source) {
  const auto reply =
      source.call<wire::DescribeUsersResponse>(wire::DescribeUsersRequest{.users = std::nullopt});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list the source's users", reply->message.error_code,
                                        reply->message.error_message));
  std::set<std::string> names;
  for (const auto& user : reply->message.users)
    if (user.locked) names.emplace(user.name);
  return names;
}

Result<ImportSource> read_source(const Options& options, const UserImportOptions& from) {
  const auto access = read_source_access(from.command_config);
  if (!access) return std::unexpected(access.error());
  const ClusterAccess for_source{.settings = &*access, .option = ConfigOption::from_config};
  auto kafka = cluster_at(client::addresses_in(from.bootstrap), for_source).any(options.deadline());
  if (!kafka) return std::unexpected(kafka.error());
  const auto users = kafka->call<wire::DescribeUserScramCredentialsResponse>(
      wire::DescribeUserScramCredentialsRequest{.users = std::nullopt});
  if (!users) return std::unexpected(users.error());
  if (users->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list Kafka's users", users->message.error_code,
                                        users->message.error_message.value_or("")));
  const auto kind = identify_server(*kafka);
  if (!kind) return std::unexpected(kind.error());
  auto locked = kind->is_escd ? locked_users(*kafka) : std::set<std::string>();
  if (!locked) return std::unexpected(locked.error());
  ImportSource source;
  source.locked = *std::move(locked);
  for (const auto& user : users->message.results)
    if (!source.locked.contains(std::string(user.user))) source.users.emplace_back(user.user);
  const auto rules = fetch_acls(*kafka);
  if (!rules) return std::unexpected(rules.error());
  source.acls =
      client::plan_acl_import(*rules, client::host_matching_of(*kind), from.with_groups,
                              "add --with-groups if the user groups of both clusters have the same members");
  if (!source.acls.unenforceable.empty())
    return fail(
        Errc::unsupported,
        fmt::format(
            "nothing was imported, because this cluster cannot enforce the following DENY ACLs. Replace or "
            "remove them at the source, then import again:\n  {}",
            fmt::join(source.acls.unenforceable, "\n  ")));
  kafka->set_deadline(options.deadline());
  // The DescribeConfigs permission is optional, so a denial only leaves the quotas out.
  bool is_denied = false;
  source.quotas = all_quotas(*kafka, &is_denied);
  if (!source.quotas && !is_denied && kafka->offers(wire::ApiKey::describe_client_quotas))
    return std::unexpected(source.quotas.error());
  return source;
}

struct Importer {
  const Options& options;
  Client& connection;
  ImportReport report{};

  // Each request gets the whole timeout, because an import may need thousands.
  Client& target() {
    connection.set_deadline(options.deadline());
    return connection;
  }
  Status add_acls(const std::set<auth::Acl>& rules, auth::Permission permission);
  Status add_quotas(const Result<QuotaTable>& quotas);
  Status add_quota(const QuotaOwner& owner, const std::string& key, double value);
  Status add_locked_users(const std::set<std::string>& names);
  Status add_users(const std::vector<std::string>& names, bool generate);
  void leave_out(const QuotaOwner& owner, const std::string& key, std::string_view reason);
  void warn_unless_enforced();
};

Status Importer::add_acls(const std::set<auth::Acl>& rules, auth::Permission permission) {
  std::vector<auth::Acl> selected;
  for (const auth::Acl& rule : rules)
    if (rule.permission == permission) selected.push_back(rule);
  for (std::size_t at = 0; at < selected.size(); at += kAclsPerRequest) {
    const auto batch = std::span(selected).subspan(at, std::min(kAclsPerRequest, selected.size() - at));
    if (Status status = make_acls(target(), batch); !status) return status;
    report.acls += batch.size();
  }
  return {};
}

Status Importer::add_quotas(const Result<QuotaTable>& quotas) {
  if (!quotas) report.left_out.push_back("all quotas: " + quotas.error().message);
  if (!quotas || quotas->empty()) return {};
  auto existing = all_quotas(target());
  if (!existing) return std::unexpected(existing.error());
  for (const auto& [owner, values] : *quotas) {
    const auto& here = (*existing)[owner];
    for (const auto& [key, value] : values) {
      if (const auto found = here.find(key); found != here.end() && found->second < value) {
        leave_out(owner, key, "this cluster already has a lower value");
      } else if (Status status = add_quota(owner, key, value); !status) {
        return status;
      }
    }
  }
  return {};
}

Status Importer::add_quota(const QuotaOwner& owner, const std::string& key, double value) {
  using Request = wire::AlterClientQuotasRequest;
  std::vector<Request::Entity> entity;
  for (const auto& [type, name] : owner) entity.push_back({.entity_type = type, .entity_name = name});
  const Request::Op op{.key = key, .value = value};
  const Request::Entry entry{.entity = entity, .ops = {&op, 1}};
  const auto reply = target().call<wire::AlterClientQuotasResponse>(Request{.entries = {&entry, 1}});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& result : reply->message.entries) {
    const std::string_view message = result.error_message.value_or("");
    if (result.error_code == wire::ErrorCode::none)
      ++report.quotas;
    else if (result.error_code == wire::ErrorCode::invalid_request)
      leave_out(owner, key, message);
    else
      return std::unexpected(server_error("cannot import a quota", result.error_code, message));
  }
  return {};
}

void Importer::leave_out(const QuotaOwner& owner, const std::string& key, std::string_view reason) {
  std::string quota = "quota " + key + " for";
  for (const auto& [type, name] : owner) quota += fmt::format(" {} {}", type, name.value_or("<default>"));
  report.left_out.push_back(fmt::format("{}: {}", shown(quota), reason));
}

// The lock also rejects certificates and tokens with the user's name.
Status Importer::add_locked_users(const std::set<std::string>& names) {
  for (const std::string& name : names) {
    const Result<bool> is_new = lock_user(target(), name);
    if (!is_new) return std::unexpected(is_new.error());
    report.users.push_back({.name = name, .password = "", .is_new = *is_new, .is_locked = true});
  }
  return {};
}

Status Importer::add_users(const std::vector<std::string>& names, bool generate) {
  for (const std::string& name : names) {
    const std::string password = generate ? make_password() : std::string();
    Status status = create_user(target(), name, password);
    if (!status && status.error().code != Errc::already_exists) return status;
    report.users.push_back({.name = name, .password = status ? password : "", .is_new = status.has_value()});
  }
  return {};
}

void Importer::warn_unless_enforced() {
  constexpr std::int8_t kBrokerResource = 4;
  const wire::DescribeConfigsRequest::Resource all_nodes{.resource_type = kBrokerResource,
                                                         .configuration_keys = std::nullopt};
  const auto reply = target().call<wire::DescribeConfigsResponse>(
      wire::DescribeConfigsRequest{.resources = {&all_nodes, 1}});
  if (!reply) return;
  for (const auto& result : reply->message.results) {
    if (result.error_code != wire::ErrorCode::none) return;
    for (const auto& config : result.configs)
      if (migration::standard_setting_name(config.name) == "kafka.authorization" && config.value == "on")
        return;
  }
  fmt::print(stderr,
             "esctl: this cluster does not enforce ACLs yet. Before clients connect, run: esctl config set "
             "kafka.authorization=on\n");
}

void print_import(const Options& options, const ImportReport& report) {
  if (options.output == Output::json) {
    Json users = Json::array();
    for (const ImportedUser& each : report.users) {
      Json user = Json::object();
      user.set("user", each.name).set("created", each.is_new).set("locked", each.is_locked);
      users.push(user.set("password", each.password.empty() ? Json() : Json(each.password)));
    }
    Json left_out = Json::array();
    for (const std::string& each : report.left_out) left_out.push(each);
    Json json = Json::object();
    json.set("users", std::move(users)).set("rules", report.acls).set("quotas", report.quotas);
    fmt::print("{}\n", json.set("left_out", std::move(left_out)).text());
    return;
  }
  Table table({{"USER"}, {"PASSWORD"}});
  for (const ImportedUser& each : report.users) {
    table.add({each.name, each.is_locked          ? "locked, as at the source"
                          : !each.is_new          ? "unchanged: the user already exists"
                          : each.password.empty() ? "not set: run esctl user password"
                                                  : each.password});
  }
  fmt::print("{}{} ACLs imported.\n{} quotas imported.\n", table.empty() ? "" : table.text(), report.acls,
             report.quotas);
  for (const std::string& each : report.left_out) fmt::print("Skipped: {}\n", each);
}

}  // namespace

Status user_import(const Options& options, const UserImportOptions& from) {
  const auto source = read_source(options, from);
  if (!source) return std::unexpected(source.error());
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  Importer importer{options, *client};
  importer.report.left_out = source->acls.left_out;
  Status status = importer.add_acls(source->acls.rules, auth::Permission::deny);
  if (status) status = importer.add_quotas(source->quotas);
  if (status) status = importer.add_locked_users(source->locked);
  if (status) status = importer.add_acls(source->acls.rules, auth::Permission::allow);
  if (!status) return status;
  status = importer.add_users(source->users, from.generate);
  print_import(options, importer.report);  // also after a failure, because passwords are shown only once
  if (status && importer.report.acls > 0 && options.output == Output::table) importer.warn_unless_enforced();
  return status;
}

}  // namespace esc::esctl
