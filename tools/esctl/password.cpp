#include "password.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <iostream>

#include "esc/base/random_bytes.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

constexpr std::size_t kPasswordBytesMax = 1024;

// A terminal that does not show what is typed. A signal that ends or stops the program waits until the
// terminal is as it was.
class Silence {
 public:
  Silence() {
    sigemptyset(&signals_);
    for (const int each : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP}) sigaddset(&signals_, each);
    ::sigprocmask(SIG_BLOCK, &signals_, &signals_before_);
    arrivals_ = ::signalfd(-1, &signals_, SFD_CLOEXEC);
    ::tcgetattr(STDIN_FILENO, &terminal_before_);
    termios silent = terminal_before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    silent.c_lflag |= ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
  }
  ~Silence() {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &terminal_before_);
    ::close(arrivals_);
    ::sigprocmask(SIG_SETMASK, &signals_before_, nullptr);
  }
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;

  // A line with its end. Empty: the terminal ended, or a signal came.
  [[nodiscard]] std::string read_line() const {
    pollfd waiting[] = {{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0},
                        {.fd = arrivals_, .events = POLLIN, .revents = 0}};
    while (::poll(waiting, 2, -1) < 0 && errno == EINTR) continue;
    if (waiting[1].revents != 0) return {};
    std::string line(4096, '\0');  // as long as lines of terminals get
    const ssize_t got = ::read(STDIN_FILENO, line.data(), line.size());
    line.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
    return line;
  }

 private:
  sigset_t signals_{};
  sigset_t signals_before_{};
  int arrivals_ = -1;
  termios terminal_before_{};
};

Result<std::string> ask(std::string_view question) {
  fmt::print(stderr, "{}", question);
  std::fflush(stderr);
  std::string line;
  {
    const Silence silence;
    line = silence.read_line();
  }
  if (line.empty()) return fail(Errc::closed, "no password was entered");
  return password_in(line);
}

Result<std::string> read_from(std::istream& input) {
  std::string text(4 * kPasswordBytesMax, '\0');  // room for blank lines
  input.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(input.gcount()));
  if (input.peek() != std::istream::traits_type::eof())
    return fail(Errc::invalid_argument,
                fmt::format("the password must be at most {} bytes long", kPasswordBytesMax));
  auto password = password_in(text);
  if (password && strip_blanks(*password) != *password)
    fmt::print(stderr,
               "esctl: the password begins or ends with a space, which is kept as part of the password\n");
  if (password && text.starts_with("\xef\xbb\xbf"))
    fmt::print(stderr, "esctl: the input begins with a byte order mark, which is not part of the password\n");
  return password;
}

}  // namespace

Result<std::string> password_in(std::string_view saved) {
  const auto decoded = decode_saved_text(saved);
  if (!decoded) return fail(Errc::invalid_argument, decoded.error());
  std::string_view text;
  for (std::string_view rest = *decoded; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (strip_blanks(text).empty() && !line.empty()) {
      text = line;
    } else if (!strip_blanks(line).empty()) {
      return fail(Errc::invalid_argument, "the password must be one line, but the input has several");
    }
  }
  if (text.empty()) return fail(Errc::invalid_argument, "the password is empty");
  if (text.size() > kPasswordBytesMax)
    return fail(Errc::invalid_argument,
                fmt::format("the password must be at most {} bytes long", kPasswordBytesMax));
  if (!is_text(text))
    return fail(Errc::invalid_argument,
                "the password must be one line of UTF-8 text, because many clients cannot send other bytes");
  return std::string(text);
}

Result<std::string> read_password(const std::string& file, std::string_view user) {
  if (!file.empty()) {
    errno = 0;
    std::ifstream input(file, std::ios::binary);
    const bool is_empty = input.peek() == std::ifstream::traits_type::eof();
    if (is_empty && errno != 0) return std::unexpected(system_error("cannot read " + shown(file)));
    auto password = read_from(input);
    if (!password) return fail(password.error().code, shown(file) + ": " + password.error().message);
    return password;
  }
  if (::isatty(STDIN_FILENO) == 0) return read_from(std::cin);
  const auto password = ask(fmt::format("Password for {}: ", shown(user)));
  if (!password) return password;
  const auto again = ask("Repeat the password: ");
  if (!again) return again;
  if (*again != *password)
    return fail(Errc::invalid_argument, "the passwords do not match. Nothing was changed");
  return password;
}

std::string make_password() {
  constexpr std::string_view kCharacters = "abcdefghijkmnpqrstuvwxyz23456789";
  static_assert(kCharacters.size() == 32);
  std::string password = random_bytes(24);
  for (char& c : password) c = kCharacters[static_cast<unsigned char>(c) % kCharacters.size()];
  return password;
}

}  // namespace esc::esctl
