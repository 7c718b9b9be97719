#include "rounds.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/wire/api/copy_topics.h"

namespace esc::mirror {
namespace {

constexpr Nanos kRoundInterval = 5 * kSecond;
constexpr Nanos kRecordInterval = 60 * kSecond;
constexpr Nanos kRequestedRetry = 200 * kMillisecond;
// A round starts over if its copies make no progress, because the source may no longer have these offsets.
constexpr Nanos kStalledAfter = 30 * kSecond;
constexpr std::size_t kPartitionsAtOnce = 5000;

std::unexpected<Error> held(std::string reason) {
  return fail(Errc::busy, std::move(reason));
}

}  // namespace

Rounds::Rounds(MirrorContext& context, RoundHistory& history, std::int64_t controller_term,
               std::uint32_t& count)
    : context_(context), history_(history), controller_term_(controller_term), count_(count) {
  task_.run(run());
}

void Rounds::publish(const RoundReport& report) {
  history_.latest = report;
  context_.report_again.ring();
}

Task<void> Rounds::run() {
  Environment& environment = context_.environment;
  while (true) {
    const WallMs began_at = environment.wall_ms();
    const bool is_started = context_.definition.started();
    RoundReport report;
    alarm_.reset();
    seen_ticket_ = history_.requested_ticket;
    const bool is_requested = environment.now() < history_.requested_until;
    report.ticket = is_requested ? seen_ticket_ : 0;
    report.lists_all_items = is_requested || !is_started;
    Status status;
    if (is_started)
      status = co_await run_round(report);
    else
      status = co_await list_topics(report);
    last_round_finished_ = report.finished = status.has_value();
    report.held_by = status ? "" : status.error().message;
    if (!status) source_.try_another_broker();
    if (status && is_started) co_await record_round(began_at, is_requested);
    if (seen_ticket_ != history_.requested_ticket) continue;
    if (status) history_.requested_until = 0;
    publish(report);
    const std::optional<Nanos> pause = !status && is_requested ? kRequestedRetry : kRoundInterval;
    co_await alarm_.wait(pause);
  }
}

// The catalog keeps the time for the next controller, whose source may be lost. An older time is only
// cautious.
Task<void> Rounds::record_round(WallMs began_at, bool is_requested) {
  const Nanos now = context_.environment.now();
  if (is_requested || now >= record_again_at_) {
    const wire::CopyTopicsRequest request{.mirror = context_.definition.name, .complete_at_ms = began_at};
    (void)co_await local_.ask<wire::CopyTopicsResponse>(Cluster::kThisNode, request);
    record_again_at_ = now + kRecordInterval;
  }
  history_.complete_at = began_at;
}

// An unsupported source or a missing permission appears as a security problem, which ends the creation at
// once.
Task<Status> Rounds::list_topics(RoundReport& report) {
  auto synced = co_await topics_.sync(false);
  Status status;
  if (synced) {
    report.topics = std::move(synced->items);
    status = co_await access_.sync(true);
  } else {
    status = std::unexpected(synced.error());
  }
  history_.access.problems.clear();
  if (!status && status.error().code == Errc::unsupported)
    history_.access.problems.push_back(status.error().message);
  co_return status;
}

// New topics are copied even while the consumer groups cannot be read.
Task<Status> Rounds::run_round(RoundReport& report) {
  const bool is_requested = report.lists_all_items;
  const Result<Groups> groups = co_await read_source_groups(is_requested);
  if (!groups && !context_.source_error.empty()) co_return std::unexpected(groups.error());
  const auto synced = co_await topics_.sync(is_requested);
  if (!synced) co_return std::unexpected(synced.error());
  report.topics = synced->items;
  if (!groups) co_return std::unexpected(groups.error());
  report.groups = items_of(*groups);
  if (!synced->held_by.empty()) co_return held(synced->held_by);
  std::vector<Position> positions;
  const Leaders leaders(synced->metadata.message);
  Status status = co_await read_positions(*synced, leaders, is_requested, positions);
  if (!status) co_return status;
  ReachedTopics reached;
  for (const Position& position : positions) {
    const CopiedTopic& topic = *position.place.topic;
    report.topics[topic.name].fingerprint += static_cast<std::uint64_t>(position.end);
    reached[topic.name].id = topic.id;
    reached[topic.name].ends.push_back(position.end);
  }
  status = co_await wait_for_copies(positions, report);
  if (status) status = co_await check_epochs(positions);
  for (const Position& position : positions) {
    if (position.copy.lacks_tombstones)
      report.topics[position.place.topic->name].block(lost_topic_text(kLacksTombstones));
  }
  // A request of an unfinished round or of a former controller may still be on its way.
  const OffsetCopy copy{static_cast<std::int64_t>(context_.definition.id.value()),
                        (controller_term_ << 32) | ++count_, is_requested || !last_round_finished_,
                        context_.definition.reverse};
  if (status) status = co_await store_offsets(local_, copy, *groups, reached, report.groups);
  if (status) status = co_await follow_log_starts(positions);
  if (status && is_requested && !history_.access.problems.empty())
    status = held(history_.access.problems.front());
  co_return status;
}

// A list of the source's groups may be incomplete, so the local groups are read there by name.
Task<Result<Groups>> Rounds::read_source_groups(bool stable) {
  Groups local;
  Status status = co_await list_groups(local_, context_.definition.groups, local);
  Groups groups;
  for (const auto& [name, group] : local) groups.try_emplace(name);
  if (status) status = co_await list_groups(source_, context_.definition.groups, groups);
  if (status) status = co_await read_offsets(source_, stable, groups);
  if (!status) co_return std::unexpected(status.error());
  co_return groups;
}

Task<Status> Rounds::read_positions(const SyncedTopics& synced, const Leaders& leaders, bool with_stable,
                                    std::vector<Position>& positions) {
  const WallMs now = context_.environment.wall_ms();
  std::map<std::string_view, std::vector<std::size_t>> by_leader;
  for (const CopiedTopic& topic : synced.copies) {
    for (std::int32_t index = 0; index < topic.partitions; ++index) {
      const Leaders::Leader leader = leaders.of(topic.name, index);
      if (leader.address.empty())
        co_return held(fmt::format("{}-{} has no leader in the source", topic.name, index));
      by_leader[leader.address].push_back(positions.size());
      positions.push_back({{&topic, index, leader.epoch}, leader.address, now});
    }
  }
  const std::array kinds = {std::pair(OffsetKind::log_start, &Position::log_start),
                            std::pair(OffsetKind::high_watermark, &Position::end),
                            std::pair(OffsetKind::last_stable, &Position::last_stable)};
  for (const auto& led : by_leader) {
    const std::string address(led.first);
    std::vector<Place> places;
    for (const std::size_t at : led.second) places.push_back(positions[at].place);
    for (const auto& kind : kinds) {
      if (kind.first == OffsetKind::last_stable && !with_stable) continue;
      const auto listed = co_await source_.list_offsets(address, places, kind.first);
      if (!listed) co_return std::unexpected(listed.error());
      for (std::size_t i = 0; i < places.size(); ++i) {
        const ListedOffset& each = (*listed)[i];
        if (each.code != wire::ErrorCode::none)
          co_return held(
              fmt::format("{}-{}: {}", places[i].topic->name, places[i].index, source_error_text(each.code)));
        Position& position = positions[led.second[i]];
        position.*kind.second = each.offset;
        if (kind.first == OffsetKind::high_watermark) position.last_stable = each.offset;
      }
    }
  }
  co_return Status();
}

Task<Status> Rounds::wait_for_copies(std::vector<Position>& positions, RoundReport& report) {
  Environment& environment = context_.environment;
  const LogStarts no_log_starts;
  Positions waiting;
  for (Position& position : positions) waiting.push_back(&position);
  Nanos synced_at = environment.now();
  Nanos progressed_at = synced_at;
  std::int64_t missing_before = -1;
  for (Nanos pause = 10 * kMillisecond;; pause = std::min(2 * pause, kSecond)) {
    const Status visited = co_await visit_copies(waiting, no_log_starts);
    if (!visited) co_return visited;
    std::erase_if(waiting, [](const Position* position) { return position->is_reached(); });
    if (waiting.empty() || environment.injected_bug() == InjectedBug::copies_not_awaited) co_return Status();
    RoundReport interim = report;
    std::int64_t missing = 0;
    for (const Position* const position : waiting) {
      missing += std::max<std::int64_t>(position->end - position->copy.high_watermark, 0);
      const std::string reason = position->obstacle();
      interim.topics[position->place.topic->name].obstacle = reason;
      if (interim.held_by.empty() || position->copy.diverged)
        interim.held_by = "topic " + position->place.topic->name + ": " + reason;
    }
    const Nanos now = environment.now();
    if (std::exchange(missing_before, missing) != missing) progressed_at = now;
    if (seen_ticket_ != history_.requested_ticket || now - progressed_at > kStalledAfter) {
      report = interim;
      co_return held(interim.held_by);
    }
    // A routine round nearly always waits for a moment, which is not worth reporting.
    if (report.lists_all_items || pause == kSecond) publish(interim);
    if (now - synced_at >= kRoundInterval) {
      const auto synced = co_await topics_.sync(false);
      if (!synced) co_return std::unexpected(synced.error());
      synced_at = environment.now();
    }
    const std::optional<Nanos> at_most = pause;
    co_await alarm_.wait(at_most);
  }
}

// A copy whose source has just lost records looks complete until its fetcher notices the loss.
Task<Status> Rounds::check_epochs(const std::vector<Position>& positions) {
  std::map<std::string, std::vector<CopyEnd>> by_leader;
  for (const Position& each : positions) {
    if (each.copy.source_epoch >= 0 && each.copy.source_epoch < each.place.leader_epoch)
      by_leader[std::string(each.leader)].push_back(
          {each.place, each.copy.high_watermark, each.copy.source_epoch});
  }
  for (auto& led : by_leader) {
    const Status status = co_await compare_epochs(source_, led.first, led.second);
    if (!status) co_return status;
    for (const CopyEnd& copy : led.second) {
      if (copy.code == wire::ErrorCode::none && !copy.is_lost) continue;
      co_return held(fmt::format(
          "{}-{}: {}", copy.place.topic->name, copy.place.index,
          copy.code == wire::ErrorCode::none ? std::string(kDiverged) : source_error_text(copy.code)));
    }
  }
  co_return Status();
}

std::string Rounds::Position::obstacle() const {
  const std::int64_t copied = copy.high_watermark;
  if (copy.diverged)
    return fmt::format("partition {} is stopped: {}", place.index,
                       diverged_text(copy.unconfirmed, copy.common_end, copied));
  if (copy.unconfirmed) return fmt::format("partition {} is not yet compared with the source", place.index);
  if (last_stable < end && copied >= last_stable)
    return fmt::format("partition {} has an open transaction in the source at offset {}; wait until it ends",
                       place.index, last_stable);
  return fmt::format("partition {} is copied up to offset {} of {}", place.index,
                     std::max<std::int64_t>(copied, 0), end);
}

Task<Status> Rounds::visit_copies(const Positions& positions, const LogStarts& log_starts) {
  std::vector<std::string> names;
  for (const Position* const position : positions) {
    if (names.empty() || names.back() != position->place.topic->name)
      names.push_back(position->place.topic->name);
  }
  const auto metadata = co_await local_.metadata(&names);
  if (!metadata) co_return std::unexpected(metadata.error());
  const Leaders leaders(metadata->message);
  std::map<std::string, Positions> by_leader;
  for (Position* const position : positions) {
    const auto* const topic = leaders.topic(position->place.topic->name);
    if (topic == nullptr || topic->topic_id != position->place.topic->id)
      co_return held("the copy of topic " + position->place.topic->name + " was deleted");
    by_leader[std::string(leaders.of(position->place.topic->name, position->place.index).address)].push_back(
        position);
  }
  by_leader.erase("");
  for (const auto& led : by_leader) {
    for (std::size_t at = 0; at < led.second.size(); at += kPartitionsAtOnce) {
      const auto some =
          std::span(led.second).subspan(at, std::min(kPartitionsAtOnce, led.second.size() - at));
      std::vector<wire::CopyRecordsRequest::Partition> partitions;
      for (const Position* const position : some) {
        const CopiedTopic& topic = *position->place.topic;
        const auto start = log_starts.find({topic.id, position->place.index});
        partitions.push_back({.topic_id = topic.id, .index = position->place.index, .since = topic.since});
        if (start != log_starts.end()) partitions.back().log_start = start->second;
        if (topic.compacted) partitions.back().source_end = position->end;
        partitions.back().source_end_at_ms = position->read_at;
      }
      const wire::CopyRecordsRequest request{partitions};
      const auto reply = co_await local_.ask<wire::CopyRecordsResponse>(led.first, request);
      if (!reply) co_return std::unexpected(reply.error());
      if (reply->message.partitions.size() != some.size())
        co_return local_.failure(reply->message.error_code);
      for (std::size_t i = 0; i < some.size(); ++i) {
        const auto& result = reply->message.partitions[i];
        if (result.error_code == wire::ErrorCode::none) some[i]->copy = result;
      }
    }
  }
  co_return Status();
}

// An offset that a leader misses now comes again with the next round.
Task<Status> Rounds::follow_log_starts(std::vector<Position>& positions) {
  LogStarts starts;
  Positions moved;
  for (Position& position : positions) {
    const std::pair key(position.place.topic->id, position.place.index);
    if (position.log_start > 0) starts[key] = position.log_start;
    if (log_starts_.contains(key)) moved.push_back(&position);
  }
  const LogStarts earlier = std::exchange(log_starts_, std::move(starts));
  if (moved.empty()) co_return Status();
  co_return co_await visit_copies(moved, earlier);
}

}  // namespace esc::mirror
