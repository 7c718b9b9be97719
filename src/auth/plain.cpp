#include "esc/auth/plain.h"

#include "esc/auth/credential.h"

namespace esc::auth {
namespace {

constexpr std::size_t kPlainBytesMax = 4096;

}  // namespace

Result<Plain> parse_plain(std::string_view message) {
  if (message.size() > kPlainBytesMax) return fail(Errc::corruption, "the message is too long for PLAIN");
  const std::size_t first = message.find('\0');
  const std::size_t second = first == std::string_view::npos ? first : message.find('\0', first + 1);
  if (second == std::string_view::npos || message.find('\0', second + 1) != std::string_view::npos)
    return fail(Errc::corruption, "malformed PLAIN message");
  Plain plain{.acts_for = std::string(message.substr(0, first)),
              .user = std::string(message.substr(first + 1, second - first - 1)),
              .password = std::string(message.substr(second + 1))};
  if (plain.user.empty() || plain.password.empty())
    return fail(Errc::corruption, "the client sent no user or no password");
  if (plain.user.size() > kNameBytesMax || plain.acts_for.size() > kNameBytesMax)
    return fail(Errc::corruption, "the user's name is too long");
  return plain;
}

}  // namespace esc::auth
