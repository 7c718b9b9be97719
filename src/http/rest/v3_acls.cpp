// The REST v3 handlers for ACLs.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../acl_names.h"
#include "../handlers.h"
#include "esc/auth/acl.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/describe_acls.h"
#include "v3.h"

namespace esc::http {

namespace {

using wire::ErrorCode;

constexpr std::size_t kAclsMax = 1'000;  // in one request

constexpr std::int8_t kAny = 1;

constexpr std::array<std::string_view, 7> kAclParameters = {
    "resource_type", "resource_name", "pattern_type", "principal", "host", "operation", "permission"};

// The fields of an ACL or an ACL filter, with Kafka's numeric codes.
struct AclWords {
  std::int8_t type = kAny;
  std::int8_t pattern = kAny;
  std::int8_t operation = kAny;
  std::int8_t permission = kAny;
  std::optional<std::string> resource{};
  std::optional<std::string> principal{};
  std::optional<std::string> host{};
  bool all = true;  // true if the request sets no field

  // Records any error in `fields`.
  static AclWords in(Fields& fields) {
    AclWords said;
    const auto number = [&](std::string_view name, std::span<const std::string_view> words) {
      const auto word = fields.text(name);
      if (!word) return kAny;
      said.all = false;
      const auto found = std::ranges::find(words.subspan(1), std::string_view(*word));
      if (found == words.end())
        fields.reject_field(name, fmt::format("must be one of {}", fmt::join(words.subspan(1), ", ")));
      return found == words.end() ? kAny : static_cast<std::int8_t>(found - words.begin());
    };
    said.type = number("resource_type", kTypeWords);
    said.pattern = number("pattern_type", kPatternWords);
    said.operation = number("operation", kOperationWords);
    said.permission = number("permission", kPermissionWords);
    said.resource = fields.text("resource_name");
    said.principal = fields.text("principal");
    said.host = fields.text("host");
    said.all = said.all && !said.resource && !said.principal && !said.host;
    return said;
  }

