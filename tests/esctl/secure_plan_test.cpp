#include "secure_plan.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "esc/client/access.h"

namespace esc::esctl {
namespace {

const SecurePlan kCluster = {
    {.id = 1, .open = "10.0.0.1:9092", .secure = "10.0.0.1:9093", .hosts = {"10.0.0.1"}},
    {.id = 2,
     .open = "10.0.0.2:9092",
     .secure = "events-2.example.net:9193",
     .hosts = {"events-2.example.net", "10.0.0.2"}}};

TEST(SecurePlan, is_the_same_when_it_is_read_again) {
  EXPECT_EQ(parse_plan(print_plan(kCluster)), kCluster);
  for (const std::string_view wrong : {"", "hello", "1 a:1 a:2", "0 a:1 a:2 a", "2 a:1 a:2 a\n1 b:1 b:2 b"}) {
    SCOPED_TRACE(wrong);
    EXPECT_FALSE(parse_plan(wrong));
  }
}

TEST(SecurePlan, tells_each_node_where_all_of_them_are) {
  EXPECT_EQ(node_settings(kCluster, kCluster[1]), R"(
[[kafka.listeners]]
name = "secure"
listen = "0.0.0.0:9193"
advertise = { 1 = "10.0.0.1:9093", 2 = "events-2.example.net:9193" }
tls = true
require_authentication = true
)");
}

// Runs the generated commands on a node's configuration. It skips the restart, and the first commands, which
// need the user escd.
class Typed : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "esc-typed-XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
    std::filesystem::create_directory(folder());
    write(folder() + "/escd.toml", node_settings(kCluster, kCluster[0]));
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  static void write(const std::string& path, const std::string& text) { std::ofstream(path) << text; }
  [[nodiscard]] std::string folder() const { return directory_ + "/Ann's own keys"; }
  [[nodiscard]] std::string file() const { return directory_ + "/escd.toml"; }
  void type(std::string command) const {
    const std::string there = "/etc/escd/escd.toml";
    for (std::size_t at = command.find(there); at != std::string::npos; at = command.find(there))
      command.replace(at, there.size(), file());
    write(directory_ + "/typed", "sudo() { \"$@\"; }\n" + command + "\n");
    EXPECT_EQ(std::system(("bash " + directory_ + "/typed").c_str()), 0) << command;
  }
  void type_all(const std::vector<std::string>& commands) const {
    for (const std::string& command : commands) {
      if (!command.contains("install") && !command.contains("systemctl")) type(command);
    }
  }
  void open_and_close() const {
    type_all(commands_to_open(folder(), true, false));
    type_all(commands_to_close(true));
  }
  // Lines of the settings that have something.
  [[nodiscard]] std::vector<std::string> lines() const {
    std::vector<std::string> found;
    std::ifstream settings(file());
    for (std::string line; std::getline(settings, line);) {
      if (!line.empty()) found.push_back(line);
    }
    return found;
  }

