// Fetch sessions (KIP-227): what a consumer reads is remembered, so that its fetches name only what changes,
// and so do their answers.
//
// A session belongs to the connection that began it, and ends with that. A client that goes on with it over
// another one gets error 70 and begins anew, as it does after any other end.
//
// Threading: one core. Memory: all sessions of a core together have BrokerOptions::fetch_session_bytes, one
// has a quarter of that. Who finds no room fetches without a session; those that have been silent for two
// minutes make room.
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
    const std::string* topic = nullptr;  // its name, or the bytes of its id
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::uint32_t bytes_max = 0;
    PartitionId partition;
    RaftGroupId group;
    wire::ErrorCode code = wire::ErrorCode::none;  // why there is no such partition
    bool wanted = true;  // what was taken out often comes back with the next request
    std::int64_t offset = 0;
    // As the client was told; -1: it was not.
    std::int64_t high_watermark = -1;
    std::int64_t last_stable = -1;
    std::int64_t log_start = -1;
  };

  FetchSession(Connection& connection, std::int32_t id, bool by_id)
      : connection_(connection), id_(id), by_id_(by_id) {}

  [[nodiscard]] Connection& connection() const { return connection_; }
  [[nodiscard]] std::int32_t id() const { return id_; }
  // Of the next request.
  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  void next_epoch();
  [[nodiscard]] bool by_id() const { return by_id_; }  // topics are named by their ids
  [[nodiscard]] std::size_t wanted() const { return wanted_; }
  [[nodiscard]] std::size_t bytes() const {
    return partitions_.capacity() * sizeof(Partition) + topic_bytes_;
  }

  // Takes over what the request says of partitions that are known. Returns the bytes that the others need.
  [[nodiscard]] std::size_t refresh(const wire::FetchRequest& request);
  // Takes those in.
  void add(const wire::FetchRequest& request);
  void forget(const wire::FetchRequest& request);

  // One item for each wanted partition, by topic and index. Returns which of them is first to be read.
  [[nodiscard]] std::size_t fill(const ClusterView& cluster, std::span<FetchItem> items);
  // visit(topic, item) for each of these; a topic is its name, or the bytes of its id.
  template <class Visit>
  void each_item(std::span<FetchItem> items, Visit&& visit) const {
    auto item = items.begin();
    for (const Partition& partition : partitions_)
      if (partition.wanted) visit(*partition.topic, *item++);
  }
  // Of these items, now read: how many the client has to hear of...
  [[nodiscard]] std::size_t count_update(std::span<const FetchItem> items) const;
  // ...and each of them, for tell(topic, index, item). Who had records and found no room is the first next
  // time.
  template <class Notify>
  void take_update(std::span<const FetchItem> items, Notify&& notify);

  Nanos used_at = 0;

 private:
  [[nodiscard]] static bool has_update(const Partition& partition, const FetchItem& item) {
    return item.code != wire::ErrorCode::none || !item.records.empty() ||
           item.high_watermark.value() != partition.high_watermark ||
           item.last_stable.value() != partition.last_stable || item.log_start.value() != partition.log_start;
  }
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
  std::vector<Partition> partitions_;  // by topic and index
  std::size_t wanted_ = 0;
  std::size_t first_ = 0;              // of the partitions, to be read
  std::uint64_t located_version_ = 0;  // of the cluster view; 0: look again
};

template <class Notify>
void FetchSession::take_update(std::span<const FetchItem> items, Notify&& notify) {
  const std::size_t before = first_;
  std::size_t waited_after = partitions_.size();   // the first at or after the one that was first...
  std::size_t waited_before = partitions_.size();  // ...and before it
  std::size_t next = 0;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    Partition& partition = partitions_[i];
    if (!partition.wanted) continue;
    const FetchItem& item = items[next++];
    std::size_t& waited = i < before ? waited_before : waited_after;
    if (has_waited(item)) waited = std::min(waited, i);
    if (!has_update(partition, item)) continue;
    notify(*partition.topic, partition.index, item);
    // An error is told again as long as it lasts, and so is its end.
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

  // The session in which the request is to be served, brought up to date with it; null: in none. Errors are
  // of the whole request.
  [[nodiscard]] std::expected<FetchSession*, wire::ErrorCode> open(Connection& connection,
                                                                   const wire::FetchRequest& request,
                                                                   bool by_id);
  // Also when the connection ends.
  void close(FetchSession& session);

 private:
  [[nodiscard]] FetchSession* begin(Connection& connection, const wire::FetchRequest& request, bool by_id);
  [[nodiscard]] bool update(FetchSession& session, const wire::FetchRequest& request);
  [[nodiscard]] bool make_room(const FetchSession& session, std::size_t bytes);
  void count(std::int64_t more);

  CoreContext& context_;
  IntrusiveList<FetchSession> by_use_;  // the one that was used last is the last
  std::size_t bytes_ = 0;
  std::int64_t open_ = 0;
  obs::Gauge& sessions_;
  obs::Counter& evictions_;
};

}  // namespace esc::broker
