#include "mirror_admin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "esc/base/moment.h"
#include "esc/base/wall_clock.h"
#include "esc/wire/api/list_offsets.h"
#include "json.h"
#include "mirror_client.h"
#include "offsets_client.h"
#include "record_format.h"
#include "table.h"

namespace esc::esctl {

namespace {

// A longer --timeout extends this limit.
constexpr auto kMirrorSourceWait = std::chrono::seconds(20);
constexpr std::size_t kMirrorNamesShown = 20;

std::vector<wire::String> mirror_pattern_views(const NamePatterns& patterns) {
  return {patterns.begin(), patterns.end()};
}

// Returns "2 topics: a, b", and abbreviates a long list.
std::string mirror_topics_text(const std::vector<std::string>& names) {
  std::string text = counted(names.size(), "topic");
  for (std::size_t i = 0; i < std::min(names.size(), kMirrorNamesShown); ++i)
    text.append(i == 0 ? ": " : ", ").append(shown(names[i]));
  if (names.size() > kMirrorNamesShown) text += fmt::format(" and {} more", names.size() - kMirrorNamesShown);
  return text;
}

std::string mirror_count_text(std::int64_t count, const std::string& noun) {
  return counted(static_cast<std::size_t>(count), noun);
}

std::string mirror_lag_text(std::int64_t lag_ms) {
  return lag_ms < 1000 ? fmt::format("{} ms", lag_ms) : duration_text(lag_ms);
}

std::string mirror_round_time_text(std::int64_t time_ms) {
  return fmt::format("{} ago, at {}", duration_text(std::max<std::int64_t>(wall_ms() - time_ms, 0)),
                     iso_time(time_ms));
}

Json mirror_obstacles_json(const std::vector<MirrorObstacle>& obstacles) {
  Json json = Json::array();
  for (const MirrorObstacle& each : obstacles)
    json.push(Json::object().set("kind", each.kind).set("name", each.name).set("reason", each.reason));
  return json;
}

std::string mirror_obstacle_text(const MirrorObstacle& obstacle) {
  return fmt::format("{} {}: {}", obstacle.kind == "group" ? "consumer group" : obstacle.kind,
                     shown(obstacle.name), shown(obstacle.reason));
}

std::string mirror_problem_text(const MirrorSummary::Problem& problem) {
  const std::size_t count = problem.partitions.size();
  std::string text = "topic " + shown(problem.topic);
  if (count > 0)
    text +=
        fmt::format(", partition{} {}", count == 1 ? "" : "s",
                    fmt::join(std::span(problem.partitions).first(std::min(count, kMirrorNamesShown)), ", "));
  if (count > kMirrorNamesShown) text += fmt::format(" and {} more", count - kMirrorNamesShown);
  return fmt::format("{} ({} on node {}): {}", text, problem.stopped ? "stopped" : "retrying", problem.node,
                     shown(problem.message));
}

std::string mirror_node_error_text(const MirrorNodeError& error) {
  return error.node < 0 ? shown(error.message) : fmt::format("node {}: {}", error.node, shown(error.message));
}

// Returns one indented line for each item. Each line begins with a newline.
template <class Items, class Format>
std::string mirror_item_lines(const Items& items, const Format& format) {
  std::string text;
  for (const auto& item : items) text.append("\n  ").append(format(item));
  return text;
}

template <class Items, class Format>
void print_mirror_section(std::string_view heading, const Items& items, const Format& format) {
  if (!items.empty()) fmt::print("\n{}:{}\n", heading, mirror_item_lines(items, format));
}

// Prints the text that precedes a confirmation. With JSON output, the text goes to standard error.
void print_mirror_warning(const Options& options, const std::string& text) {
  fmt::print(options.output == Output::json ? stderr : stdout, "{}", text);
  std::fflush(stdout);
}

Status confirm_mirror_change(bool confirmed, const std::string& question) {
  if (confirmed) return {};
  if (::isatty(STDIN_FILENO) == 0)
    return fail(Errc::busy, "nothing was changed. To confirm without a terminal, add --yes");
  if (!confirm_at_terminal(question)) return fail(Errc::busy, "nothing was changed");
  return {};
}

// `done` is the past participle of an action.
void print_mirror_change(const Options& options, const std::string& name, std::string_view done) {
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("name", name).set(done, true).text());
  } else {
    fmt::print("Mirror {} is {}.\n", shown(name), done);
  }
}

