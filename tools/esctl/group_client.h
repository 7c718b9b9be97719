// Sends requests to the current coordinator of a consumer group or transactional id.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_client.h"
#include "esc/wire/api/group_lag.h"
#include "esc/wire/error_code.h"

namespace esc::esctl {

// ask_coordinator() calls `ask` with a connection to the coordinator of `name`, and retries if the
// coordinator has moved. It returns the error code of the last response.
using AskCoordinator = std::function<Result<wire::ErrorCode>(Client&)>;
[[nodiscard]] Result<wire::ErrorCode> ask_coordinator(const Bootstrap& bootstrap, std::string_view name,
                                                      Deadline deadline, const AskCoordinator& ask,
                                                      client::KeyType type = client::KeyType::group);

// Returns metadata with the nodes that may be coordinators. Fails without a quorum. `what` names the
// coordinated objects in the error message.
[[nodiscard]] Result<Reply<wire::MetadataResponse>> coordinating_nodes(const Bootstrap& bootstrap,
                                                                       std::string_view what,
                                                                       Deadline deadline);

// Returns the consumer lag. Fails with Errc::not_found if the consumer group does not exist.
[[nodiscard]] Result<Reply<wire::GroupLagResponse>> fetch_lag(const Bootstrap& bootstrap,
                                                              std::string_view group, Deadline deadline);

// Converts a Kafka error to a command failure. An unknown consumer group becomes Errc::not_found.
[[nodiscard]] Error group_error(std::string what, wire::ErrorCode code);

}  // namespace esc::esctl
