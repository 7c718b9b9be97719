#include "esc/catalog/layout.h"

#include <string>

#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::catalog {
namespace {

constexpr std::uint32_t kLayoutVersion = 1;

}  // namespace

std::vector<std::byte> encode_layout(const Layout& layout) {
  auto bytes = encode_fields(kLayoutVersion, layout.index, layout.level, layout.nodes, layout.placements);
  ByteWriter(bytes).number(crc32c(bytes));
  return bytes;
}

Result<Layout> decode_layout(ByteView bytes) {
  const auto checked = without_checksum(bytes);
  if (!checked) return fail(Errc::corruption, "the checksum does not match");
  ByteReader reader(*checked);
  if (const auto version = reader.number<std::uint32_t>(); version != kLayoutVersion)
    return fail(Errc::unsupported, "this build cannot read format version " + std::to_string(version));
  Layout layout;
  read_into(reader, layout.index, layout.level, layout.nodes, layout.placements);
  if (!reader.at_end()) return fail(Errc::corruption, "the content is malformed");
  return layout;
}

}  // namespace esc::catalog
