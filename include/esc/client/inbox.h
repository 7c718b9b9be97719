// A receive buffer that splits a byte stream into size-prefixed Kafka messages. It does no I/O.
//
// Memory: one block that grows to fit the largest message. Threading: single owner.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "esc/base/bytes.h"
#include "esc/base/units.h"

namespace esc::client {

inline constexpr std::uint32_t kMessageBytesMax = 256 * kMiB;

class Inbox {
 public:
  explicit Inbox(std::uint32_t message_bytes_max = kMessageBytesMax)
      : message_bytes_max_(message_bytes_max) {}

  // Returns at least `bytes` bytes of space to read into. Call filled() after the read. Invalidates the
  // messages that next() has returned.
  [[nodiscard]] ByteSpan room(std::size_t bytes = 1);
  void filled(std::size_t bytes) { end_ += bytes; }
  // Copies received bytes into the buffer.
  void append(ByteView bytes);
  // Returns the next complete message without its size prefix. It is valid until room() or append().
  [[nodiscard]] std::optional<ByteView> next();
  // Returns true if next() has returned all received bytes.
  [[nodiscard]] bool empty() const { return begin_ == end_; }
  // Returns the framing error, or null if there is none. After an error, the caller must close the
  // connection.
  [[nodiscard]] const char* broken() const { return broken_; }
  // Returns true if the unread bytes begin with a TLS alert, which means that the server requires TLS.
  [[nodiscard]] bool has_tls_alert() const;

 private:
  std::uint32_t message_bytes_max_;
  const char* broken_ = nullptr;
  std::unique_ptr<std::byte[]> block_;  // uninitialized, because most of it may never be used
  std::size_t block_bytes_ = 0;
  std::size_t begin_ = 0;  // offset of the first byte that next() has not returned
  std::size_t end_ = 0;
};

}  // namespace esc::client
