#include "entries_crc.h"

#include <array>

#include "esc/base/crc32c.h"
#include "esc/logfmt/entry.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

// Reading a smaller batch costs about as much as combining its CRC.
constexpr std::size_t kCombineFromBytes = 2048;

// Polynomials over GF(2) are bit-reflected, so the highest bit is the coefficient of x^0.
constexpr std::uint32_t kCrcPolynomial = 0x82F63B78;
constexpr std::uint32_t kCrcOne = 0x80000000;

// Returns a * b modulo the CRC polynomial.
constexpr std::uint32_t crc_product(std::uint32_t a, std::uint32_t b) {
  std::uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    product ^= b & (0U - (a >> 31));
    b = (b >> 1) ^ (kCrcPolynomial & (0U - (b & 1)));
  }
  return product;
}

// Element [place][digit] is x^(8 * digit * 256^place), the factor that shifts a CRC by digit * 256^place
// bytes.
constexpr auto kCrcShifts = [] {
  std::array<std::array<std::uint32_t, 256>, 4> shifts{};
  std::uint32_t step = kCrcOne >> 8;
  for (auto& place : shifts) {
    std::uint32_t power = kCrcOne;
    for (std::uint32_t& shift : place) {
      shift = power;
      power = crc_product(power, step);
    }
    step = power;
  }
  return shifts;
}();

}  // namespace

std::uint32_t combine_crcs(std::uint32_t first, std::uint32_t second, std::uint32_t second_bytes) {
  for (std::size_t place = 0; second_bytes != 0; ++place, second_bytes >>= 8)
    first = crc_product(first, kCrcShifts[place][second_bytes & 0xFF]);
  return first ^ second;
}

std::uint32_t entries_crc(ByteView entries) {
  std::uint32_t crc = 0;
  std::size_t covered = 0;
  logfmt::EntryReader reader(entries);
  while (const auto entry = reader.next()) {
    if (entry->header.kind != logfmt::EntryKind::batch || entry->body.size() < kCombineFromBytes) continue;
    const auto batch = wire::BatchView::parse(entry->body);
    if (!batch) continue;
    const std::size_t from = entry->position + logfmt::kEntryHeaderBytes + wire::kBatchCrcFrom;
    const auto bytes = static_cast<std::uint32_t>(batch->size() - wire::kBatchCrcFrom);
    crc = combine_crcs(crc32c(entries.subspan(covered, from - covered), crc), batch->crc(), bytes);
    covered = from + bytes;
  }
  return crc32c(entries.subspan(covered), crc);
}

}  // namespace esc::replica