// Sends an action that needs only the name.
Status change_mirror(const Options& options, MirrorClient& cluster, const std::string& name,
                     wire::MirrorAction action, std::string_view done) {
  Status status = cluster.alter(action, done.substr(0, done.size() - 1), {.mirror = {.name = name}});
  if (status) print_mirror_change(options, name, done);
  return status;
}

Status store_mirror(MirrorClient& cluster, wire::MirrorAction action, const MirrorCreateOptions& wanted) {
  const auto topics = mirror_pattern_views(wanted.topics.included);
  const auto excluded_topics = mirror_pattern_views(wanted.topics.excluded);
  const auto groups = mirror_pattern_views(wanted.groups.included);
  const auto excluded_groups = mirror_pattern_views(wanted.groups.excluded);
  return cluster.alter(action, action == wire::MirrorAction::create ? "create" : "alter",
                       {.mirror = {.name = wanted.name,
                                   .source = wanted.source,
                                   .credentials = wanted.credentials,
                                   .topics = topics,
                                   .excluded_topics = excluded_topics,
                                   .groups = groups,
                                   .excluded_groups = excluded_groups,
                                   .bytes_per_second = wanted.bytes_per_second,
                                   .delete_delay_ms = wanted.delete_delay_ms,
                                   .copies_acls = wanted.copies_acls,
                                   .copies_users = wanted.copies_users,
                                   .reverse = wanted.reverse},
                        .open = wanted.open});
}

// Waits until all nodes have tried the source. `replaced_id` identifies an earlier mirror with this name,
// which a node may still describe. The result points into `reports`.
Result<SourceCheck> await_mirror_source(const Options& options, MirrorClient& cluster,
                                        const std::string& name, std::int64_t replaced_id,
                                        MirrorReports& reports) {
  const Deadline deadline = mirror_deadline(options, kMirrorSourceWait);
  const Deadline nodes_due = Deadline::clock::now() + kMirrorNodeWait;
  Progress progress;
  progress.say("Waiting for the nodes to reach the source");
  for (MirrorPollPause pause;;) {
    const bool is_last = !pause.sleep(deadline);
    const auto mirror = cluster.find(name);
    if (!mirror && mirror.error().code != Errc::not_found) return std::unexpected(mirror.error());
    if (!mirror || mirror->definition.id == replaced_id) {
      if (is_last) return fail(Errc::timeout, "the new mirror did not appear in the catalog");
      continue;
    }
    reports = cluster.reports(mirror->definition.id);
    for (const NodeMirrorReport& each : reports.nodes) {
      if (each.mirror != nullptr && !each.mirror->security_problems.empty())
        return fail(Errc::invalid_argument, fmt::format("cannot create mirror {}: {}", shown(name),
                                                        shown(each.mirror->security_problems[0])));
    }
    SourceCheck check = check_mirror_source(reports.nodes, Deadline::clock::now() < nodes_due);
    if (!check.is_final && !is_last) continue;
    if (check.errors.empty()) return check;
    return fail(Errc::invalid_argument,
                fmt::format("cannot create mirror {}, because every node must reach the source:{}",
                            shown(name), mirror_item_lines(check.errors, mirror_node_error_text)));
  }
}

// Removes a mirror that could not start, and returns the reason for that.
Status discard_mirror(MirrorClient& cluster, const std::string& name, const Error& reason) {
  Status status = std::unexpected(reason);
  const Status removed = cluster.alter(wire::MirrorAction::remove, "delete", {.mirror = {.name = name}});
  if (!removed && removed.error().code != Errc::not_found) add_failure(status, removed.error());
  return status;
}

