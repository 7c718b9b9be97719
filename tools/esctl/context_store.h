// Stores named contexts in the user's configuration directory. A context refers to its properties file by
// path, so it contains no secrets. Each context is one file that is replaced atomically, so the store needs
// no lock.
#pragma once

#include <string>
#include <vector>

#include "esc/base/result.h"

namespace esc::esctl {

struct NamedContext {
  std::string name{};
  std::string bootstrap{};       // HOST:PORT[,...]
  std::string command_config{};  // an absolute path, or empty
};

// Returns an empty string if the variable is not set.
[[nodiscard]] std::string environment_value(const char* name);
// Returns the error, or an empty string if the name is valid.
[[nodiscard]] std::string check_context_name(const std::string& name);

// Returns the names in alphabetical order.
[[nodiscard]] Result<std::vector<std::string>> context_names();
// These functions fail with Errc::not_found if the context does not exist.
[[nodiscard]] Result<NamedContext> load_context(const std::string& name);
[[nodiscard]] Status remove_context(const std::string& name);
[[nodiscard]] Status save_context(const NamedContext& context);

// An empty name means that no context is current.
[[nodiscard]] Result<std::string> current_context();
[[nodiscard]] Status set_current_context(const std::string& name);

}  // namespace esc::esctl
