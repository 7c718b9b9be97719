#include "../../src/app/data_directory.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

namespace esc::app {
namespace {

class DataDirectoryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "esc-data-XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  [[nodiscard]] Config single() const {
    Config config;
    config.data_dir = config.wal_dir = directory_ + "/data";
    return config;
  }
  [[nodiscard]] Config member(std::uint32_t id, const std::string& cluster = "prod") const {
    Config config = single();
    config.node.id = NodeId(id);
    config.cluster.id = cluster;
    config.cluster.nodes = *parse_cluster_nodes("1=a:1/a:2,2=b:1/b:2,3=c:1/c:2");
    return config;
  }
  // The message of the refusal; empty when the directory opens.
  static std::string rejection(const Config& config) {
    const auto opened = DataDirectory::open(config, 3);
    return opened ? std::string() : opened.error().message;
  }
  [[nodiscard]] std::string path() const { return directory_ + "/data/node.toml"; }
  [[nodiscard]] std::string identity() const {
    std::ifstream file(path());
    return {std::istreambuf_iterator<char>(file), {}};
  }
  void write_identity_text(const std::string& text) const { std::ofstream(path()) << text; }
  void make_groups(std::uint32_t groups) const {
    for (std::uint32_t id = 0; id < groups; ++id)
      std::filesystem::create_directories(directory_ + "/data/group-" + std::to_string(id));
  }
  std::string directory_;
};

TEST_F(DataDirectoryTest, the_next_start_knows_whether_clients_need_rights) {
  for (const bool hold : {false, true, true, false}) {
    {
      const auto directory = DataDirectory::open(single(), 3);
      ASSERT_TRUE(directory) << directory.error().message;
      directory->save_authorization_state(hold);
    }
    const auto again = DataDirectory::open(single(), 3);
    ASSERT_TRUE(again) << again.error().message;
    EXPECT_EQ(again->authorization_was_enforced(), hold);
  }
}

TEST_F(DataDirectoryTest, a_socket_that_a_killed_process_has_left_is_no_obstacle) {
  Config config = single();
  ASSERT_EQ(rejection(config), "");
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  own_socket(config).copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ::close(fd);
  EXPECT_TRUE(std::filesystem::is_socket(directory_ + "/data/admin.sock"));
  EXPECT_EQ(rejection(config), "");
  config.data_dir = "data";
  EXPECT_EQ(own_socket(config), std::filesystem::current_path() / "data/admin.sock");
}

TEST_F(DataDirectoryTest, remembers_cluster_node_and_groups) {
  {
    const auto first = DataDirectory::open(member(2), 3);
    ASSERT_TRUE(first.has_value()) << first.error().message;
    EXPECT_EQ(first->identity().cluster_id, "prod");
    EXPECT_EQ(first->identity().groups, 3u);
  }
  const auto again = DataDirectory::open(member(2), 7);
  ASSERT_TRUE(again.has_value()) << again.error().message;
  EXPECT_EQ(again->identity().groups, 3u);
}

TEST_F(DataDirectoryTest, says_whether_anything_was_there) {
  for (const bool is_first : {true, false}) {
    const auto opened = DataDirectory::open(single(), 1);
    ASSERT_TRUE(opened.has_value());
    EXPECT_EQ(opened->is_new(), is_first);
  }
}

TEST_F(DataDirectoryTest, no_cluster_starts_where_there_should_be_data) {
  Config named = single();
  named.node.cluster_id = "earlier";
  EXPECT_NE(rejection(named).find("node.cluster_id expects"), std::string::npos);
  Config with_wal = single();
  with_wal.wal_dir = directory_ + "/wal";
  std::filesystem::create_directories(directory_ + "/wal/group-0");
  EXPECT_NE(rejection(with_wal).find("but wal_dir"), std::string::npos);
  std::filesystem::create_directories(directory_ + "/data/var/lib/escd");
  std::ofstream(directory_ + "/data/var/lib/escd/node.toml") << "version = 1\n";
  for (const Config& config : {single(), member(1)})
    EXPECT_NE(rejection(config).find("/data/var/lib/escd does"), std::string::npos);
  EXPECT_FALSE(std::filesystem::exists(path()));
}

