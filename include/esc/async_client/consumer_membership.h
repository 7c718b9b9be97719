// A member of a consumer group whose coordinator assigns the partitions (KIP-848): heartbeats, for as long as
// it lives.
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
  std::string pattern{};  // of RE2; instead of topics
};

class ConsumerMembership {
 public:
  ConsumerMembership(std::shared_ptr<Kafka> kafka, std::string group, Subscription subscription);
  ConsumerMembership(const ConsumerMembership&) = delete;
  ConsumerMembership& operator=(const ConsumerMembership&) = delete;

  // Sends the following heartbeats through this client.
  void use(std::shared_ptr<Kafka> kafka) { kafka_ = std::move(kafka); }
  // Once, at first: whether the group takes it. Trouble that passes is none yet.
  [[nodiscard]] Task<Outcome<void>> joined();
  // What it may read; grows and shrinks with the group. `version` counts the changes.
  [[nodiscard]] const std::set<PartitionRef>& partitions() const { return partitions_; }
  [[nodiscard]] std::uint64_t version() const { return version_; }
  // Until the partitions have changed since `version`, or the time is up.
  [[nodiscard]] Task<void> changed_since(std::uint64_t version, Nanos at_most);
  void interrupt() { changed_.ring(); }
  // Why the group does not take it; nothing while all is well.
  [[nodiscard]] const std::optional<ApiError>& failure() const { return failure_; }

  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  [[nodiscard]] const Subscription& subscription() const { return subscription_; }
  // Tells the group; no heartbeat follows.
  [[nodiscard]] Task<void> leave();

 private:
  Task<void> live();
  Task<Outcome<Nanos>> beat();  // the time until the next one
  Task<Outcome<void>> learn_names();

  std::shared_ptr<Kafka> kafka_;  // a coroutine keeps a copy while it waits, because use() replaces it
  const std::string group_;
  const Subscription subscription_;
  const std::string id_;
  std::int32_t epoch_ = 0;
  bool reports_partitions_ = true;  // with the next heartbeat
  bool responded_ = false;          // the first one
  std::map<wire::Uuid, std::string> names_;
  std::set<PartitionRef> partitions_;
  std::uint64_t version_ = 0;
  std::optional<ApiError> failure_;
  async::Alarm changed_;
  Tasks living_;
};

}  // namespace esc::async_client
