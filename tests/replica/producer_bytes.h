// Encodes the producers of a partition as the section that ProducerTable::load() reads.
#pragma once

#include "../../src/replica/memory/producer_table.h"
#include "esc/base/fields.h"

namespace esc::replica {

inline std::vector<std::byte> producer_bytes(const ProducerTable& table, PartitionId partition) {
  std::vector<std::byte> out(sizeof(std::uint32_t));
  ByteWriter writer(out);
  const auto write = [&](const auto&... fields) { (write_fields(writer, fields), ...); };
  std::uint32_t count = 0;
  table.for_each(partition, [&](const ProducerKey& key, const ProducerState& state) {
    ++count;
    write(key.producer, state.epoch, static_cast<std::uint8_t>(state.batches.size()));
    for (const SequencedBatch& each : state.batches)
      write(each.first_sequence, each.last_sequence, each.base_offset, each.last_offset, each.time,
            each.index);
  });
  store_le(out.data(), count);
  return out;
}

}  // namespace esc::replica
