// An idempotent producer for one topic, with acks=all. Each partition has at most one batch in flight, and a
// retry sends the same batch again. A failover therefore neither duplicates nor reorders records.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "esc/wire/api/produce.h"
#include "esc/wire/record_batch.h"
#include "record_input.h"
#include "session.h"

namespace esc::esctl {

class RecordProducer {
 public:
  RecordProducer(Session session, std::string topic, wire::Codec codec);

  // Looks up the topic and gets a producer id.
  [[nodiscard]] Status start();
  // Queues a record. Fails with Errc::not_found if its partition does not exist.
  [[nodiscard]] Status add(NewRecord record);
  [[nodiscard]] bool empty() const { return queues_.empty(); }
  // Returns true if the caller should flush, which bounds the memory use.
  [[nodiscard]] bool full() const;
  // Returns when all records are acknowledged. After Errc::timeout, the others may or may not have been
  // stored.
  [[nodiscard]] Status flush();

  struct Acknowledged {
    std::size_t records = 0;
    std::int32_t partition = -1;  // of the latest batch
    std::int64_t base_offset = -1;
  };
  [[nodiscard]] const Acknowledged& acknowledged() const { return acknowledged_; }
  // Returns the lowest line number among the unacknowledged records. The producer must not be empty.
  [[nodiscard]] std::size_t first_unacknowledged_line() const;

 private:
  struct Queue {
    std::deque<NewRecord> records;
    std::vector<std::byte> batch;  // the first `batch_records` records, or empty if they are not encoded yet
    std::size_t batch_records = 0;
    std::size_t batch_weight = 0;  // the estimated size of these records before compression
  };

  [[nodiscard]] Status refresh_leaders();
  [[nodiscard]] std::int32_t choose_partition(const NewRecord& record);
  [[nodiscard]] Status encode_batch(std::int32_t partition, Queue& queue);
  // Sends the first batch of each partition, to all leaders in parallel, and waits for the responses.
  [[nodiscard]] Status send_round();
  [[nodiscard]] Status take_result(const wire::ProduceResponse::Partition& result);

  Session session_;
  std::string topic_;
  wire::Codec codec_;
  TopicMaps leaders_;
  Deadline leaders_due_;
  wire::BatchOptions identity_;
  std::map<std::int32_t, Queue> queues_;            // only partitions that have records
  std::map<std::int32_t, std::int32_t> sequences_;  // the next sequence number of each partition
  std::size_t queued_bytes_ = 0;
  std::size_t batch_weight_max_;
  std::size_t sticky_partition_;  // for records without a key, modulo the partition count
  std::size_t sticky_bytes_ = 0;
  Acknowledged acknowledged_;
};

}  // namespace esc::esctl
