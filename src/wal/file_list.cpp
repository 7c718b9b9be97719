#include "file_list.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "directory.h"
#include "esc/base/crc32c.h"

namespace esc::wal {
namespace {

constexpr std::uint32_t kMagic = 0x4c435345;  // "ESCL"
constexpr std::uint32_t kVersion = 1;
constexpr std::size_t kSequenceAt = 8;
constexpr std::size_t kDurableAt = 16;
constexpr std::size_t kCountAt = 24;
constexpr std::size_t kNumbersAt = 32;
constexpr std::size_t kChecksumAt = kBlockBytes - sizeof(std::uint32_t);
constexpr std::size_t kFilesMax = (kChecksumAt - kNumbersAt) / sizeof(std::uint64_t);

void encode(std::byte* block, const ListedFiles& listed, std::uint64_t sequence) {
  std::memset(block, 0, kBlockBytes);
  store_le(block, kMagic);
  store_le(block + sizeof kMagic, kVersion);
  store_le(block + kSequenceAt, sequence);
  store_le(block + kDurableAt, listed.durable.value());
  // List only the newest files if not all fit. Recovery detects a lost older file as a gap in the frames.
  const std::size_t count = std::min(listed.numbers.size(), kFilesMax);
  store_le(block + kCountAt, static_cast<std::uint64_t>(count));
  const std::uint64_t* const first = listed.numbers.data() + (listed.numbers.size() - count);
  for (std::size_t i = 0; i < count; ++i) store_le(block + kNumbersAt + i * sizeof(std::uint64_t), first[i]);
  store_le(block + kChecksumAt, crc32c({block, kChecksumAt}));
}

// Returns the sequence number and the list, or nullopt if the block is invalid.
std::optional<std::pair<std::uint64_t, ListedFiles>> decode(const std::byte* block) {
  const auto number = [block](std::size_t at) { return load_le<std::uint64_t>(block + at); };
  if (load_le<std::uint32_t>(block) != kMagic || load_le<std::uint32_t>(block + sizeof kMagic) != kVersion ||
      load_le<std::uint32_t>(block + kChecksumAt) != crc32c({block, kChecksumAt}) ||
      number(kCountAt) > kFilesMax)
    return std::nullopt;
  ListedFiles listed{.durable = Lsn(number(kDurableAt)), .numbers = {}};
  for (std::size_t i = 0; i < number(kCountAt); ++i)
    listed.numbers.push_back(number(kNumbersAt + i * sizeof(std::uint64_t)));
  return std::pair(number(kSequenceAt), std::move(listed));
}

}  // namespace

std::string file_list_path(const std::string& directory) {
  return directory + "/" + std::string(kFileListName);
}

Result<std::optional<ListedFiles>> read_file_list(io::Files& files, const std::string& directory) {
  const std::string path = file_list_path(directory);
  const auto exists = files.exists(path);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return std::nullopt;
  auto source = FileSource::open(files, path);
  if (!source) return std::unexpected(source.error());
  std::vector<std::byte> blocks(2 * kBlockBytes);
  const auto got = (*source)->read(0, blocks);
  if (!got) return std::unexpected(got.error());
  auto first = decode(blocks.data());
  auto second = decode(blocks.data() + kBlockBytes);
  auto& newest = second && (!first || second->first > first->first) ? second : first;
  if (!newest) return std::nullopt;
  return std::move(newest->second);
}

Status create_file_list(io::Files& files, const std::string& directory, const ListedFiles& listed) {
  std::vector<std::byte> blocks(2 * kBlockBytes);
  encode(blocks.data(), listed, 0);
  return io::write_file_atomically(files, file_list_path(directory), blocks);
}

ByteSpan FileList::seal(Lsn durable) {
  listed_.durable = durable;
  encode(block_.data(), listed_, ++sequence_);
  return {block_.data(), block_.size()};
}

}  // namespace esc::wal
