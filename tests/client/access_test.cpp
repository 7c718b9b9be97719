#include "esc/client/access.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace esc::client {
namespace {

constexpr const char* kScram =
    "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required ";

Access read(const std::string& text) {
  auto access = parse_access(text);
  EXPECT_TRUE(access.has_value()) << text << ": " << access.error().message;
  return access ? *access : Access{};
}

SaslCredentials login_in(const std::string& text) {
  const Access access = read(text);
  EXPECT_TRUE(access.login.has_value()) << text;
  return access.login.value_or(SaslCredentials{});
}

std::string rejection(const std::string& text) {
  const auto access = parse_access(text);
  return access ? "none" : access.error().message;
}

bool refuses_with(const std::string& text, const std::string& words) {
  return rejection(text).find(words) != std::string::npos;
}

TEST(Access, is_plain_unless_the_file_says_more) {
  for (const char* text : {"", "# nothing\n", "security.protocol=PLAINTEXT\nacks=all\n"}) {
    const Access access = read(text);
    EXPECT_FALSE(access.tls || access.login) << text;
  }
}

TEST(Access, is_read_from_a_file_of_kafkas_tools) {
  const Access access =
      read("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n" + std::string(kScram) +
           "username=\"alice\" password=\"secret\";\nssl.truststore.type=PEM\n"
           "ssl.truststore.location=/etc/ca.pem\nbatch.size=1\n");
  EXPECT_TRUE(access.tls);
  EXPECT_TRUE(access.checks_host);
  EXPECT_EQ(access.ca_file, "/etc/ca.pem");
  ASSERT_TRUE(access.login.has_value());
  EXPECT_EQ(access.login->hash, auth::Hash::sha_512);
  EXPECT_EQ(access.login->user, "alice");
  EXPECT_EQ(access.login->password, "secret");
}

TEST(Access, is_read_from_a_file_of_librdkafka) {
  const Access access = read(
      "security.protocol = sasl_ssl\nsasl.mechanisms = PLAIN\nsasl.username = bob\n"
      "sasl.password = a\\b c\\\nssl.ca.location = /etc/ca.pem\n");
  EXPECT_TRUE(access.tls);
  EXPECT_EQ(access.ca_file, "/etc/ca.pem");
  ASSERT_TRUE(access.login.has_value());
  EXPECT_FALSE(access.login->hash.has_value());
  EXPECT_EQ(access.login->user, "bob");
  EXPECT_EQ(access.login->password, "a\\b c\\");
}

TEST(Access, is_read_as_people_write_properties) {
  const SaslCredentials login = login_in(
      "\xef\xbb\xbfsecurity.protocol : SASL_PLAINTEXT  \r\n"
      "! a comment\\\r\n"
      "   # another one\r\n"
      "\r\n"
      "sasl.mechanism SCRAM-SHA-256\r\n"
      "sasl.jaas.config = a.b.ScramLoginModule required \\\r\n"
      "    username=\"alice\" \\\r\n"
      "    password=\"caf\\u00e9 \\ud83d\\ude00 =:#\" ;");
  EXPECT_EQ(login.hash, auth::Hash::sha_256);
  EXPECT_EQ(login.user, "alice");
  EXPECT_EQ(login.password, "caf\xc3\xa9 \xf0\x9f\x98\x80 =:#");
}

TEST(Access, takes_quotes_and_backslashes_of_passwords_as_java_does) {
  const std::string head =
      "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n"
      "sasl.jaas.config=x.PlainLoginModule required username='a b' password=";
  EXPECT_EQ(login_in(head + R"("say \\"hi\\"";)").password, R"(say "hi")");
  EXPECT_EQ(login_in(head + R"("back\\\\slash";)").password, R"(back\slash)");
  EXPECT_EQ(login_in(head + R"("semi;colon=";)").password, "semi;colon=");
  EXPECT_EQ(login_in(head + "plain;").password, "plain");
  EXPECT_EQ(login_in(head + "plain;").user, "a b");
}

TEST(Access, takes_a_certificate_for_any_host_when_the_algorithm_is_empty) {
  EXPECT_FALSE(read("security.protocol=SSL\nssl.endpoint.identification.algorithm=\n").checks_host);
  EXPECT_FALSE(read("security.protocol=SSL\nssl.endpoint.identification.algorithm=none\n").checks_host);
  EXPECT_TRUE(read("security.protocol=SSL\nssl.endpoint.identification.algorithm=https\n").checks_host);
}

TEST(Access, puts_the_lines_of_certificates_back) {
  const std::string body(70, 'A');
  const Access access = read(
      "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates="
      "-----BEGIN CERTIFICATE----- \\\n  " +
      body + " \\\n  -----END CERTIFICATE-----\n");
  EXPECT_EQ(access.certificates, "-----BEGIN CERTIFICATE-----\n" + body.substr(0, 64) + "\n" +
                                     body.substr(64) + "\n-----END CERTIFICATE-----\n");
}

TEST(Access, says_what_to_write_instead) {
  const std::string login = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n";
  EXPECT_TRUE(refuses_with("security.protocol=TLS", "SASL_SSL"));
  EXPECT_TRUE(
      refuses_with("security.protocol=SSL\nssl.keystore.key=-----BEGIN PRIVATE KEY-----", "backslash"));
  const std::string oauth =
      "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=";
  EXPECT_TRUE(refuses_with(oauth, "file:/PATH"));
  EXPECT_TRUE(refuses_with(oauth + "https://id.example", "sasl.oauthbearer.client.secret"));
  EXPECT_TRUE(refuses_with(oauth + "file:/t\nsasl.oauthbearer.extensions=auth=x", "NAME=VALUE"));
  EXPECT_TRUE(refuses_with("security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=x",
                           "BEGIN CERTIFICATE"));
  EXPECT_TRUE(refuses_with("security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI", "SCRAM-SHA-512"));
  EXPECT_TRUE(refuses_with("security.protocol=SASL_SSL", "sasl.mechanism"));
  EXPECT_TRUE(refuses_with(login, "sasl.jaas.config"));
  EXPECT_TRUE(refuses_with(login + "sasl.jaas.config=com.sun.Krb5LoginModule required;", "ScramLoginModule"));
  EXPECT_TRUE(
      refuses_with(login + "sasl.jaas.config=x.PlainLoginModule required username=\"a\"", "semicolon"));
  EXPECT_TRUE(refuses_with("sasl.username=bob\nsasl.password=x", "security.protocol"));
}

TEST(Access, is_exposed_when_others_can_read_the_password) {
  const std::string path =
      std::filesystem::temp_directory_path() / ("access-" + std::to_string(::getpid()) + ".properties");
  const auto exposed = [&](const char* text, mode_t mode) {
    std::ofstream(path) << text;
    EXPECT_EQ(::chmod(path.c_str(), mode), 0);
    const auto file = read_access(path);
    EXPECT_TRUE(file.has_value()) << file.error().message;
    return file && file->is_exposed;
  };
  constexpr const char* kSecret =
      "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b\n";
  EXPECT_TRUE(exposed(kSecret, 0644));
  EXPECT_FALSE(exposed(kSecret, 0600));
  EXPECT_FALSE(exposed("security.protocol=SSL\n", 0644));
  EXPECT_TRUE(exposed("security.protocol=SSL\nssl.keystore.location=k\nssl.keystore.password=p\n", 0644));
  std::filesystem::remove(path);
  const auto missing = read_access(path);
  ASSERT_FALSE(missing.has_value());
  EXPECT_EQ(missing.error().code, Errc::not_found);
}

TEST(Access, names_the_conversion_for_utf16) {
  std::string saved = "\xff\xfe";
  for (const char c : std::string_view("security.protocol=SSL\r\n")) saved += {c, '\0'};
  const auto access = parse_access(saved);
  ASSERT_FALSE(access.has_value());
  EXPECT_TRUE(access.error().message.contains("iconv -f UTF-16 -t UTF-8"));
}

TEST(Access, returns_the_bootstrap_servers_on_request) {
  const auto access = parse_access("bootstrap.servers = SSL://a:1, [::1]:2 ,\n", BootstrapServers::use);
  ASSERT_TRUE(access.has_value());
  EXPECT_EQ(access->bootstrap, "a:1,[::1]:2");
  EXPECT_TRUE(access->notes.empty());
}

TEST(Access, reports_every_setting_that_it_does_not_use) {
  using Notes = std::vector<std::string>;
  EXPECT_EQ(read("bootstrap.servers=a:1\nsecurity.protocol=SSL\nssl.provider=k\nsasl.password=x\n").notes,
            (Notes{"bootstrap.servers is not used: pass the addresses with --bootstrap",
                   "these settings are not used: sasl.password, ssl.provider"}));
  EXPECT_EQ(read("ssl.ca.location=ca.pem\n").notes, Notes{"these settings are not used: ssl.ca.location"});
  for (const char* other :
       {"KafkaClient {\n password=\"hunter2\";\n};\n", "export SECURITY_PROTOCOL=SSL\n", "hunter2\n"}) {
    const Notes notes = read(other).notes;
    ASSERT_EQ(notes.size(), 1u) << other;
    EXPECT_TRUE(notes[0].contains("a different format") && !notes[0].contains("hunter2")) << notes[0];
  }
}

TEST(Access, names_quotes_that_become_part_of_a_value) {
  EXPECT_TRUE(refuses_with("security.protocol=\"SSL\"", "remove the quotes"));
  const std::string login =
      "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n" + std::string(kScram);
  EXPECT_TRUE(read(login + "username=\"a\" password=\"b\";").notes.empty());
  const Access curly = read(login + "username=\"a\" password=\u201cb\u201d;");
  ASSERT_EQ(curly.notes.size(), 1u);
  EXPECT_TRUE(curly.notes[0].contains("quotes"));
}

}  // namespace
}  // namespace esc::client
