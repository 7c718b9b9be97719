#include "esc/sim/file_image.h"

#include <algorithm>
#include <cstring>

#include "esc/base/assert.h"

namespace esc::sim {
namespace {

constexpr std::array<std::byte, FileImage::kPageBytes> kZeroPage{};

// Divides a range at page boundaries, and calls visit(offset, length) for each part.
template <typename Visit>
void for_each_page_part(std::uint64_t offset, std::uint64_t length, Visit visit) {
  for (const std::uint64_t end = offset + length; offset < end;) {
    const std::uint64_t part = std::min(end - offset, FileImage::kPageBytes - offset % FileImage::kPageBytes);
    visit(offset, part);
    offset += part;
  }
}

}  // namespace

void FileImage::resize(std::uint64_t bytes) {
  if (const std::uint64_t kept = bytes % kPageBytes; bytes < size_ && kept > 0)
    write_in_page(bytes, ByteView(kZeroPage).subspan(kept));
  pages_.resize((bytes + kPageBytes - 1) / kPageBytes);
  size_ = bytes;
}

void FileImage::read(std::uint64_t offset, ByteSpan into) const {
  ESC_ASSERT(offset + into.size() <= size_);
  for_each_page_part(offset, into.size(), [&](std::uint64_t at, std::uint64_t part) {
    std::memcpy(into.data() + (at - offset), page(at / kPageBytes).data() + at % kPageBytes, part);
  });
}

void FileImage::write(std::uint64_t offset, ByteView bytes) {
  if (offset + bytes.size() > size_) resize(offset + bytes.size());
  for_each_page_part(offset, bytes.size(), [&](std::uint64_t at, std::uint64_t part) {
    write_in_page(at, bytes.subspan(at - offset, part));
  });
}

void FileImage::share(const FileImage& source, std::uint64_t offset, std::uint64_t length) {
  ESC_ASSERT(offset + length <= source.size_);
  if (offset + length > size_) resize(offset + length);
  for_each_page_part(offset, length, [&](std::uint64_t at, std::uint64_t part) {
    if (part == kPageBytes) {
      pages_[at / kPageBytes] = source.pages_[at / kPageBytes];
    } else {
      write_in_page(at, source.page(at / kPageBytes).subspan(at % kPageBytes, part));
    }
  });
}

ByteView FileImage::page(std::uint64_t number) const {
  return pages_[number] == nullptr ? kZeroPage : *pages_[number];
}

void FileImage::write_in_page(std::uint64_t offset, ByteView bytes) {
  std::shared_ptr<Page>& target = pages_[offset / kPageBytes];
  if (target == nullptr && std::memcmp(bytes.data(), kZeroPage.data(), bytes.size()) == 0) return;
  if (target.use_count() != 1) {
    auto own = std::make_shared_for_overwrite<Page>();
    if (bytes.size() < kPageBytes) std::memcpy(own->data(), page(offset / kPageBytes).data(), kPageBytes);
    target = std::move(own);
  }
  std::memcpy(target->data() + offset % kPageBytes, bytes.data(), bytes.size());
}

}  // namespace esc::sim