  [[nodiscard]] wire::AclFilter filter() const {
    const auto view = [](const std::optional<std::string>& text) {
      return text ? wire::NullableString(*text) : wire::NullableString();
    };
    return {.resource_type_filter = type,
            .resource_name_filter = view(resource),
            .pattern_type_filter = pattern,
            .principal_filter = view(principal),
            .host_filter = view(host),
            .operation = operation,
            .permission_type = permission};
  }
};

ApiError acl_error(ErrorCode code, const wire::NullableString& message) {
  if (code == ErrorCode::security_disabled)
    return {.status = 400, .code = 40002, .message = std::string(message.value_or("ACLs are disabled"))};
  return async_client::error_of(code, "ACLs", message.value_or(""));
}

// Formats an ACL from DescribeAcls or DeleteAcls. For DeleteAcls, `resource` and `acl` are the same object.
Json acl_json(const Call& call, const auto& resource, const auto& acl) {
  Json json = {{"kind", "KafkaAcl"}, {"metadata", {{"self", v3::Resource::here(call).url + "/acls"}}}};
  json["cluster_id"] = call.parts[0];
  json["resource_type"] = word_for(kTypeWords, resource.resource_type);
  json["resource_name"] = resource.resource_name;
  json["pattern_type"] = word_for(kPatternWords, resource.pattern_type);
  json["principal"] = acl.principal;
  json["host"] = acl.host;
  json["operation"] = word_for(kOperationWords, acl.operation);
  json["permission"] = word_for(kPermissionWords, acl.permission_type);
  return json;
}

Task<HandlerResult> add_acls(Call& call, const std::vector<AclWords>& rules) {
  std::vector<wire::CreateAclsRequest::Creation> creations;
  for (const AclWords& acl : rules) {
    creations.push_back({.resource_type = acl.type,
                         .resource_name = *acl.resource,
                         .resource_pattern_type = acl.pattern,
                         .principal = *acl.principal,
                         .host = *acl.host,
                         .operation = acl.operation,
                         .permission_type = acl.permission});
  }
  const wire::CreateAclsRequest request{.creations = creations};
  const auto failed = [](const wire::CreateAclsResponse& response) {
    return std::ranges::find_if(response.results,
                                [](const auto& result) { return result.error_code != ErrorCode::none; });
  };
  const auto code_of = [failed](const wire::CreateAclsResponse& response) {
    const auto first = failed(response);
    return first == response.results.end() ? ErrorCode::none : first->error_code;
  };
  const auto reply =
      co_await call.kafka.ask<wire::CreateAclsResponse>(async_client::Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const auto first = failed(reply->message); first != reply->message.results.end())
    co_return std::unexpected(acl_error(first->error_code, first->error_message));
  ops::HttpResponse answer = no_content();
  answer.status = 201;
  co_return std::move(answer);
}

// Reads a complete ACL. The pattern type and the host are optional.
AclWords whole_acl(Fields& fields) {
  AclWords acl = AclWords::in(fields);
  for (const std::string_view name : {"resource_type", "operation", "permission", "principal"})
    if (!fields.has(name)) fields.reject_field(name, "is missing");
  if (acl.pattern == kAny) acl.pattern = static_cast<std::int8_t>(auth::PatternType::literal);
  const bool of_cluster = acl.type == static_cast<std::int8_t>(auth::ResourceType::cluster);
  if (!acl.resource && of_cluster) acl.resource = auth::kClusterName;
  if (!acl.resource) fields.reject_field("resource_name", "is missing");
  if (!acl.host) acl.host = auth::kWildcard;
  return acl;
}

}  // namespace

Task<HandlerResult> v3_acls(Call& call) {
  Fields query(call.query);
  const AclWords wanted = AclWords::in(query);
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const wire::DescribeAclsRequest request{wanted.filter()};
  const auto code_of = [](const wire::DescribeAclsResponse& response) { return response.error_code; };
  const auto reply =
      co_await call.kafka.ask<wire::DescribeAclsResponse>(async_client::Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = reply->message.error_code; code != ErrorCode::none)
    co_return std::unexpected(acl_error(code, reply->message.error_message));
  Json data = Json::array();
  for (const auto& resource : reply->message.resources) {
    for (const auto& acl : resource.acls) data.push_back(acl_json(call, resource, acl));
  }
  co_return v3::list(call, "KafkaAclList", std::move(data));
}

Task<HandlerResult> v3_create_acl(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::vector<AclWords> rules = {whole_acl(fields)};
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  co_return co_await add_acls(call, rules);
}

Task<HandlerResult> v3_create_acls(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  std::vector<AclWords> rules;
  for (const json::JsonView& item : fields.needed_list("data")) {
    Fields acl = fields.inner(item, fmt::format("data[{}]", rules.size()));
    rules.push_back(whole_acl(acl));
    if (const auto read = acl.check(); !read) co_return std::unexpected(read.error());
    if (rules.size() <= kAclsMax) continue;
    fields.reject_field("data", fmt::format("must not have more than {} ACLs", kAclsMax));
    break;
  }
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  co_return co_await add_acls(call, rules);
}

// Rejects every unknown parameter, because ignoring a filter would delete more ACLs than intended.
Task<HandlerResult> v3_delete_acls(Call& call) {
  for (const auto& [name, value] : call.query) {
    if (std::ranges::find(kAclParameters, std::string_view(name)) == kAclParameters.end())
      co_return reject(400, fmt::format("ACLs can be filtered only by {}", fmt::join(kAclParameters, ", ")));
  }
  Fields query(call.query);
  const AclWords wanted = AclWords::in(query);
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  if (wanted.all)
    co_return reject(400,
                     "specify which ACLs to delete, for example resource_type=TOPIC&resource_name=orders");
  const wire::AclFilter filter = wanted.filter();
  const wire::DeleteAclsRequest request{.filters = {&filter, 1}};
  const auto code_of = [](const wire::DeleteAclsResponse& response) {
    return async_client::code_of_one(response.filter_results);
  };
  const auto reply =
      co_await call.kafka.ask<wire::DeleteAclsResponse>(async_client::Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = code_of(reply->message); code != ErrorCode::none)
    co_return std::unexpected(acl_error(code, reply->message.filter_results[0].error_message));
  Json data = Json::array();
  for (const auto& acl : reply->message.filter_results[0].matching_acls) {
    if (acl.error_code != ErrorCode::none)
      co_return std::unexpected(acl_error(acl.error_code, acl.error_message));
    data.push_back(acl_json(call, acl, acl));
  }
  co_return json_response({{"data", std::move(data)}});
}

}  // namespace esc::http
