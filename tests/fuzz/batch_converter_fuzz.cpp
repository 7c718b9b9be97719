// Passes any bytes to a mirror as the batches of its source. The converted batches must be valid for a copy.
#include <cstdint>
#include <cstdlib>

#include "../../src/mirror/batch_converter.h"

namespace esc::mirror {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

// Repairs the checksums, and keeps the gaps short enough for a fast run.
void prepare(ByteSpan records) {
  while (const auto batch = wire::BatchView::parse(records)) {
    if (batch->base_offset() <= kGapMax)
      wire::stamp_base_offset(records, batch->base_offset() % 4'000'000'000);
    wire::stamp_crc(records.first(batch->size()));
    records = records.subspan(batch->size());
  }
}

void convert(std::vector<std::byte> records, std::int64_t end) {
  static BatchConverter converter;
  prepare(records);
  const std::array<wire::FetchResponse::AbortedTransaction, 1> aborted{{{7, 2}}};
  std::vector<std::byte> copy;
  const Converted converted =
      converter.convert({.aborted_transactions = aborted, .records = {records}}, end, copy);
  wire::BatchIterator batches(copy);
  while (const auto batch = batches.next()) {
    require(batch->base_offset() == end && batch->crc_valid() && !batch->has_producer_id());
    require(batch->record_count() > 0 && batch->transactional() == batch->control());
    end = batch->next_offset();
  }
  require(batches.end_reason() == Errc::ok && end == converted.end);
}

}  // namespace
}  // namespace esc::mirror

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto* const bytes = reinterpret_cast<const std::byte*>(data);
  for (const std::int64_t end : {0, 1}) esc::mirror::convert({bytes, bytes + size}, end);
  return 0;
}
