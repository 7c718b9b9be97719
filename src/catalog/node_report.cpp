#include "esc/catalog/node_report.h"

#include <algorithm>
#include <functional>

#include "esc/base/fields.h"

namespace esc::catalog {
namespace {

bool is_well_formed(const LedGroup& led) {
  const bool ascending = std::ranges::adjacent_find(led.in_sync, std::greater_equal<>()) == led.in_sync.end();
  // Clients receive the term as a 32-bit leader epoch.
  return ascending && led.term > Term(0) && led.term <= Term(INT32_MAX);
}

}  // namespace

std::vector<std::byte> encode_node_report(const NodeReport& report) {
  auto bytes = encode_fields(report, report.lease, report.catalog_fence, report.file_values);
  ByteWriter writer(bytes);
  for (const ReportedReplica& replica : report.replicas) write_fields(writer, replica.fence);
  return bytes;
}

std::optional<NodeReport> decode_node_report(ByteView bytes) {
  ByteReader reader(bytes);
  auto report = read_fields<NodeReport>(reader);
  if (!reader.at_end()) {
    read_into(reader, report.lease, report.catalog_fence, report.file_values);
    for (ReportedReplica& replica : report.replicas) replica.fence = read_fields<Fence>(reader);
  }
  if (reader.failed() || !std::ranges::all_of(report.led, is_well_formed)) return std::nullopt;
  return report;
}

}  // namespace esc::catalog
