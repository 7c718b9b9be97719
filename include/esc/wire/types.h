// The C++ types for the fields of Kafka messages.
//
// Strings, bytes and records of a decoded message point into the input, and arrays point into the decoder's
// arena. A message is therefore a cheap view that must not outlive either. When encoding, the referenced data
// must stay valid until the encoder returns. Records that the Writer does not copy must stay valid until they
// are sent.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "esc/base/bytes.h"

namespace esc::wire {

// Null is always std::nullopt, regardless of its wire encoding.
using String = std::string_view;
using NullableString = std::optional<std::string_view>;
using Bytes = ByteView;
using NullableBytes = std::optional<ByteView>;
template <class T>
using Array = std::span<const T>;
template <class T>
using NullableArray = std::optional<std::span<const T>>;

// 16 bytes in network order; all zero means "none" (Kafka's Uuid.ZERO_UUID).
struct Uuid {
  std::array<std::byte, 16> bytes{};
  friend auto operator<=>(const Uuid&, const Uuid&) = default;
};

// The record batches of a fetch response, either contiguous in `bytes` or scattered in `pieces` (recent
// batches cached in memory, and blocks read from segment files). If `pieces` is not empty, `bytes` is
// ignored. A decoder always fills `bytes`.
struct Records {
  ByteView bytes{};
  std::span<const ByteView> pieces{};
  bool null = false;

  [[nodiscard]] std::size_t size() const {
    if (pieces.empty()) return bytes.size();
    std::size_t total = 0;
    for (const ByteView piece : pieces) total += piece.size();
    return total;
  }
};

}  // namespace esc::wire
