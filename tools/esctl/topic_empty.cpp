// topic empty: records go, the topic stays.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "cluster_client.h"
#include "commands.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/delete_records.h"
#include "json.h"
#include "outcome.h"
#include "places.h"
#include "table.h"

namespace esc::esctl {

namespace {

constexpr auto kLeaderPause = std::chrono::milliseconds(50);

// Sends DeleteRecords to the partition's leader.
Status delete_records(const Options& options, const std::string& topic, const FoundPlace& place,
                      Deadline deadline) {
  const wire::DeleteRecordsRequest::Partition partition{.partition_index = place.partition,
                                                        .offset = place.offset};
  const wire::DeleteRecordsRequest::Topic wanted{.name = topic, .partitions = {&partition, 1}};
  const wire::DeleteRecordsRequest request{.topics = {&wanted, 1}, .timeout_ms = options.timeout_ms()};
  const std::string what =
      fmt::format("cannot delete records from partition {} of topic {}", place.partition, topic);
  while (true) {
    const auto leaders = find_leaders(options.addresses(), topic, deadline);
    if (!leaders) return std::unexpected(leaders.error());
    const client::Node* const leader = leaders->leader(place.partition);
    auto code = wire::ErrorCode::not_leader_or_follower;
    if (leader != nullptr) {
      auto client = connect_to(leader->address, deadline);
      if (!client) return std::unexpected(client.error());
      const auto reply = client->call<wire::DeleteRecordsResponse>(request);
      if (!reply) return std::unexpected(reply.error());
      if (reply->message.topics.size() != 1 || reply->message.topics[0].partitions.size() != 1)
        return fail(Errc::corruption, "the response does not include the partition");
      code = reply->message.topics[0].partitions[0].error_code;
    }
    if (code == wire::ErrorCode::none) return {};
    if (!client::passes(code) || std::chrono::steady_clock::now() >= deadline) {
      const bool compacted = code == wire::ErrorCode::policy_violation;
      return std::unexpected(
          server_error(what, code, compacted ? "records cannot be deleted from a compacted topic" : ""));
    }
    std::this_thread::sleep_for(kLeaderPause);
  }
}

}  // namespace

Status topic_empty(const Options& options, const TopicEmptyOptions& topic) {
  const Deadline deadline = options.deadline();
  const auto firsts = find_places(options.addresses(), {topic.name, topic.partitions, "earliest"}, deadline);
  if (!firsts) return std::unexpected(firsts.error());
  const auto places =
      find_places(options.addresses(), {topic.name, topic.partitions, topic.before}, deadline);
  if (!places) return std::unexpected(places.error());
  Json list = Json::array();
  Table table({{"PARTITION", Table::Align::right},
               {"EARLIEST", Table::Align::right},
               {"NEW EARLIEST", Table::Align::right},
               {"RECORDS", Table::Align::right}});
  std::int64_t records = 0;
  // The topic may have got more partitions between the two questions: there is nothing old in those.
  for (std::size_t i = 0; i < std::min(firsts->size(), places->size()); ++i) {
    const FoundPlace& place = (*places)[i];
    const std::int64_t first = (*firsts)[i].offset;
    const std::int64_t gone = std::max<std::int64_t>(place.offset - first, 0);
    // The preview deletes up to the first offset. That changes nothing, but passes the server's checks.
    if (gone > 0) {
      const FoundPlace& until = topic.execute ? place : (*firsts)[i];
      if (Status status = delete_records(options, topic.name, until, deadline); !status) return status;
    }
    records += gone;
    table.add({std::to_string(place.partition), std::to_string(first), std::to_string(first + gone),
               std::to_string(gone)});
    Json json = Json::object();
    list.push(json.set("partition", place.partition).set("first", first).set("to", first + gone));
  }
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("topic", topic.name).set("executed", topic.execute).set("records", records);
    fmt::print("{}\n", json.set("partitions", std::move(list)).text());
  } else {
    fmt::print("{}{}\n", table.text(),
               topic.execute ? "Done." : "Nothing was changed. Add --execute to delete the records.");
  }
  return {};
}

}  // namespace esc::esctl
