#include "readable.h"

#include "esc/base/byte_codec.h"

namespace esc::replica {
namespace {

constexpr const char* kFix =
    "; start the newer release that the other nodes run or that this node ran before. Nothing was changed";

FeatureLevel level_of(const logfmt::EntryView& entry) {
  return FeatureLevel(ByteReader(entry.body).number<std::uint16_t>());
}

}  // namespace

bool readable(const logfmt::EntryView& entry, FeatureLevel level_max) {
  return logfmt::since(entry.header.kind) <= level_max &&
         (entry.header.kind != logfmt::EntryKind::level || level_of(entry) <= level_max);
}

std::string rejection_of(const logfmt::EntryView& entry, RaftGroupId group, FeatureLevel level_max) {
  const std::string what =
      "entry " + std::to_string(entry.header.index) + " of Raft group " + std::to_string(group.value());
  if (entry.header.kind == logfmt::EntryKind::level)
    return rejection_of_level(what, level_of(entry), level_max);
  return what + " is of kind " + std::to_string(static_cast<int>(entry.header.kind)) +
         ", which this release (" ESC_VERSION ", feature level " + std::to_string(level_max.value()) +
         ") does not support" + kFix;
}

std::string rejection_of_level(const std::string& what, FeatureLevel level, FeatureLevel level_max) {
  return what + " requires feature level " + std::to_string(level.value()) +
         ", but this release (" ESC_VERSION ") supports feature levels up to " +
         std::to_string(level_max.value()) + kFix;
}

}  // namespace esc::replica
