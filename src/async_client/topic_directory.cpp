#include "esc/async_client/topic_directory.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "esc/async/busy.h"
#include "esc/wire/api/describe_topic_partitions.h"

namespace esc::async_client {

namespace {

using Response = wire::DescribeTopicPartitionsResponse;

// The cache lifetime per partition. Large lists are refreshed less often, to limit the load on brokers.
constexpr Nanos kAgeOfEach = 100 * kMicrosecond;
constexpr auto kRefreshWaitMax = std::chrono::seconds(2);

void add(const Response::Topic& topic, TopicRow& row) {
  row.internal = topic.is_internal;
  row.partitions += static_cast<std::int32_t>(topic.partitions.size());
  for (const auto& partition : topic.partitions) {
    row.replicas = std::max(row.replicas, static_cast<std::int32_t>(partition.replica_nodes.size()));
    row.without_leader += partition.leader_id < 0 ? 1 : 0;
    row.behind += partition.isr_nodes.size() < partition.replica_nodes.size() ? 1 : 0;
  }
}

}  // namespace

Task<Outcome<std::vector<TopicRow>>> TopicWalk::next() {
  std::vector<TopicRow> rows;
  while (rows.empty() && !over_) {
    rows = std::exchange(begun_, {});
    wire::DescribeTopicPartitionsRequest request;
    request.cursor = wire::TopicCursor{next_, next_partition_};
    const auto reply = co_await kafka_.ask<Response>(Place::any_node(), request);
    if (!reply) co_return std::unexpected(reply.error());
    for (const auto& topic : reply->message.topics) {
      const std::string_view name = topic.name.value_or("");
      if (rows.empty() || rows.back().name != name) rows.push_back({.name = std::string(name)});
      add(topic, rows.back());
    }
    const auto& cursor = reply->message.next_cursor;
    over_ = !cursor;
    if (over_) break;
    next_ = cursor->topic_name;
    next_partition_ = cursor->partition_index;
    if (!rows.empty() && rows.back().name == next_) {
      begun_.push_back(std::move(rows.back()));
      rows.pop_back();
    }
  }
  co_return std::move(rows);
}

Task<Outcome<std::shared_ptr<const TopicRows>>> TopicDirectory::ask() {
  const std::vector<std::string> none;
  (void)co_await kafka_.metadata(&none);  // discovers other brokers, in case this node becomes isolated
  auto all = std::make_shared<TopicRows>();
  all->at = std::chrono::steady_clock::now();
  TopicWalk walk(kafka_);
  while (true) {
    auto part = co_await walk.next();
    if (!part) co_return std::unexpected(std::move(part.error()));
    if (part->empty()) break;
    for (const TopicRow& row : *part) {
      all->partitions += row.partitions;
      if (!has_internal_name(row.name)) continue;
      ++all->internal_topics;
      all->internal_partitions += row.partitions;
    }
    std::ranges::move(*part, std::back_inserter(all->rows));
  }
  co_return std::shared_ptr<const TopicRows>(std::move(all));
}

bool TopicDirectory::fresh(Nanos age_max) const {
  if (last_ == nullptr || !changes_.known(last_->at)) return false;
  const Nanos age = std::max(age_max, last_->partitions * kAgeOfEach);
  return std::chrono::steady_clock::now() < last_->at + std::chrono::nanoseconds(age);
}

Task<Outcome<std::shared_ptr<const TopicRows>>> TopicDirectory::topics(Nanos age_max) {
  const auto asked = std::chrono::steady_clock::now();
  const auto enough = [&] {
    return fresh(age_max) || failed_at_ > asked || (last_ != nullptr && last_->at >= asked);
  };
  while (asking_ && !enough()) co_await kafka_.pause(async::kOthersPause);
  if (!enough()) {
    const async::Busy busy(asking_);
    auto found = co_await ask();
    if (found) {
      last_ = std::move(*found);
    } else {
      failure_ = std::move(found);
      failed_at_ = std::chrono::steady_clock::now();
    }
  }
  if (last_ == nullptr) co_return failure_;
  co_return last_;
}

Task<void> TopicDirectory::refresh(Nanos age_max) {
  background_began_ = std::chrono::steady_clock::now();
  (void)co_await topics(age_max);
}

Task<std::shared_ptr<const TopicRows>> TopicDirectory::available_topics(Nanos age_max) {
  if (background_.count() == 0 && !fresh(age_max)) background_.run(refresh(age_max));
  while (background_.count() > 0 && std::chrono::steady_clock::now() < background_began_ + kRefreshWaitMax)
    co_await kafka_.pause(async::kOthersPause);
  co_return last_;
}

}  // namespace esc::async_client
