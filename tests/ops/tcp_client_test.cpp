#include "esc/ops/tcp_client.h"

#include <gtest/gtest.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>

#include "client/server.h"
#include "esc/base/host_port.h"

namespace esc::ops::test {
namespace {

class TcpClientTest : public ::testing::Test {
 protected:
  TcpClient::Done record() {
    return [this](const Result<std::size_t>& result) { outcome = result ? "ok" : result.error().message; };
  }
  std::string run() {
    outcome.clear();
    context.restart();
    context.run();
    return outcome;
  }

  const client::test::Port port;
  // Asio does not take this short form for an address, so the resolver translates it to 127.0.0.1.
  const std::string name = "127.1" + port.address().substr(port.address().rfind(':'));
  boost::asio::io_context context;
  std::unique_ptr<TcpClient> tcp = std::make_unique<TcpClient>(context, name);
  std::string outcome;
};

TEST_F(TcpClientTest, names_the_address_in_its_errors) {
  tcp->connect(3600 * kSecond, record());
  EXPECT_EQ(run(), name + ": Connection refused");
  port.listen();
  tcp->connect(3600 * kSecond, record());
  EXPECT_EQ(run(), "ok");
  EXPECT_TRUE(tcp->idle());
  std::array<std::byte, 1> buffer{};
  tcp->expire_after(kMillisecond);
  tcp->read_some(buffer, record());
  EXPECT_EQ(run(), name + " did not respond in time");
  EXPECT_FALSE(tcp->idle());
}

TEST_F(TcpClientTest, rejects_malformed_addresses) {
  for (const std::string address :
       {"127.0.0.1", "127.0.0.1:", "127.0.0.1:-1", "127.0.0.1:65536", "127.0.0.1:9x",
        "127.0.0.1:99999999999999999999999", ":9092", "a\nb:9092"})
    EXPECT_FALSE(split_host_port(address)) << address;
  EXPECT_EQ(split_host_port("[::1]:9092").value().host, "::1");
  TcpClient malformed(context, "127.0.0.1:");
  malformed.connect(kSecond, record());
  EXPECT_EQ(run(), "127.0.0.1: is not a valid address (HOST:PORT)");
}

TEST_F(TcpClientTest, does_not_connect_if_it_is_destroyed_during_the_name_lookup) {
  port.listen();
  tcp->connect(3600 * kSecond, record());
  tcp.reset();
  EXPECT_EQ(run(), name + ": Operation canceled");
}

}  // namespace
}  // namespace esc::ops::test
