#include "secure_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "esc/base/text.h"
#include "esc/client/small_file.h"

namespace esc::esctl {

namespace {

constexpr mode_t kFileMode = 0600;
constexpr mode_t kDirectoryMode = 0700;

// Returns the id of the user who invoked sudo, or -1 to keep the current owner.
uid_t owner_by(const char* variable) {
  const char* const value = ::geteuid() == 0 ? std::getenv(variable) : nullptr;
  return value == nullptr ? static_cast<uid_t>(-1) : static_cast<uid_t>(std::strtoul(value, nullptr, 10));
}

// Without effect where that is nobody else.
bool hand_over(int file) {
  return ::fchown(file, owner_by("SUDO_UID"), owner_by("SUDO_GID")) == 0;
}

Status cannot(const char* what, const std::string& path) {
  return std::unexpected(system_error(std::string("cannot ") + what + " " + shown(path)));
}

// Somebody else could put a CA of his own there.
bool is_open_to_others(const struct stat& directory) {
  const uid_t user = ::geteuid() == 0 ? owner_by("SUDO_UID") : ::geteuid();
  const bool is_own = user == static_cast<uid_t>(-1) || directory.st_uid == 0 || directory.st_uid == user;
  return !is_own || (directory.st_mode & S_IWOTH) != 0;
}

Status make_directory(const std::string& path) {
  if (::mkdir(path.c_str(), kDirectoryMode) != 0) {
    struct stat status{};
    if (errno != EEXIST || ::stat(path.c_str(), &status) != 0) return cannot("create", path);
    if (!S_ISDIR(status.st_mode)) return fail(Errc::already_exists, shown(path) + " is not a directory");
    if (!is_open_to_others(status)) return {};
    return fail(Errc::invalid_argument,
                shown(path) +
                    " is writable by other users, who could replace its keys. Specify another directory "
                    "with --dir, or restrict this one to your user");
  }
  const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  const bool done = directory >= 0 && hand_over(directory);
  const Status status = done ? Status{} : cannot("change the owner of", path);
  if (directory >= 0) ::close(directory);
  return status;
}

Status make_parent(const std::string& folder, const std::string& name) {
  const std::size_t slash = name.find('/');
  return slash == std::string::npos ? Status{} : make_directory(folder + "/" + name.substr(0, slash));
}

}  // namespace

Status write_private_file(const std::string& path, std::string_view text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, kFileMode);
  if (file < 0 && errno == EEXIST)
    return fail(Errc::already_exists, shown(path) + " already exists and was not overwritten");
  if (file < 0) return cannot("write", path);
  bool done = hand_over(file);
  while (done && !text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    done = written > 0 || (written < 0 && errno == EINTR);
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
  done = done && ::fsync(file) == 0;
  const Status status = done ? Status{} : cannot("write", path);
  ::close(file);
  if (!done) ::unlink(path.c_str());
  return status;
}

Result<SecureFolder> SecureFolder::open(const std::string& path) {
  if (Status status = make_directory(path); !status) return std::unexpected(status.error());
  return SecureFolder(path);
}

bool SecureFolder::has(const std::string& name) const {
  return std::filesystem::exists(std::filesystem::path(path_) / name);
}

Result<std::string> SecureFolder::read(const std::string& name) const {
  return client::read_small_file(path_ + "/" + name);
}

Status SecureFolder::add(const std::string& name, std::string_view text) const {
  if (Status status = make_parent(path_, name); !status) return status;
  return write_private_file(path_ + "/" + name, text);
}

Status SecureFolder::replace(const std::string& name, std::string_view text) const {
  if (Status status = make_parent(path_, name); !status) return status;
  const std::string path = path_ + "/" + name;
  const std::string fresh = path + ".new";
  ::unlink(fresh.c_str());  // left by a run that was killed
  if (Status status = write_private_file(fresh, text); !status) return status;
  if (::rename(fresh.c_str(), path.c_str()) != 0) return cannot("write", path);
  return {};
}

void SecureFolder::remove(const std::string& name) const {
  ::unlink((path_ + "/" + name).c_str());
}

}  // namespace esc::esctl
