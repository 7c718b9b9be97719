#include "fetch_session.h"

#include <algorithm>
#include <limits>
#include <memory>

#include "../core/request_fields.h"
#include "../requests/connection.h"

namespace esc::broker {
namespace {

constexpr std::int32_t kEpochNew = 0;    // a full fetch that creates a session
constexpr std::int32_t kEpochNone = -1;  // a full fetch that closes any session
constexpr std::size_t kTopicBytes = 96;  // overhead of a set node, excluding the name
constexpr std::size_t kShareOfOne = 4;   // one session may use a quarter of the budget
constexpr std::size_t kUnwantedMin = 64;
constexpr Nanos kSilenceMax = 120 * kSecond;  // Kafka's min.incremental.fetch.session.eviction.ms

// Orders by topic name and partition index. Equal topic pointers skip the string comparison.
bool is_before(const FetchSession::Partition& left, const FetchSession::Partition& right) {
  return left.topic == right.topic ? left.index < right.index : *left.topic < *right.topic;
}

void take_over(const wire::FetchRequest::Partition& asked, FetchSession::Partition& partition) {
  partition.offset = asked.fetch_offset;
  partition.leader_epoch = asked.current_leader_epoch;
  partition.bytes_max = static_cast<std::uint32_t>(std::max(asked.partition_max_bytes, 0));
}

}  // namespace

// --- one session ----------------------------------------------------------------------------------------

void FetchSession::next_epoch() {
  epoch_ = epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
}

std::string_view FetchSession::key_of(const wire::String& name, const wire::Uuid& id) const {
  return by_id_ ? std::string_view(reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size()) : name;
}

FetchSession::Partition* FetchSession::find(std::string_view topic, std::int32_t index) {
  const auto known = topics_.find(topic);
  if (known == topics_.end()) return nullptr;
  Partition wanted;
  wanted.topic = &*known;
  wanted.index = index;
  const auto found = std::ranges::lower_bound(partitions_, wanted, is_before);
  return found == partitions_.end() || is_before(wanted, *found) ? nullptr : &*found;
}

std::size_t FetchSession::refresh(const wire::FetchRequest& request) {
  std::size_t bytes = 0;
  for (const auto& topic : request.topics) {
    const std::string_view key = key_of(topic.topic, topic.topic_id);
    bool any_new = false;
    for (const auto& asked : topic.partitions) {
      Partition* const known = find(key, asked.partition);
      if (known == nullptr) {
        any_new = true;
        bytes += sizeof(Partition);
        continue;
      }
      take_over(asked, *known);
      if (known->wanted) continue;
      known->wanted = true;
      known->high_watermark = known->log_start = -1;
      ++wanted_;
    }
    if (any_new) bytes += kTopicBytes + key.size();
  }
  return bytes;
}

void FetchSession::add(const wire::FetchRequest& request) {
  std::vector<Partition> added;
  for (const auto& topic : request.topics) {
    const std::string_view key = key_of(topic.topic, topic.topic_id);
    const std::string* name = nullptr;
    for (const auto& asked : topic.partitions) {
      if (find(key, asked.partition) != nullptr) continue;
      if (name == nullptr) {
        const auto [place, is_new] = topics_.emplace(key);
        if (is_new) topic_bytes_ += kTopicBytes + key.size();
        name = &*place;
      }
      Partition& partition = added.emplace_back();
      partition.topic = name;
      partition.index = asked.partition;
      take_over(asked, partition);
    }
  }
  std::ranges::stable_sort(added, is_before);
  // If a partition is listed twice, the last entry wins.
  const auto same = [](const Partition& left, const Partition& right) {
    return left.topic == right.topic && left.index == right.index;
  };
  added.erase(added.begin(), std::unique(added.rbegin(), added.rend(), same).base());
  wanted_ += added.size();
  std::vector<Partition> all(partitions_.size() + added.size());
  std::ranges::merge(partitions_, added, all.begin(), is_before);
  partitions_ = std::move(all);
  first_ = 0;
  located_version_ = 0;
}

void FetchSession::forget(const wire::FetchRequest& request) {
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t index : topic.partitions) {
      Partition* const known = find(key_of(topic.topic, topic.topic_id), index);
      if (known == nullptr || !known->wanted) continue;
      known->wanted = false;
      --wanted_;
    }
  }
  if (partitions_.size() > 2 * wanted_ + kUnwantedMin) drop_unwanted();
}

void FetchSession::drop_unwanted() {
  std::vector<Partition> left;
  left.reserve(wanted_);
  std::ranges::copy_if(partitions_, std::back_inserter(left), &Partition::wanted);
  partitions_ = std::move(left);
  first_ = 0;
  auto used = partitions_.cbegin();  // both containers are sorted by topic
  std::erase_if(topics_, [&](const std::string& topic) {
    while (used != partitions_.cend() && *used->topic < topic) ++used;
    if (used != partitions_.cend() && used->topic == &topic) return false;
    topic_bytes_ -= kTopicBytes + topic.size();
    return true;
  });
}

// --- building fetch items ------------------------------------------------------------------------------

