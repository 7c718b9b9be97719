// Adapts esctl's output to its destination. A terminal gets colors, wrapped lines and progress messages. A
// file or pipe gets one plain line per row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace esc::esctl {

// Returns the terminal's width, but at least 80. Returns 0 if standard output is not a terminal.
[[nodiscard]] std::size_t line_width();

enum class Tone : std::uint8_t { plain, good, doubtful, bad };
// Colors `text` for standard output. Returns it unchanged without a terminal, with NO_COLOR, or with
// TERM=dumb.
[[nodiscard]] std::string paint(std::string_view text, Tone tone);

// Asks a yes/no question. Returns true without asking if standard input is not a terminal.
[[nodiscard]] bool confirm_at_terminal(std::string_view question);

// A progress line on standard error, which the destructor erases. It is shown only on a terminal.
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
