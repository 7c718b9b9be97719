// Splits the input of a file or pipe into lines without waiting for more than the caller allows.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/base/units.h"

namespace esc::esctl {

class LineReader {
 public:
  // Enough for the largest record that a node accepts (64 MiB) in base64.
  static constexpr std::size_t kLineBytesMax = 96 * kMiB;

  // Without a delimiter, the input is text: lines end with LF or CRLF, and a byte order mark is dropped. With
  // a delimiter, all other bytes are preserved. An empty delimiter makes the whole input one line.
  LineReader(int fd, const std::optional<std::string>& delimiter)
      : fd_(fd), is_text_(!delimiter), delimiter_(delimiter.value_or("\n")) {}

  // Waits for input and reads once. Returns false if no input has arrived. Call next() until it returns
  // nullopt before calling this function again.
  [[nodiscard]] Result<bool> read(int wait_ms);
  // Returns the next complete line, which is valid until read(). The last line needs no delimiter.
  [[nodiscard]] std::optional<std::string_view> next();
  [[nodiscard]] bool ended() const { return ended_; }
  // Returns the number of the line that next() returned last.
  [[nodiscard]] std::size_t line_number() const { return line_number_; }

 private:
  int fd_;
  bool is_text_;
  std::string delimiter_;
  std::string buffer_;
  std::size_t begin_ = 0;    // of the next line in the buffer
  std::size_t scanned_ = 0;  // no delimiter begins in so many bytes after begin_
  std::size_t line_number_ = 0;
  bool ended_ = false;
};

}  // namespace esc::esctl
