// A little-endian writer and a bounds-checked reader for internal formats off the hot path, such as
// checkpoints and metadata commands. A read past the end returns zero or an empty value and sets failed().
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bytes.h"

namespace esc {

class ByteWriter {
 public:
  // Creates a writer that appends to `out`. The caller can reuse the vector to avoid allocations.
  explicit ByteWriter(std::vector<std::byte>& out) : out_(out) {}

  template <std::integral T>
  void number(T value) {
    const std::size_t at = out_.size();
    out_.resize(at + sizeof value);
    store_le(out_.data() + at, value);
  }
  void bytes(ByteView value) { out_.insert(out_.end(), value.begin(), value.end()); }
  // Writes a u32 length followed by the bytes.
  void blob(ByteView value) {
    number(static_cast<std::uint32_t>(value.size()));
    bytes(value);
  }
  void text(std::string_view value) { blob(as_bytes(value)); }

 private:
  std::vector<std::byte>& out_;
};

class ByteReader {
 public:
  explicit ByteReader(ByteView bytes) : bytes_(bytes) {}

  template <std::integral T>
  [[nodiscard]] T number() {
    const ByteView raw = bytes(sizeof(T));
    return raw.size() == sizeof(T) ? load_le<T>(raw.data()) : T{};
  }
  [[nodiscard]] ByteView bytes(std::size_t count) {
    if (failed_ || count > bytes_.size() - position_) {
      failed_ = true;
      return {};
    }
    const ByteView view = bytes_.subspan(position_, count);
    position_ += count;
    return view;
  }
  [[nodiscard]] ByteView blob() { return bytes(number<std::uint32_t>()); }
  [[nodiscard]] std::string text() { return std::string(as_text(blob())); }
  // Reads a u32 element count. `bytes_each` is the minimum size of an element. If the remaining input is too
  // short for that many elements, sets failed() and returns 0.
  [[nodiscard]] std::uint32_t count(std::size_t bytes_each) {
    const auto n = number<std::uint32_t>();
    if (bytes_each != 0 && n > (bytes_.size() - position_) / bytes_each) failed_ = true;
    return failed_ ? 0 : n;
  }

  [[nodiscard]] bool failed() const { return failed_; }
  [[nodiscard]] bool at_end() const { return !failed_ && position_ == bytes_.size(); }

 private:
  ByteView bytes_;
  std::size_t position_ = 0;
  bool failed_ = false;
};

}  // namespace esc
