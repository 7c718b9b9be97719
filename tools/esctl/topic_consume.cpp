// `esctl topic consume` prints records, optionally as a member of a consumer group.
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "commands.h"
#include "esc/base/quantity.h"
#include "group_membership.h"
#include "interruption.h"
#include "places.h"
#include "record_fetcher.h"
#include "record_output.h"

namespace esc::esctl {

namespace {

constexpr std::size_t kOutputBufferBytes = 64 * kKiB;
constexpr auto kCommitInterval = std::chrono::seconds(1);
constexpr auto kNewPartitionsInterval = std::chrono::seconds(3);
constexpr auto kWarningInterval = std::chrono::seconds(60);
constexpr auto kOutputAfterSignal = std::chrono::seconds(1);  // how long a slow reader may delay the exit

// Returns true at most once per interval.
bool take_due(Deadline& due, Session::Duration interval) {
  if (Deadline::clock::now() < due) return false;
  due = Deadline::clock::now() + interval;
  return true;
}

class TopicConsumer final : RecordSink {
 public:
  TopicConsumer(const Options& options, const TopicConsumeOptions& wanted, RecordFormat format)
      : wanted_(wanted),
        format_(std::move(format)),
        session_(options.session()),
        fetcher_(session_, wanted.isolation, *this) {
    session_.limit_request_time();
    if (wanted.group) member_.emplace(session_, *wanted.group, wanted.topics);
  }

  Status run() {
    if (Status status = find_range(); !status) return status;
    defer_interruption();
    while (!stopping()) check(step());
    flush(/*drains=*/true);
    if (member_) {
      if (Status committed = member_->commit(output_.take_delivered()); status_)
        status_ = std::move(committed);
      member_->leave();
    }
    if (at_end_ && blocked_)
      fmt::print(stderr,
                 "esctl: an open transaction blocks the records of {} from offset {}. To see it, run esctl "
                 "transaction list --open\n",
                 blocked_->text(), ends_.at(*blocked_));
    return status_ ? output_.status() : status_;
  }

 private:
  bool take(const FetchedRecord& record) override {
    if (output_.buffer().size() >= kOutputBufferBytes) flush(/*drains=*/false);
    if (stopping() || (member_ && member_->assignment_changed())) return false;
    format_.append(output_.buffer(), record);
    output_.end_record();
    ++printed_;
    return true;
  }

  void advance(const TopicPartition& partition, std::int64_t offset) override {
    if (member_) output_.mark(partition, offset);
  }

  [[nodiscard]] bool stopping() const {
    return at_end_ || printed_ >= wanted_.count || !status_ || output_.closed() || interrupted();
  }

  // Ends the command at the first error. With --follow, the command outlasts transient errors.
  void check(const Status& status) {
    if (status || !status_) return;
    if (!wanted_.follow || !is_transient(status.error())) {
      status_ = status;
    } else if (!interrupted() && take_due(warning_due_, kWarningInterval)) {
      fmt::print(stderr, "esctl: {}. Retrying\n", status.error().message);
    }
  }

  // Resolves --from and --until once, so that a rebalance does not move them.
  Status find_range() {
    auto partitions = select_partitions(session_, wanted_.topics, wanted_.partitions);
    if (!partitions) return std::unexpected(partitions.error());
    partitions_ = std::move(*partitions);
    auto firsts = find_places(session_, partitions_, wanted_.from, Point::Use::read, wanted_.isolation);
    if (!firsts) return std::unexpected(firsts.error());
    firsts_ = std::move(*firsts);
    if (wanted_.follow) return {};
    auto ends = find_places(session_, partitions_, wanted_.until, Point::Use::read);
    if (!ends) return std::unexpected(ends.error());
    ends_ = std::move(*ends);
    const auto readable = find_places(session_, partitions_, "end", Point::Use::read, wanted_.isolation);
    if (!readable) return std::unexpected(readable.error());
    for (auto& [partition, end] : ends_) {
      if (readable->at(partition) < end) blocked_ = partition;
      end = std::min(end, readable->at(partition));
    }
    return {};
  }

