// Encrypts the gather list of one send into TLS records, one chunk at a time.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <span>
#include <vector>

#include "buffers.h"
#include "session.h"

namespace esc::tls {

class Gathered {
 public:
  // Starts a send. The iovec array is copied, but the bytes must stay unchanged until done() is true.
  void begin(std::span<const struct iovec> pieces) {
    pieces_.assign(pieces.begin(), pieces.end());
    next_ = 0;
  }
  [[nodiscard]] bool done() const { return next_ == pieces_.size(); }
  // Returns the pieces that are not encrypted yet.
  [[nodiscard]] std::span<const struct iovec> rest() const { return std::span(pieces_).subspan(next_); }
  // Encrypts the next chunk of about 256 KiB.
  void encrypt(Session& session, Buffers& buffers);

 private:
  std::vector<struct iovec> pieces_;
  std::size_t next_ = 0;
};

}  // namespace esc::tls