void print_created_mirror(const Options& options, const MirrorCreateOptions& wanted,
                          const SourceCheck& source) {
  std::vector<std::string> topics;
  std::vector<MirrorObstacle> obstacles;
  for (const auto& item : source.listing->items) {
    if (item.is_group) continue;
    topics.emplace_back(item.name);
    if (!item.obstacle.empty()) obstacles.push_back({"topic", topics.back(), std::string(item.obstacle)});
  }
  std::ranges::sort(topics);
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("name", wanted.name).set("source", wanted.source).set("source_cluster_id", source.cluster_id);
    fmt::print("{}\n", json.set("topics", json_array(topics)).text());
    return;
  }
  fmt::print("Mirror {} follows cluster {} at {}.\nThe mirror sees {}.\n", shown(wanted.name),
             shown(source.cluster_id), shown(wanted.source), mirror_topics_text(topics));
  print_mirror_section("Obstacles", obstacles, mirror_obstacle_text);
  fmt::print(
      "\nThe source hides the topics and consumer groups for which the mirror's user lacks Read, Describe "
      "and\n"
      "DescribeConfigs, so check that nothing is missing. To see the progress, run: esctl mirror status {}\n",
      shown(wanted.name));
}

Json mirror_status_json(const wire::MirrorDefinition& mirror, const MirrorSummary& summary) {
  Json topics = Json::array();
  for (const MirrorSummary::Topic& each : summary.topics) {
    Json topic = Json::object();
    topic.set("name", each.name).set("follows", each.follows).set("partitions", each.partitions);
    topics.push(
        topic.set("lag_records", each.lag_records).set("lag_ms", each.lag_ms).set("missed", each.missed));
  }
  Json problems = Json::array();
  for (const MirrorSummary::Problem& each : summary.problems) {
    Json problem = Json::object();
    problem.set("topic", each.topic).set("partitions", json_array(each.partitions));
    problems.push(problem.set("stopped", each.stopped).set("message", each.message).set("node", each.node));
  }
  Json source_errors = Json::array();
  for (const MirrorNodeError& each : summary.source_errors)
    source_errors.push(Json::object().set("node", each.node).set("message", each.message));
  Json unreachable = Json::array();
  for (const MirrorNodeError& each : summary.unreachable_nodes) unreachable.push(each.node);
  Json json = Json::object();
  json.set("name", mirror.name).set("source", mirror.source).set("source_cluster_id", mirror.cluster_id);
  json.set("state", mirror_state_name(summary.state));
  json.set("lag_records", summary.lag_records).set("lag_ms", summary.lag_ms).set("missed", summary.missed);
  json.set("partitions", summary.partitions).set("unreported_partitions", summary.unreported_partitions);
  json.set("topics", std::move(topics)).set("problems", std::move(problems));
  json.set("source_errors", std::move(source_errors)).set("unreachable_nodes", std::move(unreachable));
  json.set("complete_at_ms", json_or_null(summary.complete_at_ms))
      .set("round_held_by", summary.round_held_by);
  json.set("not_copied", mirror_obstacles_json(summary.not_copied));
  json.set("security_problems", json_array(summary.security_problems));
  json.set("written_topics", json_array(summary.written_topics));
  json.set("acls", mirror.copies_acls).set("users", mirror.copies_users).set("reverse", mirror.reverse);
  json.set("bytes_per_second", mirror.bytes_per_second).set("delete_delay_ms", mirror.delete_delay_ms);
  return json.set("setting_notes", json_array(summary.setting_notes));
}

void print_mirror_topics(const MirrorSummary& summary) {
  using enum Table::Align;
  Table table(
      {{"TOPIC"}, {"STATE"}, {"PARTITIONS", right}, {"LAG", right}, {"LAG TIME", right}, {"MISSED", right}});
  for (const MirrorSummary::Topic& topic : summary.topics) {
    const auto if_known = [&](const std::string& text) -> std::string {
      return !topic.follows ? "-" : topic.reported_partitions == 0 ? "?" : text;
    };
    table.add({topic.name, topic.follows ? "following" : "promoted", std::to_string(topic.partitions),
               if_known(std::to_string(topic.lag_records)), if_known(mirror_lag_text(topic.lag_ms)),
               if_known(std::to_string(topic.missed))});
  }
  if (!table.empty()) fmt::print("\n{}", table.text());
}

