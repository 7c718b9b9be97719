// Passwords of users on their way in: from a terminal, a file or another program. Never from the command
// line, which everybody on the machine can read.
#pragma once

#include <string>
#include <string_view>

#include "esc/base/result.h"

namespace esc::esctl {

// The one line of a file that is not blank, with its spaces. Rejects what clients could not send.
[[nodiscard]] Result<std::string> password_in(std::string_view saved);
// Of a user with this name. From the file; without one asked for twice at a terminal, or else all of standard
// input.
[[nodiscard]] Result<std::string> read_password(const std::string& file, std::string_view user);
// 24 characters that are hard to confuse.
[[nodiscard]] std::string make_password();

}  // namespace esc::esctl
