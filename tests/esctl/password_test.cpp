#include "password.h"

#include <gtest/gtest.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace esc::esctl {
namespace {

std::string password_of(std::string_view text) {
  const auto password = password_in(text);
  return password ? *password : "refused";
}

TEST(Password, is_one_line_without_its_end) {
  EXPECT_EQ(password_of("secret\n"), "secret");
  EXPECT_EQ(password_of("secret\r\n"), "secret");
  EXPECT_EQ(password_of("secret"), "secret");
  EXPECT_EQ(password_of("\r\nsecret\r\n \r\n\r\n"), "secret");
  EXPECT_EQ(password_of("\xef\xbb\xbfsecret\r\n"), "secret");
  EXPECT_EQ(password_of(std::string("\xff\xfeo\0k\0\r\0\n\0", 10)), "refused");
  EXPECT_EQ(password_of(" two words \"'\\ \n"), " two words \"'\\ ");
  EXPECT_EQ(password_of("caf\xc3\xa9\n"), "caf\xc3\xa9");
}

TEST(Password, is_something_that_clients_can_send) {
  for (const std::string text : {"", "\n", "two\nlines\n", "\xff", "a\tb"})
    EXPECT_EQ(password_of(text), "refused");
  EXPECT_EQ(password_of(std::string("a\0b", 3)), "refused");
  EXPECT_EQ(password_of(std::string(1024, 'x')), std::string(1024, 'x'));
  EXPECT_EQ(password_of(std::string(1025, 'x')), "refused");
}

TEST(Password, is_read_from_a_file) {
  const std::string path =
      std::filesystem::temp_directory_path() / ("password-" + std::to_string(::getpid()) + ".txt");
  std::ofstream(path) << "from a file\n";
  const auto password = read_password(path, "alice");
  ASSERT_TRUE(password.has_value()) << password.error().message;
  EXPECT_EQ(*password, "from a file");
  std::filesystem::remove(path);
  const auto missing = read_password(path, "alice");
  ASSERT_FALSE(missing.has_value());
  EXPECT_EQ(missing.error().code, Errc::not_found);
}

TEST(Password, is_another_one_each_time_it_is_made) {
  const std::string password = make_password();
  EXPECT_EQ(password.size(), 24U);
  EXPECT_EQ(password_of(password), password);
  EXPECT_NE(make_password(), password);
}

}  // namespace
}  // namespace esc::esctl
