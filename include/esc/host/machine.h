// Reads and writes the settings of this machine, or of a copy of its /sys, /proc and /etc.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "esc/host/setting.h"

namespace esc::host {

// Sends an ethtool command to the driver of a network interface. Returns 0 or an errno value.
using CardDriver = std::function<int(const std::string& interface, void* command)>;

// Every path argument is absolute, and does not include the root.
class Machine {
 public:
  [[nodiscard]] static Machine local();
  // Returns the copy below `root`, which has no access to this machine's network cards and services.
  [[nodiscard]] static Machine copy(std::string root, CardDriver driver = {});

  // Returns nullopt if the machine has no such setting.
  [[nodiscard]] std::optional<std::string> read(const Location& location) const;
  // Also notifies the service that uses the value. Fails with Errc::unsupported if the value cannot be
  // changed on this machine.
  [[nodiscard]] Status write(const Location& location, const std::string& value) const;

  [[nodiscard]] const std::string& root() const { return root_; }
  [[nodiscard]] bool exists(const std::string& path) const;
  [[nodiscard]] Result<std::string> text(const std::string& path) const;
  // Returns the first line of a file, or an empty string if the file is unreadable.
  [[nodiscard]] std::string line(const std::string& path) const;
  // Returns the sorted names in a directory.
  [[nodiscard]] std::vector<std::string> list(const std::string& path) const;
  [[nodiscard]] std::string boot_id() const { return line("/proc/sys/kernel/random/boot_id"); }

  // These changes are atomic and durable. replace() creates missing directories.
  [[nodiscard]] Status replace(const std::string& path, const std::string& contents) const;
  [[nodiscard]] Status remove(const std::string& path) const;
  // Creates a directory and its parents, and makes the new ones readable for all users.
  [[nodiscard]] Status make_directory(const std::string& path) const;
  // Runs a program to its end. A copy runs the program of that name in its directory /hooks, or nothing.
  [[nodiscard]] Status run(std::vector<std::string> command) const;

 private:
  Machine(std::string root, CardDriver driver) : root_(std::move(root)), driver_(std::move(driver)) {}

  std::string root_;
  CardDriver driver_;
};

}  // namespace esc::host
