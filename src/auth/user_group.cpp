#include "esc/auth/user_group.h"

#include <ranges>

#include "crypto.h"
#include "esc/auth/credential.h"
#include "esc/base/text.h"

namespace esc::auth {

Status check_group_name(std::string_view name) {
  if (name.empty() || name.size() > kNameBytesMax || !is_text(name))
    return fail(Errc::invalid_argument,
                "the name of a user group must be 1 to 255 bytes of UTF-8 without control characters");
  if (name == "*")
    return fail(Errc::invalid_argument, "a user group cannot be named *; User:* means all users");
  return {};
}

std::vector<std::string> group_principals(const std::vector<std::string>& names) {
  std::vector<std::string> principals;
  principals.reserve(names.size());
  for (const std::string& name : names) principals.push_back(std::string(kGroupPrefix) + name);
  return principals;
}

Result<std::vector<std::string>> parse_group_principals(std::string_view text) {
  std::vector<std::string> names;
  for (const auto part : std::views::split(text, ';')) {
    std::string_view principal(part.begin(), part.end());
    while (principal.starts_with(' ')) principal.remove_prefix(1);
    while (principal.ends_with(' ')) principal.remove_suffix(1);
    if (principal.empty()) continue;
    if (!principal.starts_with(kGroupPrefix))
      return fail(Errc::invalid_argument, shown(principal) + " does not have the form Group:NAME");
    const std::string_view name = principal.substr(kGroupPrefix.size());
    if (name.contains(",Group:") || name.contains(", Group:"))
      return fail(Errc::invalid_argument, "separate the groups with semicolons, not with commas");
    if (const Status status = check_group_name(name); !status) return std::unexpected(status.error());
    names.emplace_back(name);
  }
  return names;
}

std::string encode_names(const std::vector<std::string>& names) {
  std::string lines;
  for (const std::string& name : names) lines.append(lines.empty() ? "" : "\n").append(name);
  return to_base64(lines);
}

std::optional<std::vector<std::string>> decode_names(std::string_view text) {
  const std::optional<std::string> lines = from_base64(text);
  if (!lines) return std::nullopt;
  std::vector<std::string> names;
  for (const auto line : std::views::split(*lines, '\n')) names.emplace_back(line.begin(), line.end());
  return names;
}

}  // namespace esc::auth
