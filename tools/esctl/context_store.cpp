#include "context_store.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "esc/base/saved_text.h"
#include "esc/client/small_file.h"
#include "esc/json/json_view.h"
#include "json.h"

namespace esc::esctl {

namespace {

constexpr const char* kCurrentContextFile = "/current-context";
constexpr const char* kContextExtension = ".context";
constexpr std::size_t kContextNameBytesMax = 64;

// Returns an empty string if the user has no home directory.
std::string context_directory() {
  if (std::string own = environment_value("ESC_CONFIG_DIR"); !own.empty()) return own;
  if (const std::string base = environment_value("XDG_CONFIG_HOME"); !base.empty()) return base + "/esctl";
  const std::string home = environment_value("HOME");
  return home.empty() ? home : home + "/.config/esctl";
}

// A service user may have inherited a HOME that it cannot enter. It then has no contexts.
bool has_context_directory() {
  return ::access(context_directory().c_str(), F_OK) == 0;
}

Result<std::string> existing_context_file(const std::string& name) {
  std::string path = context_directory() + "/" + name + kContextExtension;
  if (check_context_name(name).empty() && has_context_directory() &&
      (::access(path.c_str(), F_OK) == 0 || errno != ENOENT))
    return path;
  return fail(
      Errc::not_found,
      fmt::format("there is no context '{}'. To see all contexts, run esctl context list", shown(name)));
}

// Only the owner may write the directory and its files, because they decide where credentials are sent.
Status write_context_file(const std::string& file, std::string_view text) {
  const std::string directory = context_directory();
  if (directory.empty())
    return fail(Errc::invalid_argument, "HOME is not set. Set ESC_CONFIG_DIR to a directory for contexts");
  std::error_code error;
  const mode_t mask = ::umask(S_IRWXG | S_IRWXO);
  std::filesystem::create_directories(directory, error);
  ::umask(mask);
  if (error)
    return fail(Errc::io_error, fmt::format("cannot create {}: {}", shown(directory), error.message()));
  std::string temporary = directory + "/.new-XXXXXX";
  const int fd = ::mkstemp(temporary.data());
  const bool written = fd >= 0 && ::write(fd, text.data(), text.size()) == std::ssize(text) &&
                       ::fsync(fd) == 0 && ::rename(temporary.c_str(), (directory + file).c_str()) == 0;
  Status status =
      written ? Status() : std::unexpected(system_error("cannot write " + shown(directory + file)));
  if (fd >= 0) ::close(fd);
  if (fd >= 0 && !written) ::unlink(temporary.c_str());
  return status;
}

}  // namespace

std::string environment_value(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string check_context_name(const std::string& name) {
  const auto allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  if (!name.empty() && name.size() <= kContextNameBytesMax && std::ranges::all_of(name, allowed)) return {};
  return fmt::format("a context name has 1 to {} letters, digits, '.', '_' and '-'", kContextNameBytesMax);
}

Result<std::vector<std::string>> context_names() {
  std::vector<std::string> names;
  if (!has_context_directory()) return names;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(context_directory(), error)) {
    if (entry.path().extension() == kContextExtension) names.push_back(entry.path().stem());
  }
  if (error)
    return fail(Errc::io_error,
                fmt::format("cannot read {}: {}", shown(context_directory()), error.message()));
  std::ranges::sort(names);
  return names;
}

Result<NamedContext> load_context(const std::string& name) {
  const auto path = existing_context_file(name);
  if (!path) return std::unexpected(path.error());
  const auto text = client::read_small_file(*path);
  if (!text) return std::unexpected(text.error());
  const auto object = json::JsonView::parse(*text);
  if (!object || object->string("bootstrap").value_or("").empty() || !object->string("command_config"))
    return fail(Errc::corruption,
                fmt::format("{} is damaged. To replace it, run esctl context create {} --replace",
                            shown(*path), name));
  return NamedContext{name, typed(*object->string("bootstrap")), typed(*object->string("command_config"))};
}

Status save_context(const NamedContext& context) {
  Json object = Json::object();
  object.set("bootstrap", context.bootstrap).set("command_config", context.command_config);
  return write_context_file("/" + context.name + kContextExtension, object.text() + "\n");
}

Status remove_context(const std::string& name) {
  const auto path = existing_context_file(name);
  if (!path) return std::unexpected(path.error());
  if (::unlink(path->c_str()) != 0) return std::unexpected(system_error("cannot delete " + shown(*path)));
  return current_context() == name ? set_current_context("") : Status();
}

Result<std::string> current_context() {
  if (!has_context_directory()) return {};
  const auto text = client::read_small_file(context_directory() + kCurrentContextFile);
  if (!text && text.error().code != Errc::not_found) return std::unexpected(text.error());
  return std::string(strip_blanks(text.value_or("")));
}

Status set_current_context(const std::string& name) {
  return write_context_file(kCurrentContextFile, name + "\n");
}

}  // namespace esc::esctl
