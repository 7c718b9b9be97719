#include "mirror_client.h"

#include <fmt/format.h>

#include <future>
#include <utility>

#include "administrator.h"
#include "esc/wire/api/describe_nodes.h"
#include "table.h"

namespace esc::esctl {

namespace {

using MirrorProgressReply = Reply<wire::MirrorProgressResponse>;

constexpr auto kMirrorRoundWait = std::chrono::seconds(10);
constexpr auto kMirrorGoneNodeWait = std::chrono::seconds(1);
// The source must not change for this time before a promotion. A longer time would reveal slower producers,
// but would also lengthen the cutover.
constexpr auto kMirrorIdleTime = std::chrono::seconds(1);

Result<MirrorProgressReply> mirror_progress_of(Client& node, std::string_view request_round = "") {
  auto reply = node.call<wire::MirrorProgressResponse>(wire::MirrorProgressRequest{request_round});
  if (!reply || reply->message.error_code == wire::ErrorCode::none) return reply;
  return std::unexpected(server_error("cannot read the progress of mirrors", reply->message.error_code, ""));
}

const MirrorReport* mirror_report_in(const MirrorProgressReply& reply, std::int64_t id) {
  const auto found = std::ranges::find(reply->mirrors, id, &MirrorReport::id);
  return found == reply->mirrors.end() ? nullptr : &*found;
}

// Requests a round and adds it to `result`, even if it is unfinished at the deadline. Fails with a transient
// error if the node is not the controller.
Status run_mirror_round(Client& controller, std::int32_t node, const wire::MirrorDefinition& mirror,
                        Deadline deadline, RequestedRounds& result) {
  controller.set_deadline(Deadline::clock::now() + kMirrorNodeWait);
  const auto requested = mirror_progress_of(controller, mirror.name);
  if (!requested) return std::unexpected(requested.error());
  for (MirrorPollPause pause;;) {
    const bool is_last = !pause.sleep(deadline);
    controller.set_deadline(Deadline::clock::now() + kMirrorNodeWait);
    auto reply = mirror_progress_of(controller);
    if (!reply) return std::unexpected(reply.error());
    const auto metadata = metadata_of(controller, {});
    if (!metadata) return std::unexpected(metadata.error());
    if (metadata->message.controller_id != node) return fail(Errc::not_leader, "the controller has changed");
    const MirrorReport* const report = mirror_report_in(*reply, mirror.id);
    MirrorRound round = report != nullptr && report->runs_rounds ? report->round : MirrorRound{};
    round.finished = round.finished && round.ticket >= requested->message.ticket;
    if (!round.finished && !is_last) continue;
    if (round.held_by.empty() && report != nullptr) round.held_by = report->source_error;
    result.rounds.push_back(round);
    result.replies.push_back(std::move(*reply));
    return {};
  }
}

}  // namespace

Result<MirrorClient> MirrorClient::open(const Options& options) {
  auto connection = connect_as_administrator(options);
  if (!connection) return std::unexpected(connection.error());
  const auto kind = identify_server(*connection);
  if (!kind) return std::unexpected(kind.error());
  if (kind->metadata_version > 0)
    return fail(Errc::unsupported, fmt::format("{} is an Apache Kafka broker. Run esctl mirror with the "
                                               "address of the EventStreamCore cluster that holds the copies",
                                               connection->address()));
  const auto listed = connection->call<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{});
  if (!listed) return std::unexpected(listed.error());
  if (listed->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list the nodes", listed->message.error_code, ""));
  const std::string socket = admin_socket(options);
  MirrorClient cluster(options, std::move(*connection));
  if (socket.empty()) cluster.listeners_ = options.addresses();
  for (const auto& node : listed->message.nodes) {
    const std::string address = client::address_text(node.host, node.port);
    const bool has_socket = !socket.empty() && node.node_id == listed->message.node_id;
    cluster.nodes_.push_back({node.node_id, has_socket ? socket : address, node.gone});
    if (!node.gone && std::ranges::count(cluster.listeners_, address) == 0)
      cluster.listeners_.push_back(address);
  }
  return cluster;
}

template <class Attempt>
auto MirrorClient::retry(const Attempt& attempt) {
  const Deadline deadline = options_->deadline();
  const std::string socket = admin_socket(*options_);
  connection_.set_deadline(deadline);
  auto result = attempt(connection_);
  for (MirrorPollPause pause; !result && is_transient(result.error()) && pause.sleep(deadline);) {
    auto opened = socket.empty() ? connect_any(listeners_, deadline) : connect_to(socket, deadline);
    if (!opened) continue;
    connection_ = std::move(*opened);
    result = attempt(connection_);
  }
  return result;
}

Result<Reply<wire::DescribeMirrorsResponse>> MirrorClient::describe() {
  return retry([&](Client& node) -> Result<Reply<wire::DescribeMirrorsResponse>> {
    auto reply = node.call<wire::DescribeMirrorsResponse>(wire::DescribeMirrorsRequest{});
    if (!reply || reply->message.error_code == wire::ErrorCode::none) return reply;
    return std::unexpected(server_error("cannot list the mirrors", reply->message.error_code, ""));
  });
}

Result<FoundMirror> MirrorClient::find(const std::string& name) {
  auto described = describe();
  if (!described) return std::unexpected(described.error());
  const auto reply = std::make_shared<const Reply<wire::DescribeMirrorsResponse>>(std::move(*described));
  for (const DescribedMirror& mirror : reply->message.mirrors) {
    if (mirror.definition.name == name) return FoundMirror{mirror, reply};
  }
  return fail(Errc::not_found,
              fmt::format("there is no mirror {}. To see all mirrors, run esctl mirror list", shown(name)));
}

Status MirrorClient::alter(wire::MirrorAction action, std::string_view verb,
                           wire::AlterMirrorRequest request) {
  request.action = std::to_underlying(action);
  bool is_first = true;
  return retry([&](Client& node) -> Status {
    const bool is_retry = !std::exchange(is_first, false);
    const auto reply = node.call<wire::AlterMirrorResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    const wire::ErrorCode code = reply->message.error_code;
    const bool was_removed =
        is_retry && action == wire::MirrorAction::remove && code == wire::ErrorCode::resource_not_found;
    if (code == wire::ErrorCode::none || was_removed) return {};
    return std::unexpected(server_error(fmt::format("cannot {} mirror {}", verb, request.mirror.name), code,
                                        shown(reply->message.error_message)));
  });
}

MirrorReports MirrorClient::reports(std::int64_t mirror_id) const {
  std::vector<std::future<Result<MirrorProgressReply>>> running;
  for (const Node& node : nodes_) {
    const Deadline deadline = std::min(
        options_->deadline(), Deadline::clock::now() + (node.gone ? kMirrorGoneNodeWait : kMirrorNodeWait));
    running.push_back(std::async(std::launch::async, [&node, deadline]() -> Result<MirrorProgressReply> {
      auto connection = connect_to(node.address, deadline);
      if (!connection) return std::unexpected(connection.error());
      return mirror_progress_of(*connection);
    }));
  }
  MirrorReports result;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    auto reply = running[i].get();
    result.nodes.push_back({.node = nodes_[i].id, .failure = reply ? "" : reply.error().message});
    if (!reply) continue;
    result.replies.push_back(std::make_unique<MirrorProgressReply>(std::move(*reply)));
    result.nodes.back().mirror = mirror_report_in(*result.replies.back(), mirror_id);
  }
  return result;
}

