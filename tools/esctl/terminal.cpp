#include "terminal.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>

namespace esc::esctl {

namespace {

constexpr std::size_t kWidthMin = 80;  // narrower ones wrap

bool has_colours() {
  const char* const none = std::getenv("NO_COLOR");  // no-color.org
  const char* const kind = std::getenv("TERM");
  return ::isatty(STDOUT_FILENO) != 0 && (none == nullptr || *none == '\0') && kind != nullptr &&
         std::string_view(kind) != "dumb";
}

}  // namespace

std::size_t line_width() {
  winsize size{};
  if (::isatty(STDOUT_FILENO) == 0) return 0;
  (void)::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
  return std::max<std::size_t>(size.ws_col, kWidthMin);
}

std::string paint(std::string_view text, Tone tone) {
  if (tone == Tone::plain || !has_colours()) return std::string(text);
  const int colour = tone == Tone::good ? 32 : tone == Tone::doubtful ? 33 : 31;
  return fmt::format("\x1b[{}m{}\x1b[0m", colour, text);
}

bool confirm_at_terminal(std::string_view question) {
  if (::isatty(STDIN_FILENO) == 0) return true;
  fmt::print(stderr, "{} [y/N] ", question);
  std::fflush(stderr);
  std::string reply;
  std::getline(std::cin, reply);
  return reply == "y" || reply == "Y" || reply == "yes";
}

void Progress::say(const std::string& text) {
  if (text == shown_ || ::isatty(STDERR_FILENO) == 0) return;
  shown_ = text;
  fmt::print(stderr, "\r\x1b[K{}", text.substr(0, kWidthMin - 1));
  std::fflush(stderr);
}

}  // namespace esc::esctl