void print_mirror_status(const wire::MirrorDefinition& mirror, const MirrorSummary& summary) {
  const auto line = [](std::string_view label, std::string_view text) {
    fmt::print("{:<12}{}\n", label, text);
  };
  line("Mirror:", shown(mirror.name));
  line("State:", mirror_state_name(summary.state));
  line("Source:", shown(mirror.source) +
                      (mirror.cluster_id.empty() ? "" : " (cluster " + shown(mirror.cluster_id) + ")"));
  line("Options:",
       fmt::format(
           "delete delay {}{}{}{}{}", duration_text(mirror.delete_delay_ms),
           mirror.bytes_per_second > 0 ? ", " + size_text(mirror.bytes_per_second) + "/s per node" : "",
           mirror.copies_acls ? ", ACLs and quotas" : "", mirror.copies_users ? ", users" : "",
           mirror.reverse ? ", reverse" : ""));
  const auto following = std::ranges::count(summary.topics, true, &MirrorSummary::Topic::follows);
  line("Topics:", fmt::format("{} following with {}, {} promoted", following,
                              mirror_count_text(summary.partitions, "partition"),
                              std::ssize(summary.topics) - following));
  if (summary.state == MirrorState::following) {
    const bool is_unknown = summary.partitions > 0 && summary.unreported_partitions == summary.partitions;
    line("Lag:", is_unknown ? "unknown"
                            : mirror_count_text(summary.lag_records, "record") + ", " +
                                  mirror_lag_text(summary.lag_ms));
  }
  if (summary.unreported_partitions > 0)
    line("Unreported:",
         mirror_count_text(summary.unreported_partitions, "partition") + " that no node reports");
  if (summary.missed > 0)
    line("Missed:", mirror_count_text(summary.missed, "offset") +
                        " that the source deleted before the mirror read them");
  if (summary.complete_at_ms >= 0)
    line("Last round:", "began " + mirror_round_time_text(summary.complete_at_ms));
  if (summary.complete_at_ms < 0 && summary.state == MirrorState::following)
    line("Last round:", "no finished round is known");
  if (!summary.round_held_by.empty()) line("Next round:", shown(summary.round_held_by));
  print_mirror_section("Problems", summary.problems, mirror_problem_text);
  print_mirror_section("Errors from the source", summary.source_errors, mirror_node_error_text);
  print_mirror_section("Unreachable nodes", summary.unreachable_nodes, mirror_node_error_text);
  print_mirror_section("Not copied", summary.not_copied, mirror_obstacle_text);
  print_mirror_section("ACLs, quotas and users", summary.security_problems, shown);
  print_mirror_section("Differences from the source", summary.setting_notes, shown);
  if (!summary.written_topics.empty())
    fmt::print(
        "\nThe source has records that were not copied before the promotion of {}.\n"
        "A failover has lost these records, or producers still use the source. esctl mirror delete ends this "
        "check.\n",
        mirror_topics_text(summary.written_topics));
}

struct MirrorPromotion {
  std::vector<MirrorObstacle> obstacles{};
  std::vector<std::string> topics{};
  std::int64_t gap = 0;
};

Result<MirrorPromotion> plan_clean_promotion(MirrorClient& cluster, FoundMirror mirror,
                                             const MirrorPromoteOptions& wanted) {
  Result<RequestedRounds> requested;
  if (mirror_state(mirror.definition) == MirrorState::following) {
    requested = cluster.run_rounds(mirror.definition, 2);
    if (!requested) return std::unexpected(requested.error());
    auto current = cluster.find(wanted.name);  // the rounds may have created topics
    if (!current) return std::unexpected(current.error());
    mirror = std::move(*current);
  }
  std::vector<MirrorRound>& rounds = requested->rounds;
  rounds.resize(2);
  return MirrorPromotion{.obstacles = promotion_obstacles(mirror, wanted.selection, rounds[0], rounds[1]),
                         .topics = following_topics(mirror, wanted.selection.topics)};
}

