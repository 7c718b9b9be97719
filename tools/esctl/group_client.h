// Sends requests to the current coordinator of a consumer group or transactional id.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "commands.h"
#include "esc/wire/api/group_lag.h"
#include "esc/wire/error_code.h"

namespace esc::esctl {

// ask_coordinator() calls `ask` with a connection to the coordinator of `name`, and retries if the
// coordinator has moved. It returns the error code of the last response.
using AskCoordinator = std::function<Result<wire::ErrorCode>(Client&)>;
[[nodiscard]] Result<wire::ErrorCode> ask_coordinator(Session& session, std::string_view name,
                                                      const AskCoordinator& ask,
                                                      client::KeyType type = client::KeyType::group);

// Calls `list` for each node that may be a coordinator, and collects the errors. It repeats all calls for a
// part of the timeout, because a failed node soon leaves the metadata and other nodes take over its work. It
// fails without a quorum. `what` names the coordinated objects in error messages.
using ListAtNode = std::function<Status(Client&, std::int32_t node)>;
[[nodiscard]] Status list_at_coordinators(const Options& options, std::string_view what,
                                          const ListAtNode& list);

// Returns the consumer lag. Fails with Errc::not_found if the consumer group does not exist.
[[nodiscard]] Result<Reply<wire::GroupLagResponse>> fetch_lag(Session& session, std::string_view group);

struct LagTotals {
  std::int64_t records = 0;
  std::int64_t milliseconds = 0;  // of the partition that is furthest behind
  bool unknown = false;           // the lag of a partition is missing from the totals
};
[[nodiscard]] LagTotals total_of(wire::Array<wire::GroupLagResponse::Partition> partitions);
// Returns "?" for a negative value.
[[nodiscard]] std::string lag_seconds_text(std::int64_t milliseconds);

// The sender of a commit. The defaults are for a client that is not a member.
struct Committer {
  std::string_view group;
  std::string_view member_id{};
  std::int32_t member_epoch = -1;
};
// Commits the offsets, and returns the first error of a partition other than `ignored`.
[[nodiscard]] Result<wire::ErrorCode> commit_offsets(Session& session, const Committer& committer,
                                                     const PartitionOffsets& offsets,
                                                     wire::ErrorCode ignored = wire::ErrorCode::none);

template <class Message>
[[nodiscard]] wire::ErrorCode first_partition_error(const Message& response,
                                                    wire::ErrorCode ignored = wire::ErrorCode::none) {
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != wire::ErrorCode::none && partition.error_code != ignored)
        return partition.error_code;
    }
  }
  return wire::ErrorCode::none;
}

// Returns the ids of the selected consumer groups. A pattern fails unless all nodes list their consumer
// groups.
[[nodiscard]] Result<std::vector<std::string>> select_groups(const Options& options,
                                                             const NameSelection& selection);
// Calls `action` for each consumer group, each with its own timeout, and collects the errors. It stops if the
// cluster is unavailable. For the matches of a pattern, Errc::not_found is an error only if all of them have
// it.
[[nodiscard]] Status for_each_group(Session& session, const std::vector<std::string>& groups,
                                    const NameSelection& selection,
                                    const std::function<Status(const std::string&)>& action);

// Converts the result of ask_coordinator(). An unknown consumer group becomes Errc::not_found.
[[nodiscard]] Status group_status(std::string what, const Result<wire::ErrorCode>& code);

}  // namespace esc::esctl
