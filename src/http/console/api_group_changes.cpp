// Handlers that reset a consumer group's offsets, delete its offsets for a topic, mute it, or delete it.
#include <fmt/format.h>

#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/async_client/groups.h"
#include "esc/async_client/points.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/offset_delete.h"

namespace esc::http {

namespace {

using wire::ErrorCode;

// Sends a deletion request to the group coordinator and converts the result to an HTTP response.
template <class Response, class Request>
Task<HandlerResult> take_away(Call& call, const Request& request,
                              std::function<ErrorCode(const Response&)> code_of) {
  const std::string& group = call.parts[0];
  async_client::Place place = async_client::Place::coordinator(group);
  place.changes = true;
  const auto reply = co_await call.kafka.ask<Response>(place, request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code != ErrorCode::none) {
    const bool busy = code == ErrorCode::non_empty_group || code == ErrorCode::group_subscribed_to_topic;
    co_return std::unexpected(async_client::error_of(
        code, "consumer group " + group,
        busy ? "it has active members. Stop them, or wait until their sessions time out" : ""));
  }
  call.services.changes.note();
  co_return no_content();
}

ErrorCode code_of_deletion(const wire::DeleteGroupsResponse& response) {
  return async_client::code_of_one(response.results);
}

// Returns the first error in the response.
ErrorCode code_of_offsets_deletion(const wire::OffsetDeleteResponse& response) {
  if (response.error_code != ErrorCode::none) return response.error_code;
  for (const auto& answered : response.topics) {
    for (const auto& partition : answered.partitions) {
      if (partition.error_code != ErrorCode::none) return partition.error_code;
    }
  }
  return ErrorCode::none;
}

}  // namespace

// The body has "topic", "to", "partitions" and "execute". Without "execute", the request is a dry run.
Task<HandlerResult> api_reset_group(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::string topic = fields.needed_text("topic");
  (void)fields.needed_text("to");
  const Point to = wanted_point(fields, "to", Point());
  const bool execute = fields.truth("execute").value_or(false);
  const std::set<std::int32_t> only = wanted_partitions(fields);
  if (const auto read = fields.check(call.query); !read) co_return std::unexpected(read.error());
  const auto ends = co_await ends_of(call.kafka, topic, only);
  if (!ends) co_return std::unexpected(ends.error());
  const auto before = co_await async_client::committed_offsets(call.kafka, call.parts[0]);
  if (!before) co_return std::unexpected(before.error());
  const auto targets = co_await async_client::offsets_of(call.kafka, topic, to, *ends);
  if (!targets) co_return std::unexpected(targets.error());
  if (execute) {
    const async_client::Committer administrator;
    const auto committed =
        co_await async_client::commit_offsets(call.kafka, call.parts[0], *targets, administrator);
    if (!committed) co_return std::unexpected(committed.error());
    call.services.changes.note();
  } else {
    const auto possible = co_await async_client::check_reset(call.kafka, call.parts[0], topic);
    if (!possible) co_return std::unexpected(possible.error());
  }
  Json list = Json::array();
  for (const auto& [spot, offset] : *targets) {
    const auto from = before->find(spot);
    list.push_back({{"partition", spot.partition},
                    {"from", from == before->end() ? Json(nullptr) : Json(from->second)},
                    {"to", offset}});
  }
  Json json = {{"group", call.parts[0]}, {"topic", topic}, {"executed", execute}};
  json["partitions"] = std::move(list);
  co_return json_response(json);
}

// The setting outlives its consumer group, so unmuting does not require that the consumer group exists.
Task<HandlerResult> api_mute_group(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const auto muted = fields.truth("muted");
  if (!muted) fields.reject_field("muted", "must be true or false");
  if (const auto read = fields.check(call.query); !read) co_return std::unexpected(read.error());
  std::vector<async_client::ConfigChange> changes(1);
  changes[0].name = wire::kMutedSetting;
  if (*muted) {
    const auto exists = co_await async_client::lag_of(call.kafka, call.parts[0]);
    if (!exists) co_return std::unexpected(exists.error());
    changes[0].value = "true";
  }
  const async_client::ConfigOwner owner{.type = async_client::ConfigOwner::kGroup, .name = call.parts[0]};
  const auto changed = co_await async_client::change_configs(call.kafka, owner, changes);
  if (!changed) co_return std::unexpected(changed.error());
  call.services.shared_services.survey.note_muted(call.parts[0], *muted);
  call.services.changes.note();
  co_return no_content();
}

Task<HandlerResult> api_delete_group(Call& call) {
  const wire::String name = call.parts[0];
  const wire::DeleteGroupsRequest request{.groups_names = {&name, 1}};
  co_return co_await take_away<wire::DeleteGroupsResponse>(call, request, code_of_deletion);
}

// Deletes the committed offset of one partition, or all committed offsets of the topic.
Task<HandlerResult> api_delete_offsets(Call& call) {
  const std::string& group = call.parts[0];
  const std::string& topic = call.parts[1];
  Fields query(call.query);
  const auto only = query.number("partition", 0, INT32_MAX);
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto committed = co_await async_client::committed_offsets(call.kafka, group);
  if (!committed) co_return std::unexpected(committed.error());
  std::vector<wire::OffsetDeleteRequest::Partition> partitions;
  for (const auto& [spot, offset] : *committed) {
    if (spot.topic == topic && spot.partition == only.value_or(spot.partition))
      partitions.push_back({spot.partition});
  }
  if (partitions.empty())
    co_return reject(
        404, 40403,
        fmt::format("consumer group {} has no committed offsets for the requested partitions of topic {}",
                    group, topic));
  const wire::OffsetDeleteRequest::Topic wanted{.name = topic, .partitions = partitions};
  const wire::OffsetDeleteRequest request{.group_id = group, .topics = {&wanted, 1}};
  co_return co_await take_away<wire::OffsetDeleteResponse>(call, request, code_of_offsets_deletion);
}

}  // namespace esc::http
