#include "esc/auth/scram.h"

#include <gtest/gtest.h>

#include "../../src/auth/crypto.h"

namespace esc::auth::test {
namespace {

// The values of the example in RFC 7677, section 3.
const std::string kSalt = "\x5b\x6d\x99\x68\x9d\x12\x35\x8e\xec\xa0\x4b\x14\x12\x36\xfa\x81";
const std::string kClientNonce = "rOprNGfwEbeRWgbNEkqO";
const std::string kServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
const std::string kFirst = "n,,n=user,r=" + kClientNonce;

const Credential& pencil() {
  static const Credential credential = derive(Hash::sha_256, "pencil", kSalt, kIterationsMin);
  return credential;
}

// A second valid password of the same user.
const Credential& crayon() {
  static const Credential credential = derive(Hash::sha_256, "crayon", kSalt, kIterationsMin);
  return credential;
}

struct Talk {
  std::string client_first, challenge, client_final, server_final;
};

// What was said until somebody refused; `problem` is why.
Talk talk(ScramClient client, const Credential& credential, std::string& problem) {
  Talk said;
  ScramServer server;
  said.client_first = client.first();
  if (const auto asker = server.begin(said.client_first); !asker) {
    problem = asker.error().message;
    return said;
  }
  said.challenge = server.challenge(credential, kServerNonce);
  const auto answer = client.respond(said.challenge);
  if (!answer) {
    problem = answer.error().message;
    return said;
  }
  said.client_final = *answer;
  const auto proof = server.finish(said.client_final);
  if (!proof) {
    problem = proof.error().message;
    return said;
  }
  said.server_final = *proof;
  const Status status = client.verify(said.server_final);
  problem = status ? "" : status.error().message;
  return said;
}

Talk rfc_talk() {
  std::string problem;
  Talk said = talk(ScramClient(Hash::sha_256, "user", "pencil", kClientNonce), pencil(), problem);
  EXPECT_EQ(problem, "");
  return said;
}

// A server that has sent the challenge of the RFC's example.
ScramServer challenging(const std::string& client_first = kFirst, const std::string& nonce = kServerNonce) {
  ScramServer server;
  EXPECT_TRUE(server.begin(client_first).has_value()) << client_first;
  EXPECT_NE(server.challenge(pencil(), nonce), "");
  return server;
}

TEST(Scram, both_sides_say_what_the_rfc_says) {
  const Talk said = rfc_talk();
  EXPECT_EQ(said.client_first, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(said.challenge,
            "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  EXPECT_EQ(said.client_final,
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
            "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_EQ(said.server_final, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

// The expected texts come from Python's hashlib.
TEST(Scram, longer_hashes_and_passwords_of_any_bytes_work_as_elsewhere) {
  struct Case {
    Hash hash;
    std::string password, server_final;
  };
  for (const Case& known :
       {Case{Hash::sha_256, "p\xc3\xa4ssw\xc3\xb6rd", "v=Z1wSBuUlpZPxc21XrbmoP2/PzoshzpmZ8S60FE0hOvg="},
        Case{Hash::sha_512, "pencil",
             "v=ZQnYEgWQMFmmsM8aQMF0nDDCy/AgCzkwk8CmMZYcMg0vSVlKDanekLtifDSeVGT4+5ZxXnJq199RVG2rR7N7Zw=="},
        Case{Hash::sha_512, "p\xc3\xa4ssw\xc3\xb6rd",
             "v=lmt1DlwNjody06rasmVEro2LihASni2M24mAqtXBHp8lFSdCLA4liSXwGjM8l6DqlRcSvT7yEn5ob4/Cyacimw=="}}) {
    std::string problem;
    const Talk said = talk(ScramClient(known.hash, "user", known.password, kClientNonce),
                           derive(known.hash, known.password, kSalt, kIterationsMin), problem);
    EXPECT_EQ(problem, "");
    EXPECT_EQ(said.server_final, known.server_final);
  }
}

TEST(Scram, names_may_have_commas_and_equals_signs) {
  ScramClient client(Hash::sha_256, "a,b=c,", "pencil", "nonce", "=,d");
  EXPECT_EQ(client.first(), "n,a==3D=2Cd,n=a=2Cb=3Dc=2C,r=nonce");
  ScramServer server;
  const auto asker = server.begin(client.first());
  ASSERT_TRUE(asker.has_value());
  EXPECT_EQ(asker->user, "a,b=c,");
  EXPECT_EQ(asker->acts_for, "=,d");
  const auto answer = client.respond(server.challenge(pencil(), kServerNonce));
  ASSERT_TRUE(answer.has_value());
  EXPECT_TRUE(server.finish(*answer).has_value());
}

TEST(Scram, a_wrong_password_and_a_wrong_name_are_refused_alike) {
  std::string wrong_password;
  talk(ScramClient(Hash::sha_256, "user", "pencils", kClientNonce), pencil(), wrong_password);
  std::string wrong_name;
  talk(ScramClient(Hash::sha_256, "nobody", "pencil", kClientNonce),
       unknown_user(Hash::sha_256, "key", "nobody"), wrong_name);
  EXPECT_NE(wrong_password, "");
  EXPECT_EQ(wrong_password, wrong_name);
}

TEST(Scram, an_unknown_user_is_challenged_like_a_known_one) {
  const Credential nobody = unknown_user(Hash::sha_256, "key", "nobody");
  EXPECT_EQ(unknown_user(Hash::sha_256, "key", "nobody"), nobody) << "each time the same salt";
  EXPECT_NE(unknown_user(Hash::sha_256, "key", "somebody").salt, nobody.salt);
  EXPECT_NE(unknown_user(Hash::sha_256, "other key", "nobody").salt, nobody.salt);
  ScramServer server;
  ASSERT_TRUE(server.begin(kFirst).has_value());
  EXPECT_EQ(server.challenge(nobody, kServerNonce).size(), server.challenge(pencil(), kServerNonce).size());
}

TEST(Scram, an_answer_counts_once_and_for_its_own_challenge) {
  const Talk said = rfc_talk();
  ScramServer server = challenging();
  EXPECT_TRUE(server.finish(said.client_final).has_value());
  EXPECT_FALSE(server.finish(said.client_final).has_value()) << "heard on the wire and sent again";

  // The nonce of the server alone is not enough, nor is that of the client.
  for (ScramServer other : {challenging("n,,n=user,r=another"), challenging(kFirst, "another")}) {
    const auto rejected = other.finish(said.client_final);
    ASSERT_FALSE(rejected.has_value());
    EXPECT_NE(rejected.error().message.find("does not match the challenge"), std::string::npos)
        << rejected.error().message;
  }
  ScramServer early;
  ASSERT_TRUE(early.begin(kFirst).has_value());
  EXPECT_FALSE(early.finish(said.client_final).has_value()) << "before it was challenged";
}

// Its own part of the nonce comes twice, and is signed like that.
TEST(Scram, older_versions_of_librdkafka_log_in) {
  ScramServer server;
  ASSERT_TRUE(server.begin(kFirst).has_value());
  const std::string challenge = server.challenge(pencil(), kServerNonce);
  const std::string unproven = "c=biws,r=" + kClientNonce + kClientNonce + kServerNonce;
  const std::string text = kFirst.substr(3) + "," + challenge + "," + unproven;
  std::string proof =
      client_key(Hash::sha_256, salted_password(Hash::sha_256, "pencil", kSalt, kIterationsMin));
  const std::string signature = hmac(Hash::sha_256, pencil().stored_key, text);
  for (std::size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  EXPECT_TRUE(server.finish(unproven + ",p=" + to_base64(proof)).has_value());
}

TEST(Scram, cut_and_damaged_answers_are_refused) {
  const std::string whole = rfc_talk().client_final;
  for (std::size_t at = 0; at < whole.size(); ++at) {
    EXPECT_FALSE(challenging().finish(whole.substr(0, at)).has_value()) << at;
    std::string damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_FALSE(challenging().finish(damaged).has_value()) << damaged;
  }
  EXPECT_FALSE(challenging().finish(whole + "\n").has_value());
  EXPECT_FALSE(challenging().finish(whole + std::string(4096, 'A')).has_value());
}

TEST(Scram, clients_may_begin_in_their_own_ways) {
  // The answer to "n,,", which some clients give however they began.
  const std::string answer = rfc_talk().client_final;
  const std::string bare = kFirst.substr(3);
  EXPECT_TRUE(challenging("n,a=orders," + bare).finish(answer).has_value());
  EXPECT_TRUE(challenging("y,," + bare).finish(answer).has_value());

  ScramServer server;
  EXPECT_TRUE(server.begin(kFirst + ",x=new,tokenauth=false").has_value()) << "unknown extensions";
  for (const std::string& first : {kFirst + ",tokenauth=true", kFirst + ",x=new,tokenauth=true",
                                   "p=tls-unique,," + bare, "n,,m=must," + bare}) {
    const auto asker = server.begin(first);
    ASSERT_FALSE(asker.has_value()) << first;
    EXPECT_EQ(asker.error().code, Errc::unsupported) << first;
  }
}

TEST(Scram, what_is_no_beginning_is_refused) {
  const std::string long_name(257, 'n');
  for (const std::string& first : {std::string(),
                                   std::string("n"),
                                   std::string("n,"),
                                   std::string("n,,"),
                                   std::string("n,,n=user"),
                                   std::string("n,,n=user,r="),
                                   std::string("n,,n=,r=abc"),
                                   std::string("n,,r=abc,n=user"),
                                   std::string("x,,n=user,r=abc"),
                                   std::string("n,b=c,n=user,r=abc"),
                                   std::string("n,a=,n=user,r=abc"),
                                   std::string("n,,n=us=er,r=abc"),
                                   std::string("n,,n=user=2,r=abc"),
                                   std::string("n,,n=user,r=a b"),
                                   std::string("n,,n=user,r=\xc3\xa4"),
                                   "n,,n=" + long_name + ",r=abc",
                                   "n,a=" + long_name + ",n=user,r=abc",
                                   "n,,n=user,r=" + std::string(4096, 'r'),
                                   std::string("n,,n=us\0er,r=abc", 16),
                                   std::string("\0user\0pencil", 12)}) {
    ScramServer server;
    const auto asker = server.begin(first);
    ASSERT_FALSE(asker.has_value()) << first;
    EXPECT_EQ(asker.error().code, Errc::corruption) << first;
  }
}

TEST(Scram, a_client_recognises_a_false_server) {
  ScramClient client(Hash::sha_256, "user", "pencil", "nonce");
  static_cast<void>(client.first());
  EXPECT_FALSE(client.verify("v=").has_value()) << "before anything was asked";
  for (const char* const challenge :
       {"", "r=nonce,s=c2FsdA==,i=4096", "r=other,s=c2FsdA==,i=4096", "r=nonce1,s=c2FsdA=,i=4096",
        "r=nonce1,s=c2FsdB==,i=4096", "r=nonce1,s=c2Fs\ndA==,i=4096",
        "r=nonce1,i=4096,s=c2FsdA==", "r=nonce1,s=c2FsdA==,i=", "r=nonce1,s=c2FsdA==,i=4096x",
        "r=nonce1,s=c2FsdA==,i=4095", "r=nonce1,s=c2FsdA==,i=16385", "r=nonce1,s=c2FsdA==,i=99999999999"}) {
    EXPECT_FALSE(client.respond(challenge).has_value()) << challenge;
  }
  ASSERT_TRUE(client.respond("r=nonce1,s=c2FsdA==,i=4096").has_value());
  for (const char* const last : {"", "v=", "e=other-error", "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="})
    EXPECT_FALSE(client.verify(last).has_value()) << last;
}

TEST(ScramServer, takes_a_former_password_beside_the_new_one) {
  for (const std::string_view password : {"pencil", "crayon", "chalk"}) {
    SCOPED_TRACE(password);
    ScramServer server;
    ScramClient client(Hash::sha_256, "user", std::string(password), kClientNonce);
    ASSERT_TRUE(server.begin(client.first()).has_value());
    const auto answer = client.respond(server.challenge(pencil(), kServerNonce, crayon()));
    ASSERT_TRUE(answer.has_value());
    const auto proof = server.finish(*answer);
    ASSERT_EQ(proof.has_value(), password != "chalk");
    EXPECT_EQ(server.used_former(), password == "crayon");
    if (proof) {
      EXPECT_TRUE(client.verify(*proof).has_value()) << "the server knows this one, too";
    }
  }
}

}  // namespace
}  // namespace esc::auth::test
