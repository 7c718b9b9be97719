// Looks into the records of produced batches before these go to their groups: that compressed ones can be
// unpacked, the keys of compacted topics, the event ids of topics that drop duplicates. Batches of topics
// with a codec of their own are packed anew, so that all nodes store the same bytes. On the core of the
// connection, where that does not hold up a group; long batches beside the cores.
//
// Threading: one core. Memory: that of wire::PlainRecords, and as much for what is packed, here and on the
// side thread.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/wire/compression.h"
#include "produce_round.h"

namespace esc::broker {

class RecordReader {
 public:
  explicit RecordReader(CoreContext& context) : context_(context) {}

  // Of uncompressed records, too.
  [[nodiscard]] static bool wanted(const TopicSettings& settings) {
    return settings.cleanup_compact || settings.dedup_window_ms > 0 || settings.codec.has_value();
  }
  // Reads the records of a batch, or leaves them to pass(). An item whose records are not sound gets an error
  // code.
  void read(RequestMemory& memory, const TopicView& view, wire::ProduceBatchLimits limits, ProduceItem& item);
  // Reads what is left in the round, and lets it go on: now or later, but never before an earlier round of
  // the same connection.
  void pass(ProduceRound& round);

 private:
  [[nodiscard]] wire::BatchVerdict read_ids(RequestMemory& memory, const TopicView& view,
                                            const wire::ProduceBatchLimits& limits, wire::BatchView batch,
                                            ByteView records, ProduceItem& item);
  void let_go();

  CoreContext& context_;
  wire::PlainRecords plain_;
  std::vector<std::byte> compressed_;
  IntrusiveList<ProduceRound> waiting_;  // in the order in which they came
};

}  // namespace esc::broker
