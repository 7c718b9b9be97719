#include "group_client.h"

#include <fmt/format.h>

#include <thread>

#include "esc/client/remedy.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using wire::ErrorCode;

constexpr auto kCoordinatorPause = std::chrono::milliseconds(20);
constexpr auto kElectionPause = std::chrono::milliseconds(50);

}  // namespace

Result<ErrorCode> ask_coordinator(const Bootstrap& bootstrap, std::string_view name, Deadline deadline,
                                  const AskCoordinator& ask, client::KeyType type) {
  const std::string_view kind = type == client::KeyType::group ? "consumer group" : "transactional id";
  Error last{Errc::timeout, fmt::format("{} {} has no coordinator. For details, run esctl cluster status",
                                        kind, shown(name))};
  client::BlockingCluster cluster = cluster_at(bootstrap);
  do {
    const auto coordinator = cluster.coordinator_of(name, deadline, type);
    if (!coordinator) return std::unexpected(coordinator.error());
    if (coordinator->error == ErrorCode::none) {
      auto client = connect_to(coordinator->address, deadline);
      auto code = client ? ask(*client) : std::unexpected(client.error());
      if (code && !client::passes(*code)) return code;
      if (!code) last = code.error();
    } else if (!client::passes(coordinator->error)) {
      return std::unexpected(group_error(fmt::format("{} {}", kind, name), coordinator->error));
    }
    std::this_thread::sleep_for(kCoordinatorPause);
  } while (Clock::now() < deadline);
  return std::unexpected(last);
}

Result<Reply<wire::MetadataResponse>> coordinating_nodes(const Bootstrap& bootstrap, std::string_view what,
                                                         Deadline deadline) {
  for (;;) {
    auto client = connect_any(bootstrap, deadline);
    if (!client) return std::unexpected(client.error());
    auto metadata = metadata_of(*client, {});
    if (!metadata || metadata->message.controller_id >= 0) return metadata;
    if (Clock::now() + kElectionPause >= deadline) {
      return fail(Errc::timeout, fmt::format("no coordinator for {} is available because no majority of the "
                                             "nodes is reachable. For details, run esctl cluster status",
                                             what));
    }
    std::this_thread::sleep_for(kElectionPause);
  }
}

Result<Reply<wire::GroupLagResponse>> fetch_lag(const Bootstrap& bootstrap, std::string_view group,
                                                Deadline deadline) {
  Reply<wire::GroupLagResponse> lag;
  const auto code = ask_coordinator(bootstrap, group, deadline, [&](Client& client) -> Result<ErrorCode> {
    wire::GroupLagRequest request;
    request.group_id = group;
    auto reply = client.call<wire::GroupLagResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    lag = std::move(*reply);
    return lag.message.error_code;
  });
  if (!code) return std::unexpected(code.error());
  if (*code != ErrorCode::none)
    return std::unexpected(group_error(fmt::format("consumer group {}", group), *code));
  return lag;
}

Error group_error(std::string what, ErrorCode code) {
  std::string_view fix;
  if (code == ErrorCode::group_id_not_found) fix = "to see all consumer groups, run esctl group list";
  if (code == ErrorCode::non_empty_group || code == ErrorCode::unknown_member_id)
    fix = "the consumer group has active members. Stop them, or wait until their sessions expire";
  Error error = server_error(std::move(what), code, fix);
  if (code == ErrorCode::group_id_not_found) error.code = Errc::not_found;
  return error;
}

}  // namespace esc::esctl
