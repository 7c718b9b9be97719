#include "fetcher.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>

#include "clocks.h"
#include "esc/base/assert.h"
#include "esc/client/remedy.h"

namespace esc::bench {

namespace {

constexpr std::int16_t kFetchVersion = 11;
// A reader that knows its end and gets nothing for so long has a server that serves nothing.
constexpr Nanos kStallTimeout = 30 * kSecond;
constexpr Nanos kRefreshPause = 20 * kMillisecond;
constexpr std::size_t kArenaBytes = 16 * kMiB;
constexpr std::size_t kRequestBytesPerPartition = 64;

}  // namespace

Fetcher::Fetcher(Plan plan, BatchSink& sink)
    : plan_(std::move(plan)),
      sink_(sink),
      positions_(plan_.from),
      epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      memory_(kArenaBytes),
      arena_(memory_) {
  ESC_ASSERT(epoll_ >= 0);
  ESC_ASSERT(plan_.from.size() == plan_.map.leaders.size());
}

Fetcher::~Fetcher() {
  ::close(epoll_);
}

bool Fetcher::done(std::uint32_t partition) const {
  return !plan_.to.empty() && positions_[partition] >= plan_.to[partition];
}

bool Fetcher::finished() const {
  if (stop_requested_.load(std::memory_order_relaxed)) return true;
  if (plan_.to.empty()) return false;
  for (std::uint32_t i = 0; i < positions_.size(); ++i) {
    if (!done(i)) return false;
  }
  return true;
}

// Partitions are dealt out to `connections` readers; each reader has one channel per broker it needs.
Status Fetcher::prepare() {
  channels_.clear();
  const std::uint32_t readers = std::max(plan_.connections, 1u);
  for (std::uint32_t reader = 0; reader < readers; ++reader) {
    for (const client::Node& node : plan_.map.nodes) {
      auto channel = std::make_unique<Channel>();
      channel->broker = node.id;
      for (std::uint32_t p = reader; p < plan_.map.leaders.size(); p += readers) {
        if (plan_.map.leaders[p] == node.id) channel->partitions.push_back(p);
      }
      if (channel->partitions.empty()) continue;
      auto session = open_session(node.address);
      if (!session) return std::unexpected(session.error());
      channel->session = std::move(*session);
      channel->request.resize(1024 + channel->partitions.size() * kRequestBytesPerPartition);
      epoll_event event{.events = EPOLLIN, .data = {.ptr = channel.get()}};
      ESC_ASSERT(::epoll_ctl(epoll_, EPOLL_CTL_ADD, channel->session->socket()->fd(), &event) == 0);
      channels_.push_back(std::move(channel));
    }
  }
  return {};
}

void Fetcher::select_partitions(const Channel& channel) {
  const bool incremental = channel.session_id != 0;
  const std::vector<std::uint32_t>& partitions = incremental ? channel.advanced : channel.partitions;
  wanted_.clear();
  forgotten_.clear();
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const std::uint32_t index = partitions[(channel.rotation + i) % partitions.size()];
    if (!done(index)) {
      wanted_.push_back(
          {.partition = static_cast<std::int32_t>(index),
           .fetch_offset = positions_[index],
           .partition_max_bytes = static_cast<std::int32_t>(plan_.options->fetch_partition_bytes)});
    } else if (incremental) {
      forgotten_.push_back(static_cast<std::int32_t>(index));
    }
  }
}

Status Fetcher::ask(Channel& channel) {
  const Options& options = *plan_.options;
  if (std::ranges::all_of(channel.partitions, [&](std::uint32_t index) { return done(index); })) return {};
  select_partitions(channel);
  channel.advanced.clear();
  if (const Status status = renew_session(*channel.session); !status) return status;
  const wire::FetchRequest::Topic topics[] = {{.topic = options.topic, .partitions = wanted_}};
  const wire::FetchRequest::ForgottenTopic forgotten[] = {{.topic = options.topic, .partitions = forgotten_}};
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(options.fetch_wait_ms);
  request.min_bytes = static_cast<std::int32_t>(options.fetch_min_bytes);
  request.max_bytes = static_cast<std::int32_t>(options.fetch_max_bytes);
  request.session_id = channel.session_id;
  if (options.fetch_sessions) request.session_epoch = channel.session_epoch;
  if (!wanted_.empty()) request.topics = topics;
  if (!forgotten_.empty()) request.forgotten_topics_data = forgotten;
  const ByteView bytes = channel.dialogue.ask(channel.request, request, kFetchVersion);
  if (bytes.empty()) return fail(Errc::too_large, "the fetch request is too large");
  channel.session->socket()->queue(bytes);
  if (!channel.session->socket()->flush())
    return fail(Errc::closed, "the server closed a consumer's connection");
  return {};
}

