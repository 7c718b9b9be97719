// Decodes arbitrary bytes as a node report. An accepted report must survive another encoding unchanged.
#include <cstdlib>

#include "esc/catalog/node_report.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using esc::catalog::decode_node_report;
  const auto report = decode_node_report({reinterpret_cast<const std::byte*>(data), size});
  if (report && decode_node_report(esc::catalog::encode_node_report(*report)) != report) std::abort();
  return 0;
}
