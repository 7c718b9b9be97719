#include "fetch_session.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "../core/request_fields.h"
#include "../requests/connection.h"

namespace esc::broker {
namespace {

constexpr std::int32_t kEpochNew = 0;    // a full fetch that creates a session
constexpr std::int32_t kEpochNone = -1;  // a full fetch that closes any session
constexpr std::size_t kTopicBytes = 96;  // overhead of a set node, excluding the name
constexpr std::size_t kShareOfOne = 4;   // one session may use a quarter of the budget
// The Java client removes a partition from its session while it has buffered records, and then adds it again.
constexpr std::size_t kUnwantedMin = 1024;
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
  if (fetching_) invalidate();  // an earlier request is unfinished, and may still use the watch
  std::size_t bytes = 0;
  for (const auto& topic : request.topics) {
    const std::string_view key = key_of(topic.topic, topic.topic_id);
    bool any_new = false;
    for (const auto& asked : topic.partitions) {
      Partition* const known = find(key, asked.partition);
      if (known == nullptr) {
        any_new = true;
        bytes += kPartitionBytes;
        continue;
      }
      take_over(asked, *known);
      make_pending(*known);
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
  invalidate();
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
  std::erase_if(pending_, [this](std::uint32_t slot) {
    partitions_[slot].pending = partitions_[slot].wanted;
    return !partitions_[slot].wanted;
  });
  if (partitions_.size() > 2 * wanted_ + kUnwantedMin) drop_unwanted();
}

void FetchSession::drop_unwanted() {
  std::vector<Partition> left;
  left.reserve(wanted_);
  std::ranges::copy_if(partitions_, std::back_inserter(left), &Partition::wanted);
  partitions_ = std::move(left);
  first_ = 0;
  pending_ = std::vector<std::uint32_t>();
  invalidate();
  auto used = partitions_.cbegin();  // both containers are sorted by topic
  std::erase_if(topics_, [&](const std::string& topic) {
    while (used != partitions_.cend() && *used->topic < topic) ++used;
    if (used != partitions_.cend() && used->topic == &topic) return false;
    topic_bytes_ -= kTopicBytes + topic.size();
    return true;
  });
}

// --- building fetch items ------------------------------------------------------------------------------

void FetchSession::make_pending(Partition& partition) {
  if (!std::exchange(partition.pending, true))
    pending_.push_back(static_cast<std::uint32_t>(&partition - partitions_.data()));
}

void FetchSession::restart(const Conditions& conditions, std::uint32_t cores) {
  ESC_ASSERT(watch_ == nullptr);
  conditions_ = conditions;
  watch_ = std::make_unique<SessionWatch>(partitions_.size(), cores);
  pending_.clear();
  pending_.reserve(partitions_.size());
  for (Partition& partition : partitions_) {
    partition.pending = false;
    if (partition.wanted) make_pending(partition);
  }
}

CoreWatch* FetchSession::watch_of(CoreId core) const {
  CoreWatch& watch = watch_->cores[core.value()];
  return watch.used ? &watch : nullptr;
}

bool FetchSession::take_changes(std::uint32_t first) {
  bool all_wanted = true;
  for (std::uint32_t slot = first; slot != kNoSlot; slot = watch_->waiters[slot].next_changed) {
    all_wanted = all_wanted && partitions_[slot].wanted;
    if (partitions_[slot].wanted) make_pending(partitions_[slot]);
  }
  return all_wanted;
}

const TopicView* FetchSession::view_of(const ClusterView& cluster, const std::string& topic) const {
  wire::Uuid topic_id{};
  if (by_id_) std::ranges::copy(as_bytes(topic), topic_id.bytes.begin());
  return find_topic(cluster, by_id_, topic_id, topic);
}

std::size_t FetchSession::fill(const CoreContext& context, std::span<FetchItem> items, std::size_t kept) {
  fetching_ = true;
  std::ranges::sort(pending_);
  const std::string* topic = nullptr;
  const TopicView* view = nullptr;
  for (std::size_t i = items.size(); i-- > kept;) {  // backwards, so that no kept item is overwritten
    FetchItem& item = items[i];
    if (kept > 0 && items[kept - 1].slot == pending_[i]) {
      item = items[--kept];
      continue;
    }
    const Partition& partition = partitions_[pending_[i]];
    if (std::exchange(topic, partition.topic) != partition.topic) view = view_of(context.cluster(), *topic);
    item = FetchItem();
    item.slot = pending_[i];
    item.offset = Offset(partition.offset);
    item.leader_epoch = partition.leader_epoch;
    item.bytes_max = partition.bytes_max;
    if (locate(view, partition.index, item)) {
      watch_->assign(item.slot, context.router().core_of(item.group));
    } else if (by_id_ && view == nullptr) {
      item.code = wire::ErrorCode::unknown_topic_id;
    }
  }
  return static_cast<std::size_t>(std::ranges::lower_bound(pending_, first_) - pending_.begin());
}

std::size_t FetchSession::count_updates(std::span<const FetchItem> items) const {
  const auto updated = [this](const FetchItem& item) { return has_update(partitions_[item.slot], item); };
  return static_cast<std::size_t>(std::ranges::count_if(items, updated));
}

// --- the sessions of a core ----------------------------------------------------------------------------

FetchSessions::FetchSessions(CoreContext& context, obs::Scope& metrics)
    : context_(context),
      sessions_(metrics.gauge("esc_fetch_sessions", "Incremental fetch sessions.")),
      evictions_(metrics.counter("esc_fetch_session_evictions_total",
                                 "Idle fetch sessions evicted to free memory for other sessions.")) {}

// All cores have stopped at this point, so no partition uses a waiter.
FetchSessions::~FetchSessions() {
  by_use_.for_each([](FetchSession& session) {
    session.unlink();
    const std::unique_ptr<FetchSession> owned(&session);
  });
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
  attach(std::make_unique<FetchSession>(id, by_id), connection);
  FetchSession& session = *connection.fetch_session;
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
  if (session.conditions() == FetchSession::Conditions()) close_watch(session);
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
  const auto must_evict = [&](const FetchSession& other) {
    return bytes_ + bytes > bytes_max && &other != &session &&
           context_.env().clock.now() - other.used_at >= kSilenceMax;
  };
  if (must_evict(by_use_.front())) {
    by_use_.for_each([&](FetchSession& other) {
      if (!must_evict(other)) return;
      evictions_.add();
      close(other);
    });
  }
  return has_room(bytes);
}

bool FetchSessions::revalidate(FetchSession& session, replica::Readers reader, bool in_client_rack) {
  const ClusterView& cluster = context_.cluster();
  const FetchSession::Conditions current{cluster.topics_version(),
                                         context_.router().group_table().cores_version(),
                                         cluster.authorization_changed_at(), reader, in_client_rack};
  if (session.conditions() == current) return false;
  close_watch(session);
  session.restart(current, context_.router().cores());
  return true;
}

// Frees the watch once every core has unregistered its waiters. Calls to a core arrive in order, so no
// FetchCall uses the watch after that.
void FetchSessions::close_watch(FetchSession& session) {
  std::unique_ptr<SessionWatch> taken = session.take_watch();
  if (taken == nullptr) return;
  SessionWatch& watch = context_.router().keep(std::move(taken));
  if (context_.shutting_down()) return;  // other cores may have stopped
  watch.closing.begin(&watch,
                      [](void* closed) { Router::reclaim(*static_cast<SessionWatch*>(closed)).reset(); });
  watch.closing.send_parts<&Fetches::stop_watching>(context_.router(), watch.cores, &CoreWatch::used);
}

void FetchSessions::attach(std::unique_ptr<FetchSession> session, Connection& connection) {
  session->connection = &connection;
  session->used_at = context_.env().clock.now();
  bytes_ += session->bytes();
  count(1);
  by_use_.push_back(*session);
  connection.fetch_session = session.release();
}

std::unique_ptr<FetchSession> FetchSessions::detach(FetchSession& session) {
  close_watch(session);
  session.invalidate();
  std::exchange(session.connection, nullptr)->fetch_session = nullptr;
  session.unlink();
  bytes_ -= session.bytes();
  count(-1);
  return std::unique_ptr<FetchSession>(&session);
}

}  // namespace esc::broker