std::string forced_promotion_warning(const MirrorSummary& summary, const MirrorSelection& selection,
                                     const MirrorPromotion& promotion, bool keeps) {
  std::int64_t lag = 0;
  std::int64_t unreported = 0;
  for (const MirrorSummary::Topic& topic : summary.topics) {
    if (!topic.follows || !matches_any(selection.topics, topic.name)) continue;
    lag += topic.lag_records;
    unreported += std::max<std::int64_t>(topic.partitions - topic.reported_partitions, 0);
  }
  std::string text = fmt::format("A forced promotion does not check the source. It affects {}.\n",
                                 mirror_topics_text(promotion.topics));
  text += summary.complete_at_ms < 0
              ? "  - No finished round is known, so any of the source's records may be missing.\n"
              : fmt::format("  - The last finished round began {}. Later records may be lost.\n",
                            mirror_round_time_text(summary.complete_at_ms));
  text += fmt::format("  - The last known lag is {}.", mirror_count_text(lag, "record"));
  if (unreported > 0)
    text += fmt::format(" The lag of {} is unknown.", mirror_count_text(unreported, "partition"));
  text += "\n  - Transactions may be incomplete, and consumer groups may repeat work.\n";
  if (!promotion.topics.empty() && selection.groups != NamePatterns{"*"})
    text +=
        "  - Consumer groups that still follow no longer wait for the records of these topics. If one writes "
        "to\n"
        "    them, promote it now, or it may later skip work.\n";
  if (!keeps && !promotion.topics.empty())
    text +=
        "  - When the delete delay ends, retention applies, and the records that the source has deleted are\n"
        "    deleted here. To keep all records, add --keep.\n";
  text += fmt::format("  - Each partition skips {}.\n", mirror_count_text(promotion.gap, "offset"));
  return text + "  - You must fence the old cluster, so that no application continues to use it.\n";
}

MirrorPromotion plan_forced_promotion(const Options& options, const MirrorClient& cluster,
                                      const FoundMirror& mirror, const MirrorPromoteOptions& wanted) {
  if (mirror_state(mirror.definition) == MirrorState::not_started)
    return {.obstacles = promotion_obstacles(mirror, wanted.selection, {}, {})};
  const MirrorSummary summary = summarize_mirror(mirror, cluster.reports(mirror.definition.id).nodes);
  MirrorPromotion promotion{
      .topics = following_topics(mirror, wanted.selection.topics),
      .gap = wanted.gap.value_or(default_promotion_gap(summary, wanted.selection.topics))};
  print_mirror_warning(options, forced_promotion_warning(summary, wanted.selection, promotion, wanted.keep));
  return promotion;
}

void print_mirror_promotion(const Options& options, const MirrorPromoteOptions& wanted,
                            const MirrorPromotion& promotion) {
  const bool promoted = promotion.obstacles.empty() && !wanted.dry_run;
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("name", wanted.name)
        .set("promoted", promoted)
        .set("obstacles", mirror_obstacles_json(promotion.obstacles));
    fmt::print("{}\n", json.set("topics", json_array(promotion.topics)).set("gap", promotion.gap).text());
    return;
  }
  if (!promotion.obstacles.empty()) {
    fmt::print("Obstacles:{}\n", mirror_item_lines(promotion.obstacles, mirror_obstacle_text));
    return;
  }
  if (promoted || !wanted.force) {
    const std::string_view lead = promoted ? "Promoted" : "The check found no obstacle to promoting";
    const NamePatterns& groups = wanted.selection.groups;
    fmt::print("{} {}.\n", lead, mirror_topics_text(promotion.topics));
    if (groups == NamePatterns{"*"}) {
      fmt::print("{} all consumer groups.\n", lead);
    } else if (!groups.empty()) {
      fmt::print("{} the consumer groups that match {}.\n", lead,
                 shown(fmt::format("{}", fmt::join(groups, ", "))));
    }
  }
  if (!promoted) fmt::print("Nothing was changed.\n");
  if (promoted && !promotion.topics.empty())
    fmt::print("Restart the applications with the addresses of this cluster.\n");
}

Status check_no_partition_stopped(const MirrorClient& cluster, const FoundMirror& mirror) {
  MirrorSummary summary = summarize_mirror(mirror, cluster.reports(mirror.definition.id).nodes);
  std::erase_if(summary.problems, [](const auto& problem) { return !problem.stopped; });
  if (summary.problems.empty()) return {};
  return fail(
      Errc::busy,
      fmt::format(
          "mirror {} was not paused, because partitions have stopped. To pause it anyway, add --force{}",
          shown(mirror.definition.name), mirror_item_lines(summary.problems, mirror_problem_text)));
}

