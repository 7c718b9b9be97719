#include "esc/client/request_tracker.h"

#include <gtest/gtest.h>

#include <array>
#include <optional>

#include "esc/client/reply.h"
#include "esc/wire/api/metadata.h"
#include "messages.h"

namespace esc::client {
namespace {

using test::versions_answer;

ByteView without_size(const std::vector<std::byte>& message) {
  return ByteView(message).subspan(wire::kSizePrefixBytes);
}

class DialogueTest : public ::testing::Test {
 protected:
  wire::Request ask() {
    const ByteView message = dialogue.ask(buffer, wire::ApiVersionsRequest{}, 0);
    return *wire::parse_request(message.subspan(wire::kSizePrefixBytes));
  }
  std::array<std::byte, 256> buffer{};
  RequestTracker dialogue{"tester"};
};

TEST_F(DialogueTest, numbers_its_requests_and_names_the_program) {
  const wire::Request first = ask();
  EXPECT_EQ(first.api->key, wire::ApiKey::api_versions);
  EXPECT_EQ(first.client_id, "tester");
  EXPECT_EQ(ask().correlation_id, first.correlation_id + 1);
}

TEST_F(DialogueTest, matches_answers_in_the_order_of_the_requests) {
  const auto first = versions_answer(ask().correlation_id, 3);
  const auto second = versions_answer(ask().correlation_id, 4);
  for (const auto* answer : {&first, &second}) {
    const auto body = dialogue.take(without_size(*answer));
    ASSERT_TRUE(body.has_value()) << body.error().reason;
    const Reply<wire::ApiVersionsResponse> reply(*body, 0);
    ASSERT_TRUE(reply) << reply.error.reason;
    EXPECT_EQ(reply->api_keys[0].max_version, answer == &first ? 3 : 4);
  }
}

TEST_F(DialogueTest, refuses_an_answer_out_of_order) {
  (void)ask();
  const auto second = versions_answer(ask().correlation_id);
  EXPECT_EQ(dialogue.take(without_size(second)).error().code, Errc::out_of_order);
}

TEST_F(DialogueTest, refuses_an_answer_for_nobody) {
  EXPECT_EQ(dialogue.take(without_size(versions_answer(1))).error().code, Errc::out_of_order);
  const auto answer = versions_answer(ask().correlation_id);
  EXPECT_TRUE(dialogue.take(without_size(answer)).has_value());
  EXPECT_EQ(dialogue.take(without_size(answer)).error().code, Errc::out_of_order) << "a second time";
}

TEST_F(DialogueTest, a_request_that_does_not_fit_was_never_asked) {
  const auto number = ask().correlation_id;
  EXPECT_TRUE(dialogue.ask(ByteSpan(buffer).first(8), wire::ApiVersionsRequest{}, 0).empty());
  EXPECT_EQ(ask().correlation_id, number + 1);
}

TEST(PickVersion, takes_the_highest_that_both_sides_speak) {
  const auto pick = [](std::int16_t min, std::int16_t max, std::int16_t newest) {
    const wire::ApiVersionsResponse::ApiVersion known[] = {
        {.api_key = static_cast<std::int16_t>(wire::ApiKey::list_offsets),
         .min_version = min,
         .max_version = max}};
    wire::ApiVersionsResponse server;
    server.api_keys = known;
    return pick_version(server, wire::ApiKey::list_offsets, newest);
  };
  const wire::ApiInfo& ours = wire::api_info(wire::ApiKey::list_offsets);
  EXPECT_EQ(pick(0, 3, 99), 3);
  EXPECT_EQ(pick(0, 99, 99), ours.max);
  EXPECT_EQ(pick(0, 99, 2), 2);
  EXPECT_EQ(pick(0, 0, 99), std::nullopt) << "older than any we speak";
  EXPECT_EQ(pick(98, 99, 99), std::nullopt) << "newer than any we speak";
  EXPECT_EQ(pick(4, 5, 3), std::nullopt) << "newer than the caller wants";
  EXPECT_EQ(pick_version({}, wire::ApiKey::list_offsets, 99), std::nullopt) << "not offered at all";
  EXPECT_EQ(pick_version({}, wire::ApiKey::node_status, 99), 0) << "our own, of which no server tells";
}

TEST(Reply, keeps_its_text_when_it_moves_and_the_received_bytes_are_gone) {
  std::optional<Reply<wire::MetadataResponse>> reply;
  {
    const wire::MetadataResponse::Broker brokers[] = {{.node_id = 7, .host = "a.example", .port = 9092}};
    wire::MetadataResponse response;
    response.brokers = brokers;
    const auto message = test::answer_to(1, response, 1);
    const auto body = wire::parse_response(without_size(message), wire::ApiKey::metadata, 1)->body;
    Reply<wire::MetadataResponse> decoded(body, 1);
    ASSERT_TRUE(decoded) << decoded.error.reason;
    reply = std::move(decoded);
  }
  EXPECT_EQ((*reply)->brokers[0].host, "a.example");
}

TEST(Reply, says_where_a_cut_answer_ends) {
  const auto message = versions_answer(1);
  const ByteView body = without_size(message).subspan(sizeof(std::int32_t));
  const Reply<wire::ApiVersionsResponse> reply(body.first(body.size() - 1), 0);
  EXPECT_FALSE(reply);
  EXPECT_GT(reply.error.position, 0U);
}

}  // namespace
}  // namespace esc::client
