#include "incarnation_file.h"

#include "../log/checkpoint_format.h"
#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::replica {
namespace {

constexpr std::uint64_t kIncarnationMagic = 0x314e434943534545;  // "EESCICN1"
constexpr std::uint32_t kIncarnationVersion = 1;
constexpr std::uint32_t kVersionReconfiguration = 2;
constexpr std::uint32_t kVersionOfMoves = 3;
constexpr int kBootstrapped = 1;
constexpr int kLost = 2;
constexpr int kReconfigurationRequested = 4;
constexpr int kReconfigurationApplied = 8;
constexpr int kStartsEmpty = 16;

}  // namespace

void encode_incarnation_file(const IncarnationFile& file, std::vector<std::byte>& out) {
  const std::size_t start = out.size();
  ByteWriter writer(out);
  writer.number(kIncarnationMagic);
  const bool taken = file.reconfiguration.state == ForcedReconfiguration::State::taken;
  const bool wanted = file.reconfiguration.state == ForcedReconfiguration::State::wanted;
  const bool moved = wanted && (file.reconfiguration.term > Term(0) || file.reconfiguration.starts_empty);
  writer.number(moved ? kVersionOfMoves : taken || wanted ? kVersionReconfiguration : kIncarnationVersion);
  writer.number(file.incarnation.value());
  writer.number(static_cast<std::uint8_t>((file.bootstrapped ? kBootstrapped : 0) | (file.lost ? kLost : 0) |
                                          (wanted ? kReconfigurationRequested : 0) |
                                          (taken ? kReconfigurationApplied : 0) |
                                          (file.reconfiguration.starts_empty ? kStartsEmpty : 0)));
  encode_configuration(file.pledged, writer);
  if (taken) writer.number(file.reconfiguration.through.value());
  if (taken || moved) writer.number(file.reconfiguration.term.value());
  writer.number(crc32c(ByteView(out).subspan(start)));
}

raft::Incarnation draw_incarnation(Prng& prng) {
  raft::Incarnation drawn;
  while (drawn == raft::Incarnation(0)) drawn = raft::Incarnation(prng.next());
  return drawn;
}

Result<IncarnationFile> decode_incarnation_file(ByteView bytes, const std::string& path) {
  const auto damaged = [&](const std::string& what) {
    return fail(Errc::corruption,
                path + " is damaged (" + what +
                    "). The file identifies the cluster member that owns this directory; restore it from a "
                    "backup, or resynchronize this replica from its peers");
  };
  const auto checked = without_checksum(bytes);
  if (!checked) return damaged("checksum mismatch");
  ByteReader reader(*checked);
  if (reader.number<std::uint64_t>() != kIncarnationMagic) return damaged("wrong magic number");
  const auto version = reader.number<std::uint32_t>();
  if (version < kIncarnationVersion || version > kVersionOfMoves) {
    return fail(Errc::unsupported, path + " has format version " + std::to_string(version) +
                                       ", but this build reads versions 1 to 3; use the build that wrote it");
  }
  IncarnationFile file;
  file.incarnation = raft::Incarnation(reader.number<std::uint64_t>());
  const auto flags = reader.number<std::uint8_t>();
  file.bootstrapped = (flags & kBootstrapped) != 0;
  file.lost = (flags & kLost) != 0;
  const bool reconfiguration = version >= kVersionReconfiguration;
  if (reconfiguration && (flags & kReconfigurationRequested) != 0)
    file.reconfiguration.state = ForcedReconfiguration::State::wanted;
  const auto pledged = decode_configuration(reader);
  if (reconfiguration && (flags & kReconfigurationApplied) != 0) {
    file.reconfiguration.state = ForcedReconfiguration::State::taken;
    read_into(reader, file.reconfiguration.through, file.reconfiguration.term);
  } else if (version == kVersionOfMoves) {
    file.reconfiguration.term = Term(reader.number<std::uint64_t>());
    file.reconfiguration.starts_empty = (flags & kStartsEmpty) != 0;
  }
  if (!pledged || !reader.at_end() || file.incarnation == raft::Incarnation(0) ||
      (file.bootstrapped && pledged->voters.empty()))
    return damaged("its contents are invalid");
  file.pledged = *pledged;
  return file;
}

}  // namespace esc::replica
