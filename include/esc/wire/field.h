// Field descriptions, from which the Kafka message codecs are generated.
//
// Every message struct has a static template that lists its fields in wire order:
//     describe(auto& field, auto& self) { field("name", self.name, {.since = 3}); ... }
//
// The encoder, the decoder, the minimum-size calculation and the test printer all call it. A field that a
// version lacks keeps its default when decoded and is omitted when encoded. A struct with tagged fields
// (KIP-482) also has describe_tagged, which lists them in ascending order with the tag as the first argument.
// A tagged field with its default value is not sent, and unknown tags are skipped.
#pragma once

#include <cstdint>
#include <limits>

namespace esc::wire {

inline constexpr std::int16_t kNever = std::numeric_limits<std::int16_t>::max();
// The tag of escd's own field in a struct of Kafka. Kafka numbers its tags from 0. A response has such a
// field only if the request asks for it.
inline constexpr std::uint32_t kOwnTag = 20'000;

// The inclusive range of versions that have a field. In versions before nullable_since, the decoder rejects a
// null and the encoder writes it as an empty value.
struct Field {
  std::int16_t since = 0;
  std::int16_t until = kNever;
  std::int16_t nullable_since = kNever;

  [[nodiscard]] constexpr bool present(std::int16_t version) const {
    return version >= since && version <= until;
  }
  [[nodiscard]] constexpr bool nullable(std::int16_t version) const { return version >= nullable_since; }
};

}  // namespace esc::wire
