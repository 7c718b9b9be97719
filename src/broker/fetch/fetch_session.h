// Incremental fetch sessions (KIP-227). The broker remembers a consumer's partitions, so that requests and
// responses list only the changes.
//
// A session belongs to the connection that created it and ends with that connection. A client that uses it on
// another connection receives FETCH_SESSION_ID_NOT_FOUND (70) and creates a new session.
//
// Threading: one core. Memory: the sessions of a core share BrokerOptions::fetch_session_bytes, and one
// session may use a quarter of that. When memory runs out, sessions idle for two minutes are evicted. If that
// is not enough, the client fetches without a session.
#pragma once

#include <expected>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "esc/base/intrusive_list.h"
#include "esc/broker/core_context.h"
#include "esc/wire/api/fetch.h"
#include "fetch_call.h"

namespace esc::broker {

class FetchSession : public ListNode<FetchSession> {
 public:
  struct Partition {
    const std::string* topic = nullptr;  // the topic name, or the bytes of the topic id
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::uint32_t bytes_max = 0;
    PartitionId partition;
    RaftGroupId group;
    wire::ErrorCode code = wire::ErrorCode::none;  // error from looking up the partition
    // False if the client has removed the partition from the session. The entry is kept, because clients
    // often add the partition again.
    bool wanted = true;
    std::int64_t offset = 0;
    // The values last sent to the client, or -1 if none were sent.
    std::int64_t high_watermark = -1;
    std::int64_t last_stable = -1;
    std::int64_t log_start = -1;
  };

  FetchSession(Connection& connection, std::int32_t id, bool by_id)
      : connection_(connection), id_(id), by_id_(by_id) {}

  [[nodiscard]] Connection& connection() const { return connection_; }
  [[nodiscard]] std::int32_t id() const { return id_; }
  // Returns the epoch that the next request must have.
  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  void next_epoch();
  [[nodiscard]] bool by_id() const { return by_id_; }  // topics are named by their ids
  // Returns the number of wanted partitions, which are those that the client has not removed from the
  // session.
  [[nodiscard]] std::size_t wanted() const { return wanted_; }
  [[nodiscard]] std::size_t bytes() const {
    return partitions_.capacity() * sizeof(Partition) + topic_bytes_;
  }

  // Updates those partitions of the request that are already in the session. Returns how many bytes of memory
  // add() needs for the remaining partitions.
  [[nodiscard]] std::size_t refresh(const wire::FetchRequest& request);
  // Adds the request's new partitions.
  void add(const wire::FetchRequest& request);
  void forget(const wire::FetchRequest& request);

  // Fills in one item per wanted partition, sorted by topic and index. Returns the index of the item to read
  // first.
  [[nodiscard]] std::size_t fill(const ClusterView& cluster, std::span<FetchItem> items);
  // Calls visit(topic, item) for each item from fill(). `topic` is as in Partition::topic.
  template <class Visit>
  void each_item(std::span<FetchItem> items, Visit&& visit) const {
    auto item = items.begin();
    for (const Partition& partition : partitions_)
      if (partition.wanted) visit(*partition.topic, *item++);
  }
  // Returns the number of items that the incremental response must list. These are the items with records, an
  // error or changed offsets. Call it after the partitions have been read.
  [[nodiscard]] std::size_t count_updates(std::span<const FetchItem> items) const;
  // Calls notify(topic, index, item) for each item that belongs in the response, and remembers the offsets
  // sent. The next fetch starts with the first partition whose records did not fit.
  template <class Notify>
  void take_updates(std::span<const FetchItem> items, Notify&& notify);

  Nanos used_at = 0;

 private:
  [[nodiscard]] static bool has_update(const Partition& partition, const FetchItem& item) {
    return item.code != wire::ErrorCode::none || !item.records.empty() ||
           item.high_watermark.value() != partition.high_watermark ||
           item.last_stable.value() != partition.last_stable || item.log_start.value() != partition.log_start;
  }
  // Returns true if the partition is starved, which means that it has records but none fit into the response.
  [[nodiscard]] static bool has_waited(const FetchItem& item) {
    return item.code == wire::ErrorCode::none && item.records.empty() && item.offset < item.until;
  }
  [[nodiscard]] std::string_view key_of(const wire::String& name, const wire::Uuid& id) const;
  [[nodiscard]] Partition* find(std::string_view topic, std::int32_t index);
  void locate(const ClusterView& cluster);
  void drop_unwanted();

  Connection& connection_;
  std::int32_t id_;
  std::int32_t epoch_ = 0;
  bool by_id_;
  std::set<std::string, std::less<>> topics_;
  std::size_t topic_bytes_ = 0;
  std::vector<Partition> partitions_;  // sorted by topic and index
  std::size_t wanted_ = 0;
  std::size_t first_ = 0;  // index of the partition to read first
  // The value of ClusterView::topics_version() when the partitions were last looked up in the cluster view.
  // The value 0 forces a new lookup.
  std::uint64_t located_version_ = 0;
};

template <class Notify>
void FetchSession::take_updates(std::span<const FetchItem> items, Notify&& notify) {
  const std::size_t before = first_;
  std::size_t waited_after = partitions_.size();   // first starved partition at or after first_
  std::size_t waited_before = partitions_.size();  // first starved partition before first_
  std::size_t next = 0;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    Partition& partition = partitions_[i];
    if (!partition.wanted) continue;
    const FetchItem& item = items[next++];
    std::size_t& waited = i < before ? waited_before : waited_after;
    if (has_waited(item)) waited = std::min(waited, i);
    if (!has_update(partition, item)) continue;
    notify(*partition.topic, partition.index, item);
    // Storing -1 ensures that the partition is also reported once its error clears.
    const bool sound = item.code == wire::ErrorCode::none;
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
  // Deletes the session. A connection also calls this when it closes.
  void close(FetchSession& session);

 private:
  [[nodiscard]] FetchSession* begin(Connection& connection, const wire::FetchRequest& request, bool by_id);
  [[nodiscard]] bool update(FetchSession& session, const wire::FetchRequest& request);
  [[nodiscard]] bool make_room(const FetchSession& session, std::size_t bytes);
  void count(std::int64_t more);

  CoreContext& context_;
  IntrusiveList<FetchSession> by_use_;  // least recently used first
  std::size_t bytes_ = 0;
  std::int64_t open_ = 0;
  obs::Gauge& sessions_;
  obs::Counter& evictions_;
};

}  // namespace esc::broker
