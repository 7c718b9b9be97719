// An incremental parser for Produce requests that are too large to buffer. It decodes the fields between the
// record batches as they arrive, and the caller consumes the batches. Each step parses the fields of the
// request itself, of one topic or of one partition.
//
// The parser buffers input only if the fields of a step span input fragments. It reports the same errors as
// decode() in codec.h.
#pragma once

#include <cstdint>
#include <vector>

#include "esc/wire/codec.h"
#include "esc/wire/message.h"
#include "esc/wire/types.h"

namespace esc::wire {

// The fields parsed so far. Strings are valid until the next step.
struct ProduceFields {
  Request header{};
  NullableString transactional_id{};
  std::int16_t acks = 0;
  std::int32_t timeout_ms = 0;
  std::uint32_t topics = 0;
  // The current topic, identified by name or, from version 13, by id.
  String topic{};
  Uuid topic_id{};
  std::uint32_t partitions = 0;
  // The current partition.
  std::int32_t index = 0;
  std::uint32_t record_bytes = 0;
};

class IncrementalProduceParser {
 public:
  enum class Step : std::uint8_t {
    more,     // all input was consumed, and the next step needs more
    request,  // the request-level fields are available
    topic,    // the fields of a topic are available
    // The fields of a partition are available. The next fields().record_bytes bytes of input are its records,
    // which the caller must consume before it calls next() again.
    partition,
    end,    // the request is complete; any trailing bytes are ignored
    failed  // see error()
  };

  // Parses the next step and removes the consumed bytes from the front of `bytes`.
  [[nodiscard]] Step next(ByteView& bytes);
  [[nodiscard]] const ProduceFields& fields() const { return state_.fields; }
  [[nodiscard]] const DecodeError& error() const { return error_; }

 private:
  class Source;
  struct State {
    ProduceFields fields;
    std::uint32_t topics_left = 0;
    std::uint32_t partitions_left = 0;
    bool begun = false;
    bool in_topic = false;
    bool after_records = false;
  };
  [[nodiscard]] static Step read_request(ByteView bytes, Source& source, State& state);
  [[nodiscard]] static Step read_on(Source& source, State& state);

  State state_;
  // Collects the input of a step whose fields arrive in several fragments. The strings parsed in that step
  // point into this buffer.
  std::vector<std::byte> cut_;
  bool cut_is_read_ = false;
  DecodeError error_;
};

}  // namespace esc::wire
