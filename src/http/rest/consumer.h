// The consumer instances of REST v2. An instance keeps its state on this node between HTTP requests. It
// either joins a consumer group or reads manually assigned partitions.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../names.h"
#include "delivery.h"
#include "esc/async_client/consumer_membership.h"
#include "esc/async_client/feed.h"
#include "esc/async_client/groups.h"
#include "esc/monitor/permissions.h"
#include "v2.h"

namespace esc::http {

class Consumer {
 public:
  struct Options {
    std::string group;
    v2::Format format = v2::Format::binary;
    bool from_first = false;  // true for auto.offset.reset=earliest, false for latest
    bool auto_commit = true;  // commit the delivered records when the client requests more
    Nanos wait = kSecond;     // the default time for which a request waits for records
    client::Isolation isolation = client::Isolation::read_committed;
  };
  Consumer(std::shared_ptr<Kafka> kafka, Options options)
      : kafka_(std::move(kafka)), options_(std::move(options)) {}
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  [[nodiscard]] const Options& options() const { return options_; }
  [[nodiscard]] const async_client::ConsumerMembership* membership() const { return membership_.get(); }
  [[nodiscard]] const std::set<async_client::PartitionRef>& partitions() const;

  // Returns the user and client address for which brokers authorize this instance. The address is that of the
  // instance's latest HTTP request (see use()).
  [[nodiscard]] const async_client::Caller& caller() const { return kafka_->caller(); }
  // True if a caller with these permissions may read the instance's consumer group and topics.
  [[nodiscard]] bool is_readable_with(const monitor::Permissions& permissions) const;
  // Makes the instance send its requests through `kafka` if that client has a different user or client
  // address. The prefetched records are then dropped, because they were authorized for the previous caller.
  // No other call on this instance may be in progress.
  void use(const std::shared_ptr<Kafka>& kafka);

  // Joins the consumer group, replacing any earlier subscription or manual assignment. Fails if the
  // coordinator rejects the member.
  [[nodiscard]] Task<Outcome<void>> subscribe(async_client::Subscription subscription);
  // Assigns partitions manually. The instance must not have a subscription.
  [[nodiscard]] Task<void> assign(std::set<async_client::PartitionRef> partitions);
  [[nodiscard]] Task<void> unsubscribe();

  // Sets the offsets from which next() reads.
  [[nodiscard]] Task<void> seek(const async_client::Offsets& offsets);
  // Checks that the ACLs still allow reading the prefetched records. If they do not, drops the records, so
  // that next() has to request them from the broker again.
  [[nodiscard]] Task<void> authorize_prefetched();
  // Returns the next records. The call implies that the client has processed the records delivered before.
  [[nodiscard]] Task<Outcome<std::vector<async_client::ReadRecord>>> next(Nanos at_most,
                                                                          std::size_t bytes_max);
  // Notes that `records` are being sent to the client. They must be a prefix of the last result of next().
  // The read positions advance past them only if `delivery` confirms their receipt. A later next() again
  // returns every record that was not sent or not confirmed.
  void give(std::span<const async_client::ReadRecord> records, std::shared_ptr<Delivery> delivery);
  // Commits `offsets`, or the current positions if it is null. Returns the committed offsets.
  [[nodiscard]] Task<Outcome<async_client::Offsets>> commit(const async_client::Offsets* offsets = nullptr);
  // Makes a waiting next() return early without records.
  void interrupt();
  // Leaves the consumer group, and treats the delivered records as processed.
  [[nodiscard]] Task<void> close() { return unsubscribe(); }
  // Leaves the consumer group without a commit. The client may not have processed its last records, so the
  // next member receives them again.
  [[nodiscard]] Task<void> give_up();

 private:
  // Waits for the outcome of the last delivery, and advances positions_ if the client received the response.
  // If any record was not delivered, discards feed_, so that the record is fetched again.
  [[nodiscard]] Task<void> settle();
  // Ensures that feed_ fetches the assigned partitions. Waits up to `at_most` if none is assigned yet.
  [[nodiscard]] Task<Outcome<void>> prepare(Nanos at_most);
  // Returns the start offset of each partition. The sources, in order of preference, are positions_, the
  // committed offset and auto.offset.reset.
  [[nodiscard]] Task<Outcome<async_client::Offsets>> places(
      const std::set<async_client::PartitionRef>& partitions);

  std::shared_ptr<Kafka> kafka_;
  const Options options_;
  std::unique_ptr<async_client::ConsumerMembership> membership_;
  std::set<async_client::PartitionRef> assigned_;
  async_client::Offsets positions_;        // the next offset to deliver in each partition
  std::shared_ptr<Delivery> delivery_;     // tracks the last response with records
  async_client::Offsets behind_delivery_;  // the positions that apply once delivery_ is confirmed
  // The number of records that next() has returned and that were not passed to give().
  std::size_t not_delivered_ = 0;
  bool interrupted_ = false;
  std::unique_ptr<async_client::Feed> feed_;
  std::uint64_t feed_version_ = 0;  // the assignment version for which feed_ was created
};

// The consumer instances of one user on this node. An instance expires after `idle_max` without a request.
class Consumers {
 public:
  static constexpr std::size_t kCountMax = 1'000;
  // The start of the error message of find(). Other nodes match it, so it must not change between releases.
  static constexpr std::string_view kNotHere = "this node has no consumer ";

  Consumers(Kafka& kafka, Nanos idle_max) : kafka_(kafka), idle_max_(idle_max) { sweeping_.run(sweep()); }
  Consumers(const Consumers&) = delete;
  Consumers& operator=(const Consumers&) = delete;

  // A consumer instance and its usage.
  struct Place {
    Consumer consumer;
    std::chrono::steady_clock::time_point asked;  // the time of the latest request
    bool busy = false;                            // true while a request uses the instance
  };
  [[nodiscard]] Outcome<std::shared_ptr<Place>> add(const std::string& name, std::shared_ptr<Kafka> kafka,
                                                    Consumer::Options options);
  [[nodiscard]] Outcome<std::shared_ptr<Place>> find(const std::string& group, const std::string& name);
  [[nodiscard]] bool has(const std::string& group, const std::string& name) const {
    return places_.contains({group, name});
  }
  [[nodiscard]] std::size_t count() const { return places_.size(); }
  void remove(const std::string& group, const std::string& name) { places_.erase({group, name}); }

 private:
  Task<void> sweep();  // periodically removes expired instances

  Kafka& kafka_;
  const Nanos idle_max_;
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Place>> places_;
  Tasks sweeping_;
};

}  // namespace esc::http
