// Validates the records in produced batches before they are appended. It checks that compressed batches
// decompress and that records of compacted topics have keys, and it extracts event ids for deduplication. If
// the topic specifies a codec, it recompresses the batch before replication, so that all nodes store the same
// bytes.
//
// Threading: the connection's core, to avoid delaying the Raft group. Large batches go to a side thread (a
// background worker). Memory: each of these threads has a wire::PlainRecords and an output buffer of
// similar size.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/wire/compression.h"
#include "produce_round.h"

namespace esc::broker {

class RecordReader {
 public:
  explicit RecordReader(CoreContext& context) : context_(context) {}

  // Returns true if the topic needs this reader even for uncompressed batches.
  [[nodiscard]] static bool wanted(const settings::TopicSettings& settings) {
    return settings.cleanup_compact || settings.dedup_window_ms > 0 || settings.codec.has_value();
  }
  // Processes the records of a small batch now, and defers a large batch to pass(). Sets item.code if the
  // records are invalid.
  void read(RequestMemory& memory, const TopicView& view, wire::ProduceBatchLimits limits, ProduceItem& item);
  // Processes the deferred batches of a round (a set of batches from one request), and then sends the round
  // to its Raft groups. The rounds of one connection are sent in arrival order.
  void pass(ProduceRound& round);

 private:
  [[nodiscard]] wire::BatchVerdict read_ids(RequestMemory& memory, const TopicView& view,
                                            const wire::ProduceBatchLimits& limits, wire::BatchView batch,
                                            ByteView records, ProduceItem& item);
  void on_read(ProduceRound& round);
  // Sends the waiting rounds that are ready, preserving the order within each connection.
  void let_go();

  CoreContext& context_;
  wire::PlainRecords plain_;
  std::vector<std::byte> compressed_;
  IntrusiveList<ProduceRound> waiting_;  // in arrival order
};

}  // namespace esc::broker
