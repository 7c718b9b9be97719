// Reads passwords from a terminal, a file or a pipe. Passwords are never command-line arguments, which all
// users of the machine can see.
#pragma once

#include <string>
#include <string_view>

#include "esc/base/result.h"

namespace esc::esctl {

// Returns the only non-blank line of a file's content, including its spaces. Rejects a password that clients
// could not send.
[[nodiscard]] Result<std::string> password_in(std::string_view saved);
// Reads the password for `user` from `file`. If `file` is empty, prompts twice at a terminal, or reads all of
// standard input if there is no terminal.
[[nodiscard]] Result<std::string> read_password(const std::string& file, std::string_view user);
// Generates a password of 24 characters, avoiding those that look alike.
[[nodiscard]] std::string make_password();

}  // namespace esc::esctl
