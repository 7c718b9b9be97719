// Maintains one member of a consumer group with the KIP-848 protocol, in which the coordinator assigns the
// partitions. The object sends heartbeats in the background until it leaves or is destroyed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "esc/async/alarm.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"

namespace esc::async_client {

struct Subscription {
  std::vector<std::string> topics;
  std::string pattern{};  // an RE2 regular expression, used instead of `topics`
};

class ConsumerMembership {
 public:
  ConsumerMembership(std::shared_ptr<Kafka> kafka, std::string group, Subscription subscription);
  ConsumerMembership(const ConsumerMembership&) = delete;
  ConsumerMembership& operator=(const ConsumerMembership&) = delete;

  // Replaces the client through which future heartbeats are sent.
  void use(std::shared_ptr<Kafka> kafka) { kafka_ = std::move(kafka); }
  // Waits for the first heartbeat response, and fails if the coordinator rejects the member. Transient errors
  // are ignored. Call it once, after construction.
  [[nodiscard]] Task<Outcome<void>> joined();
  // Returns the current assignment. version() increases whenever the assignment changes.
  [[nodiscard]] const std::set<PartitionRef>& partitions() const { return partitions_; }
  [[nodiscard]] std::uint64_t version() const { return version_; }
  // Waits until the assignment is newer than `version`, a heartbeat fails, or the timeout expires.
  [[nodiscard]] Task<void> changed_since(std::uint64_t version, Nanos at_most);
  // Makes a waiting changed_since() return early.
  void interrupt() { changed_.ring(); }
  // Returns the error of the last heartbeat, or nullopt if it succeeded.
  [[nodiscard]] const std::optional<ApiError>& failure() const { return failure_; }

  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  [[nodiscard]] const Subscription& subscription() const { return subscription_; }
  // Leaves the consumer group and stops the heartbeats.
  [[nodiscard]] Task<void> leave();

 private:
  Task<void> live();            // the heartbeat loop
  Task<Outcome<Nanos>> beat();  // sends a heartbeat and returns the delay until the next
  Task<Outcome<void>> resolve_topic_names();

  // use() may replace this pointer at any time. A coroutine therefore copies it before a co_await, which
  // keeps the old client alive.
  std::shared_ptr<Kafka> kafka_;
  const std::string group_;
  const Subscription subscription_;
  const std::string id_;
  std::int32_t epoch_ = 0;
  bool reports_partitions_ = true;           // the next heartbeat must include the owned partitions
  bool responded_ = false;                   // the first heartbeat has completed
  std::map<wire::Uuid, std::string> names_;  // topic names by topic id, filled by resolve_topic_names()
  std::set<PartitionRef> partitions_;
  std::uint64_t version_ = 0;
  std::optional<ApiError> failure_;
  async::Alarm changed_;
  Tasks living_;
};

}  // namespace esc::async_client