void Fetcher::deliver(std::uint32_t partition, ByteView records, Nanos received) {
  wire::BatchIterator batches(records);
  while (const auto batch = batches.next()) {
    if (batch->next_offset() <= positions_[partition]) continue;  // older than what was asked for
    sink_.on_batch(partition, *batch, received);
    positions_[partition] = batch->next_offset();
    last_progress_ = received;
  }
}

Status Fetcher::take(Channel& channel, ByteView frame) {
  const Nanos received = monotonic_nanos();
  const auto answer = channel.dialogue.take(frame);
  if (!answer) return fail(Errc::corruption, "the server sent a response that matches no fetch request");
  arena_.reset();
  const auto body = wire::decode<wire::FetchResponse>(*answer, kFetchVersion, arena_);
  if (!body) return fail(Errc::corruption, std::string("malformed fetch response: ") + body.error().reason);
  if (channel.session_id != 0 && body->error_code == wire::ErrorCode::fetch_session_id_not_found) {
    channel.session_id = channel.session_epoch = 0;  // the broker has evicted the session
    return {};
  }
  if (body->error_code != wire::ErrorCode::none) {
    return fail(Errc::invalid_argument, "fetch: " + std::string(wire::to_string(body->error_code)));
  }
  ++fetches_;
  if (plan_.options->fetch_sessions) channel.session_id = body->session_id;
  channel.session_epoch = channel.session_id == 0 ? 0 : channel.session_epoch % INT32_MAX + 1;
  for (const auto& topic : body->responses) {
    for (const auto& partition : topic.partitions) {
      const auto index = static_cast<std::uint32_t>(partition.partition_index);
      if (index >= positions_.size())
        return fail(Errc::corruption, "the fetch response contains an unknown partition");
      if (partition.error_code == wire::ErrorCode::none) {
        deliver(index, partition.records.bytes, received);
        if (!partition.records.bytes.empty()) channel.advanced.push_back(index);
      } else if (client::passes(partition.error_code)) {
        needs_refresh_ = true;
      } else {
        return fail(Errc::invalid_argument, "fetch from partition " + std::to_string(index) + " at offset " +
                                                std::to_string(positions_[index]) + ": " +
                                                std::string(wire::to_string(partition.error_code)));
      }
    }
  }
  channel.rotation = (channel.rotation + 1) % channel.partitions.size();
  return {};
}

// A partition moved: forget all channels and start again where we are.
Status Fetcher::refresh() {
  needs_refresh_ = false;
  sleep_until(monotonic_nanos() + kRefreshPause);
  auto map = ClusterClient(*plan_.options, plan_.map).wait_for_leaders(10 * kSecond);
  if (!map) return std::unexpected(map.error());
  if (map->leaders.size() != plan_.map.leaders.size())
    return fail(Errc::closed,
                "cannot find the partition leaders: the metadata has a different partition count");
  plan_.map = std::move(*map);
  if (const Status status = prepare(); !status) return status;
  for (const auto& channel : channels_) {
    if (const Status status = ask(*channel); !status) return status;
  }
  return {};
}

Status Fetcher::stalled() const {
  for (std::uint32_t i = 0; i < positions_.size(); ++i) {
    if (done(i)) continue;
    return fail(Errc::timeout,
                "partition " + std::to_string(i) + " ends at offset " + std::to_string(plan_.to[i]) +
                    ", but the server returns no records from offset " + std::to_string(positions_[i]));
  }
  return {};
}

Status Fetcher::run() {
  for (const auto& channel : channels_) {
    if (const Status status = ask(*channel); !status) return status;
  }
  last_progress_ = monotonic_nanos();
  constexpr int kEventsPerWait = 32;
  epoll_event events[kEventsPerWait];
  while (!finished()) {
    if (needs_refresh_) {
      if (const Status status = refresh(); !status) return status;
    }
    if (!plan_.to.empty() && monotonic_nanos() - last_progress_ > kStallTimeout) return stalled();
    const int ready = ::epoll_wait(epoll_, events, kEventsPerWait, 20);
    for (int i = 0; i < ready; ++i) {
      Channel& channel = *static_cast<Channel*>(events[i].data.ptr);
      const bool alive = channel.session->socket()->receive();
      if (const auto frame = channel.session->socket()->next_message()) {
        if (const Status status = take(channel, *frame); !status) return status;
        if (needs_refresh_) break;  // the channels are about to be replaced
        if (const Status status = ask(channel); !status) return status;
      }
      if (!alive || channel.session->socket()->broken() != nullptr) {
        return fail(Errc::closed, "the server closed a consumer's connection");
      }
    }
  }
  return {};
}

}  // namespace esc::bench
