// Incremental fetch sessions (KIP-227). The broker remembers a consumer's partitions, so that requests and
// responses list only the changes.
//
// A session belongs to the connection that created it and ends with that connection. A client that uses it on
// another connection receives FETCH_SESSION_ID_NOT_FOUND (70) and creates a new session.
//
// Each partition is either pending or watched. A request builds items only for the pending partitions. A
// watched partition has nothing to report, and its waiter (session_watch.h) makes it pending when it changes.
//
// Threading: one core. Memory: the sessions of a core share BrokerOptions::fetch_session_bytes, and one
// session may use a quarter of that. When memory runs out, sessions idle for two minutes are evicted. If that
// is not enough, the client fetches without a session.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "esc/base/intrusive_list.h"
#include "esc/broker/core_context.h"
#include "esc/wire/api/fetch.h"
#include "fetch_call.h"
#include "session_watch.h"

namespace esc::broker {

class FetchSession : public ListNode<FetchSession> {
 public:
  struct Partition {
    const std::string* topic = nullptr;  // the topic name, or the bytes of the topic id
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::uint32_t bytes_max = 0;
    // False if the client has removed the partition from the session. The entry is kept, because clients
    // often add the partition again.
    bool wanted = true;
    bool pending = false;  // True if the slot is in `pending_`.
    std::int64_t offset = 0;
    // The values last sent to the client, or -1 if none were sent.
    std::int64_t high_watermark = -1;
    std::int64_t last_stable = -1;
    std::int64_t log_start = -1;
  };

  static constexpr std::size_t kPartitionBytes =
      sizeof(Partition) + sizeof(SessionWaiter) + sizeof(std::uint32_t);

  // The conditions under which the watched partitions were inspected. If they change, all partitions become
  // pending.
  struct Conditions {
    std::uint64_t topics_version = 0;  // never 0 in a ClusterView
    std::uint64_t cores_version = 0;
    Index authorization_changed_at{0};
    replica::Readers reader = replica::Readers::of_uncommitted;
    bool in_client_rack = false;
    bool operator==(const Conditions&) const = default;
  };

  FetchSession(std::int32_t id, bool by_id) : id_(id), by_id_(by_id) {}

  [[nodiscard]] std::int32_t id() const { return id_; }
  // Returns the epoch that the next request must have.
  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  void next_epoch();
  [[nodiscard]] bool by_id() const { return by_id_; }  // topics are named by their ids
  // Returns the number of wanted partitions, which are those that the client has not removed from the
  // session.
  [[nodiscard]] std::size_t wanted() const { return wanted_; }
  [[nodiscard]] std::size_t bytes() const { return partitions_.capacity() * kPartitionBytes + topic_bytes_; }

  // Updates those partitions of the request that are already in the session. Returns how many bytes of memory
  // add() needs for the remaining partitions.
  [[nodiscard]] std::size_t refresh(const wire::FetchRequest& request);
  // Adds the request's new partitions.
  void add(const wire::FetchRequest& request);
  void forget(const wire::FetchRequest& request);

  [[nodiscard]] const Conditions& conditions() const { return conditions_; }
  // Makes the next FetchSessions::revalidate() start over.
  void invalidate() { conditions_ = {}; }
  // Makes all partitions pending and creates a new watch. The old one must have been taken.
  void restart(const Conditions& conditions, std::uint32_t cores);
  [[nodiscard]] std::unique_ptr<SessionWatch> take_watch() { return std::move(watch_); }
  // Returns the core's waiters, or null if it has none.
  [[nodiscard]] CoreWatch* watch_of(CoreId core) const;
  // Makes the partitions in the list FetchCall::changed pending. Returns false if any of them is not wanted.
  [[nodiscard]] bool take_changes(std::uint32_t first);
  [[nodiscard]] std::size_t pending() const { return pending_.size(); }

  // Fills in one item per pending partition, sorted by topic and index. The first `kept` items come from an
  // earlier call for the same request, and keep their contents. Returns the index of the item to read first.
  [[nodiscard]] std::size_t fill(const CoreContext& context, std::span<FetchItem> items, std::size_t kept);
  // Returns Partition::topic for an item from fill().
  [[nodiscard]] const std::string& topic_of(const FetchItem& item) const {
    return *partitions_[item.slot].topic;
  }
  [[nodiscard]] const TopicView* view_of(const ClusterView& cluster, const std::string& topic) const;
  // Returns the number of items that the incremental response must list. These are the items with records, an
  // error, a read replica or changed offsets. Call it after the partitions have been read.
  [[nodiscard]] std::size_t count_updates(std::span<const FetchItem> items) const;
  // Calls notify(topic, index, item) for each item that belongs in the response, and remembers the offsets
  // sent. The next fetch starts with the first partition whose records did not fit. Idle partitions without
  // an error become watched.
  template <class Notify>
  void take_updates(std::span<const FetchItem> items, Notify&& notify);

