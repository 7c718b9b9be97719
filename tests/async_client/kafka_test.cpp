// How the client chooses a node for requests that every node can serve.
#include "esc/async_client/kafka.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "client/messages.h"
#include "client/server.h"

namespace esc::async_client {
namespace {

Task<void> read_metadata(Kafka& kafka, std::string& outcome) {
  const std::vector<std::string> topics;
  const auto reply = co_await kafka.metadata(&topics);
  outcome = reply ? "read" : reply.error().message;
}

TEST(Kafka, gets_metadata_from_the_next_node_if_one_hangs) {
  using client::test::answer_to;
  using client::test::Server;
  const wire::ApiVersionsResponse::ApiVersion offered{
      .api_key = static_cast<std::int16_t>(wire::ApiKey::metadata), .min_version = 8, .max_version = 8};
  wire::ApiVersionsResponse versions;
  versions.api_keys = {&offered, 1};
  wire::MetadataResponse metadata;
  const Server healthy({answer_to(1, versions), answer_to(2, metadata, 8)});
  const Server hung({answer_to(1, versions), {}, {}});
  const auto broker = [](const Server& server) {
    return wire::MetadataResponse::Broker{
        .host = "127.0.0.1", .port = std::stoi(server.address().substr(server.address().find(':') + 1))};
  };
  const std::vector brokers = {broker(healthy), broker(hung)};  // the client tries the last one first
  metadata.brokers = brokers;
  const Server own({answer_to(1, versions), answer_to(2, metadata, 8)});

  boost::asio::io_context context;
  std::string own_address = own.address();
  Connector connector(context, {.own_address = [&] { return own_address; }});
  Kafka kafka(connector);
  for (const char* const source : {"this node", "another node"}) {
    std::string outcome;
    Tasks tasks;
    tasks.run(read_metadata(kafka, outcome));
    context.restart();
    context.run();
    EXPECT_EQ(outcome, "read") << source;
    own_address.clear();
  }
}

}  // namespace
}  // namespace esc::async_client
