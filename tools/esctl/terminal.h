// Who reads what esctl prints. A person at a terminal gets colours, lines that fit and news of what takes
// long; a file or another program gets one line for each row and nothing else.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace esc::esctl {

// Columns of the terminal behind standard output, 80 at least; 0: there is none, lines may be as long as they
// are.
[[nodiscard]] std::size_t line_width();

enum class Tone : std::uint8_t { plain, good, doubtful, bad };
// For standard output; as it is where colours make no sense (no terminal, NO_COLOR, TERM=dumb).
[[nodiscard]] std::string paint(std::string_view text, Tone tone);

// Asks a yes/no question. Returns true without asking if standard input is not a terminal.
[[nodiscard]] bool confirm_at_terminal(std::string_view question);

// One line on standard error that says how far a command is; gone when the command ends. Nothing without a
// terminal.
class Progress {
 public:
  Progress() = default;
  ~Progress() { say(""); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;
  void say(const std::string& text);

 private:
  std::string shown_;
};

}  // namespace esc::esctl
