// Lists and replaces client quotas.
#include <algorithm>
#include <array>
#include <charconv>

#include "../handlers.h"
#include "../services.h"
#include "esc/base/text.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "page.h"

namespace esc::http {

namespace {

using AlterQuotas = wire::AlterClientQuotasRequest;

struct QuotaHelp {
  std::string_view name;
  std::string_view unit;
  std::string_view explanation;
  bool for_ip = false;
};
constexpr std::array kQuotaHelp = {
    QuotaHelp{"producer_byte_rate", "bytes/s", "Bytes that the clients may produce to each node"},
    QuotaHelp{"consumer_byte_rate", "bytes/s", "Bytes that the clients may fetch from each node"},
    QuotaHelp{"request_percentage", "%",
              "Share of one core's time that the clients' requests may use on each node"},
    QuotaHelp{"controller_mutation_rate", "partitions/s", "Partitions that the clients may create or delete"},
    QuotaHelp{"connection_creation_rate", "connections/s",
              "Connections that the IP address may open to each node", true}};

// Maps each entity type to a name, or to nullopt for the default entity.
using QuotaEntityNames = std::map<std::string_view, std::optional<std::string>>;

QuotaEntityNames read_quota_entity(Fields& body) {
  QuotaEntityNames names;
  if (const auto object = body.any("entity")) {
    Fields entity = body.inner(*object, "entity");
    for (const std::string_view type : {"user", "client-id", "ip"}) {
      const auto name = entity.text(type);
      if (entity.has(type)) names[type] = name ? std::optional(unescape_client_name(*name)) : std::nullopt;
    }
    body.take_error(entity);
  }
  if (names.empty()) body.reject_field("entity", "must have user, client-id, both, or ip");
  return names;
}

// The operations remove each quota of the entity that the body omits.
std::vector<AlterQuotas::Op> read_quota_values(Fields& body, bool for_ip) {
  std::vector<AlterQuotas::Op> operations;
  const auto object = body.any("values");
  if (!object) {
    body.reject_field("values", "is missing; send {} to delete all quotas of the entity");
    return operations;
  }
  Fields values = body.inner(*object, "values");
  for (const QuotaHelp& quota : kQuotaHelp) {
    const auto text = values.text(quota.name);
    if (!text && quota.for_ip != for_ip) continue;
    operations.push_back({.key = quota.name, .remove = !text});
    if (!text) continue;
    const char* const end = text->data() + text->size();
    const auto parsed = std::from_chars(text->data(), end, operations.back().value);
    if (parsed.ec != std::errc() || parsed.ptr != end) values.reject_field(quota.name, "must be a number");
  }
  body.take_error(values);
  return operations;
}

Json quotas_json(wire::Array<wire::DescribeClientQuotasResponse::Entry> entries, const Page& page) {
  Json list = Json::array();
  std::int64_t found = 0;
  for (const auto& entry : entries) {
    const auto fits = [&](const auto& part) { return page.fits(part.entity_name.value_or("")); };
    if (std::ranges::none_of(entry.entity, fits) || !page.has(found++)) continue;
    Json& row = list.emplace_back(Json::object());
    for (const auto& part : entry.entity)
      row["entity"][std::string(part.entity_type)] =
          part.entity_name ? Json(utf8(*part.entity_name)) : Json(nullptr);
    for (const auto& value : entry.values) row["values"][std::string(value.key)] = value.value;
  }
  Json json = {{"total", entries.size()}, {"found", found}};
  json["quotas"] = std::move(list);
  for (const QuotaHelp& quota : kQuotaHelp)
    json["keys"].push_back({{"name", quota.name},
                            {"unit", quota.unit},
                            {"explanation", quota.explanation},
                            {"for_ip", quota.for_ip}});
  return json;
}

Task<HandlerResult> quotas_page(Call& call) {
  const auto page = Page::wanted(call);
  if (!page) co_return std::unexpected(page.error());
  const wire::DescribeClientQuotasRequest request;
  const auto reply =
      co_await call.kafka.ask<wire::DescribeClientQuotasResponse>(async_client::Place::any_node(), request);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.error_code == wire::ErrorCode::cluster_authorization_failed)
    co_return reject(403, 40301, "this request requires the DescribeConfigs permission on the cluster");
  if (!reply->message.entries)
    co_return std::unexpected(async_client::error_of(reply->message.error_code, "quotas"));
  co_return json_response(quotas_json(*reply->message.entries, *page));
}

}  // namespace

Task<HandlerResult> api_quotas(Call& call) {
  return call.services.shared.respond(call, quotas_page);
}

Task<HandlerResult> api_replace_quotas(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const QuotaEntityNames names = read_quota_entity(fields);
  const std::vector<AlterQuotas::Op> operations = read_quota_values(fields, names.contains("ip"));
  if (const auto read = fields.check(call.query); !read) co_return std::unexpected(read.error());
  std::vector<AlterQuotas::Entity> entity;
  for (const auto& [type, name] : names) entity.push_back({type, name});
  const AlterQuotas::Entry entry{.entity = entity, .ops = operations};
  const AlterQuotas request{.entries = {&entry, 1}};
  const auto code_of = [](const wire::AlterClientQuotasResponse& response) {
    return async_client::code_of_one(response.entries);
  };
  const auto reply = co_await call.kafka.ask<wire::AlterClientQuotasResponse>(async_client::Place::any_node(),
                                                                              request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const wire::ErrorCode code = code_of(reply->message); code != wire::ErrorCode::none) {
    const auto& results = reply->message.entries;
    co_return std::unexpected(
        async_client::error_of(code, "quota", results.empty() ? "" : results[0].error_message.value_or("")));
  }
  call.services.changes.note();
  co_return no_content();
}

}  // namespace esc::http
