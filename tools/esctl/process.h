// Starts detached processes and tracks them in PID files. A later process that reuses a PID is never mistaken
// for the original.
//
// Errors: Errc::io_error, or Errc::not_found if the program does not exist.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/result.h"

namespace esc::esctl {

// Identifies a process uniquely by its PID, the boot id and its start time (proc(5), stat field 22).
struct ProcessIdentity {
  pid_t pid = 0;
  std::uint64_t start_ticks = 0;  // since boot, in clock ticks
  std::string boot;               // /proc/sys/kernel/random/boot_id
  friend bool operator==(const ProcessIdentity&, const ProcessIdentity&) = default;
};

// Returns the identity of a running process, or nullopt if it does not exist or is a zombie.
[[nodiscard]] std::optional<ProcessIdentity> identify(pid_t pid);
[[nodiscard]] bool runs(const ProcessIdentity& process);
// Sends the signal to exactly this process. Returns false if it has exited or permission is denied.
[[nodiscard]] bool send_signal(const ProcessIdentity& process, int signal);
// Returns true if the process exits within `timeout`. Reaps it if it is a child of this process.
[[nodiscard]] bool wait_for_end(const ProcessIdentity& process, std::chrono::milliseconds timeout);

// Reads a file of the form "pid start_ticks boot". Returns nullopt if the file is missing or malformed.
[[nodiscard]] std::optional<ProcessIdentity> read_pid_file(const std::string& path);
[[nodiscard]] Status write_pid_file(const std::string& path, const ProcessIdentity& process);

// Starts `program` in a new session, with stdin from /dev/null, and stdout and stderr appended to `log_path`.
// The program inherits no ESCD_ variables, which would override the configuration file of a local node.
// Fails with Errc::closed if the program exits immediately.
[[nodiscard]] Result<ProcessIdentity> start_detached(const std::string& program,
                                                     const std::vector<std::string>& arguments,
                                                     const std::string& log_path);

// Returns the path of the program `name` in the directory of the running executable.
[[nodiscard]] Result<std::string> program_beside_own(const std::string& name);

}  // namespace esc::esctl