Status MirrorClient::try_rounds(const wire::MirrorDefinition& mirror, std::size_t count,
                                RequestedRounds& result) {
  const auto metadata = retry([](Client& node) { return metadata_of(node, {}); });
  if (!metadata) return std::unexpected(metadata.error());
  const auto node = std::ranges::find(nodes_, metadata->message.controller_id, &Node::id);
  if (node == nodes_.end())
    return fail(Errc::not_leader, "the cluster has no controller. For details, run esctl cluster status");
  auto controller = connect_to(node->address, Deadline::clock::now() + kMirrorNodeWait);
  if (!controller) return std::unexpected(controller.error());
  Progress progress;
  while (result.rounds.size() < count && (result.rounds.empty() || result.rounds.back().finished)) {
    if (!result.rounds.empty()) std::this_thread::sleep_for(kMirrorIdleTime);
    progress.say(fmt::format("Waiting for round {} of {}", result.rounds.size() + 1, count));
    const Deadline deadline = mirror_deadline(*options_, kMirrorRoundWait);
    if (Status status = run_mirror_round(*controller, node->id, mirror, deadline, result); !status)
      return status;
  }
  return {};
}

Result<RequestedRounds> MirrorClient::run_rounds(const wire::MirrorDefinition& mirror, std::size_t count) {
  std::optional<Deadline> retries_end;  // counts from the first failure
  for (MirrorPollPause pause;;) {
    RequestedRounds result;
    const Status status = try_rounds(mirror, count, result);
    if (status) return result;
    if (!retries_end) retries_end = mirror_deadline(*options_, kMirrorRoundWait);
    if (!is_transient(status.error()) || !pause.sleep(*retries_end)) return std::unexpected(status.error());
  }
}

Session MirrorClient::session() const {
  return {listeners_, std::chrono::milliseconds(options_->timeout_ms())};
}

}  // namespace esc::esctl