Status finish_round_before_pause(MirrorClient& cluster, const std::string& name) {
  const auto mirror = cluster.find(name);
  if (!mirror) return std::unexpected(mirror.error());
  const MirrorState state = mirror_state(mirror->definition);
  if (state == MirrorState::not_started)
    return fail(Errc::busy,
                fmt::format("mirror {} is not started; run esctl mirror create again", shown(name)));
  if (state != MirrorState::following) return {};
  // A stopped partition may hold the round, so this check avoids waiting for the timeout.
  if (Status status = check_no_partition_stopped(cluster, *mirror); !status) return status;
  const auto requested = cluster.run_rounds(mirror->definition, 1);
  if (!requested) return std::unexpected(requested.error());
  if (Status status = check_no_partition_stopped(cluster, *mirror); !status) return status;
  const MirrorRound& round = requested->rounds.back();
  if (round.finished) return {};
  return fail(Errc::busy, fmt::format("mirror {} was not paused, because the round did not finish{}{}. To "
                                      "wait longer, use --timeout. To pause it anyway, add --force",
                                      shown(name), round.held_by.empty() ? "" : ": ", shown(round.held_by)));
}

// Prints the offsets that a resync destroys, and returns them as JSON.
Result<Json> preview_mirror_resync(const Options& options, const MirrorClient& cluster,
                                   const FoundMirror& mirror,
                                   const wire::DescribeMirrorsResponse::Topic& topic) {
  PartitionSet partitions;
  for (std::int32_t i = 0; i < topic.partition_count; ++i) partitions.insert({std::string(topic.name), i});
  Session session = cluster.session();
  const auto firsts = list_offsets(session, partitions, wire::kEarliestTimestamp);
  if (!firsts) return std::unexpected(firsts.error());
  const auto ends = list_offsets(session, partitions, wire::kLatestTimestamp);
  if (!ends) return std::unexpected(ends.error());
  Json json = Json::array();
  Table table({{"PARTITION", Table::Align::right}, {"OFFSETS"}});
  for (const auto& [partition, first] : *firsts) {
    const std::int64_t end = ends->at(partition);
    table.add(
        {std::to_string(partition.index), first < end ? fmt::format("{} to {}", first, end - 1) : "none"});
    json.push(Json::object().set("partition", partition.index).set("first", first).set("end", end));
  }
  MirrorSummary summary = summarize_mirror(mirror, cluster.reports(mirror.definition.id).nodes);
  std::erase_if(summary.problems,
                [&](const auto& each) { return each.topic != topic.name || !each.stopped; });
  print_mirror_warning(
      options,
      fmt::format("A resync deletes these offsets of topic {} in this cluster:\n{}The mirror then copies "
                  "what the source has. Any other record is lost permanently.{}\n",
                  shown(topic.name), table.text(), mirror_item_lines(summary.problems, mirror_problem_text)));
  return json;
}

Result<wire::DescribeMirrorsResponse::Topic> following_topic(const FoundMirror& mirror,
                                                             const std::string& name) {
  const auto topic = std::ranges::find(mirror.topics, name, &wire::DescribeMirrorsResponse::Topic::name);
  if (topic == mirror.topics.end())
    return fail(Errc::not_found,
                fmt::format("mirror {} has no topic {}", shown(mirror.definition.name), shown(name)));
  if (topic->follows) return *topic;
  return fail(Errc::invalid_argument, fmt::format("topic {} is promoted and no longer follows mirror {}",
                                                  shown(name), shown(mirror.definition.name)));
}

