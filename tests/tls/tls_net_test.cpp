// TlsNet over the simulated network: streams that are cut anywhere, steps of the handshake that take their
// time, and clients that leave in the middle.
#include "esc/tls/tls_net.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <memory>
#include <utility>

#include "certificate.h"
#include "core.h"
#include "sides.h"

namespace esc::tls::test {
namespace {

constexpr ListenerId kPlain{0};
constexpr ListenerId kSecure{1};
constexpr std::uint16_t kPlainPort = 9092;
constexpr std::uint16_t kSecurePort = 9093;

class TlsNetTest : public ::testing::TestWithParam<int> {
 protected:
  TlsNetTest() {
    EXPECT_TRUE(net.listen("", kPlainPort, kPlain, door));
    EXPECT_TRUE(net.listen("", kSecurePort, kSecure, door));
  }
  void dial(std::uint16_t port, bool with_tls) {
    if (with_tls) caller.session.emplace(GetParam());
    caller.id = *far.loop.connect(sim::address_of(1), port, caller);
    clock.run_for(kSecond);
    ASSERT_EQ(door.owners.size(), 1u);
  }
  Owner& owner() { return *door.owners.front(); }
  // The steps that were given away since.
  void do_steps() {
    for (Step* const step : std::exchange(steps, {})) {
      step->run();
      step->done();
    }
  }
  std::string log() {
    std::string text(4096, '\0');
    std::rewind(log_file.get());
    text.resize(std::fread(text.data(), 1, text.size(), log_file.get()));
    return text;
  }

