#include "secure_folder.h"

#include <gtest/gtest.h>

#include <sys/stat.h>

#include <filesystem>

namespace esc::esctl {
namespace {

class Folder : public ::testing::Test {
 protected:
  Folder() { std::filesystem::remove_all(path); }
  ~Folder() override { std::filesystem::remove_all(path); }
  [[nodiscard]] mode_t mode_of(const std::string& name) const {
    struct stat status{};
    EXPECT_EQ(::stat((path + "/" + name).c_str(), &status), 0);
    return status.st_mode & 0777;
  }
  const std::string path = ::testing::TempDir() + "secure_folder";
};

TEST_F(Folder, is_for_its_owner_only) {
  const auto folder = SecureFolder::open(path);
  ASSERT_TRUE(folder) << folder.error().message;
  EXPECT_TRUE(folder->add("node-1/key.pem", "secret"));
  EXPECT_TRUE(folder->replace("clients.md", "text"));
  EXPECT_EQ(mode_of(""), 0700u);
  EXPECT_EQ(mode_of("node-1"), 0700u);
  EXPECT_EQ(mode_of("node-1/key.pem"), 0600u);
  EXPECT_EQ(mode_of("clients.md"), 0600u);
}

TEST_F(Folder, is_refused_where_others_may_write) {
  ASSERT_TRUE(SecureFolder::open(path));
  EXPECT_TRUE(SecureFolder::open(path)) << "the next run uses it";
  std::filesystem::permissions(path, std::filesystem::perms::all);
  const auto folder = SecureFolder::open(path);
  ASSERT_FALSE(folder);
  EXPECT_NE(folder.error().message.find("writable by other users"), std::string::npos)
      << folder.error().message;
}

TEST_F(Folder, never_writes_over_a_key) {
  const auto folder = SecureFolder::open(path);
  ASSERT_TRUE(folder);
  EXPECT_TRUE(folder->add("ca-key.pem", "first"));
  const Status again = SecureFolder::open(path)->add("ca-key.pem", "second");
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code, Errc::already_exists);
  EXPECT_EQ(*folder->read("ca-key.pem"), "first");
}

TEST_F(Folder, takes_new_texts_where_that_is_meant) {
  const auto folder = SecureFolder::open(path);
  ASSERT_TRUE(folder);
  EXPECT_FALSE(folder->has("nodes"));
  EXPECT_FALSE(folder->read("nodes"));
  for (const std::string text : {"first", "second"}) {
    EXPECT_TRUE(folder->replace("nodes", text));
    EXPECT_EQ(*folder->read("nodes"), text);
  }
  folder->remove("nodes");
  EXPECT_FALSE(folder->has("nodes"));
}

}  // namespace
}  // namespace esc::esctl
