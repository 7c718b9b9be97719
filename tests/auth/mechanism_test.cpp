#include "esc/auth/mechanism.h"

#include <gtest/gtest.h>

namespace esc::auth {
namespace {

TEST(MechanismSet, is_parsed_from_names) {
  using Names = std::vector<std::string_view>;
  EXPECT_EQ(MechanismSet::parse("")->names().size(), kMechanismNames.size());
  EXPECT_EQ(MechanismSet::parse("None")->names(), Names());
  EXPECT_EQ(MechanismSet::parse("plain, SCRAM-SHA-512")->names(), (Names{"SCRAM-SHA-512", "PLAIN"}));
  for (const std::string_view text : {"GSSAPI", "PLAIN,", ",", " ", "none,PLAIN"})
    EXPECT_FALSE(MechanismSet::parse(text)) << text;
}

}  // namespace
}  // namespace esc::auth