TEST_F(DataDirectoryTest, a_single_node_that_has_served_does_not_start_without_its_raft_groups) {
  DataDirectory::open(single(), 1)->write_port(9092);
  EXPECT_NE(rejection(single()).find("group-0 is missing"), std::string::npos);
}

TEST_F(DataDirectoryTest, one_process_at_a_time) {
  const auto first = DataDirectory::open(single(), 1);
  ASSERT_TRUE(first.has_value());
  EXPECT_NE(rejection(single()).find("in use by another escd"), std::string::npos);
}

TEST_F(DataDirectoryTest, a_wrong_id_can_be_corrected_as_long_as_nothing_is_stored) {
  EXPECT_EQ(rejection(member(1)), "");
  EXPECT_EQ(rejection(member(2)), "");
  EXPECT_NE(identity().find("node_id = 2"), std::string::npos) << identity();
  make_groups(3);
  EXPECT_NE(rejection(member(1)).find("belongs to node 2"), std::string::npos);
}

TEST_F(DataDirectoryTest, the_directory_of_another_node_or_cluster_is_refused) {
  EXPECT_EQ(rejection(member(2)), "");
  make_groups(3);
  EXPECT_NE(rejection(member(3)).find("belongs to node 2, but the configuration has node.id = 3"),
            std::string::npos);
  EXPECT_NE(rejection(member(2, "test"))
                .find("belongs to cluster prod, but the configuration has cluster.id = test"),
            std::string::npos);
}

// Alone it would commit what needs a majority.
TEST_F(DataDirectoryTest, a_member_of_a_cluster_never_runs_alone) {
  EXPECT_EQ(rejection(member(1)), "");
  EXPECT_NE(rejection(single()).find("but the configuration has no [cluster]"), std::string::npos);
}

TEST_F(DataDirectoryTest, a_single_nodes_directory_becomes_a_clusters_when_that_has_its_id) {
  Config alone = single();
  std::filesystem::create_directories(alone.data_dir);
  write_identity_text("version = 1\ncluster_id = \"mine\"\nnode_id = 1\ngroups = 3\nmode = \"single\"\n");
  alone.node.cluster_id = "mine";
  EXPECT_EQ(rejection(alone), "");
  EXPECT_NE(rejection(member(1)).find("belongs to a single node"), std::string::npos);
  EXPECT_NE(rejection(member(1)).find("cluster.id = \"mine\""), std::string::npos) << rejection(member(1));
  Config joining = member(1, "mine");
  joining.cluster.join = true;
  EXPECT_NE(rejection(joining).find("remove the key here"), std::string::npos) << rejection(joining);
  EXPECT_NE(rejection(member(2, "mine")).find("belongs to node 1"), std::string::npos);
  EXPECT_EQ(rejection(alone), "") << "a refusal changes nothing";
  {
    const auto grown = DataDirectory::open(member(1, "mine"), 3);
    ASSERT_TRUE(grown.has_value()) << grown.error().message;
    EXPECT_TRUE(grown->identity().began_alone);
    EXPECT_EQ(grown->identity().groups, 3u);
  }
  EXPECT_TRUE(DataDirectory::open(member(1, "mine"), 3)->identity().began_alone) << "also later";
  EXPECT_NE(rejection(alone).find("but the configuration has no [cluster]"), std::string::npos)
      << "there is no way back";
}

TEST_F(DataDirectoryTest, a_cluster_of_several_did_not_begin_alone) {
  EXPECT_FALSE(DataDirectory::open(member(1), 3)->identity().began_alone);
  EXPECT_FALSE(DataDirectory::open(member(1), 3)->identity().began_alone) << "also later";
}

TEST_F(DataDirectoryTest, the_configuration_does_not_change_the_number_of_groups) {
  EXPECT_EQ(rejection(member(1)), "");
  Config more = member(1);
  more.groups = 4;
  EXPECT_NE(rejection(more).find("raft_groups = 4, but the data directory has 3"), std::string::npos);
}