  struct CloseFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  const std::unique_ptr<std::FILE, CloseFile> log_file{std::tmpfile()};
  obs::Logger logger{{.fd = ::fileno(log_file.get())}};
  sim::SimClock clock;
  sim::Network network{clock, Prng(7), {.split_one_in = 2}};
  Core near{clock, network, 1};
  Core far{clock, network, 2};
  bool steps_wait = false;
  std::vector<Step*> steps;
  TlsNet net{near.loop,
             near.loop,
             logger.source("core0"),
             {.listeners = {{}, {.credentials = &credentials()}}, .give_away = [this](Step& step) {
                steps.push_back(&step);
                if (!steps_wait) do_steps();
              }}};
  Acceptor door{net};
  Caller caller{far.loop};
};

INSTANTIATE_TEST_SUITE_P(Versions, TlsNetTest, ::testing::Values(TLS1_2_VERSION, TLS1_3_VERSION),
                         [](const auto& version) {
                           return version.param == TLS1_2_VERSION ? "tls12" : "tls13";
                         });

TEST_P(TlsNetTest, both_sides_hear_what_the_other_says) {
  dial(kSecurePort, true);
  const std::string question = pattern(300'000);
  const std::vector<std::string> answer{"short", pattern(700'000), "", "also short", pattern(16 * 1024)};
  caller.say(question);
  owner().send(answer);
  clock.run_for(kSecond);
  EXPECT_EQ(owner().heard, question);
  EXPECT_EQ(owner().given_back, question);
  EXPECT_EQ(owner().sent, 1);
  EXPECT_EQ(caller.session->heard(), answer[0] + answer[1] + answer[3] + answer[4]);
  owner().send({""});
  clock.run_for(kSecond);
  EXPECT_EQ(owner().sent, 2);
}

TEST_P(TlsNetTest, a_listener_without_tls_is_the_inner_nets) {
  dial(kPlainPort, false);
  caller.say("question");
  owner().send({"answer"});
  clock.run_for(kSecond);
  EXPECT_EQ(owner().heard, "question");
  EXPECT_EQ(caller.heard, "answer");
  net.close(owner().id);
  clock.run_for(kSecond);
  EXPECT_EQ(owner().closed, Errc::closed);
  EXPECT_EQ(caller.closed, Errc::closed);
}

TEST_P(TlsNetTest, who_speaks_plainly_to_a_secure_port_is_sent_away_without_a_word) {
  caller.plain = std::string("\0\0\0\x10\0\x12\0\x03", 8);
  dial(kSecurePort, false);
  EXPECT_EQ(owner().closed, Errc::closed);
  EXPECT_EQ(owner().heard, "");
  EXPECT_TRUE(caller.closed);
  EXPECT_EQ(caller.heard, "");
}

TEST_P(TlsNetTest, who_never_speaks_is_sent_away) {
  dial(kSecurePort, false);
  clock.run_for(20 * kSecond);
  EXPECT_FALSE(owner().closed);
  clock.run_for(11 * kSecond);
  EXPECT_TRUE(owner().closed);
  EXPECT_TRUE(caller.closed);
}

TEST_P(TlsNetTest, bytes_wait_for_a_handshake_that_takes_its_time) {
  steps_wait = true;
  dial(kSecurePort, true);
  for (int round = 0; round < 20; ++round) {
    do_steps();
    clock.run_for(10 * kMillisecond);
    if (caller.session->is_open()) break;
  }
  ASSERT_TRUE(caller.session->is_open());
  const std::string question = pattern(100'000);
  caller.say(question);
  clock.run_for(kSecond);
  for (int round = 0; round < 20; ++round) {
    do_steps();
    clock.run_for(kSecond);
  }
  EXPECT_EQ(owner().heard, question);
}

TEST_P(TlsNetTest, a_client_that_leaves_during_a_step_is_gone_when_the_step_is_back) {
  steps_wait = true;
  dial(kSecurePort, true);
  ASSERT_EQ(steps.size(), 1u);
  far.loop.close(caller.id);
  clock.run_for(kSecond);
  EXPECT_FALSE(owner().closed) << "somebody still works on the session";
  do_steps();
  EXPECT_TRUE(owner().closed);
  clock.run_for(60 * kSecond);
  EXPECT_EQ(near.loop.receive_buffers_lent(), 0u);
}

TEST_P(TlsNetTest, the_alert_of_a_client_that_closes_during_a_step_is_logged) {
  caller.session.emplace(GetParam());
  caller.session->verify_server();
  steps_wait = true;
  dial(kSecurePort, false);
  while (caller.session->expects_server_hello()) {
    ASSERT_FALSE(steps.empty());
    do_steps();
    clock.run_for(100 * kMillisecond);
  }
  ASSERT_EQ(steps.size(), 1u) << "the alert has arrived";
  far.loop.close(caller.id);
  clock.run_for(100 * kMillisecond);
  while (!steps.empty()) do_steps();
  EXPECT_TRUE(owner().closed);
  EXPECT_NE(log().find("the client rejected the certificate"), std::string::npos) << log();
  EXPECT_NE(log().find("client=\"host 2\""), std::string::npos) << log();
  EXPECT_EQ(near.loop.receive_buffers_lent(), 0u);
}

TEST_P(TlsNetTest, an_owner_that_pauses_is_left_alone) {
  dial(kSecurePort, true);
  const std::string question = pattern(2'000'000);
  caller.say(question);
  clock.run_for(100 * kMicrosecond);
  net.pause_receive(owner().id);
  clock.run_for(10 * kMillisecond);
  const std::size_t before = owner().heard.size();
  clock.run_for(kSecond);
  EXPECT_EQ(owner().heard.size(), before);
  EXPECT_LT(before, question.size());
  net.resume_receive(owner().id);
  clock.run_for(10 * kSecond);
  EXPECT_EQ(owner().heard, question);
}

TEST_P(TlsNetTest, loans_stay_as_they_are_until_they_are_given_back) {
  dial(kSecurePort, true);
  owner().keeps = true;
  const std::string question = pattern(200'000);
  caller.say(question);
  for (int round = 0; round < 1000 && owner().given_back.size() < question.size(); ++round) {
    clock.run_for(10 * kMillisecond);
    owner().give_back();
  }
  EXPECT_EQ(owner().given_back, question);
  EXPECT_EQ(near.loop.receive_buffers_lent(), 0u);
}

TEST_P(TlsNetTest, the_client_is_told_that_the_server_closes) {
  dial(kSecurePort, true);
  owner().send({"last words"});
  clock.run_for(kSecond);
  net.close(owner().id);
  clock.run_for(kSecond);
  EXPECT_EQ(caller.session->heard(), "last words");
  EXPECT_TRUE(caller.session->told_end());
  EXPECT_EQ(caller.closed, Errc::closed);
  EXPECT_EQ(owner().closed, Errc::closed);
  net.send(owner().id, {});  // stale ids are ignored
  net.close(owner().id);
  EXPECT_EQ(net.peer_address(owner().id), "");
}

TEST_P(TlsNetTest, a_client_that_says_goodbye_is_closed) {
  dial(kSecurePort, true);
  caller.say("last words");
  caller.session->end();
  clock.run_for(kSecond);
  caller.push();
  clock.run_for(kSecond);
  EXPECT_EQ(owner().heard, "last words");
  EXPECT_EQ(owner().closed, Errc::closed);
}

TEST_P(TlsNetTest, a_connection_moves_with_a_partial_record_and_an_unread_close_notify) {
  dial(kSecurePort, true);
  caller.session->say("request");
  caller.session->end();
  const std::string bytes = caller.session->take();
  caller.session.reset();
  caller.say(bytes.substr(0, 10));
  clock.run_for(kSecond);
  net.pause_receive(owner().id);
  caller.say(bytes.substr(10));
  owner().send({"response"});
  EXPECT_FALSE(net.try_detach(owner().id)) << "a send is in flight";
  clock.run_for(kSecond);
  auto detached = net.try_detach(owner().id);
  ASSERT_TRUE(detached);

  Core other{clock, network, 1};
  TlsNet other_net{other.loop, other.loop, obs::LogSource(), {}};
  Owner next(other_net);
  ASSERT_TRUE(other_net.reattach(std::move(*detached), next));
  clock.run_for(kSecond);
  EXPECT_EQ(next.heard, "request");
  EXPECT_EQ(next.closed, Errc::closed);
  EXPECT_FALSE(owner().closed);
}

}  // namespace
}  // namespace esc::tls::test