// Returns the first offset that the skip drops.
Result<std::int64_t> check_mirror_skip(const MirrorClient& cluster, const FoundMirror& mirror,
                                       const MirrorSkipOptions& wanted) {
  const MirrorSummary summary = summarize_mirror(mirror, cluster.reports(mirror.definition.id).nodes);
  const TopicPartition partition{wanted.topic, wanted.partition};
  if (std::ranges::none_of(summary.problems, [&](const MirrorSummary::Problem& each) {
        return each.stopped && each.topic == wanted.topic &&
               std::ranges::count(each.partitions, wanted.partition) > 0;
      }))
    return fail(Errc::invalid_argument, fmt::format("{} has not stopped; see esctl mirror status {}",
                                                    shown(partition.text()), shown(wanted.name)));
  Session session = cluster.session();
  const auto ends = list_offsets(session, {partition}, wire::kLatestTimestamp);
  if (!ends) return std::unexpected(ends.error());
  const std::int64_t end = ends->at(partition);
  const std::int64_t lag =
      std::ranges::find(summary.topics, wanted.topic, &MirrorSummary::Topic::name)->lag_records;
  if (wanted.to > end && wanted.to - end <= lag) return end;
  return fail(
      Errc::invalid_argument,
      fmt::format("--to must be above {}, the end of the copy, and not beyond the end of the source", end));
}

}  // namespace

Status mirror_alter(const Options& options, const MirrorCreateOptions& wanted) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  Status status = store_mirror(*cluster, wire::MirrorAction::alter, wanted);
  if (status) print_mirror_change(options, wanted.name, "altered");
  return status;
}

Status mirror_skip(const Options& options, const MirrorSkipOptions& wanted) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto mirror = cluster->find(wanted.name);
  if (!mirror) return std::unexpected(mirror.error());
  const auto topic = following_topic(*mirror, wanted.topic);
  if (!topic) return std::unexpected(topic.error());
  const auto from = check_mirror_skip(*cluster, *mirror, wanted);
  if (!from) return std::unexpected(from.error());
  const std::string offsets = fmt::format("the offsets {} to {} of {}-{}", *from, wanted.to - 1,
                                          shown(wanted.topic), wanted.partition);
  if (Status status = confirm_mirror_change(wanted.confirmed, "Never copy " + offsets + "?"); !status)
    return status;
  const wire::MirrorDefinition::Skip skip{topic->id, wanted.partition, wanted.to};
  const wire::AlterMirrorRequest request{
      .mirror = {.name = wanted.name, .bytes_per_second = -1, .delete_delay_ms = -1, .skips = {&skip, 1}}};
  if (Status status = cluster->alter(wire::MirrorAction::alter, "alter", request); !status) return status;
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("name", wanted.name).set("topic", wanted.topic).set("partition", wanted.partition);
    fmt::print("{}\n", json.set("from", *from).set("to", wanted.to).text());
  } else {
    fmt::print("Mirror {} skips {}.\n", shown(wanted.name), offsets);
  }
  return {};
}

Status mirror_create(const Options& options, const MirrorCreateOptions& wanted) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto replaced = cluster->find(wanted.name);
  if (!replaced && replaced.error().code != Errc::not_found) return std::unexpected(replaced.error());
  if (Status status = store_mirror(*cluster, wire::MirrorAction::create, wanted); !status) return status;
  MirrorReports reports;
  const auto source =
      await_mirror_source(options, *cluster, wanted.name, replaced ? replaced->definition.id : -1, reports);
  if (!source) return discard_mirror(*cluster, wanted.name, source.error());
  Status started = cluster->alter(wire::MirrorAction::start, "start",
                                  {.mirror = {.name = wanted.name, .cluster_id = source->cluster_id}});
  if (!started && !is_transient(started.error()))
    return discard_mirror(*cluster, wanted.name, started.error());
  if (!started) started.error().message += ". The mirror may have started; to check, run esctl mirror list";
  if (started) print_created_mirror(options, wanted, *source);
  return started;
}

Status mirror_list(const Options& options) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto reply = cluster->describe();
  if (!reply) return std::unexpected(reply.error());
  Json list = Json::array();
  Table table({{"MIRROR"},
               {"SOURCE"},
               {"STATE"},
               {"TOPICS", Table::Align::right},
               {"FOLLOWING", Table::Align::right}});
  for (const DescribedMirror& mirror : reply->message.mirrors) {
    const wire::MirrorDefinition& definition = mirror.definition;
    const std::string state(mirror_state_name(mirror_state(definition)));
    const auto following =
        std::ranges::count(mirror.topics, true, &wire::DescribeMirrorsResponse::Topic::follows);
    table.add({std::string(definition.name), std::string(definition.source), state,
               std::to_string(mirror.topics.size()), std::to_string(following)});
    Json json = Json::object();
    json.set("name", definition.name).set("source", definition.source).set("state", state);
    list.push(json.set("topics", mirror.topics.size()).set("following", following));
  }
  fmt::print("{}", options.output == Output::json ? list.text() + "\n"
                   : table.empty()                ? "No mirrors.\n"
                                                  : table.text());
  return {};
}

