#include "esc/auth/principal_rules.h"

#include <gtest/gtest.h>

namespace esc::auth {
namespace {

// Returns the principal name for a certificate with this subject.
std::string name_by(std::string_view rules, std::string_view subject) {
  const auto parsed = PrincipalRules::parse(rules);
  if (!parsed) return "refused: " + parsed.error().message;
  return parsed->name_of(subject).value_or("nobody");
}

TEST(PrincipalRules, are_those_of_kafkas_manual) {
  constexpr std::string_view kRules =
      "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,"
      "RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L,"
      "RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L,"
      "DEFAULT";
  EXPECT_EQ(name_by(kRules, "CN=serviceuser,OU=ServiceUsers,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
            "serviceuser");
  EXPECT_EQ(name_by(kRules, "CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
            "adminuser@admin");
  EXPECT_EQ(name_by(kRules, "O=Events,CN=Ann"), "ann");
  EXPECT_EQ(name_by(kRules, "O=Events"), "O=Events");
}

TEST(PrincipalRules, take_the_subject_as_it_is_where_there_are_none) {
  EXPECT_EQ(name_by("", "CN=ann,O=Events"), "CN=ann,O=Events");
  EXPECT_EQ(name_by(" , ", "CN=ann"), "CN=ann");
}

TEST(PrincipalRules, refuse_whom_none_fits_as_a_whole) {
  EXPECT_EQ(name_by("RULE:CN=ann/ann/", "CN=ann"), "ann");
  EXPECT_EQ(name_by("RULE:CN=ann/ann/", "CN=anna"), "nobody");
  EXPECT_EQ(name_by("RULE:CN=ann/ann/", "O=x,CN=ann"), "nobody");
}

TEST(PrincipalRules, fill_in_groups) {
  EXPECT_EQ(name_by("RULE:CN=(.)(.)(.*)/$2$1-$3-$0/U", "CN=abc"), "BA-C-CN=ABC");
  EXPECT_EQ(name_by("RULE:CN=(.*)/$1@$4/", "CN=abc"), "abc@$4") << "there is no such group";
  EXPECT_EQ(name_by("RULE:CN=(.*)/$12/", "CN=abc"), "abc2");
  EXPECT_EQ(name_by("RULE:CN=(.*)/\\$1\\/$/", "CN=abc"), "$1/$");
  EXPECT_EQ(name_by("RULE:CN=a(b)?(.*)/$1$2/", "CN=ac"), "c");
}

TEST(PrincipalRules, may_have_commas_and_slashes_inside) {
  EXPECT_EQ(name_by("RULE:CN=([^,\\/]*),O=a\\/b/$1/ , DEFAULT", "CN=ann,O=a/b"), "ann");
}

TEST(PrincipalRules, that_are_wrong_are_named) {
  for (const std::string_view wrong : {"RULE:CN=(.*)", "RULE:CN=(.*)/$1", "RULE:(/x/", "CN=(.*)/$1/",
                                       "DEFAULTS", "RULE:a/b/LU", "RULE:(?=a)/b/"}) {
    SCOPED_TRACE(wrong);
    EXPECT_TRUE(name_by(wrong, "CN=ann").starts_with("refused: "));
  }
}

}  // namespace
}  // namespace esc::auth
