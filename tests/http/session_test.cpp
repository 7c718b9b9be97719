#include "../../src/http/auth/session.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "esc/base/base64.h"

namespace esc::http {
namespace {

const AuthenticatedUser kAnn{.user = "Ann; the 1st.", .mark = "mark", .until = 1'800'000'000'000};

ops::HttpRequest page_request_with(const std::string& field, const std::string& value) {
  return {.method = "GET", .target = "/", .fields = {{field, value}}, .body = {}};
}

TEST(Session, tells_the_user_and_cannot_be_changed) {
  const Sessions sessions("key", "orders", false);
  const std::string sealed = sessions.seal(kAnn);
  auto read = Sessions::read(sealed);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->user, kAnn.user);
  EXPECT_EQ(read->until, kAnn.until);
  read->mark = kAnn.mark;
  EXPECT_TRUE(sessions.is_genuine(sealed, *read));
  for (std::size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = changed[i] == '1' ? '2' : '1';
    auto other = Sessions::read(changed);
    if (other) other->mark = kAnn.mark;
    EXPECT_FALSE(other && sessions.is_genuine(changed, *other)) << changed;
  }
}

TEST(Session, needs_the_key_and_the_mark) {
  const std::string sealed = Sessions("key", "orders", false).seal(kAnn);
  EXPECT_FALSE(Sessions("other", "orders", false).is_genuine(sealed, kAnn));
  AuthenticatedUser later = kAnn;
  later.mark = "new";
  EXPECT_FALSE(Sessions("key", "orders", false).is_genuine(sealed, later));
  later.mark = {};
  EXPECT_FALSE(
      Sessions("key", "orders", false).is_genuine(Sessions("key", "orders", false).seal(later), later));
  EXPECT_FALSE(Sessions("", "orders", false).is_genuine(sealed, kAnn));
}

TEST(Session, is_not_read_from_other_text) {
  for (const char* text : {"", ".", "..", "1.2", "1.2.", "x.2.ann", "1.2.%zz", "1"})
    EXPECT_FALSE(Sessions::read(text)) << text;
}

TEST(Session, lies_in_a_cookie_that_only_the_node_reads) {
  const Sessions plain("key", "orders", false);
  const std::string field = plain.cookie_field({}, "1.2.ann").value;
  EXPECT_EQ(field, "escd-orders=1.2.ann; Path=/; Max-Age=43200; HttpOnly; SameSite=Strict");
  EXPECT_EQ(Sessions("key", "orders", true).cookie_field({}, "1.2.ann").value,
            "__Host-escd-orders=1.2.ann; Path=/; Max-Age=43200; HttpOnly; SameSite=Strict; Secure");
  EXPECT_NE(plain.cookie_field({}).value.find("escd-orders=; Path=/; Max-Age=0"), std::string::npos);
  EXPECT_EQ(plain.in_cookie(page_request_with("Cookie", "a=b; escd-orders=1.2.ann; c=d")), "1.2.ann");
  EXPECT_EQ(plain.in_cookie(page_request_with("Cookie", "escd-orders2=1.2.ann")), "");
  EXPECT_EQ(plain.in_cookie(page_request_with("Cookie", ";;= ; ")), "");
}

TEST(Session, behind_a_proxy_is_for_the_page_there_alone_and_needs_its_encryption) {
  struct Example {
    std::vector<ops::HttpField> proxy;
    bool tls;  // of the node
    const char* name;
    const char* path;
    bool is_secure;
  };
  const ops::HttpField https{"X-Forwarded-Proto", "https"};
  const ops::HttpField below{"X-Forwarded-Prefix", "/events/"};
  const Example examples[] = {
      {{https}, false, "__Host-escd-orders", "/", true},
      {{https, below}, false, "__Secure-escd-orders", "/events", true},
      {{below}, false, "escd-orders", "/events", false},
      {{{"X-Forwarded-Proto", "wss"}}, false, "__Host-escd-orders", "/", true},
      {{{"X-Forwarded-Proto", "http"}}, true, "__Host-escd-orders", "/", true},
      {{https, {"X-Forwarded-Prefix", "/x; Domain=example"}}, false, "__Host-escd-orders", "/", true}};
  for (const auto& [proxy, tls, name, path, is_secure] : examples) {
    const Sessions sessions("key", "orders", tls);
    ops::HttpRequest request{.method = "POST", .target = "/api/session", .fields = proxy, .body = {}};
    const std::string field = sessions.cookie_field(request, "1.2.ann").value;
    EXPECT_TRUE(field.starts_with(std::string(name) + "=1.2.ann; Path=" + path + "; ")) << field;
    EXPECT_EQ(field.ends_with("; Secure"), is_secure) << field;
    request.fields.push_back({"Cookie", field.substr(0, field.find(';'))});
    EXPECT_EQ(sessions.in_cookie(request), "1.2.ann") << "what it set comes back";
  }
}

TEST(BasicCredentials, has_a_name_and_a_password_with_colons) {
  const auto login = basic_credentials(page_request_with("authorization", "basic " + to_base64("ann:a:b")));
  ASSERT_TRUE(login);
  EXPECT_EQ(login->user, "ann");
  EXPECT_EQ(login->password, "a:b");
  for (const std::string& value :
       {std::string(), std::string("Basic"), std::string("Basic !"), "Basic " + to_base64("ann"),
        "Basic " + to_base64(":x"), "Basic " + to_base64("ann:"), "Bearer " + to_base64("a:b")})
    EXPECT_FALSE(basic_credentials(page_request_with("Authorization", value))) << value;
}

TEST(Session, seals_the_issuer_and_the_groups) {
  const Sessions sessions("key", "orders", false);
  const AuthenticatedUser member{
      .user = "a!b.c", .mark = "mark", .until = 1, .issuer = "https://id", .groups = {"a;b", "c"}};
  const std::string sealed = sessions.seal(member);
  const auto is_accepted = [&](const std::string& text) {
    auto read = Sessions::read(text);
    if (read) read->mark = member.mark;
    return read && sessions.is_genuine(text, *read);
  };
  EXPECT_TRUE(is_accepted(sealed));
  EXPECT_EQ(Sessions::read(sealed).value().groups, member.groups);
  for (std::size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = changed[i] == 'Y' ? 'Z' : 'Y';
    EXPECT_FALSE(is_accepted(changed)) << changed;
    EXPECT_FALSE(is_accepted(sealed.substr(0, i))) << i;
  }
}

TEST(Session, of_any_size_replaces_the_cookies_of_the_previous_one) {
  const Sessions sessions("key", "orders", true);
  std::map<std::string, std::string> jar;
  ops::HttpRequest request = page_request_with("Cookie", "");
  for (const std::size_t bytes : {22'700u, 7'600u, 3'801u, 3'800u, 10u, 9'000u, 0u}) {
    const std::string session(bytes, 's');
    for (const ops::HttpField& field : sessions.cookie_fields(request, session)) {
      EXPECT_LE(field.value.size(), 4096u);
      jar[field.value.substr(0, field.value.find('='))] =
          field.value.contains("Max-Age=0") ? "" : field.value.substr(0, field.value.find(';') + 1);
    }
    request.fields[0].value.clear();
    for (const auto& [name, cookie] : jar) request.fields[0].value += cookie;
    EXPECT_EQ(sessions.in_cookie(request), session) << bytes;
  }
  EXPECT_EQ(request.fields[0].value, "");
}

}  // namespace
}  // namespace esc::http
