#include "access_sync.h"

#include <algorithm>

#include "esc/base/text.h"
#include "esc/catalog/mirror_access.h"
#include "esc/catalog/quota_keys.h"
#include "esc/client/acl_import.h"
#include "esc/wire/api/copy_access.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/export_users.h"

namespace esc::mirror {
namespace {

// A data core of each cluster handles all entries in one request, so 50,000 ACLs are read every 50 seconds.
constexpr Nanos kPausePerAccessEntry = kMillisecond;
// Unchanged entries are stored again after this time, which restores those that a client has deleted here.
constexpr Nanos kStoreAccessInterval = 60 * kSecond;
constexpr int kAccessRequestsMax = 4;
constexpr std::size_t kAccessLinesMax = 100;

std::unexpected<Error> unreadable(std::string_view what, wire::ErrorCode code, std::string_view permission) {
  const std::string lead = "cannot read the source's " + std::string(what) + ": ";
  if (code == wire::ErrorCode::security_disabled)
    return fail(Errc::unsupported, lead + "the source has no authorizer; create the mirror without --acls");
  if (code == wire::ErrorCode::cluster_authorization_failed)
    return fail(Errc::unsupported, lead + "the mirror's user there needs " + std::string(permission));
  return fail(Errc::busy, lead + source_error_text(code));
}

void add_line(std::vector<std::string>& lines, std::string line) {
  if (lines.size() < kAccessLinesMax) lines.push_back(std::move(line));
}

}  // namespace

Task<Status> AccessSync::sync(bool is_urgent) {
  const catalog::Mirror& mirror = context_.definition;
  const Nanos now = context_.environment.now();
  if ((!mirror.copies_acls && !mirror.copies_users) || (!is_urgent && now < read_again_at_))
    co_return Status();
  catalog::AccessValues wanted;
  AccessReport report;
  Status status = co_await read(wanted, report);
  const bool may_grant = report.problems.empty();
  const std::vector<std::byte> bytes = catalog::encode(wanted);
  const std::size_t hash = std::hash<std::string_view>()(as_text(bytes)) + (may_grant ? 1 : 0);
  if (status && mirror.started() && (is_urgent || hash != stored_hash_ || now >= store_again_at_)) {
    status = co_await store(bytes, may_grant);
    stored_hash_ = hash;
    store_again_at_ = status ? now + kStoreAccessInterval : 0;
  }
  if (!status) report.problems.insert(report.problems.begin(), status.error().message);
  report.notes.insert(report.notes.end(), stored_notes_.begin(), stored_notes_.end());
  report_ = std::move(report);
  const std::size_t entries = wanted.acls.size() + wanted.quotas.size() + wanted.users.size();
  read_again_at_ = now + static_cast<Nanos>(entries) * kPausePerAccessEntry;
  co_return status;
}

Task<Status> AccessSync::read(catalog::AccessValues& wanted, AccessReport& report) {
  const catalog::Mirror& mirror = context_.definition;
  const auto kind = co_await source_.kind();
  if (!kind) co_return std::unexpected(kind.error());
  if (mirror.copies_users && !kind->is_escd)
    co_return fail(Errc::unsupported,
                   "Kafka does not reveal credentials; omit --users, and run esctl user import");
  Status status;
  if (mirror.copies_acls) status = co_await read_acls(*kind, wanted, report);
  if (status && mirror.copies_acls) status = co_await read_quotas(wanted, report);
  if (status && mirror.copies_users) status = co_await read_users();
  wanted.users = users_;
  co_return status;
}

Task<Status> AccessSync::read_acls(client::ServerKind kind, catalog::AccessValues& wanted,
                                   AccessReport& report) {
  wire::DescribeAclsRequest request;
  request.resource_type_filter = std::to_underlying(auth::ResourceType::any);
  request.pattern_type_filter = std::to_underlying(auth::PatternType::any);
  request.operation = std::to_underlying(auth::Operation::any);
  request.permission_type = std::to_underlying(auth::Permission::any);
  const auto reply = co_await source_.ask<wire::DescribeAclsResponse>(source_.any_broker(), request);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none)
    co_return unreadable("ACLs", reply->message.error_code, "Describe on the cluster");
  std::set<auth::Acl> acls;
  for (const auto& resource : reply->message.resources) {
    for (const auto& acl : resource.acls) {
      acls.insert({static_cast<auth::ResourceType>(resource.resource_type),
                   static_cast<auth::PatternType>(resource.pattern_type), std::string(resource.resource_name),
                   std::string(acl.principal), std::string(acl.host),
                   static_cast<auth::Operation>(acl.operation),
                   static_cast<auth::Permission>(acl.permission_type)});
    }
  }
  const client::AclImport plan = client::plan_acl_import(
      acls, client::host_matching_of(kind), context_.definition.copies_users,
      kind.is_escd ? "copy them with esctl mirror alter --users" : "use ACLs for single users in the source");
  wanted.acls.assign(plan.rules.begin(), plan.rules.end());
  for (const std::string& line : plan.left_out) add_line(report.notes, "the mirror skips " + line);
  for (const std::string& line : plan.unenforceable)
    add_line(report.problems,
             "the mirror copies no further ALLOW, because this cluster cannot enforce " + line);
  co_return Status();
}

