#include "record_output.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <utility>

namespace esc::esctl {

namespace {

constexpr int kWritableWaitMs = 100;
constexpr int kDrainWaitMs = 5;  // poll() has no event for an empty pipe

}  // namespace

RecordOutput::RecordOutput(int fd) : fd_(fd) {
  struct stat file{};
  (void)::fstat(fd, &file);
  is_pipe_ = S_ISFIFO(file.st_mode);
  may_block_ = is_pipe_ || S_ISSOCK(file.st_mode) || ::isatty(fd) != 0;
}

void RecordOutput::mark(const TopicPartition& partition, std::int64_t offset) {
  const Mark added{buffer_position_ + buffer_.size(), delivered_.try_emplace(partition, -1).first, offset};
  if (!marks_.empty() && marks_.back().position == added.position &&
      marks_.back().partition == added.partition)
    marks_.pop_back();
  marks_.push_back(added);
}

void RecordOutput::collect_marks() {
  if (marks_.empty()) return;
  int unread = 0;
  if (is_pipe_) (void)::ioctl(fd_, FIONREAD, &unread);
  // The pipe may also hold the bytes of another writer.
  const std::uint64_t written = buffer_position_ + written_;
  const std::uint64_t delivered = written - std::min(written, static_cast<std::uint64_t>(unread));
  for (; !marks_.empty() && marks_.front().position <= delivered; marks_.pop_front())
    marks_.front().partition->second = marks_.front().offset;
}

PartitionOffsets RecordOutput::take_delivered() {
  collect_marks();
  PartitionOffsets offsets;
  for (auto& [partition, offset] : delivered_) {
    if (offset >= 0) offsets.emplace(partition, std::exchange(offset, -1));
  }
  return offsets;
}

bool RecordOutput::drained() {
  collect_marks();
  return buffer_.empty() && marks_.empty();
}

bool RecordOutput::within_record() const {
  return written_ > 0 && !std::ranges::binary_search(record_ends_, written_);
}

// A writable pipe accepts PIPE_BUF bytes without blocking. O_NONBLOCK would affect other processes too.
std::size_t RecordOutput::write_end() const {
  const std::size_t limit = written_ + PIPE_BUF;
  if (!may_block_ || buffer_.size() <= limit) return buffer_.size();
  const auto beyond = std::ranges::upper_bound(record_ends_, limit);
  return beyond != record_ends_.begin() && beyond[-1] > written_ ? beyond[-1] : limit;
}

void RecordOutput::write_some() {
  if (closed_) return;
  pollfd output{.fd = fd_, .events = static_cast<short>(buffer_.empty() ? 0 : POLLOUT), .revents = 0};
  if (::poll(&output, 1, !buffer_.empty() ? kWritableWaitMs : drained() ? 0 : kDrainWaitMs) <= 0) return;
  if (buffer_.empty()) {
    closed_ = true;
    return;
  }
  const ssize_t count = ::write(fd_, buffer_.data() + written_, write_end() - written_);
  if (count < 0) {
    closed_ = errno != EINTR && errno != EAGAIN;
    if (closed_ && errno != EPIPE) status_ = std::unexpected(system_error("the output cannot be written"));
    return;
  }
  written_ += static_cast<std::size_t>(count);
  if (written_ < buffer_.size()) return;
  buffer_position_ += std::exchange(written_, 0);
  buffer_.clear();
  record_ends_.clear();
  collect_marks();
}

}  // namespace esc::esctl
