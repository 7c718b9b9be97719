#include "archive.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <ranges>

#include "esc/base/crc32c.h"
#include "esc/base/fields.h"
#include "esc/base/quantity.h"

namespace esc::flight {
namespace {

constexpr std::uint32_t kBlockMagic = 0x31465345;  // "ESF1"
constexpr std::size_t kBlockHeaderBytes = 12;
constexpr std::size_t kTimeAt = 8;  // in the body
constexpr std::uint32_t kBodyBytesMax = 4 * kMiB;
constexpr std::uint64_t kFullFiles = 96;
constexpr std::size_t kFilesMax = 1024;  // each start begins a file

std::vector<std::byte> encode(const Block& block) {
  std::vector<std::byte> bytes(kBlockHeaderBytes);
  ByteWriter writer(bytes);
  write_fields(writer, block);
  const ByteView body = ByteView(bytes).subspan(kBlockHeaderBytes);
  store_le(bytes.data(), kBlockMagic);
  store_le(bytes.data() + 4, static_cast<std::uint32_t>(body.size()));
  store_le(bytes.data() + 8, crc32c(body));
  return bytes;
}

bool read_body(std::ifstream& file, std::vector<std::byte>& body) {
  const auto fill = [&file](ByteSpan into) {
    return file.read(reinterpret_cast<char*>(into.data()), static_cast<std::streamsize>(into.size())).good();
  };
  std::array<std::byte, kBlockHeaderBytes> header{};
  if (!fill(header) || load_le<std::uint32_t>(header.data()) != kBlockMagic) return false;
  const auto bytes = load_le<std::uint32_t>(header.data() + 4);
  if (bytes < kTimeAt + sizeof(WallMs) || bytes > kBodyBytesMax) return false;
  body.resize(bytes);
  return fill(body) && crc32c(body) == load_le<std::uint32_t>(header.data() + 8);
}

struct stat status_of(const std::string& path) {
  struct stat status{};
  ::stat(path.c_str(), &status);
  return status;
}

// Returns 0 or an errno value.
int append_to(const std::string& path, ByteView bytes) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
  if (file < 0) return errno;
  const ssize_t written = ::write(file, bytes.data(), bytes.size());
  const int error = written < 0 ? errno : ENOSPC;
  ::close(file);
  return std::cmp_equal(written, bytes.size()) ? 0 : error;
}

}  // namespace

std::string Archive::path_of(std::uint64_t number) const {
  return directory_ + "/" + std::to_string(number) + ".flight";
}

std::vector<std::uint64_t> Archive::file_numbers() const {
  std::vector<std::uint64_t> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    const auto number = parse_integer(at->path().stem().native());
    if (number && *number > 0 && at->path().extension() == ".flight")
      numbers.push_back(static_cast<std::uint64_t>(*number));
  }
  std::ranges::sort(numbers);
  return numbers;
}

// The last file may end in a partial block, so it is never continued.
void Archive::begin_file() {
  ::mkdir(directory_.c_str(), 0750);  // a failure shows when the file is opened
  const std::vector<std::uint64_t> numbers = file_numbers();
  std::uint64_t bytes = bytes_max_ / kFullFiles;
  std::size_t files = 1;
  for (const std::uint64_t number : numbers | std::views::reverse) {
    bytes += static_cast<std::uint64_t>(status_of(path_of(number)).st_size);
    if (++files > kFilesMax || bytes > bytes_max_) ::unlink(path_of(number).c_str());
  }
  current_ = path_of(numbers.empty() ? 1 : numbers.back() + 1);
  current_bytes_ = 0;
}

Status Archive::append(const Block& block) {
  const std::vector<std::byte> bytes = encode(block);
  if (current_.empty() || current_bytes_ + bytes.size() > bytes_max_ / kFullFiles) begin_file();
  const int error = append_to(current_, bytes);
  if (error == 0) {
    current_bytes_ += bytes.size();
    return {};
  }
  if (current_bytes_ == 0) ::unlink(current_.c_str());
  return fail(Errc::io_error,
              "cannot write " + std::exchange(current_, {}) + ": " + std::generic_category().message(error));
}

WallMs Archive::read(WallMs from, WallMs to, const std::function<void(Block&)>& visit) const {
  WallMs oldest = 0;
  std::vector<std::byte> body;
  for (const std::uint64_t number : file_numbers()) {
    const std::string path = path_of(number);
    const WallMs modified = status_of(path).st_mtim.tv_sec * 1000;
    const bool is_older = modified + 2000 < from;
    if (is_older && oldest != 0) continue;
    for (std::ifstream file(path, std::ios::binary); read_body(file, body);) {
      const auto at = load_le<WallMs>(body.data() + kTimeAt);
      if (oldest == 0) oldest = at;
      if (is_older || std::min(at, modified) > to) break;
      if (at < from || at > to) continue;
      ByteReader reader(body);
      auto block = read_fields<Block>(reader);
      if (!reader.failed()) visit(block);
    }
  }
  return oldest;
}

}  // namespace esc::flight
