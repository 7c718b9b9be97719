#include "esc/auth/user_group.h"

#include <gtest/gtest.h>

namespace esc::auth::test {
namespace {

TEST(UserGroup, a_list_of_principals_is_separated_by_semicolons) {
  using Names = std::vector<std::string>;
  EXPECT_EQ(parse_group_principals("").value(), Names());
  EXPECT_EQ(parse_group_principals("Group:ops; Group:CN=Site Admins,DC=example ;").value(),
            (Names{"ops", "CN=Site Admins,DC=example"}));
  for (const char* const wrong : {"ops", "User:ann", "Group:", "Group:*", "Group:a,Group:b", "Group:a\n"})
    EXPECT_FALSE(parse_group_principals(wrong).has_value()) << wrong;
}

}  // namespace
}  // namespace esc::auth::test
