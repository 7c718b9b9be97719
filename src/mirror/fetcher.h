// Copies partitions that one broker of the source leads. A fetch session (KIP-227) keeps the cost of a
// fetch independent of the number of idle partitions.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "batch_converter.h"
#include "source_check.h"

namespace esc::mirror {

// The limits that the fetchers of a mirror share.
struct FetchBudget {
  std::size_t fetchers = 0;
  Nanos next_fetch_at = 0;  // enforces the mirror's rate
};

class Fetcher {
 public:
  // Rings `returned` whenever a partition has failed and is back with the Copier.
  Fetcher(MirrorContext& context, std::string address, FetchBudget& budget, Alarm& returned);
  // Fails the remaining partitions.
  ~Fetcher();
  Fetcher(const Fetcher&) = delete;
  Fetcher& operator=(const Fetcher&) = delete;

  // Takes over an unrouted partition.
  void add(std::shared_ptr<PartitionCopy> partition, std::int32_t leader_epoch);
  // Returns true if a fetcher, besides the Copier, still refers to the partition. No fetcher may take it
  // then.
  [[nodiscard]] static bool is_held(const std::shared_ptr<PartitionCopy>& partition) {
    return partition.use_count() > 1;
  }
  [[nodiscard]] bool is_idle() const { return partitions_.empty() && added_.empty(); }
  // Returns true if the broker has not responded for longer than a fetch waits.
  [[nodiscard]] bool is_overdue() const;
  [[nodiscard]] const std::vector<std::shared_ptr<PartitionCopy>>& partitions() const { return partitions_; }
  // Makes the fetcher drop the partitions that have left its phases.
  void review() { needs_review_ = true; }

 private:
  [[nodiscard]] Task<void> run();
  void review_partitions();
  [[nodiscard]] Task<Status> check();
  [[nodiscard]] Task<Status> fetch();
  [[nodiscard]] wire::FetchRequest next_request(
      TopicList<wire::FetchRequest::Topic, wire::FetchRequest::Partition>& list);
  [[nodiscard]] std::vector<PendingChange> convert(const wire::FetchResponse& response, WallMs at);
  // Commits the changes, or fails their partitions.
  [[nodiscard]] Task<void> commit(std::vector<PendingChange> changes);
  // Returns true if a part of the change remains to be sent again.
  [[nodiscard]] bool settle(PendingChange& change, const wire::CopyRecordsResponse::Partition& result);

  MirrorContext& context_;
  const std::string address_;
  FetchBudget& budget_;
  Alarm& returned_;
  Alarm alarm_{context_.environment};
  Cluster source_{context_, Cluster::Side::source};
  Cluster local_{context_, Cluster::Side::local};

  std::vector<std::shared_ptr<PartitionCopy>> partitions_;  // compacted topics first; changed only by run()
  std::vector<std::shared_ptr<PartitionCopy>> added_;
  std::map<std::pair<wire::Uuid, std::int32_t>, PartitionCopy*> by_source_id_;
  bool needs_review_ = false;
  bool needs_check_ = false;

  std::int32_t session_id_ = 0;
  std::int32_t session_epoch_ = 0;        // 0 requests a new session with all partitions
  std::vector<PartitionCopy*> advanced_;  // the partitions whose offset the session does not know yet
  std::size_t full_fetches_ = 0;
  Nanos responded_at_ = context_.environment.now();
  const std::shared_ptr<WallMs> confirmed_at_ = std::make_shared<WallMs>(0);

  BatchConverter converter_;
  std::vector<std::byte> batches_;  // the converted batches of the last response
  std::set<std::string> id_rules_;  // its values of dedup.id
  async::Tasks task_;               // the last member, because the coroutine uses the others
};

}  // namespace esc::mirror
