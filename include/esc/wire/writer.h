// The output stream of the encoders. A Writer either fills one buffer that the caller owns, or passes the
// message to an Outlet in pieces. With an Outlet, no single buffer limits the length, and large byte ranges
// (the records of a fetch response) are sent by gather I/O without a copy.
//
// After an overflow the writer ignores further writes, so the caller checks overflowed() once, at the end.
// Threading: single owner. No allocation.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "esc/base/bytes.h"

namespace esc::wire {

// Supplies buffers to a Writer and collects the pieces of its message.
class Outlet {
 public:
  // Returns a new buffer of at least `bytes`. If none is available it returns an empty span, and encoding
  // fails.
  [[nodiscard]] virtual ByteSpan next_buffer(std::size_t bytes) = 0;
  // Appends a piece to the message. The piece lies either in a buffer from next_buffer() or in external
  // memory that stays valid until the piece is sent. If this function returns false, encoding fails.
  [[nodiscard]] virtual bool add_piece(ByteView piece) = 0;

 protected:
  ~Outlet() = default;
};

class Writer {
 public:
  // Writes the whole message into `buffer`.
  explicit Writer(ByteSpan buffer) : buffer_(buffer) {}
  // Writes to `outlet`. The outlet has received the complete message only after flush(). put_external()
  // copies ranges shorter than `gather_from_bytes`, because an iovec entry costs more than a short memcpy.
  explicit Writer(Outlet& outlet, std::size_t gather_from_bytes = 1)
      : outlet_(&outlet), gather_from_bytes_(std::max<std::size_t>(gather_from_bytes, 1)) {}

  template <std::integral T>
  void put_be(T value) {
    if (std::byte* to = claim(sizeof(T))) store_be<T>(to, value);
  }
  void put_byte(std::uint8_t value) {
    if (std::byte* to = claim(1)) *to = std::byte{value};
  }
  void put_bytes(ByteView bytes) {
    if (bytes.empty()) return;
    if (std::byte* to = claim(bytes.size())) std::memcpy(to, bytes.data(), bytes.size());
  }
  // LEB128, as Kafka's UNSIGNED_VARINT.
  void put_uvarint(std::uint64_t value) {
    while (value >= 0x80) {
      put_byte(static_cast<std::uint8_t>(value | 0x80));
      value >>= 7;
    }
    put_byte(static_cast<std::uint8_t>(value));
  }
  // Appends bytes, without copying them if possible. They must stay valid until they are sent.
  void put_external(ByteView bytes) {
    if (outlet_ == nullptr || bytes.size() < gather_from_bytes_) return put_bytes(bytes);
    flush();
    if (!overflowed_ && !outlet_->add_piece(bytes)) return fail();
    bytes_before_ += bytes.size();
  }
  // Reserves space for a value that is filled in later. Returns null on overflow.
  [[nodiscard]] std::byte* put_later(std::size_t bytes) { return claim(bytes); }
  // Marks the encoding as failed, for example because a string is too long for its length field.
  void fail() {
    overflowed_ = true;
    outlet_ = nullptr;
    buffer_ = {};
    used_ = flushed_ = 0;
  }
  // Passes all pending bytes to the outlet.
  void flush() {
    if (outlet_ == nullptr || used_ == flushed_) return;
    const ByteView piece = buffer_.subspan(flushed_, used_ - flushed_);
    flushed_ = used_;
    if (!outlet_->add_piece(piece)) fail();
  }

  [[nodiscard]] bool overflowed() const { return overflowed_; }
  // Returns the size of everything written, including external pieces.
  [[nodiscard]] std::size_t total_bytes() const { return bytes_before_ + used_; }
  // Returns the encoded bytes of a writer that has no outlet.
  [[nodiscard]] ByteView written() const { return buffer_.first(used_); }

 private:
  std::byte* claim(std::size_t bytes) {
    if (bytes > buffer_.size() - used_ && !find_room(bytes)) [[unlikely]]
      return nullptr;
    std::byte* at = buffer_.data() + used_;
    used_ += bytes;
    return at;
  }
  bool find_room(std::size_t bytes) {
    flush();
    if (outlet_ != nullptr) {
      bytes_before_ += used_;
      used_ = flushed_ = 0;
      buffer_ = outlet_->next_buffer(bytes);
    }
    if (buffer_.size() - used_ < bytes) fail();
    return !overflowed_;
  }

  ByteSpan buffer_;
  std::size_t used_ = 0;     // bytes written to buffer_
  std::size_t flushed_ = 0;  // bytes of buffer_ already passed to the outlet
  std::size_t bytes_before_ = 0;
  Outlet* outlet_ = nullptr;
  std::size_t gather_from_bytes_ = 1;
  bool overflowed_ = false;
};

}  // namespace esc::wire