  std::string directory_;
};

TEST_F(Typed, commands_fill_tables_that_are_there_and_may_be_repeated) {
  write(file(),
        "[kafka]\ntls = false\nlogin = false\n[tls]\nkey_file = \"/own.pem\"\nclient_ca_file = \"/ca.pem\"\n"
        "[peer]\ntls = \"off\"\n[admin]\ntls = false");
  for (int turn = 0; turn < 2; ++turn) {
    open_and_close();
    const std::vector<std::string> wanted = {"[kafka]",
                                             "tls = true",
                                             "require_authentication = true",
                                             "[tls]",
                                             "certificate_file = \"/etc/escd/certificate.pem\"",
                                             "key_file = \"/etc/escd/key.pem\"",
                                             "client_ca_file = \"/ca.pem\"",
                                             "[peer]",
                                             "tls = \"require\"",
                                             "[admin]",
                                             "tls = true",
                                             "[[kafka.listeners]]",
                                             "name = \"secure\"",
                                             "listen = \"0.0.0.0:9093\"",
                                             advertise_line(kCluster),
                                             "tls = true",
                                             "require_authentication = true"};
    EXPECT_EQ(lines(), wanted);
  }
}

TEST_F(Typed, commands_make_the_tables_that_are_missing) {
  write(file(), "profile = \"latency\"\n");
  open_and_close();
  const std::vector<std::string> made = lines();
  ASSERT_EQ(made.size(), 17U);
  EXPECT_EQ(std::vector(made.begin(), made.begin() + 9),
            (std::vector<std::string>{"profile = \"latency\"", "[kafka]", "tls = true",
                                      "require_authentication = true", "[tls]",
                                      "certificate_file = \"/etc/escd/certificate.pem\"",
                                      "key_file = \"/etc/escd/key.pem\"", "[peer]", "tls = \"require\""}));
  EXPECT_EQ(std::vector(made.end() - 2, made.end()), (std::vector<std::string>{"[admin]", "tls = true"}));
}

TEST_F(Typed, commands_replace_the_authentication_key_under_either_name) {
  const std::string listener = "[[kafka.listeners]]\nrequire_authentication = false\n";
  for (const std::string kafka : {"[kafka]\nlogin = false\n", "[kafka]\nrequire_authentication = false\n"}) {
    write(file(), kafka + listener);
    type_all(commands_to_close(false));
    EXPECT_EQ(lines(), (std::vector<std::string>{"[kafka]", "tls = true", "require_authentication = true",
                                                 "[[kafka.listeners]]", "require_authentication = false",
                                                 "[admin]", "tls = true"}));
  }
}

TEST_F(Typed, commands_close_a_new_node_in_one_step) {
  write(file(), "[kafka]\n[admin]\n[peer]\ntls = \"require\"\n");
  open_and_close();
  const std::vector<std::string> in_two_steps = lines();
  write(file(), "[kafka]\n[admin]\n[peer]\ntls = \"require\"\n");
  type_all(commands_to_open(folder(), true, true));
  EXPECT_EQ(lines(), in_two_steps);
}

TEST_F(Typed, commands_add_new_nodes_only_to_the_secure_listener) {
  const std::string other = "advertise = { 1 = \"a:1\" }";
  write(file(), "[[kafka.listeners]]\nname = \"other\"\n" + other + node_settings(kCluster, kCluster[0]));
  const SecurePlan changed = {kCluster[0], {.id = 12, .open = "", .secure = "[fd00::c]:9093", .hosts = {}}};
  for (int turn = 0; turn < 2; ++turn) {
    type_all(commands_to_advertise(changed));
    EXPECT_EQ(lines()[2], other);
    EXPECT_EQ(
        lines()[6],
        R"(advertise = { 1 = "10.0.0.1:9093", 2 = "events-2.example.net:9193", 12 = "[fd00::c]:9093" })");
  }
}

TEST(NodeSecurity, names_each_plaintext_port) {
  NodeSecurity node;
  node.take("cluster.nodes", R"([{ id = 1, peer = "10.0.0.1:9192", kafka = "10.0.0.1:9092" }])");
  node.take("kafka.login", "true");
  node.take("peer.tls", "prefer");
  node.take("admin.listen", "127.0.0.1:9644");
  node.take(
      "kafka.listeners",
      R"([{ name = "old", listen = "0.0.0.0:9094", advertise = { 1 = "a:1", 2 = "b:1" }, tls = false, )"
      R"(login = true }, { name = "secure", listen = "0.0.0.0:9093", advertise = { 1 = "a:2", 12 = "c:2" }, )"
      R"(tls = true, login = true }])");
  const PlaintextPort old{"kafka.listeners.old", "0.0.0.0:9094"};
  EXPECT_EQ(node.plaintext_ports(kCluster[0]),
            (std::vector<PlaintextPort>{
                {"kafka.listen", "10.0.0.1:9092"}, {"peer", ""}, {"admin.listen", "127.0.0.1:9644"}, old}));
  EXPECT_TRUE(node.advertises(kCluster[0]));
  EXPECT_FALSE(node.advertises(kCluster[1]));
  node.take("kafka.tls", "true");
  node.take("admin.tls", "true");
  EXPECT_FALSE(node.is_locked_down());
  node.take("peer.tls", "require");
  EXPECT_TRUE(node.is_locked_down());
  EXPECT_EQ(node.plaintext_ports(kCluster[0]), std::vector{old});
}

TEST(SecurePlan, of_a_single_node_has_no_links) {
  const SecurePlan alone = {{.id = 1, .open = "[::1]:9092", .secure = "[::1]:9093", .hosts = {"::1"}}};
  const std::string settings = node_settings(alone, alone[0]);
  EXPECT_NE(settings.find("listen = \"[::]:9093\"\nadvertise = { 1 = \"[::1]:9093\" }\n"), std::string::npos)
      << settings;
  for (const std::string& command : commands_to_open("node-1", false, true))
    EXPECT_EQ(command.find("peer"), std::string::npos) << command;
  EXPECT_EQ(host_of(alone[0].secure), "::1");
  EXPECT_EQ(folder_of(alone[0]), "node-1");
}

TEST(SecurePlan, brings_a_login_that_esctl_understands) {
  const std::string ca = "-----BEGIN CERTIFICATE-----\nMIIB+/a=\n-----END CERTIFICATE-----\n";
  const auto access = client::parse_access(admin_properties("admin", "secret", ca));
  ASSERT_TRUE(access) << access.error().message;
  EXPECT_TRUE(access->tls);
  EXPECT_EQ(access->certificates, ca);
  ASSERT_TRUE(access->login);
  EXPECT_EQ(access->login->user, "admin");
  EXPECT_EQ(access->login->password, "secret");
}

TEST(SecurePlan, changes_the_cas_of_a_login_and_nothing_else) {
  const std::string old_ca = "-----BEGIN CERTIFICATE-----\nold=\n-----END CERTIFICATE-----\n";
  const std::string new_ca = "-----BEGIN CERTIFICATE-----\nnew=\n-----END CERTIFICATE-----\n";
  const auto access =
      client::parse_access(with_cas(admin_properties("admin", "secret", old_ca), old_ca + new_ca));
  ASSERT_TRUE(access) << access.error().message;
  EXPECT_EQ(access->certificates, old_ca + new_ca);
  EXPECT_EQ(access->login->password, "secret");
  EXPECT_EQ(with_cas(admin_properties("admin", "secret", old_ca), new_ca),
            admin_properties("admin", "secret", new_ca));
  EXPECT_EQ(certificates_in("The old one:\n" + old_ca + "\n" + new_ca), (std::vector{old_ca, new_ca}));
  EXPECT_TRUE(certificates_in("-----BEGIN CERTIFICATE-----\nhalf").empty());
}

TEST(SecurePlan, names_the_nodes_to_clients) {
  const std::string page = client_settings(kCluster);
  EXPECT_EQ(page.find("BOOTSTRAP"), std::string::npos);
  EXPECT_NE(page.find("bootstrap.servers=10.0.0.1:9093,events-2.example.net:9193\n"), std::string::npos);
}

}  // namespace
}  // namespace esc::esctl
