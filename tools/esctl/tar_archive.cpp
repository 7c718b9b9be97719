#include "tar_archive.h"

#include <fmt/format.h>

#include <span>

#include "esc/base/assert.h"
#include "esc/wire/compression.h"

namespace esc::esctl {

namespace {

constexpr std::size_t kTarBlockBytes = 512;

// The positions of the header fields. Numbers are octal text, followed by a zero byte.
namespace ustar {
constexpr std::size_t kName = 0;
constexpr std::size_t kMode = 100;
constexpr std::size_t kUser = 108;
constexpr std::size_t kGroup = 116;
constexpr std::size_t kSize = 124;
constexpr std::size_t kModified = 136;
constexpr std::size_t kChecksum = 148;
constexpr std::size_t kType = 156;
constexpr std::size_t kMagic = 257;
constexpr std::size_t kVersion = 263;
}  // namespace ustar

}  // namespace

void TarArchive::add(std::string_view path, std::string_view content) {
  ESC_ASSERT(path.size() < ustar::kMode);
  std::string header(kTarBlockBytes, '\0');
  const auto put = [&](std::size_t at, std::string_view text) { header.replace(at, text.size(), text); };
  put(ustar::kName, path);
  put(ustar::kMode, "0000600");
  put(ustar::kUser, "0000000");
  put(ustar::kGroup, "0000000");
  put(ustar::kSize, fmt::format("{:011o}", content.size()));
  put(ustar::kModified, fmt::format("{:011o}", modified_s_));
  put(ustar::kType, "0");
  put(ustar::kMagic, "ustar");
  put(ustar::kVersion, "00");
  put(ustar::kChecksum, "        ");  // the checksum counts its own field as spaces
  unsigned checksum = 0;
  for (const char byte : header) checksum += static_cast<unsigned char>(byte);
  put(ustar::kChecksum, fmt::format("{:06o}", checksum) + '\0');
  blocks_.append(header).append(content);
  blocks_.resize(align_up(blocks_.size(), kTarBlockBytes));
}

Result<std::string> TarArchive::finish() {
  blocks_.append(2 * kTarBlockBytes, '\0');
  std::string file(wire::compressed_bytes_max(wire::Codec::gzip, blocks_.size()), '\0');
  const auto used =
      wire::compress(wire::Codec::gzip, as_bytes(blocks_), std::as_writable_bytes(std::span(file)));
  if (!used) return fail(used.error(), "cannot compress the archive");
  file.resize(used->size());
  return file;
}

}  // namespace esc::esctl
