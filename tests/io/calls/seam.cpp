#include <gtest/gtest.h>
#include <liburing.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <memory>
#include <utility>

#include "wrappers.h"

namespace esc::io::test {
namespace {

// Keeps errno, which the caller of a wrapper may still need.
std::string target_of_descriptor(const std::string& number) {
  const int before = errno;
  std::error_code error;
  const std::string target = std::filesystem::read_symlink("/proc/self/fd/" + number, error);
  errno = before;
  return error ? "closed" : target;
}

std::set<std::string> open_descriptors() {
  std::set<std::string> found;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const std::string number = entry.path().filename();
    const std::string target = target_of_descriptor(number);
    if (!target.starts_with("/proc/")) found.insert(number + " " + target);
  }
  return found;
}

bool enters_a_ring(const std::string& name) {
  return name.starts_with("io_uring_submit") || name == "io_uring_enter2";
}

// The gather list that the kernel gets in place of the caller's.
struct ShortGather {
  std::vector<iovec> pieces;
  msghdr message{};

  void cut(const iovec* whole, std::size_t count, std::size_t bytes) {
    pieces.clear();
    for (std::size_t i = 0; i < count && bytes > 0; ++i) {
      pieces.push_back({whole[i].iov_base, std::min(whole[i].iov_len, bytes)});
      bytes -= pieces.back().iov_len;
    }
    message.msg_iov = pieces.data();
    message.msg_iovlen = pieces.size();
  }
};

void shorten_request(io_uring_sqe& sqe, std::size_t bytes, ShortGather& gather) {
  if (sqe.opcode == IORING_OP_WRITEV) {
    gather.cut(reinterpret_cast<const iovec*>(sqe.addr), sqe.len, bytes);
    sqe.addr = reinterpret_cast<std::uintptr_t>(gather.pieces.data());
    sqe.len = static_cast<std::uint32_t>(gather.pieces.size());
  } else if (sqe.opcode == IORING_OP_SENDMSG) {
    const auto& whole = *reinterpret_cast<const msghdr*>(sqe.addr);
    gather.cut(whole.msg_iov, whole.msg_iovlen, bytes);
    sqe.addr = reinterpret_cast<std::uintptr_t>(&gather.message);
  } else {
    sqe.len = std::min(sqe.len, static_cast<std::uint32_t>(bytes));
  }
}

}  // namespace

Arg::Arg(const char* word) : text(word) {}
Arg::Arg(const std::string& word) : text(word) {}
Arg::Arg(Fd descriptor)
    : text(target_of_descriptor(std::to_string(descriptor.number))), fd(descriptor.number) {
  if (text.starts_with("socket:")) text = "socket";
}

Call::Call(Args description, Raw values) : name(description.begin()->text), text(name + "("), raw(values) {
  for (const Arg* argument = description.begin() + 1; argument != description.end(); ++argument) {
    if (fd < 0) fd = argument->fd;
    if (!argument->text.empty()) text += (text.ends_with('(') ? "" : ", ") + argument->text;
  }
  text += ")\n";
}

std::string calls(std::initializer_list<Args> list) {
  std::string text;
  for (const Args& description : list) text += Call(description, {}).text;
  return text;
}

Seam::Seam() : descriptors_before_(open_descriptors()) {
  Wrappers::seam = this;
}

Seam::~Seam() {
  Wrappers::seam = nullptr;
  for (const Rule& rule : rules_)
    EXPECT_TRUE(rule.which.times == 0 || rule.which.times == kAlways) << "a rule is unused: " << rule.name;
  for (const std::string& descriptor : open_descriptors())
    EXPECT_TRUE(descriptors_before_.contains(descriptor)) << "a descriptor has leaked: " << descriptor;
  EXPECT_EQ(mapped_bytes_, 0) << "a mapping has leaked";
}

void Seam::replace(const std::string& name, Replacement replacement, const Which& which) {
  rules_.insert(rules_.begin(), {name, which, std::move(replacement)});
}

void Seam::answer(const std::string& name, long result, const Which& which) {
  replace(name, [result](const Call&) { return result; }, which);
}

void Seam::shorten(const std::string& name, std::size_t bytes, const Which& which) {
  const auto replacement = [bytes, gather = std::make_shared<ShortGather>()](const Call& call) {
    const std::size_t count = std::min(bytes, static_cast<std::size_t>(call.raw[2]));
    std::optional<long> result;
    if (call.name == "pread") {
      result = ::pread(call.fd, call.pointer<void>(1), count, call.raw[3]);
    } else if (call.name == "pwrite") {
      result = ::pwrite(call.fd, call.pointer<void>(1), count, call.raw[3]);
    } else {
      shorten_request(*call.pointer<io_uring_sqe>(0), bytes, *gather);
    }
    return result;
  };
  replace(name, replacement, which);
}

void Seam::resolve(const std::string& host, const std::vector<std::string>& addresses) {
  hosts_[host] = addresses;
}

std::string Seam::take(std::initializer_list<std::string_view> names) {
  std::string text;
  for (const Call& call : log_) {
    const bool wanted =
        names.size() == 0 ? !enters_a_ring(call.name) : std::ranges::count(names, call.name) > 0;
    if (wanted) text += call.text;
  }
  log_.clear();
  return text;
}

int Seam::count(std::string_view name) const {
  return static_cast<int>(std::ranges::count(log_, name, &Call::name));
}

void Seam::advance_clock(Nanos time) {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  clock_ = now.tv_sec * kSecond + now.tv_nsec + time;
}

std::optional<long> Wrappers::enter(const Call& call) {
  seam->log_.push_back(call);
  for (Seam::Rule& rule : seam->rules_) {
    Which& which = rule.which;
    if (rule.name != call.name || which.times == 0 || !call.text.contains(which.containing)) continue;
    if ((which.fd >= 0 && which.fd != call.fd) || which.skip-- > 0) continue;
    if (which.times != kAlways) --which.times;
    Seam* const suspended = std::exchange(seam, nullptr);
    const std::optional<long> result = rule.replacement(call);
    seam = suspended;
    return result;
  }
  return std::nullopt;
}

}  // namespace esc::io::test
