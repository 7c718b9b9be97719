// The plaintext and ciphertext buffers that the connections of one TlsNet or TlsTransport share.
//
// A few large buffers are kept for reuse, 2.7 MiB at most, because the allocator's thread cache does not hold
// their sizes. Small buffers have their exact size, so that a small request or response holds little memory.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "esc/io/streams.h"
#include "session.h"

namespace esc::tls {

class Buffers {
 public:
  // Returns memory for the plaintext of a receive buffer. It is valid until release(loan).
  [[nodiscard]] ByteSpan plaintext(io::ReceiveLoan loan, std::size_t bytes);
  // Releases the plaintext of `loan`, if there is any.
  void release(io::ReceiveLoan loan);

  // Makes room for `bytes` more bytes of ciphertext in `output`.
  void reserve(std::vector<std::byte>& output, std::size_t bytes);
  // Empties `sent`, and takes its memory if it is large.
  void recycle(std::vector<std::byte>& sent);

  // Returns a scratch buffer of kRecordBytes, which combines small pieces into one TLS record.
  [[nodiscard]] std::byte* record() { return record_.data(); }

 private:
  struct Plaintext {
    std::unique_ptr<std::byte[]> memory;
    bool reusable = false;
  };

  std::vector<Plaintext> lent_;  // indexed by ReceiveLoan::buffer
  std::vector<std::unique_ptr<std::byte[]>> spare_plaintext_;
  std::vector<std::vector<std::byte>> spare_ciphertext_;
  std::array<std::byte, kRecordBytes> record_{};
};

}  // namespace esc::tls