TEST_F(DataDirectoryTest, a_new_node_takes_the_number_of_groups_that_its_cluster_has) {
  {
    auto directory = DataDirectory::open(member(1), 3);
    ASSERT_TRUE(directory->set_groups(member(1), 5, 0).has_value());
  }
  EXPECT_EQ(DataDirectory::open(member(1), 3)->identity().groups, 5u);
}

TEST_F(DataDirectoryTest, a_cluster_that_got_more_groups_takes_the_configuration_that_it_began_with) {
  Config config = member(1);
  config.groups = 3;
  {
    auto directory = DataDirectory::open(config, 3);
    ASSERT_TRUE(directory->set_groups(config, 5, 2).has_value());
  }
  for (const std::uint32_t groups : {0, 3, 5}) {
    config.groups = groups;
    const auto directory = DataDirectory::open(config, 3);
    ASSERT_TRUE(directory.has_value()) << directory.error().message;
    EXPECT_EQ(directory->identity().groups, 5u);
    EXPECT_EQ(directory->identity().later_groups, 2u);
  }
  config.groups = 4;
  EXPECT_NE(rejection(config).find("raft_groups = 4, but the data directory has 5"), std::string::npos);
}

TEST_F(DataDirectoryTest, a_flipped_bit_of_the_identity_is_found) {
  EXPECT_EQ(rejection(member(1)), "");
  const std::string whole = identity();
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string flipped = whole;
    flipped[i] = static_cast<char>(flipped[i] ^ 1);
    write_identity_text(flipped);
    const auto opened = DataDirectory::open(member(1), 7);
    if (opened) {
      EXPECT_EQ(opened->identity().groups, 3u) << flipped;
      EXPECT_EQ(opened->identity().cluster_id, "prod") << flipped;
      EXPECT_FALSE(opened->identity().began_alone) << flipped;
    } else {
      EXPECT_NE(opened.error().message.find("node.toml is damaged"), std::string::npos)
          << opened.error().message;
    }
  }
}

TEST_F(DataDirectoryTest, a_node_alone_misses_the_directory_of_a_group) {
  Config alone = single();
  alone.groups = 3;
  EXPECT_EQ(rejection(alone), "");
  make_groups(1);
  EXPECT_EQ(rejection(alone), "") << "its first start was cut short";
  make_groups(3);
  std::ofstream(directory_ + "/data/group-0/checkpoint") << "x";
  EXPECT_EQ(rejection(alone), "");
  std::filesystem::remove(directory_ + "/data/group-1");
  EXPECT_NE(rejection(alone).find("group-1 is missing"), std::string::npos) << rejection(alone);
}

constexpr const char* kOfRelease010 =
    "# Written by escd when this directory was created. Do not edit.\nversion = 1\ncluster_id = \"prod\"\n"
    "node_id = 1\ngroups = 4\nmode = \"cluster\"\n";

TEST_F(DataDirectoryTest, an_identity_without_a_checksum_opens_and_gets_one) {
  make_groups(4);
  write_identity_text(kOfRelease010);
  EXPECT_EQ(DataDirectory::open(member(1), 3)->identity().groups, 4u);
  EXPECT_TRUE(identity().starts_with(kOfRelease010)) << "release 0.1.0 reads it, too: " << identity();
  EXPECT_NE(identity().find("checksum"), std::string::npos);
}

TEST_F(DataDirectoryTest, an_identity_without_a_checksum_has_to_fit_the_groups_beside_it) {
  for (const std::uint32_t groups : {3U, 5U}) {
    make_groups(groups);
    write_identity_text(kOfRelease010);
    EXPECT_NE(rejection(member(1)).find("has groups = 4, but the number of Raft group directories is " +
                                        std::to_string(groups) + ":"),
              std::string::npos)
        << rejection(member(1));
  }
}

TEST_F(DataDirectoryTest, a_lost_identity_is_written_again_where_the_configuration_has_the_cluster) {
  EXPECT_EQ(rejection(member(1)), "");
  make_groups(5);
  std::filesystem::remove(path());
  EXPECT_NE(rejection(single()).find("node.toml is missing"), std::string::npos) << rejection(single());
  EXPECT_EQ(DataDirectory::open(member(1), 3)->identity().groups, 5u);
}

}  // namespace
}  // namespace esc::app
