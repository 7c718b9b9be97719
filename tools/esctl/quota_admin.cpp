// quota list, set, remove: how much clients may take from each node.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "administrator.h"
#include "commands.h"
#include "esc/base/quantity.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "json.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using QuotaChange = wire::AlterClientQuotasRequest;
using QuotaQuery = wire::DescribeClientQuotasRequest;
using QuotaReply = Reply<wire::DescribeClientQuotasResponse>;

constexpr std::string_view kAllOthers = "*";

// A part of whom a quota is for.
struct NamedPart {
  std::string_view type;  // Kafka's word
  std::string name;       // empty: all that have no quota of their own
};

std::vector<NamedPart> parts_in(const QuotaOptions& quota) {
  std::vector<NamedPart> parts;
  const auto add = [&parts](std::string_view type, const std::string& text) {
    if (!text.empty()) parts.push_back({type, text == kAllOthers ? std::string() : typed(text)});
  };
  add("user", quota.user);
  add("client-id", quota.client_id);
  add("ip", quota.ip);
  return parts;
}

// `exactly`: only what is for all these together, and nobody else.
Result<QuotaReply> ask_quotas(Client& client, const std::vector<NamedPart>& parts, bool exactly) {
  std::vector<QuotaQuery::Component> components;
  for (const NamedPart& part : parts) {
    QuotaQuery::Component& component = components.emplace_back();
    component.entity_type = part.type;
    component.match_type = part.name.empty() ? 1 : 0;
    if (!part.name.empty()) component.match = std::string_view(part.name);
  }
  QuotaQuery question;
  question.components = components;
  question.strict = exactly;
  auto reply = client.call<wire::DescribeClientQuotasResponse>(question);
  if (!reply) return reply;
  if (reply->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list quotas", reply->message.error_code,
                                        reply->message.error_message.value_or("")));
  return reply;
}

// As it can be typed.
std::string value_shown(std::string_view key, double value) {
  const bool is_size = key.ends_with("_byte_rate") && value < 1e18;
  return is_size ? format_size(static_cast<std::int64_t>(value)) : fmt::format("{}", value);
}

void print_quotas(const Options& options, const wire::DescribeClientQuotasResponse& answer) {
  Json items = Json::array();
  Table table({{"ENTITY"}, {"QUOTAS"}});
  using Entry = wire::DescribeClientQuotasResponse::Entry;
  for (const Entry& entry : answer.entries.value_or(wire::Array<Entry>())) {
    Json entity = Json::object();
    std::vector<std::string> whom;
    for (const auto& part : entry.entity) {
      entity.set(part.entity_type, part.entity_name ? Json(*part.entity_name) : Json());
      whom.push_back(part.entity_name ? fmt::format("{} {}", part.entity_type, *part.entity_name)
                                      : fmt::format("default {}", part.entity_type));
    }
    Json values = Json::object();
    std::vector<std::string> quotas;
    for (const auto& [key, value] : entry.values) {
      values.set(key, value);
      quotas.push_back(fmt::format("{}={}", key, value_shown(key, value)));
    }
    items.push(Json::object().set("entity", std::move(entity)).set("quotas", std::move(values)));
    table.add({fmt::format("{}", fmt::join(whom, ", ")), fmt::format("{}", fmt::join(quotas, ", "))});
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("quotas", std::move(items)).text());
  } else {
    fmt::print("{}", table.empty() ? "There are no matching quotas.\n" : table.text());
  }
}

// Then it prints what holds for them.
Status change_quotas(const Options& options, Client& client, const std::vector<NamedPart>& parts,
                     const std::vector<QuotaChange::Op>& ops) {
  std::vector<QuotaChange::Entity> entity;
  for (const NamedPart& part : parts) {
    entity.push_back({.entity_type = part.type});
    if (!part.name.empty()) entity.back().entity_name = std::string_view(part.name);
  }
  QuotaChange::Entry entry;
  entry.entity = entity;
  entry.ops = ops;
  QuotaChange change;
  change.entries = {&entry, 1};
  const auto reply = client.call<wire::AlterClientQuotasResponse>(change);
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.entries.size() != 1)
    return fail(Errc::corruption, "the response does not include the quota");
  const auto& outcome = reply->message.entries[0];
  if (outcome.error_code != wire::ErrorCode::none)
    return std::unexpected(
        server_error("cannot change the quota", outcome.error_code, outcome.error_message.value_or("")));
  const auto now = ask_quotas(client, parts, true);
  if (!now) return std::unexpected(now.error());
  print_quotas(options, now->message);
  return {};
}

}  // namespace

std::optional<double> quota_value(std::string_view text) {
  if (const auto size = parse_size(text)) return static_cast<double>(*size);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

Status quota_list(const Options& options, const QuotaOptions& about) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  const auto reply = ask_quotas(*client, parts_in(about), false);
  if (!reply) return std::unexpected(reply.error());
  print_quotas(options, reply->message);
  return {};
}

Status quota_set(const Options& options, const QuotaOptions& quota) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  std::vector<QuotaChange::Op> ops;
  for (const std::string_view text : quota.quotas) {
    const std::size_t equals = text.find('=');
    ops.push_back({.key = text.substr(0, equals), .value = quota_value(text.substr(equals + 1)).value_or(0)});
  }
  return change_quotas(options, *client, parts_in(quota), ops);
}

Status quota_remove(const Options& options, const QuotaOptions& quota) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  const std::vector<NamedPart> parts = parts_in(quota);
  const auto before = ask_quotas(*client, parts, true);
  if (!before) return std::unexpected(before.error());
  std::vector<QuotaChange::Op> ops;
  using Entry = wire::DescribeClientQuotasResponse::Entry;
  for (const Entry& entry : before->message.entries.value_or(wire::Array<Entry>())) {
    for (const auto& each : entry.values) {
      const bool is_meant =
          quota.quotas.empty() || std::ranges::find(quota.quotas, each.key) != quota.quotas.end();
      if (is_meant) ops.push_back({.key = each.key, .remove = true});
    }
  }
  if (ops.empty())
    return fail(Errc::not_found, "there is no such quota. To see all quotas, run esctl quota list");
  return change_quotas(options, *client, parts, ops);
}

}  // namespace esc::esctl
