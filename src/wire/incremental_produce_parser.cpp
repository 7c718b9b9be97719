#include "esc/wire/incremental_produce_parser.h"

#include <algorithm>
#include <limits>

#include "esc/wire/api/produce.h"
#include "reader.h"

namespace esc::wire {
namespace {

constexpr std::size_t kStepBytesMax = 128 * 1024;  // enough for a few 32 KiB strings and their fields
constexpr std::size_t kBytesAhead = 512;           // bytes added to an incomplete step per attempt

}  // namespace

// Reads the field types that occur between batches, in flexible or non-flexible encoding.
class IncrementalProduceParser::Source : public Reader {
 public:
  Source(ByteView bytes, bool flexible) : Reader(bytes), flexible_(flexible) {}

  // Returns -1 for null.
  std::int64_t length(bool of_text) {
    if (flexible_) return std::int64_t{take_uvarint()} - 1;
    const std::int64_t length = of_text ? take<std::int16_t>() : take<std::int32_t>();
    if (length < -1) fail(Errc::corruption, "negative length");
    return length;
  }
  std::uint32_t count() {
    const std::int64_t count = length(false);
    if (count < 0) fail(Errc::corruption, "null in a field that may not be null");
    return static_cast<std::uint32_t>(std::max<std::int64_t>(count, 0));
  }
  NullableString text() {
    const std::int64_t bytes = length(true);
    if (bytes > std::numeric_limits<std::int16_t>::max())
      fail(Errc::corruption, "string longer than 32767 bytes");
    if (!ok() || bytes < 0) return std::nullopt;
    return as_text(take_bytes(static_cast<std::size_t>(bytes)));
  }
  void skip_tags() {
    const std::uint32_t tags = flexible_ ? take_uvarint() : 0;
    for (std::uint32_t i = 0; i < tags && ok(); ++i) {
      (void)take_uvarint();
      skip(take_uvarint());
    }
  }

 private:
  bool flexible_;
};

IncrementalProduceParser::Step IncrementalProduceParser::next(ByteView& bytes) {
  if (cut_is_read_) cut_.clear();
  cut_is_read_ = false;
  while (true) {
    const std::size_t before = cut_.size();
    const ByteView ahead = before == 0 ? bytes : bytes.first(std::min(bytes.size(), kBytesAhead));
    if (before > 0) cut_.insert(cut_.end(), ahead.begin(), ahead.end());
    const ByteView at_hand = before == 0 ? ahead : ByteView(cut_);
    // Work on a copy, because an incomplete step is parsed again from its start.
    State state = state_;
    Source source(at_hand, state.begun && state.fields.header.api->flexible(state.fields.header.version));
    const Step step = state.begun ? read_on(source, state) : read_request(at_hand, source, state);
    if (source.ok()) {
      state_ = state;
      bytes = bytes.subspan(source.position() - before);
      cut_is_read_ = before > 0;
      return step;
    }
    error_ = source.error();
    if (error_.code == Errc::torn && at_hand.size() > kStepBytesMax)
      error_ = {Errc::too_large, "the fields between two batches are too long", 0};
    if (error_.code != Errc::torn) return Step::failed;
    if (before == 0) cut_.assign(ahead.begin(), ahead.end());
    bytes = bytes.subspan(ahead.size());
    if (bytes.empty()) return Step::more;
  }
}

IncrementalProduceParser::Step IncrementalProduceParser::read_request(ByteView bytes, Source& source,
                                                                      State& state) {
  const auto header = parse_request(bytes);
  if (!header) {
    source.fail(header.error().code, header.error().reason);
    return Step::request;
  }
  if (header->api->key != ApiKey::produce || !header->version_supported) {
    source.fail(Errc::unsupported, "this version of the API is not supported");
    return Step::request;
  }
  ProduceFields& fields = state.fields;
  fields.header = *header;
  fields.header.body = {};
  source = Source(bytes, header->api->flexible(header->version));
  source.skip(bytes.size() - header->body.size());
  fields.transactional_id = source.text();
  fields.acks = source.take<std::int16_t>();
  fields.timeout_ms = source.take<std::int32_t>();
  fields.topics = state.topics_left = source.count();
  state.begun = true;
  return Step::request;
}

IncrementalProduceParser::Step IncrementalProduceParser::read_on(Source& source, State& state) {
  ProduceFields& fields = state.fields;
  if (state.after_records) source.skip_tags();
  state.after_records = false;
  if (state.in_topic && state.partitions_left > 0) {
    fields.index = source.take<std::int32_t>();
    fields.record_bytes = static_cast<std::uint32_t>(std::max<std::int64_t>(source.length(false), 0));
    --state.partitions_left;
    state.after_records = true;
    return Step::partition;
  }
  if (state.in_topic) source.skip_tags();
  state.in_topic = false;
  if (state.topics_left == 0) {
    source.skip_tags();
    return Step::end;
  }
  --state.topics_left;
  state.in_topic = true;
  if (fields.header.version >= kProduceTopicIdsSince) {
    const ByteView id = source.take_bytes(sizeof(Uuid));
    if (!id.empty()) std::copy(id.begin(), id.end(), fields.topic_id.bytes.begin());
  } else {
    const NullableString name = source.text();
    if (!name) source.fail(Errc::corruption, "null in a field that may not be null");
    fields.topic = name.value_or("");
  }
  fields.partitions = state.partitions_left = source.count();
  return Step::topic;
}

}  // namespace esc::wire
