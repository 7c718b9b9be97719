#include "esc/host/machine.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <thread>

#include "esc/io/descriptor.h"
#include "esc/io/posix_files.h"
#include "kernel_values.h"
#include "network_card.h"
#include "service_files.h"

namespace esc::host {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kLinkTimeout(15);

bool link_is_up(const Machine& machine, const std::string& card) {
  const std::string files = "/sys/class/net/" + card;
  const std::string in_bond = machine.line(files + "/bonding_slave/mii_status");
  return machine.line(files + "/carrier") == "1" && (in_bond.empty() || in_bond == "up");
}

Status await_link(const Machine& machine, const std::string& card) {
  const auto deadline = std::chrono::steady_clock::now() + kLinkTimeout;
  do {
    std::this_thread::sleep_for(
        std::chrono::milliseconds(200));  // a bond notices a lost link only when it polls
    if (link_is_up(machine, card)) return {};
  } while (std::chrono::steady_clock::now() < deadline);
  return fail(Errc::io_error,
              fmt::format("the link is still down {} seconds after the change; see ip link show {}",
                          kLinkTimeout.count(), card));
}

}  // namespace

Machine Machine::local() {
  return {"", call_card_driver};
}

Machine Machine::copy(std::string root, CardDriver driver) {
  return {std::move(root), std::move(driver)};
}

std::optional<std::string> Machine::read(const Location& location) const {
  if (!location.identity_file.empty() && line(location.identity_file) != location.identity)
    return std::nullopt;
  if (location.kind == Location::Kind::card) return read_card(driver_, location);
  return location.survives_reboot() ? read_service_file(*this, location) : read_kernel_value(*this, location);
}

Status Machine::write(const Location& location, const std::string& value) const {
  // These files can stop the kernel from flushing a volatile cache, which loses acknowledged records.
  if (location.path.ends_with("/write_cache") || location.path.ends_with("/cache_type"))
    return fail(Errc::invalid_argument, "escd never changes the write cache mode of a disk");
  if (!location.identity_file.empty() && line(location.identity_file) != location.identity)
    return fail(Errc::not_found, "its device was removed or replaced during the command");
  if (location.kind == Location::Kind::card) {
    // A change can reset the link. Without the wait, all members of a bond would be down together.
    const bool was_up = link_is_up(*this, location.path);
    const Status status = write_card(driver_, location, value);
    return status && was_up ? await_link(*this, location.path) : status;
  }
  return location.survives_reboot() ? write_service_file(*this, location, value)
                                    : write_kernel_value(*this, location, value);
}

bool Machine::exists(const std::string& path) const {
  struct stat info{};
  return ::lstat((root_ + path).c_str(), &info) == 0;
}

Result<std::string> Machine::text(const std::string& path) const {
  const io::Descriptor file(::open((root_ + path).c_str(), O_RDONLY | O_CLOEXEC));
  std::string contents;
  for (char buffer[4096];;) {
    const ssize_t count = file.valid() ? ::read(file.get(), buffer, sizeof buffer) : -1;
    if (count < 0) return std::unexpected(system_error("cannot read " + root_ + path));
    if (count == 0) return contents;
    contents.append(buffer, static_cast<std::size_t>(count));
  }
}

std::string Machine::line(const std::string& path) const {
  const std::string contents = text(path).value_or("");
  return contents.substr(0, contents.find('\n'));
}

std::vector<std::string> Machine::list(const std::string& path) const {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(root_ + path, error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename());
  std::ranges::sort(names);
  return names;
}

Status Machine::make_directory(const std::string& path) const {
  if (path.size() <= 1 || exists(path)) return {};
  const std::string parent = fs::path(path).parent_path();
  if (Status status = make_directory(parent); !status) return status;
  const mode_t mask = ::umask(0);
  const bool made = ::mkdir((root_ + path).c_str(), 0755) == 0 || errno == EEXIST;
  ::umask(mask);
  if (!made) return std::unexpected(system_error("cannot create " + root_ + path));
  return io::PosixFiles().sync_directory(root_ + parent);
}

Status Machine::replace(const std::string& path, const std::string& contents) const {
  if (Status status = make_directory(fs::path(path).parent_path()); !status) return status;
  std::error_code error;
  const std::string target = fs::weakly_canonical(root_ + path, error);
  if (error) return fail(Errc::io_error, "cannot resolve " + root_ + path + ": " + error.message());
  struct stat info{};
  const mode_t mode = ::stat(target.c_str(), &info) == 0 ? info.st_mode & 0777 : 0644;
  // write_file_atomically() reuses this file, so the new contents have their mode before they become visible.
  const io::Descriptor temporary(::open((target + ".tmp").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode));
  if (!temporary.valid() || ::fchmod(temporary.get(), mode) != 0)
    return std::unexpected(system_error("cannot write " + target));
  io::PosixFiles files;
  return io::write_file_atomically(files, target, as_bytes(contents));
}

Status Machine::remove(const std::string& path) const {
  if (!exists(path)) return {};
  io::PosixFiles files;
  if (Status status = files.remove(root_ + path); !status) return status;
  return files.sync_directory(fs::path(root_ + path).parent_path());
}

Status Machine::run(std::vector<std::string> command) const {
  const std::string shown = fmt::format("{}", fmt::join(command, " "));
  if (!root_.empty()) {
    if (!exists("/hooks/" + command[0])) return {};
    command[0] = root_ + "/hooks/" + command[0];
  }
  std::vector<char*> arguments(command.size() + 1);
  std::ranges::transform(command, arguments.begin(), [](std::string& word) { return word.data(); });
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);  // the output may be JSON
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, arguments[0], &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  errno = error;
  int status = 0;
  if (error != 0 || ::waitpid(child, &status, 0) < 0)
    return std::unexpected(system_error("cannot run " + shown));
  if (status != 0) return fail(Errc::io_error, shown + " failed; see its messages on standard error");
  return {};
}

}  // namespace esc::host