  Connection* connection = nullptr;  // null while the connection moves between cores
  Nanos used_at = 0;

 private:
  [[nodiscard]] static bool has_update(const Partition& partition, const FetchItem& item) {
    return item.declined() || !item.records.empty() ||
           item.high_watermark.value() != partition.high_watermark ||
           item.last_stable.value() != partition.last_stable || item.log_start.value() != partition.log_start;
  }
  // Returns true if the partition is starved, which means that it has records but none fit into the response.
  [[nodiscard]] static bool has_waited(const FetchItem& item) {
    return !item.declined() && item.records.empty() && item.offset < item.until;
  }
  [[nodiscard]] std::string_view key_of(const wire::String& name, const wire::Uuid& id) const;
  [[nodiscard]] Partition* find(std::string_view topic, std::int32_t index);
  void make_pending(Partition& partition);
  void drop_unwanted();

  std::int32_t id_;
  std::int32_t epoch_ = 0;
  bool by_id_;
  std::set<std::string, std::less<>> topics_;
  std::size_t topic_bytes_ = 0;
  std::vector<Partition> partitions_;  // sorted by topic and index
  std::size_t wanted_ = 0;
  std::size_t first_ = 0;               // index of the partition to read first
  std::vector<std::uint32_t> pending_;  // slots; meaningless while the session is invalidated
  std::unique_ptr<SessionWatch> watch_;
  Conditions conditions_;
  bool fetching_ = false;  // true from fill() to take_updates()
};

template <class Notify>
void FetchSession::take_updates(std::span<const FetchItem> items, Notify&& notify) {
  const std::size_t before = first_;
  std::size_t waited_after = partitions_.size();   // first starved partition at or after first_
  std::size_t waited_before = partitions_.size();  // first starved partition before first_
  fetching_ = false;
  pending_.clear();
  for (const FetchItem& item : items) {
    const std::size_t i = item.slot;
    Partition& partition = partitions_[i];
    const bool sound = !item.declined();
    partition.pending = false;
    if (!sound || !item.idle) make_pending(partition);
    std::size_t& waited = i < before ? waited_before : waited_after;
    if (has_waited(item)) waited = std::min(waited, i);
    if (!has_update(partition, item)) continue;
    notify(*partition.topic, partition.index, item);
    // Storing -1 ensures that the partition is also reported once its error clears.
    partition.high_watermark = sound ? item.high_watermark.value() : -1;
    partition.last_stable = item.last_stable.value();
    partition.log_start = item.log_start.value();
  }
  if (waited_after < partitions_.size()) {
    first_ = waited_after;
  } else if (waited_before < partitions_.size()) {
    first_ = waited_before;
  }
}

class FetchSessions {
 public:
  FetchSessions(CoreContext& context, obs::Scope& metrics);
  ~FetchSessions();
  FetchSessions(const FetchSessions&) = delete;
  FetchSessions& operator=(const FetchSessions&) = delete;

  // Finds or creates the request's session and applies the request to it. Returns null if the request is
  // served without a session. An error applies to the whole request.
  [[nodiscard]] std::expected<FetchSession*, wire::ErrorCode> open(Connection& connection,
                                                                   const wire::FetchRequest& request,
                                                                   bool by_id);
  // Restarts the session's watch if its conditions have changed, and returns true in that case.
  bool revalidate(FetchSession& session, replica::Readers reader, bool in_client_rack);
  // Deletes the session. A connection also calls this when it closes.
  void close(FetchSession& session) { detach(session).reset(); }
  // Removes the session from its connection and from this core. After attach(), the next request inspects all
  // partitions, and its response is still incremental.
  [[nodiscard]] std::unique_ptr<FetchSession> detach(FetchSession& session);
  void attach(std::unique_ptr<FetchSession> session, Connection& connection);
  [[nodiscard]] bool has_room(std::size_t bytes) const {
    return bytes_ + bytes <= context_.options().fetch_session_bytes;
  }

 private:
  [[nodiscard]] FetchSession* begin(Connection& connection, const wire::FetchRequest& request, bool by_id);
  [[nodiscard]] bool update(FetchSession& session, const wire::FetchRequest& request);
  [[nodiscard]] bool make_room(const FetchSession& session, std::size_t bytes);
  void close_watch(FetchSession& session);
  void count(std::int64_t more);

  CoreContext& context_;
  IntrusiveList<FetchSession> by_use_;  // least recently used first
  std::size_t bytes_ = 0;
  std::int64_t open_ = 0;
  obs::Gauge& sessions_;
  obs::Counter& evictions_;
};

}  // namespace esc::broker
