#include "line_reader.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

namespace esc::esctl {

Result<bool> LineReader::read(int wait_ms) {
  buffer_.erase(0, std::exchange(begin_, 0));
  if (buffer_.size() > kLineBytesMax)
    return fail(
        Errc::too_large,
        fmt::format("record {} of the input is longer than {} MiB. Split the input into smaller records",
                    line_number_ + 1, kLineBytesMax / kMiB));
  pollfd input{.fd = fd_, .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, wait_ms) <= 0) return false;
  std::array<char, 64 * kKiB> block;
  const ssize_t count = ::read(fd_, block.data(), block.size());
  if (count < 0 && (errno == EINTR || errno == EAGAIN)) return false;
  if (count < 0) return std::unexpected(system_error("cannot read the input"));
  buffer_.append(block.data(), static_cast<std::size_t>(count));
  ended_ = count == 0;
  if (is_text_ && line_number_ == 0 && (buffer_.starts_with("\xff\xfe") || buffer_.starts_with("\xfe\xff")))
    return fail(
        Errc::invalid_argument,
        "the input is UTF-16. Convert it with iconv -f UTF-16 -t UTF-8, or set --delimiter for binary input");
  return !ended_;
}

std::optional<std::string_view> LineReader::next() {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  const std::string_view rest = std::string_view(buffer_).substr(begin_);
  const std::size_t end = delimiter_.empty() ? std::string_view::npos : rest.find(delimiter_, scanned_);
  if (end == std::string_view::npos && (!ended_ || rest.empty())) {
    scanned_ = rest.size() - std::min(rest.size(), delimiter_.size());
    return std::nullopt;
  }
  std::string_view line = rest.substr(0, end);
  begin_ += std::min(rest.size(), line.size() + delimiter_.size());
  scanned_ = 0;
  ++line_number_;
  if (is_text_ && line_number_ == 1 && line.starts_with(kByteOrderMark))
    line.remove_prefix(kByteOrderMark.size());
  if (is_text_ && line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

}  // namespace esc::esctl