void FetchSession::locate(const ClusterView& cluster) {
  if (located_version_ == cluster.topics_version()) return;
  located_version_ = cluster.topics_version();
  const std::string* topic = nullptr;
  const TopicView* view = nullptr;
  for (Partition& partition : partitions_) {
    if (partition.topic != topic) {
      topic = partition.topic;
      replica::TopicId id{};
      if (by_id_) std::ranges::copy(as_bytes(*topic), id.begin());
      view = by_id_ ? cluster.find(id) : cluster.find(std::string_view(*topic));
    }
    partition.code = wire::ErrorCode::none;
    if (!esc::broker::locate(view, partition.index, partition) && by_id_ && view == nullptr)
      partition.code = wire::ErrorCode::unknown_topic_id;
  }
}

std::size_t FetchSession::fill(const ClusterView& cluster, std::span<FetchItem> items) {
  locate(cluster);
  std::size_t next = 0;
  std::size_t first = 0;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    const Partition& partition = partitions_[i];
    if (i == first_) first = next;
    if (!partition.wanted) continue;
    FetchItem& item = items[next++];
    item.partition = partition.partition;
    item.group = partition.group;
    item.code = partition.code;
    item.offset = Offset(partition.offset);
    item.leader_epoch = partition.leader_epoch;
    item.bytes_max = partition.bytes_max;
  }
  return first;
}

std::size_t FetchSession::count_updates(std::span<const FetchItem> items) const {
  std::size_t count = 0;
  auto item = items.begin();
  for (const Partition& partition : partitions_) {
    if (partition.wanted && has_update(partition, *item++)) ++count;
  }
  return count;
}

// --- the sessions of a core ----------------------------------------------------------------------------

FetchSessions::FetchSessions(CoreContext& context, obs::Scope& metrics)
    : context_(context),
      sessions_(metrics.gauge("esc_fetch_sessions", "Incremental fetch sessions.")),
      evictions_(metrics.counter("esc_fetch_session_evictions_total",
                                 "Idle fetch sessions evicted to free memory for other sessions.")) {}

// No fetch is in progress at this point.
FetchSessions::~FetchSessions() {
  while (!by_use_.empty()) const std::unique_ptr<FetchSession> owned(&by_use_.pop_front());
}

void FetchSessions::count(std::int64_t more) {
  open_ += more;
  sessions_.set(open_);
}

std::expected<FetchSession*, wire::ErrorCode> FetchSessions::open(Connection& connection,
                                                                  const wire::FetchRequest& request,
                                                                  bool by_id) {
  FetchSession* const own = connection.fetch_session;
  const bool named = own != nullptr && own->id() == request.session_id;
  const std::int32_t epoch = request.session_epoch;
  if (epoch == kEpochNew || epoch == kEpochNone) {
    if (named || (own != nullptr && epoch == kEpochNew)) close(*own);
    return epoch == kEpochNew ? begin(connection, request, by_id) : nullptr;
  }
  if (!named) return std::unexpected(wire::ErrorCode::fetch_session_id_not_found);
  if (epoch != own->epoch()) return std::unexpected(wire::ErrorCode::invalid_fetch_session_epoch);
  if (by_id != own->by_id()) return std::unexpected(wire::ErrorCode::fetch_session_topic_id_error);
  if (!update(*own, request)) {
    close(*own);
    return std::unexpected(wire::ErrorCode::fetch_session_id_not_found);
  }
  if (own->wanted() > 0) return own;
  close(*own);
  return nullptr;
}

FetchSession* FetchSessions::begin(Connection& connection, const wire::FetchRequest& request, bool by_id) {
  const auto id =
      static_cast<std::int32_t>(1 + context_.env().prng.below(std::numeric_limits<std::int32_t>::max()));
  FetchSession& session = *std::make_unique<FetchSession>(connection, id, by_id).release();
  connection.fetch_session = &session;
  by_use_.push_back(session);
  count(1);
  if (update(session, request)) return &session;
  close(session);
  return nullptr;
}

bool FetchSessions::update(FetchSession& session, const wire::FetchRequest& request) {
  const std::size_t before = session.bytes();
  const std::size_t more = session.refresh(request);
  if (more > 0 && !make_room(session, more)) return false;
  if (more > 0) session.add(request);
  if (request.session_epoch != kEpochNew) session.forget(request);
  session.next_epoch();
  bytes_ = bytes_ - before + session.bytes();
  session.used_at = context_.env().clock.now();
  session.unlink();
  by_use_.push_back(session);
  return true;
}

bool FetchSessions::make_room(const FetchSession& session, std::size_t bytes) {
  const std::size_t bytes_max = context_.options().fetch_session_bytes;
  if (session.bytes() + bytes > bytes_max / kShareOfOne) return false;
  while (bytes_ + bytes > bytes_max) {
    FetchSession& oldest = by_use_.front();
    if (&oldest == &session || context_.env().clock.now() - oldest.used_at < kSilenceMax) return false;
    evictions_.add();
    close(oldest);
  }
  return true;
}

void FetchSessions::close(FetchSession& session) {
  const std::unique_ptr<FetchSession> owned(&session);
  session.connection().fetch_session = nullptr;
  session.unlink();
  bytes_ -= session.bytes();
  count(-1);
}

}  // namespace esc::broker
