// A decoded Kafka response that owns the memory of its strings and arrays. It can be moved.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>

#include "esc/base/arena.h"
#include "esc/base/bytes.h"
#include "esc/wire/codec.h"

namespace esc::client {

template <class Message>
struct Reply {
  Reply() = default;
  // Decodes a copy of `body`, so the reply can outlive the input.
  Reply(ByteView body, std::int16_t version) {
    // Strings point into the copied body. Decoded arrays take a small multiple of their encoded size.
    const std::size_t text_bytes = align_up(body.size(), alignof(std::max_align_t));
    const std::size_t array_bytes = body.size() * 16 + 64 * 1024;
    memory = std::make_unique_for_overwrite<std::byte[]>(text_bytes + array_bytes);
    // std::copy would copy byte by byte in modules that are built with little optimization.
    if (!body.empty()) std::memcpy(memory.get(), body.data(), body.size());
    Arena arena(ByteSpan(memory.get() + text_bytes, array_bytes));
    const auto decoded = wire::decode<Message>(ByteView(memory.get(), body.size()), version, arena);
    if (decoded) message = *decoded;
    if (!decoded) error = decoded.error();
  }
  // Returns false if decoding failed. In that case `error` has the cause and `message` is empty.
  [[nodiscard]] explicit operator bool() const { return error.code == Errc::ok; }
  [[nodiscard]] const Message* operator->() const { return &message; }

  std::unique_ptr<std::byte[]> memory;
  Message message{};
  wire::DecodeError error;
};

}  // namespace esc::client
