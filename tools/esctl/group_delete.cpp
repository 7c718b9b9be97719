// `esctl group delete` deletes inactive consumer groups, or only their offsets for one topic.
#include <fmt/format.h>

#include "commands.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/offset_delete.h"
#include "group_client.h"
#include "json.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;

Status delete_group(Session& session, const std::string& group) {
  const auto code = ask_coordinator(session, group, [&](Client& client) -> Result<ErrorCode> {
    const wire::String name = group;
    const auto reply =
        client.call<wire::DeleteGroupsResponse>(wire::DeleteGroupsRequest{.groups_names = {&name, 1}});
    if (!reply) return std::unexpected(reply.error());
    if (reply->message.results.size() != 1)
      return fail(Errc::corruption, "the response does not include the consumer group");
    return reply->message.results[0].error_code;
  });
  return group_status("cannot delete consumer group " + group, code);
}

Status delete_group_offsets(Session& session, const std::string& group, const std::string& topic) {
  const auto lag = fetch_lag(session, group);
  if (!lag) return std::unexpected(lag.error());
  std::vector<wire::OffsetDeleteRequest::Partition> partitions;
  for (const auto& partition : lag->message.partitions) {
    if (partition.topic == topic && partition.committed_offset >= 0)
      partitions.push_back({partition.partition_index});
  }
  if (partitions.empty())
    return fail(Errc::not_found, fmt::format("consumer group {} has no committed offsets for topic {}",
                                             shown(group), shown(topic)));
  const wire::OffsetDeleteRequest::Topic wanted{.name = topic, .partitions = partitions};
  const wire::OffsetDeleteRequest request{.group_id = group, .topics = {&wanted, 1}};
  const auto code = ask_coordinator(session, group, [&](Client& client) -> Result<ErrorCode> {
    const auto reply = client.call<wire::OffsetDeleteResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    if (reply->message.error_code != ErrorCode::none) return reply->message.error_code;
    return first_partition_error(reply->message);
  });
  return group_status("cannot delete the offsets of consumer group " + group, code);
}

}  // namespace

Status group_delete(const Options& options, const NameSelection& selection, const std::string& topic) {
  const auto groups = select_groups(options, selection);
  if (!groups) return std::unexpected(groups.error());
  if (selection.is_dry_run()) {
    const std::string matched = counted(groups->size(), "consumer group");
    print_matches(
        *groups,
        topic.empty() ? matched : fmt::format("the offsets of {} for topic {}", matched, shown(topic)),
        options.output == Output::json);
    return {};
  }
  Session session = options.session();
  Json deleted = Json::array();
  std::string text;
  Status status = for_each_group(session, *groups, selection, [&](const std::string& group) {
    Status done = topic.empty() ? delete_group(session, group) : delete_group_offsets(session, group, topic);
    if (!done) return done;
    deleted.push(group);
    text += topic.empty() ? fmt::format("Consumer group {} deleted.\n", shown(group))
                          : fmt::format("Deleted the offsets of consumer group {} for topic {}.\n",
                                        shown(group), topic);
    return done;
  });
  if (options.output == Output::json && !text.empty())
    text = Json::object().set("deleted", std::move(deleted)).text() + "\n";
  fmt::print("{}", text);
  return status;
}

}  // namespace esc::esctl
