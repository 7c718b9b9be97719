// Lists, locks and deletes users for the console. Only esctl sets passwords, because a password from the
// console could be exposed on its way to the broker.
#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/auth/credential.h"
#include "esc/migration/setting_names.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/describe_users.h"
#include "page.h"

namespace esc::http {

namespace {

using wire::ErrorCode;

struct UserRow {
  std::string name;
  bool administrator = false;
  bool locked = false;
  Json mechanisms = Json::array();
  Json groups = Json::array();
};

// Returns the value of kafka.authorization, or null if the user cannot read it.
Task<Json> authorization_mode(Kafka& kafka) {
  const async_client::ConfigOwner everywhere = async_client::ConfigOwner::all_brokers();
  const auto configs = co_await async_client::describe_configs(kafka, everywhere);
  if (!configs) co_return Json(nullptr);
  for (const auto& config : configs->message.results[0].configs) {
    if (migration::standard_setting_name(config.name) == "kafka.authorization" && config.value)
      co_return Json(*config.value);
  }
  co_return Json(nullptr);
}

Task<HandlerResult> alter_user(Call& call, const wire::AlterUserRequest& change) {
  wire::AlterUserRequest request = change;
  request.name = call.parts[0];
  const std::string what = "user " + call.parts[0];
  const auto code_of = [](const wire::AlterUserResponse& response) { return response.error_code; };
  const auto reply = co_await call.kafka.ask<wire::AlterUserResponse>(async_client::Place::to_change(what),
                                                                      request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = reply->message.error_code; code != ErrorCode::none)
    co_return std::unexpected(async_client::error_of(code, what, reply->message.error_message));
  co_return no_content();
}

}  // namespace

Task<HandlerResult> api_users(Call& call) {
  auto page = Page::wanted(call);
  if (!page) co_return std::unexpected(page.error());
  const wire::DescribeUsersRequest request;
  const auto code_of = [](const wire::DescribeUsersResponse& response) { return response.error_code; };
  const auto reply =
      co_await call.kafka.ask<wire::DescribeUsersResponse>(async_client::Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = reply->message.error_code; code != ErrorCode::none)
    co_return std::unexpected(async_client::error_of(code, "users", reply->message.error_message));
  std::vector<UserRow> rows;
  for (const auto& user : reply->message.users) {
    UserRow row{.name = std::string(user.name), .administrator = user.administrator, .locked = user.locked};
    for (const auto& credential : user.credentials)
      row.mechanisms.push_back(auth::mechanism_name(static_cast<auth::Hash>(credential.mechanism)));
    for (const std::string_view group : user.groups) row.groups.push_back(group);
    rows.push_back(std::move(row));
  }
  Json list = Json::array();
  for (const UserRow* row : page->of(rows, &UserRow::name)) {
    list.push_back({{"name", row->name},
                    {"administrator", row->administrator},
                    {"locked", row->locked},
                    {"mechanisms", row->mechanisms},
                    {"groups", row->groups}});
  }
  Json json = {{"total", rows.size()}, {"found", page->found}};
  json["users"] = std::move(list);
  json["rights"] = co_await authorization_mode(call.kafka);
  co_return json_response(json);
}

// Locks or unlocks a user. The body is {"locked": true} or {"locked": false}.
Task<HandlerResult> api_change_user(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const auto locked = fields.truth("locked");
  if (!locked) fields.reject_field("locked", "must be true or false");
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  const wire::AlterUserRequest request{.action = wire::AlterUserRequest::kChange,
                                       .locked = static_cast<std::int8_t>(*locked ? 1 : 0)};
  co_return co_await alter_user(call, request);
}

Task<HandlerResult> api_delete_user(Call& call) {
  const wire::AlterUserRequest request{.action = wire::AlterUserRequest::kDelete};
  co_return co_await alter_user(call, request);
}

}  // namespace esc::http
