// User groups. An ACL for Group:NAME applies to every member, and a user group can have the administrator
// role. Membership comes from a claim in the client's token, or from the user's record in the catalog (the
// cluster metadata).
//
// Threading: no shared state.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"

namespace esc::auth {

inline constexpr std::string_view kGroupPrefix = "Group:";
inline constexpr std::size_t kGroupsOfUserMax = 100;
inline constexpr std::size_t kGroupsOfTokenMax = 1000;
inline constexpr std::size_t kGroupBytesOfTokenMax = 16 * 1024;  // limit on the result of encode_names()

// Fails if the name is not valid for a user group.
[[nodiscard]] Status check_group_name(std::string_view name);
// Returns "Group:NAME" for each name.
[[nodiscard]] std::vector<std::string> group_principals(const std::vector<std::string>& names);
// Parses a list such as "Group:a;Group:b" and returns the user group names. The separator is a semicolon, as
// in Kafka's super.users, because LDAP names contain commas.
[[nodiscard]] Result<std::vector<std::string>> parse_group_principals(std::string_view text);

// Encodes names as one base64 string, for a SCRAM extension or a cookie. The names must not contain line
// feeds.
[[nodiscard]] std::string encode_names(const std::vector<std::string>& names);
[[nodiscard]] std::optional<std::vector<std::string>> decode_names(std::string_view text);

}  // namespace esc::auth
