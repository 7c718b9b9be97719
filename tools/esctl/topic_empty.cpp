// `esctl topic delete-records` advances the log start offsets of a topic.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster_client.h"
#include "commands.h"
#include "esc/wire/api/delete_records.h"
#include "json.h"
#include "outcome.h"
#include "places.h"
#include "table.h"

namespace esc::esctl {

namespace {

// Sends DeleteRecords to the partition's leader. `leaders` caches the metadata between calls.
Status delete_records(Session& session, TopicMaps& leaders, const TopicPartition& partition,
                      std::int64_t before, std::int32_t timeout_ms) {
  const wire::DeleteRecordsRequest::Partition entry{.partition_index = partition.index, .offset = before};
  const wire::DeleteRecordsRequest::Topic wanted{.name = partition.topic, .partitions = {&entry, 1}};
  const wire::DeleteRecordsRequest request{.topics = {&wanted, 1}, .timeout_ms = timeout_ms};
  session.renew();
  bool is_retry = false;
  return session.retry([&]() -> Status {
    if (std::exchange(is_retry, true) || leaders.empty()) {
      auto found = session.leaders({partition.topic});
      if (!found) return std::unexpected(found.error());
      leaders = std::move(*found);
    }
    const auto address = leader_address(leaders, partition);
    if (!address) return fail(Errc::not_leader, address.error().message);
    const auto leader = session.node(*address);
    if (!leader) return std::unexpected(leader.error());
    const auto reply = (*leader)->call<wire::DeleteRecordsResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    if (reply->message.topics.size() != 1 || reply->message.topics[0].partitions.size() != 1)
      return fail(Errc::corruption, "the response does not include the partition");
    const wire::ErrorCode code = reply->message.topics[0].partitions[0].error_code;
    if (code == wire::ErrorCode::none) return {};
    return std::unexpected(leader_error(
        fmt::format("cannot delete records from partition {} of topic {}", partition.index, partition.topic),
        code,
        code == wire::ErrorCode::policy_violation ? "records cannot be deleted from a compacted topic" : ""));
  });
}

}  // namespace

Status topic_empty(const Options& options, const TopicEmptyOptions& topic) {
  Session session = options.session();
  const auto partitions = select_partitions(session, {topic.name}, topic.partitions);
  if (!partitions) return std::unexpected(partitions.error());
  const auto firsts = find_places(session, *partitions, "earliest", Point::Use::read);
  if (!firsts) return std::unexpected(firsts.error());
  const auto places = find_places(session, *partitions, topic.before, Point::Use::deletion);
  if (!places) return std::unexpected(places.error());
  TopicMaps leaders;
  Json list = Json::array();
  Table table({{"PARTITION", Table::Align::right},
               {"EARLIEST", Table::Align::right},
               {"NEW EARLIEST", Table::Align::right},
               {"OFFSETS", Table::Align::right}});
  std::int64_t records = 0;
  for (const auto& [partition, first] : *firsts) {
    const std::int64_t gone = std::max<std::int64_t>(places->at(partition) - first, 0);
    // The preview deletes up to the first offset. That changes nothing, but passes the server's checks.
    if (gone > 0) {
      const std::int64_t before = topic.execute ? first + gone : first;
      if (Status status = delete_records(session, leaders, partition, before, options.timeout_ms()); !status)
        return status;
    }
    records += gone;
    table.add({std::to_string(partition.index), std::to_string(first), std::to_string(first + gone),
               std::to_string(gone)});
    Json json = Json::object();
    list.push(json.set("partition", partition.index).set("first", first).set("to", first + gone));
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
