// group delete: forgets groups without members, or only their offsets of a topic.
#include <fmt/format.h>

#include "commands.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/offset_delete.h"
#include "group_client.h"
#include "json.h"
#include "outcome.h"

namespace esc::esctl {

Status group_delete(const Options& options, const std::vector<std::string>& groups) {
  const Deadline deadline = options.deadline();
  Json deleted = Json::array();
  std::string text;
  Status status;
  // Each group has a coordinator of its own.
  for (const std::string& group : groups) {
    const auto code =
        ask_coordinator(options.addresses(), group, deadline, [&](Client& client) -> Result<wire::ErrorCode> {
          const wire::String name = group;
          const auto reply =
              client.call<wire::DeleteGroupsResponse>(wire::DeleteGroupsRequest{.groups_names = {&name, 1}});
          if (!reply) return std::unexpected(reply.error());
          if (reply->message.results.size() != 1)
            return fail(Errc::corruption, "the response does not include the consumer group");
          return reply->message.results[0].error_code;
        });
    if (!code) {
      add_failure(status, code.error());
    } else if (*code != wire::ErrorCode::none) {
      add_failure(status, group_error(fmt::format("cannot delete consumer group {}", group), *code));
    } else {
      deleted.push(group);
      text += fmt::format("Consumer group {} deleted.\n", shown(group));
    }
  }
  if (options.output == Output::json && (status || !text.empty()))
    text = Json::object().set("deleted", std::move(deleted)).text() + "\n";
  fmt::print("{}", text);
  return status;
}

Status group_delete_offsets(const Options& options, const std::vector<std::string>& groups,
                            const std::string& topic) {
  const Deadline deadline = options.deadline();
  Json deleted = Json::array();
  std::string text;
  Status status;
  for (const std::string& group : groups) {
    const auto lag = fetch_lag(options.addresses(), group, deadline);
    if (!lag) {
      add_failure(status, lag.error());
      continue;
    }
    std::vector<wire::OffsetDeleteRequest::Partition> partitions;
    for (const auto& partition : lag->message.partitions) {
      if (partition.topic == topic && partition.committed_offset >= 0)
        partitions.push_back({partition.partition_index});
    }
    if (partitions.empty()) {
      add_failure(status,
                  {Errc::not_found, fmt::format("consumer group {} has no committed offsets for topic {}",
                                                shown(group), topic)});
      continue;
    }
    const wire::OffsetDeleteRequest::Topic wanted{.name = topic, .partitions = partitions};
    const wire::OffsetDeleteRequest request{.group_id = group, .topics = {&wanted, 1}};
    const auto code =
        ask_coordinator(options.addresses(), group, deadline, [&](Client& client) -> Result<wire::ErrorCode> {
          const auto reply = client.call<wire::OffsetDeleteResponse>(request);
          if (!reply) return std::unexpected(reply.error());
          for (const auto& answered : reply->message.topics) {
            for (const auto& partition : answered.partitions) {
              if (partition.error_code != wire::ErrorCode::none) return partition.error_code;
            }
          }
          return reply->message.error_code;
        });
    if (!code || *code != wire::ErrorCode::none) {
      add_failure(
          status,
          code ? group_error(fmt::format("cannot delete the offsets of consumer group {}", group), *code)
               : code.error());
      continue;
    }
    deleted.push(group);
    text += fmt::format("Deleted the offsets of consumer group {} for topic {}.\n", shown(group), topic);
  }
  if (options.output == Output::json && (status || !text.empty()))
    text = Json::object().set("deleted", std::move(deleted)).text() + "\n";
  fmt::print("{}", text);
  return status;
}

}  // namespace esc::esctl