Status mirror_status(const Options& options, const std::string& name, bool shows_topics) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto mirror = cluster->find(name);
  if (!mirror) return std::unexpected(mirror.error());
  const MirrorSummary summary = summarize_mirror(*mirror, cluster->reports(mirror->definition.id).nodes);
  if (options.output == Output::json) {
    fmt::print("{}\n", mirror_status_json(mirror->definition, summary).text());
    return {};
  }
  print_mirror_status(mirror->definition, summary);
  if (shows_topics) print_mirror_topics(summary);
  return {};
}

Status mirror_promote(const Options& options, const MirrorPromoteOptions& wanted) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto mirror = cluster->find(wanted.name);
  if (!mirror) return std::unexpected(mirror.error());
  const Result<MirrorPromotion> promotion = wanted.force
                                                ? plan_forced_promotion(options, *cluster, *mirror, wanted)
                                                : plan_clean_promotion(*cluster, *mirror, wanted);
  if (!promotion) return std::unexpected(promotion.error());
  if (promotion->obstacles.empty() && !wanted.dry_run) {
    const std::string question = fmt::format("Force the promotion of mirror {}?", shown(wanted.name));
    if (Status status = confirm_mirror_change(!wanted.force || wanted.confirmed, question); !status)
      return status;
    const auto topics = mirror_pattern_views(wanted.selection.topics);
    const auto groups = mirror_pattern_views(wanted.selection.groups);
    const wire::AlterMirrorRequest request{
        .mirror = {.name = wanted.name, .topics = topics, .groups = groups},
        .gap = promotion->gap,
        .keep = wanted.keep};
    if (Status status = cluster->alter(wire::MirrorAction::promote, "promote", request); !status)
      return status;
  }
  print_mirror_promotion(options, wanted, *promotion);
  if (promotion->obstacles.empty()) return {};
  return fail(Errc::busy, fmt::format("the promotion of mirror {} has {}, so nothing was changed",
                                      shown(wanted.name), counted(promotion->obstacles.size(), "obstacle")));
}

Status mirror_pause(const Options& options, const std::string& name, bool force) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  if (Status status = force ? Status() : finish_round_before_pause(*cluster, name); !status) return status;
  return change_mirror(options, *cluster, name, wire::MirrorAction::pause, "paused");
}

Status mirror_resume(const Options& options, const std::string& name) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  return change_mirror(options, *cluster, name, wire::MirrorAction::resume, "resumed");
}

Status mirror_delete(const Options& options, const std::string& name) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  return change_mirror(options, *cluster, name, wire::MirrorAction::remove, "deleted");
}

Status mirror_resync(const Options& options, const MirrorResyncOptions& wanted) {
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto mirror = cluster->find(wanted.name);
  if (!mirror) return std::unexpected(mirror.error());
  const auto topic = following_topic(*mirror, wanted.topic);
  if (!topic) return std::unexpected(topic.error());
  auto partitions = preview_mirror_resync(options, *cluster, *mirror, *topic);
  if (!partitions) return std::unexpected(partitions.error());
  const std::string question = fmt::format("Delete the copy of topic {}?", shown(wanted.topic));
  if (Status status = confirm_mirror_change(wanted.confirmed, question); !status) return status;
  const wire::AlterMirrorRequest request{.mirror = {.name = wanted.name}, .topic_id = topic->id};
  if (Status status = cluster->alter(wire::MirrorAction::resync, "resync", request); !status) return status;
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("name", wanted.name).set("topic", wanted.topic);
    fmt::print("{}\n", json.set("partitions", std::move(*partitions)).text());
  } else {
    fmt::print("Deleted the copy of topic {}. Mirror {} copies it again if the source has it.\n",
               shown(wanted.topic), shown(wanted.name));
  }
  return {};
}

}  // namespace esc::esctl
