#include "group_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "esc/client/remedy.h"
#include "esc/wire/api/offset_commit.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::int16_t kCommitByName = 9;       // later versions identify topics by id
constexpr std::size_t kOffsetsPerCommit = 500;  // a commit must fit into one Raft entry
constexpr auto kElectionPause = std::chrono::milliseconds(50);
constexpr auto kListPause = std::chrono::milliseconds(200);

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

}  // namespace

Result<ErrorCode> ask_coordinator(Session& session, std::string_view name, const AskCoordinator& ask,
                                  client::KeyType type) {
  const std::string_view kind = type == client::KeyType::group ? "consumer group" : "transactional id";
  const auto unavailable = [&](ErrorCode code) {
    return fail(
        Errc::timeout,
        fmt::format(
            "{} {} has no coordinator that can serve the request ({}). For details, run esctl cluster status",
            kind, shown(name), wire::to_string(code)));
  };
  return session.retry([&]() -> Result<ErrorCode> {
    const auto any = session.any();
    if (!any) return std::unexpected(any.error());
    const auto found = (*any)->call<wire::FindCoordinatorResponse>(client::ask_for_coordinator(name, type));
    if (!found) return std::unexpected(found.error());
    const client::Coordinator coordinator = client::coordinator_in(found->message);
    if (client::passes(coordinator.error)) return unavailable(coordinator.error);
    if (coordinator.error != ErrorCode::none)
      return std::unexpected(server_error(fmt::format("{} {}", kind, name), coordinator.error, ""));
    const auto connection = session.node(coordinator.address);
    if (!connection) return std::unexpected(connection.error());
    auto code = ask(**connection);
    if (code && client::passes(*code)) return unavailable(*code);
    return code;
  });
}

Status list_at_coordinators(const Options& options, std::string_view what, const ListAtNode& list) {
  const std::chrono::milliseconds timeout(options.timeout_ms());
  Deadline retries_end = Deadline::max();
  Status status;
  while (true) {
    const auto metadata = coordinating_nodes(options.addresses(), what, options.deadline());
    if (!metadata) {
      add_failure(status, metadata.error());
      return status;
    }
    retries_end = std::min<Deadline>(retries_end, Clock::now() + timeout / 2);
    const auto& brokers = metadata->message.brokers;
    status = {};
    for (const auto& broker : brokers) {
      // A node that hangs must not use up the time of the others.
      auto client = connect_to(client::address_text(broker.host, broker.port),
                               Clock::now() + timeout / std::ssize(brokers));
      if (client) client->set_deadline(options.deadline());
      const Status listed = client ? list(*client, broker.node_id) : std::unexpected(client.error());
      if (listed) continue;
      add_failure(status, {listed.error().code, fmt::format("cannot list the {} that node {} coordinates: {}",
                                                            what, broker.node_id, listed.error().message)});
    }
    if (status || !is_transient(status.error()) || Clock::now() >= retries_end) return status;
    std::this_thread::sleep_for(kListPause);
  }
}

Result<Reply<wire::GroupLagResponse>> fetch_lag(Session& session, std::string_view group) {
  Reply<wire::GroupLagResponse> lag;
  const auto code = ask_coordinator(session, group, [&](Client& client) -> Result<ErrorCode> {
    wire::GroupLagRequest request;
    request.group_id = group;
    auto reply = client.call<wire::GroupLagResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    lag = std::move(*reply);
    return lag.message.error_code;
  });
  if (Status status = group_status(fmt::format("consumer group {}", group), code); !status)
    return std::unexpected(status.error());
  return lag;
}

LagTotals total_of(wire::Array<wire::GroupLagResponse::Partition> partitions) {
  LagTotals totals;
  for (const auto& lag : partitions) {
    totals.unknown = totals.unknown || lag.lag_events < 0 || lag.lag_ms < 0;
    totals.records += std::max<std::int64_t>(lag.lag_events, 0);
    totals.milliseconds = std::max(totals.milliseconds, lag.lag_ms);
  }
  return totals;
}

std::string lag_seconds_text(std::int64_t milliseconds) {
  return milliseconds < 0 ? "?" : fmt::format("{:.1f}", static_cast<double>(milliseconds) / 1000);
}

Result<ErrorCode> commit_offsets(Session& session, const Committer& committer,
                                 const PartitionOffsets& offsets, ErrorCode ignored) {
  for (auto next = offsets.begin(); next != offsets.end(); session.renew()) {
    ByTopic<wire::OffsetCommitRequest::Partition> part;
    for (std::size_t i = 0; i < kOffsetsPerCommit && next != offsets.end(); ++i, ++next)
      part[next->first.topic].push_back(
          {.partition_index = next->first.index, .committed_offset = next->second});
    std::vector<wire::OffsetCommitRequest::Topic> topics;
    for (const auto& [name, partitions] : part) topics.push_back({.name = name, .partitions = partitions});
    const wire::OffsetCommitRequest request{.group_id = committer.group,
                                            .generation_id_or_member_epoch = committer.member_epoch,
                                            .member_id = committer.member_id,
                                            .topics = topics};
    auto code = ask_coordinator(session, committer.group, [&](Client& client) -> Result<ErrorCode> {
      const auto reply = client.call<wire::OffsetCommitResponse>(request, kCommitByName);
      if (!reply) return std::unexpected(reply.error());
      return first_partition_error(reply->message, ignored);
    });
    if (code != ErrorCode::none) return code;
  }
  return ErrorCode::none;
}

Status for_each_group(Session& session, const std::vector<std::string>& groups,
                      const NameSelection& selection,
                      const std::function<Status(const std::string&)>& action) {
  Status status;
  std::size_t missing = 0;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    session.renew();
    const Status done = action(groups[i]);
    if (done) continue;
    if (selection.regex && done.error().code == Errc::not_found) {
      ++missing;
      if (missing < groups.size()) continue;
    }
    add_failure(status, done.error());
    if (is_transient(done.error()) && i + 1 < groups.size()) {
      add_failure(status,
                  {done.error().code, "skipped " + counted(groups.size() - i - 1, "more consumer group")});
      break;
    }
  }
  return status;
}

Status group_status(std::string what, const Result<ErrorCode>& code) {
  if (!code) return std::unexpected(code.error());
  if (*code == ErrorCode::none) return {};
  std::string_view fix;
  if (*code == ErrorCode::group_id_not_found)
    fix = what.contains('*') ? kRegexHint : "to see all consumer groups, run esctl group list";
  if (*code == ErrorCode::non_empty_group)
    fix = "the consumer group has active members. Stop them, or wait until their sessions expire";
  Error error = server_error(std::move(what), *code, fix);
  if (*code == ErrorCode::group_id_not_found) error.code = Errc::not_found;
  return std::unexpected(std::move(error));
}

}  // namespace esc::esctl
