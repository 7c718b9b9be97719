// Reads partitions in offset order, with one Fetch request in flight to each leader. It follows leaders as
// they move, and skips transaction markers and, with read_committed, aborted records.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "esc/wire/compression.h"
#include "offsets_client.h"
#include "record_format.h"

namespace esc::esctl {

class RecordSink {
 public:
  // Returns false to decline the record, which a later poll then offers again.
  [[nodiscard]] virtual bool take(const FetchedRecord& record) = 0;
  // Reports that the sink has taken all records of the partition before `offset`.
  virtual void advance(const TopicPartition& partition, std::int64_t offset) = 0;

 protected:
  ~RecordSink() = default;
};

class RecordFetcher {
 public:
  RecordFetcher(Session& session, Isolation isolation, RecordSink& sink)
      : session_(session), isolation_(isolation), sink_(sink) {}

  // Reads the partition from `first` up to, but not including, `end`.
  void add(const TopicPartition& partition, std::int64_t first, std::int64_t end);
  void keep_only(const PartitionSet& partitions);
  // Replaces all partitions with this one. It keeps idle connections and starts with the leader in `topic`,
  // so reading many partitions in turn needs no additional requests.
  void switch_to(const TopicPartition& partition, std::int64_t first, std::int64_t end,
                 const TopicMap& topic);
  [[nodiscard]] bool has(const TopicPartition& partition) const { return cursors_.contains(partition); }
  [[nodiscard]] bool at_end() const;

  // Waits briefly for records and passes them to the sink. A transient error means that a partition has been
  // unavailable for the session's timeout. The caller may poll again after it.
  [[nodiscard]] Status poll();

 private:
  struct Cursor {
    std::int64_t next = 0;
    std::int64_t end = 0;
    std::string leader{};                // empty while the partition waits for new metadata
    std::optional<Deadline> deadline{};  // set while the partition is unavailable
  };
  using Cursors = std::map<TopicPartition, Cursor>;
  // The session's shared connections cannot be used, because a request stays in flight between polls.
  struct LeaderLink {
    Client connection;
    std::optional<Deadline> response_due{};
    std::size_t requests = 0;
  };

  [[nodiscard]] Status find_missing_leaders();
  [[nodiscard]] Status send_fetch(const std::string& address, std::vector<Cursors::const_pointer> partitions);
  [[nodiscard]] Status receive_fetch(LeaderLink& link);
  void send_fetches();
  void receive_fetches();
  [[nodiscard]] Status deliver(const TopicPartition& partition, Cursor& cursor,
                               const wire::FetchResponse::Partition& fetched);
  [[nodiscard]] Status reset_out_of_range();
  void fail_partition(Cursor& cursor, const Error& error);
  void fail_leader(const std::string& address, const Error& error);

  Session& session_;
  Isolation isolation_;
  RecordSink& sink_;
  Cursors cursors_;
  std::map<std::string, wire::Uuid> topic_ids_;
  std::map<wire::Uuid, std::string> topic_names_;
  std::map<std::string, LeaderLink> links_;  // by address
  PartitionOffsets out_of_range_;
  Deadline metadata_due_;
  Status status_;  // of the current poll
  wire::PlainRecords decompressed_;
};

}  // namespace esc::esctl
