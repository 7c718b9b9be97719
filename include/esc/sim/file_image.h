// The contents of a simulated file. Pages of zeroes take no memory, and copies of an image share their pages
// until one of them writes. A WAL segment is mostly zeroes, and its visible and stable images are mostly
// equal.
//
// The class is single-threaded.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::sim {

class FileImage {
 public:
  static constexpr std::uint64_t kPageBytes = 4096;

  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Truncates the image, or extends it with zeroes.
  void resize(std::uint64_t bytes);
  // Fills `into`. The range must lie inside the image.
  void read(std::uint64_t offset, ByteSpan into) const;
  // Extends the image if the write ends beyond it.
  void write(std::uint64_t offset, ByteView bytes);
  // Has the effect of writing a range of `source` at the same offset. The range must lie inside `source`.
  void share(const FileImage& source, std::uint64_t offset, std::uint64_t length);

 private:
  using Page = std::array<std::byte, kPageBytes>;

  // Returns the page, or a page of zeroes if it takes no memory.
  [[nodiscard]] ByteView page(std::uint64_t number) const;
  void write_in_page(std::uint64_t offset, ByteView bytes);

  std::vector<std::shared_ptr<Page>> pages_;  // null for a page of zeroes
  std::uint64_t size_ = 0;                    // the rest of the last page is zero
};

}  // namespace esc::sim
