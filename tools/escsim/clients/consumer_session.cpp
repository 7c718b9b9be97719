#include "consumer_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace esc::escsim {

// A different byte limit alone is not sent, because a partition in the request hides a missed notification.
void ConsumerSession::Topic::update(wire::Array<wire::FetchRequest::Partition> wanted) {
  std::map<std::int32_t, Partition> before;
  for (const Partition& partition : partitions) before.emplace(partition.requested.partition, partition);
  *this = {};
  for (const auto& requested : wanted) {
    const auto known = before.extract(requested.partition);
    partitions.push_back({requested, known ? known.mapped().previous : std::nullopt});
    if (!known || known.mapped().requested.fetch_offset != requested.fetch_offset ||
        known.mapped().requested.current_leader_epoch != requested.current_leader_epoch)
      changed.push_back(requested);
  }
  for (const auto& [index, partition] : before) forgotten.push_back(index);
}

void ConsumerSession::shorten(wire::FetchRequest& request) {
  if (id_ == 0) *this = {};
  order_.clear();
  changed_.clear();
  forgotten_.clear();
  for (const auto& wanted : request.topics) {
    order_.push_back(wanted.topic);
    topics_[wanted.topic].update(wanted.partitions);
  }
  for (auto& [name, topic] : topics_) {
    if (std::ranges::find(order_, name) == order_.end()) topic.update({});
    if (!topic.changed.empty()) changed_.push_back({.topic = name, .partitions = topic.changed});
    if (!topic.forgotten.empty()) forgotten_.push_back({.topic = name, .partitions = topic.forgotten});
  }
  request.session_id = std::exchange(id_, 0);  // the session continues only after complete()
  request.session_epoch = epoch_++;
  request.topics = changed_;
  request.forgotten_topics_data = forgotten_;
}

esc::Result<std::vector<wire::FetchResponse::Topic>> ConsumerSession::complete(
    const wire::FetchResponse& response) {
  if (response.error_code != wire::ErrorCode::none)
    return fail(Errc::corruption, fmt::format("failed with {}", wire::to_string(response.error_code)));
  std::multimap<std::pair<std::string_view, std::int32_t>, wire::FetchResponse::Partition> listed;
  for (const auto& topic : response.responses)
    for (const auto& result : topic.partitions)
      listed.insert({{topic.topic, result.partition_index}, result});
  std::vector<wire::FetchResponse::Topic> full;
  for (const std::string_view name : order_) {
    Topic& topic = topics_[name];
    for (auto& [requested, previous] : topic.partitions) {
      if (const auto update = listed.extract({name, requested.partition})) previous = update.mapped();
      if (!previous)
        return fail(Errc::corruption,
                    fmt::format("omitted the new or failed partition {} of {}", requested.partition, name));
      topic.results.push_back(*previous);
      previous->records = {};
      if (previous->error_code != wire::ErrorCode::none || previous->preferred_read_replica >= 0)
        previous.reset();
    }
    full.push_back({.topic = name, .partitions = topic.results});
  }
  if (!listed.empty()) return fail(Errc::corruption, "listed a partition twice or without a request for it");
  id_ = response.session_id;
  return full;
}

}  // namespace esc::escsim