  // Each step can be repeated after a transient error.
  Status step() {
    if (member_) {
      keep_membership();
      if (Status status = rebalance(); !status) return status;
    }
    if (wanted_.follow && take_due(partitions_due_, kNewPartitionsInterval)) {
      session_.renew();
      auto partitions = select_partitions(session_, wanted_.topics, wanted_.partitions);
      if (!partitions) return std::unexpected(partitions.error());
      partitions_ = std::move(*partitions);
    }
    if (Status status = start_reading(member_ ? member_->owned() : partitions_); !status) return status;
    if (!wanted_.follow && fetcher_.at_end()) {
      const auto complete = !member_ || member_->owned() == partitions_ ? true : member_->is_stable();
      if (!complete) return std::unexpected(complete.error());
      at_end_ = *complete;
    }
    Status polled = stopping() ? Status() : fetcher_.poll();
    flush(/*drains=*/false);
    return polled;
  }

  void keep_membership() {
    if (!member_ || !status_) return;
    check(member_->heartbeat_if_due());
    if (status_ && take_due(commit_due_, kCommitInterval)) check(member_->commit(output_.take_delivered()));
  }

  // Commits before it releases partitions, so that their next owner neither repeats nor skips a record.
  Status rebalance() {
    if (!member_->assignment_changed()) return {};
    flush(/*drains=*/true);
    if (Status status = member_->commit(output_.take_delivered()); !status) return status;
    member_->accept_assignment();
    fetcher_.keep_only(member_->owned());
    return {};
  }

  Status start_reading(const PartitionSet& partitions) {
    PartitionSet added;
    for (const TopicPartition& partition : partitions) {
      if (!fetcher_.has(partition)) added.insert(partition);
    }
    auto committed = member_ && !added.empty() ? member_->committed(added) : PartitionOffsets();
    if (!committed) return std::unexpected(committed.error());
    // A partition that was created after find_range() has the default, offset 0, in firsts_ and ends_.
    for (const TopicPartition& partition : added)
      fetcher_.add(partition, committed->contains(partition) ? committed->at(partition) : firsts_[partition],
                   wanted_.follow ? INT64_MAX : ends_[partition]);
    return {};
  }

  // Writes the buffer. With `drains`, a member also waits until the reader of a pipe has read everything.
  void flush(bool drains) {
    while (Deadline::clock::now() < exit_due_ || output_.within_record()) {
      output_.write_some();
      if (output_.closed() || (drains ? output_.drained() : output_.buffer().empty())) return;
      if (interrupted())
        exit_due_ = std::min<Deadline>(exit_due_, Deadline::clock::now() + kOutputAfterSignal);
      keep_membership();
    }
  }

  const TopicConsumeOptions& wanted_;
  RecordFormat format_;
  Session session_;
  RecordFetcher fetcher_;
  RecordOutput output_{STDOUT_FILENO};
  std::optional<GroupMembership> member_;
  PartitionSet partitions_;
  PartitionOffsets firsts_;
  PartitionOffsets ends_;
  std::optional<TopicPartition> blocked_;  // a partition whose last stable offset is before the requested end
  std::int64_t printed_ = 0;
  bool at_end_ = false;
  Status status_;
  Deadline commit_due_;
  Deadline partitions_due_;
  Deadline warning_due_;
  Deadline exit_due_ = Deadline::max();
};

}  // namespace

Status topic_consume(const Options& options, const TopicConsumeOptions& wanted) {
  auto format = RecordFormat::parse(options.output == Output::json ? "json" : wanted.format,
                                    ::isatty(STDOUT_FILENO) != 0);
  if (!format) return std::unexpected(format.error());
  ::signal(SIGPIPE, SIG_IGN);
  return TopicConsumer(options, wanted, std::move(*format)).run();
}

}  // namespace esc::esctl
