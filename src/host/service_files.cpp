#include "service_files.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <sstream>

#include "esc/io/posix_files.h"
#include "kernel_values.h"

namespace esc::host {
namespace {

constexpr std::string_view kBlockBegin = "# BEGIN escd tune\n";
constexpr std::string_view kBlockEnd = "\n# END escd tune\n";

// Returns the block with its markers, or an empty view.
std::string_view find_block(std::string_view text) {
  const std::size_t begin = text.rfind(kBlockBegin);
  if (begin == std::string_view::npos) return {};
  const std::size_t end = text.find(kBlockEnd, begin + kBlockBegin.size());
  return end == std::string_view::npos ? std::string_view()
                                       : text.substr(begin, end + kBlockEnd.size() - begin);
}

// The block comes last, where its assignments override the others. A newline precedes it unless this function
// has created the file.
Status write_block(const Machine& machine, const std::string& path, const std::string& value) {
  const auto text = machine.text(path);
  if (!text && text.error().code != Errc::not_found) return std::unexpected(text.error());
  const std::string block = fmt::format("{}{}{}", kBlockBegin, value, kBlockEnd);
  if (!text || (!text->empty() && find_block(*text) == *text))
    return value.empty() ? machine.remove(path) : machine.replace(path, block);
  const std::string contents = value.empty() ? without_block(*text) : without_block(*text) + "\n" + block;
  return contents == *text ? Status() : machine.replace(path, contents);
}

// The call does not wait for the job, which systemd may have ordered after escd-tune.service.
Status control_unit(const Machine& machine, const std::string& verb, const std::string& unit) {
  if (!machine.exists("/run/systemd/system") || find_unit(machine, unit).empty()) return {};
  return machine.run({"systemctl", "--no-block", verb, unit});
}

Status write_timer(const Machine& machine, const Location& location, bool enabled) {
  if (!enabled) {
    if (Status status = machine.remove(location.path); !status) return status;
    return control_unit(machine, "stop", location.key);
  }
  const std::string directory = std::filesystem::path(location.path).parent_path();
  if (Status status = machine.make_directory(directory); !status) return status;
  if (::symlink(find_unit(machine, location.key).c_str(), (machine.root() + location.path).c_str()) != 0 &&
      errno != EEXIST)
    return std::unexpected(system_error("cannot create " + location.path));
  if (Status status = io::PosixFiles().sync_directory(machine.root() + directory); !status) return status;
  return control_unit(machine, "start", location.key);
}

// If the child profile is active, TuneD must reload it after a change, and leave it before its removal.
Status write_tuned_profile(const Machine& machine, const std::string& path, const std::string& value) {
  std::vector<std::string> active = words_of(machine.line(kTunedActiveFile));
  const bool in_use = std::erase(active, kTunedProfile) > 0;
  if (in_use && value.empty() && !find_unit(machine, "tuned.service").empty()) {
    std::string parents = active.empty() ? last_assignment(machine.text(path).value_or(""), "include")
                                         : fmt::format("{}", fmt::join(active, " "));
    std::ranges::replace(parents, ',', ' ');
    if (Status status =
            machine.run(words_of(parents.empty() ? "tuned-adm off" : "tuned-adm profile " + parents));
        !status)
      return status;
  }
  if (Status status = write_block(machine, path, value); !status) return status;
  if (value.empty()) (void)::rmdir(std::filesystem::path(machine.root() + path).parent_path().c_str());
  return in_use && !value.empty() ? control_unit(machine, "try-restart", "tuned.service") : Status();
}

}  // namespace

std::string find_unit(const Machine& machine, const std::string& name) {
  for (const char* directory : {"/etc/systemd/system/", "/usr/lib/systemd/system/", "/lib/systemd/system/"}) {
    if (const auto text = machine.text(directory + name)) return text->empty() ? "" : directory + name;
  }
  return {};
}

std::string without_block(const std::string& text) {
  const std::string_view block = find_block(text);
  if (block.empty()) return text;
  const auto begin = static_cast<std::size_t>(block.data() - text.data());
  std::string before = text.substr(0, begin);
  const std::string after = text.substr(begin + block.size());
  if (before.ends_with(after.empty() ? "\n" : "\n\n")) before.pop_back();
  return before + after;
}

std::string last_assignment(const std::string& text, const std::string& name) {
  std::istringstream lines(text);
  std::string value;
  for (std::string line; std::getline(lines >> std::ws, line);) {
    if (line.starts_with(name + "=")) value = line.substr(name.size() + 1);
  }
  std::erase_if(value, [](char c) { return c == '"' || c == '\''; });
  return fmt::format("{}", fmt::join(words_of(value), " "));
}

std::optional<std::string> read_service_file(const Machine& machine, const Location& location) {
  if (location.kind == Location::Kind::timer) return machine.exists(location.path) ? "enabled" : "disabled";
  const auto text = machine.text(location.path);
  if (!text && text.error().code != Errc::not_found) return std::nullopt;
  const std::string_view block = text ? find_block(*text) : std::string_view();
  if (block.empty()) return "";
  return std::string(block.substr(kBlockBegin.size(), block.size() - kBlockBegin.size() - kBlockEnd.size()));
}

Status write_service_file(const Machine& machine, const Location& location, const std::string& value) {
  if (location.kind == Location::Kind::timer) return write_timer(machine, location, value == "enabled");
  if (location.kind == Location::Kind::tuned) return write_tuned_profile(machine, location.path, value);
  if (Status status = write_block(machine, location.path, value); !status) return status;
  if (location.kind == Location::Kind::irqbalance)
    return control_unit(machine, "try-restart", "irqbalance.service");
  return machine.exists("/usr/sbin/update-grub") ? machine.run({"update-grub"}) : Status();
}

}  // namespace esc::host
