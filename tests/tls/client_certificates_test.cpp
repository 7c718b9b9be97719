// Clients that show certificates of their own, to a TlsNet over the simulated network.
#include <gtest/gtest.h>

#include <optional>

#include "certificate.h"
#include "core.h"
#include "esc/tls/tls_net.h"
#include "sides.h"

namespace esc::tls::test {
namespace {

constexpr ListenerId kCertified{1};
constexpr std::uint16_t kCertifiedPort = 9093;

class ClientCertificates : public ::testing::TestWithParam<int> {
 protected:
  // `shown`: null: the client has none.
  void dial(CertificatePolicy policy, const Pem* shown) {
    trust(ann);
    net.emplace(near.loop, near.loop, obs::LogSource(),
                TlsNetOptions{.listeners = {{}, {.credentials = &credentials, .certificates = policy}},
                              .give_away = [](Step& step) {
                                step.run();
                                step.done();
                              }});
    door.emplace(*net);
    ASSERT_TRUE(net->listen("", kCertifiedPort, kCertified, *door));
    caller.session.emplace(GetParam());
    if (shown != nullptr) caller.session->show(shown->certificate, shown->key);
    caller.id = *far.loop.connect(sim::address_of(1), kCertifiedPort, caller);
    clock.run_for(kSecond);
    ASSERT_EQ(door->owners.size(), 1u);
  }
  void trust(const Pem& ca) {
    const Status status = credentials.use(server.certificate, server.key, ca.certificate);
    ASSERT_TRUE(status) << status.error().message;
  }
  Owner& owner() { return *door->owners.front(); }
  // What the node knows of the client once it has said something.
  std::string subject() {
    caller.say("question");
    clock.run_for(kSecond);
    EXPECT_EQ(owner().heard, "question");
    return net->peer_subject(owner().id);
  }

  sim::SimClock clock;
  sim::Network network{clock, Prng(7), {.split_one_in = 2}};
  Core near{clock, network, 1};
  Core far{clock, network, 2};
  const Pem server = make_certificate();
  // Each is its own CA.
  const Pem ann = make_certificate("ann", clock.wall_ms() / 1000);
  const Pem bob = make_certificate("bob", clock.wall_ms() / 1000);
  Credentials credentials;
  std::optional<TlsNet> net;
  std::optional<Acceptor> door;
  Caller caller{far.loop};
};

INSTANTIATE_TEST_SUITE_P(Versions, ClientCertificates, ::testing::Values(TLS1_2_VERSION, TLS1_3_VERSION),
                         [](const auto& version) {
                           return version.param == TLS1_2_VERSION ? "tls12" : "tls13";
                         });

TEST_P(ClientCertificates, tell_the_node_who_the_client_is) {
  dial(CertificatePolicy::accept, &ann);
  EXPECT_NE(subject().find("ann"), std::string::npos);
}

TEST_P(ClientCertificates, are_not_asked_for_where_the_listener_does_not_say_so) {
  dial(CertificatePolicy::off, &ann);
  EXPECT_EQ(subject(), "");
}

TEST_P(ClientCertificates, may_be_missing_unless_they_are_required) {
  dial(CertificatePolicy::accept, nullptr);
  EXPECT_EQ(subject(), "");
}

TEST_P(ClientCertificates, that_are_required_and_missing_end_the_connection) {
  dial(CertificatePolicy::require, nullptr);
  EXPECT_TRUE(owner().closed);
}

TEST_P(ClientCertificates, of_a_ca_that_is_not_trusted_end_the_connection) {
  dial(CertificatePolicy::accept, &bob);
  EXPECT_TRUE(owner().closed);
  EXPECT_EQ(owner().heard, "");
}

TEST_P(ClientCertificates, take_the_connection_along_when_they_end) {
  dial(CertificatePolicy::require, &ann);
  EXPECT_NE(subject(), "");
  clock.run_for(23 * 3600 * kSecond);
  EXPECT_FALSE(owner().closed);
  clock.run_for(2 * 3600 * kSecond);
  EXPECT_TRUE(owner().closed);
}

TEST_P(ClientCertificates, take_the_connection_along_when_their_ca_is_trusted_no_more) {
  dial(CertificatePolicy::accept, &ann);
  EXPECT_NE(subject(), "");
  trust({.certificate = bob.certificate + ann.certificate, .key = ""});
  clock.run_for(20 * kSecond);
  EXPECT_FALSE(owner().closed) << "there is one more, and the old one stays";
  trust(bob);
  clock.run_for(20 * kSecond);
  EXPECT_TRUE(owner().closed);
}

TEST_P(ClientCertificates, are_still_checked_after_a_move) {
  dial(CertificatePolicy::require, &ann);
  net->pause_receive(owner().id);
  owner().id = net->reattach(net->try_detach(owner().id).value(), owner()).value();
  EXPECT_NE(subject(), "");
  trust(bob);
  clock.run_for(20 * kSecond);
  EXPECT_TRUE(owner().closed);
}

}  // namespace
}  // namespace esc::tls::test
