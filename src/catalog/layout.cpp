#include "esc/catalog/layout.h"

#include <string>
#include <utility>

#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::catalog {
namespace {

constexpr std::uint32_t kLayoutVersion = 1;
using LayoutPlacements = std::vector<std::pair<RaftGroupId, Placement>>;

}  // namespace

std::vector<std::byte> encode_layout(const Layout& layout) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  writer.number(kLayoutVersion);
  write_fields(writer, layout.index);
  write_fields(writer, layout.level);
  write_fields(writer, layout.nodes);
  write_fields(writer, layout.placements);
  writer.number(crc32c(bytes));
  return bytes;
}

Result<Layout> decode_layout(ByteView bytes) {
  constexpr std::size_t kChecksumBytes = sizeof(std::uint32_t);
  if (bytes.size() < kChecksumBytes) return fail(Errc::corruption, "the file is too short");
  const ByteView checked = bytes.first(bytes.size() - kChecksumBytes);
  if (load_le<std::uint32_t>(bytes.data() + checked.size()) != crc32c(checked))
    return fail(Errc::corruption, "the checksum does not match");
  ByteReader reader(checked);
  if (const auto version = reader.number<std::uint32_t>(); version != kLayoutVersion)
    return fail(Errc::unsupported, "this build cannot read format version " + std::to_string(version));
  Layout layout;
  layout.index = read_fields<Index>(reader);
  layout.level = read_fields<FeatureLevel>(reader);
  layout.nodes = read_fields<NodeList>(reader);
  for (auto& [group, placement] : read_fields<LayoutPlacements>(reader))
    layout.placements[group] = std::move(placement);
  if (!reader.at_end()) return fail(Errc::corruption, "the content is malformed");
  return layout;
}

}  // namespace esc::catalog
