#include "../../src/http/rest/relay.h"

#include <gtest/gtest.h>

#include <string>

#include "../../src/http/auth/session.h"

namespace esc::http {
namespace {

// The headers that another node gets for a request with every kind of credentials.
std::string relayed_headers(const std::string& pass) {
  const ops::HttpRequest given{.method = "POST",
                               .target = "/consumers/g/instances/a%2Fb/offsets?x=1",
                               .fields = {{"origin", "https://console.example"},
                                          {"Accept", "a/b"},
                                          {"x-eventstreamcore-client", "forged"},
                                          {"cookie", "session=1"},
                                          {"Cookie", "session=2"},
                                          {"AUTHORIZATION", "Basic YTpi"},
                                          {"x-eventstreamcore-relayed", ""}},
                               .body = "{}"};
  const ops::HttpRequest relayed = relayed_request(given, pass, "signed");
  EXPECT_EQ(relayed.method, given.method);
  EXPECT_EQ(relayed.target, given.target);
  EXPECT_EQ(relayed.body, given.body);
  std::string text;
  for (const ops::HttpField& field : relayed.fields) text += field.name + ": " + field.value + "\n";
  return text;
}

TEST(Relay, marks_the_request_and_removes_its_origin) {
  EXPECT_EQ(relayed_headers(""),
            "Accept: a/b\ncookie: session=1\nCookie: session=2\nAUTHORIZATION: Basic YTpi\n"
            "X-EventStreamCore-Relayed: 1\nX-EventStreamCore-Client: signed\n");
}

TEST(Relay, replaces_the_password_and_the_cookies_with_the_pass) {
  EXPECT_EQ(relayed_headers("pass"),
            "Accept: a/b\nX-EventStreamCore-Relayed: 1\nX-EventStreamCore-Client: signed\nAuthorization: " +
                std::string(Sessions::kScheme) + "pass\n");
}

}  // namespace
}  // namespace esc::http
