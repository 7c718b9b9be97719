// Decodes arbitrary bytes as a layout file, and as a series of catalog requests and responses. Every update
// that the receiver passes on must be newer than the node's catalog, and must load.
#include <cstdlib>

#include "esc/base/crc32c.h"
#include "esc/base/fields.h"
#include "esc/catalog/layout.h"
#include "esc/catalog/transfer.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace esc::catalog;
  const esc::ByteView input(reinterpret_cast<const std::byte*>(data), size);
  std::vector<std::byte> file(input.begin(), input.end());
  esc::ByteWriter(file).number(esc::crc32c(input));
  if (const auto layout = decode_layout(file);
      layout && decode_layout(encode_layout(*layout)).value() != *layout)
    std::abort();

  Catalog own;
  CatalogSender sender({.response_bytes = 64, .retained_bytes = 256});
  CatalogReceiver receiver;
  for (esc::ByteReader reader(input); !reader.at_end();) {
    const auto response = esc::read_fields<TransferResponse>(reader);
    const auto request = esc::read_fields<TransferRequest>(reader);
    if (reader.failed() || !receiver.take(own, response)) break;
    while (const auto update = receiver.next(own.applied())) {
      if (update->index <= own.applied()) std::abort();
      if (update->is_snapshot ? !own.load(update->bytes) : own.apply(update->index, update->bytes).unknown)
        std::abort();
      sender.add(*update);
    }
    if (sender.respond(own, request).snapshot.bytes.size() > 64) std::abort();
  }
  return 0;
}
