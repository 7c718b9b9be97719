#include "service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>

namespace esc::app {
namespace {

constexpr Nanos kReportsPerPeriod = 4;

std::string environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? std::string() : value;
}

std::int64_t number(const std::string& text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

ServiceManager::ServiceManager() : socket_(environment("NOTIFY_SOCKET")) {
  const std::string process = environment("WATCHDOG_PID");
  if (process.empty() || number(process) == ::getpid())
    watchdog_ = number(environment("WATCHDOG_USEC")) * kMicrosecond;
}

void ServiceManager::notify(std::string_view state) const {
  sockaddr_un address{};
  if (socket_.empty() || socket_.size() >= sizeof address.sun_path) return;
  address.sun_family = AF_UNIX;
  std::ranges::copy(socket_, address.sun_path);
  if (socket_.front() == '@') address.sun_path[0] = '\0';
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  (void)::sendto(fd, state.data(), state.size(), MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&address), size);
  ::close(fd);
}

bool ServiceManager::watch(Nanos now, const std::vector<std::uint64_t>& turns) {
  if (watchdog_ == 0 || now - reported_at_ < watchdog_ / kReportsPerPeriod) return true;
  const bool all_cores_progress =
      turns_.size() != turns.size() ||
      std::ranges::equal(turns_, turns, [](auto before, auto after) { return after != before; });
  if (all_cores_progress) {
    notify("WATCHDOG=1");
    reported_at_ = now;
    turns_ = turns;
    complained_ = false;
    return true;
  }
  if (complained_ || now - reported_at_ < watchdog_ / 2) return true;
  complained_ = true;
  return false;
}

}  // namespace esc::app
