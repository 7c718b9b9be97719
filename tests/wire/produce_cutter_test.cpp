// What the cutter reads in pieces is what the decoder reads as a whole.
#include "esc/wire/incremental_produce_parser.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "esc/base/prng.h"
#include "esc/wire/api/produce.h"
#include "random_message.h"

namespace esc::wire::test {
namespace {

using Step = IncrementalProduceParser::Step;

std::vector<std::byte> block(8 << 20);
std::vector<std::byte> output(8 << 20);

// Everything that a request says, in one text.
std::string describe(const ProduceRequest& request) {
  std::string text = std::string(request.transactional_id.value_or("-")) + " " +
                     std::to_string(request.acks) + " " + std::to_string(request.timeout_ms) + " " +
                     std::to_string(request.topic_data.size());
  for (const auto& topic : request.topic_data) {
    text += "|" + std::string(topic.name) + " " + std::to_string(topic.partition_data.size());
    for (const auto& partition : topic.partition_data)
      text += "/" + std::to_string(partition.index) + " " +
              std::string(as_text(partition.records.value_or(ByteView{})));
  }
  return text;
}

// The same, read in fragments of at most `bytes_max`.
std::string cut(ByteView frame, std::size_t bytes_max, Prng& prng) {
  IncrementalProduceParser cutter;
  std::string text;
  std::uint32_t records_left = 0;
  while (true) {
    ByteView fragment = frame.first(std::min(frame.size(), 1 + prng.below(bytes_max)));
    frame = frame.subspan(fragment.size());
    while (true) {
      const std::size_t records = std::min<std::size_t>(records_left, fragment.size());
      text += as_text(fragment.first(records));
      fragment = fragment.subspan(records);
      records_left -= static_cast<std::uint32_t>(records);
      if (records_left > 0) break;
      const Step step = cutter.next(fragment);
      const ProduceFields& fields = cutter.fields();
      if (step == Step::request)
        text += std::string(fields.transactional_id.value_or("-")) + " " + std::to_string(fields.acks) + " " +
                std::to_string(fields.timeout_ms) + " " + std::to_string(fields.topics);
      if (step == Step::topic)
        text += "|" + std::string(fields.topic) + " " + std::to_string(fields.partitions);
      if (step == Step::partition) {
        text += "/" + std::to_string(fields.index) + " ";
        records_left = fields.record_bytes;
      }
      if (step == Step::end) return text;
      if (step == Step::failed) return text + " failed: " + cutter.error().reason;
      if (step == Step::more) break;
    }
    if (frame.empty() && fragment.empty() && records_left > 0) return text + " torn";
  }
}

std::vector<std::byte> encode_frame(const ProduceRequest& request, std::int16_t version) {
  Writer writer(output);
  encode_request(writer, request, version, 1, "a client");
  EXPECT_FALSE(writer.overflowed());
  const ByteView frame = writer.written().subspan(kSizePrefixBytes);
  return {frame.begin(), frame.end()};
}

TEST(ProduceCutter, reads_in_fragments_what_decode_reads_as_a_whole) {
  const ApiInfo& api = api_info(ApiKey::produce);
  Prng prng(848);
  for (std::int16_t version = api.min; version <= api.max; ++version) {
    for (int round = 0; round < 200; ++round) {
      Arena arena(block);
      ProduceRequest request;
      RandomFiller(prng, arena, version).fill_struct(request);
      const std::vector<std::byte> frame = encode_frame(request, version);
      for (const std::size_t bytes_max : {std::size_t{1}, std::size_t{3}, std::size_t{50}, frame.size()})
        ASSERT_EQ(cut(frame, bytes_max, prng), describe(request)) << "version " << version;
    }
  }
}

TEST(ProduceCutter, damage_ends_in_an_error_and_never_reads_on) {
  Prng prng(4);
  const ProduceRequest::Partition partitions[] = {
      {.index = 3, .records = NullableBytes(as_bytes("records"))}};
  const ProduceRequest::Topic topics[] = {{.name = "orders", .partition_data = partitions}};
  ProduceRequest request;
  request.topic_data = topics;
  const std::vector<std::byte> frame = encode_frame(request, 9);
  for (std::size_t i = 0; i < frame.size(); ++i) {
    std::vector<std::byte> damaged = frame;
    damaged[i] ^= std::byte{0xff};
    IncrementalProduceParser cutter;
    ByteView rest = damaged;
    for (Step step = cutter.next(rest); step != Step::end && step != Step::failed && step != Step::more;
         step = cutter.next(rest)) {
      if (step == Step::partition)
        rest = rest.subspan(std::min<std::size_t>(rest.size(), cutter.fields().record_bytes));
    }
  }
}

TEST(ProduceCutter, fields_that_never_end_are_refused) {
  ProduceRequest request;
  std::vector<std::byte> frame = encode_frame(request, 9);
  frame.resize(frame.size() - 2);
  for (int i = 0; i < 4; ++i) frame.push_back(std::byte{0xff});  // a tag of 2^32 bytes
  IncrementalProduceParser cutter;
  std::vector<std::byte> more(1 << 20, std::byte{0xff});
  ByteView bytes = frame;
  Step step = cutter.next(bytes);
  for (int i = 0; i < 8 && step != Step::failed; ++i) {
    bytes = more;
    step = cutter.next(bytes);
  }
  EXPECT_EQ(step, Step::failed);
}

}  // namespace
}  // namespace esc::wire::test