Task<Status> AccessSync::read_quotas(catalog::AccessValues& wanted, AccessReport& report) {
  const wire::DescribeClientQuotasRequest request;
  const auto reply = co_await source_.ask<wire::DescribeClientQuotasResponse>(source_.any_broker(), request);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none)
    co_return unreadable("quotas", reply->message.error_code, "DescribeConfigs on the cluster");
  if (!reply->message.entries) co_return Status();
  for (const auto& entry : *reply->message.entries) {
    catalog::QuotaEntity entity;
    bool is_known = true;
    for (const auto& [type, name] : entry.entity) {
      const catalog::EntityPart* const part = catalog::find_entity_part(type);
      is_known = is_known && part != nullptr && name != "";
      if (!is_known) break;
      entity.named = static_cast<std::uint8_t>(entity.named | part->bit);
      if (name) entity.*part->name = part->stored_name(*name);
    }
    std::map<std::string, double> values;
    for (const auto& [key, value] : entry.values) values.emplace(key, value);
    if (!is_known)
      add_line(report.notes, "a quota is not copied: its entity has an unknown type or an empty name");
    if (is_known && !values.empty())
      wanted.quotas.emplace_back(entity, catalog::QuotaValues(values.begin(), values.end()));
  }
  std::ranges::sort(wanted.quotas);
  co_return Status();
}

Task<Status> AccessSync::read_users() {
  const wire::ExportUsersRequest request{users_digest_};
  const auto reply = co_await source_.ask<wire::ExportUsersResponse>(source_.any_broker(), request);
  if (!reply) co_return std::unexpected(reply.error());
  const wire::ExportUsersResponse& response = reply->message;
  if (response.error_code != wire::ErrorCode::none)
    co_return unreadable("users", response.error_code, "to be an administrator, and to connect with TLS");
  if (response.users.empty()) co_return Status();
  auto exported = catalog::decode_access_values(response.users);
  if (!exported) co_return fail(Errc::unsupported, "cannot decode the source's users; upgrade this cluster");
  users_ = std::move(exported->users);
  users_digest_.assign(response.digest.begin(), response.digest.end());
  co_return Status();
}

Task<Status> AccessSync::store(const std::vector<std::byte>& wanted, bool may_grant) {
  const wire::CopyAccessRequest request{static_cast<std::int64_t>(context_.definition.id.value()), wanted,
                                        may_grant};
  for (int i = 0; i < kAccessRequestsMax; ++i) {
    const auto reply = co_await local_.ask<wire::CopyAccessResponse>(Cluster::kThisNode, request);
    if (!reply) co_return std::unexpected(reply.error());
    const wire::CopyAccessResponse& response = reply->message;
    if (response.error_code == wire::ErrorCode::policy_violation)
      co_return fail(Errc::too_large, shown(response.error_message));
    if (response.error_code != wire::ErrorCode::none) co_return local_.failure(response.error_code);
    stored_notes_.assign(response.notes.begin(), response.notes.end());
    if (response.is_complete) co_return Status();
  }
  co_return local_.failure(wire::ErrorCode::request_timed_out);
}

}  // namespace esc::mirror
