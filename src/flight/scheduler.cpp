#include "scheduler.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "esc/base/quantity.h"

namespace esc::flight {
namespace {

// The columns of `line` are separated by one space and count from 0.
std::optional<std::int64_t> column_of(std::string_view line, int column) {
  for (; column > 0; --column) {
    if (!line.contains(' ')) return std::nullopt;
    line.remove_prefix(line.find(' ') + 1);
  }
  return parse_integer(line.substr(0, line.find(' ')));
}

}  // namespace

RunQueueWait::RunQueueWait() : file_(::open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC)) {
  take();
}

RunQueueWait::~RunQueueWait() {
  if (file_ >= 0) ::close(file_);
}

Nanos RunQueueWait::take() {
  std::array<char, 80> text{};
  if (file_ < 0 || ::pread(file_, text.data(), text.size() - 1, 0) <= 0) return 0;
  const Nanos total = column_of(text.data(), 1).value_or(total_);
  return total - std::exchange(total_, total);
}

void StealTimes::update(std::istream& stat) {
  const Nanos tick = kSecond / ::sysconf(_SC_CLK_TCK);
  for (std::string line; std::getline(stat, line) && line.starts_with("cpu");) {
    const auto number = column_of(std::string_view(line).substr(3), 0);
    const auto ticks = column_of(line, 8);
    if (!number || !ticks) continue;
    const Nanos total = *ticks * tick;
    Cpu& cpu = cpus_.try_emplace(static_cast<std::uint32_t>(*number), Cpu{.total = total}).first->second;
    cpu = {.total = total, .recent = std::max<Nanos>(total - cpu.total, 0)};
  }
}

Nanos StealTimes::of(std::optional<std::uint32_t> cpu) const {
  if (const auto found = cpu ? cpus_.find(*cpu) : cpus_.end(); found != cpus_.end())
    return found->second.recent;
  Nanos sum = 0;
  for (const auto& [number, each] : cpus_) sum += each.recent;
  return sum / std::max<Nanos>(std::ssize(cpus_), 1);
}

}  // namespace esc::flight
