#include "esc/settings/topic_settings.h"

namespace esc::settings {

std::optional<wire::CompressionSettings> compression_of(const TopicSettings& settings, wire::Codec codec) {
  if (!settings.codec || *settings.codec == codec) return std::nullopt;
  wire::CompressionSettings compression = wire::CompressionSettings::usual(*settings.codec);
  if (compression.codec == wire::Codec::gzip) compression.level = static_cast<int>(settings.gzip_level);
  if (compression.codec == wire::Codec::lz4) compression.level = static_cast<int>(settings.lz4_level);
  if (compression.codec == wire::Codec::zstd) compression.level = static_cast<int>(settings.zstd_level);
  return compression;
}

}  // namespace esc::settings
